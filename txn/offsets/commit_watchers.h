// Notifies the open consumers of a group of the offsets that others write, and of the writers. A
// consumer therefore reads the offsets log only after such a write.
//
// THREADS  any.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/offset_store.h"

#include "storage/base/thread_annotations.h"

namespace oncelog {

class SentInput;

class CommitWatchers : public std::enable_shared_from_this<CommitWatchers> {
 public:
  /// Identifies a `Consumer` or `Producer` object.
  using Writer = std::uint64_t;
  using Writers = std::set<Writer>;
  /// The caller of `OffsetStore::commit`.
  static constexpr Writer kUnknownWriter = 0;
  static Writer new_writer();

  /// Others have begun or finished writing a partition's offset, successfully or not.
  struct Notice {
    Writers writers;                       ///< of the last few commits
    Offset of_unknown_writer = kNoOffset;  ///< the last offset of that writer, if it is listed
  };
  using Notices = std::map<TopicPartition, Notice>;
  /// Only `CommitWatchers` uses the fields, under its mutex.
  struct Watcher {
    const Writer id = new_writer();
    std::set<TopicPartition> partitions;
    std::set<TopicPartition> written;  ///< by others, after the notification `seen`
    std::uint64_t seen = 0;
    std::weak_ptr<SentInput> input;  ///< its owner sets it before `watch`
  };
  /// Hold it from before a commit's append until `OffsetStore::offsets` shows the outcome.
  using Announcement = std::shared_ptr<const void>;

  /// Adds partitions to `watcher`, which is borrowed until `unwatch`.
  void watch(const std::string& group, Watcher& watcher,
             const std::vector<TopicPartition>& partitions) ONCELOG_EXCLUDES(mutex_);
  void unwatch(const std::string& group, Watcher& watcher) ONCELOG_EXCLUDES(mutex_);
  Notices take_notices(const std::string& group, Watcher& watcher) ONCELOG_EXCLUDES(mutex_);
  /// Of the group's consumers that have the partition.
  std::vector<std::weak_ptr<SentInput>> inputs_of(const std::string& group,
                                                  const TopicPartition& partition)
      ONCELOG_EXCLUDES(mutex_);

  /// A watcher gets no notice of its own writes.
  Announcement announce(const std::string& group, const std::vector<GroupOffset>& offsets,
                        Writer writer) ONCELOG_EXCLUDES(mutex_);
  /// As `announce`, for a write that must not replace another one. Returns null if `writer` has
  /// notices to take first, and `commit_conflict` if another is writing one of the partitions.
  /// Without `is_commit`, the write passes no record, so the notices do not name its writer.
  Result<Announcement> claim(const std::string& group, const std::vector<GroupOffset>& offsets,
                             const Watcher& writer, bool is_commit) ONCELOG_EXCLUDES(mutex_);

 private:
  struct Commit {
    std::map<TopicPartition, Offset> offsets;
    Writer writer = kUnknownWriter;
    bool names_writer = true;
  };
  struct Watched {
    std::set<Watcher*> watchers;
    /// Those that lack a notice. A commit visits only them, so its cost does not grow with the
    /// group.
    std::set<Watcher*> unaware;
    /// The last writers, each with the number of its last notification, oldest first.
    std::vector<std::pair<Writer, std::uint64_t>> writers;
    Offset of_unknown_writer = kNoOffset;
  };
  struct Group {
    std::set<Watcher*> watchers;
    std::map<TopicPartition, Watched> partitions;
    std::list<Commit> commits;
    std::uint64_t notifications = 0;

    void notify(const Commit& commit);
  };
  using Groups = std::map<std::string, Group>;
  class Ticket;

  Announcement add(Groups::iterator group, const std::vector<GroupOffset>& offsets, Commit commit)
      ONCELOG_REQUIRES(mutex_);
  void remove(Groups::iterator group, std::list<Commit>::iterator commit) ONCELOG_EXCLUDES(mutex_);
  void erase_if_unused(Groups::iterator group) ONCELOG_REQUIRES(mutex_);

  Mutex mutex_;
  Groups groups_ ONCELOG_GUARDED_BY(mutex_);
};

/// The error for a commit that would replace `other`, which is pending or committed.
Error commit_conflict(const std::string& group, const GroupOffset& other);

}  // namespace oncelog
