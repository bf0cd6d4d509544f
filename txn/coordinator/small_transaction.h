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
//      the caller continues as usual with what each log has accepted (kUndecided).
//   3  Otherwise the room takes the decision. If that fails, the `Ongoing` record follows it.
//
// LIFETIME  it and its batches must exist until `commit` has called `done`.
// THREADS  `commit` on the control shard's driver. The caller reads the outcome after `done`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "oncelog/transaction_coordinator.h"

#include "txn/coordinator/first_batches.h"
#include "txn/coordinator/partition_coordinator.h"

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

  /// `receipt` is optional.
  SmallTransaction(Shard& control, FirstBatches& batches, TransactionalProducer producer,
                   std::shared_ptr<CommitReceipt> receipt = nullptr)
      : control_(control),
        batches_(batches),
        producer_(std::move(producer)),
        receipt_(std::move(receipt)) {}

  const TransactionalProducer& producer() const { return producer_; }
  /// Calls `done` once, perhaps before it returns.
  void commit(PartitionCoordinator& coordinator, std::function<void()> done);

  Outcome outcome() const { return outcome_; }
  /// By the order of the batches. REQUIRES: the outcome is not kNotBegun.
  const Result<AppendResult>& result(std::size_t i) const { return batches_.result(i); }
  /// REQUIRES: the outcome is kCommitted.
  const ProducerIdentity& next_identity() const { return next_identity_; }

 private:
  bool start_verifications();
  bool stage_batches(LogCore& state_log);
  void decide(PartitionCoordinator& coordinator);
  void store_partitions(PartitionCoordinator& coordinator);
  void finish_one();

  Shard& control_;
  FirstBatches& batches_;
  const TransactionalProducer producer_;
  const std::shared_ptr<CommitReceipt> receipt_;
  Outcome outcome_ = Outcome::kNotBegun;
  ProducerIdentity next_identity_;
  std::function<void()> done_;
  std::size_t steps_left_ = 0;  // the appends, and the coordinator's request
};

}  // namespace oncelog
