// Reads the transaction coordinator's state from the __transaction_state partitions on disk.
//
// The result describes the local replicas, and a follower may lag behind its leader. If a broker is
// running, trust kHanging only for a transaction that was open both before and after the read.
//
// THREADS  any thread. Calls block, take no lock and modify nothing.
//
// STABILITY  stable
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/record_batch.h"
#include "oncelog/result.h"
#include "oncelog/transaction_state.h"
#include "oncelog/types.h"

namespace oncelog {

/// The latest record of one transactional id.
struct TransactionLogEntry {
  std::string transactional_id;
  ProducerId producer_id = kNoProducerId;
  ProducerId previous_producer_id = kNoProducerId;  ///< set after an epoch overflow
  ProducerEpoch producer_epoch = kNoProducerEpoch;
  TransactionState state = TransactionState::kEmpty;
  std::int32_t timeout_ms = 0;
  TimestampMs start_ms = kNoTimestamp;  ///< by the coordinator's clock, as is `last_update_ms`
  TimestampMs last_update_ms = kNoTimestamp;
  std::vector<TopicPartition> partitions;  ///< of the current transaction
  std::int32_t log_partition = 0;          ///< the __transaction_state partition with the record
  std::int16_t transaction_version = 0;    ///< 2 if ending a transaction bumps the epoch
  bool prepared = false;                   ///< kOngoing, and waiting for Producer::complete
  /// The undecided or aborted transactions of a `Producer` that `partitions` may not cover. If one
  /// is open in a stopped store, oncelog/transaction_recovery.h ends it.
  std::vector<ProducerIdentity> interrupted = {};
};

/// The coordinator's view of a transaction that is open in a partition.
enum class OpenTxnStatus : std::uint8_t {
  kUnknown,     ///< its record is stored elsewhere, unreadable or out of date
  kRunning,     ///< the producer or the transaction timeout will end it
  kCommitting,  ///< the coordinator will write a COMMIT marker
  kAborting,    ///< the coordinator will write an ABORT marker
  kHanging,     ///< the coordinator has no open transaction that includes the partition
  kPrepared,    ///< only its application or an operator will end it
};
/// "unknown", "running", "committing", "aborting", "hanging" or "prepared".
std::string_view to_string(OpenTxnStatus status) noexcept;

struct TransactionLogContents {
  std::vector<TransactionLogEntry> entries;  ///< sorted by transactional id
  std::vector<std::int32_t> partitions;      ///< the partitions that were read in full, sorted
  /// One error per corrupt or unreadable partition. Such a partition contributes no entries.
  std::vector<Error> errors;
  /// Every partition of the topic was read, so an id without an entry has no coordinator.
  bool complete = false;
  /// A crash left a journal. Its records are included in `entries`.
  bool has_pending_journal = false;

  /// The entry with this current or previous producer id, or null.
  const TransactionLogEntry* find(ProducerId producer_id) const;
  /// `epoch` is the producer's epoch in `partition`.
  OpenTxnStatus status_of(const TopicPartition& partition, ProducerId producer_id,
                          ProducerEpoch epoch) const;
};

/// Reads up to the log end of each partition in a broker's data directories. The result is empty
/// if they hold none. Errors:
/// - kNotFound, kIo: a data directory cannot be listed.
Result<TransactionLogContents> read_transaction_log(FileSystem& files,
                                                    const std::vector<std::string>& data_dirs);

}  // namespace oncelog
