// Tracks the offset commits in progress, and the consumers that they concern.
#include "txn/offsets/commit_watchers.h"

#include <algorithm>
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

void CommitWatchers::Group::notify(const Commit& commit) {
  const bool is_watcher = commit.writer != nullptr;
  for (const TopicPartition& partition : commit.partitions) {
    const auto found = unaware.find(partition);
    if (found == unaware.end()) continue;
    std::set<Watcher*>& waiting = is_watcher ? found->second.of_watchers : found->second.of_others;
    for (Watcher* const watcher : waiting) {
      if (watcher != commit.writer) watcher->notices[partition] |= is_watcher;
    }
    std::erase_if(waiting, [&commit](const Watcher* watcher) { return watcher != commit.writer; });
  }
}

void CommitWatchers::watch(const std::string& group, Watcher& watcher,
                           const std::vector<TopicPartition>& partitions) {
  const MutexLock lock(mutex_);
  Group& watched = groups_[group];
  watched.watchers.insert(&watcher);
  for (const TopicPartition& partition : partitions)
    watched.unaware[partition].add(watcher);
  watcher.partitions.insert(partitions.begin(), partitions.end());
}

void CommitWatchers::unwatch(const std::string& group, Watcher& watcher) {
  const MutexLock lock(mutex_);
  const auto found = groups_.find(group);
  if (found == groups_.end()) return;
  found->second.watchers.erase(&watcher);
  for (const TopicPartition& partition : watcher.partitions) {
    Unaware& left = found->second.unaware[partition];
    left.of_watchers.erase(&watcher);
    left.of_others.erase(&watcher);
    if (left.of_watchers.empty() && left.of_others.empty()) found->second.unaware.erase(partition);
  }
  erase_if_unused(found);
}

CommitWatchers::Notices CommitWatchers::take_notices(const std::string& group, Watcher& watcher) {
  const MutexLock lock(mutex_);
  for (const auto& [partition, is_from_watcher] : watcher.notices)
    groups_.at(group).unaware[partition].add(watcher);
  return std::exchange(watcher.notices, {});
}

CommitWatchers::Announcement CommitWatchers::announce(const std::string& group,
                                                      const std::vector<GroupOffset>& offsets,
                                                      const Watcher* writer) {
  const MutexLock lock(mutex_);
  return add(groups_.try_emplace(group).first, offsets, writer);
}

Result<CommitWatchers::Announcement> CommitWatchers::claim(const std::string& group,
                                                           const std::vector<GroupOffset>& offsets,
                                                           const Watcher& writer) {
  const MutexLock lock(mutex_);
  if (!writer.notices.empty()) return Announcement();
  const auto found = groups_.try_emplace(group).first;
  for (const Commit& other : found->second.commits) {
    if (other.writer == &writer) continue;
    for (const TopicPartition& partition : other.partitions) {
      if (writer.partitions.contains(partition) &&
          std::ranges::count(offsets, partition, &GroupOffset::partition) > 0)
        return commit_conflict(group, {.partition = partition, .pending = true});
    }
  }
  return add(found, offsets, &writer);
}

CommitWatchers::Announcement CommitWatchers::add(Groups::iterator group,
                                                 const std::vector<GroupOffset>& offsets,
                                                 const Watcher* writer) {
  Commit commit{{}, writer};
  commit.partitions.reserve(offsets.size());
  for (const GroupOffset& offset : offsets)
    commit.partitions.push_back(offset.partition);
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
