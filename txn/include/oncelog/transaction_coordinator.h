// The transaction coordinator: atomic writes to several partitions, and producer fencing.
//
//   1. init_producer    assigns a producer id and epoch, and aborts a transaction left open
//   2. add_partitions   only with transaction version 1
//   3. produce_all      verifies a request's batches, and appends each with its verification guard
//   4. end              stores the decision durably, then writes a marker to every partition
//
// In a cluster, the partition's leader performs step 3 itself: `Log::start_verification` on its own
// log, `verify` (version 1) or `add_partitions` (version 2) on the coordinator, and `Log::append`.
//
// STABILITY  stable
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/coordinator_cluster.h"
#include "oncelog/internal_partitions.h"
#include "oncelog/record_batch.h"
#include "oncelog/result.h"
#include "oncelog/store.h"
#include "oncelog/transaction_state.h"
#include "oncelog/types.h"

namespace oncelog {

class CoordinatorCore;

struct CoordinatorOptions {
  /// transaction.state.log.num.partitions, 1..1000. Cannot change once the topic holds records.
  std::int32_t partitions = kPartitionsFromDirectory;
  /// offsets.topic.num.partitions, 1..1000. An explicit value must match the offset store.
  std::int32_t offsets_partitions = kPartitionsFromDirectory;
  std::int32_t timeout_max_ms = 900'000;             ///< transaction.max.timeout.ms, >= 1
  std::int64_t id_expiration_ms = 7 * 86'400'000LL;  ///< transactional.id.expiration.ms, >= 1
  /// Lets a version 2 producer whose transaction timed out abort it and continue, as Kafka does.
  /// Until it aborts, its writes and commits fail. If false, the producer is fenced permanently.
  bool resume_after_timeout = false;
  /// Partitions that exist but are not in the store. A transaction that wrote to one stays decided
  /// until its log is opened. Other absent partitions count as deleted and get no marker, unless a
  /// data directory could not be read, or their deletion has failed.
  std::vector<TopicPartition> absent_partitions = {};
  /// Settings for the topic's logs by their Kafka names, such as max.message.bytes. They change
  /// those in docs/reference/transactions.md#internal-topics.
  std::map<std::string, std::string> log_config = {};
  /// Makes the coordinator part of a replicated broker. It then serves only the partitions passed
  /// to `load`, and ignores `partitions`, `absent_partitions` and `log_config`. `Producer` cannot
  /// use it.
  std::optional<CoordinatorCluster> cluster = {};
};

struct InitProducer {
  /// 1 to 32,767 bytes of UTF-8. Unset: an idempotent producer, for which no state is stored.
  std::optional<std::string> transactional_id = {};
  std::int32_t timeout_ms = 60'000;  ///< after which an open transaction is aborted; 2^31-1: never
  /// The caller's identity when it recovers from an error. The call is fenced if another producer
  /// has taken the transactional id since. {-1, -1}, which a new producer sends, is the same as
  /// unset.
  std::optional<ProducerIdentity> expected = {};
};

/// The calling producer, with the identity returned by `init_producer` or the last `end`.
struct TransactionalProducer {
  std::string transactional_id;
  ProducerIdentity identity = {};
  /// 2: each transaction has a new epoch, so a delayed request cannot affect the next transaction.
  /// 1: the older protocol, which keeps the epoch.
  /// A broker must set it for each request, with `transaction_version_of`.
  int transaction_version = 2;
};

/// The Kafka requests whose version selects the transaction version. AddPartitionsToTxn and
/// AddOffsetsToTxn from a client always mean version 1.
enum class TransactionRequest : std::uint8_t { kProduce, kTxnOffsetCommit, kEndTxn };

/// 2 from Produce 12, TxnOffsetCommit 5 and EndTxn 5, and otherwise 1.
constexpr int transaction_version_of(TransactionRequest request, std::int16_t api_version) {
  return api_version >= (request == TransactionRequest::kProduce ? 12 : 5) ? 2 : 1;
}

/// The fields of a Produce request that apply to all its batches.
struct ProduceOptions {
  std::int16_t api_version = -1;  ///< of the request; must be set
  std::optional<std::string> transactional_id = {};
  std::optional<Durability> durability = {};  ///< as in AppendOptions
  bool validate_in_background = false;        ///< as in AppendOptions
};

/// One partition of a Produce request.
struct PartitionBatch {
  std::shared_ptr<Log> log = nullptr;  ///< if null, the result is kNotFound
  Buffer batch = {};
  /// An optional callback that gets this partition's result without waiting for the others. It can
  /// also run after the request has completed, so it must own what it uses.
  AppendCallback on_result = nullptr;
};

/// A result for each partition, in the order of the request.
using ProduceResults = std::vector<Result<AppendResult>>;

struct EndTransaction {
  bool commit = true;
  /// Wait until every partition has its marker, not only until the decision is durable.
  bool until_complete = false;
};

struct TransactionEnd {
  ProducerIdentity next;  ///< identity for the next transaction
  /// Every partition has its marker. Can be false despite `until_complete` if a log is unavailable.
  bool complete = false;
};

struct TransactionInfo {
  std::string transactional_id;
  TransactionState state = TransactionState::kEmpty;
  ProducerIdentity identity = {};
  std::int32_t timeout_ms = 0;
  TimestampMs start_ms = kNoTimestamp;  ///< of the last transaction, -1 when there was none
  TimestampMs last_update_ms = kNoTimestamp;
  std::vector<TopicPartition> partitions;  ///< of the open or decided transaction, sorted
  bool prepared = false;                   ///< kOngoing, and waiting for Producer::complete
};

struct TransactionSummary {
  std::map<TransactionState, std::int64_t> ids;  ///< how many are in each state, unless none is
  std::vector<TransactionInfo> unfinished;       ///< open or decided, sorted by id
};

/// Stores its state in the __transaction_state topic, in Kafka's format. Opening it enables
/// LogOptions::txn_verification for every log of the store.
///
/// A call waits while the id's previous transaction is completing. Every call can be retried after
/// a lost response, except that a retry with `InitProducer::expected` is fenced if the coordinator
/// was reopened in between. In a cluster, it is also fenced if the leader has changed, or if the
/// first attempt timed out while it aborted a transaction.
///
/// THREADS  any. Callbacks run on the store's thread or in `Store::poll`. After `close` returns,
/// only callbacks of later calls run.
///
/// Errors common to all functions:
/// - kConcurrentTransactions: the previous transaction cannot complete because a log is closed,
///   full or failed; retry. If a partition has rejected its marker, this lasts until an operator
///   ends the transaction there.
/// - kProducerFenced: the epoch is not the current one.
/// - kInvalidProducerIdMapping: the transactional id is unknown or has another producer id, or
///   another producer has used the producer id in a partition; call `init_producer`.
/// - kCoordinatorNotAvailable: the disk or an append queue is full; retry. In a cluster also: the
///   ISR is too small, or replication timed out and the change may still take effect.
/// - kCoordinatorLoading: the id's partition is loading; retry.
/// - kNotCoordinator: the coordinator is closed or a state log failed; close and reopen it. In a
///   cluster also: the id's partition is not loaded, or its leader epoch has ended.
/// - kInvalidArgument: invalid id or transaction version, or a blocking call inside a callback.
class TransactionCoordinator {
 public:
  /// Opens or creates the state logs, loads them, and writes the markers of decided transactions.
  /// Open the store's other logs first: markers for a closed log wait until it opens, or until
  /// `Producer::open` needs them. Deleted logs are skipped. With `options.cluster`, it opens and
  /// loads no log.
  /// Errors:
  /// - kInvalidArgument: `store` is null, an option is out of range, or `partitions` contradicts
  ///   the stored topic. Or one of its logs has Visibility::kEmbedder, and `cluster` is unset.
  /// - kAlreadyExists: the store already has a coordinator.
  /// - kDamaged: a stored record cannot be decoded.
  /// - Those of Store::open_log.
  static Result<std::shared_ptr<TransactionCoordinator>> open(
      const std::shared_ptr<Store>& store, const CoordinatorOptions& options = {});
  TransactionCoordinator(std::shared_ptr<StoreCore> store, std::shared_ptr<CoordinatorCore> core);
  TransactionCoordinator(const TransactionCoordinator&) = delete;
  TransactionCoordinator& operator=(const TransactionCoordinator&) = delete;
  ~TransactionCoordinator();

  /// Starts to coordinate a partition of __transaction_state, replacing an earlier leader epoch.
  /// Its log must be open in the store and have that leader epoch. Does not block. `done`, which
  /// may be null, runs when the high watermark has reached the log end and the state is read.
  /// Decided transactions are then completed. Repeating the call is harmless, and retries a
  /// failure. Errors:
  /// - kInvalidArgument: `options.cluster` is not set, a value is out of range, or the partition
  ///   count contradicts the records or another loaded partition.
  /// - kNotOpen: the log is not open.
  /// - kFencedLeaderEpoch, kUnknownLeaderEpoch: the leader epoch is older or newer than the log's.
  /// - kNotCoordinator: the partition was unloaded meanwhile.
  /// - kDamaged: a stored record cannot be decoded.
  /// - Those of Log::fetch.
  void load(const LedPartition& led, std::function<void(Status)> done);
  /// Drops the partition's state and fails its waiting calls with kNotCoordinator. Does not block.
  /// Has no effect unless the partition was passed to `load`.
  void unload(std::int32_t partition);
  /// While a partition is under min.insync.replicas, calls that would append to it fail with
  /// kCoordinatorNotAvailable. The setting outlasts `load` and `unload`. Does not block.
  void set_under_min_isr(std::int32_t partition, bool is_under);

  /// Assigns a producer id and epoch, fencing earlier producers of the transactional id. New
  /// producer ids start at a random value above 2^40, so that they differ from those of Kafka,
  /// which counts from 0. Each start skips up to 2^32 more, so that two copies of a store are
  /// unlikely to issue the same ones. An open transaction with such an id may be a prepared one, so
  /// retention keeps its records.
  ///
  /// A transactional id keeps a lower producer id, unless a two-phase `Producer` opens it. A low
  /// id may not be unique, so each partition that it adds takes a flush, and retention ignores its
  /// open transactions, as in Kafka. A stored id is replaced if another producer has used it in an
  /// open log.
  /// Errors:
  /// - kInvalidTransactionTimeout: `timeout_ms` is not in 1..timeout_max_ms.
  /// - kCoordinatorLoading: no producer id can be allocated now.
  /// - kInvalidArgument: only one of the id and the epoch in `expected` is -1, or the transactional
  ///   id starts with "oncelog-atomic-append-", which is reserved for Backend::append_atomically.
  void init_producer(const InitProducer& request,
                     std::function<void(Result<ProducerIdentity>)> done);
  Result<ProducerIdentity> init_producer(const InitProducer& request);

  /// Durably adds partitions to the producer's transaction, beginning one if none is open. They
  /// may include partitions of __consumer_offsets.
  /// Errors:
  /// - kNotFound: a partition does not exist; none is added.
  void add_partitions(const TransactionalProducer& producer,
                      const std::vector<TopicPartition>& partitions,
                      std::function<void(Status)> done);
  Status add_partitions(const TransactionalProducer& producer,
                        const std::vector<TopicPartition>& partitions);
  /// Adds the group's __consumer_offsets partition to the transaction and returns it.
  /// Errors:
  /// - kInvalidArgument: `group` is not UTF-8, or `offsets_partitions` contradicts the stored
  ///   topic. In a cluster, `offsets_partitions` must be set.
  /// - kNotFound: the partition does not exist; open the OffsetStore first.
  void add_offsets(const TransactionalProducer& producer, const std::string& group,
                   std::function<void(Result<TopicPartition>)> done);
  Result<TopicPartition> add_offsets(const TransactionalProducer& producer,
                                     const std::string& group);
  /// Returns the AppendOptions::guard for a transaction's first batch in a partition, or 0 if it
  /// has already written there. With version 2, also adds the partition. `first_sequence` is the
  /// batch's base sequence.
  /// Errors:
  /// - kTransactionAbortable: version 1, and the partition was not added.
  /// - kNotFound: the partition's log is not open.
  /// - Those of Log::start_verification.
  void begin_write(const TransactionalProducer& producer, const TopicPartition& partition,
                   Sequence first_sequence, std::function<void(Result<VerificationToken>)> done);
  Result<VerificationToken> begin_write(const TransactionalProducer& producer,
                                        const TopicPartition& partition, Sequence first_sequence);
  /// Handles one partition of a Produce request on a broker without replication: verifies a
  /// transactional batch as `begin_write` does, and appends it. Other batches are only appended,
  /// and the message sets of versions 0 to 2 are converted first. A producer's batches are appended
  /// in the order of the calls. Validation runs on the calling thread.
  ///
  /// As in Kafka, a transactional batch is verified even if it is invalid, and an error of its
  /// transaction takes precedence. The producer's later batches then wait for its retry, and from
  /// version 12 its partition joins the transaction.
  ///
  /// Errors, for which `kafka_error_of` gives the code of the response:
  /// - kInvalidTopic: the log belongs to __consumer_offsets or __transaction_state.
  /// - kUnsupportedCompression: zstd needs version 7.
  /// - kInvalidProducerEpoch: the producer is fenced.
  /// - kInvalidTxnState: the batch is transactional, but the request has no transactional id. Or
  ///   the partition was not added to the transaction, which from version 11 is
  ///   kTransactionAbortable.
  /// - kNotEnoughReplicas: the coordinator is unavailable; retry. Or the previous transaction is
  ///   still completing, which from version 12 is kConcurrentTransactions.
  /// - kInvalidArgument: `api_version` is unset or too low for a transactional id, the log belongs
  ///   to another store, or the coordinator has `CoordinatorOptions::cluster`.
  /// - kInvalidProducerIdMapping, and those of Log::append.
  void produce(Log& log, Buffer batch, const ProduceOptions& options, AppendCallback done);
  Result<AppendResult> produce(Log& log, Buffer batch, const ProduceOptions& options);
  /// Handles a whole Produce request. Each partition is treated as by `produce`, and a refused one
  /// fails no other. They are appended together, so those in one journal share a flush. From
  /// version 12, one record adds them all to the transaction; older versions are only verified.
  ///
  /// A producer's requests, which all have the same transactional id or none, keep their order in
  /// each partition. To order those of different producers, wait for `on_queued`. It runs once
  /// every batch is refused or queued in its log, and its status is always ok. Both callbacks may
  /// be null, and they run in any order.
  /// Errors, for each partition:
  /// - kNotFound: its log is null.
  /// - Those of `produce`.
  void produce_all(std::vector<PartitionBatch> batches, const ProduceOptions& options,
                   std::function<void(ProduceResults)> done,
                   std::function<void(Status)> on_queued = nullptr);
  ProduceResults produce_all(std::vector<PartitionBatch> batches, const ProduceOptions& options);
  /// Checks that a version 1 producer has added the partitions to its open transaction.
  /// Errors:
  /// - kTransactionAbortable: a partition was not added.
  void verify(const TransactionalProducer& producer, const std::vector<TopicPartition>& partitions,
              std::function<void(Status)> done);
  Status verify(const TransactionalProducer& producer,
                const std::vector<TopicPartition>& partitions);

  /// Commits or aborts. On success the decision is durable and will apply to every partition.
  /// Errors:
  /// - kInvalidTxnState: there is nothing to commit, or the opposite outcome was already decided.
  void end(const TransactionalProducer& producer, const EndTransaction& how,
           std::function<void(Result<TransactionEnd>)> done);
  Result<TransactionEnd> end(const TransactionalProducer& producer, const EndTransaction& how = {});

  /// Aborts the id's open transaction, even a prepared one, and fences its producer. Completes when
  /// the decision is durable.
  /// Errors:
  /// - kTransactionalIdNotFound: the id is unknown.
  void force_abort(const std::string& transactional_id, std::function<void(Status)> done);
  Status force_abort(const std::string& transactional_id);

  /// Reports that a topic was deleted, so that no transaction waits for its partitions in
  /// CoordinatorOptions::absent_partitions. Does not block.
  void forget_absent(const std::string& topic);

  /// Returns the state of one transactional id.
  /// Errors:
  /// - kTransactionalIdNotFound: the id is unknown.
  void describe(const std::string& transactional_id,
                std::function<void(Result<TransactionInfo>)> done);
  Result<TransactionInfo> describe(const std::string& transactional_id);
  /// Returns the state of every transactional id of the loaded partitions, sorted by id. Other
  /// requests continue during a long listing, so its entries may be from different instants.
  /// Errors:
  /// - kCoordinatorLoading: a partition is loading.
  void list(std::function<void(Result<std::vector<TransactionInfo>>)> done);
  Result<std::vector<TransactionInfo>> list();
  /// For monitoring: its cost does not depend on the number of finished ids. Errors: as `list`.
  void summarize(std::function<void(Result<TransactionSummary>)> done);
  Result<TransactionSummary> summarize();

  /// Aborts timed-out transactions, fences their producers, waits for the markers, and returns the
  /// count. With StoreOptions::background, this and `expire_idle` run every 10 seconds.
  Result<std::size_t> abort_timed_out();
  /// Deletes ids that were unused for `id_expiration_ms` and have no open `Producer`, and returns
  /// the count.
  Result<std::size_t> expire_idle();

  /// Completes the calls of Backend::append_atomically, fails other waiting calls with
  /// kNotCoordinator, and closes the state logs, except in a cluster. Decided transactions are
  /// completed by the next `open`. Errors: those of Log::close.
  Status close();

 private:
  class AtomicInput;
  class Production;
  friend struct Backend;              // uses AtomicInput
  friend class CoordinatorCore;       // gives Producer access to `core_`
  std::shared_ptr<StoreCore> store_;  // owns the shard that runs `core_`
  std::shared_ptr<CoordinatorCore> core_;
};

}  // namespace oncelog
