// The retention decision. Sizes are summed in 64 bits, because a log can exceed 2 GiB.
#include "txn/log/state/retention_rules.h"

namespace oncelog {

RetentionSettings total_retention_of(const LogOptions& options) {
  if (!options.cleanup_delete) return {};
  return {options.retention_ms, options.retention_bytes};
}

RetentionSettings local_retention_of(const LogOptions& options) {
  const RetentionSettings total = total_retention_of(options);
  if (!options.remote_storage_enable || options.remote_copy_disable) return total;
  const auto lower = [](std::int64_t local, std::int64_t both) {
    return local >= 0 && (both < 0 || local < both) ? local : both;
  };
  return {lower(options.local_retention_ms, total.age_ms),
          lower(options.local_retention_bytes, total.bytes)};
}

std::size_t count_deletable(const std::vector<RetentionSegment>& segments,
                            std::int64_t active_bytes, const RetentionLimits& limits,
                            const std::function<bool(std::size_t)>& is_expired) {
  std::int64_t total = active_bytes;
  for (const RetentionSegment& segment : segments)
    total += segment.bytes;
  std::size_t count = 0;
  for (const RetentionSegment& segment : segments) {
    if (segment.next_base > limits.safe_end) break;
    const bool below_start = segment.next_base <= limits.log_start;
    const bool too_much = limits.bytes_max >= 0 && total - segment.bytes >= limits.bytes_max;
    if (!below_start && !too_much && !is_expired(count)) break;
    total -= segment.bytes;
    ++count;
  }
  return count;
}

}  // namespace oncelog
