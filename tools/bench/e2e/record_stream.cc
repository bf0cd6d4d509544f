// The producer's loop and the consumer's check.
#include "tools/bench/e2e/record_stream.h"

#include <algorithm>
#include <cstring>
#include <numeric>
#include <optional>
#include <span>

#include "tools/bench/workloads/record_values.h"
#include "tools/common/interrupt.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

/// Under overload, bounds the time that a run can continue after its end.
constexpr std::int64_t kGroupBytesMax = 16 << 20;

struct RecordStamp {
  std::int64_t sequence;
  std::int64_t start_ns;
};
static_assert(sizeof(RecordStamp) == kStreamRecordBytesMin);

}  // namespace

StreamWriter::StreamWriter(RecordSender& sender, std::int32_t partitions, std::int64_t record_bytes)
    : sender_(sender),
      partitions_(partitions),
      group_records_max_(std::max<std::int64_t>(kGroupBytesMax / record_bytes, 1)),
      record_bytes_(static_cast<std::size_t>(record_bytes)),
      values_(values_per_cycle(record_bytes_) * record_bytes_) {
  RecordValues::fill(std::as_writable_bytes(std::span(values_)));
}

Status StreamWriter::send(std::int64_t start_ns) {
  const RecordStamp stamp{sent_, start_ns};
  char* const value = &values_[static_cast<std::size_t>(sent_) * record_bytes_ % values_.size()];
  std::memcpy(value, &stamp, sizeof stamp);
  ONCELOG_TRY(sender_.send(static_cast<std::int32_t>(sent_ % partitions_), {value, record_bytes_}));
  ++sent_;
  return {};
}

Status StreamWriter::run(Load& load, std::int64_t group_ms) {
  while (pending_interrupt() == 0) {
    std::optional<std::int64_t> start_ns = load.next();
    if (!start_ns) break;
    const std::int64_t group_end_ns = load.clock().now_ns() + group_ms * 1'000'000;
    ONCELOG_TRY(sender_.begin_group());
    for (std::int64_t count = 1; start_ns; ++count) {
      ONCELOG_TRY(send(*start_ns));
      if (count == group_records_max_ || load.next_due_ns() > group_end_ns) break;
      start_ns = load.next();
    }
    ONCELOG_TRY(sender_.end_group());
  }
  return sender_.flush();
}

Status StreamWriter::send_unmeasured(std::int64_t count) {
  for (std::int64_t left = count; left > 0 && pending_interrupt() == 0;
       left -= group_records_max_) {
    ONCELOG_TRY(sender_.begin_group());
    for (std::int64_t i = 0; i < std::min(left, group_records_max_); ++i)
      ONCELOG_TRY(send(0));
    ONCELOG_TRY(sender_.end_group());
  }
  return sender_.flush();
}

StreamChecker::StreamChecker(std::int32_t partitions)
    : expected_(static_cast<std::size_t>(partitions)) {
  std::iota(expected_.begin(), expected_.end(), 0);
}

Result<std::int64_t> StreamChecker::accept(std::string_view value) {
  RecordStamp stamp{-1, 0};
  if (value.size() >= sizeof stamp) std::memcpy(&stamp, value.data(), sizeof stamp);
  if (stamp.sequence < 0) {
    return make_error(ErrorCode::kInvalidRecord,
                      text("received a record of {} bytes that was not sent", value.size()));
  }
  const std::size_t partition = static_cast<std::size_t>(stamp.sequence) % expected_.size();
  if (stamp.sequence != expected_[partition]) {
    return make_error(ErrorCode::kOffsetsOutOfOrder,
                      text("partition {} delivered record {} instead of record {}", partition,
                           stamp.sequence, expected_[partition]));
  }
  expected_[partition] += static_cast<std::int64_t>(expected_.size());
  ++received_;
  return stamp.start_ns;
}

}  // namespace oncelog::tools::bench
