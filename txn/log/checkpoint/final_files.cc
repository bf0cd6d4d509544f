// Plans, compares and writes the files of a clean close.
#include "txn/log/checkpoint/final_files.h"

#include <algorithm>
#include <span>
#include <utility>

#include "index/sidecar.h"
#include "index/text_files.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"
#include "txn/log/checkpoint/derived_file_writer.h"

namespace oncelog {

namespace {

/// Ignores the recovery point: a close records the one from before it, so the next close differs.
bool is_same_sidecar(std::span<const std::byte> stored, const std::vector<std::byte>& wanted) {
  Result<Sidecar> left = decode_sidecar(stored);
  const Result<Sidecar> right = decode_sidecar(wanted);
  if (!left.ok() || !right.ok() || left->active.recovery_point > right->active.recovery_point)
    return false;
  left->active.recovery_point = right->active.recovery_point;
  return encode_sidecar(*left) == wanted;
}

bool is_change_stored(FileSystem& files, const std::string& directory, const FileChange& change) {
  const std::int64_t bytes_max = change.bytes ? std::ssize(*change.bytes) : 0;
  const auto stored = read_whole_file(files, directory + '/' + change.name, bytes_max);
  if (!change.bytes) return !stored.ok() && stored.error().code == ErrorCode::kNotFound;
  if (!stored.ok()) return false;
  return change.name == kSidecarFile ? is_same_sidecar(*stored, *change.bytes)
                                     : *stored == *change.bytes;
}

}  // namespace

FileUpdate FinalFiles::plan(const std::string& directory) const {
  FileUpdate update{directory};
  std::vector<FileChange>& changes =
      update.stages.emplace_back(index_file_changes(active_base, *indexes));
  if (needs_snapshot)
    changes.push_back(
        {file_name(FileKind::kSnapshot, end), encode_producer_snapshot(*producers.table)});
  changes.push_back(epoch_file_change(epochs));
  // Without the .txnindex entries that the sidecar counts, recovery would scan the whole log.
  if (has_unsaved_aborts) update.stages.emplace_back();
  update.stages.back().push_back(
      {std::string(kSidecarFile), encode_sidecar(with_producers(sidecar, producers))});
  return update;
}

bool FinalFiles::are_stored(FileSystem& files, const std::string& directory) const {
  if (needs_snapshot || has_unsaved_aborts) return false;
  const FileUpdate update = plan(directory);
  return std::ranges::all_of(update.stages.at(0), [&](const FileChange& change) {
    return is_change_stored(files, directory, change);
  });
}

Status FinalFiles::write(FileSystem& files, const std::string& directory) const {
  return apply_update(files, plan(directory));
}

void FinalFiles::record_offsets(DataDir& data_dir, const TopicPartition& name,
                                Offset recovery_point) const {
  data_dir.set_recovery_point(name, recovery_point);
  data_dir.set_log_start(name, log_start);
  data_dir.set_high_watermark(name, high_watermark);
}

}  // namespace oncelog
