// The partitions of one internal topic that this broker leads, and how far each is loaded.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "oncelog/coordinator_cluster.h"
#include "oncelog/result.h"

#include "tools/broker/net/lifetime.h"
#include "tools/broker/protocol/errors.h"

namespace oncelog::tools::broker {

/// THREADS  the loop's, also for the hooks and their callbacks.
class CoordinatedPartitions {
 public:
  /// Makes a loaded partition's state visible. It is not called if the leadership has ended.
  using Activate = std::function<void()>;
  struct Hooks {
    std::function<void(const LedPartition&, std::function<void(Result<Activate>)> done)> load;
    std::function<void(std::int32_t partition)> unload;
    std::function<bool(std::int32_t partition)> has_min_isr;
    std::function<void(std::int32_t partition, bool is_under)> set_under_min_isr;
    /// Loads an active partition again if a failed append has made its state unusable. May be null.
    std::function<void(const LedPartition&)> repair = nullptr;
  };

  CoordinatedPartitions(std::string topic, Hooks hooks);

  void lead(const LedPartition& led);
  void resign(std::int32_t partition);
  void resign_all();
  /// Retries the loads that failed, repairs active partitions, and reports changes of the ISR.
  void refresh();

  /// See Coordination::check. Also reports a change of the partition's ISR.
  KafkaError check(std::int32_t partition);
  /// kNone if every partition that this broker leads is loaded.
  KafkaError check_all() const;
  bool empty() const { return entries_.empty(); }

 private:
  enum class State : std::uint8_t { kLoading, kActive, kFailed };
  struct Entry {
    LedPartition led;
    State state = State::kLoading;
    std::uint64_t attempt = 0;
    bool has_failed = false;  // in this epoch, which is logged once
  };

  static KafkaError error_for(State state);
  void load(Entry& entry);
  void loaded(std::int32_t partition, std::uint64_t attempt, const Result<Activate>& activate);
  void report_isr(std::int32_t partition);

  const std::string topic_;
  const Hooks hooks_;
  std::map<std::int32_t, Entry> entries_;
  std::set<std::int32_t> under_min_isr_;  // as last reported, which outlasts a leadership
  std::uint64_t attempts_ = 0;
  Lifetime lifetime_;
};

}  // namespace oncelog::tools::broker
