// Commits a transaction of which nothing has been sent, in one message to the shard.
//
// A commit usually adds the partitions, verifies the producer, appends and decides in separate
// messages. On a fast disk those cost more than the flush. This class runs the same steps back to
// back, so the rules for fencing, collisions and repeated commits are those of `ProducerRequests`
// and `TransactionEnder`. The journal receives the batches, the decision and the markers in that
// order.
//
// The one difference is that the `Ongoing` record is omitted. That record tells a coordinator where
// to send abort markers after a crash, and Kafka has no other way to find those partitions. A frame
// is replayed wholly or not at all, so the record is not needed if the batches share their frame
// with the decision, which lists the partitions too. Frames are sealed only between messages, so it
// is enough that this message stages all of them:
//
//   1  Before anything is appended, room for the batches and one coordinator record is checked. If
//      it is lacking, or the transaction log must roll, nothing changes (kNotBegun).
//   2  If a log refuses its batch or does not stage it, that room takes the `Ongoing` record, and
//      the producer continues as usual with what each log has accepted (kUndecided).
//   3  Otherwise the room takes the decision. If that fails, the `Ongoing` record follows it.
//
// LIFETIME  on the stack of the producer, which is blocked until `commit` has finished its waiter.
// THREADS  `commit` on the control shard's driver; the rest on the producer's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "oncelog/transaction_coordinator.h"

#include "txn/coordinator/partition_coordinator.h"
#include "txn/log/append/append_op.h"
#include "txn/log/journal_order.h"

namespace oncelog {

class SmallTransaction {
 public:
  /// Larger batches may bypass the journal.
  static constexpr std::size_t kBytesMax = 128 << 10;

  enum class Outcome : std::uint8_t {
    kNotBegun,   ///< nothing was appended
    kUndecided,  ///< each append has its result
    kInDoubt,    ///< every log accepted its batch; repeat the commit to learn the outcome
    kCommitted,
  };

  /// `batches` is the number of calls of `add` that follow.
  SmallTransaction(Shard& control, TransactionalProducer producer, std::size_t batches);

  const TransactionalProducer& producer() const { return producer_; }
  /// Validates the first batch of the transaction for `log`, which may be null. Returns false if
  /// the transaction has to take the usual steps.
  bool add(const std::shared_ptr<LogCore>& log, Buffer batch, AppendOrigin origin,
           bool checks_timestamps = true);
  void commit(PartitionCoordinator& coordinator, Shard::Waiter& waiter);

  Outcome outcome() const { return outcome_; }
  /// By the order of `add`. REQUIRES: the outcome is not kNotBegun.
  const Result<AppendResult>& result(std::size_t i) const { return *appends_[i].outcome; }
  /// REQUIRES: the outcome is kCommitted.
  const ProducerIdentity& next_identity() const { return next_identity_; }

 private:
  struct Append final : AppendOp {
    void complete(Result<AppendResult> appended) override;

    SmallTransaction* transaction = nullptr;
    std::optional<Result<AppendResult>> outcome;
  };

  bool start_verifications();
  bool stage_batches(LogCore& state_log);
  void decide(PartitionCoordinator& coordinator);
  void store_partitions(PartitionCoordinator& coordinator);
  void finish_one();

  Shard& control_;
  const TransactionalProducer producer_;
  std::vector<Append> appends_;
  LogCores logs_;
  std::vector<TopicPartition> partitions_;
  std::int64_t entries_bytes_ = 0;  // of the batches in a frame
  Outcome outcome_ = Outcome::kNotBegun;
  ProducerIdentity next_identity_;
  Shard::Waiter* waiter_ = nullptr;
  std::size_t steps_left_ = 0;  // the appends, and the coordinator's request
};

}  // namespace oncelog
