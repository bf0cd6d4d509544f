// Carrying out the operations of golden cases.
#include "tests/golden/replay.h"

#include <algorithm>
#include <utility>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "storage/base/base64.h"
#include "tests/support/assert_ok.h"
#include "tests/support/waiting.h"

namespace oncelog::test {
namespace {

using nlohmann::json;

ErrorCode code_of(const std::string& exception) {
  static const std::map<std::string, ErrorCode> codes{
      {"InvalidProducerEpochException", ErrorCode::kInvalidProducerEpoch},
      {"OutOfOrderSequenceException", ErrorCode::kOutOfOrderSequence},
      {"InvalidTxnStateException", ErrorCode::kInvalidTxnState},
      {"TransactionCoordinatorFencedException", ErrorCode::kCoordinatorFenced},
      {"InvalidRecordException", ErrorCode::kInvalidRecord},
      {"RecordValidationException", ErrorCode::kInvalidRecord},
      {"InvalidTimestampException", ErrorCode::kInvalidTimestamp},
      {"RecordTooLargeException", ErrorCode::kMessageTooLarge},
      {"RecordBatchTooLargeException", ErrorCode::kRecordListTooLarge},
      {"CorruptRecordException", ErrorCode::kCorruptBatch}};
  const auto found = codes.find(exception);
  if (found == codes.end()) {
    ADD_FAILURE() << "no code known for " << exception;
    return ErrorCode::kIo;
  }
  return found->second;
}

Buffer batch_of(const json& op) {
  return Buffer(decode_base64(op.at("batch").get<std::string>()).value());
}

/// The append that stored the batch for which Kafka took `op` as a duplicate, or else `op`.
const json& original_of(const json& op, const json& ops, Offset log_end) {
  const auto last = op.value<Offset>("lastOffset", -1);
  if (last < 0 || last >= log_end) return op;
  return *std::find_if(ops.begin(), ops.end(), [last](const json& earlier) {
    return earlier.value<Offset>("lastOffset", -1) == last;
  });
}

Status replay_append(const json& op, const json& ops, Log& log) {
  AppendOptions options;
  if (op.at("origin") == "COORDINATOR") options.origin = AppendOrigin::kCoordinator;
  if (op.at("origin") == "REPLICATION") options.origin = AppendOrigin::kReplica;
  options.leader_epoch = op.at("leaderEpoch").get<LeaderEpoch>();
  const Offset end = log.offsets().log_end;
  // Kafka compares only the sequences, and the fixtures repeat them with other records. oncelog
  // refuses those, and gives Kafka's answer to a retry of the original.
  const json& original = original_of(op, ops, end);
  if (original.at("batch") != op.at("batch")) {
    EXPECT_ERROR(ErrorCode::kOutOfOrderSequence, log.append(batch_of(op), options));
  }

  const Result<AppendResult> result = log.append(batch_of(original), options);

  if (!result.ok()) return result.error();
  const auto last = op.value<Offset>("lastOffset", -1);
  EXPECT_EQ(result->first_offset, op.value<Offset>("firstOffset", -1));
  EXPECT_EQ(result->last_offset, last);
  EXPECT_EQ(result->duplicate, last >= 0 && last < end);
  EXPECT_EQ(log.offsets().high_watermark, log.offsets().log_end);
  return {};
}

Status replay_compaction(const json& op, Log& log) {
  ONCELOG_TRY_ASSIGN(const CompactionResult result, log.compact());
  EXPECT_EQ(op.at("firstDirtyOffset"), result.cleaned_from);
  EXPECT_EQ(op.at("firstUncleanableOffset"), result.cleanable_to);
  EXPECT_EQ(op.at("cleanedTo"), result.cleaned_to);
  EXPECT_EQ(op.at("messagesRead"), result.records_read);
  EXPECT_EQ(op.at("messagesWritten"), result.records_written);
  return {};
}

Status replay_operation(const json& op, const json& ops, Log& log) {
  const std::string kind = op.at("op").get<std::string>();
  if (kind == "append") return replay_append(op, ops, log);
  if (kind == "clean") return replay_compaction(op, log);
  if (kind == "becomeLeader") return log.assign_leader_epoch(op.at("epoch").get<LeaderEpoch>());
  if (kind == "truncateTo") return log.truncate(op.at("offset").get<Offset>());
  if (kind == "truncateFullyAndStartAt") return log.truncate_fully(op.at("offset").get<Offset>());
  if (kind == "deleteRecords") {
    ONCELOG_TRY(log.delete_records(op.at("offset").get<Offset>()).status());
    // The indexes of rolled segments are written in the background, and retention does not wait.
    EXPECT_TRUE(eventually([&log] {
      const Result<LogState> state = log.state();
      return state.ok() && state->recovery_point >= state->segments.back().base_offset;
    }));
    return log.apply_retention().status();
  }
  EXPECT_EQ(kind, "roll");
  ONCELOG_TRY_ASSIGN(const Offset base, log.roll());
  EXPECT_EQ(op.at("baseOffset"), base);
  return {};
}

StoreOptions store_options(const std::string& directory, std::shared_ptr<Io> io) {
  StoreOptions options;
  options.data_dirs = {directory};
  options.io = std::move(io);
  options.driver = Driver::kCaller;
  options.background = false;
  return options;
}

}  // namespace

void replay_operations(const GoldenCase& golden, Log& log,
                       const std::function<void(TimestampMs)>& set_clock, std::size_t first) {
  const json& ops = golden.expect().at("ops");
  for (std::size_t i = first; i < ops.size(); ++i) {
    const json& op = ops[i];
    SCOPED_TRACE(op.dump());
    set_clock(op.at("timeMs").get<TimestampMs>());

    const Status status = replay_operation(op, ops, log);

    if (op.contains("error")) {
      ASSERT_FALSE(status.ok());
      EXPECT_EQ(to_string(status.error().code), to_string(code_of(op.at("error"))));
    } else {
      ASSERT_TRUE(status.ok()) << to_string(status.error());
    }
    ASSERT_EQ(op.at("logEnd"), log.offsets().log_end);
  }
}

LogOptions options_of(const GoldenCase& golden) {
  LogOptions options;
  const Status status =
      apply_config(options, golden.expect().at("config").get<std::map<std::string, std::string>>());
  EXPECT_TRUE(status.ok()) << to_string(status.error());
  return options;
}

TopicPartition partition_of(const GoldenCase& golden) {
  const std::size_t dash = golden.partition_directory.rfind('-');
  return {golden.partition_directory.substr(0, dash),
          std::stoi(golden.partition_directory.substr(dash + 1))};
}

Result<std::shared_ptr<Store>> open_store_at(const GoldenCase& golden,
                                             const std::string& directory) {
  ONCELOG_TRY_ASSIGN(std::shared_ptr<Io> system, make_system_io());
  const auto io = std::make_shared<ManualClockIo>(std::move(system));
  io->set_wall_ms(golden.now_ms());
  return Store::open(store_options(directory, io));
}

void replay(const GoldenCase& golden, const std::string& directory) {
  Result<std::shared_ptr<Io>> system = make_system_io();
  ASSERT_TRUE(system.ok()) << to_string(system.error());
  const auto io = std::make_shared<ManualClockIo>(*system);
  io->set_wall_ms(1700000000000);
  Result<std::shared_ptr<Store>> store = Store::open(store_options(directory, io));
  ASSERT_TRUE(store.ok()) << to_string(store.error());
  Result<std::shared_ptr<Log>> log = (*store)->open_log(partition_of(golden), options_of(golden));
  ASSERT_TRUE(log.ok()) << to_string(log.error());

  replay_operations(golden, **log, [&](TimestampMs now) { io->set_wall_ms(now); });

  io->set_wall_ms(golden.now_ms());
  const Status closed = (*store)->close();
  EXPECT_TRUE(closed.ok()) << to_string(closed.error());
}

}  // namespace oncelog::test
