// What the data root says about one partition.
#include <algorithm>

#include "index/derived_file.h"
#include "recovery/plan/recover.h"

namespace oncelog {
namespace {

constexpr std::int64_t kRootFileBytesMax = std::int64_t{1} << 30;

void note_unreadable(const Error& error, std::vector<std::string>& notes,
                     std::vector<Error>* read_errors) {
  if (error.code == ErrorCode::kNotFound) return;
  notes.push_back(to_string(error));
  if (read_errors != nullptr && error.code != ErrorCode::kDamaged) read_errors->push_back(error);
}

std::optional<Offset> read_entry(FileSystem& files, const std::string& root, std::string_view name,
                                 const TopicPartition& partition, std::vector<std::string>& notes,
                                 std::vector<Error>* read_errors) {
  const std::string path = root + '/' + std::string(name);
  const auto bytes = read_whole_file(files, path, kRootFileBytesMax);
  if (!bytes.ok()) {
    note_unreadable(bytes.error(), notes, read_errors);
    return std::nullopt;
  }
  std::string text(bytes->size(), '\0');
  std::transform(bytes->begin(), bytes->end(), text.begin(),
                 [](std::byte b) { return static_cast<char>(std::to_integer<unsigned char>(b)); });
  const Result<OffsetCheckpoint> checkpoint = decode_offset_checkpoint(text);
  if (!checkpoint.ok()) {
    notes.push_back(std::string(name) + ": malformed, ignored: " + checkpoint.error().message);
    return std::nullopt;
  }
  const auto entry = checkpoint->find(partition);
  if (entry == checkpoint->end()) return std::nullopt;
  if (entry->second < 0) {
    notes.push_back(std::string(name) + ": negative offset, ignored");
    return std::nullopt;
  }
  return entry->second;
}

}  // namespace

RootFacts read_root_facts(FileSystem& files, const std::string& root, const TopicPartition& name,
                          std::vector<std::string>& notes, std::vector<Error>* read_errors) {
  RootFacts facts;
  const auto marker = files.stat(root + '/' + std::string(kCleanShutdownFile));
  facts.clean = marker.ok();
  if (!marker.ok()) note_unreadable(marker.error(), notes, read_errors);
  facts.recovery_point = read_entry(files, root, kRecoveryPointFile, name, notes, read_errors);
  facts.log_start = read_entry(files, root, kLogStartFile, name, notes, read_errors);
  facts.high_watermark = read_entry(files, root, kHighWatermarkFile, name, notes, read_errors);
  return facts;
}

}  // namespace oncelog
