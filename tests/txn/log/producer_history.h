// A log on a simulated machine, and short calls that build its producers' histories.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/control_record.h"
#include "oncelog/log.h"

#include "tests/support/sim_machine.h"

namespace oncelog::testing {

class ProducerHistory : public ::testing::Test {
 protected:
  static constexpr TimestampMs kLongAgo = 5;

  void start(const std::string& data_dir = "/a") { log_ = open_on(machine_, data_dir); }
  std::shared_ptr<Log> open_on(SimMachine& machine, const std::string& data_dir = "/a") {
    machine.io().clock().advance_ms(
        std::max<TimestampMs>(0, now() - machine.io().clock().wall_ms()));
    machine.options().reserve_bytes = 0;
    EXPECT_OK(machine.start({data_dir}));
    return machine.store().open_log({"t", 0}, options_).value();
  }
  void restart() {
    ASSERT_OK(machine_.store().close());
    start();
  }
  void restart_without(const std::string& part_of_name) {
    ASSERT_OK(machine_.store().close());
    remove_files(part_of_name);
    start();
  }
  void remove_files(const std::string& part_of_name) {
    for (const std::string& path : machine_.paths_with(part_of_name))
      ASSERT_OK(machine_.disk().remove_file(path));
  }
  TimestampMs now() { return machine_.io().clock().wall_ms(); }
  void pass_hours(std::int64_t hours) { machine_.io().clock().advance_ms(hours * 3'600'000); }

  /// Its keys are unique, and two such batches fill a segment of 400 bytes.
  Buffer batch(const RecordBatchOptions& options, TimestampMs timestamp, int records = 1) {
    RecordBatchBuilder builder(options);
    const std::string value(100, 'v');
    for (int i = 0; i < records; ++i) {
      const std::string key = std::to_string(next_key_++);
      builder.add({.timestamp_ms = timestamp, .key = key, .value = value});
    }
    return std::move(builder).finish();
  }
  void put(int records = 1) { ASSERT_OK(log_->append(batch({}, now(), records))); }
  /// The id and the sequence determine its record, so a second such batch is a retry.
  static Buffer batch_of(ProducerId id, Sequence sequence, TimestampMs timestamp) {
    RecordBatchBuilder builder({.producer = {id, 0}, .base_sequence = sequence});
    const std::string key = std::to_string(id) + '/' + std::to_string(sequence);
    const std::string value(100, 'v');
    builder.add({.timestamp_ms = timestamp, .key = key, .value = value});
    return std::move(builder).finish();
  }
  /// Returns whether the log took the batch for a retry.
  static bool send(Log& log, ProducerId id, Sequence sequence, TimestampMs timestamp) {
    return log.append(batch_of(id, sequence, timestamp)).value().duplicate;
  }
  /// Sends a new record with the producer's first sequence.
  Result<AppendResult> reuse(Log& log, ProducerId id) {
    return log.append(batch({.producer = {id, 0}, .base_sequence = 0}, now()));
  }
  bool send(ProducerId id, Sequence sequence = 0) { return send(*log_, id, sequence, now()); }
  void put_in_transaction(Sequence sequence = 0) {
    ASSERT_OK(log_->append(
        batch({.producer = {7, 0}, .base_sequence = sequence, .transactional = true}, now())));
  }
  void abort() {
    ASSERT_OK(log_->append(make_end_txn_marker({7, 0}, {ControlType::kAbort, 0}, now()),
                           {.origin = AppendOrigin::kCoordinator}));
  }
  void roll() {
    ASSERT_OK(log_->roll());
    machine_.run_until_idle();
  }
  void delete_below(Offset offset) {
    ASSERT_OK(log_->delete_records(offset));
    ASSERT_OK(log_->apply_retention());
  }
  /// The first offsets of the open transactions.
  static std::vector<Offset> open_in(const LogState& state) {
    std::vector<Offset> firsts;
    firsts.reserve(state.open_txns.size());
    for (const OpenTxnInfo& txn : state.open_txns)
      firsts.push_back(txn.first_offset);
    return firsts;
  }
  std::vector<Offset> open_transactions() { return open_in(log_->state().value()); }

  SimMachine machine_;
  LogOptions options_{.retention_ms = -1};
  std::shared_ptr<Log> log_;

 private:
  int next_key_ = 0;
};

}  // namespace oncelog::testing
