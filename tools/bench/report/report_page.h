// A report as one self-contained HTML page.
#pragma once

#include <string>

#include "tools/bench/report/report.h"

namespace oncelog::tools::bench {

/// The verdict, warnings, tables, charts and the environment. A name with several rates is plotted
/// as a sweep.
std::string to_html(const Report& report);

}  // namespace oncelog::tools::bench
