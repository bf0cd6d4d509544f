// Verifies the files of a data directory that belong to no partition.
#include <set>
#include <string>
#include <utility>

#include "index/text_files.h"
#include "recovery/inspect/format_file.h"
#include "recovery/inspect/partition_directory.h"
#include "recovery/inspect/partition_view.h"
#include "recovery/inspect/verify.h"
#include "storage/segment/derived_file.h"

namespace oncelog {

void add_journal_finding(const Status& corruption, VerifyReport& report) {
  if (corruption.ok()) return;
  report.findings.push_back(
      {"", -1, kNoOffset, Severity::kError, describe_journal_corruption(corruption.error())});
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
  ONCELOG_TRY(load_format_version(files, data_dir).status());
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
