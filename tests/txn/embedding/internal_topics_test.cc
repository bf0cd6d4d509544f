// Records in the internal topics that their coordinators cannot load.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/producer.h"
#include "oncelog/verify.h"

#include "tests/txn/embedding/single_broker.h"
#include "tests/txn/log_support.h"
#include "txn/records/offset_records.h"

namespace oncelog::testing {
namespace {

using namespace std::string_literals;

Buffer keyed_batch(const std::optional<std::string>& key, Codec codec = Codec::kNone) {
  RecordBatchBuilder batch({.codec = codec});
  batch.add({.timestamp_ms = kNow, .key = key, .value = "hello"});
  return std::move(batch).finish();
}

/// The parameter is the topic.
class InternalTopic : public SingleBroker, public ::testing::WithParamInterface<const char*> {
 protected:
  /// The partition of both the group and the transactional id "shop".
  TopicPartition name() const { return {GetParam(), shop_partition_}; }
  std::shared_ptr<Log> internal_log() { return machine_.store().find_log(name()).value(); }

  /// Stores a record as an earlier release did, between those of transactions. The last stays open.
  Offset store_undecodable_record() {
    const auto commit = [this](Offset offset) {
      const TopicPartition log = backend_.offsets->log_of("shop").value();
      ASSERT_OK(coordinator().add_offsets(producer_, "shop"));
      const VerificationToken guard = coordinator().begin_write(producer_, log, 0).value();
      ASSERT_OK(
          backend_.offsets->commit("shop", {{{"t", 0}, offset}}, {producer_.identity, guard}));
    };
    producer_ = init();
    for (const Offset offset : {1, 2}) {
      commit(offset);
      EXPECT_OK(coordinator().end(producer_, {.commit = offset == 1, .until_complete = true}));
    }
    commit(3);
    const Offset end = internal_log()->offsets().log_end;
    must_append(*internal_log(), numbered(keyed_batch("k"), end), as_replica());
    return end;
  }
  std::vector<Offset> reported_offsets(SimMachine& machine) const {
    const auto report = verify_partition(machine.io().files(), "data/" + to_string(name())).value();
    std::vector<Offset> offsets;
    for (const VerifyFinding& finding : report.findings) {
      if (finding.severity == Severity::kError) offsets.push_back(finding.offset);
    }
    return offsets;
  }
  static Status drop_undecodable(Log& log) {
    ONCELOG_TRY(log.roll());
    return log.compact({.drop_undecodable = true}).status();
  }

  const std::int32_t shop_partition_ = coordinator_partition("shop", 2).value();
  TransactionalProducer producer_;
};

TEST_P(InternalTopic, RefusesAClientsRecordThatWouldStopTheNextStart) {
  for (const std::string& key : {"k"s, "\0\0\0\7"s, "\0\0\0\0"s, "\0\0\0\1\xff"s}) {
    EXPECT_EQ(refusal(*internal_log(), keyed_batch(key)), ErrorCode::kInvalidRecord);
    std::optional<Status> outcome;
    internal_log()->append(keyed_batch(key, Codec::kGzip), {.validate_in_background = true},
                           [&](const Result<AppendResult>& result) { outcome = result.status(); });
    machine_.run_until_idle();
    EXPECT_ERROR(ErrorCode::kInvalidRecord, outcome.value());
  }

  EXPECT_OK(restart());
}

TEST_P(InternalTopic, AcceptsAValidRecordOnlyInItsOwnPartition) {
  const std::string key = GetParam() == kOffsetsLogTopic
                              ? encode_offset_log_key({.group = "shop", .partition = {"t", 0}})
                              : "\0\0\0\4shop"s;
  const auto tombstone = [&key] {
    RecordBatchBuilder batch;
    batch.add({.timestamp_ms = kNow, .key = key});
    return std::move(batch).finish();
  };

  EXPECT_OK(internal_log()->append(tombstone()));
  EXPECT_OK(internal_log()->append(keyed_batch("a type that is skipped")));
  EXPECT_EQ(
      refusal(*machine_.store().find_log({GetParam(), 1 - shop_partition_}).value(), tombstone()),
      ErrorCode::kInvalidRecord);
  EXPECT_OK(restart());
}

TEST_P(InternalTopic, IsRefusedByAProducer) {
  const auto producer = Producer::open(backend_, {}).value();

  EXPECT_ERROR(ErrorCode::kInvalidTopic, producer->send(name(), {.key = "order-17"}));
  EXPECT_ERROR(ErrorCode::kInvalidTopic, producer->send_to(GetParam(), {.key = "order-17"}));
  EXPECT_OK(producer->send({"t", 0}, {.value = "v"}));
  EXPECT_OK(producer->flush());
  EXPECT_EQ(internal_log()->state().value().producers.size(), 0U);
}

TEST_P(InternalTopic, AStoredRecordIsReportedWithItsOffsetAndTheRemedy) {
  const Offset offset = store_undecodable_record();

  const Status started = restart();

  ASSERT_FALSE(started.ok());
  EXPECT_EQ(started.error().offset, offset);
  EXPECT_NE(started.error().message.find("compact --drop-undecodable"), std::string::npos);
  EXPECT_EQ(reported_offsets(machine_), Offsets{offset});
}

TEST_P(InternalTopic, TheRemedyKeepsEveryOtherRecordAndTheOpenTransaction) {
  const Offset offset = store_undecodable_record();
  ASSERT_OK(restart_store());
  Offsets others = read_offsets(*internal_log(), Isolation::kReadUncommitted);
  ASSERT_EQ(std::erase(others, offset), 1U);
  const Offsets committed = read_offsets(*internal_log(), Isolation::kReadCommitted);

  ASSERT_OK(drop_undecodable(*internal_log()));

  EXPECT_EQ(read_offsets(*internal_log(), Isolation::kReadUncommitted), others);
  EXPECT_TRUE(
      std::ranges::includes(committed, read_offsets(*internal_log(), Isolation::kReadCommitted)));
  EXPECT_EQ(reported_offsets(machine_), Offsets{});
  ASSERT_OK(restart());
  EXPECT_EQ(backend_.offsets->offsets("shop").value().at(0).offset, 1);
  ASSERT_OK(coordinator().end(producer_, {.until_complete = true}));
  EXPECT_EQ(backend_.offsets->stable_offsets("shop").value().at(0).offset, 3);
}

TEST_P(InternalTopic, AnInterruptedRemedyCanBeRepeated) {
  const Offset offset = store_undecodable_record();
  ASSERT_OK(restart_store());
  Offsets others = read_offsets(*internal_log(), Isolation::kReadUncommitted);
  std::erase(others, offset);

  machine_.for_each_crash_state(
      [&] { ASSERT_OK(drop_undecodable(*internal_log())); },
      [&](SimMachine& crashed) {
        ASSERT_OK(crashed.start({"data"}));
        const auto log = crashed.store().open_log_with(name(), {}).value();
        ASSERT_OK(drop_undecodable(*log));
        ASSERT_EQ(read_offsets(*log, Isolation::kReadUncommitted), others);
      });
}

INSTANTIATE_TEST_SUITE_P(Both, InternalTopic,
                         ::testing::Values("__consumer_offsets", "__transaction_state"),
                         [](const auto& topic) { return std::string(topic.param + 2); });

TEST_F(SingleBroker, OnlyAnInternalTopicHasUndecodableRecords) {
  ASSERT_OK(log_->configure({{"cleanup.policy", "compact"}}));

  EXPECT_ERROR(ErrorCode::kInvalidArgument, log_->compact({.drop_undecodable = true}));
}

}  // namespace
}  // namespace oncelog::testing
