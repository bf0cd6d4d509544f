// Decides whether a coordinator can load a record of __transaction_state or __consumer_offsets.
//
// A coordinator refuses to start at a record that it cannot decode, because skipping one could
// rewind a group or forget a transaction. So the same rules keep a client's record out of these
// topics, make `verify` report a stored one, and select the records that compaction drops on
// request.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "oncelog/record_batch.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "txn/records/txn_log_records.h"

namespace oncelog {

bool is_internal_topic(std::string_view topic);
/// kInvalidTopic for an internal topic.
Status check_not_internal(std::string_view topic);

struct TxnLogRecord {
  std::string transactional_id;
  std::optional<TxnLogValue> value;  ///< empty for a tombstone
};
/// Returns nothing for a record of an unknown type, which is skipped as in Kafka.
Result<std::optional<TxnLogRecord>> decode_txn_log_record(const RecordView& record);

/// Checks a data record. With a `partition_count` above 0, its transactional id or group must also
/// belong to the log's partition. REQUIRES: the log is of an internal topic.
Status check_internal_record(const TopicPartition& log, const RecordView& record,
                             std::int32_t partition_count = 0);
/// The same for all records of a batch that a client wants to append. Errors: kInvalidRecord.
Status check_internal_batch(const TopicPartition& log, const RecordBatchView& batch,
                            std::int32_t partition_count);

/// Describes a stored record that cannot be decoded because of `cause`, and how to remove it.
std::string describe_undecodable(const Error& cause);

}  // namespace oncelog
