// Committed offsets in a store: what groups are answered, and what lasts.
#include "oncelog/offset_store.h"

#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/client/clients_support.h"
#include "txn/records/offset_records.h"

namespace oncelog::testing {
namespace {

constexpr std::int64_t kDay = 86'400'000;

/// A commit in the producer's transaction, as a broker does it.
Status commit_in(ClientMachine& clients, const TxnProducer& producer, Offset offset) {
  ONCELOG_TRY_ASSIGN(const VerificationToken guard,
                     clients.offsets().start_verification("g", producer.who().identity));
  ONCELOG_TRY(clients.machine().coordinator().add_offsets(producer.who(), "g"));
  return clients.offsets().commit("g", {{.partition = kOrders0, .offset = offset}},
                                  {.producer = producer.who().identity, .guard = guard});
}

TEST(OffsetStore, AnswersWhatAGroupCommitted) {
  ClientMachine clients;
  ASSERT_TRUE(
      clients.offsets()
          .commit("g",
                  {{.partition = kOrders1, .offset = 3},
                   {.partition = kOrders0, .offset = 42, .leader_epoch = 7, .metadata = "note"}})
          .ok());

  const auto found = clients.offsets().offsets("g");

  ASSERT_TRUE(found.ok());
  ASSERT_EQ(found->size(), 2U);
  EXPECT_EQ(found->front().partition, kOrders0);
  EXPECT_EQ(found->front().offset, 42);
  EXPECT_EQ(found->front().leader_epoch, 7);
  EXPECT_EQ(found->front().metadata, "note");
  EXPECT_EQ(found->front().commit_ms, kNow);
  EXPECT_TRUE(clients.offsets().offsets("another")->empty());
  EXPECT_EQ(*clients.offsets().groups(), std::vector<std::string>{"g"});
}

TEST(OffsetStore, LearnsFromTheMarkerHowATransactionEnded) {
  ClientMachine clients;
  TxnProducer producer(clients.machine(), "tx");
  producer.init();
  ASSERT_TRUE(clients.offsets().commit("g", {{.partition = kOrders0, .offset = 5}}).ok());

  for (const bool commit : {false, true}) {
    ASSERT_TRUE(commit_in(clients, producer, 9).ok());
    EXPECT_EQ(committed_offset(clients.offsets(), "g", kOrders0), 5);
    EXPECT_EQ(code_of(clients.offsets().stable_offsets("g").status()),
              ErrorCode::kUnstableOffsetCommit);

    ASSERT_TRUE(producer.end(commit).ok());

    EXPECT_TRUE(clients.offsets().stable_offsets("g").ok());
    EXPECT_EQ(committed_offset(clients.offsets(), "g", kOrders0), commit ? 9 : 5);
  }
}

TEST(OffsetStore, IsStableOnceAPendingOffsetIsDeleted) {
  ClientMachine clients;
  TxnProducer producer(clients.machine(), "tx");
  producer.init();
  ASSERT_TRUE(commit_in(clients, producer, 9).ok());

  ASSERT_EQ(clients.offsets().remove_topic("orders").value(), 1U);

  EXPECT_TRUE(clients.offsets().stable_offsets("g").value().empty());
  clients.kill_and_reopen();
  EXPECT_TRUE(clients.offsets().stable_offsets("g").value().empty());
  ASSERT_TRUE(producer.end(true).ok());
  EXPECT_EQ(committed_offset(clients.offsets(), "g", kOrders0), kNoOffset);
}

TEST(OffsetStore, RemovesATopicFromAGroupThatLostOneOfItsPartitions) {
  ClientMachine clients;
  OffsetStore& offsets = clients.offsets();
  ASSERT_TRUE(offsets.commit("g", {{kA, 1}, {kOrders0, 2}, {kOrders1, 3}}).ok());
  ASSERT_TRUE(offsets.remove("g", {kOrders1, kOrders1}).ok());

  EXPECT_EQ(offsets.remove_topic("orders").value(), 1U);
  EXPECT_EQ(offsets.remove_topic("orders").value(), 0U);
  EXPECT_EQ(committed_offset(offsets, "g", kA), 1);
}

TEST(OffsetStore, SplitsTombstonesByTheBatchLimitOfItsLog) {
  ClientMachine clients;
  for (std::int32_t partition = 0; partition < 20; ++partition)
    ASSERT_TRUE(clients.offsets().commit("g", {{{"orders", partition}, 1}}).ok());
  const auto log = clients.log_of("g");
  LogOptions options = log->options();
  options.message_bytes_max = 200;
  ASSERT_TRUE(log->set_options(options).ok());

  EXPECT_EQ(clients.offsets().remove_topic("orders").value(), 20U);
  EXPECT_TRUE(clients.offsets().offsets("g").value().empty());
}

TEST(OffsetStore, KeepsWhatIsPendingOverACrash) {
  ClientMachine clients;
  TxnProducer producer(clients.machine(), "tx");
  producer.init();
  ASSERT_TRUE(commit_in(clients, producer, 9).ok());

  clients.kill_and_reopen();

  EXPECT_TRUE(clients.offsets().offsets("g")->front().pending);
  ASSERT_TRUE(producer.end(true).ok());
  EXPECT_EQ(committed_offset(clients.offsets(), "g", kOrders0), 9);
}

TEST(OffsetStore, RefusesAProducerThatWasReplaced) {
  ClientMachine clients;
  TxnProducer old_one(clients.machine(), "tx");
  old_one.init();
  ASSERT_TRUE(commit_in(clients, old_one, 9).ok());
  TxnProducer(clients.machine(), "tx").init();

  EXPECT_FALSE(commit_in(clients, old_one, 10).ok());
  EXPECT_FALSE(clients.offsets()
                   .commit("g", {{.partition = kOrders0, .offset = 10}},
                           {.producer = old_one.who().identity})
                   .ok());
  EXPECT_TRUE(clients.offsets().offsets("g")->empty());
}

TEST(OffsetStore, ForgetsWhatIsRemovedForGood) {
  ClientMachine clients;
  ASSERT_TRUE(
      clients.offsets()
          .commit("g", {{.partition = kOrders0, .offset = 1}, {.partition = kOrders1, .offset = 2}})
          .ok());

  ASSERT_TRUE(clients.offsets().remove("g", {kOrders0}).ok());
  clients.kill_and_reopen();

  EXPECT_EQ(committed_offset(clients.offsets(), "g", kOrders0), kNoOffset);
  EXPECT_EQ(committed_offset(clients.offsets(), "g", kOrders1), 2);
  EXPECT_TRUE(clients.offsets().remove("g").ok());
  EXPECT_EQ(code_of(clients.offsets().remove("g")), ErrorCode::kNotFound);
}

TEST(OffsetStore, ExpiresOffsetsOfGroupsThatNobodyUses) {
  ClientMachine clients;
  OffsetStore& offsets = clients.offsets();
  for (const char* group : {"idle", "used", "pending"})
    ASSERT_TRUE(offsets.commit(group, {{.partition = kOrders0, .offset = 1}}).ok());
  ASSERT_TRUE(
      offsets.commit("short", {{.partition = kOrders0, .offset = 1, .expire_ms = kNow + kDay}})
          .ok());
  ASSERT_TRUE(
      offsets
          .commit("pending", {{.partition = kOrders0, .offset = 2}},
                  {.producer = {77, 0}, .guard = *offsets.start_verification("pending", {77, 0})})
          .ok());
  const auto in_use = [](const std::string& group) { return group == "used"; };

  EXPECT_EQ(*offsets.expire(in_use), 0U);
  clients.machine().advance_ms(kDay);
  EXPECT_EQ(*offsets.expire(in_use), 1U);
  clients.machine().advance_ms(6 * kDay);
  EXPECT_EQ(*offsets.expire(in_use), 1U);

  EXPECT_EQ(*offsets.groups(), (std::vector<std::string>{"pending", "used"}));
}

TEST(OffsetStore, RefusesWhatDoesNotFit) {
  ClientMachine clients;
  OffsetStore& offsets = clients.offsets();
  const std::string long_text(4097, 'x');

  EXPECT_EQ(
      code_of(offsets.commit("g", {{.partition = kOrders0, .offset = 1, .metadata = long_text}})),
      ErrorCode::kOffsetMetadataTooLarge);
  EXPECT_EQ(code_of(offsets.commit("", {{.partition = kOrders0, .offset = 1}})),
            ErrorCode::kInvalidArgument);
  EXPECT_EQ(code_of(offsets.commit("\xff", {{.partition = kOrders0, .offset = 1}})),
            ErrorCode::kInvalidArgument);
  EXPECT_EQ(code_of(offsets.commit("g", {{.partition = kOrders0, .offset = -1}})),
            ErrorCode::kInvalidArgument);
  EXPECT_EQ(code_of(offsets.commit("g", {})), ErrorCode::kInvalidArgument);
}

TEST(OffsetStore, AnswersACommitByCallback) {
  ClientMachine clients;
  std::vector<bool> answers;
  const auto note = [&](const Status& status) { answers.push_back(status.ok()); };
  clients.offsets().commit("g", {{.partition = kOrders0, .offset = 8}}, {}, note);
  clients.offsets().commit("", {{.partition = kOrders0, .offset = 8}}, {}, note);
  for (int i = 0; i < 100 && answers.size() < 2; ++i)
    clients.machine().sim().store().poll();

  std::sort(answers.begin(), answers.end());
  EXPECT_EQ(answers, (std::vector<bool>{false, true}));
  EXPECT_EQ(committed_offset(clients.offsets(), "g", kOrders0), 8);
}

TEST(OffsetStore, KeepsGroupsThemselvesApartFromTheirOffsets) {
  ClientMachine clients;
  const GroupMetadata first{.group = "g", .protocol_type = "consumer", .generation = 1};
  GroupMetadata second = first;
  second.generation = 2;
  second.members = {{.id = "m", .subscription = std::string("\0\1", 2)}};
  ASSERT_TRUE(clients.offsets().store_group(first).ok());
  ASSERT_TRUE(clients.offsets().store_group(second).ok());
  ASSERT_TRUE(clients.offsets().store_group({.group = "gone"}).ok());
  ASSERT_TRUE(clients.offsets().commit("g", {{.partition = kOrders0, .offset = 5}}).ok());

  ASSERT_TRUE(clients.offsets().forget_group("gone").ok());
  ASSERT_TRUE(clients.offsets().remove("g").ok());
  clients.kill_and_reopen();

  const auto stored = clients.offsets().stored_groups();
  ASSERT_TRUE(stored.ok());
  EXPECT_EQ(*stored, std::vector<GroupMetadata>{second});
  EXPECT_TRUE(clients.offsets().groups()->empty());
}

TEST(OffsetStore, RefusesAGroupWhoseNamesNoRecordHolds) {
  ClientMachine clients;
  Status answer;
  clients.offsets().store_group({.group = "g", .protocol_type = std::string(32'768, 'x')},
                                [&](const Status& status) { answer = status; });
  for (int i = 0; i < 100 && answer.ok(); ++i)
    clients.machine().sim().store().poll();

  EXPECT_EQ(code_of(answer), ErrorCode::kInvalidArgument);
  EXPECT_EQ(code_of(clients.offsets().store_group({})), ErrorCode::kInvalidArgument);
}

TEST(OffsetStore, RefusesAnotherCountOfPartitions) {
  ClientMachine clients;
  for (const char* group : {"a", "b", "c", "d"})
    ASSERT_TRUE(clients.offsets().commit(group, {{.partition = kOrders0, .offset = 1}}).ok());

  EXPECT_EQ(code_of(OffsetStore::open(clients.store(), {.partitions = 1}).status()),
            ErrorCode::kInvalidArgument);
  EXPECT_EQ(code_of(OffsetStore::open(clients.store(), {.partitions = 3}).status()),
            ErrorCode::kInvalidArgument);
}

// Kafka logs such a record and serves what it could read: the group begins anew somewhere.
TEST(OffsetStore, ServesNothingOfALogThatItDoesNotUnderstand) {
  ClientMachine clients;
  const std::string key = encode_offset_log_key({.group = "g", .partition = kOrders0});
  std::string value = encode_offset_log_value({.offset = 1});
  value[1] = 9;  // a version that nobody knows
  RecordBatchBuilder batch;
  batch.add({.timestamp_ms = kNow, .key = key, .value = value});
  must_append(*clients.log_of("g"), std::move(batch).finish(), as_coordinator());

  EXPECT_EQ(code_of(clients.offsets().offsets("g").status()), ErrorCode::kDamaged);
  EXPECT_EQ(code_of(OffsetStore::open(clients.store(), {.partitions = 2}).status()),
            ErrorCode::kDamaged);
}

}  // namespace
}  // namespace oncelog::testing
