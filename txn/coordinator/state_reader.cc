// Replays the records of a partition of the transaction log.
#include "txn/coordinator/state_reader.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "txn/records/internal_records.h"
#include "txn/records/name_partition.h"

namespace oncelog {
namespace {

constexpr std::int64_t kPageBytes = 4 << 20;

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
  Result<std::optional<TxnLogRecord>> decoded = decode_txn_log_record(record);
  if (!decoded.ok()) {
    return make_error(ErrorCode::kDamaged, "the transaction coordinator cannot start: " +
                                               describe_undecodable(decoded.error()))
        .at(log_.directory())
        .with_offset(record.offset);
  }
  if (!*decoded) return {};
  const std::string& id = (*decoded)->transactional_id;
  std::optional<TxnLogValue>& value = (*decoded)->value;
  if (partition_of_name(id, partitions_) != partition) {
    return make_error(ErrorCode::kInvalidArgument,
                      "wrong partition count " + std::to_string(partitions_) +
                          " for __transaction_state: transactional id \"" + id +
                          "\" is stored in partition " + std::to_string(partition))
        .at(log_.directory())
        .with_offset(record.offset);
  }
  if (!value) {
    table_.load(id, {});
    return {};
  }
  if (id == kProducerIdsKey) {
    last_producer_id_ = std::max(last_producer_id_, value->producer_id - 1);
    return {};
  }
  last_producer_id_ = std::max({last_producer_id_, value->producer_id, value->next_producer_id});
  table_.load(id, std::move(*value));
  return {};
}

}  // namespace oncelog
