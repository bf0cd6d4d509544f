// Decides where the batches of `produce` end.
#include "tools/common/partition/line_appender.h"

#include <algorithm>
#include <utility>

#include "tools/common/allocator.h"
#include "tools/common/partition/log_edit.h"
#include "tools/common/process/thread.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

constexpr std::int64_t kProduceLingerNs = 10'000'000;
/// Enough for the builders and the encoded copy of batches of the default size.
constexpr std::size_t kProduceKeptBytes = 4 << 20;
/// What a record may take beside its key and value, with room to spare.
constexpr std::size_t kRecordOverheadBytes = 64;
constexpr std::size_t kHeaderOverheadBytes = 10;
/// A byte takes up to six characters as text in JSON, and its share of the base64 form.
constexpr std::size_t kJsonBytesPerByteMax = 8;

/// The last tenth is for a codec that expands its input. The decoding limits of the log and of a
/// reader with default options matter only if they are below the other two.
std::size_t produce_batch_bytes_max(const LogOptions& log, std::int64_t topic_bytes_max) {
  const std::int64_t limit =
      std::min({log.message_bytes_max, log.segment_bytes, log.decompressed_bytes_max,
                DecompressLimits().batch_bytes_max, topic_bytes_max});
  return static_cast<std::size_t>(limit * 9 / 10);
}

std::size_t input_line_bytes_max(const LogOptions& log, InputFormat format) {
  const auto bytes =
      static_cast<std::size_t>(std::min<std::int64_t>(log.decompressed_bytes_max, INT32_MAX));
  return format == InputFormat::kJson ? bytes * kJsonBytesPerByteMax : bytes;
}

/// At least the encoded size.
std::size_t size_bound(const RecordInput& record) {
  const auto size_of = [](const std::optional<std::string_view>& bytes) {
    return bytes ? bytes->size() : 0;
  };
  std::size_t bytes = kRecordOverheadBytes + size_of(record.key) + size_of(record.value);
  for (const RecordHeaderInput& header : record.headers)
    bytes += kHeaderOverheadBytes + header.key.size() + size_of(header.value);
  return bytes;
}

}  // namespace

Error missing_key_error(std::int64_t line, const std::string& advice) {
  return make_error(ErrorCode::kPolicyViolation,
                    text("line {} has no key, but the topic is compacted; {}", line, advice));
}

LineAppender::LineAppender(int input_fd, Log& log, Io& io, LineAppenderOptions options)
    : log_(log),
      clock_(io.clock()),
      has_threads_(io.has_threads()),
      options_(std::move(options)),
      batch_bytes_max_(produce_batch_bytes_max(log.options(), options_.topic_bytes_max)),
      lines_(input_fd, input_line_bytes_max(log.options(), options_.format),
             [this] { return end_batch_if_input_is_idle(); }),
      parser_(lines_, clock_, options_.format, options_.key_separator,
              options_.allows_ten_digit_timestamps),
      produced_{options_.batch.producer} {}

Status LineAppender::run() {
  keep_freed_memory(kProduceKeptBytes);
  Status added = add_lines();
  ONCELOG_TRY(end_batch());
  return added;
}

Status LineAppender::add_lines() {
  while (true) {
    ONCELOG_TRY_ASSIGN(const RecordInput* const record, parser_.next());
    if (record == nullptr) return {};
    if (options_.missing_key_advice && !record->key)
      return missing_key_error(parser_.line(), *options_.missing_key_advice).at(log_.directory());
    if (batch_ && !has_room(*batch_, *record)) {
      // A single record can be far above the limit, and is freed before the next is copied.
      ONCELOG_TRY(end_batch(has_threads_ && batch_->builder.size_bytes() <= batch_bytes_max_));
    }
    add(*record);
    if (batch_->builder.record_count() >= options_.batch_records_max) ONCELOG_TRY(end_batch());
  }
}

bool LineAppender::has_room(const OpenBatch& batch, const RecordInput& record) const {
  return batch.builder.size_bytes() + size_bound(record) <= batch_bytes_max_ &&
         batch.headers + std::ssize(record.headers) <= DecompressLimits().headers_max;
}

void LineAppender::add(const RecordInput& record) {
  if (!batch_) {
    batch_ = OpenBatch{.builder = RecordBatchBuilder(options_.batch),
                       .deadline_ns = clock_.monotonic_ns() + kProduceLingerNs,
                       .first_line = parser_.line()};
  }
  batch_->builder.add(record);
  batch_->last_line = parser_.line();
  batch_->headers += std::ssize(record.headers);
}

Status LineAppender::end_batch_if_input_is_idle() {
  if (!batch_ || lines_.wait_for_input(batch_->deadline_ns - clock_.monotonic_ns())) return {};
  return end_batch();
}

Status LineAppender::end_batch(bool in_background) {
  std::optional<OpenBatch> batch = std::exchange(batch_, std::nullopt);
  if (appending_.joinable()) appending_.join();
  ONCELOG_TRY(std::exchange(appended_, {}));
  if (!batch) return {};
  if (Sequence& next = options_.batch.base_sequence; next != kNoSequence)
    next = static_cast<Sequence>((std::int64_t{next} + batch->builder.record_count()) & INT32_MAX);
  if (!in_background) return append(*std::move(batch));
  auto work = [this, full = *std::move(batch)]() mutable { appended_ = append(std::move(full)); };
  ONCELOG_TRY_ASSIGN(appending_, start_thread("a thread to append a batch", std::move(work)));
  return {};
}

Status LineAppender::append(OpenBatch batch) {
  const std::int32_t count = batch.builder.record_count();
  // Only --force reaches an internal topic, where a client's records would have to be decodable.
  const AppendOrigin origin =
      is_coordinator_topic(log_.name().topic) ? AppendOrigin::kCoordinator : AppendOrigin::kClient;
  const Result<AppendResult> appended =
      log_.append(std::move(batch.builder).finish(), {.origin = origin});
  if (!appended.ok()) {
    Error error = appended.error();
    if (error.path == to_string(log_.name())) error.path = log_.directory();
    error.message += batch.first_line == batch.last_line
                         ? text(" (input line {})", batch.last_line)
                         : text(" (input lines {} to {})", batch.first_line, batch.last_line);
    return error;
  }
  if (produced_.first_offset == kNoOffset) produced_.first_offset = appended->first_offset;
  produced_.last_offset = appended->last_offset;
  produced_.records += count;
  return {};
}

Status LineAppender::end_transaction(ControlType type) {
  const EndTxnMarker marker{type, 0};
  ONCELOG_TRY_ASSIGN(const AppendResult result,
                     log_.append(make_end_txn_marker(produced_.producer, marker, clock_.wall_ms()),
                                 {.origin = AppendOrigin::kCoordinator}));
  produced_.marker_offset = result.first_offset;
  produced_.is_committed = type == ControlType::kCommit;
  return {};
}

}  // namespace oncelog::tools
