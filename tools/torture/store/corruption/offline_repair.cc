// `oncelog repair` on a stopped store: it must remove the corruption with --cut, and keep it
// visible without.
#include <algorithm>
#include <string>

#include "oncelog/repair.h"

#include "index/sidecar.h"
#include "storage/segment/file_names.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

void check_truncation(Node& node, std::size_t log, const std::string& directory,
                      const PartitionRepair& repair) {
  node.expect(repair.remaining.empty(), Invariant::kCorruptionBlocks, log,
              repair.remaining.empty() ? "" : "a repair leaves " + to_string(repair.remaining[0]));
  const Result<VerifyReport> report =
      verify_partition(node.machine.operator_process()->files(), directory);
  if (!report.ok()) return node.fail(Invariant::kCorruptionBlocks, log, to_string(report.error()));
  truncate_faults(node, log, report->log_end);
}

}  // namespace

void repair_offline(Node& node, std::size_t log, sim::Random& random) {
  KnownFiles& known = node.known.files[log];
  const std::string directory = node.handle(log).directory();
  if (!close_store(node) || has_undetectable_fault(node, log)) return;
  if (random.percent(50)) corrupt_stopped_log(node, log, directory, random);
  node.allow_maintenance(log);
  const bool truncates = node.swarm.is_plain(log) && random.percent(70);
  const std::vector<FileFault> faults = faults_in(node, log, directory);
  count_combinations(node, log, truncates ? "repair --cut" : "repair", faults);
  for (const FileFault& fault : faults) {
    // A summary shows only the segment in which a header has changed.
    if (truncates && fault.is_in_segment())
      node.incarnation(log).begin_truncation(fault.needs_summary() ? fault.segment_base
                                                                   : fault.intact_end);
  }
  Result<RepairReport> report = RepairReport();
  run_tool(node, random, [&](FileSystem& files) {
    report = repair_partitions(files, directory, {.truncate = truncates});
  });
  if (!report.ok())
    return node.fail(Invariant::kCorruptionBlocks, log, "repair: " + to_string(report.error()));
  const PartitionRepair& repair = report->partitions.front();
  for (const VerifyFinding& finding : repair.before.findings)
    node.trace("  found: " + to_string(finding));
  for (const RepairAction& action : repair.actions)
    node.trace("  repair: " + action.description);
  known.was_repaired = true;
  // The saved content of a sidecar would describe the log as it was before a truncation.
  if (truncates)
    std::erase_if(known.faults, [](const FileFault& fault) { return fault.file == kSidecarFile; });
  if (truncates) check_truncation(node, log, directory, repair);
  for (const FileFault& fault : faults_in(node, log, directory)) {
    if (!fault.is_in_segment() || fault.offset < repair.before.log_start) continue;
    node.expect(!truncates && !repair.remaining.empty(), Invariant::kCorruptionHidden, log,
                "a repair succeeds and leaves " + describe(fault));
  }
  if (!repair.remaining.empty()) return;
  // The repair has rebuilt the log's state without the deleted batches that a shortened segment
  // lacks. The shorter file is now the intact one, and later markers depend on that.
  std::erase_if(known.faults, [&](const FileFault& fault) {
    return fault.shortens() && fault.offset < repair.before.log_start;
  });
}

}  // namespace oncelog::torture::store_level
