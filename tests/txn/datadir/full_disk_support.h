// A store with timers on a simulated disk that can be full: time passes when a test says so.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/log_support.h"

namespace oncelog::testing {

class TimedStore {
 public:
  static constexpr std::int64_t kReserveBytes = 256 << 10;

  explicit TimedStore(std::vector<std::string> directories = {"data"})
      : directories_(std::move(directories)) {
    open();
  }
  /// With a `listener`, `events` counts none.
  void open(const std::function<void(const StoreEvent&)>& listener = nullptr);
  std::shared_ptr<Log> open_log(const LogOptions& options = {}, const std::string& topic = "t");
  /// Lets time go by, with what it brings.
  void pass_ms(std::int64_t ms);
  /// The process ends; what it wrote stays in the page cache.
  void kill();
  /// The machine loses power, and with it what was not synced.
  void power_cut(PowerCut mode);
  /// Fills the disk to its last page and leaves `free_bytes` of it.
  void fill(std::int64_t free_bytes = 0);
  void free() { disk_->set_capacity(-1); }
  int events(StoreEvent::Kind kind) const;

  Store& store() { return *store_; }
  SimDisk& disk() { return *disk_; }
  SimIo& io() { return *io_; }
  FaultPlan& faults() { return *faults_; }

 private:
  std::vector<std::string> directories_;
  std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  std::shared_ptr<SimClock> clock_ = std::make_shared<SimClock>();
  std::shared_ptr<FaultPlan> faults_ = std::make_shared<FaultPlan>();
  std::uint64_t seed_ = 0;
  std::shared_ptr<SimIo> io_;
  std::shared_ptr<Store> store_;
  std::vector<StoreEvent> events_;
};

}  // namespace oncelog::testing
