// Formats the counts of checks.
#include "tools/torture/commands/guarantee_report.h"

#include <string>
#include <vector>

#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

using torture::Invariant;

std::vector<Invariant> guarantees_where(const torture::CheckCounts& checks, bool checked) {
  std::vector<Invariant> selected;
  for (std::size_t i = 0; i < torture::kInvariants; ++i) {
    const auto invariant = static_cast<Invariant>(i);
    if ((checks.of(invariant) > 0) == checked) selected.push_back(invariant);
  }
  return selected;
}

}  // namespace

void print_guarantees(const torture::CheckCounts& checks) {
  print_line("{:>10}  {:<20}  {}", "checks", "name", "guarantee");
  for (const Invariant invariant : guarantees_where(checks, true))
    print_line("{:>10}  {:<20}  {}", checks.of(invariant), to_string(invariant),
               guarantee_of(invariant));
  std::string unchecked;
  for (const Invariant invariant : guarantees_where(checks, false))
    unchecked += text("{}{}", unchecked.empty() ? "" : ", ", to_string(invariant));
  if (!unchecked.empty()) print_line("not checked in this run: {}", unchecked);
  print_line("");
}

Json guarantees_json(const torture::CheckCounts& checks) {
  Json rows = Json::array();
  for (std::size_t i = 0; i < torture::kInvariants; ++i) {
    const auto invariant = static_cast<Invariant>(i);
    rows.push(Json::object({{"name", to_string(invariant)},
                            {"guarantee", guarantee_of(invariant)},
                            {"checks", checks.of(invariant)}}));
  }
  return rows;
}

torture::HtmlReport::Table guarantees_table(const torture::CheckCounts& checks) {
  torture::HtmlReport::Table table{"Guarantees", {"guarantee", "name", "checks"}, {}};
  for (const bool checked : {true, false}) {
    for (const Invariant invariant : guarantees_where(checks, checked)) {
      table.rows.push_back({std::string(guarantee_of(invariant)), std::string(to_string(invariant)),
                            checked ? std::to_string(checks.of(invariant)) : "not checked"});
    }
  }
  return table;
}

}  // namespace oncelog::tools
