// Decodes a fetched page into the records that an application may see.
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

#include "oncelog/control_record.h"
#include "oncelog/fetch.h"

namespace oncelog {
namespace {

/// More than uncompressed records can grow by when decoded, so that they never reach the limit.
constexpr std::int64_t kDecodedPerStoredByte = 64;

/// Identifies the aborted data batches of a page, which are visited in order.
class AbortedBatchFilter {
 public:
  explicit AbortedBatchFilter(const FetchPage& page) : page_(page), upcoming_(page.aborted()) {}

  /// A producer is in the set from the first offset of an aborted transaction to its marker, so it
  /// can abort several times within a page.
  void advance_to(const BatchHeader& header) {
    while (!upcoming_.empty() && upcoming_.front().first_offset <= header.last_offset()) {
      aborting_.insert(upcoming_.front().producer_id);
      upcoming_ = upcoming_.subspan(1);
    }
  }

  void apply_control(const BatchHeader& header, const Records& control) {
    if (control.records.empty()) return;  // emptied by compaction
    const Result<ControlType> type = decode_control_type(control.records.front().key);
    if (type.ok() && *type == ControlType::kAbort) aborting_.erase(header.producer_id);
  }

  Result<bool> is_aborted(std::size_t index) const {
    const BatchHeader& header = page_.batches()[index].header();
    if (page_.isolation() == Isolation::kReadCommitted) {
      return header.is_transactional() && aborting_.contains(header.producer_id);
    }
    // Omitting an undecided batch would lose it, because the page's next offset is past it.
    if (header.last_offset() < page_.last_stable_offset) {
      if (!header.is_transactional()) return false;
      if (!page_.verdicts().empty()) return page_.verdicts()[index] == BatchVerdict::kAborted;
    }
    return make_error(
               ErrorCode::kInvalidArgument,
               "cannot select committed records: the page was not fetched with kReadCommitted")
        .with_offset(header.base_offset);
  }

 private:
  const FetchPage& page_;
  std::span<const AbortedRange> upcoming_;
  std::unordered_set<ProducerId> aborting_;
};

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
