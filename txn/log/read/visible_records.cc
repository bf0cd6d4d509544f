// Decodes a fetched page into the records that an application may see.
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/fetch.h"

#include "txn/log/read/aborted_batch_filter.h"

namespace oncelog {
namespace {

/// More than uncompressed records can grow by when decoded, so that they never reach the limit.
constexpr std::int64_t kDecodedPerStoredByte = 64;

/// Each record is held twice: in the caller's storage and in the result.
std::int64_t decoded_bytes_of(const Records& batch) {
  std::size_t bytes = batch.storage.size();
  for (const RecordView& record : batch.records)
    bytes += 2 * (sizeof(VisibleRecord) + record.headers.size() * sizeof(RecordHeaderView));
  return static_cast<std::int64_t>(bytes);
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
    Result<Records> records = read_records(batch, limits);
    if (!records.ok()) return std::move(records).error().with_offset(header.base_offset);
    if (header.is_control()) {
      filter.apply_control(header, *records);
      continue;
    }
    excess_bytes += decoded_bytes_of(*records);
    storage.push_back(std::move(records).value());
    for (const RecordView& record : storage.back().records) {
      if (record.offset >= from) visible.push_back({&batch, record});
    }
  }
  return visible;
}

}  // namespace oncelog
