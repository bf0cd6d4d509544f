// Loads a partition in three steps: wait for the high watermark, read in the background, serve.
#include "txn/store/led_partitions.h"

#include <optional>

#include "txn/records/name_partition.h"
#include "txn/store/internal_logs.h"

namespace oncelog {
namespace {

constexpr std::int64_t kReadAgainMs = 10;

}  // namespace

Result<std::int32_t> coordinator_partition(std::string_view key, std::int32_t partition_count) {
  if (partition_count < 1) {
    return make_error(ErrorCode::kInvalidArgument,
                      "partition_count must be at least 1, got " + std::to_string(partition_count));
  }
  if (const std::optional<std::int32_t> partition = partition_of_name(key, partition_count))
    return *partition;
  return make_error(ErrorCode::kInvalidArgument, "the coordinator key must be valid UTF-8");
}

Error LedPartitions::error_of(ErrorCode code, std::int32_t partition, std::string message) const {
  return make_error(code, std::move(message)).at(to_string(TopicPartition{topic_, partition}));
}

std::int32_t LedPartitions::count() const {
  const MutexLock lock(mutex_);
  return count_;
}

void LedPartitions::add(std::int32_t partition, State state) {
  const MutexLock lock(mutex_);
  slots_[partition] = {std::move(state), true};
}

Result<LedPartitions::State> LedPartitions::find_state(std::int32_t partition) const {
  const MutexLock lock(mutex_);
  const auto found = slots_.find(partition);
  if (found == slots_.end())
    return error_of(ErrorCode::kNotCoordinator, partition, "the partition is not loaded");
  if (!found->second.is_loaded)
    return error_of(ErrorCode::kCoordinatorLoading, partition, "the partition is loading");
  return found->second.state;
}

Status LedPartitions::check_none_loading() const {
  const MutexLock lock(mutex_);
  for (const auto& [partition, slot] : slots_) {
    if (!slot.is_loaded)
      return error_of(ErrorCode::kCoordinatorLoading, partition, "the partition is loading");
  }
  return {};
}

Status LedPartitions::check_load(const LedPartition& led) const {
  if (led.partition < 0 || led.partition >= led.partition_count ||
      led.partition_count > kInternalPartitionsMax || led.leader_epoch < 0) {
    return make_error(ErrorCode::kInvalidArgument,
                      "cannot load partition " + std::to_string(led.partition) + " of " +
                          std::to_string(led.partition_count) + " at leader epoch " +
                          std::to_string(led.leader_epoch) + ": a value is out of range")
        .at(topic_);
  }
  const auto found = slots_.find(led.partition);
  const bool has_others = slots_.size() > (found == slots_.end() ? 0U : 1U);
  if (has_others && led.partition_count != count_) {
    return error_of(ErrorCode::kInvalidArgument, led.partition,
                    "partition_count is " + std::to_string(led.partition_count) +
                        ", but other partitions were loaded with " + std::to_string(count_));
  }
  if (found == slots_.end()) return {};
  const LeaderEpoch current = found->second.state->log()->epoch().value_or(kNoLeaderEpoch);
  if (led.leader_epoch >= current) return {};
  return error_of(ErrorCode::kFencedLeaderEpoch, led.partition,
                  "leader epoch " + std::to_string(led.leader_epoch) +
                      " is older than the loaded epoch " + std::to_string(current));
}

void LedPartitions::load(const LedPartition& led, const MakeState& make, const Done& done) {
  const std::shared_ptr<LogCore> log = store_.find({topic_, led.partition}).open;
  const State state = log == nullptr ? nullptr : make(log);
  std::optional<Status> answer;
  Slot replaced;
  {
    const MutexLock lock(mutex_);
    const auto found = slots_.find(led.partition);
    Slot* const slot = found == slots_.end() ? nullptr : &found->second;
    const bool is_repeat = slot != nullptr && slot->state->log()->core() == log &&
                           slot->state->log()->epoch() == led.leader_epoch &&
                           led.partition_count == count_ && !slot->state->has_failed();
    if (Status valid = check_load(led); !valid.ok() || (is_repeat && slot->is_loaded)) {
      answer = std::move(valid);
    } else if (is_repeat) {
      return slot->waiting.push_back(done);
    } else if (state == nullptr) {
      answer = error_of(ErrorCode::kNotOpen, led.partition, "the log is not open");
      if (slot != nullptr) replaced = std::move(slots_.extract(found).mapped());
    } else {
      count_ = led.partition_count;
      log->set_internal_partitions(led.partition_count);
      state->log()->set_under_min_isr(under_min_isr_.contains(led.partition));
      replaced = std::exchange(slots_[led.partition], {state, false, {done}});
    }
  }
  end_term(replaced, error_of(ErrorCode::kNotCoordinator, led.partition, "it was loaded again"));
  if (answer) return done(*answer);
  state->log()->await_end([self = shared_from_this(), state](const Result<Offset>& end) {
    self->store_.shard().dispatch([self, state, end] {
      if (!end.ok()) return self->finish_load(state, end.status());
      self->read(state, *end);
    });
  });
}

void LedPartitions::read(const State& state, Offset end) {
  {
    const MutexLock lock(mutex_);
    const auto found = slots_.find(state->log()->core()->name().partition);
    if (found == slots_.end() || found->second.state != state) return;
  }
  const auto is_read = std::make_shared<Result<bool>>(false);
  const auto read_again = [self = shared_from_this(), state, end] { self->read(state, end); };
  const auto then = [self = shared_from_this(), state, is_read, read_again] {
    if (is_read->ok() && !**is_read) return read_again();
    if (is_read->ok() || is_read->error().code != ErrorCode::kBusy)
      return self->finish_load(state, is_read->status());
    self->store_.shard().post_at(deadline_after(self->store_.clock(), kReadAgainMs), read_again);
  };
  store_.shard().background([state, end, is_read] { *is_read = state->read_more(end); }, then);
}

void LedPartitions::finish_load(const State& state, const Status& outcome) {
  std::vector<Done> waiting;
  {
    const MutexLock lock(mutex_);
    const auto found = slots_.find(state->log()->core()->name().partition);
    if (found == slots_.end() || found->second.state != state) return;
    waiting = std::exchange(found->second.waiting, {});
    found->second.is_loaded = true;
    if (!outcome.ok()) slots_.erase(found);
  }
  for (const Done& done : waiting)
    done(outcome);
  if (outcome.ok()) state->on_loaded();
}

void LedPartitions::end_term(const Slot& slot, const Error& why) {
  if (slot.state == nullptr) return;
  slot.state->log()->resign();
  if (slot.is_loaded) slot.state->on_unloaded();
  for (const Done& done : slot.waiting)
    done(why);
}

void LedPartitions::unload(std::int32_t partition) {
  Slot removed;
  {
    const MutexLock lock(mutex_);
    if (auto node = slots_.extract(partition)) removed = std::move(node.mapped());
  }
  end_term(removed, error_of(ErrorCode::kNotCoordinator, partition, "the partition was unloaded"));
}

void LedPartitions::unload_all() {
  std::map<std::int32_t, Slot> removed;
  {
    const MutexLock lock(mutex_);
    removed.swap(slots_);
  }
  for (const auto& [partition, slot] : removed)
    end_term(slot, error_of(ErrorCode::kNotCoordinator, partition, "the coordinator is closed"));
}

void LedPartitions::set_under_min_isr(std::int32_t partition, bool is_under) {
  const MutexLock lock(mutex_);
  if (is_under) {
    under_min_isr_.insert(partition);
  } else {
    under_min_isr_.erase(partition);
  }
  if (const auto found = slots_.find(partition); found != slots_.end())
    found->second.state->log()->set_under_min_isr(is_under);
}

}  // namespace oncelog
