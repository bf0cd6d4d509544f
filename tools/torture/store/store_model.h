// What a store may contain after a crash, derived only from calls and their results.
//
// A call widens the model before it starts and narrows it when it succeeds, so the model is valid
// at every I/O operation. `reconcile` compares it with what a store shows and narrows it to that.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "oncelog/fetch.h"
#include "oncelog/log_options.h"
#include "oncelog/record_batch.h"
#include "oncelog/types.h"

#include "tools/torture/check/violation.h"

namespace oncelog::torture::store_level {

using RecordId = std::uint32_t;       ///< unique in a run, and stored in the record's value
using TransactionId = std::uint32_t;  ///< index into `Outcomes`
inline constexpr TransactionId kNoTransaction = UINT32_MAX;
inline constexpr std::size_t kBatchOverheadBytes = 90;  ///< at most, of a batch with one record

enum class Outcome : std::uint8_t {
  kNotCommitted,  ///< open or aborted
  kInDoubt,       ///< a commit was requested and has not succeeded
  kCommitted,
};
using Outcomes = std::vector<Outcome>;

enum class Survives : std::uint8_t { kNothing, kKill, kPowerLoss };

/// A batch whose offset and bytes the workload chose itself, as a broker's client or a coordinator
/// would. Replicas share it.
struct Batch {
  BatchHeader header;
  std::vector<std::byte> bytes = {};
  std::vector<TimestampMs> timestamps = {};  ///< of its records
  /// The outcome of its transaction. It is drawn in advance, so all leaders agree on it.
  bool commits = true;
};
using BatchPtr = std::shared_ptr<const Batch>;

struct ModelRecord {
  RecordId id = 0;
  std::uint32_t key = 0;
  std::size_t value_bytes = 0;  ///< 0: a tombstone or a marker
  Offset offset = kNoOffset;    ///< -1 until it is known
  TransactionId transaction = kNoTransaction;
  Survives survives = Survives::kNothing;
  bool acknowledged = false;  ///< no later record may survive without it
  bool removable = false;     ///< by compaction or a higher log start offset
  /// Set for a `Producer`'s record until it is observed. The producer sends it again if the log
  /// loses it before a flush, so it may follow other writers' records with ids up to this one.
  std::optional<RecordId> may_follow = {};
  TimestampMs time_ms = 0;  ///< from which retention may count its age
  BatchPtr batch = nullptr;
  /// A sent record with this key that this one may have overtaken before a compaction. This one may
  /// be missing only if that one is seen committed at a higher offset.
  std::optional<RecordId> replaceable_by = {};

  bool is_marker() const { return batch && batch->header.is_control(); }
  bool is_transactional() const {
    return batch ? batch->header.is_transactional() : transaction != kNoTransaction;
  }
  Outcome outcome(const Outcomes& outcomes) const;
};

/// A log from its creation or restore to its deletion.
struct Incarnation {
  std::optional<std::string> topic_id = {};  ///< unset until a generated one has been seen
  std::string directory = {};                ///< the data directory; empty if not certain
  std::vector<ModelRecord> records = {};     ///< in the order of their appends
  Offset start_min = 0;
  std::optional<Offset> end = {};         ///< set for a backup
  std::vector<LogOptions> settings = {};  ///< those that may be stored; empty: any valid ones
  Offset uploaded_end = 0;                ///< of the bucket's manifest, when it was last checked
  /// The log may be replaced by the bucket's history at any time, so it is compared only
  /// afterwards.
  bool awaits_bucket = false;

  void acknowledge(RecordId id, Offset offset, bool durable);
  /// The record is sent by the `Producer`, and takes its place before the next `settle_sends`.
  void begin_send(RecordId id);
  void settle_sends();
  /// Everything that was written is now durable.
  void sync(Offset below = kUnlimited);
  void begin_truncation(Offset offset);
  void end_truncation(Offset offset);
  void allow_removal_below(Offset offset);
  /// The settings may be stored now. If `is_certain`, no others are.
  void store_settings(const LogOptions& options, bool is_certain);
  void allow_compaction(const Outcomes& outcomes);
  void allow_retention(const LogOptions& options, TimestampMs now_ms);
};

/// The possible states of one log name.
struct NameModel {
  std::vector<Incarnation> candidates = {};  ///< oldest first
  bool may_be_absent = true;

  bool is_absent() const { return candidates.empty(); }
  bool is_in_doubt() const { return may_be_absent && !candidates.empty(); }
  void lose_power();
};

/// The writes to one group offset, group generation or table, oldest first.
struct RegisterWrite {
  std::int64_t value = -1;  ///< -1: none
  TransactionId transaction = kNoTransaction;
  bool acknowledged = false;
};
using Register = std::vector<RegisterWrite>;

struct ObservedRecord {
  RecordId id = 0;  ///< 0 for a tombstone, which is identified by its offset
  std::size_t value_bytes = 0;
  Offset offset = 0;
  BatchVerdict verdict = BatchVerdict::kNonTransactional;
  std::optional<LeaderEpoch> leader_epoch = {};
};

struct ObservedLog {
  std::string topic_id = {};
  std::string directory = {};
  Offset start = 0;
  Offset end = 0;
  std::vector<ObservedRecord> records = {};
  Offset read_from = 0;              ///< earlier offsets were not read
  std::set<Offset> unreadable = {};  ///< of a read_committed reading, because of corruption
};

/// Each of these returns a violation without its log number, or narrows the model.
std::optional<Violation> reconcile(NameModel& name, const ObservedLog& observed,
                                   Outcomes& outcomes);
std::optional<Violation> reconcile_absent(NameModel& name);
/// Checks that every record of a read_committed reading is committed and unchanged.
std::optional<Violation> check_shown(const Incarnation& log, const ObservedLog& reading,
                                     const Outcomes& outcomes);
/// Checks that such a reading lacks only records that retention or compaction may remove.
std::optional<Violation> check_complete(const Incarnation& log, const ObservedLog& reading,
                                        const Outcomes& outcomes);
/// Checks the stored settings of a log that exists, before it is opened.
std::optional<Violation> check_settings(const NameModel& name, const Result<LogOptions>& stored);
/// REQUIRES: no transaction is open.
std::optional<Violation> reconcile(Register& writes, std::int64_t observed, Outcomes& outcomes);

}  // namespace oncelog::torture::store_level
