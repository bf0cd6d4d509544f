// The offset store in a cluster: loading, the commit point, deletion and other group types.
#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/txn/coordinator/coordinator_support.h"
#include "tests/txn/coordinator/sim_cluster.h"

namespace oncelog::testing {
namespace {

class ReplicatedOffsets : public ::testing::Test {
 protected:
  ReplicatedOffsets() { EXPECT_TRUE(cluster_.await(start_commit(1)).ok()); }

  Pending<Status> start_commit(Offset offset) {
    Pending<Status> committed;
    cluster_.offsets().commit("g", {{.partition = kOnBroker1, .offset = offset}}, {},
                              committed.callback());
    return committed;
  }
  Offset stored_offset() {
    const std::vector<GroupOffset> stored = cluster_.offsets().offsets("g").value();
    return stored.empty() ? kNoOffset : stored.front().offset;
  }
  Result<std::size_t> expire_on(std::size_t index) {
    cluster_.broker(index).sim.io().clock().advance_ms(OffsetStoreOptions().retention_ms);
    return cluster_.call<Result<std::size_t>>(
        [&](auto done) { cluster_.broker(index).offsets->expire({}, done); });
  }
  /// Appends a record whose key is a record type and a one-letter group id, as Kafka does.
  void append_group_record(char type, char group, bool has_value = true) {
    const std::string key{0, type, 0, 1, group};
    RecordBatchBuilder batch;
    RecordInput record{.timestamp_ms = kNow, .key = key};
    if (has_value) record.value = "v";
    batch.add(record);
    must_append(cluster_.log(kOffsetsLog), std::move(batch).finish(), as_coordinator());
    cluster_.run(16);
  }

  SimCluster cluster_;
};

TEST_F(ReplicatedOffsets, ACommitTakesEffectAtTheHighWatermark) {
  cluster_.is_replicating = false;
  EXPECT_EQ(code_of(cluster_.await(start_commit(2))), ErrorCode::kCoordinatorNotAvailable);
  EXPECT_EQ(stored_offset(), 1);

  cluster_.is_replicating = true;
  EXPECT_TRUE(cluster_.await(start_commit(3)).ok());
  EXPECT_EQ(stored_offset(), 3);
}

TEST_F(ReplicatedOffsets, ANewLeaderNeverReturnsAnOlderOffset) {
  ASSERT_TRUE(cluster_.await(start_commit(2)).ok());
  ASSERT_EQ(cluster_.broker(1).logs.at(kOffsetsLog)->offsets().high_watermark, 1);
  cluster_.elect(1);
  cluster_.broker(1).sim.store().poll();

  EXPECT_EQ(code_of(cluster_.offsets().offsets("g").status()), ErrorCode::kCoordinatorLoading);
  EXPECT_EQ(code_of(cluster_.offsets().groups().status()), ErrorCode::kCoordinatorLoading);
  EXPECT_EQ(code_of(cluster_.broker(0).offsets->offsets("g").status()), ErrorCode::kNotCoordinator);
  cluster_.run(32);
  EXPECT_EQ(stored_offset(), 2);
}

TEST_F(ReplicatedOffsets, UnloadFailsAWaitingCommit) {
  cluster_.is_replicating = false;
  const Pending<Status> committed = start_commit(2);
  cluster_.run(16);
  cluster_.offsets().unload(0);
  cluster_.run(8);

  EXPECT_EQ(code_of(committed.get()), ErrorCode::kNotCoordinator);
}

TEST_F(ReplicatedOffsets, AppendsNothingUnderTheMinimumIsrOrAfterResigning) {
  cluster_.offsets().set_under_min_isr(0, true);
  EXPECT_EQ(code_of(cluster_.await(start_commit(2))), ErrorCode::kCoordinatorNotAvailable);
  cluster_.offsets().set_under_min_isr(0, false);
  ASSERT_TRUE(cluster_.log(kOffsetsLog).resign_leadership().ok());
  EXPECT_EQ(code_of(cluster_.await(start_commit(2))), ErrorCode::kNotCoordinator);

  EXPECT_EQ(cluster_.log(kOffsetsLog).offsets().log_end, 1);
}

TEST_F(ReplicatedOffsets, OnlyTheLeaderExpiresOffsets) {
  EXPECT_EQ(*expire_on(1), 0U);
  EXPECT_EQ(stored_offset(), 1);
  EXPECT_EQ(*expire_on(0), 1U);
  EXPECT_EQ(stored_offset(), kNoOffset);
}

TEST_F(ReplicatedOffsets, ExpirySparesAGroupWhoseCommitIsNotReplicatedYet) {
  cluster_.broker(0).sim.io().clock().advance_ms(OffsetStoreOptions().retention_ms);
  const Pending<Status> committed = start_commit(2);
  const auto expire = [&](auto done) { cluster_.offsets().expire({}, done); };

  EXPECT_EQ(*cluster_.call<Result<std::size_t>>(expire), 0U);
  EXPECT_TRUE(cluster_.await(committed).ok());
  EXPECT_EQ(stored_offset(), 2);
}

TEST_F(ReplicatedOffsets, DeletesWithoutBlocking) {
  const auto remove = [&](auto done) { cluster_.offsets().remove("g", {}, done); };
  const auto remove_topic = [&](auto done) { cluster_.offsets().remove_topic("a", done); };

  EXPECT_TRUE(cluster_.call<Status>(remove).ok());
  EXPECT_EQ(code_of(cluster_.call<Status>(remove)), ErrorCode::kNotFound);
  ASSERT_TRUE(cluster_.await(start_commit(2)).ok());
  EXPECT_EQ(*cluster_.call<Result<std::size_t>>(remove_topic), 1U);
  EXPECT_EQ(stored_offset(), kNoOffset);
}

TEST_F(ReplicatedOffsets, ANewLeaderFindsTheGroupsOfEveryType) {
  const GroupMetadata classic{.group = "g", .protocol_type = "consumer", .generation = 3};
  ASSERT_TRUE(
      cluster_.call<Status>([&](auto done) { cluster_.offsets().store_group(classic, done); })
          .ok());
  append_group_record(3, 'c');
  append_group_record(11, 's');
  append_group_record(17, 't');
  append_group_record(17, 'u');
  append_group_record(17, 'u', false);
  append_group_record(99, 'x');
  cluster_.elect(1);
  cluster_.run(32);

  OffsetStore& offsets = cluster_.offsets();
  EXPECT_EQ(*offsets.stored_groups(0), std::vector<GroupMetadata>{classic});
  EXPECT_EQ(
      *offsets.other_groups(0),
      (std::map<std::string, GroupType>{
          {"c", GroupType::kConsumer}, {"s", GroupType::kShare}, {"t", GroupType::kStreams}}));
  EXPECT_EQ(*offsets.group_type("g"), GroupType::kClassic);
  EXPECT_EQ(*offsets.group_type("s"), GroupType::kShare);
  EXPECT_EQ(*offsets.group_type("u"), GroupType::kNone);
  EXPECT_EQ(code_of(cluster_.broker(0).offsets->stored_groups(0).status()),
            ErrorCode::kNotCoordinator);
}

class LeftGroups : public ReplicatedOffsets {
 protected:
  void leave_records(const std::vector<char>& types) {
    for (const char type : types)
      append_group_record(type, 'c');
    cluster_.elect(1);
    cluster_.run(32);
  }
  /// The record types in the batch that stores or deletes the group; negative for tombstones.
  std::vector<int> write_group(bool stores) {
    const Offset end = cluster_.log(kOffsetsLog).offsets().log_end;
    EXPECT_OK(cluster_.call<Status>([&](auto done) {
      stores ? cluster_.offsets().store_group({"c"}, done)
             : cluster_.offsets().forget_group("c", done);
    }));
    FetchBuffer buffer;
    const FetchPage page = cluster_.log(kOffsetsLog).fetch({.offset = end}, buffer).value();
    RecordReader reader = RecordReader::open(page.batches().front()).value();
    std::vector<int> types;
    while (const std::optional<RecordView> record = reader.next().value())
      types.push_back(std::to_integer<int>((*record->key)[1]) * (record->value ? 1 : -1));
    return types;
  }
};

TEST_F(LeftGroups, AClassicGroupDeletesEveryRecordOfAConsumerGroupOnce) {
  leave_records({5, 3, 7, 6, 8, 16, 4});

  EXPECT_EQ(write_group(true), (std::vector{-8, -7, -6, -5, -16, -4, -3, 2}));
  EXPECT_EQ(write_group(true), std::vector{2});
}

TEST_F(LeftGroups, ADeletionCoversAStreamsGroup) {
  leave_records({23, 17});

  EXPECT_EQ(write_group(false), (std::vector{-20, -17, -23, -2}));
  EXPECT_EQ(*cluster_.offsets().group_type("c"), GroupType::kNone);
}

TEST_F(LeftGroups, RecordsThatAClassicGroupAlreadyHidesAreDeletedToo) {
  leave_records({5, 3, 2});

  EXPECT_EQ(write_group(true), (std::vector{-2, -6, -5, -3, 2}));
}

ConsumerGroupRecords group_with_member(const std::string& member) {
  return {"c",
          {{GroupRecordType::kGroup, "", std::string(7, 0)},
           {GroupRecordType::kMemberTarget, member, std::string{0, 0, 1, 0}}},
          true};
}

TEST_F(LeftGroups, ACompleteGroupReplacesEveryEarlierRecord) {
  leave_records({23, 17});
  // The tombstones of the first two writes complete after the third has used their keys again.
  cluster_.offsets().store_consumer_group(group_with_member("a"), nullptr);
  cluster_.offsets().store_group({"c"}, nullptr);
  ASSERT_OK(cluster_.call<Status>(
      [&](auto done) { cluster_.offsets().store_consumer_group(group_with_member("b"), done); }));

  EXPECT_EQ(*cluster_.offsets().consumer_groups(0), std::vector{group_with_member("b")});
  EXPECT_TRUE(cluster_.offsets().stored_groups(0)->empty());
  EXPECT_EQ(write_group(true), (std::vector{-7, -6, -3, 2}));
}

TEST_F(LeftGroups, TheRecordsOfAWriteThatTimedOutAreDeletedToo) {
  cluster_.is_replicating = false;
  EXPECT_EQ(code_of(cluster_.call<Status>([&](auto done) {
              cluster_.offsets().store_consumer_group(group_with_member("a"), done);
            })),
            ErrorCode::kCoordinatorNotAvailable);
  cluster_.is_replicating = true;
  cluster_.run(32);

  EXPECT_EQ(write_group(false), (std::vector{-2, -7, -6, -3, -2}));
  EXPECT_TRUE(cluster_.offsets().consumer_groups(0)->empty());
}

TEST_F(LeftGroups, RecordsThatKafkaCouldNotReadAreRefused) {
  std::vector<ConsumerGroupRecords> invalid(6, group_with_member("a"));
  invalid[0].records.clear();
  invalid[1].records[0].value.reset();
  invalid[2].records[0].name = "a";
  invalid[3].records[1].name = "\xff";
  invalid[4].records[1].value = std::string{0, 0, 2, 0};
  invalid[5].records[1].type = GroupRecordType{2};
  for (const ConsumerGroupRecords& change : invalid)
    EXPECT_EQ(code_of(cluster_.offsets().store_consumer_group(change)),
              ErrorCode::kInvalidArgument);
  EXPECT_EQ(write_group(true), std::vector{2});
}

}  // namespace
}  // namespace oncelog::testing
