// `oncelog repair` on a stopped store: it must remove the corruption with --cut, and keep it
// visible without.
#include <algorithm>
#include <string>

#include "oncelog/repair.h"

#include "index/sidecar.h"
#include "storage/segment/file_names.h"
#include "tools/torture/corruption/steps.h"

namespace oncelog::torture::corruption {
namespace {

void check_truncation(World& world, std::size_t log, const std::string& directory,
                      const PartitionRepair& repair) {
  world.expect(repair.remaining.empty(), Invariant::kCorruptionBlocks, log,
               repair.remaining.empty() ? "" : "a repair leaves " + to_string(repair.remaining[0]));
  const Result<VerifyReport> report =
      verify_partition(world.machine.operator_process()->files(), directory);
  if (!report.ok()) return world.fail(Invariant::kCorruptionBlocks, log, to_string(report.error()));
  adopt_log_end(world, log, report->log_end);
}

}  // namespace

void repair_offline(World& world, std::size_t log, sim::Random& random) {
  KnownLog& known = world.known.logs[log];
  const std::string directory = world.handle(log).directory();
  if (!close_store(world) || has_undetectable_fault(world, log)) return;
  if (random.percent(50)) corrupt_stopped_log(world, log, directory, random);
  const bool truncates = known.model && random.percent(70);
  const std::vector<FileFault> faults = world.faults_in(log, directory);
  count_combinations(world, log, truncates ? "repair --cut" : "repair", faults);
  for (const FileFault& fault : faults) {
    // A summary shows only the segment in which a header has changed.
    if (truncates && fault.is_in_segment())
      known.model->begin_truncation(fault.needs_summary() ? fault.segment_base : fault.intact_end);
  }
  Result<RepairReport> report = RepairReport();
  run_tool(world, random, [&](FileSystem& files) {
    report = repair_partitions(files, directory, {.truncate = truncates});
  });
  if (!report.ok())
    return world.fail(Invariant::kCorruptionBlocks, log, "repair: " + to_string(report.error()));
  const PartitionRepair& repair = report->partitions.front();
  for (const VerifyFinding& finding : repair.before.findings)
    world.trace("  found: " + to_string(finding));
  for (const RepairAction& action : repair.actions)
    world.trace("  repair: " + action.description);
  known.was_repaired = true;
  // The saved content of a sidecar would describe the log as it was before a truncation.
  if (truncates)
    std::erase_if(known.faults, [](const FileFault& fault) { return fault.file == kSidecarFile; });
  if (truncates) check_truncation(world, log, directory, repair);
  for (const FileFault& fault : world.faults_in(log, directory)) {
    if (!fault.is_in_segment() || fault.offset < repair.before.log_start) continue;
    world.expect(!truncates && !repair.remaining.empty(), Invariant::kCorruptionHidden, log,
                 "a repair succeeds and leaves " + describe(fault));
  }
}

}  // namespace oncelog::torture::corruption
