// Keeps a consumer from polling past input whose offsets went to `Producer::send_offsets` in a
// transaction that did not commit. Its next commit would skip that input.
//
// The producer reports a commit, so that the usual poll reads nothing. In every other case the
// offset store decides, because a producer may not know that it was fenced, and anyone may commit
// the offsets later.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/offset_store.h"
#include "oncelog/result.h"

#include "storage/base/thread_annotations.h"
#include "txn/client/group_progress.h"

namespace oncelog {

/// The consumer's side. THREADS  any.
class SentInput {
 public:
  /// `wake` ends the consumer's wait for records, and may be called after its destructor.
  SentInput(std::shared_ptr<GroupProgress> progress, std::function<void()> wake)
      : progress_(std::move(progress)), wake_(std::move(wake)) {}

  /// Ignores an offset that does not follow records which this consumer has returned.
  void on_sent(CommitWatchers::Writer producer, const GroupOffset& offset) ONCELOG_EXCLUDES(mutex_);
  /// As `on_sent` with all the consumer's positions.
  void on_all_sent(CommitWatchers::Writer producer) ONCELOG_EXCLUDES(mutex_);
  void on_ended(CommitWatchers::Writer producer, bool is_committed) ONCELOG_EXCLUDES(mutex_);
  /// The consumer has sought or rewound in the partition.
  void on_moved(const TopicPartition& partition) ONCELOG_EXCLUDES(mutex_);
  /// Whether `check` will fail, unless the offsets have been committed since.
  bool has_aborted() const ONCELOG_EXCLUDES(mutex_);
  /// Fails with kInvalidTxnState if a sent offset is neither committed nor part of an open
  /// transaction. Other errors: those of OffsetStore::offsets.
  Status check() ONCELOG_EXCLUDES(mutex_);

 private:
  /// Stands for all transactions that have ended or failed.
  static constexpr CommitWatchers::Writer kAborted = CommitWatchers::kUnknownWriter;
  using Ends = std::map<TopicPartition, Offset>;

  bool is_committed(const StoredOffset& stored, Offset end) const;

  const std::shared_ptr<GroupProgress> progress_;
  const std::function<void()> wake_;
  mutable Mutex mutex_;
  /// The ends of the input in each producer's transaction. No element is empty.
  std::map<CommitWatchers::Writer, Ends> sent_ ONCELOG_GUARDED_BY(mutex_);
};

/// The producer's side: the consumers that its open transaction concerns. THREADS  one at a time.
class SentInputs {
 public:
  explicit SentInputs(CommitWatchers::Writer producer) : producer_(producer) {}

  void add(CommitWatchers& watchers, const std::string& group,
           const std::vector<GroupOffset>& offsets);
  /// For an abort, which can precede `send_offsets`. If the transaction has no offsets, it counts
  /// as having those of every consumer that an earlier one had.
  void add_earlier_consumers();
  /// Also call it if the transaction has failed, or its outcome is unknown.
  void end(bool is_committed);

 private:
  const CommitWatchers::Writer producer_;
  std::set<std::weak_ptr<SentInput>, std::owner_less<>> inputs_;
  std::set<std::weak_ptr<SentInput>, std::owner_less<>> earlier_;
};

}  // namespace oncelog
