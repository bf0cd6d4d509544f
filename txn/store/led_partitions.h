// The partitions of an internal topic that a coordinator serves, and how they are loaded.
//
// Each load creates a new state, so work that an earlier leader epoch left in flight cannot affect
// it. A store without replication adds all partitions when it opens.
//
// THREADS  any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/coordinator_cluster.h"
#include "oncelog/result.h"

#include "storage/base/thread_annotations.h"
#include "txn/log/leader_log.h"
#include "txn/store/store_core.h"

namespace oncelog {

/// The state that a coordinator derives from one partition's log.
class LedState {
 public:
  explicit LedState(std::shared_ptr<LeaderLog> log) : log_(std::move(log)) {}
  LedState(const LedState&) = delete;
  LedState& operator=(const LedState&) = delete;
  virtual ~LedState() = default;

  const std::shared_ptr<LeaderLog>& log() const { return log_; }
  /// Reads more of the log, on a background thread. Returns true once it has read up to `end`.
  virtual Result<bool> read_more(Offset end) = 0;
  /// Runs on the control shard.
  virtual void on_loaded() {}
  /// These two run on the thread that calls `load` or `unload`.
  virtual void on_unloaded() {}
  virtual bool has_failed() const { return false; }

 private:
  const std::shared_ptr<LeaderLog> log_;
};

class LedPartitions : public std::enable_shared_from_this<LedPartitions> {
 public:
  using State = std::shared_ptr<LedState>;
  using MakeState = std::function<State(std::shared_ptr<LogCore>)>;

  /// `store` must outlive the calls.
  LedPartitions(StoreCore& store, std::string_view topic, std::int32_t count)
      : store_(store), topic_(topic), count_(count) {}

  std::int32_t count() const ONCELOG_EXCLUDES(mutex_);
  /// Adds a partition that the caller has read.
  void add(std::int32_t partition, State state) ONCELOG_EXCLUDES(mutex_);
  /// As `TransactionCoordinator::load`. `done` may run on any thread, also before this returns.
  void load(const LedPartition& led, const MakeState& make, const Done& done)
      ONCELOG_EXCLUDES(mutex_);
  void unload(std::int32_t partition) ONCELOG_EXCLUDES(mutex_);
  void unload_all() ONCELOG_EXCLUDES(mutex_);
  void set_under_min_isr(std::int32_t partition, bool is_under) ONCELOG_EXCLUDES(mutex_);

  /// Fails with kNotCoordinator or kCoordinatorLoading.
  template <class Derived>
  Result<std::shared_ptr<Derived>> find(std::int32_t partition) const {
    ONCELOG_TRY_ASSIGN(const State state, find_state(partition));
    return std::static_pointer_cast<Derived>(state);
  }
  /// The partitions that have finished loading, in order.
  template <class Derived>
  std::vector<std::shared_ptr<Derived>> loaded() const {
    std::vector<std::shared_ptr<Derived>> states;
    const MutexLock lock(mutex_);
    for (const auto& [partition, slot] : slots_) {
      if (slot.is_loaded) states.push_back(std::static_pointer_cast<Derived>(slot.state));
    }
    return states;
  }
  /// Fails with kCoordinatorLoading.
  Status check_none_loading() const ONCELOG_EXCLUDES(mutex_);

 private:
  struct Slot {
    State state;
    bool is_loaded = false;
    std::vector<Done> waiting = {};  // the callers of `load`
  };

  Error error_of(ErrorCode code, std::int32_t partition, std::string message) const;
  Result<State> find_state(std::int32_t partition) const ONCELOG_EXCLUDES(mutex_);
  Status check_load(const LedPartition& led) const ONCELOG_REQUIRES(mutex_);
  static void end_term(const Slot& slot, const Error& why);
  // The control shard only.
  void read(const State& state, Offset end) ONCELOG_EXCLUDES(mutex_);
  void finish_load(const State& state, const Status& outcome) ONCELOG_EXCLUDES(mutex_);

  StoreCore& store_;
  const std::string topic_;
  mutable Mutex mutex_;
  std::int32_t count_ ONCELOG_GUARDED_BY(mutex_);
  std::map<std::int32_t, Slot> slots_ ONCELOG_GUARDED_BY(mutex_);
  std::set<std::int32_t> under_min_isr_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
