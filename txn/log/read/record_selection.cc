// Applies RecordReadOptions to any source of batches.
#include "txn/log/read/record_selection.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "storage/format/legacy_batch.h"

namespace oncelog {
namespace {

constexpr std::int64_t kNoSelectionLimit = std::numeric_limits<std::int64_t>::max();

Status check_selection(const RecordReadOptions& options) {
  const auto check = [](const char* name, const std::optional<std::int64_t>& value) -> Status {
    if (!value || *value >= 0) return {};
    return make_error(
        ErrorCode::kInvalidArgument,
        std::string("the read's ") + name + " must not be negative, got " + std::to_string(*value));
  };
  ONCELOG_TRY(check("end offset", options.end));
  ONCELOG_TRY(check("record count", options.count));
  return check("number of last records", options.last);
}

/// Visits the batch's visible records in [`from`, `end`). Returns false as soon as `visit` does.
template <class Visit>
Result<bool> visit_records_in(const SourceBatch& batch, Offset from, Offset end,
                              const Visit& visit) {
  if (!batch.is_visible) return true;
  Result<Records> decoded = read_records_of(batch.bytes, batch.limits);
  if (!decoded.ok()) return std::move(decoded).error().with_offset(batch.header.base_offset);
  for (const RecordView& record : decoded->records) {
    if (record.offset >= from && record.offset < end && !visit(record)) return false;
  }
  return true;
}

/// Finds the first of the last records of a range.
///
/// Batches can only be read forwards, so it counts the records in windows of offsets, from the end
/// backwards. Markers, aborted records and compaction make offsets sparse, so the windows double.
/// One that has crossed a long gap can then begin among far more records than are missing. Its
/// first batches show that, and the search abandons it and bisects the rest.
class LastRecordsSearch {
 public:
  LastRecordsSearch(BatchSource& source, Offset from, Offset to)
      : source_(source), from_(from), to_(to) {}

  /// Returns the start of the range if that has fewer than `count` records.
  Result<Offset> run(std::int64_t count) {
    if (count >= top() - from_) return from_;
    std::int64_t width = 0;
    Offset crowded = kNoSelectionLimit;  // where the last abandoned window was left
    while (count > 0 && top() > from_) {
      const std::int64_t wanted = std::min(count, kWindowRecordsMax);
      width = std::min(width, kNoSelectionLimit / 2) * 2;
      if (crowded < top()) width = std::min(width, (top() - crowded) / 2);
      width = std::min(std::max(width, wanted), top() - from_);
      ONCELOG_TRY_ASSIGN(const Window window, scan_window(top() - width, wanted));
      if (window.abandoned_at) {
        crowded = *window.abandoned_at;
      } else if (std::ssize(window.offsets) >= count) {
        return *(window.offsets.end() - count);
      } else {
        count -= std::ssize(window.offsets);
        to_ = window.from;
      }
    }
    return top();
  }

 private:
  /// Bounds the memory for a window's offsets.
  static constexpr std::int64_t kWindowRecordsMax = 1 << 16;
  /// Reading fewer bytes would be no cheaper.
  static constexpr std::int64_t kSampleBytes = 2048;

  struct Window {
    Offset from = 0;  ///< lowered to the start of its first batch, which is read anyway
    std::vector<Offset> offsets = {};
    std::optional<Offset> abandoned_at = {};
  };

  /// The records from here on have been counted.
  Offset top() const { return std::min(to_, source_.end()); }

  /// Whether the window would have over twice the `wanted` records, if it continued after `next` as
  /// it did before. The sample is a share of them, so that each bisection leads to many records.
  bool is_crowded(const Window& window, Offset next, std::int64_t wanted) const {
    const std::int64_t sample_records = std::min(2 * wanted, 8 + wanted / 8);
    if (std::ssize(window.offsets) < sample_records || top() - next <= wanted) return false;
    const auto density = static_cast<double>(window.offsets.size()) /
                         static_cast<double>(next - window.offsets.front());
    return density * static_cast<double>(top() - window.offsets.front()) >
           2 * static_cast<double>(wanted);
  }

  Result<Window> scan_window(Offset from, std::int64_t wanted) {
    Window window{from};
    std::int64_t bytes = 0;
    const auto add = [&window](const RecordView& record) {
      window.offsets.push_back(record.offset);
      return true;
    };
    const auto count = [&](const SourceBatch& batch) -> Result<bool> {
      window.from = std::clamp(batch.header.base_offset, from_, window.from);
      ONCELOG_TRY(visit_records_in(batch, window.from, top(), add));
      bytes += std::ssize(batch.bytes);
      const Offset next = batch.header.next_offset();
      if (bytes >= kSampleBytes && is_crowded(window, next, wanted)) window.abandoned_at = next;
      return !window.abandoned_at;
    };
    ONCELOG_TRY(source_.scan(from, to_, count));
    return window;
  }

  BatchSource& source_;
  const Offset from_;
  Offset to_;  // not lowered to the source's end, so that the first scan reports a lost tail
};

}  // namespace

Status check_read_arguments(const RecordReadOptions& options, const RecordVisitor& visit) {
  if (!visit) return make_error(ErrorCode::kInvalidArgument, "the record visitor is null");
  return check_selection(options);
}

Result<Offset> find_first_selected(BatchSource& source, const RecordReadOptions& options) {
  ONCELOG_TRY(check_selection(options));
  const Offset from = options.from.value_or(source.start());
  if (!options.last) return from;
  // The search may never reach an offset that is outside the log.
  if (options.from) ONCELOG_TRY(source.scan(from, from, nullptr));
  return LastRecordsSearch(source, from, options.end.value_or(kNoSelectionLimit))
      .run(*options.last);
}

Result<Offset> read_selected(BatchSource& source, const RecordReadOptions& options,
                             const RecordVisitor& visit) {
  ONCELOG_TRY(check_read_arguments(options, visit));
  ONCELOG_TRY_ASSIGN(const Offset from, find_first_selected(source, options));
  std::int64_t left = options.count.value_or(kNoSelectionLimit);
  const Offset to = left == 0 ? from : options.end.value_or(kNoSelectionLimit);
  const Offset end = std::min(to, source.end());
  std::optional<Offset> stopped_at;
  const auto visit_record = [&](const RecordView& record) {
    if (!visit(record) || --left == 0) stopped_at = record.offset + 1;
    return !stopped_at;
  };
  const auto visit_batch = [&](const SourceBatch& batch) {
    return visit_records_in(batch, from, end, visit_record);
  };
  ONCELOG_TRY_ASSIGN(const Offset next, source.scan(from, to, visit_batch));
  return stopped_at.value_or(std::max(from, std::min(next, end)));
}

}  // namespace oncelog
