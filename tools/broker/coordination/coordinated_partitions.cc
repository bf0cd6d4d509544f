// Loads and unloads a coordinator's partitions as their leadership changes.
#include "tools/broker/coordination/coordinated_partitions.h"

#include <utility>

#include "tools/broker/net/event_log.h"
#include "tools/broker/net/lifetime.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

CoordinatedPartitions::CoordinatedPartitions(std::string topic, Hooks hooks)
    : topic_(std::move(topic)), hooks_(std::move(hooks)) {}

void CoordinatedPartitions::lead(const LedPartition& led) {
  resign(led.partition);
  load(entries_.emplace(led.partition, Entry{led}).first->second);
}

void CoordinatedPartitions::resign(std::int32_t partition) {
  if (entries_.erase(partition) > 0) hooks_.unload(partition);
}

void CoordinatedPartitions::resign_all() {
  while (!entries_.empty())
    resign(entries_.begin()->first);
}

void CoordinatedPartitions::refresh() {
  for (auto& [partition, entry] : entries_) {
    report_isr(partition);
    if (entry.state == State::kFailed) load(entry);
    if (entry.state == State::kActive && hooks_.repair) hooks_.repair(entry.led);
  }
}

void CoordinatedPartitions::load(Entry& entry) {
  entry.state = State::kLoading;
  entry.attempt = ++attempts_;
  report_isr(entry.led.partition);
  hooks_.load(entry.led,
              guard(lifetime_, [this, partition = entry.led.partition,
                                attempt = entry.attempt](const Result<Activate>& activate) {
                loaded(partition, attempt, activate);
              }));
}

void CoordinatedPartitions::loaded(std::int32_t partition, std::uint64_t attempt,
                                   const Result<Activate>& activate) {
  const auto found = entries_.find(partition);
  if (found == entries_.end() || found->second.attempt != attempt) return;
  Entry& entry = found->second;
  const std::string name = text("{}-{}", topic_, partition);
  if (!activate.ok()) {
    entry.state = State::kFailed;
    if (std::exchange(entry.has_failed, true)) return;
    log_event(Level::kError, "coordinator_load_failed", name,
              text("cannot load the partition, and will retry: {}", to_string(activate.error())));
    return;
  }
  if (*activate) (*activate)();
  entry.state = State::kActive;
  log_event(Level::kInfo, "coordinator_loaded", name,
            text("coordinating in leader epoch {}", entry.led.leader_epoch));
}

void CoordinatedPartitions::report_isr(std::int32_t partition) {
  const bool is_under = !hooks_.has_min_isr(partition);
  const bool has_changed =
      is_under ? under_min_isr_.insert(partition).second : under_min_isr_.erase(partition) > 0;
  if (has_changed) hooks_.set_under_min_isr(partition, is_under);
}

KafkaError CoordinatedPartitions::error_for(State state) {
  if (state == State::kActive) return KafkaError::kNone;
  return state == State::kLoading ? KafkaError::kCoordinatorLoadInProgress
                                  : KafkaError::kCoordinatorNotAvailable;
}

KafkaError CoordinatedPartitions::check(std::int32_t partition) {
  const auto found = entries_.find(partition);
  if (found == entries_.end()) return KafkaError::kNotCoordinator;
  report_isr(partition);
  return error_for(found->second.state);
}

KafkaError CoordinatedPartitions::check_all() const {
  for (const auto& [partition, entry] : entries_) {
    if (entry.state != State::kActive) return error_for(entry.state);
  }
  return KafkaError::kNone;
}

}  // namespace oncelog::tools::broker
