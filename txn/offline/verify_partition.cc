// The public `verify_partition`, which tolerates a concurrent writer. It is in this layer because
// it also checks the records of the internal topics.
#include <string>

#include "recovery/inspect/partition_directory.h"
#include "recovery/inspect/stable_read.h"
#include "recovery/inspect/verify.h"
#include "txn/records/internal_records.h"

namespace oncelog {
namespace {

ContentCheck content_check_of(const PartitionDirectory& directory) {
  if (!directory.name || !is_internal_topic(directory.name->topic)) return nullptr;
  return [name = *directory.name](const RecordView& record) -> Status {
    const Status loadable = check_internal_record(name, record);
    if (loadable.ok()) return {};
    return make_error(loadable.error().code,
                      "the coordinator " + describe_undecodable(loadable.error()));
  };
}

}  // namespace

Result<VerifyReport> verify_partition(FileSystem& files, const std::string& path,
                                      const VerifyOptions& options) {
  if (options.index_interval_bytes < 0 || options.segment_index_bytes < 4) {
    return make_error(ErrorCode::kInvalidArgument,
                      "index_interval_bytes must be >= 0 and segment_index_bytes >= 4, not " +
                          std::to_string(options.index_interval_bytes) + " and " +
                          std::to_string(options.segment_index_bytes));
  }
  VerifyReport report;
  const auto verify = [&](const PartitionDirectory& directory,
                          const PartitionView& view) -> Result<FaultPlaces> {
    ONCELOG_TRY(require_checkpoints(directory));
    ONCELOG_TRY_ASSIGN(
        report, verify_partition(view.files(), directory.path, view.checkpointed_state(directory),
                                 options, content_check_of(directory)));
    report.directory = directory;
    add_journal_finding(view.journal().corruption, report);
    FaultPlaces faults;
    for (const VerifyFinding& finding : report.findings) {
      if (finding.severity == Severity::kError)
        faults.emplace(finding.file, finding.position, finding.offset);
    }
    if (faults.empty() && report.has_errors()) faults.emplace();  // beyond the limit of findings
    return faults;
  };
  ONCELOG_TRY(read_until_stable(files, path, ReadGoal::kFaults, verify));
  return report;
}

}  // namespace oncelog
