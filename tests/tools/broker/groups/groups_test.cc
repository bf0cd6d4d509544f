// Groups on an offset store: what lasts, what is listed, what expires.
#include "tools/broker/groups/groups.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/groups/manual_loop.h"
#include "tests/txn/client/clients_support.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int64_t kDayMs = 86'400'000;

class GroupsTest : public ::testing::Test {
 protected:
  void SetUp() override { open(); }

  void open() {
    groups_.reset();
    auto opened = Groups::open(
        loop_, offsets(),
        {.expiry_interval_ms = 0, .partitions = testing::Machine::options().offsets_partitions});
    ASSERT_TRUE(opened.ok()) << to_string(opened.error());
    groups_ = std::move(opened).value();
  }
  std::shared_ptr<OffsetStore> offsets() {
    return {&clients_.offsets(), [](OffsetStore*) {}};  // as long as the machine
  }
  /// Lets the store and the loop answer one another.
  void settle() {
    for (int i = 0; i < 20; ++i) {
      loop_.run();
      clients_.machine().sim().store().poll();
    }
  }
  void pass_days(int days) {
    loop_.advance(days * kDayMs);
    clients_.machine().advance_ms(days * kDayMs);
  }
  /// A member that leads its group and has its assignment; gives its id.
  std::string join(const std::string& group) {
    JoinGroupRequest request{.group = group,
                             .session_timeout_ms = 1'800'000,
                             .rebalance_timeout_ms = 1000,
                             .member = "",
                             .protocol_type = "consumer",
                             .protocols = {{"range", ""}}};
    RequestContext context;
    context.caller = caller_;
    groups_->join(context, request, [&](const JoinGroupResponse& told) { joined_ = told; });
    settle();
    groups_->sync({.group = group, .generation = joined_.generation, .member = joined_.member},
                  [&](const SyncGroupResponse& told) { synced_ = told; });
    settle();
    EXPECT_EQ(synced_.error, KafkaError::kNone);
    return joined_.member;
  }
  void commit(const std::string& group) {
    ASSERT_TRUE(clients_.offsets().commit(group, {{.partition = {"t", 0}, .offset = 7}}).ok());
  }
  std::string state_of(const std::string& group) {
    std::string state;
    groups_->describe({group},
                      [&](const DescribeGroupsResponse& told) { state = told.groups.at(0).state; });
    settle();
    return state;
  }
  KafkaError remove(const std::string& group) {
    std::optional<KafkaError> error;
    groups_->remove({group},
                    [&](const DeleteGroupsResponse& told) { error = told.groups.at(0).error; });
    settle();
    return error.value_or(KafkaError::kRequestTimedOut);
  }
  void expire() {
    bool done = false;
    groups_->expire([&] { done = true; });
    settle();
    EXPECT_TRUE(done);
  }

  testing::ClientMachine clients_;
  ManualLoop loop_;
  std::shared_ptr<FakeCaller> caller_ = std::make_shared<FakeCaller>();
  std::unique_ptr<Groups> groups_;
  JoinGroupResponse joined_;
  SyncGroupResponse synced_;
};

TEST_F(GroupsTest, KeepTheirMembersOverACrash) {
  const std::string member = join("g");

  groups_.reset();
  clients_.kill_and_reopen();
  open();

  EXPECT_EQ(groups_->heartbeat({.group = "g", .generation = 1, .member = member}),
            KafkaError::kNone);
  EXPECT_EQ(groups_->check_commit("g", {1, member, {}}), KafkaError::kNone);
  EXPECT_EQ(state_of("g"), "Stable");
}

TEST_F(GroupsTest, AreToldApartFromThoseThatOnlyHaveOffsets) {
  join("members");
  commit("offsets");

  EXPECT_EQ(state_of("members"), "Stable");
  EXPECT_EQ(state_of("offsets"), "Empty");
  EXPECT_EQ(state_of("nobody"), "Dead");
  std::vector<std::string> names;
  const auto note = [&](const ListGroupsResponse& told) {
    for (const ListGroupsResponse::Group& group : told.groups)
      names.push_back(group.name);
  };
  groups_->list({}, note);
  groups_->list({"Stable"}, note);
  settle();
  EXPECT_EQ(names, (std::vector<std::string>{"members", "offsets", "members"}));
}

TEST_F(GroupsTest, AreRemovedWithTheirOffsetsWhenNobodyIsInThem) {
  const std::string member = join("g");
  commit("g");
  EXPECT_EQ(remove("g"), KafkaError::kNonEmptyGroup);

  groups_->leave({.group = "g", .members = {{member, std::nullopt}}});
  settle();
  EXPECT_EQ(remove("g"), KafkaError::kNone);

  EXPECT_EQ(remove("g"), KafkaError::kGroupIdNotFound);
  EXPECT_TRUE(clients_.offsets().offsets("g")->empty());
  EXPECT_TRUE(clients_.offsets().stored_groups()->empty());
}

TEST_F(GroupsTest, CanBeDeletedWhileAClientHasOnlyBeenGivenAMemberId) {
  const JoinGroupRequest request{.group = "g",
                                 .session_timeout_ms = 10'000,
                                 .member = "",
                                 .protocol_type = "consumer",
                                 .protocols = {{"range", ""}}};
  RequestContext context;
  context.version = 4;
  KafkaError error = KafkaError::kNone;
  groups_->join(context, request, [&](const JoinGroupResponse& told) { error = told.error; });
  settle();
  ASSERT_EQ(error, KafkaError::kMemberIdRequired);

  EXPECT_EQ(remove("g"), KafkaError::kNone);
  EXPECT_EQ(state_of("g"), "Dead");
}

TEST_F(GroupsTest, KeepTheirOffsetsUntilTheyWereEmptyForLong) {
  const std::string member = join("g");
  commit("g");
  commit("simple");
  for (int i = 0; i < 8 * 96; ++i) {
    loop_.advance(kDayMs / 96);
    EXPECT_EQ(groups_->heartbeat({.group = "g", .generation = 1, .member = member}),
              KafkaError::kNone);
  }
  clients_.machine().advance_ms(8 * kDayMs);
  expire();
  EXPECT_EQ(*clients_.offsets().groups(), std::vector<std::string>{"g"});

  groups_->leave({.group = "g", .members = {{member, std::nullopt}}});
  settle();
  pass_days(6);
  expire();
  EXPECT_EQ(state_of("g"), "Empty");
  pass_days(1);
  expire();

  EXPECT_EQ(state_of("g"), "Dead");
  settle();
  EXPECT_TRUE(clients_.offsets().stored_groups()->empty());
}

TEST_F(GroupsTest, RefuseWhatNoGroupCouldBe) {
  RequestContext context;
  context.caller = caller_;
  JoinGroupRequest request{.group = "",
                           .session_timeout_ms = 10'000,
                           .member = "",
                           .protocol_type = "consumer",
                           .protocols = {{"range", ""}}};
  const auto error = [&] {
    groups_->join(context, request, [&](const JoinGroupResponse& told) { joined_ = told; });
    settle();
    return joined_.error;
  };

  EXPECT_EQ(error(), KafkaError::kInvalidGroupId);
  request.group = "g";
  request.session_timeout_ms = 1;
  EXPECT_EQ(error(), KafkaError::kInvalidSessionTimeout);
  request.session_timeout_ms = 10'000;
  request.member = "from another life";
  EXPECT_EQ(error(), KafkaError::kUnknownMemberId);
  EXPECT_TRUE(groups_->all().empty());
}

}  // namespace
}  // namespace oncelog::tools::broker
