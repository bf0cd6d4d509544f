// Replays a journal left by a crash, then syncs the segments.
#include "txn/datadir/replayed_journal.h"

#include <algorithm>
#include <cstddef>

#include "recovery/inspect/recorded_loss.h"
#include "storage/base/assert.h"
#include "storage/io/shortage.h"
#include "storage/journal/journal_file.h"
#include "storage/journal/journal_filter.h"
#include "storage/journal/journal_reader.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

/// More failed logs than this count as a failed disk.
constexpr std::size_t kSkippedLogsMax = 8;

Error restore_failure(Error cause) {
  cause.message +=
      "; the log's records are kept in the journal: open the store again to restore them";
  return cause;
}

Error with_next_step(Error cause) {
  const bool is_corrupt = cause.code == ErrorCode::kDamaged || is_unreadable_block(cause);
  if (is_corrupt && cause.path.contains(kJournalFile)) {
    cause.message +=
        "; to give up the records that only this journal has, move it out of the data directory";
  }
  return cause;
}

/// Call it before the entries leave the journal.
Status record_set_aside_entries(FileSystem& files, const std::string& data_dir,
                                const JournalReplay& replay) {
  for (const ReplayedLog& log : replay.logs) {
    if (log.set_aside)
      ONCELOG_TRY(record_losses(files, data_dir + '/' + to_string(log.name), {&*log.set_aside, 1}));
  }
  return {};
}

}  // namespace

/// The log whose directory is, or contains, `path`.
std::optional<TopicPartition> ReplayedJournal::owner_of(const std::string& path) const {
  std::string prefix = directory_ + '/';
  if (!path.starts_with(prefix)) {
    const Result<std::string> absolute = files_.absolute_path(prefix);
    if (!absolute.ok() || !path.starts_with(*absolute)) return std::nullopt;
    prefix = *absolute;
  }
  const std::string rest = path.substr(prefix.size());
  const auto name = parse_directory_name(rest.substr(0, rest.find('/')));
  if (!name) return std::nullopt;
  return name->partition;
}

Result<JournalReplay> ReplayedJournal::replay(
    const std::function<CheckpointedState(const TopicPartition&)>& checkpointed_state_of,
    JournalReplayOptions options) {
  ONCELOG_ASSERT(!exists_);
  options.may_sync_file_system = true;  // no shard has started yet
  std::map<TopicPartition, Status> held;
  options.skip_failed_log = [&held](const TopicPartition& name, const Error& error) {
    const bool is_unwritable = error.code == ErrorCode::kIo && !is_shortage(error);
    if (error.code != ErrorCode::kLocked && (!is_unwritable || held.size() >= kSkippedLogsMax))
      return false;
    held[name] = restore_failure(error);
    return true;
  };
  Result<JournalReplay> replayed =
      replay_journal(files_, directory_, checkpointed_state_of, options);
  if (!replayed.ok()) return with_next_step(std::move(replayed).error());
  const bool is_partial = !replayed->left_out.empty();
  if (is_partial && !replayed->is_repeatable) {
    return make_error(ErrorCode::kBusy, "the journal conflicts with a log; replay all topics")
        .at(directory_);
  }
  for (const TopicPartition& name : replayed->left_out)
    held[name] = restore_failure(make_error(ErrorCode::kBusy, "its topic was not replayed"));
  for (const JournalLoss& loss : replayed->losses) {
    ONCELOG_TRY(record_journal_loss(files_, directory_, loss));
    if (loss.cause == JournalLoss::Cause::kMissing)
      ONCELOG_TRY(remove_journal_guard(files_, directory_, loss.number));
  }
  ONCELOG_TRY(record_set_aside_entries(files_, directory_, *replayed));
  if (!replayed->found) return replayed;
  for (const ReplayedLog& log : replayed->logs)
    held.try_emplace(log.name);
  const bool is_durable = replayed->unsynced.empty();
  has_unsynced_ = !is_durable;
  is_complete_ =
      replayed->losses.empty() && std::ranges::none_of(replayed->logs, [](const ReplayedLog& log) {
        return log.set_aside.has_value();
      });
  {
    const MutexLock io_lock(io_mutex_);
    const MutexLock lock(logs_mutex_);
    unsynced_.swap(replayed->unsynced);
    journals_ = replayed->journals;
    held_ = std::move(held);
    exists_ = true;
  }
  if (is_partial) {
    sync_segments();
    abandon();
    return replayed;
  }
  // The entries of a replay that must not be repeated have to be removed before a log is opened.
  if (is_durable) ONCELOG_TRY(sync_and_release_healthy_logs());
  return replayed;
}

bool ReplayedJournal::holds(const TopicPartition& name) const {
  const MutexLock lock(logs_mutex_);
  return held_.contains(name);
}

std::map<TopicPartition, Error> ReplayedJournal::failures() const {
  std::map<TopicPartition, Error> failed;
  const MutexLock lock(logs_mutex_);
  for (const auto& [name, status] : held_) {
    if (!status.ok()) failed.emplace(name, status.error());
  }
  return failed;
}

Status ReplayedJournal::failure(const TopicPartition& name) const {
  if (!exists_) return {};
  const MutexLock lock(logs_mutex_);
  const auto found = held_.find(name);
  return found == held_.end() ? Status{} : found->second;
}

/// By J2 and J3, whatever precedes a live entry in its log was synced or is a live entry too.
bool ReplayedJournal::is_synced(const TopicPartition& name) const {
  return is_complete_ && !has_unsynced_ && failure(name).ok();
}

void ReplayedJournal::sync_segment(File& segment) {
  const Status synced = segment.sync();
  if (synced.ok()) return;
  const std::optional<TopicPartition> owner = owner_of(segment.path());
  const MutexLock lock(logs_mutex_);
  for (auto& [name, status] : held_) {
    if (!owner || name == *owner) status = restore_failure(synced.error());
  }
}

void ReplayedJournal::sync_segments() {
  if (!has_unsynced_) return;
  const MutexLock io_lock(io_mutex_);
  // With the data on its way, the syncs share the file system's commits. They report any error.
  for (const std::shared_ptr<File>& segment : unsynced_) {
    if (unsynced_.size() > 1 && !is_abandoned_)
      static_cast<void>(segment->start_writeback(0, kSegmentBytesMax).ok());
  }
  for (; !unsynced_.empty() && !is_abandoned_; unsynced_.pop_back())
    sync_segment(*unsynced_.back());
  if (!is_abandoned_) has_unsynced_ = false;
}

Status ReplayedJournal::sync_and_release_healthy_logs() {
  sync_segments();
  const MutexLock io_lock(io_mutex_);
  if (!exists_) return {};
  if (is_abandoned_) return make_error(ErrorCode::kNotOpen, "the store is closed").at(directory_);
  std::set<TopicPartition> failed;
  std::size_t deleted = 0;
  {
    const MutexLock lock(logs_mutex_);
    for (const auto& [name, status] : held_) {
      if (!status.ok()) failed.insert(name);
    }
    deleted = deleted_logs_;
    if (!failed.empty() && failed.size() == held_.size() && deleted == 0) return {};
  }
  for (const JournalNumber number : journals_) {
    ONCELOG_TRY(failed.empty() ? remove_journal_file(files_, directory_, number)
                               : filter_journal(files_, directory_, failed, number).status());
  }
  const MutexLock lock(logs_mutex_);
  ONCELOG_ASSERT(deleted <= deleted_logs_);
  deleted_logs_ -= deleted;
  std::erase_if(held_, [](const auto& log) { return log.second.ok(); });
  exists_ = !failed.empty();
  return {};
}

Status ReplayedJournal::sync_and_release(const TopicPartition& name) {
  if (!holds(name)) return {};
  ONCELOG_TRY(sync_and_release_healthy_logs());
  return failure(name);
}

Status ReplayedJournal::sync_and_release_all() {
  ONCELOG_TRY(sync_and_release_healthy_logs());
  const MutexLock lock(logs_mutex_);
  return held_.empty() ? Status{} : held_.begin()->second;
}

void ReplayedJournal::forget(const TopicPartition& name) {
  const MutexLock lock(logs_mutex_);
  deleted_logs_ += held_.erase(name);
}

Status ReplayedJournal::release_deleted(const TopicPartition& name) {
  {
    const MutexLock lock(logs_mutex_);
    if (deleted_logs_ == 0 && !held_.contains(name)) return {};
  }
  return sync_and_release_healthy_logs();
}

void ReplayedJournal::abandon() {
  is_abandoned_ = true;
  const MutexLock io_lock(io_mutex_);
  unsynced_.clear();
}

}  // namespace oncelog
