// Decodes a fetched page into the records that an application may see.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/fetch.h"

#include "storage/format/record.h"
#include "txn/log/read/aborted_batch_filter.h"

namespace oncelog {
namespace {

/// More than uncompressed records can grow by when decoded, so that they never reach the limit.
constexpr std::int64_t kDecodedPerStoredByte = 64;

/// The number of records to reserve room for. A header may claim any count, so it is limited to
/// the smallest records that the stored bytes could hold without compression.
std::size_t expected_records(const FetchPage& page) {
  constexpr std::size_t kRecordBytesMin = 7;
  std::size_t count = 0;
  for (const RecordBatchView& batch : page.batches()) {
    if (batch.header().is_control() || batch.header().record_count < 0) continue;
    count += std::min(static_cast<std::size_t>(batch.header().record_count),
                      batch.payload().size() / kRecordBytesMin);
  }
  return count;
}

std::int64_t decoded_bytes_of(const RecordView& record) {
  return static_cast<std::int64_t>(sizeof(VisibleRecord) +
                                   record.headers.size() * sizeof(RecordHeaderView));
}

}  // namespace

Result<std::vector<VisibleRecord>> visible_records(const FetchPage& page, Offset from,
                                                   Isolation isolation,
                                                   std::vector<Records>& storage,
                                                   const DecompressLimits& limits) {
  AbortedBatchFilter filter(page);
  std::vector<VisibleRecord> visible;
  std::int64_t excess_bytes = -kDecodedPerStoredByte * page.bytes;
  storage.clear();
  storage.reserve(page.batches().size());
  visible.reserve(expected_records(page));
  for (std::size_t i = 0; i < page.batches().size(); ++i) {
    const RecordBatchView& batch = page.batches()[i];
    const BatchHeader& header = batch.header();
    filter.advance_to(header);
    if (!header.is_control() && header.last_offset() < from) continue;
    if (!header.is_control() && isolation == Isolation::kReadCommitted) {
      ONCELOG_TRY_ASSIGN(const bool aborted, filter.is_aborted(i));
      if (aborted) continue;
    }
    if (excess_bytes > limits.page_bytes_max) {
      return make_error(ErrorCode::kMessageTooLarge, "decoded page exceeds the limit of " +
                                                         std::to_string(limits.page_bytes_max) +
                                                         " bytes; fetch fewer bytes")
          .with_offset(header.base_offset);
    }
    if (header.is_control()) {
      Result<Records> control = read_records(batch, limits);
      if (!control.ok()) return std::move(control).error().with_offset(header.base_offset);
      filter.apply_control(header, *control);
      continue;
    }
    Result<std::vector<std::byte>> bytes = visit_records(batch, limits, [&](RecordView&& record) {
      if (record.offset < from) return;
      excess_bytes += decoded_bytes_of(record);
      visible.emplace_back(&batch, std::move(record));
    });
    if (!bytes.ok()) return std::move(bytes).error().with_offset(header.base_offset);
    excess_bytes += static_cast<std::int64_t>(bytes->capacity());
    storage.emplace_back().storage = std::move(bytes).value();
  }
  return visible;
}

}  // namespace oncelog
