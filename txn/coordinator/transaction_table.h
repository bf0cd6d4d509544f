// The transactional ids of one partition of the transaction log, and the order of their changes.
//
// THREADS  the control shard's driver, once the partition is read.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "txn/coordinator/call_deadlines.h"
#include "txn/coordinator/id_lease.h"
#include "txn/coordinator/pending_work.h"
#include "txn/coordinator/transaction_index.h"
#include "txn/records/txn_log_records.h"

namespace oncelog {

class CommitReceipt;
struct UnsyncedCommit;

/// An operation in progress on a transactional id. Other requests for the id wait until it ends.
struct Change {
  /// Each gets success if its request should be retried, or else the error to fail it with.
  std::vector<Then> waiters;
  std::size_t position = 0;  ///< in the table's list of changes

  std::shared_ptr<UnsyncedCommit> unsynced;  ///< of the commit that is being decided, if any
  std::shared_ptr<CommitReceipt> receipt;    ///< if the commit's caller has asked for one

  // Used from the decision until the transaction is complete.
  std::vector<TopicPartition> unmarked;  ///< partitions with no marker written or in flight
  std::size_t writes_in_flight = 0;      ///< markers, or the completion record
  Status blocked;                        ///< why `TransactionEnder::complete` must run again
  bool is_inherited = false;             ///< the decision is not yet committed in this leader epoch
  bool is_fenced = false;                ///< a partition has seen a newer coordinator
};

/// The state of a transactional id. Its address is stable while `change` is set.
/// Change `record` only through `TransactionTable::set_record`.
struct TxnMetadata {
  std::string transactional_id;
  TxnLogValue record;         ///< the last one written; has no producer id before the first write
  bool unsynced = false;      ///< `record` may not be durable
  bool is_abandoned = false;  ///< its last producer was a `Producer` that cannot continue
  ProducerEpoch replaced = kNoProducerEpoch;  ///< see `decide_init`
  /// The monotonic time at which the transaction began; -1 for one that was loaded.
  std::int64_t started_ns = -1;
  std::unique_ptr<Change> change;
  std::shared_ptr<IdLease> lease;  ///< null until it is needed

  const std::shared_ptr<IdLease>& ensure_lease() {
    if (lease == nullptr) lease = std::make_shared<IdLease>();
    return lease;
  }
  void announce_fence() const {
    if (lease != nullptr) lease->on_fencing({record.producer_id, record.producer_epoch});
  }
  bool has_open_producer() const { return lease.use_count() > 1; }
};

/// The most ids that one step of a listing or an expiry handles on the shard.
inline constexpr std::size_t kIdsPerStep = 1024;

/// A tree, because it never pauses to rehash, and a listing can resume from a key.
using TxnsById = std::map<std::string, TxnMetadata>;

class TransactionTable {
 public:
  /// `unblock` tries again to complete a blocked change.
  TransactionTable(std::shared_ptr<CallDeadlines> deadlines,
                   std::function<void(TxnMetadata&)> unblock)
      : deadlines_(std::move(deadlines)), unblock_(std::move(unblock)) {}

  /// Names the object that contains this one.
  void set_owner(std::weak_ptr<void> owner) { owner_ = std::move(owner); }
  /// Keeps the table and the ids with a change alive.
  std::shared_ptr<void> keep_alive() const { return owner_.lock(); }
  /// Wraps a continuation, so that the table and the ids with a change outlive it.
  template <class Outcome>
  std::function<void(Outcome)> keep_alive_for(std::function<void(Outcome)> then) const {
    return [owner = keep_alive(), then = std::move(then)](Outcome outcome) {
      then(std::forward<Outcome>(outcome));
    };
  }
  CallDeadlines& deadlines() { return *deadlines_; }
  TxnsById& all() { return txns_; }
  const TxnsById& all() const { return txns_; }
  const TransactionIndex& index() const { return index_; }
  void set_record(TxnMetadata& txn, TxnLogValue record);
  /// Applies a record of the log. One without a producer id deletes the id.
  void load(const std::string& transactional_id, TxnLogValue record);
  /// Removes the ids that have no change, and returns their memory for any thread to free.
  /// REQUIRES: the table has stopped.
  std::shared_ptr<void> release_idle();

  /// Fails the waiting calls and later requests.
  void stop(const Error& why);
  const Status& running() const { return running_; }
  /// The log's contents are unknown. Requests fail until the partition is loaded again.
  void fail(const Error& why) { failure_ = why; }
  bool has_failed() const { return !failure_.ok(); }

  Result<TxnMetadata*> find(const std::string& transactional_id, ErrorCode when_unknown);
  /// The caller must begin a change if the id is new.
  Result<TxnMetadata*> find_or_add(const std::string& transactional_id);

  void begin_change(TxnMetadata& txn);
  /// Begins a change, and returns the function that passes its outcome to `done` and ends it.
  Then begin_request(TxnMetadata& txn, const Then& done);
  /// Retries the waiting requests. Destroys `txn` if the id has no record.
  void end_change(TxnMetadata& txn);
  /// Calls `waiter` when the id's change has ended, or with an error if it is blocked, takes too
  /// long, or the table stops.
  void wait(TxnMetadata& txn, Then waiter);
  /// Runs `again` when the id's change has ended. If it cannot end now, passes the error to `done`.
  template <class AnyDone>
  void retry_later(TxnMetadata& txn, std::function<void()> again, const AnyDone& done) {
    wait(txn, [again = std::move(again), done](const Status& ended) {
      if (ended.ok()) {
        again();
      } else {
        done(ended.error());
      }
    });
  }

 private:
  const std::shared_ptr<CallDeadlines> deadlines_;
  const std::function<void(TxnMetadata&)> unblock_;
  std::weak_ptr<void> owner_;
  TxnsById txns_;
  TransactionIndex index_;
  std::vector<TxnMetadata*> changing_;
  Status running_;
  Status failure_;
};

}  // namespace oncelog
