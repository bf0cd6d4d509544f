// The committed records of one source partition.
//
// A first pass validates every batch and takes each transaction's outcome from its marker, so no
// index is trusted. Later passes need one bit per transaction.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "oncelog/transaction_log.h"

#include "tools/cli/migrate/batch_stream.h"

namespace oncelog::tools::migrate {

/// What the target's limits are checked against.
struct RecordStatistics {
  std::int64_t records = 0;
  std::int64_t bytes = 0;          ///< sum of `record_bytes`
  std::int64_t stored_bytes = 0;   ///< of their batches
  std::int64_t largest_bytes = 0;  ///< the largest record as a batch of its own, uncompressed
  std::int64_t key_and_headers_bytes_max = 0;
  std::int64_t headers_max = 0;  ///< of one record
  std::int64_t keyless = 0;
  std::int64_t zero_timestamps = 0;
  TimestampMs oldest = INT64_MAX;
  TimestampMs newest = kNoTimestamp;
  Codec codec = Codec::kNone;  ///< of the last compressed batch

  void add(const RecordStatistics& other);
};

/// The encoded size of a record that is first in its batch.
std::int64_t record_bytes(const RecordView& record);
/// Estimates of librdkafka's memory use, in addition to the content.
inline constexpr std::int64_t kRecordOverheadBytes = 400;
inline constexpr std::int64_t kHeaderOverheadBytes = 100;

/// A transaction without a marker.
struct OpenTransaction {
  ProducerIdentity producer;
  Offset first_offset = 0;
  std::int64_t records = 0;
  OpenTxnStatus status = OpenTxnStatus::kUnknown;

  bool is_undecided() const {
    return records > 0 && status != OpenTxnStatus::kCommitting &&
           status != OpenTxnStatus::kAborting;
  }
};

struct SourceLog : LogFiles {
  RecordStatistics committed;
  std::vector<bool> outcomes;  ///< whether each transaction committed, in order of first batches
  std::vector<OpenTransaction> open;
  CoordinatorEpoch coordinator_epoch_max = 0;  ///< of all markers
  std::optional<Offset> first_gap;             ///< the first offset that no batch covers
  std::int64_t fingerprint = 0;                ///< changes with the content
};

using OpenTxnLookup = std::function<OpenTxnStatus(const ProducerIdentity&)>;
/// Reads the whole log. `on_bytes` receives the size of each batch.
Result<SourceLog> survey_log(const LogFiles& files, const OpenTxnLookup& status_of,
                             const std::function<void(std::int64_t)>& on_bytes);

/// The committed records from an offset on. Borrows `log`.
class CommittedRecords {
 public:
  explicit CommittedRecords(const SourceLog& log, Offset from = 0);
  /// Null at the end. Valid until the next call.
  Result<const RecordView*> next();

 private:
  Result<bool> is_committed(const SegmentBatch& batch);

  const SourceLog& log_;
  Offset from_;
  BatchStream batches_;
  BatchRecords records_;
  std::map<ProducerId, bool> open_;
  std::size_t transactions_ = 0;
};

}  // namespace oncelog::tools::migrate
