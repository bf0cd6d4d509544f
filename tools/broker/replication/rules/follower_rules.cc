// A follower truncates only by what the leader reports, and never to its own high watermark: that
// lags, so committed records can be above it.
#include "tools/broker/replication/rules/follower_rules.h"

#include <algorithm>

#include "oncelog/record_batch.h"

namespace oncelog::tools::broker {
namespace {

/// Whether `bytes` end before the length that their first batch declares.
bool is_partial_batch(std::span<const std::byte> bytes) {
  constexpr std::size_t kLengthAt = 8;
  constexpr std::size_t kLengthEnd = 12;
  if (bytes.size() < kLengthEnd) return true;
  std::uint32_t length = 0;
  for (const std::byte byte : bytes.subspan(kLengthAt, kLengthEnd - kLengthAt))
    length = length << 8U | std::to_integer<std::uint32_t>(byte);
  return length > bytes.size() - kLengthEnd;
}

}  // namespace

LogRepair repair_divergence(Offset leader_epoch_end, const LeaderEpochEnd& own, Offset log_end) {
  const Offset own_end = own.end_offset == kNoOffset ? log_end : std::min(own.end_offset, log_end);
  return {LogRepair::Kind::kTruncate, std::min(leader_epoch_end, own_end)};
}

LogRepair repair_range(Offset log_end, LogRange leader) {
  if (log_end < leader.start) return {LogRepair::Kind::kRestart, leader.start};
  if (log_end > leader.end) return {LogRepair::Kind::kTruncate, leader.end};
  return {};
}

LogRepair repair_unverified(const LogOffsets& own, bool ends_in_leader_epoch, Offset leader_start) {
  const Offset end = own.acknowledged_end;
  const bool is_committed = std::max(own.log_start, own.high_watermark) >= end;
  if (end > leader_start || is_committed || ends_in_leader_epoch) return {};
  return {LogRepair::Kind::kRestart, leader_start};
}

Result<AppendPlan> plan_append(std::span<std::byte> records, LogRange log, Offset leader_start,
                               std::int64_t segment_bytes) {
  std::size_t size = 0;
  Offset first = kNoOffset;
  Offset expected = log.end;
  AppendPlan plan;
  while (!is_partial_batch(records.subspan(size))) {
    const Result<RecordBatchView> batch = RecordBatchView::parse(records.subspan(size));
    if (!batch.ok() && size == 0) return batch.error();
    if (!batch.ok()) break;
    const BatchHeader& header = batch->header();
    const std::size_t bytes = batch->bytes().size();
    if (size == 0 && header.last_offset() < log.end) {  // the log has it
      records = records.subspan(bytes);
      continue;
    }
    if (size == 0) first = header.base_offset;
    const bool fits = static_cast<std::int64_t>(size + bytes) <= segment_bytes &&
                      header.last_offset() - first <= kRelativeOffsetMax;
    if (size > 0 && !fits) break;
    size += bytes;
    if (header.base_offset > expected && plan.gap == kNoOffset) plan.gap = expected;
    if (plan.gap != kNoOffset || header.record_count <= header.last_offset_delta)
      plan.is_compacted = true;
    expected = header.next_offset();
  }
  plan.batches = records.first(size);
  if (size > 0 && first < log.end) {
    // The leader's log can start inside a batch, and this log then ends inside it.
    const bool keeps_nothing = log.end <= std::max(log.start, leader_start);
    plan.first = {keeps_nothing ? LogRepair::Kind::kRestart : LogRepair::Kind::kTruncate, first};
  }
  return plan;
}

AdoptedOffsets adopt_offsets(AdoptedOffsets own, AdoptedOffsets leader, Offset log_end) {
  own.high_watermark = std::max(own.high_watermark, std::min(leader.high_watermark, log_end));
  own.log_start = std::max(own.log_start, std::min(leader.log_start, own.high_watermark));
  return own;
}

}  // namespace oncelog::tools::broker
