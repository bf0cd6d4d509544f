// A token bucket, kept as the time at which its debt is paid.
#include "tools/broker/replication/rules/throttle.h"

#include <algorithm>
#include <charconv>
#include <cmath>

namespace oncelog::tools::broker {
namespace {

/// An unused rate can be made up for within this time.
constexpr double kThrottleBurstMs = 1'000;
/// Replicas in sync are never delayed, so their debt would otherwise grow without a limit.
constexpr double kInSyncDebtMaxMs = 10'000;

std::string_view without_blanks(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
  return text.substr(0, text.find_last_not_of(' ') + 1);
}

/// -1 unless all of `text` is a number.
template <class Number>
Number number_in(std::string_view text) {
  text = without_blanks(text);
  Number number = -1;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), number);
  return parsed.ptr == text.data() + text.size() ? number : -1;
}

}  // namespace

void Throttle::configure(std::string_view rate) {
  const auto bytes_per_second = number_in<std::int64_t>(rate);
  if (bytes_per_second != bytes_per_second_) paid_ms_.reset();
  bytes_per_second_ = bytes_per_second;
  whole_topics_.clear();
  partitions_.clear();
}

void Throttle::add_replicas(const std::string& topic, std::string_view replicas,
                            std::int32_t node) {
  if (without_blanks(replicas) == "*") whole_topics_.insert(topic);
  while (!replicas.empty()) {
    const std::string_view pair = replicas.substr(0, replicas.find(','));
    replicas.remove_prefix(std::min(pair.size() + 1, replicas.size()));
    const std::size_t colon = pair.find(':');
    if (colon != std::string_view::npos && number_in<std::int32_t>(pair.substr(colon + 1)) == node)
      partitions_.insert({topic, number_in<std::int32_t>(pair.substr(0, colon))});
  }
}

bool Throttle::applies_to(const TopicPartition& name) const {
  return is_on() && (whole_topics_.contains(name.topic) || partitions_.contains(name));
}

void Throttle::record(std::int64_t bytes, bool is_in_sync, std::int64_t now_ms) {
  if (!is_on()) return;
  const auto now = static_cast<double>(now_ms);
  const double from = std::max(paid_ms_.value_or(now), now - kThrottleBurstMs);
  const double until =
      from + 1000 * static_cast<double>(bytes) / static_cast<double>(bytes_per_second_);
  paid_ms_ = is_in_sync ? std::max(from, std::min(until, now + kInSyncDebtMaxMs)) : until;
}

std::int64_t Throttle::delay_ms(std::int64_t now_ms) const {
  if (!is_on() || !paid_ms_) return 0;
  return std::max<std::int64_t>(std::llround(*paid_ms_) - now_ms, 0);
}

}  // namespace oncelog::tools::broker
