// A fixture with a simulated store whose options, faults and time the test controls.
#pragma once

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/log_support.h"

namespace oncelog::testing {

class FaultyStore : public ::testing::Test {
 protected:
  using Kind = StoreEvent::Kind;

  FaultyStore() {
    options_.data_dirs = {"one"};
    options_.reserve_bytes = 0;
    options_.journal_bytes_max = 256 << 10;
    options_.listener = [this](const StoreEvent& event) { events_.push_back(event); };
  }
  /// Opens the store in a new simulated process.
  Status try_open() {
    store_.reset();
    events_.clear();
    io_ = std::make_shared<SimIo>(disk_, SimOptions{++seed_, nullptr});
    options_.io = std::make_shared<FaultIo>(io_, faults_);
    ONCELOG_TRY_ASSIGN(store_, Store::open(options_));
    return {};
  }
  void open() {
    const Status opened = try_open();
    ASSERT_TRUE(opened.ok()) << to_string(opened.error());
  }
  void lose_power(PowerCut mode = PowerCut::kNoneKept) {
    disk_->power_cut(mode, seed_);
    store_.reset();
    faults_->clear();
  }
  void start_with_empty_disk() {
    lose_power();
    disk_ = std::make_shared<SimDisk>();
    open();
  }
  /// Opens partition 0 of the topic and appends `batches` batches of one record.
  std::shared_ptr<Log> log_with(const std::string& topic, int batches = 0) {
    std::shared_ptr<Log> log = store_->open_log({topic, 0}, {}).value();
    for (int i = 0; i < batches; ++i)
      must_append(*log, make_batch({}));
    return log;
  }
  std::size_t records_in(const std::string& topic) {
    return read_offsets(*log_with(topic), Isolation::kReadUncommitted).size();
  }
  /// Fails the `nth` and all later matching operations.
  void inject(FaultPoint on, const std::string& file, int sys_errno = EIO, std::int64_t nth = 1) {
    ASSERT_TRUE(
        faults_->add({.on = on, .file = file, .nth = nth, .times = -1, .sys_errno = sys_errno})
            .ok());
  }
  void pass_ms(std::int64_t ms) {
    for (std::int64_t passed = 0; passed < ms; passed += 50) {
      io_->clock().advance_ms(50);
      for (int i = 0; i < 8; ++i)
        store_->poll();
    }
  }
  std::ptrdiff_t events(Kind kind, const std::string& topic = {}) const {
    return std::count_if(events_.begin(), events_.end(), [&](const StoreEvent& event) {
      return event.kind == kind && event.log.topic == topic;
    });
  }
  bool has_file(const std::string& path) const { return disk_->read_file(path).ok(); }

  std::vector<StoreEvent> events_;
  std::uint64_t seed_ = 0;
  std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  std::shared_ptr<FaultPlan> faults_ = std::make_shared<FaultPlan>();
  std::shared_ptr<SimIo> io_;
  StoreOptions options_;
  std::shared_ptr<Store> store_;
};

}  // namespace oncelog::testing
