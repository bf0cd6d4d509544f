// Replays the records of a partition of the transaction log.
#include "txn/coordinator/state_reader.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "txn/records/name_partition.h"

namespace oncelog {
namespace {

constexpr std::int64_t kPageBytes = 4 << 20;

Error invalid_record(const LogCore& log, Offset offset, const std::string& why) {
  return make_error(ErrorCode::kDamaged, "the transaction coordinator cannot start: " + why)
      .at(log.directory())
      .with_offset(offset);
}

}  // namespace

Result<bool> StateReader::read_page(Offset end) {
  FetchRequest request;
  request.offset = std::max(next_, log_.view().offsets().local_start.offset);
  if (request.offset >= end) return true;
  request.isolation = Isolation::kLogEnd;
  request.bytes_max = kPageBytes;
  FetchBuffer buffer;
  std::vector<Records> storage;
  ONCELOG_TRY_ASSIGN(const FetchPage page, log_.fetch(request, buffer));
  ONCELOG_TRY_ASSIGN(const std::vector<VisibleRecord> records,
                     visible_records(page, request.offset, Isolation::kReadUncommitted, storage));
  for (const VisibleRecord& visible : records)
    ONCELOG_TRY(apply(visible.record));
  next_ = page.next_offset;
  // Compaction may have removed the last batches, so a fetch below `end` can make no progress.
  return next_ <= request.offset || next_ >= end;
}

Status StateReader::apply(const RecordView& record) {
  const std::int32_t partition = log_.name().partition;
  if (!record.key) return invalid_record(log_, record.offset, "a record has no key");
  Result<std::string> id = decode_txn_log_key(*record.key);
  if (!id.ok()) {
    // Kafka skips unknown key versions, which are reserved for other record types.
    if (id.error().code == ErrorCode::kUnsupportedFormat) return {};
    return invalid_record(log_, record.offset, id.error().message);
  }
  if (partition_of_name(*id, partitions_) != partition) {
    return make_error(ErrorCode::kInvalidArgument,
                      "wrong partition count " + std::to_string(partitions_) +
                          " for __transaction_state: transactional id \"" + *id +
                          "\" is stored in partition " + std::to_string(partition))
        .at(log_.directory())
        .with_offset(record.offset);
  }
  if (!record.value) {
    table_.load(*id, {});
    return {};
  }
  Result<TxnLogValue> value = decode_txn_log_value(*record.value);
  if (!value.ok()) return invalid_record(log_, record.offset, value.error().message);
  const bool is_stored_state = value->state <= TransactionState::kCompleteAbort;
  if (!is_stored_state || value->producer_id < 0 || value->producer_epoch < 0) {
    return invalid_record(log_, record.offset, "invalid state for transactional id \"" + *id + '"');
  }
  if (*id == kProducerIdsKey) {
    last_producer_id_ = std::max(last_producer_id_, value->producer_id - 1);
    return {};
  }
  last_producer_id_ = std::max({last_producer_id_, value->producer_id, value->next_producer_id});
  table_.load(*id, std::move(*value));
  return {};
}

}  // namespace oncelog
