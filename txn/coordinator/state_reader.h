// Reads a partition of the transaction log. The last record of each key wins.
//
// FORMAT  One log per partition of __transaction_state, with Kafka's records (txn_log_records.h).
// The key `kProducerIdsKey` is reserved: its producer id field holds the end of the last reserved
// block of producer ids. Kafka treats it as an unused transactional id.
// THREADS  one at a time.
#pragma once

#include <cstdint>
#include <string_view>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "txn/coordinator/transaction_table.h"
#include "txn/log/log_core.h"

namespace oncelog {

inline constexpr std::string_view kProducerIdsKey = "oncelog.producer-ids";

class StateReader {
 public:
  StateReader(const LogCore& log, std::int32_t partitions, TransactionTable& table)
      : log_(log), partitions_(partitions), table_(table) {}

  /// Returns true once the log is read up to `end`. Fails with kDamaged for a record that cannot be
  /// decoded, because a partial state could admit fenced producers, and with kInvalidArgument if a
  /// record belongs to another partition.
  Result<bool> read_page(Offset end);
  /// The highest producer id that the records use or reserve.
  ProducerId last_producer_id() const { return last_producer_id_; }

 private:
  Status apply(const RecordView& record);

  const LogCore& log_;
  const std::int32_t partitions_;
  TransactionTable& table_;
  Offset next_ = 0;
  ProducerId last_producer_id_ = kNoProducerId;
};

}  // namespace oncelog
