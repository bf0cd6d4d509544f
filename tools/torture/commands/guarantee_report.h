// The list of guarantees that a torture run checked, as text, JSON and HTML.
#pragma once

#include "tools/common/json.h"
#include "tools/torture/check/violation.h"
#include "tools/torture/report/html_report.h"

namespace oncelog::tools {

/// Prints a line for each guarantee that was checked, then the names of the others.
void print_guarantees(const torture::CheckCounts& checks);
/// An array of {"name", "guarantee", "checks"}, also for guarantees with no checks.
Json guarantees_json(const torture::CheckCounts& checks);
/// The checked guarantees come first.
torture::HtmlReport::Table guarantees_table(const torture::CheckCounts& checks);

}  // namespace oncelog::tools
