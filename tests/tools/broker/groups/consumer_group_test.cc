// One KIP-848 group with a store that the test controls: batches, failed writes and deadlines.
#include "tools/broker/groups/consumer_group.h"

#include <deque>
#include <random>

#include <gtest/gtest.h>

#include "tests/tools/broker/groups/manual_loop.h"
#include "tools/broker/groups/rules/consumer_records.h"

namespace oncelog::tools::broker {

namespace {

class ConsumerGroupTest : public ::testing::Test {
 protected:
  struct Write {
    ConsumerGroupRecords change;
    std::function<void(Status)> done;
  };

  ConsumerGroupTest() {
    image_.topics["t"].id = {1};
    image_.topic_names[{1}] = "t";
    for (int number = 0; number < 6; ++number)
      image_.topics["t"].partitions[number] = {};
    common_.options.consumer.assignment_interval.ms = 0;
  }

  /// With `releases`, it first gives up the partitions that its last response omitted.
  void send(const std::string& id, bool releases = true, std::optional<std::int32_t> epoch = {}) {
    ConsumerHeartbeatRequest request{.group = "g",
                                     .member = id,
                                     .epoch = epoch.value_or(epochs_[id]),
                                     .rebalance_timeout_ms = 10'000,
                                     .topics = std::vector<std::string>{"t"}};
    if (id == "s" || id == "S") request.instance = "static";
    if (request.epoch <= 0) assigned_[id].clear();
    if (releases || request.epoch <= 0) owned_[id] = assigned_[id];
    request.owned = grouped_by_id(owned_[id]);
    errors_.erase(id);
    group_->consumer_heartbeat({request}, [this, id](const ConsumerHeartbeatResponse& response) {
      errors_[id] = response.error;
      if (response.error != KafkaError::kNone) return;
      epochs_[id] = std::max(response.epoch, 0);
      if (response.assignment) assigned_[id] = partition_set(*response.assignment);
      owned_[id].insert(assigned_[id].begin(), assigned_[id].end());
    });
    loop_.run();
  }
  void finish_write(const Status& outcome = {}, bool reaches_log = true) {
    const Write write = writes_.at(0);
    writes_.pop_front();
    if (reaches_log) append(write.change);
    write.done(outcome);
    loop_.run();
  }
  void finish_writes() {
    while (!writes_.empty())
      finish_write();
  }
  void beat(const std::string& ids, bool releases = true) {
    for (const char id : ids) {
      send({id}, releases);
      finish_writes();
    }
  }
  /// As Kafka's loader does, it checks after each record that no partition has two holders.
  void append(const ConsumerGroupRecords& change) {
    if (change.is_complete) log_.clear();
    for (const GroupRecord& record : change.records) {
      std::erase_if(log_, [&](const GroupRecord& old) {
        return old.type == record.type && old.name == record.name;
      });
      if (record.value) log_.push_back(record);
      const ConsumerState stored = load_consumer_state(log_).value();
      HeldPartitions held;
      for (auto [id, member] : stored.members()) {
        held.merge(member.current.assigned);
        held.merge(member.current.revoking);
        ASSERT_EQ(member.current.assigned.size() + member.current.revoking.size(), 0U) << id;
      }
    }
  }
  void reload() {
    group_->resign();
    loop_.run();
    writes_.clear();
    group_ = std::make_shared<ConsumerGroup>(world_, "g", load_consumer_state(log_).value(), true);
  }
  void take_random_step(std::mt19937& random) {
    const std::string id(1, static_cast<char>('a' + random() % 4));
    const auto choice = random() % 20;
    if (choice == 0) return reload();
    if (choice < 8 && !writes_.empty())
      return choice < 3 ? finish_write(make_error(ErrorCode::kIo, ""), choice == 1)
                        : finish_write();
    if (epochs_.contains(id) && !errors_.contains(id)) return;
    if (errors_[id] == KafkaError::kUnknownMemberId ||
        errors_[id] == KafkaError::kFencedMemberEpoch)
      epochs_[id] = 0;
    send(id, choice % 2 == 0, choice > 17 ? kLeaveEpoch : epochs_[id]);
  }

  std::string logged_;
  CapturedEventLog captured_{[this](const std::string& line) { logged_ += line; }};
  ManualLoop loop_;
  ClusterMetadata image_;
  std::deque<Write> writes_;
  std::vector<GroupRecord> log_;
  GroupWorld common_{loop_, {}, nullptr};
  ConsumerWorld world_{
      common_, [this]() -> const ClusterMetadata& { return image_; },
      [this](const ConsumerGroupRecords& change, std::function<void(Status)> done) {
        writes_.push_back({change, std::move(done)});
      },
      nullptr};
  std::shared_ptr<ConsumerGroup> group_ =
      std::make_shared<ConsumerGroup>(world_, "g", ConsumerState(), false);
  std::map<std::string, std::int32_t> epochs_;
  std::map<std::string, PartitionSet> assigned_;
  std::map<std::string, PartitionSet> owned_;
  std::map<std::string, KafkaError> errors_;  // of the members whose last request has a response
};

TEST_F(ConsumerGroupTest, RespondsAfterTheWriteAndSharesTheNextOne) {
  for (const char* const id : {"a", "b", "c"})
    send(id);
  EXPECT_TRUE(errors_.empty());
  finish_write();
  EXPECT_EQ(errors_.size(), 1U);
  finish_write();
  EXPECT_EQ(errors_.size(), 3U);
}

TEST_F(ConsumerGroupTest, WritesOnlyWhatChanges) {
  beat("abcdefghabcdefghabcdefghabcdefgh");
  send("a");
  EXPECT_TRUE(writes_.empty());
  send("z");
  EXPECT_EQ(writes_.at(0).change.records.size(), 5U);
  finish_write();
  send("a");
  EXPECT_EQ(writes_.at(0).change.records.size(), 1U);
}

TEST_F(ConsumerGroupTest, RepeatsAnAssignmentOnlyAfterAWrite) {
  beat("a");
  assigned_["a"].clear();
  send("a");
  finish_write(make_error(ErrorCode::kNotCoordinator, ""), false);
  EXPECT_EQ(errors_.at("a"), KafkaError::kNotCoordinator);
}

TEST_F(ConsumerGroupTest, ComputesOneTargetPerInterval) {
  common_.options.consumer.assignment_interval.ms = 1000;
  beat("abca");
  EXPECT_EQ(assigned_["a"].size(), 6U);
  loop_.advance(1000);
  beat("a");
  EXPECT_EQ(assigned_["a"].size(), 2U);
}

TEST_F(ConsumerGroupTest, RepeatsAFailedWriteBeforeAnyOtherResponse) {
  beat("a");
  send("b");
  const ConsumerGroupRecords failed = writes_.at(0).change;
  finish_write(make_error(ErrorCode::kDiskFull, "full"), false);
  EXPECT_EQ(errors_.at("b"), KafkaError::kCoordinatorNotAvailable);
  send("a");
  EXPECT_EQ(writes_.at(0).change, failed);
  EXPECT_FALSE(errors_.contains("a"));
  finish_writes();
  EXPECT_EQ(assigned_["a"].size(), 3U);
}

TEST_F(ConsumerGroupTest, AStaticMemberCanRepeatAJoinThatFailed) {
  send("s");
  finish_write(make_error(ErrorCode::kDiskFull, "full"), false);
  beat("s");
  EXPECT_EQ(assigned_["s"].size(), 6U);
}

TEST_F(ConsumerGroupTest, AStaticMemberCanRepeatAJoinWhoseResponseWasLost) {
  beat("s");
  reload();
  send("s", true, kJoinEpoch);
  finish_writes();
  EXPECT_EQ(assigned_["s"].size(), 6U);
  send("S");
  EXPECT_EQ(errors_.at("S"), KafkaError::kUnreleasedInstanceId);
}

TEST_F(ConsumerGroupTest, RefusesOnlyTheRequestThatMakesABatchTooLarge) {
  for (const char* const id : {"a", "huge", "b"})
    send(id);
  while (!writes_.empty()) {
    const bool fits =
        std::ranges::count(writes_.front().change.records, "huge", &GroupRecord::name) == 0;
    finish_write(fits ? Status() : make_error(ErrorCode::kMessageTooLarge, ""), fits);
  }
  EXPECT_EQ(errors_.at("huge"), KafkaError::kUnknownServerError);
  EXPECT_EQ(errors_.at("b"), KafkaError::kNone);
  beat("aab");
  EXPECT_EQ(assigned_["b"].size(), 3U);
}

TEST_F(ConsumerGroupTest, KeepsItsAssignmentWhileTheNextIsTooLarge) {
  beat("a");
  send("b");
  finish_write(make_error(ErrorCode::kMessageTooLarge, ""), false);
  beat("a");
  EXPECT_EQ(errors_.at("b"), KafkaError::kNone);
  EXPECT_EQ(assigned_["a"].size(), 6U);
  loop_.advance(10'000);
  beat("a");
  EXPECT_EQ(assigned_["a"].size(), 3U);
}

TEST_F(ConsumerGroupTest, RemovesAMemberThatKeepsItsPartitionsAlsoAfterAReload) {
  beat("aba");
  reload();
  loop_.advance(9'999);
  beat("ab", false);
  EXPECT_TRUE(assigned_["b"].empty());
  loop_.advance(1);
  beat("ab", false);
  EXPECT_EQ(errors_.at("a"), KafkaError::kUnknownMemberId);
  EXPECT_EQ(assigned_["b"].size(), 6U);
}

TEST_F(ConsumerGroupTest, ExpiresASilentMemberButNotOneThatWaitsForTheDisk) {
  beat("abaab");
  send("c");
  send("a");
  loop_.advance(45'000);
  finish_writes();
  EXPECT_NE(group_->state().find("a"), nullptr);
  EXPECT_EQ(group_->state().find("b"), nullptr);
  EXPECT_NE(group_->state().find("c"), nullptr);
  EXPECT_NE(logged_.find("member b sent no heartbeat"), std::string::npos);
}

TEST_F(ConsumerGroupTest, NeverHasTwoOwnersThroughFailedWritesAndReloads) {
  beat("a");
  for (unsigned seed = 0; seed < 20'000; ++seed) {
    std::mt19937 random(seed);
    take_random_step(random);
    PartitionSet all;
    for (auto [id, owned] : owned_) {
      all.merge(owned);
      ASSERT_TRUE(owned.empty()) << id << " in step " << seed;
    }
  }
  EXPECT_GT(group_->state().epochs().epoch, 300);
  beat("a");
  EXPECT_EQ(all_records(group_->state()), all_records(load_consumer_state(log_).value()));
}

}  // namespace

}  // namespace oncelog::tools::broker
