// Copy, place, retire.
#include "txn/store/log_move.h"

#include <span>
#include <utility>
#include <vector>

#include "index/derived_file.h"
#include "index/text_files.h"
#include "storage/segment/file_names.h"
#include "txn/checkpoint/log_checkpoints.h"
#include "txn/segment/segment_files.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

Status ignore_not_found(Status status) {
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
  if (moved.ok()) moved = copy_.emplace(files_, log_, future_).copy_ahead(is_wanted);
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
    ONCELOG_TRY(ignore_not_found(files.rename(target, future)));
    ONCELOG_TRY(files.sync_directory(to.path()));
    return to.forget(name);
  };
}

Status LogMove::complete(const FinalFiles& last, const SegmentList& list) {
  ONCELOG_TRY(copy_->complete(last, list));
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
