// Claims on log names, and queries over all logs.
#include "txn/store/log_registry.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "txn/log/visit_logs.h"

namespace oncelog {
namespace {

/// REQUIRES: the caller drives the log's shard, or no other thread can reach the log.
WatchedLog begin_watching(LogCore& log) {
  log.require_verification();
  WatchedLog watched{log.shared_from_this()};
  for (const auto& [id, entry] : log.producers().producers())
    watched.producers.push_back(id);
  for (const OngoingTxn& txn : log.producers().txns().open())
    watched.open_txns.push_back(txn.producer_id);
  return watched;
}

/// A reserve counts the logs that exist at startup by itself.
void count_in_reserves(const LogLocation& from, const LogLocation& to) {
  if (from.data_dir == to.data_dir) return;
  if (from.data_dir != nullptr) from.data_dir->reserve().add_logs(-1);
  if (to.data_dir != nullptr) to.data_dir->reserve().add_logs(1);
}

}  // namespace

void LogRegistry::add(const std::map<TopicPartition, LogLocation>& found) {
  const MutexLock lock(mutex_);
  for (const auto& [name, location] : found)
    entries_[name].log.location = location;
}

void LogRegistry::clear() {
  std::map<TopicPartition, Entry> removed;  // destroyed after the lock is released
  const MutexLock lock(mutex_);
  removed.swap(entries_);
}

Result<LogRegistry::Entry*> LogRegistry::find_unclaimed(const TopicPartition& name) {
  const auto found = entries_.find(name);
  if (found == entries_.end()) {
    return make_error(ErrorCode::kNotFound, "no such log").at(to_string(name));
  }
  if (found->second.claim == Claim::kNone) return &found->second;
  return make_error(ErrorCode::kBusy, "the log is being opened, moved or deleted")
      .at(to_string(name));
}

void LogRegistry::release(const TopicPartition& name, const RegisteredLog& log) {
  Entry replaced{log, Claim::kNone};  // destroyed after the lock is released
  const MutexLock lock(mutex_);
  ONCELOG_ASSERT(entries_.at(name).claim != Claim::kNone);
  std::swap(entries_.at(name), replaced);
  count_in_reserves(replaced.log.location, log.location);
  if (!log.may_exist()) entries_.erase(name);
  const bool is_gone = replaced.log.is_deleting ? !log.is_deleting : !log.may_exist();
  if (replaced.log.may_exist() && is_gone) notify_deleted(name);
}

void LogRegistry::notify_deleted(const TopicPartition& name) {
  if (std::shared_ptr<StoreWatcher> current = watcher_.lock())
    shard_.post([observer = std::move(current), name] { observer->on_log_deleted(name); });
}

Result<RegisteredLog> LogRegistry::begin_open(const TopicPartition& name, bool must_be_new) {
  std::shared_ptr<LogCore> closed;  // destroyed after the lock is released
  const MutexLock lock(mutex_);
  Entry& entry = entries_[name];
  // A failed directory refuses the deletion that would have closed the log.
  if (!must_be_new && entry.log.is_open() && entry.log.location.data_dir->has_failed())
    return entry.log.location.data_dir->failure().error();
  if (entry.claim != Claim::kNone || entry.log.is_open()) {
    return make_error(ErrorCode::kAlreadyExists, entry.claim == Claim::kNone
                                                     ? "the log is already open"
                                                     : "the log is being opened, moved or deleted")
        .at(to_string(name));
  }
  if (must_be_new && entry.log.exists()) {
    return make_error(ErrorCode::kAlreadyExists, "the log already exists").at(to_string(name));
  }
  closed.swap(entry.log.core);
  if (closed != nullptr) {
    entry.log.closed_segments = closed->view().segments();
    entry.log.was_closed_cleanly = closed->closed_clean();
  }
  entry.claim = Claim::kOpen;
  return entry.log;
}

void LogRegistry::end_open(const TopicPartition& name, const RegisteredLog& log) {
  if (!log.core) return release(name, log);
  const MutexLock lock(mutex_);
  ONCELOG_ASSERT(entries_.at(name).claim == Claim::kOpen && log.is_stored());
  if (entries_.at(name).log.is_deleting) notify_deleted(name);
  count_in_reserves(entries_.at(name).log.location, log.location);
  entries_.at(name) = {log, Claim::kNone};
  // Under the lock, so that it precedes the calls of any thread that finds the log.
  if (std::shared_ptr<StoreWatcher> current = watcher_.lock()) {
    shard_.post([observer = std::move(current), watched = begin_watching(*log.core)]() mutable {
      observer->on_log_opened(std::move(watched));
    });
  }
}

Result<RegisteredLog> LogRegistry::begin_move(const TopicPartition& name) {
  const MutexLock lock(mutex_);
  ONCELOG_TRY_ASSIGN(Entry* const entry, find_unclaimed(name));
  if (!entry->log.is_open()) {
    return make_error(ErrorCode::kNotOpen, "a log must be open to be moved").at(to_string(name));
  }
  entry->claim = Claim::kMove;
  return entry->log;
}

void LogRegistry::end_move(const TopicPartition& name, const RegisteredLog& log) {
  release(name, log);
}

Result<RegisteredLog> LogRegistry::begin_delete(const TopicPartition& name) {
  const MutexLock lock(mutex_);
  entries_.try_emplace(name);  // the log may have lost its directory
  ONCELOG_TRY_ASSIGN(Entry* const entry, find_unclaimed(name));
  entry->claim = Claim::kDelete;
  return entry->log;
}

void LogRegistry::end_delete(const TopicPartition& name, const RegisteredLog& log) {
  release(name, log);
}

LogRegistry::Presence LogRegistry::find(const TopicPartition& name) const {
  const MutexLock lock(mutex_);
  const auto found = entries_.find(name);
  if (found == entries_.end()) return {};
  const auto& [log, claim] = found->second;
  const bool is_open = log.is_open() && claim != Claim::kDelete;
  return {log.may_exist() || claim == Claim::kOpen, is_open ? log.core : nullptr};
}

Result<std::int32_t> LogRegistry::partition_count(std::string_view topic) const {
  const MutexLock lock(mutex_);
  for (auto entry = entries_.lower_bound({std::string(topic), INT32_MAX});
       entry != entries_.begin();) {
    if ((--entry)->first.topic != topic) break;
    if (entry->second.log.exists()) return entry->first.partition + 1;
  }
  return make_error(ErrorCode::kNotFound,
                    "the topic does not exist; list it when opening the backend")
      .at(std::string(topic));
}

std::vector<std::shared_ptr<LogCore>> LogRegistry::cores() const {
  std::vector<std::shared_ptr<LogCore>> opened;
  const MutexLock lock(mutex_);
  for (const auto& [name, entry] : entries_) {
    if (entry.log.core) opened.push_back(entry.log.core);
  }
  return opened;
}

std::vector<std::shared_ptr<LogCore>> LogRegistry::cores_of(std::string_view topic) const {
  std::vector<std::shared_ptr<LogCore>> opened;
  const MutexLock lock(mutex_);
  for (auto entry = entries_.lower_bound({std::string(topic), 0});
       entry != entries_.end() && entry->first.topic == topic; ++entry) {
    if (entry->second.log.core) opened.push_back(entry->second.log.core);
  }
  return opened;
}

RegisteredLog LogRegistry::describe(const TopicPartition& name) const {
  const MutexLock lock(mutex_);
  const auto found = entries_.find(name);
  return found == entries_.end() ? RegisteredLog{} : found->second.log;
}

std::vector<std::shared_ptr<LogCore>> LogRegistry::cores_here() const {
  std::vector<std::shared_ptr<LogCore>> owned = cores();
  std::erase_if(owned, [](const std::shared_ptr<LogCore>& log) { return !log->route().is_here(); });
  return owned;
}

std::vector<LogSummary> LogRegistry::summaries() const {
  std::vector<LogSummary> all;
  const MutexLock lock(mutex_);
  for (const auto& [name, entry] : entries_) {
    const RegisteredLog& log = entry.log;
    if (!log.exists()) continue;
    const bool is_open = log.is_open();
    all.push_back({name, log.location.directory, is_open, is_open && log.core->has_failed(),
                   log.directory_id()});
  }
  return all;
}

std::map<const DataDir*, std::size_t> LogRegistry::count_by_directory() const {
  std::map<const DataDir*, std::size_t> counts;
  const MutexLock lock(mutex_);
  for (const auto& [name, entry] : entries_) {
    if (entry.log.is_stored()) ++counts[entry.log.location.data_dir];
  }
  return counts;
}

std::vector<TopicPartition> LogRegistry::unfinished_deletions() const {
  std::vector<TopicPartition> names;
  const MutexLock lock(mutex_);
  for (const auto& [name, entry] : entries_) {
    if (entry.log.is_deleting) names.push_back(name);
  }
  return names;
}

std::int64_t LogRegistry::damaged_count() const {
  const MutexLock lock(mutex_);
  return std::count_if(entries_.begin(), entries_.end(),
                       [](const auto& entry) { return entry.second.log.is_damaged; });
}

UncleanDirectories LogRegistry::unclean_directories() const {
  UncleanDirectories unclean;
  const MutexLock lock(mutex_);
  for (const auto& [name, entry] : entries_) {
    const RegisteredLog& log = entry.log;
    if (log.location.data_dir == nullptr) continue;
    if (log.core && log.core->closed_clean()) continue;
    if (log.is_unclean) unclean.by_this_store.insert(log.location.data_dir);
    // A log that was never opened for writing is as clean as its directory was at startup.
    if (log.is_unclean || !log.location.data_dir->checkpointed_state_of(name).clean)
      unclean.all.insert(log.location.data_dir);
  }
  return unclean;
}

Status LogRegistry::watch(const std::shared_ptr<StoreWatcher>& observer) {
  {
    const MutexLock lock(mutex_);
    if (!watcher_.expired()) {
      return make_error(ErrorCode::kAlreadyExists,
                        "the store already has a transaction coordinator");
    }
    watcher_ = observer;
  }
  const std::vector<std::shared_ptr<LogCore>> opened = cores();
  std::vector<WatchedLog> watched(opened.size());
  return shard_.run_blocking([&](Shard::Waiter& waiter) {
    const auto notify = [&] {
      for (WatchedLog& log : watched)
        observer->on_log_opened(std::move(log));
      waiter.finish();
    };
    visit_logs(
        shard_, opened, [&](LogCore& log, std::size_t i) { watched[i] = begin_watching(log); },
        notify);
  });
}

void LogRegistry::unwatch(const StoreWatcher& observer) {
  const MutexLock lock(mutex_);
  if (watcher_.lock().get() == &observer) watcher_.reset();  // otherwise it has been replaced
}

std::shared_ptr<StoreWatcher> LogRegistry::watcher() const {
  const MutexLock lock(mutex_);
  return watcher_.lock();
}

}  // namespace oncelog
