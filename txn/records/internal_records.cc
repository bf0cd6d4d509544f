// The checks of single records of the internal topics.
#include "txn/records/internal_records.h"

#include <utility>

#include "storage/base/message_text.h"
#include "txn/records/group_records.h"
#include "txn/records/name_partition.h"
#include "txn/records/offset_records.h"

namespace oncelog {
namespace {

/// The transactional id or group that a record belongs to; nothing if its type is unknown.
using RecordOwner = std::optional<std::string>;

Error missing_key() {
  return make_error(ErrorCode::kInvalidRecord, "the record has no key");
}

Result<RecordOwner> check_txn_log_record(const RecordView& record) {
  ONCELOG_TRY_ASSIGN(std::optional<TxnLogRecord> decoded, decode_txn_log_record(record));
  return decoded ? RecordOwner(std::move(decoded->transactional_id)) : RecordOwner();
}

Result<RecordOwner> check_offsets_log_record(const RecordView& record) {
  if (!record.key) return missing_key();
  Result<OffsetLogKey> key = decode_offset_log_key(*record.key);
  if (!key.ok() && key.error().code == ErrorCode::kUnsupportedFormat) return RecordOwner();
  ONCELOG_TRY(key.status());
  if (!java_hash(key->group))
    return make_error(ErrorCode::kInvalidRecord, "the group id is not valid UTF-8");
  if (record.value) {
    ONCELOG_TRY(key->is_offset() ? decode_offset_log_value(*record.value).status()
                                 : decode_group_value(key->group, *record.value).status());
  }
  return RecordOwner(std::move(key->group));
}

}  // namespace

bool is_internal_topic(std::string_view topic) {
  return topic == kOffsetsLogTopic || topic == kTransactionLogTopic;
}

Status check_not_internal(std::string_view topic) {
  if (!is_internal_topic(topic)) return {};
  return make_error(ErrorCode::kInvalidTopic,
                    "producers cannot write to the internal topic " + std::string(topic));
}

Result<std::optional<TxnLogRecord>> decode_txn_log_record(const RecordView& record) {
  if (!record.key) return missing_key();
  Result<std::string> id = decode_txn_log_key(*record.key);
  if (!id.ok() && id.error().code == ErrorCode::kUnsupportedFormat)
    return std::optional<TxnLogRecord>();
  ONCELOG_TRY(id.status());
  if (!java_hash(*id))
    return make_error(ErrorCode::kInvalidRecord, "the transactional id is not valid UTF-8");
  if (!record.value) return std::optional(TxnLogRecord{std::move(*id), std::nullopt});
  ONCELOG_TRY_ASSIGN(TxnLogValue value, decode_txn_log_value(*record.value));
  const bool is_stored_state = value.state <= TransactionState::kCompleteAbort;
  if (!is_stored_state || value.producer_id < 0 || value.producer_epoch < 0) {
    // Kafka never stores the other states, but it can load them.
    return make_error(is_stored_state ? ErrorCode::kInvalidRecord : ErrorCode::kUnsupported,
                      "invalid state for transactional id \"" + escape_controls(*id) + '"');
  }
  return std::optional(TxnLogRecord{std::move(*id), std::move(value)});
}

Status check_internal_record(const TopicPartition& log, const RecordView& record,
                             std::int32_t partition_count) {
  ONCELOG_TRY_ASSIGN(const RecordOwner owner, log.topic == kOffsetsLogTopic
                                                  ? check_offsets_log_record(record)
                                                  : check_txn_log_record(record));
  if (!owner || partition_count <= 0) return {};
  const std::int32_t partition = partition_of_name(*owner, partition_count).value_or(-1);
  if (partition == log.partition) return {};
  return make_error(ErrorCode::kInvalidRecord,
                    '"' + escape_controls(*owner) + "\" belongs to partition " +
                        std::to_string(partition) + " of " + std::to_string(partition_count));
}

Status check_internal_batch(const TopicPartition& log, const RecordBatchView& batch,
                            std::int32_t partition_count) {
  ONCELOG_TRY_ASSIGN(RecordReader reader, RecordReader::open(batch));
  for (std::int32_t index = 0;; ++index) {
    ONCELOG_TRY_ASSIGN(const std::optional<RecordView> record, reader.next());
    if (!record) return {};
    const Status loadable = check_internal_record(log, *record, partition_count);
    if (loadable.ok()) continue;
    return make_error(ErrorCode::kInvalidRecord,
                      "the coordinator of " + log.topic + " could not load record " +
                          std::to_string(index) + " of the batch: " + loadable.error().message);
  }
}

std::string describe_undecodable(const Error& cause) {
  return "cannot decode a record (" + cause.message +
         "); unless a newer broker wrote it, run `oncelog compact --drop-undecodable` on this "
         "partition, which keeps all other records";
}

}  // namespace oncelog
