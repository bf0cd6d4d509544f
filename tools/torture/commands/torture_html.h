// The HTML reports of the torture modes, from what the modes counted.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "tools/torture/kill/kill.h"
#include "tools/torture/report/html_report.h"
#include "tools/torture/sim/seeds.h"

namespace oncelog::tools {

/// Failing seeds are run once more for the end of their traces. `curve`: seconds, crash states.
torture::HtmlReport sim_html(const torture::SeedsResult& result,
                             std::vector<std::pair<double, double>> curve);
/// Each failing seed has left its trace under `directory`.
torture::HtmlReport kill_html(const torture::KillResult& result,
                              std::vector<std::pair<double, double>> curve,
                              const std::string& directory);

}  // namespace oncelog::tools
