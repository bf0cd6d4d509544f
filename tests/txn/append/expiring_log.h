// A log on a simulated machine whose producers expire after 24 hours, with each commit strategy.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/control_record.h"
#include "oncelog/log.h"

#include "tests/support/sim_machine.h"

namespace oncelog::testing {

class ExpiringLog : public ::testing::TestWithParam<CommitStrategy> {
 protected:
  using Ids = std::vector<ProducerId>;
  using Hours = std::map<ProducerId, int>;
  /// The default timestamp of a batch. It leaves the expiry to the time of the append.
  static constexpr TimestampMs kOld = 5;
  static constexpr std::int64_t kHourMs = 3'600'000;
  static constexpr const char* kSidecarPath = "/a/t-0/oncelog.sidecar";

  void SetUp() override {
    machine_.options().reserve_bytes = 0;
    machine_.options().commit = GetParam();
    machine_.options().producer_expiry_interval_ms = 0;
    start();
  }
  /// Kills a running store first.
  void start(std::vector<std::string> data_dirs = {"/a"}) {
    ASSERT_OK(machine_.start(std::move(data_dirs)));
    open_log();
  }
  void open_log() { log_ = machine_.store().open_log({"t", 0}).value(); }
  void restart_after_hours(std::int64_t hours) {
    ASSERT_OK(machine_.store().close());
    pass_hours(hours);
    start();
  }
  /// The next open is unclean, but has no batch to replay.
  void save_and_kill() {
    ASSERT_OK(log_->close());
    machine_.kill();
  }
  void pass_hours(std::int64_t hours) { machine_.io().clock().advance_ms(hours * kHourMs); }
  TimestampMs now() { return machine_.io().clock().wall_ms(); }

  static Buffer batch(const RecordBatchOptions& options, TimestampMs timestamp = kOld,
                      std::string_view value = "v") {
    RecordBatchBuilder builder(options);
    builder.add({.timestamp_ms = timestamp, .value = value});
    return std::move(builder).finish();
  }
  static Buffer two_records() {
    RecordBatchBuilder builder;
    builder.add({.value = "first"});
    builder.add({.value = "second"});
    return std::move(builder).finish();
  }
  Result<AppendResult> send(ProducerId id, Sequence sequence = 0, TimestampMs timestamp = kOld) {
    return log_->append(batch({.producer = {id, 0}, .base_sequence = sequence}, timestamp));
  }
  /// Sends the producer's first batch, and returns whether that was taken for a retry.
  bool is_duplicate(ProducerId id) { return send(id).value().duplicate; }
  /// Sends another record with the producer's first sequence.
  Result<AppendResult> reuse(ProducerId id) {
    return log_->append(batch({.producer = {id, 0}, .base_sequence = 0}, kOld, "other"));
  }
  Result<AppendResult> begin_transaction(ProducerId id) {
    return log_->append(batch({.producer = {id, 0}, .base_sequence = 0, .transactional = true}));
  }
  Result<AppendResult> end_transaction(const ProducerIdentity& producer) {
    return log_->append(make_end_txn_marker(producer, {ControlType::kAbort, 0}, kOld),
                        {.origin = AppendOrigin::kCoordinator});
  }
  /// The last appends of the producers 1, 2 and 3 are 30, 10 and 0 hours old. No expiry has run.
  void append_three_producers() {
    ASSERT_OK(send(1));
    pass_hours(20);
    ASSERT_OK(send(2));
    pass_hours(10);
    ASSERT_OK(send(3));
  }

  static Ids producers_of(const Log& log) {
    const LogState state = log.state().value();
    Ids ids;
    ids.reserve(state.producers.size());
    for (const ProducerInfo& producer : state.producers)
      ids.push_back(producer.producer_id);
    return ids;
  }
  Ids producers() { return producers_of(*log_); }
  /// Runs the expiry now and every hour for two days. Returns the hour at which it removes each
  /// producer: 0 for one that is due, and 24 for one that has the current time.
  static Hours hours_left(SimMachine& machine, Log& log) {
    Hours hours;
    for (int hour = 0; hour <= 48; ++hour) {
      const Ids known = producers_of(log);
      if (known.empty()) break;
      for (const ProducerId id : known)
        hours[id] = hour;
      if (hour > 0) machine.io().clock().advance_ms(kHourMs);
      EXPECT_OK(log.expire_producers());
    }
    return hours;
  }
  Hours hours_left() { return hours_left(machine_, *log_); }

  SimMachine machine_;
  std::shared_ptr<Log> log_;
};

}  // namespace oncelog::testing
