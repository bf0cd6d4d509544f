// An idempotent, optionally transactional producer with batching and retries.
//
//   auto producer = oncelog::Producer::open(backend, {.transactional_id = "p1"});
//   (*producer)->begin_with(*consumer);
//   (*producer)->send_to("results", {.key = "k", .value = "v"});
//   (*producer)->commit();  // the records and the consumer's positions, atomically
//
// STABILITY  stable
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/backend.h"
#include "oncelog/offset_store.h"
#include "oncelog/record_batch.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

class Consumer;
class ProducerCore;

struct ProducerOptions {
  /// transactional.id. Opening another producer with the same id fences this one and aborts its
  /// open transaction, unless that is prepared. The id does not expire while the producer is open.
  /// Empty: idempotent only.
  std::string transactional_id = {};
  std::int32_t transaction_timeout_ms = 60'000;  ///< an open transaction is aborted after this
  std::size_t batch_bytes = 16'384;              ///< batch.size
  /// linger.ms: how long a batch waits for more records. There is no background thread: the batch
  /// is sent by a later `send`, `flush` or `commit`, or by the destructor. 0: `send` returns once
  /// its record is stored, except in a transaction, whose records wait until a batch is full, or
  /// until `flush`, `prepare` or `commit`.
  ///
  /// Otherwise `send` submits a full batch and continues. It waits for a partition's first batch,
  /// and whenever 4 MiB are submitted. If a batch fails, a later call returns its error, and the
  /// batches that were buffered after it fail too.
  std::int64_t linger_ms = 0;
  Codec codec = Codec::kNone;
  std::int64_t retry_ms = 100;                 ///< retry.backoff.ms, >= 1
  std::int64_t delivery_timeout_ms = 120'000;  ///< delivery.timeout.ms: total backoff per call
  /// Called with the last error before each retry. Reopens whatever is closed or failed and returns
  /// the backend to use, or an error to keep the current one. If unset, kNotOpen, kIo and
  /// kNotCoordinator are not retried.
  std::function<Result<Backend>(const Error& why)> reopen = nullptr;
  /// Inside a transaction, a batch without callbacks is written but not synced when it is sent.
  /// All partitions are synced concurrently by `flush`, `prepare` and `commit`, and whenever 4 MiB
  /// are unsynced. With the default visibility, even kReadUncommitted sees a record only then.
  /// See docs/reference/transactions.md#crash-safety.
  bool defer_sync = true;
  /// transaction.two.phase.commit.enable: allows `prepare`. The producer's transactions never time
  /// out, so `transaction_timeout_ms` is ignored. Requires `transactional_id`. Once a prepared
  /// transaction has committed, that id never expires, because it holds the last committed token.
  bool two_phase = false;
  /// `open` takes over a prepared transaction of the id, for `complete`. If false, it aborts it.
  bool keep_prepared = true;
};

/// Names a prepared transaction by its producer id and epoch. The default value names none.
using PreparedToken = ProducerIdentity;

/// Retriable errors are retried until `delivery_timeout_ms`. If a log drops unsynced records after
/// a failed write, the first attempt to send them again does not wait, and is made whatever that
/// timeout. After a failed send inside a transaction, further sends and `commit` return that error
/// until `abort`.
///
/// A change of the system clock does not affect an open producer. Its transaction times out by the
/// monotonic clock, and the timestamps that it chooses are exempt from
/// message.timestamp.before.max.ms and message.timestamp.after.max.ms. Your own timestamps are
/// checked against the system clock, and other transactions time out by it.
///
/// THREADS  one at a time. Calls block.
///
/// Errors common to all functions:
/// - kProducerFenced, kInvalidProducerEpoch: another producer took the transactional id, or the
///   transaction timed out. Open a new producer, or see CoordinatorOptions::resume_after_timeout.
/// - kInvalidArgument: called inside a store callback or `reopen`, or `reopen` returned an
///   incomplete backend.
/// - Those of Log::append and TransactionCoordinator.
class Producer {
 public:
  /// With a transactional id, returns once the previous producer's transaction has ended. Logs
  /// of that transaction that are not open are opened with their stored settings, and closed again.
  /// A prepared transaction instead becomes this producer's open transaction; see `complete`.
  /// Errors:
  /// - kInvalidTxnState: there is a prepared transaction to keep, but `two_phase` is not set.
  /// - kNotOpen: such a log has no stored settings or cannot be opened. The message names it.
  /// - kInvalidArgument: `backend.store` or `backend.coordinator` is null, `retry_ms` is below 1,
  ///   or `two_phase` is set without a transactional id.
  /// - Those of TransactionCoordinator::init_producer.
  static Result<std::unique_ptr<Producer>> open(Backend backend, ProducerOptions options = {});
  explicit Producer(std::unique_ptr<ProducerCore> core);
  Producer(const Producer&) = delete;
  Producer& operator=(const Producer&) = delete;
  /// Flushes if the producer has no transactional id, but does not call `reopen`. If that fails, or
  /// is impossible inside a callback of the store, the store warns and its `close` returns the
  /// error. `close` also fails, with kNotOpen, if such a producer still exists, has records to
  /// flush, and has no `reopen`.
  ///
  /// An open transaction is left to time out or to the next producer. Its unsent records are
  /// discarded with a warning, and their callbacks receive kNotOpen.
  ///
  /// The destructor runs the remaining callbacks, so the variables that they capture must outlive
  /// the producer. Their exceptions are ignored.
  ~Producer();

  /// Adds a record to the partition's batch; the timestamp defaults to the current time. Records of
  /// a partition are stored in call order. `done` receives the offset or the error during this or a
  /// later call, which also returns that error. It may call the producer, but not destroy it. The
  /// records that it sends during `commit` or `prepare` belong to that transaction.
  /// Errors:
  /// - kInvalidTxnState: the producer is transactional and no transaction is open, or it is
  ///   prepared.
  /// - kInvalidTopic: the topic is __consumer_offsets or __transaction_state.
  Status send(const TopicPartition& partition, const RecordInput& record,
              std::function<void(Result<Offset>)> done = nullptr);
  /// As `send`, to the partition that Kafka's Java client chooses for the key. Adding partitions
  /// changes that choice. Records without a key fill a batch in each partition in turn.
  /// Errors:
  /// - kNotFound: the topic does not exist.
  /// - Those of `send`.
  Status send_to(std::string_view topic, const RecordInput& record,
                 std::function<void(Result<Offset>)> done = nullptr);
  /// Sends all buffered records and waits for their acknowledgement. Inside a transaction, also
  /// makes them durable.
  Status flush();

  /// Begins a transaction.
  /// Errors:
  /// - kInvalidTxnState: one is already open, or the producer has no transactional id.
  Status begin();
  /// Begins a transaction whose input comes from `consumer`, which may be polled before or after
  /// this call. `commit` and `prepare` add its positions, so process every polled record first.
  ///
  /// An abort, or destroying the producer, rewinds the consumer to its group's committed offsets.
  /// Poll again afterwards; otherwise the next `commit` fails with kInvalidTxnState. The producer
  /// and the consumer can be destroyed in any order.
  ///
  /// Errors, after which no transaction has begun:
  /// - kInvalidArgument: the consumer has no group or belongs to another store, or
  ///   `Backend::offsets` is null.
  /// - kInvalidTxnState: as for `begin`, or the consumer is part of another open transaction.
  /// - Those of Consumer::rewind: the rewind after an earlier abort failed.
  Status begin_with(Consumer& consumer);
  /// Commits a group's offsets as part of the transaction. If that does not commit, the group's
  /// consumers that had read up to these offsets are not rewound, but fail in Consumer::poll.
  /// That does not protect a consumer without a group, or one whose offsets this producer has
  /// never sent. So call Consumer::rewind or `seek` after every abort. The offsets are written as
  /// one batch, whatever the max.message.bytes of __consumer_offsets.
  /// Errors:
  /// - kInvalidTxnState: no transaction is open, or it is prepared.
  /// - kInvalidArgument: `Backend::offsets` is null, or `begin_with` commits this group's offsets.
  /// - Those of TransactionCoordinator::add_offsets and OffsetStore::commit.
  Status send_offsets(const std::string& group, const std::vector<GroupOffset>& offsets);
  /// Flushes, commits, and waits until every partition has its marker. Safe to call again if the
  /// outcome is unknown. Until then, or until an abort succeeds, sends fail with kInvalidTxnState.
  ///
  /// A small transaction is committed in one step, with the same guarantees and less CPU time:
  /// - All its logs share one journal with the coordinator, and the store has no replicas.
  /// - `defer_sync` is set, and `two_phase` is not.
  /// - It has at most 128 KiB of batches, including their headers, and no record with a callback.
  /// - Nothing was sent yet by `flush`, `send_offsets` or a full batch. `begin_with` sends nothing.
  ///
  /// Such a transaction has no Ongoing record in __transaction_state. A reader of that topic can
  /// therefore see a PrepareCommit directly after a completed transaction.
  ///
  /// Errors:
  /// - kInvalidTxnState: no transaction is open.
  /// - kConcurrentTransactions: the outcome is decided, but a marker could not be written within
  ///   `delivery_timeout_ms`. A closed log is not opened for that, unless the transaction is
  ///   prepared.
  /// - kTransactionAbortable: after `begin_with`, another worker of the group has committed or is
  ///   committing one of the partitions since the consumer loaded its offset. Abort, and poll
  ///   again. This producer's `send_offsets`, the consumer's `commit`, and OffsetStore::commit of
  ///   the consumer's `positions` do not count.
  /// - Those of `send_offsets`, after `begin_with`.
  Status commit();
  /// Discards unsent records and aborts the transaction. Opens its closed logs for their markers,
  /// as `open` does. Errors: as for `commit`.
  Status abort();

  /// The first phase of a commit together with a database. Makes the transaction durable without
  /// deciding it, and refuses further sends. It then survives restarts until `complete`, `commit`
  /// or `abort`. Store the token in the database's transaction. After an error, repeat or abort.
  /// See docs/reference/transactions.md#prepared-transactions.
  /// Errors:
  /// - kInvalidArgument: `two_phase` is not set.
  /// - kInvalidTxnState: no transaction is open.
  Result<PreparedToken> prepare();
  /// The second phase. Pass the token that the database holds, after its commit and after every
  /// `open`. Commits the open transaction if `token` names it, and otherwise aborts it. Success
  /// means that the token's transaction, if it names one, is committed. Safe to call again.
  /// A default token aborts any open transaction, and is never refused as outdated.
  /// Errors:
  /// - kInvalidArgument: `two_phase` is not set.
  /// - kInvalidTxnState: the token is not that of the last prepared transaction that committed. It
  ///   was aborted, or the database or the store was restored. The producer remains usable.
  /// - kConcurrentTransactions: as for `commit`.
  Status complete(const PreparedToken& token);

  /// The current producer id and epoch. The epoch changes with each transaction.
  ProducerIdentity identity() const;

 private:
  friend class ProducerCore;
  std::unique_ptr<ProducerCore> core_;
};

}  // namespace oncelog
