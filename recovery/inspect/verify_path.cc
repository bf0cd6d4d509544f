// The public entry points of verification, which tolerate a concurrent writer.
#include <set>
#include <string>
#include <utility>

#include "index/derived_file.h"
#include "index/text_files.h"
#include "recovery/inspect/partition_directory.h"
#include "recovery/inspect/stable_read.h"
#include "recovery/inspect/verify.h"

namespace oncelog {

void add_journal_finding(const Status& corruption, VerifyReport& report) {
  if (corruption.ok()) return;
  report.findings.push_back(
      {"", -1, kNoOffset, Severity::kError, describe_journal_corruption(corruption.error())});
}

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
    ONCELOG_TRY_ASSIGN(report, verify_partition(view.files(), directory.path,
                                                view.checkpointed_state(directory), options));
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

std::vector<TopicPartition> find_absent_partitions(FileSystem& files, const std::string& data_dir) {
  std::set<TopicPartition> absent;
  for (const std::string_view checkpoint : {kHighWatermarkFile, kRecoveryPointFile}) {
    const auto bytes = read_whole_file(files, data_dir + '/' + std::string(checkpoint), 1 << 30);
    if (!bytes.ok()) continue;
    const auto offsets =
        decode_offset_checkpoint({reinterpret_cast<const char*>(bytes->data()), bytes->size()});
    if (!offsets.ok()) continue;
    for (const auto& [name, offset] : *offsets) {
      if (offset > 0 && !files.stat(data_dir + '/' + to_string(name)).ok()) absent.insert(name);
    }
  }
  return {absent.begin(), absent.end()};
}

Status verify_meta_properties(FileSystem& files, const std::string& data_dir) {
  constexpr std::int64_t kMetaPropertiesBytesMax = 1 << 20;
  const std::string path = data_dir + '/' + std::string(kMetaPropertiesFile);
  const auto bytes = read_whole_file(files, path, kMetaPropertiesBytesMax);
  if (!bytes.ok()) return bytes.error().code == ErrorCode::kNotFound ? Status{} : bytes.status();
  std::string text;
  for (const std::byte byte : *bytes)
    text += static_cast<char>(byte);
  auto properties = decode_meta_properties(text);
  if (!properties.ok()) return std::move(properties).error().at(path);
  return {};
}

}  // namespace oncelog
