// Compares the scanned segments of a recovery plan with the settled ones.
#include "tools/torture/sim/scan_check.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "recovery/plan/plan.h"

namespace oncelog::torture {
namespace {

std::optional<Violation> find_settled_scan(const RecoveryPlan& plan) {
  // After a clean close, a segment can end at the recovery point before its indexes are saved.
  Offset settled_end = plan.checkpointed.recovery_point.value_or(0) - 1;
  if (const std::optional<Sidecar>& sidecar = plan.sidecar.sidecar)
    settled_end = std::min(settled_end, sidecar->active.segment.base_offset);
  std::int64_t bytes = 0;
  std::int64_t largest = 0;
  for (std::size_t i = 0; i + 1 < plan.segments.size(); ++i) {
    const Offset end = plan.segments[i + 1].open.base_offset;
    if (end <= plan.log_start || end > settled_end) continue;
    bytes += plan.segments[i].bytes_scanned;
    largest = std::max(largest, plan.segments[i].open.size);
  }
  if (bytes <= largest) return std::nullopt;
  std::string what = "recovery scans " + std::to_string(bytes) +
                     " bytes of the segments below offset " + std::to_string(settled_end);
  if (!plan.sidecar.sidecar) what += "; it has no sidecar";
  for (const std::string& note : plan.report.notes)
    what += "; " + note;
  const int partition = std::stoi(plan.directory.substr(plan.directory.rfind('-') + 1));
  return Violation{Invariant::kScanUnbounded, static_cast<LogNumber>(partition), std::move(what)};
}

}  // namespace

ScanCheck::ScanCheck(CheckCounts& checks, std::function<void(const Violation&)> report)
    : observer_([&checks, on_violation = std::move(report)](const RecoveryPlan& plan) {
        checks.count(Invariant::kScanUnbounded);
        if (const std::optional<Violation> found = find_settled_scan(plan)) on_violation(*found);
      }),
      previous_(observe_analyses(&observer_)) {}

}  // namespace oncelog::torture
