// Notifies the open consumers of a group of the offsets that others commit. A consumer therefore
// reads the offsets log only after such a commit.
//
// THREADS  any.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "oncelog/offset_store.h"

#include "storage/base/thread_annotations.h"

namespace oncelog {

class CommitWatchers : public std::enable_shared_from_this<CommitWatchers> {
 public:
  /// The partitions that others have begun or finished committing, successfully or not. The value
  /// is whether one of them was a watcher.
  using Notices = std::map<TopicPartition, bool>;
  /// Only `CommitWatchers` uses the fields, under its mutex.
  struct Watcher {
    std::set<TopicPartition> partitions;
    Notices notices;
  };
  /// Hold it from before a commit's append until `OffsetStore::offsets` shows the outcome.
  using Announcement = std::shared_ptr<const void>;

  /// Adds partitions to `watcher`, which is borrowed until `unwatch`.
  void watch(const std::string& group, Watcher& watcher,
             const std::vector<TopicPartition>& partitions) ONCELOG_EXCLUDES(mutex_);
  void unwatch(const std::string& group, Watcher& watcher) ONCELOG_EXCLUDES(mutex_);
  Notices take_notices(const std::string& group, Watcher& watcher) ONCELOG_EXCLUDES(mutex_);

  /// `writer` gets no notice. It may be null, and must otherwise outlive the announcement.
  Announcement announce(const std::string& group, const std::vector<GroupOffset>& offsets,
                        const Watcher* writer = nullptr) ONCELOG_EXCLUDES(mutex_);
  /// As `announce`, for a commit that must not replace another one. Returns null if `writer` has
  /// notices to take first, and `commit_conflict` if another is committing one of the partitions.
  Result<Announcement> claim(const std::string& group, const std::vector<GroupOffset>& offsets,
                             const Watcher& writer) ONCELOG_EXCLUDES(mutex_);

 private:
  struct Commit {
    std::vector<TopicPartition> partitions;
    const Watcher* writer = nullptr;
  };
  /// The watchers of a partition that lack a notice. A commit visits only those, so its cost does
  /// not grow with the group.
  struct Unaware {
    std::set<Watcher*> of_watchers;
    std::set<Watcher*> of_others;

    void add(Watcher& watcher) {
      of_watchers.insert(&watcher);
      of_others.insert(&watcher);
    }
  };
  struct Group {
    std::set<Watcher*> watchers;
    std::map<TopicPartition, Unaware> unaware;
    std::list<Commit> commits;

    void notify(const Commit& commit);
  };
  using Groups = std::map<std::string, Group>;
  class Ticket;

  Announcement add(Groups::iterator group, const std::vector<GroupOffset>& offsets,
                   const Watcher* writer) ONCELOG_REQUIRES(mutex_);
  void remove(Groups::iterator group, std::list<Commit>::iterator commit) ONCELOG_EXCLUDES(mutex_);
  void erase_if_unused(Groups::iterator group) ONCELOG_REQUIRES(mutex_);

  Mutex mutex_;
  Groups groups_ ONCELOG_GUARDED_BY(mutex_);
};

/// The error for a commit that would replace `other`, which is pending or committed.
Error commit_conflict(const std::string& group, const GroupOffset& other);

}  // namespace oncelog
