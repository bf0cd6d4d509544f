// Copy, place, retire.
#include "txn/store/log_move.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "index/derived_file.h"
#include "index/sidecar.h"
#include "index/text_files.h"
#include "storage/segment/copy_bytes.h"
#include "storage/segment/file_names.h"
#include "txn/checkpoint/log_checkpoints.h"
#include "txn/segment/segment_files.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

constexpr int kPassesMax = 8;
constexpr std::int64_t kRestBytes = 4 << 20;  // for which appends may wait
constexpr std::int64_t kSyncBytes = 8 << 20;  // so that a sync of the log finds little in its way

/// Whether a file beside the segments belongs to the log and is written by nobody at the end.
bool is_small_file(const DirEntry& entry) {
  if (entry.type != FileType::kRegular || entry.name.starts_with(kTempPrefix)) return false;
  if (const auto name = parse_file_name(entry.name)) {
    return name->kind == FileKind::kSnapshot && name->stage == FileStage::kLive;
  }
  return entry.name != kSidecarFile && entry.name != kLeaderEpochFile && entry.name != kMovedFile &&
         entry.name != kMovingFile;
}

Status skip_if_gone(Status status) {
  if (!status.ok() && status.error().code == ErrorCode::kNotFound) return {};
  return status;
}

}  // namespace

LogMove::LogMove(Io& io, LogCore& log, DataDir& from, const LogPlacement& to)
    : files_(io.files()),
      log_(log),
      from_(from),
      placement_(to),
      to_(*to.root),
      id_(hex_of(make_uuid(to_.path(), io.clock().wall_ms(), io.clock().monotonic_ns()))),
      source_(log.directory()),
      target_(to_.path() + '/' + to_string(log.name())) {}

Status LogMove::run(const IsWanted& is_wanted) {
  Status moved = begin();
  if (moved.ok()) moved = copy_ahead(is_wanted);
  if (moved.ok()) {
    LogDestination how;
    how.placement = placement_;
    how.directory = target_;
    how.place = [this](const FinalFiles& last, const SegmentList& list) {
      return place(last, list);
    };
    moved = wait_for_status(log_.route(), [&](const Done& done) { log_.hand_over(how, done); });
  }
  if (!is_placed_ && !is_in_doubt_) give_up();
  return moved;
}

/// The copy has its mark before it has a name that is kept.
Status LogMove::begin() {
  // Left by an earlier move whose end a crash has cut short: with it the old directory would win.
  ONCELOG_TRY(remove_if_exists(files_, source_ + '/' + std::string(kMovedFile)));
  ONCELOG_TRY(files_.sync_directory(source_));
  future_ = to_.path() + '/' + marked_directory_name(log_.name(), DirectoryState::kDeleting, id_);
  ONCELOG_TRY(files_.make_directory(future_));
  const std::string text = "from " + source_ + '\n';
  ONCELOG_TRY(
      write_file(files_, future_ + '/' + std::string(kMovedFile), std::as_bytes(std::span(text))));
  ONCELOG_TRY(files_.sync_directory(future_));
  const std::string name = marked_directory_name(log_.name(), DirectoryState::kFuture, id_);
  if (name.size() > kFileNameBytesMax) return {};  // it cannot be cut: the copy keeps the first one
  ONCELOG_TRY(files_.rename(future_, to_.path() + '/' + name));
  future_ = to_.path() + '/' + name;
  return files_.sync_directory(to_.path());
}

Status LogMove::copy_ahead(const IsWanted& is_wanted) {
  for (int pass = 0; pass < kPassesMax; ++pass) {
    const std::int64_t before = bytes_copied_;
    // What is gone meanwhile went by retention or by a cut; the next pass sees that.
    ONCELOG_TRY(skip_if_gone(copy_segments(*log_.view().segments(), is_wanted)));
    ONCELOG_TRY(skip_if_gone(copy_saved_indexes(is_wanted)));
    ONCELOG_TRY(skip_if_gone(copy_small_files()));
    if (bytes_copied_ - before <= kRestBytes) break;
  }
  return {};
}

/// Each up to where it is written now.
Status LogMove::copy_segments(const SegmentList& list, const IsWanted& is_wanted) {
  ONCELOG_TRY(drop_others(list));
  for (const std::shared_ptr<LogSegment>& segment : list.segments) {
    Copied& copy = copied_[segment->base_offset()];
    copy.source = segment;
    ONCELOG_TRY(copy_segment(copy, is_wanted));
  }
  return {};
}

/// Removes copies of segments that were deleted, replaced or cut since.
Status LogMove::drop_others(const SegmentList& list) {
  for (auto copy = copied_.begin(); copy != copied_.end();) {
    const std::size_t place = list.floor(copy->first);
    if (place < list.segments.size() && list.segments[place] == copy->second.source) {
      ++copy;
      continue;
    }
    for (const FileKind kind : kSegmentFileKinds)
      ONCELOG_TRY(remove_if_exists(files_, future_ + '/' + file_name(kind, copy->first)));
    copy = copied_.erase(copy);
  }
  return {};
}

Status LogMove::copy_segment(Copied& copy, const IsWanted& is_wanted) {
  const std::int64_t end = copy.source->size();
  if (copy.bytes == end) return {};
  const std::string path = future_ + '/' + file_name(FileKind::kLog, copy.source->base_offset());
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> to, files_.open(path, OpenMode::kCreate));
  copy.bytes = std::max<std::int64_t>(copy.bytes, 0);
  if (end == 0) return to->sync();
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> from, copy.source->file());
  while (copy.bytes < end) {
    ONCELOG_TRY(is_wanted());
    const std::int64_t piece_end = std::min(end, copy.bytes + kSyncBytes);
    ONCELOG_TRY(copy_bytes(*from, copy.bytes, piece_end, *to, copy.bytes));
    ONCELOG_TRY(to->sync());
    bytes_copied_ += piece_end - copy.bytes;
    copy.bytes = piece_end;
  }
  return {};
}

Status LogMove::copy_saved_indexes(const IsWanted& is_wanted) {
  ONCELOG_TRY_ASSIGN(
      const std::vector<SealedSegment> sealed,
      ask<std::vector<SealedSegment>>(log_.route(), [this] { return log_.sealed_segments(); }));
  for (const SealedSegment& segment : sealed) {
    const auto copy = copied_.find(segment.facts.base_offset);
    if (copy == copied_.end() || copy->second.source != segment.segment) continue;
    if (!segment.is_saved || copy->second.has_indexes) continue;
    ONCELOG_TRY(is_wanted());
    ONCELOG_TRY(copy_indexes(copy->first));
    copy->second.has_indexes = true;
  }
  return {};
}

Status LogMove::copy_indexes(Offset base) {
  for (const FileKind kind : {FileKind::kOffsetIndex, FileKind::kTimeIndex, FileKind::kTxnIndex})
    ONCELOG_TRY(skip_if_gone(copy_file(file_name(kind, base))));  // few have a .txnindex
  return {};
}

/// Snapshots, metadata, bytes that were kept of damage, and whatever somebody has put there.
Status LogMove::copy_small_files() {
  const std::uint64_t generation = log_.view().marks().generation;
  if (generation != small_generation_) small_files_.clear();  // behind a cut names come again
  small_generation_ = generation;
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files_.list(source_));
  std::set<std::string> present;
  for (const DirEntry& entry : entries) {
    if (!is_small_file(entry)) continue;
    present.insert(entry.name);
    if (small_files_.contains(entry.name)) continue;
    ONCELOG_TRY(copy_file(entry.name));
    small_files_.insert(entry.name);
  }
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> copies, files_.list(future_));
  for (const DirEntry& entry : copies) {
    if (is_small_file(entry) && !present.contains(entry.name))
      ONCELOG_TRY(files_.unlink(future_ + '/' + entry.name));
  }
  return {};
}

Status LogMove::copy_file(const std::string& name) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> from,
                     files_.open(source_ + '/' + name, OpenMode::kRead));
  ONCELOG_TRY_ASSIGN(const FileStat stat, from->stat());
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> to,
                     files_.open(future_ + '/' + name, OpenMode::kCreate));
  ONCELOG_TRY(to->truncate(0));
  ONCELOG_TRY(copy_bytes(*from, 0, stat.size, *to));
  ONCELOG_TRY(to->sync());
  return to->close();
}

/// Nothing changes in the log while this runs.
LogDestination::Placed LogMove::place(const FinalFiles& last, const SegmentList& list) {
  if (Status ready = complete(last, list); !ready.ok()) return {std::move(ready), true};
  Status named = files_.rename(future_, target_);
  if (!named.ok()) return {std::move(named), true};
  named = files_.sync_directory(to_.path());
  is_placed_ = named.ok();
  if (is_placed_) return {};
  // The name may come or not: it has to be taken back as surely as it was to be given.
  Status undone = files_.rename(target_, future_);
  if (undone.ok()) undone = files_.sync_directory(to_.path());
  is_in_doubt_ = !undone.ok();
  if (failed_by_shortage(undone)) return {std::move(named), true, pending_rollback()};
  return {std::move(named), !is_in_doubt_};
}

std::function<Status()> LogMove::pending_rollback() const {
  if (!is_in_doubt_) return nullptr;
  return [&files = files_, &to = to_, name = log_.name(), target = target_,
          future = future_]() -> Status {
    ONCELOG_TRY(skip_if_gone(files.rename(target, future)));
    ONCELOG_TRY(files.sync_directory(to.path()));
    return to.forget(name);
  };
}

Status LogMove::complete(const FinalFiles& last, const SegmentList& list) {
  ONCELOG_TRY(copy_segments(list, [] { return Status(); }));
  for (auto& [base, copy] : copied_) {
    if (copy.has_indexes || base == last.active_base) continue;
    const std::shared_ptr<SegmentIndexes>& indexes = copy.source->pinned_indexes();
    ONCELOG_TRY(indexes ? write_index_files(files_, future_, base, *indexes) : copy_indexes(base));
    copy.has_indexes = true;
  }
  ONCELOG_TRY(copy_small_files());
  ONCELOG_TRY(last.write(files_, future_));
  last.tell(to_, log_.name(), last.end);
  to_.set_cleaned_to(log_.name(), from_.cleaned_to(log_.name()).value_or(kNoOffset));
  ONCELOG_TRY(to_.write());
  return replace_file(files_, source_, std::string(kMovingFile),
                      std::as_bytes(std::span(to_.path())));
}

/// Best effort: an unfinished copy is removed when the store is opened next.
void LogMove::give_up() {
  static_cast<void>(files_.unlink(source_ + '/' + std::string(kMovingFile)));
  static_cast<void>(to_.forget(log_.name()));
  const Result<std::vector<DirEntry>> entries = files_.list(future_);
  if (!entries.ok()) return;
  for (const DirEntry& entry : *entries) {
    if (entry.name != kMovedFile) static_cast<void>(files_.unlink(future_ + '/' + entry.name));
  }
  static_cast<void>(files_.unlink(future_ + '/' + std::string(kMovedFile)));
  static_cast<void>(files_.remove_directory(future_));
}

Result<std::string> LogMove::retire() {
  const std::string retired =
      from_.path() + '/' + marked_directory_name(log_.name(), DirectoryState::kDeleting, id_);
  ONCELOG_TRY(files_.rename(source_, retired));
  ONCELOG_TRY(files_.sync_directory(from_.path()));
  ONCELOG_TRY(from_.forget(log_.name()));
  ONCELOG_TRY(remove_if_exists(files_, target_ + '/' + std::string(kMovedFile)));
  ONCELOG_TRY(files_.sync_directory(target_));
  return retired;
}

}  // namespace oncelog
