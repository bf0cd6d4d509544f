// Fetch sessions of consumers.
#include <set>

#include <gtest/gtest.h>

#include "tests/tools/broker/requests.h"

namespace oncelog::tools::broker {

namespace {

class ConsumerSession : public ::testing::Test {
 protected:
  ConsumerSession() {
    create_topic(writer_, "t", 30);
    for (std::int32_t i = 1; i < 30; ++i)
      full_.topics[0].partitions.push_back({i, kNoLeaderEpoch, 0, kNoOffset, 1 << 20});
    full_.session_epoch = 0;
    next_.session = fetch(reader_, full_).session;
    next_.session_epoch = 0;
    next_.topics.clear();
  }

  static FetchPartitionsResponse fetch(SimClient& client, const FetchPartitionsRequest& request) {
    return client.call<FetchPartitionsResponse>(kFetch, 12, request);
  }
  FetchPartitionsResponse fetch_changes() {
    ++next_.session_epoch;
    return fetch(reader_, next_);
  }
  void write(std::int32_t partition) {
    Buffer batch = batch_of({"v"});
    writer_.call<ProduceResponse>(kProduce, 9, produce_to("t", partition, batch));
  }

  SimBroker sim_{[](BrokerOptions& options) {
    options.fetch_sessions_max = 2;
    options.security.authorizer.enabled = true;
    options.security.authorizer.allow_without_acls = true;
    options.security.authorizer.super_users = {"User:writer"};
  }};
  SimClient writer_{sim_, "User:writer"};
  SimClient reader_{sim_};
  FetchPartitionsRequest full_ = fetch_from("t", 0);
  FetchPartitionsRequest next_ = fetch_from("t", 0, 500);
};

TEST_F(ConsumerSession, AResponseHasOnlyTheChangedPartition) {
  EXPECT_TRUE(fetch_changes().topics.empty());
  write(17);
  const FetchPartitionsResponse response = fetch_changes();
  ASSERT_EQ(response.topics.at(0).partitions.size(), 1U);
  EXPECT_EQ(response.topics[0].partitions[0].partition, 17);
  EXPECT_EQ(values_of(response.topics[0].partitions[0]).size(), 1U);
  next_.forgotten = {{"t", {17}}};
  EXPECT_TRUE(fetch_changes().topics.empty());
}

TEST_F(ConsumerSession, TheByteLimitStarvesNoPartition) {
  for (std::int32_t i = 0; i < 5; ++i)
    write(i);
  next_.bytes_max = 1;
  std::set<std::int32_t> served;
  for (int round = 0; round < 5; ++round) {
    write(0);
    const FetchPartitionsResponse response = fetch_changes();
    for (const auto& partition : response.topics.at(0).partitions) {
      if (partition.records.size() > 0) served.insert(partition.partition);
    }
  }
  EXPECT_EQ(served.size(), 5U);
}

TEST_F(ConsumerSession, ARevokedPermissionAppliesToItsPartitions) {
  Acl only_others;
  only_others.resource_type = ResourceType::kTopic;
  only_others.resource_name = "t";
  only_others.pattern_type = PatternType::kLiteral;
  only_others.principal = "User:other";
  only_others.host = "*";
  only_others.operation = AclOperation::kRead;
  only_others.permission = AclPermission::kAllow;
  sim_.broker().security().apply({.acls = {{.acl = only_others, .is_added = true}}});
  write(3);
  const FetchPartitionsResponse response = fetch_changes();
  EXPECT_EQ(
      std::ranges::count(response.topics.at(0).partitions, KafkaError::kTopicAuthorizationFailed,
                         &FetchPartitionsResponse::Partition::error),
      30);
}

TEST_F(ConsumerSession, ItBelongsToItsConnectionAndFreesItsSlotWithIt) {
  next_.session_epoch = 2;
  EXPECT_EQ(fetch(reader_, next_).error, KafkaError::kInvalidFetchSessionEpoch);
  next_.session_epoch = 1;
  EXPECT_EQ(fetch(writer_, next_).error, KafkaError::kFetchSessionIdNotFound);
  {
    SimClient second(sim_);
    EXPECT_NE(fetch(second, full_).session, 0);
    EXPECT_EQ(fetch(writer_, full_).session, 0);
  }
  EXPECT_NE(fetch(writer_, full_).session, 0);
}

}  // namespace

}  // namespace oncelog::tools::broker
