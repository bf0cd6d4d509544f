// Walks the batches of a block, which can have any magic.
#include "txn/log/remote/block_reader.h"

#include <algorithm>
#include <cstring>

#include "storage/format/legacy_batch.h"

namespace oncelog {

Result<ScannedBatch> take_batch(std::span<const std::byte>& rest) {
  constexpr std::size_t kMagicPosition = 16;
  ScannedBatch batch;
  if (rest.size() > kMagicPosition && rest[kMagicPosition] < std::byte{2}) {
    ONCELOG_TRY_ASSIGN(const LegacyBatchView view, LegacyBatchView::parse(rest));
    batch = {0, legacy_header(view), view.bytes()};
  } else {
    ONCELOG_TRY_ASSIGN(const RecordBatchView view, RecordBatchView::parse(rest));
    batch = {0, view.header(), view.bytes()};
  }
  rest = rest.subspan(batch.bytes.size());
  return batch;
}

namespace {

/// `used` is the number of bytes in the page's memory, which will grow to at most `wanted`.
Status copy_batch(const ScannedBatch& batch, std::size_t& used, std::size_t wanted,
                  FetchPageBuilder& page) {
  if (batch.header.magic < 2) return page.add(batch, nullptr);
  const std::size_t size = batch.bytes.size();
  const std::span<std::byte> copy = page.memory(used + size, wanted).subspan(used, size);
  std::memcpy(copy.data(), batch.bytes.data(), size);  // GCC 12 makes a loop of std::ranges::copy
  used += size;
  page.add(RecordBatchView::parse(copy).value());
  return {};
}

void add_outcomes(const BlockTable& table, const FetchRequest& request, FetchPageBuilder& page) {
  const bool is_committed = request.isolation == Isolation::kReadCommitted;
  if (page.count() == 0 || (!is_committed && !request.verdicts)) return;
  for (const AbortedRange& txn : table.aborted) {
    if (txn.first_offset >= page.next_offset()) break;
    if (txn.last_offset >= request.offset) page.aborted().push_back(txn);
  }
  if (request.verdicts) page.assign_verdicts({});
  if (!is_committed) page.aborted().clear();
}

}  // namespace

Result<BlockRead> add_block(std::span<const std::byte> block, const BlockTable& table,
                            const FetchRequest& request, const BlockBounds& bounds,
                            FetchPageBuilder& page) {
  const auto wanted =
      static_cast<std::size_t>(std::clamp<std::int64_t>(request.bytes_max, 0, std::ssize(block)));
  // An empty page still advances past offsets that have no batch.
  BlockRead read{std::min({bounds.limit, bounds.end, bounds.local_start})};
  std::size_t used = 0;
  for (std::span<const std::byte> rest = block; !rest.empty();) {
    ONCELOG_TRY_ASSIGN(const ScannedBatch batch, take_batch(rest));
    const BatchHeader& header = batch.header;
    if (header.last_offset() < request.offset) continue;
    if (header.last_offset() >= bounds.end || header.base_offset >= bounds.local_start) break;
    if (header.base_offset >= end_offset_of(request)) {
      read.next_offset = std::min(read.next_offset, header.base_offset);
      break;
    }
    const bool is_withheld = header.last_offset() >= bounds.limit;
    const bool fits = page.stored_bytes() + header.size_bytes() <= request.bytes_max ||
                      (page.count() == 0 && request.at_least_one);
    if (is_withheld || !fits) {
      read.next_offset = request.offset;
      if (!is_withheld && page.count() == 0) read.bytes_needed = header.size_bytes();
      break;
    }
    ONCELOG_TRY(copy_batch(batch, used, wanted, page));
  }
  if (page.count() > 0) read.next_offset = std::max(read.next_offset, page.next_offset());
  add_outcomes(table, request, page);
  return read;
}

Result<TimestampOffset> find_in_block(std::span<const std::byte> block, TimestampMs timestamp,
                                      Offset from, const DecompressLimits& limits) {
  while (!block.empty()) {
    ONCELOG_TRY_ASSIGN(const ScannedBatch batch, take_batch(block));
    if (batch.header.last_offset() < from || batch.header.max_timestamp < timestamp) continue;
    ONCELOG_TRY_ASSIGN(const Records records, read_records_of(batch.bytes, limits));
    for (const RecordView& record : records.records) {
      if (record.offset >= from && record.timestamp >= timestamp)
        return TimestampOffset{record.offset, record.timestamp, batch.header.leader_epoch};
    }
  }
  return TimestampOffset{};
}

}  // namespace oncelog
