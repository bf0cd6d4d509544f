// Reads one partition's entries in the data directory's checkpoint files.
#include "oncelog/partition_directory.h"

#include "recovery/plan/decoded_files.h"
#include "recovery/plan/recover.h"
#include "storage/segment/derived_file.h"

namespace oncelog {
namespace {

constexpr std::int64_t kCheckpointFileBytesMax = std::int64_t{1} << 30;

void note_unreadable(const Error& error, std::vector<std::string>& notes,
                     std::vector<Error>* read_errors) {
  if (error.code == ErrorCode::kNotFound) return;
  notes.push_back(to_string(error));
  if (read_errors != nullptr && error.code != ErrorCode::kDamaged) read_errors->push_back(error);
}

struct DecodedCheckpoint {
  Result<OffsetCheckpoint> offsets;
};

/// The file lists all partitions, so a command that visits each of them must decode it only once.
Result<std::shared_ptr<const DecodedCheckpoint>> load_offset_checkpoint_once(
    FileSystem& files, const std::string& path) {
  const auto load = [&]() -> Result<DecodedCheckpoint> {
    ONCELOG_TRY_ASSIGN(const auto bytes, read_whole_file(files, path, kCheckpointFileBytesMax));
    return DecodedCheckpoint{
        decode_offset_checkpoint({reinterpret_cast<const char*>(bytes.data()), bytes.size()})};
  };
  return DecodedFiles::get<DecodedCheckpoint>(files, path, load);
}

std::optional<Offset> read_entry(FileSystem& files, const std::string& data_dir,
                                 std::string_view name, const TopicPartition& partition,
                                 std::vector<std::string>& notes, std::vector<Error>* read_errors) {
  const auto read = load_offset_checkpoint_once(files, data_dir + '/' + std::string(name));
  if (!read.ok()) {
    note_unreadable(read.error(), notes, read_errors);
    return std::nullopt;
  }
  const Result<OffsetCheckpoint>& checkpoint = (*read)->offsets;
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

CheckpointedState read_checkpointed_state(FileSystem& files, const std::string& data_dir,
                                          const TopicPartition& name,
                                          std::vector<std::string>& notes,
                                          std::vector<Error>* read_errors) {
  CheckpointedState checkpointed;
  const auto marker = files.stat(data_dir + '/' + std::string(kCleanShutdownFile));
  checkpointed.clean = marker.ok();
  if (!marker.ok()) note_unreadable(marker.error(), notes, read_errors);
  checkpointed.recovery_point =
      read_entry(files, data_dir, kRecoveryPointFile, name, notes, read_errors);
  checkpointed.log_start = read_entry(files, data_dir, kLogStartFile, name, notes, read_errors);
  checkpointed.high_watermark =
      read_entry(files, data_dir, kHighWatermarkFile, name, notes, read_errors);
  return checkpointed;
}

std::optional<Offset> read_cleaner_checkpoint(FileSystem& files, const std::string& directory) {
  const std::size_t name_begin = directory.rfind('/') + 1;
  const auto name = parse_partition_name(directory.substr(name_begin));
  const auto read =
      load_offset_checkpoint_once(files, directory.substr(0, name_begin).append(kCleanerFile));
  if (!read.ok() && read.error().code == ErrorCode::kNotFound) return 0;
  if (!read.ok()) return std::nullopt;
  const Result<OffsetCheckpoint>& offsets = (*read)->offsets;
  if (!offsets.ok() || !name) return std::nullopt;
  const auto entry = offsets->find(*name);
  return entry == offsets->end() ? 0 : entry->second;
}

}  // namespace oncelog
