// Tracks the offset commits in progress, and the consumers that they concern.
#include "txn/offsets/commit_watchers.h"

#include <atomic>
#include <cstddef>
#include <utility>

namespace oncelog {

class CommitWatchers::Ticket {
 public:
  Ticket(std::shared_ptr<CommitWatchers> owner, Groups::iterator group, Commit commit)
      : owner_(std::move(owner)),
        group_(group),
        commit_(group->second.commits.insert(group->second.commits.end(), std::move(commit))) {}
  Ticket(const Ticket&) = delete;
  Ticket& operator=(const Ticket&) = delete;
  ~Ticket() { owner_->remove(group_, commit_); }

 private:
  const std::shared_ptr<CommitWatchers> owner_;
  const Groups::iterator group_;
  const std::list<Commit>::iterator commit_;
};

CommitWatchers::Writer CommitWatchers::new_writer() {
  static std::atomic<Writer> last{kUnknownWriter};
  return ++last;
}

void CommitWatchers::Group::notify(const Commit& commit) {
  // A watcher can accept itself, its producer and the unknown writer. One more shows a conflict.
  constexpr std::size_t kWritersMax = 4;
  ++notifications;
  for (const auto& [partition, offset] : commit.offsets) {
    const auto found = partitions.find(partition);
    if (found == partitions.end()) continue;
    Watched& watched = found->second;
    const auto is_other = [&commit](const Watcher* one) { return one->id != commit.writer; };
    for (Watcher* const watcher : watched.unaware) {
      if (is_other(watcher)) watcher->written.insert(partition);
    }
    std::erase_if(watched.unaware, is_other);
    if (!commit.names_writer) continue;
    if (commit.writer == kUnknownWriter) watched.of_unknown_writer = offset;
    std::erase_if(watched.writers, [&](const auto& one) { return one.first == commit.writer; });
    if (watched.writers.size() == kWritersMax) watched.writers.erase(watched.writers.begin());
    watched.writers.emplace_back(commit.writer, notifications);
  }
}

void CommitWatchers::watch(const std::string& group, Watcher& watcher,
                           const std::vector<TopicPartition>& partitions) {
  const MutexLock lock(mutex_);
  Group& found = groups_[group];
  found.watchers.insert(&watcher);
  if (watcher.written.empty()) watcher.seen = found.notifications;
  for (const TopicPartition& partition : partitions) {
    if (!watcher.partitions.insert(partition).second) continue;
    Watched& watched = found.partitions[partition];
    watched.watchers.insert(&watcher);
    watched.unaware.insert(&watcher);
  }
}

void CommitWatchers::unwatch(const std::string& group, Watcher& watcher) {
  const MutexLock lock(mutex_);
  const auto found = groups_.find(group);
  if (found == groups_.end()) return;
  found->second.watchers.erase(&watcher);
  for (const TopicPartition& partition : watcher.partitions) {
    Watched& watched = found->second.partitions.at(partition);
    watched.unaware.erase(&watcher);
    watched.watchers.erase(&watcher);
    if (watched.watchers.empty()) found->second.partitions.erase(partition);
  }
  erase_if_unused(found);
}

CommitWatchers::Notices CommitWatchers::take_notices(const std::string& group, Watcher& watcher) {
  const MutexLock lock(mutex_);
  Notices notices;
  if (watcher.written.empty()) return notices;
  Group& found = groups_.at(group);
  for (const TopicPartition& partition : std::exchange(watcher.written, {})) {
    Watched& watched = found.partitions.at(partition);
    watched.unaware.insert(&watcher);
    Notice& notice = notices[partition];
    notice.of_unknown_writer = watched.of_unknown_writer;
    for (const auto& [writer, notification] : watched.writers) {
      if (notification > watcher.seen && writer != watcher.id) notice.writers.insert(writer);
    }
  }
  watcher.seen = found.notifications;
  return notices;
}

std::vector<std::weak_ptr<SentInput>> CommitWatchers::inputs_of(const std::string& group,
                                                                const TopicPartition& partition) {
  const MutexLock lock(mutex_);
  std::vector<std::weak_ptr<SentInput>> inputs;
  const auto found = groups_.find(group);
  if (found == groups_.end()) return inputs;
  const auto watched = found->second.partitions.find(partition);
  if (watched == found->second.partitions.end()) return inputs;
  for (const Watcher* const watcher : watched->second.watchers)
    inputs.push_back(watcher->input);
  return inputs;
}

CommitWatchers::Announcement CommitWatchers::announce(const std::string& group,
                                                      const std::vector<GroupOffset>& offsets,
                                                      Writer writer) {
  const MutexLock lock(mutex_);
  return add(groups_.try_emplace(group).first, offsets, {{}, writer});
}

Result<CommitWatchers::Announcement> CommitWatchers::claim(const std::string& group,
                                                           const std::vector<GroupOffset>& offsets,
                                                           const Watcher& writer, bool is_commit) {
  const MutexLock lock(mutex_);
  if (!writer.written.empty()) return Announcement();
  const auto found = groups_.try_emplace(group).first;
  for (const Commit& other : found->second.commits) {
    if (other.writer == writer.id) continue;
    for (const GroupOffset& offset : offsets) {
      if (other.offsets.contains(offset.partition))
        return commit_conflict(group, {.partition = offset.partition, .pending = true});
    }
  }
  return add(found, offsets, {{}, writer.id, is_commit});
}

CommitWatchers::Announcement CommitWatchers::add(Groups::iterator group,
                                                 const std::vector<GroupOffset>& offsets,
                                                 Commit commit) {
  for (const GroupOffset& offset : offsets)
    commit.offsets[offset.partition] = offset.offset;
  group->second.notify(commit);
  return std::make_shared<Ticket>(shared_from_this(), group, std::move(commit));
}

void CommitWatchers::remove(Groups::iterator group, std::list<Commit>::iterator commit) {
  const MutexLock lock(mutex_);
  group->second.notify(*commit);
  group->second.commits.erase(commit);
  erase_if_unused(group);
}

void CommitWatchers::erase_if_unused(Groups::iterator group) {
  if (group->second.watchers.empty() && group->second.commits.empty()) groups_.erase(group);
}

Error commit_conflict(const std::string& group, const GroupOffset& other) {
  const std::string action = other.pending
                                 ? "is committing an offset"
                                 : "has committed offset " + std::to_string(other.offset) +
                                       " since this one loaded its position";
  return make_error(
             ErrorCode::kTransactionAbortable,
             "another consumer of group \"" + group + "\" " + action +
                 "; abort and poll again, and give each partition to one consumer of a group")
      .at(to_string(other.partition));
}

}  // namespace oncelog
