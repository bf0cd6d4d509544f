// A second pass over a rejected batch, so that accepted batches pay nothing for per-record errors.
#include "tools/broker/handlers/records/record_errors.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "oncelog/record_batch.h"

#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

std::optional<std::string> record_problem(const RecordView& record, std::int32_t index,
                                          const LogOptions& options, TimestampMs now_ms) {
  if (record.offset != index) return text("offset delta is {}, must be {}", record.offset, index);
  if (options.cleanup_compact && !record.key)
    return "a record in a compacted topic must have a key";
  if (options.timestamp_type != TimestampType::kCreateTime || record.timestamp == kNoTimestamp)
    return std::nullopt;
  const TimestampMs earliest = now_ms - options.timestamp_before_max_ms;
  const TimestampMs latest = now_ms + std::min(options.timestamp_after_max_ms, kUnlimited - now_ms);
  if (record.timestamp >= earliest && record.timestamp <= latest) return std::nullopt;
  return text("timestamp {} is outside the allowed range [{}, {}]", record.timestamp, earliest,
              latest);
}

}  // namespace

std::vector<ProduceResponse::RecordError> find_record_errors(std::span<const std::byte> batch,
                                                             const LogOptions& options,
                                                             TimestampMs now_ms,
                                                             std::size_t count_max) {
  const Result<RecordBatchView> view = RecordBatchView::parse(batch);
  if (!view.ok() || view->header().base_offset != 0) return {};
  Result<RecordReader> reader =
      RecordReader::open(*view, {.batch_bytes_max = options.decompressed_bytes_max});
  if (!reader.ok()) return {};
  std::vector<ProduceResponse::RecordError> errors;
  for (std::int32_t index = 0; errors.size() < count_max; ++index) {
    const Result<std::optional<RecordView>> record = reader->next();
    if (!record.ok() || !*record) break;
    std::optional<std::string> problem = record_problem(**record, index, options, now_ms);
    if (problem) errors.push_back({index, std::move(problem)});
  }
  return errors;
}

}  // namespace oncelog::tools::broker
