// A consumer group, without sockets and without waiting.
#include "tools/broker/groups/group.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/groups/manual_loop.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int32_t kSessionMs = 10'000;
constexpr std::int32_t kRebalanceMs = 60'000;

/// A client as it stands: what it was answered last.
struct Consumer {
  std::shared_ptr<FakeCaller> caller = std::make_shared<FakeCaller>();
  std::string client_id = "client";
  std::int16_t version = 5;
  std::string id = {};
  std::optional<std::string> instance = {};
  std::int32_t rebalance_ms = kRebalanceMs;
  std::vector<GroupProtocol> protocols = {{"range", "r"}};
  std::uint64_t requests = 0;
  std::optional<JoinGroupResponse> joined = {};
  std::optional<SyncGroupResponse> synced = {};
};

class GroupTest : public ::testing::Test {
 protected:
  /// Joins as clients do, with the id that is demanded first.
  void join(Consumer& who) {
    send_join(who);
    if (!who.joined || who.joined->error != KafkaError::kMemberIdRequired) return;
    who.id = who.joined->member;
    send_join(who);
  }
  void send_join(Consumer& who) {
    who.joined.reset();
    RequestContext context;
    context.version = who.version;
    context.client_id = who.client_id;
    context.client_host = "127.0.0.1";
    context.caller = who.caller;
    context.number = ++who.requests;
    const JoinGroupRequest request{.group = "g",
                                   .session_timeout_ms = kSessionMs,
                                   .rebalance_timeout_ms = who.rebalance_ms,
                                   .member = who.id,
                                   .instance = who.instance,
                                   .protocol_type = "consumer",
                                   .protocols = who.protocols};
    group_->join(context, request, [&who](const JoinGroupResponse& response) {
      who.joined = response;
      if (response.error == KafkaError::kNone) who.id = response.member;
    });
    loop_.run();
  }
  /// With assignments that name their reader, when it leads.
  void sync(Consumer& who) {
    who.synced.reset();
    SyncGroupRequest request{
        .group = "g", .generation = generation_of(who), .member = who.id, .instance = who.instance};
    if (who.joined) {
      for (const JoinGroupResponse::Member& member : who.joined->members)
        request.assignments.push_back({member.id, "for " + member.id});
    }
    group_->sync(request, [&who](const SyncGroupResponse& response) { who.synced = response; });
    loop_.run();
  }
  /// All join and share the work.
  void settle(const std::vector<Consumer*>& members) {
    for (Consumer* const one : members)
      join(*one);
    // Those who were answered before the last one came join again.
    for (Consumer* const one : members) {
      if (group_->state() == GroupState::kPreparing && one->joined) send_join(*one);
    }
    for (Consumer* const one : members)
      sync(*one);
    ASSERT_EQ(group_->state(), GroupState::kStable);
  }
  KafkaError heartbeat(const Consumer& who) {
    return group_->heartbeat({"g", generation_of(who), who.id, who.instance});
  }
  static std::int32_t generation_of(const Consumer& who) {
    return who.joined ? who.joined->generation : -1;
  }
  void use(const GroupOptions& options) {
    world_.options = options;
    group_ = std::make_shared<Group>(world_, "g");
  }

  ManualLoop loop_;
  std::vector<GroupMetadata> stored_;
  Status answer_of_store_;
  GroupWorld world_{
      loop_, {}, [this](const GroupMetadata& group, std::function<void(Status)> done) {
        stored_.push_back(group);
        loop_.post([this, done = std::move(done)] { done(answer_of_store_); });
      }};
  std::shared_ptr<Group> group_ = std::make_shared<Group>(world_, "g");
};

TEST_F(GroupTest, GivesANewMemberItsIdBeforeItJoins) {
  Consumer one;
  send_join(one);

  ASSERT_TRUE(one.joined);
  EXPECT_EQ(one.joined->error, KafkaError::kMemberIdRequired);
  EXPECT_EQ(one.joined->member.rfind("client-", 0), 0U);
  EXPECT_TRUE(group_->metadata().members.empty());

  one.id = one.joined->member;
  send_join(one);

  EXPECT_EQ(one.joined->error, KafkaError::kNone);
  EXPECT_EQ(one.joined->generation, 1);
  EXPECT_EQ(one.joined->leader, one.id);
  ASSERT_EQ(one.joined->members.size(), 1U);
  EXPECT_EQ(one.joined->members[0].metadata, "r");
}

TEST_F(GroupTest, LetsOldClientsJoinAtOnce) {
  Consumer one{.version = 3};
  send_join(one);

  EXPECT_EQ(one.joined->error, KafkaError::kNone);
  EXPECT_FALSE(one.id.empty());
}

TEST_F(GroupTest, GivesEachMemberWhatTheLeaderAssigned) {
  Consumer one;
  Consumer two;
  settle({&one, &two});

  EXPECT_EQ(one.joined->generation, two.joined->generation);
  EXPECT_EQ(one.synced->assignment, "for " + one.id);
  EXPECT_EQ(two.synced->assignment, "for " + two.id);
  EXPECT_EQ(one.joined->members.size() + two.joined->members.size(), 2U) << "only one leads";
  EXPECT_EQ(heartbeat(one), KafkaError::kNone);
}

TEST_F(GroupTest, AsksAllToJoinAgainWhenSomebodyComes) {
  Consumer one;
  Consumer two;
  settle({&one});

  join(two);
  EXPECT_FALSE(two.joined) << "it waits for the first";
  EXPECT_EQ(heartbeat(one), KafkaError::kRebalanceInProgress);
  sync(one);
  EXPECT_EQ(one.synced->error, KafkaError::kRebalanceInProgress);
  send_join(one);

  EXPECT_EQ(one.joined->generation, 2);
  EXPECT_EQ(two.joined->generation, 2);
}

TEST_F(GroupTest, GoesOnWithoutThoseWhoDoNotJoinInTime) {
  Consumer one;
  Consumer two;
  settle({&one});
  join(two);

  for (int i = 0; i < 12; ++i) {  // it lives, and processes for too long
    EXPECT_EQ(heartbeat(one), KafkaError::kRebalanceInProgress);
    loop_.advance(kRebalanceMs / 12);
  }

  ASSERT_TRUE(two.joined);
  EXPECT_EQ(two.joined->members.size(), 1U);
  EXPECT_EQ(heartbeat(one), KafkaError::kUnknownMemberId);
}

TEST_F(GroupTest, RemovesAMemberThatIsSilent) {
  Consumer one;
  Consumer two;
  settle({&one, &two});

  loop_.advance(kSessionMs - 1);
  EXPECT_EQ(heartbeat(one), KafkaError::kNone);
  loop_.advance(1);

  EXPECT_EQ(heartbeat(one), KafkaError::kRebalanceInProgress);
  EXPECT_EQ(heartbeat(two), KafkaError::kUnknownMemberId);
  send_join(one);
  EXPECT_EQ(one.joined->members.size(), 1U);
}

TEST_F(GroupTest, IsEmptyWhenTheLastMemberLeaves) {
  Consumer one;
  settle({&one});

  EXPECT_EQ(group_->leave({one.id, {}}), KafkaError::kNone);

  EXPECT_EQ(group_->state(), GroupState::kEmpty);
  EXPECT_TRUE(group_->is_unused());
  EXPECT_TRUE(stored_.back().members.empty());
  EXPECT_EQ(stored_.back().generation, 2);
  EXPECT_EQ(group_->leave({one.id, {}}), KafkaError::kUnknownMemberId);
}

TEST_F(GroupTest, RefusesWhoIsOfAnotherGeneration) {
  Consumer one;
  settle({&one});
  Consumer late = one;
  late.joined->generation = 7;

  EXPECT_EQ(heartbeat(late), KafkaError::kIllegalGeneration);
  sync(late);
  EXPECT_EQ(late.synced->error, KafkaError::kIllegalGeneration);
  late.id = "somebody";
  EXPECT_EQ(heartbeat(late), KafkaError::kUnknownMemberId);
}

TEST_F(GroupTest, AnswersAJoinAgainWhoseAnswerWasLost) {
  Consumer one;
  Consumer two;
  settle({&one, &two});
  Consumer& follower = one.joined->members.empty() ? one : two;
  Consumer& leader = one.joined->members.empty() ? two : one;

  send_join(follower);
  EXPECT_EQ(follower.joined->generation, group_->metadata().generation);
  EXPECT_EQ(group_->state(), GroupState::kStable);

  // A leader that joins again wants the work shared anew.
  send_join(leader);
  EXPECT_EQ(group_->state(), GroupState::kPreparing);
}

TEST_F(GroupTest, TellsNobodyWhatItReadsBeforeThatIsStored) {
  Consumer one;
  join(one);
  answer_of_store_ = make_error(ErrorCode::kDiskFull, "full");
  sync(one);

  EXPECT_EQ(one.synced->error, KafkaError::kCoordinatorNotAvailable);
  EXPECT_EQ(group_->state(), GroupState::kPreparing);

  answer_of_store_ = {};
  send_join(one);
  sync(one);
  EXPECT_EQ(one.synced->error, KafkaError::kNone);
  ASSERT_EQ(stored_.back().members.size(), 1U);
  EXPECT_EQ(stored_.back().members[0].assignment, "for " + one.id);
}

TEST_F(GroupTest, DropsAMemberThatNeverAsksWhatItReads) {
  Consumer one;
  Consumer two;
  settle({&one});
  join(two);
  send_join(one);
  Consumer& leader = one.joined->members.empty() ? two : one;
  Consumer& other = one.joined->members.empty() ? one : two;
  sync(leader);

  for (int i = 0; i < 12; ++i) {
    EXPECT_EQ(heartbeat(other), KafkaError::kNone);
    EXPECT_EQ(heartbeat(leader), KafkaError::kNone);
    loop_.advance(kRebalanceMs / 12);
  }

  EXPECT_EQ(heartbeat(other), KafkaError::kUnknownMemberId);
  EXPECT_EQ(heartbeat(leader), KafkaError::kRebalanceInProgress);
}

TEST_F(GroupTest, GivesARestartedStaticMemberItsPlaceWithoutARebalance) {
  Consumer one{.instance = "a"};
  Consumer two{.instance = "b"};
  settle({&one, &two});
  const std::int32_t generation = group_->metadata().generation;

  Consumer again{.instance = "a"};
  send_join(again);

  ASSERT_TRUE(again.joined);
  EXPECT_EQ(again.joined->error, KafkaError::kNone);
  EXPECT_EQ(again.joined->generation, generation);
  EXPECT_TRUE(again.joined->members.empty()) << "nobody would be told what it assigns";
  EXPECT_NE(again.joined->leader, again.id);
  sync(again);
  EXPECT_EQ(again.synced->assignment, "for " + one.id);
  EXPECT_EQ(heartbeat(one), KafkaError::kFencedInstanceId);
  EXPECT_EQ(heartbeat(two), KafkaError::kNone);
  EXPECT_EQ(stored_.back().members.size(), 2U);
}

TEST_F(GroupTest, ReturnsTheSubscriptionsToARestartedStaticLeader) {
  Consumer one{.instance = "a"};
  Consumer two{.instance = "b"};
  settle({&one, &two});
  Consumer leader{.version = 9, .instance = "a"};
  Consumer follower{.version = 9, .instance = "b"};

  send_join(leader);
  send_join(follower);

  ASSERT_TRUE(leader.joined && follower.joined);
  EXPECT_EQ(leader.joined->leader, leader.id);
  EXPECT_EQ(leader.joined->members.size(), 2U);
  EXPECT_TRUE(leader.joined->skip_assignment);
  EXPECT_FALSE(follower.joined->skip_assignment);
  sync(leader);
  EXPECT_EQ(leader.synced->assignment, "for " + one.id);
}

TEST_F(GroupTest, RejectsASyncThatNamesAnotherProtocol) {
  Consumer one;
  join(one);
  KafkaError error = KafkaError::kNone;

  group_->sync(
      {.group = "g", .generation = generation_of(one), .member = one.id, .protocol = "sticky"},
      [&](const SyncGroupResponse& response) { error = response.error; });
  loop_.run();

  EXPECT_EQ(error, KafkaError::kInconsistentGroupProtocol);
}

TEST_F(GroupTest, KeepsTheOffsetsOfAStaticMemberFromItsFormerSelf) {
  Consumer one{.instance = "a"};
  settle({&one});
  Consumer again{.instance = "a"};
  send_join(again);

  EXPECT_EQ(group_->check_commit({generation_of(one), one.id, one.instance}),
            KafkaError::kFencedInstanceId);
  EXPECT_EQ(group_->check_commit({generation_of(again), again.id, again.instance}),
            KafkaError::kNone);
}

// The wait for a static member that is away began again the moment it was over: the loop did
// nothing else until the member's session ended.
TEST_F(GroupTest, WaitsForAnAbsentStaticMemberWithoutHurry) {
  Consumer absent{.instance = "a", .rebalance_ms = 0};
  Consumer other{.rebalance_ms = 0};
  settle({&absent});
  join(other);
  group_->leave({other.id, {}});

  loop_.advance(kSessionMs / 2);

  EXPECT_EQ(group_->state(), GroupState::kPreparing);
  join(absent);
  sync(absent);
  EXPECT_EQ(group_->state(), GroupState::kStable);
}

TEST_F(GroupTest, ChoosesTheProtocolThatMostPreferAmongThoseThatAllKnow) {
  Consumer one{.protocols = {{"new", "1"}, {"range", "2"}, {"robin", "3"}}};
  Consumer two{.protocols = {{"robin", "4"}, {"range", "5"}}};
  Consumer three{.protocols = {{"robin", "6"}, {"range", "7"}}};
  settle({&one, &two, &three});

  EXPECT_EQ(one.joined->protocol, "robin");
  EXPECT_EQ(stored_.back().members.size(), 3U);

  Consumer stranger{.protocols = {{"new", "1"}}};
  send_join(stranger);
  EXPECT_EQ(stranger.joined->error, KafkaError::kInconsistentGroupProtocol);
}

TEST_F(GroupTest, GoesOnAfterARestart) {
  Consumer one;
  Consumer two;
  settle({&one, &two});

  group_ = std::make_shared<Group>(world_, GroupMetadata(stored_.back()));

  EXPECT_EQ(heartbeat(one), KafkaError::kNone);
  sync(two);
  EXPECT_EQ(two.synced->assignment, "for " + two.id);
  EXPECT_EQ(group_->check_commit({generation_of(one), one.id, {}}), KafkaError::kNone);
  loop_.advance(kSessionMs);
  EXPECT_EQ(group_->state(), GroupState::kEmpty) << "their sessions began anew";
}

TEST_F(GroupTest, LetsOnlyItsMembersCommit) {
  const Committer nobody;
  EXPECT_EQ(group_->check_commit(nobody), KafkaError::kNone) << "it is empty";
  Consumer one;
  join(one);
  const Committer member{generation_of(one), one.id, {}};

  EXPECT_EQ(group_->check_commit(member), KafkaError::kRebalanceInProgress);
  sync(one);
  EXPECT_EQ(group_->check_commit(member), KafkaError::kNone);
  EXPECT_EQ(group_->check_commit(nobody), KafkaError::kUnknownMemberId);
  EXPECT_EQ(group_->check_commit({9, one.id, {}}), KafkaError::kIllegalGeneration);

  // Producers of the older protocol do not say for whom they commit; the transaction vouches.
  EXPECT_EQ(group_->check_transactional_commit(nobody), KafkaError::kNone);
  EXPECT_EQ(group_->check_transactional_commit(member), KafkaError::kNone);
  EXPECT_EQ(group_->check_transactional_commit({0, one.id, {}}), KafkaError::kIllegalGeneration);
}

TEST_F(GroupTest, WaitsForMoreMembersBeforeTheFirstGeneration) {
  use({.initial_delay_ms = 3000});
  Consumer one{.version = 3};
  Consumer two{.version = 3};
  Consumer three{.version = 3};
  send_join(one);
  loop_.advance(2000);
  send_join(two);
  loop_.advance(1000);
  EXPECT_FALSE(one.joined) << "somebody came, so others may";
  send_join(three);
  loop_.advance(3000);
  EXPECT_FALSE(one.joined);
  loop_.advance(3000);

  ASSERT_TRUE(one.joined && two.joined && three.joined);
  EXPECT_EQ(one.joined->generation, 1);
  EXPECT_EQ(three.joined->generation, 1);
}

// It would keep the others waiting until its session ends, and nobody could ever say that it left.
TEST_F(GroupTest, ForgetsAMemberThatNeverLearnedItsId) {
  Consumer one{.version = 3};
  settle({&one});
  Consumer two{.version = 3};
  send_join(two);
  EXPECT_EQ(group_->metadata().members.size(), 2U);

  two.caller->break_off();
  send_join(one);

  EXPECT_EQ(one.joined->generation, 2);
  EXPECT_EQ(one.joined->members.size(), 1U);
}

TEST_F(GroupTest, WaitsOnlyForASessionForAPromisedMember) {
  Consumer one;
  settle({&one});
  Consumer two;
  send_join(two);  // it is given an id, and dies
  send_join(one);
  EXPECT_FALSE(one.joined);

  loop_.advance(kSessionMs);

  ASSERT_TRUE(one.joined);
  EXPECT_EQ(one.joined->members.size(), 1U);
}

TEST_F(GroupTest, HasRoomForSoMany) {
  use({.members_max = 1});
  Consumer one;
  Consumer two;
  join(one);
  join(two);

  EXPECT_EQ(one.joined->error, KafkaError::kNone);
  EXPECT_EQ(two.joined->error, KafkaError::kGroupMaxSizeReached);
}

TEST_F(GroupTest, IsDescribedWithItsAssignmentsWhenTheyAreSettled) {
  Consumer one;
  join(one);
  EXPECT_EQ(group_->description().state, "CompletingRebalance");
  EXPECT_EQ(group_->description().members.at(0).metadata, "");
  sync(one);

  const DescribeGroupsResponse::Group told = group_->description();
  EXPECT_EQ(told.state, "Stable");
  EXPECT_EQ(told.protocol, "range");
  EXPECT_EQ(told.members.at(0).client_host, "/127.0.0.1");
  EXPECT_EQ(told.members.at(0).metadata, "r");
  EXPECT_EQ(told.members.at(0).assignment, "for " + one.id);
}

}  // namespace
}  // namespace oncelog::tools::broker
