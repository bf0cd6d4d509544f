// One direction of a broker's replication throttle (KIP-73). It does no I/O and reads no clock.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "oncelog/types.h"

namespace oncelog::tools::broker {

/// The traffic of all listed replicas counts against the rate, but only replicas that are out of
/// sync are delayed.
class Throttle {
 public:
  /// Takes the value of a `replication.throttled.rate` setting, in bytes per second, and clears the
  /// list of replicas. Anything but a positive number turns the throttle off.
  void configure(std::string_view rate);
  /// Takes a topic's `replication.throttled.replicas`: "*", or pairs such as "0:1,0:2" of a
  /// partition and a broker. Pairs of brokers other than `node` are ignored.
  void add_replicas(const std::string& topic, std::string_view replicas, std::int32_t node);

  bool is_on() const { return bytes_per_second_ > 0; }
  bool applies_to(const TopicPartition& name) const;
  /// Counts the bytes of a replica that the throttle applies to.
  void record(std::int64_t bytes, bool is_in_sync, std::int64_t now_ms);
  /// How long replicas that are out of sync must wait; 0 if they need not.
  std::int64_t delay_ms(std::int64_t now_ms) const;

 private:
  std::int64_t bytes_per_second_ = 0;
  std::set<std::string> whole_topics_;
  std::set<TopicPartition> partitions_;
  std::optional<double> paid_ms_;  // when the recorded bytes would have been sent at the rate
};

}  // namespace oncelog::tools::broker
