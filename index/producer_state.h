// The producer state of a partition: epochs, each producer's last five batches, open transactions.
//
// An append is checked, queued and then applied. Only `apply` mutates the state, so an append that
// is rejected or fails before that has no effect. Rules:
// docs/reference/kafka-compatibility.md#producers. THREADS  Not thread-safe. Owned by a shard or by
// recovery.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <unordered_map>
#include <variant>
#include <vector>

#include "oncelog/control_record.h"
#include "oncelog/record_batch.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/ongoing_txns.h"
#include "index/producer_table.h"
#include "index/recent_batches.h"
#include "storage/base/short_vector.h"
#include "storage/format/batch_validator.h"

namespace oncelog {

/// The parts of a batch that the producer checks need, with its final offset.
using ProducerInput = ValidatedBatch;

/// The result of the original append, returned for a retry.
struct DuplicateBatch {
  Offset first_offset = kNoOffset;
  Offset last_offset = kNoOffset;
  TimestampMs timestamp = kNoTimestamp;
};

/// The changes of an accepted append, to be passed to `apply`. Does not allocate for a single
/// batch.
struct ProducerUpdate {
  /// A producer's state after the append, except for its cached batches.
  struct Working {
    ProducerId producer_id = kNoProducerId;
    Offset txn_first_offset = kNoOffset;
    TimestampMs last_timestamp = kNoTimestamp;
    CoordinatorEpoch coordinator_epoch = kNoCoordinatorEpoch;
    ProducerEpoch epoch = kNoProducerEpoch;
    bool has_batches = false;              ///< in this epoch, including those of this append
    Sequence last_sequence = kNoSequence;  ///< of the last batch; -1 if there is none
    bool has_open_txn() const { return txn_first_offset != kNoOffset; }
  };
  /// A batch to add to a producer's cache. An unset `batch` clears the cache, as a new epoch must.
  struct CacheChange {
    ProducerId producer_id = kNoProducerId;
    ProducerBatch batch;
    bool clears_cache() const { return batch.last_offset == kNoOffset; }
  };
  ShortVector<Working> producers;
  ShortVector<CacheChange> batches;  ///< in log order
  ShortVector<OngoingTxn> started;
  ShortVector<CompletedTxn> completed;   ///< in log order
  Offset next_offset = 0;                ///< the state's `map_end` after the update
  TimestampMs append_ms = kNoTimestamp;  ///< the log's clock; set by the caller of `apply`
  std::vector<std::string> notes;        ///< kReplica: rule violations that were tolerated
};

using ProducerDecision = std::variant<ProducerUpdate, DuplicateBatch>;

struct ProducerStateOptions {
  std::int64_t expiration_ms = 86'400'000;  ///< producer.id.expiration.ms
  /// Above this limit, the longest-idle producers without an open transaction are evicted, from one
  /// bucket of the table at a time.
  std::size_t producers_max = 5'000'000;
  bool verification = false;  ///< transaction.partition.verification.enable
};

/// The rule for expiry: a producer has expired if it has no open transaction, and both its last
/// timestamp and its last append are at least `producer.id.expiration.ms` old.
///
/// Kafka uses the timestamp alone. That forgets an active producer that copies old records, and
/// then stores its retry twice.
class ExpiryRule {
 public:
  /// Producers choose their timestamps, so subtracting one from the time could overflow.
  ExpiryRule(TimestampMs now_ms, const ProducerStateOptions& options)
      : limit_ms_(now_ms - std::clamp<std::int64_t>(options.expiration_ms, 0, INT64_MAX / 2)) {}

  bool is_old(TimestampMs time_ms) const { return time_ms <= limit_ms_; }
  /// If the time of the append is unknown, the timestamp decides.
  bool has_expired(bool has_open_txn, TimestampMs last_timestamp, TimestampMs append_ms) const {
    return !has_open_txn && is_old(last_timestamp) &&
           (append_ms == kNoTimestamp || is_old(append_ms));
  }

 private:
  TimestampMs limit_ms_;
};

/// Proof that the coordinator has added this partition to the producer's transaction. 0: none.
using VerificationGuard = std::int64_t;
inline constexpr VerificationGuard kNoGuard = 0;

struct CheckContext {
  AppendOrigin origin = AppendOrigin::kClient;
  VerificationGuard guard = kNoGuard;
  /// In version 2, a marker's epoch must be above the producer's, or equal if it is a retry.
  int transaction_version = 1;
};

class ProducerState {
 public:
  explicit ProducerState(const ProducerStateOptions& options = {}) : options_(options) {}

  /// Checks the batches of one append in order, each against the state that the earlier ones leave.
  /// For kClient, one duplicate batch makes the whole append a duplicate. Control batches without a
  /// marker change nothing. Errors, with the batch's offset: kInvalidProducerEpoch,
  /// kOutOfOrderSequence, kInvalidTxnState, kConcurrentTransactions, kCoordinatorFenced. kReplica
  /// never fails: its violations become notes.
  Result<ProducerDecision> check(std::span<const ProducerInput> batches,
                                 const CheckContext& context) const;
  /// The short form of `check` and `apply`, for a batch that continues a known producer's sequence
  /// and neither starts nor ends a transaction. Null for any other batch.
  /// LIFETIME  valid until a producer is added or removed.
  KnownProducer* find_continued(const BatchHeader& header);
  void apply_continued(KnownProducer& producer, const BatchHeader& header,
                       TimestampMs now_ms = kNoTimestamp);

  /// Clears the verification state of the producer of each transactional batch that passed `check`.
  void consume_guards(std::span<const ProducerInput> batches);
  /// Keeps unused guards across a reload of the log, so that producers are unaffected by it.
  void inherit_guards(const ProducerState& before) { verifications_ = before.verifications_; }
  /// For a reload after a failed write: notes the open transactions of `before` that have lost all
  /// their batches. An append that was verified meanwhile has no guard, and gets a retriable error.
  void note_dropped_transactions(const ProducerState& before);
  /// The result of `apply`: the .txnindex entries to write, in order, one per aborted transaction.
  struct Applied {
    struct Aborted {
      CompletedTxn txn;
      Offset last_stable_offset = 0;
    };
    std::vector<Aborted> aborted;
    std::vector<std::string> notes;  ///< the update's notes; set only by `replay`
  };
  Applied apply(const ProducerUpdate& update);
  /// For recovery: checks a batch that is already in the log as kReplica, and applies it. Its
  /// producer is left without an append time.
  Applied replay(const ProducerInput& batch);

  /// Returns a guard for a producer that has no open transaction in this partition. A pending guard
  /// is reused, which may lower its lowest sequence or raise its epoch. Returns kNoGuard, which
  /// matches nothing, if the append needs no guard: a transaction is open or verification is off.
  /// Errors:
  /// - kInvalidProducerEpoch: the producer or its pending verification has a higher epoch.
  /// - kConcurrentTransactions: a transaction of a lower epoch is still open in this partition.
  /// - kInvalidArgument: the id, epoch or sequence is negative.
  /// - kBusy: `producers_max` verifications are pending.
  Result<VerificationGuard> start_verification(ProducerId producer_id, ProducerEpoch epoch,
                                               Sequence sequence, int transaction_version,
                                               TimestampMs now_ms);

  const ProducerTable& producers() const { return producers_; }
  std::optional<ProducerEntry> find(ProducerId producer_id) const;
  OngoingTxns& txns() { return txns_; }
  const OngoingTxns& txns() const { return txns_; }
  /// `check` consults them. Whoever stores or reads a batch's records adds it.
  RecentBatches& recent_batches() { return recent_batches_; }
  const RecentBatches& recent_batches() const { return recent_batches_; }
  /// The state covers the offsets below this one.
  Offset map_end() const { return map_end_; }
  void set_map_end(Offset end) { map_end_ = end; }

  /// Removes the producers that have expired by the ExpiryRule, and pending verifications of that
  /// age. Returns the number of producers removed. With `bucket`, it visits only that part of the
  /// table.
  std::size_t expire(TimestampMs now_ms, std::optional<std::size_t> bucket = std::nullopt);
  /// Whether `expire` would remove this producer.
  bool is_due_to_expire(ProducerId producer_id, TimestampMs now_ms) const;
  enum class Renewed : std::uint8_t { kWithoutTime, kAll };
  /// Makes `now_ms` the time of these producers' last append. Returns whether there were any.
  bool renew(Renewed which, TimestampMs now_ms);
  using Lookup = std::function<std::optional<ProducerEntry>(ProducerId)>;
  /// Corrects a state that was rebuilt from snapshots and batches, which show neither the time of
  /// an append nor an expiry. `find_known` returns what the log knew at the same or a later offset.
  /// Producers that it no longer knew are removed, and the others get its times.
  void inherit_expiry(const Lookup& find_known);
  std::uint64_t evicted_count() const { return evicted_count_; }

  /// Inserts an entry from a snapshot or the sidecar, and recreates its open transaction. Call it
  /// on a cleared state. If a producer is restored twice, the later entry wins.
  void restore(ProducerId producer_id, const ProducerEntry& entry);
  /// Replaces only the cached batches of a producer. REQUIRES: the producer is in the table.
  void replace_batches(ProducerId producer_id, const ProducerEntry& entry);
  void clear();
  const ProducerStateOptions& options() const { return options_; }
  void set_options(const ProducerStateOptions& options) { options_ = options; }

 private:
  struct Verification {
    TimestampMs created_ms = kNoTimestamp;
    VerificationGuard guard = kNoGuard;
    Sequence lowest_sequence = 0;
    ProducerEpoch epoch = kNoProducerEpoch;
    int transaction_version = 1;
  };
  friend class AppendCheck;
  void enforce_producers_max(const ProducerUpdate& update);

  Offset map_end_ = 0;
  ProducerStateOptions options_;
  ProducerTable producers_;
  std::unordered_map<ProducerId, Verification> verifications_;
  OngoingTxns txns_;
  std::set<ProducerId> dropped_txns_;  // until the next transactional batch or marker
  std::uint64_t evicted_count_ = 0;
  std::size_t next_evict_bucket_ = 0;
  /// If the last attempt found no producer to evict, the table size at which to try again.
  std::size_t evict_again_at_ = 0;
  RecentBatches recent_batches_;
};

}  // namespace oncelog
