// The implementation of `Consumer`: its assignment, the order of its calls, and its part in a
// transaction.
//
// THREADS  one at a time, except for `wake_up`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "oncelog/consumer.h"

#include "txn/client/active_partitions.h"
#include "txn/client/group_progress.h"
#include "txn/client/record_collector.h"
#include "txn/client/sent_input.h"
#include "txn/client/subscription.h"
#include "txn/client/transaction_input.h"
#include "txn/store/store_core.h"

namespace oncelog {

class ConsumerCore {
 public:
  using Write = GroupProgress::Write;

  ConsumerCore(Backend backend, ConsumerOptions options);
  ConsumerCore(const ConsumerCore&) = delete;
  ConsumerCore& operator=(const ConsumerCore&) = delete;
  ~ConsumerCore();

  /// A partition without a stored offset starts at `reset`, unless it was added to a subscribed
  /// topic: `are_new` or the group's offsets show that. An error adds none.
  Status add(const std::vector<TopicPartition>& partitions, bool are_new = false);
  Status subscribe(const std::vector<std::string>& topics);
  void wake_up() { active_->interrupt(); }
  Result<std::span<const ConsumedRecord>> poll(std::int64_t timeout_ms);
  Result<bool> prefetch();
  void when(Done ready);
  std::vector<GroupOffset> positions();
  Result<GroupOffset> position_at(const TopicPartition& name, Offset offset);
  /// `where` is an Offset or an OffsetReset.
  template <class Where>
  Status seek(const TopicPartition& name, Where where) {
    ONCELOG_TRY_ASSIGN(const std::size_t index, find(name));
    ONCELOG_TRY(check_not_joined());
    discard_records();
    partitions_[index]->seek(where);
    on_sought(index);
    return {};
  }
  Status rewind();
  Result<std::shared_ptr<TransactionInput>> join(const StoreCore& of_producer);
  /// Begins a commit outside a transaction. Pass the result to `commit`.
  Result<Write> to_commit();
  Result<Write> to_commit(const TopicPartition& name, Offset offset);
  Status commit(Result<Write> write);
  void commit(Result<Write> write, Done done);

 private:
  StoreCore& store() const { return *StoreCore::of(*backend_.store); }
  Result<std::size_t> find(const TopicPartition& name) const;
  Status add_new_partitions();
  Status check_group() const;
  Status apply_outcome();
  Status check_not_joined();
  Status prepare_to_read();
  Status read();
  Status collect();
  void publish_visited();
  void on_moved(std::size_t index);
  void on_sought(std::size_t index);
  void store_lowered_start();
  void begin_reading(bool may_block);
  void store_unrequested(bool with_advances, bool may_block = true);
  Status move_to_committed();
  void discard_prefetched();
  void discard_records();

  const Backend backend_;
  const ConsumerOptions options_;
  AssignedPartitions partitions_;
  std::map<TopicPartition, std::size_t> by_name_;
  const std::shared_ptr<ActivePartitions> active_;
  std::shared_ptr<GroupProgress> progress_;     // null without a group
  std::shared_ptr<SentInput> sent_;             // likewise
  std::unique_ptr<Subscription> subscription_;  // null with explicit partitions
  std::uint64_t known_openings_ = 0;            // of `subscription_`
  RecordCollector collector_{partitions_, *active_, options_};
  bool has_prefetched_ = false;  // the collector holds records that no `poll` has returned
  std::shared_ptr<TransactionInput> transaction_;  // until its outcome has been applied
  /// The positions were rewound, but the caller may still be using the collector's records.
  bool has_aborted_records_ = false;
  bool is_reading_ = false;  // the application has polled or waited
  bool has_warned_ = false;  // about the last attempt of `store_unrequested`
};

}  // namespace oncelog
