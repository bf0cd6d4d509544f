// Rows of a lane.
#include "tools/cli/view/lane_writer.h"

#include <algorithm>

#include "storage/base/varint.h"

namespace oncelog::tools {
namespace {

/// Columns with a + as differences. Timestamps may be anything, so these wrap.
template <std::size_t N>
void put_row(const std::array<std::string_view, N>& columns,
             const std::array<std::int64_t, N>& values, std::array<std::int64_t, N>& last,
             std::vector<std::byte>& out) {
  for (std::size_t i = 0; i < N; ++i) {
    const auto difference =
        static_cast<std::uint64_t>(values[i]) - static_cast<std::uint64_t>(last[i]);
    append_varlong(out,
                   columns[i].front() == '+' ? static_cast<std::int64_t>(difference) : values[i]);
  }
  last = values;
}

}  // namespace

void LaneWriter::add_batch(const BatchHeader& header, BatchKind kind, std::int64_t begin) {
  const std::int64_t end = begin + header.size_bytes();
  if (batches_ && end - batches_->begin <= merged_bytes_) {
    batches_->end = end;
    batches_->next_offset = header.next_offset();
    batches_->records += header.record_count;
    ++batches_->batches;
    batches_->time = std::max(batches_->time, header.max_timestamp);
    if (batches_->kind != kind) batches_->kind = BatchKind::kSeveral;
    return;
  }
  put_batches();
  batches_ =
      BatchRow{begin, end,    header.base_offset,  header.next_offset(), header.record_count, 1,
               kind,  header, header.max_timestamp};
}

void LaneWriter::put_batches() {
  if (!batches_) return;
  const BatchRow& row = *batches_;
  const BatchHeader& header = row.header;
  put_row<kBatchColumns.size()>(
      kBatchColumns,
      {row.begin, row.end - row.begin, row.offset - origin_, row.next_offset - row.offset,
       row.records, row.batches, static_cast<std::int64_t>(row.kind), header.producer_id,
       header.base_sequence, row.time, header.leader_epoch, header.codec_bits(),
       header.producer_epoch},
      last_batches_, lane_.batch_data);
  ++lane_.batch_rows;
  batches_.reset();
}

void LaneWriter::add_txn(const TxnSpan& txn) {
  const bool merges = txns_ && txn.state != TxnState::kOpen && txns_->state == txn.state &&
                      txn.begin >= txns_->begin && txn.end - txns_->begin <= merged_bytes_;
  if (merges) {
    txns_->end = std::max(txns_->end, txn.end);
    txns_->last_offset = std::max(txns_->last_offset, txn.last_offset);
    txns_->records += txn.records;
    txns_->batches += txn.batches;
    ++txns_->count;
    return;
  }
  put_txns();
  txns_ = txn;
}

void LaneWriter::put_txns() {
  if (!txns_) return;
  const TxnSpan& row = *txns_;
  put_row<kTxnColumns.size()>(kTxnColumns,
                              {row.begin, row.end - row.begin, row.first_offset - origin_,
                               row.last_offset - row.first_offset, row.records, row.batches,
                               static_cast<std::int64_t>(row.state), row.count, row.producer_id},
                              last_txns_, lane_.txn_data);
  ++lane_.txn_rows;
  txns_.reset();
}

void LaneWriter::finish() {
  put_batches();
  put_txns();
}

}  // namespace oncelog::tools
