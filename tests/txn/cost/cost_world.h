// A simulated store of a given size, which counts the I/O of a call.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "oncelog/backend.h"
#include "oncelog/log.h"

#include "tests/support/sim_machine.h"

namespace oncelog::testing {

struct IoCost {
  std::int64_t read_bytes = 0;
  std::int64_t written_bytes = 0;
  std::int64_t syncs = 0;
  std::int64_t requests = 0;  ///< to the bucket
};

/// The first log has the segments. Each other log has four small batches.
struct StoreSize {
  int batches_per_segment = 4;
  int segments = 4;
  int logs = 16;
};

class CostWorld {
 public:
  static constexpr std::size_t kValueBytes = 64'000;

  /// Returns a disk with a cleanly closed store.
  static std::shared_ptr<SimDisk> make_disk(const StoreSize& size);
  /// Opens the store on a copy of `disk`. All but the last batch of each log are committed.
  explicit CostWorld(const SimDisk& disk);

  /// Includes the background work that `call` starts.
  IoCost measure(const std::function<void(CostWorld&)>& call);
  /// Leaves everything so far out of the measurement.
  void restart_count();
  /// Kills the process, and opens the store and its logs in a new one.
  void start();
  Backend open_backend();

  SimMachine& machine() { return machine_; }
  Store& store() { return machine_.store(); }
  Log& log() { return *logs_.front(); }
  Offset end() { return log().offsets().log_end; }
  std::vector<TopicPartition> names() const;

  /// Starts `call(log, done)` on every log at once, and waits for all.
  template <class Call>
  void on_all(const Call& call) {
    std::size_t left = logs_.size();
    for (const std::shared_ptr<Log>& one : logs_) {
      call(*one, [&left](const auto& outcome) {
        EXPECT_OK(outcome);
        --left;
      });
    }
    while (left > 0)
      store().poll(1000);
  }

 private:
  void settle();

  IoCost cost_;
  SimMachine machine_;
  std::vector<std::shared_ptr<Log>> logs_;
};

}  // namespace oncelog::testing
