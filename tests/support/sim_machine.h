// A simulated machine for tests: one disk, its faults, and a store that can be restarted.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/fault_io.h"
#include "oncelog/sim.h"
#include "oncelog/store.h"

#include "tests/support/assert_ok.h"

namespace oncelog::testing {

class SimMachine {
 public:
  explicit SimMachine(std::shared_ptr<SimDisk> disk = std::make_shared<SimDisk>());
  SimMachine(const SimMachine&) = delete;
  SimMachine& operator=(const SimMachine&) = delete;
  ~SimMachine();

  /// The options of the next `start`. By default the test drives the store, without timers.
  StoreOptions& options() { return options_; }
  /// Kills the running process, if any, and opens a store in a new one.
  Status start(std::vector<std::string> data_dirs);
  /// Ends the process and keeps the page cache.
  void kill();
  void lose_power(PowerCut mode = PowerCut::kNoneKept, std::uint64_t seed = 1);
  /// As `SimIo::on_operation`, for this and all later processes.
  void on_operation(std::function<void(const SimOperation&)> hook);
  /// Runs the work that is ready.
  void run_until_idle();
  /// Runs `action`, then calls `check` with a stopped copy of the machine for a kill and for
  /// several power losses before each of its I/O operations and after the last. Stops at the first
  /// failure.
  void for_each_crash_state(const std::function<void()>& action,
                            const std::function<void(SimMachine&)>& check);

  Store& store() { return *store_; }
  const std::shared_ptr<Store>& shared_store() const { return store_; }
  SimDisk& disk() { return *disk_; }
  SimIo& io() { return *io_; }
  /// They apply to every process of the machine.
  FaultPlan& faults() { return *faults_; }
  /// Those of the running store.
  const std::vector<StoreEvent>& events() const { return events_; }

  /// Durably renames a file or directory, as an operator would.
  void rename(const std::string& from, const std::string& to);
  /// The files and directories whose path contains `part`. Directories end in a slash.
  std::vector<std::string> paths_with(const std::string& part) const;

 private:
  std::shared_ptr<SimDisk> disk_;
  std::shared_ptr<SimClock> clock_ = std::make_shared<SimClock>();
  std::shared_ptr<FaultPlan> faults_ = std::make_shared<FaultPlan>();
  std::uint64_t seed_ = 0;
  StoreOptions options_{.driver = Driver::kCaller, .background = false};
  std::vector<StoreEvent> events_;
  std::function<void(const SimOperation&)> hook_;
  std::shared_ptr<SimIo> io_;
  std::shared_ptr<Store> store_;
};

}  // namespace oncelog::testing
