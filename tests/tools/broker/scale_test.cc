// A request for one group, topic or transactional id does not depend on the number of others.
#include <algorithm>
#include <cstdint>
#include <string>

#include <gtest/gtest.h>
#include <malloc.h>

#include "tests/tools/broker/requests.h"
#include "tools/broker/groups/groups.h"
#include "tools/broker/topics/topic_changes.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// Measures work by the heap memory that a request holds between two steps of the simulation. A
/// handler that lists all groups or ids holds at least a string for each.
class CrowdedBroker : public ::testing::Test {
 protected:
  static constexpr std::int16_t kDescribeGroupsApi = 15;
  static constexpr std::int16_t kListGroupsApi = 16;
  static constexpr int kCrowd = 1000;
  static constexpr std::int64_t kListBytesMin = kCrowd * std::int64_t{sizeof(std::string)};

  static std::int64_t heap_bytes() {
    const struct mallinfo2 heap = ::mallinfo2();
    return static_cast<std::int64_t>(heap.uordblks + heap.hblkhd);
  }

  template <class Response, class Request>
  std::int64_t bytes_held_by(std::int16_t api, std::int16_t version, const Request& request) {
    client_.call<Response>(api, version, request);  // lets the tables catch up with their logs
    const std::int64_t before = heap_bytes();
    std::int64_t peak = before;
    client_.send_request(api, version, request);
    EXPECT_TRUE(sim_.run_until([&] {
      peak = std::max(peak, heap_bytes());
      return client_.answer_count() > 0;
    }));
    client_.take_answer<Response>(api, version);
    return peak - before;
  }

  template <class Add>
  void add_crowd(const Add& add) {
    int added = 0;
    for (int i = 0; i < kCrowd; ++i)
      add(text("name-{}", i), [&added](const auto& result) { added += result.ok() ? 1 : 0; });
    ASSERT_TRUE(sim_.run_until([&] { return added == kCrowd; }));
  }

  SimBroker sim_;
  SimClient client_{sim_};
};

TEST_F(CrowdedBroker, DescribesAGroupWithoutListingAll) {
  add_crowd([this](const std::string& name, const auto& done) {
    sim_.broker().offsets()->commit(name, {{{"t", 0}, 1}}, {}, done);
  });
  const DescribeGroupsRequest request{{"name-7", "unknown", ""}};
  const auto described = client_.call<DescribeGroupsResponse>(kDescribeGroupsApi, 0, request);
  ASSERT_EQ(described.groups.size(), 3U);
  EXPECT_EQ(described.groups[0].state, "Empty");
  EXPECT_EQ(described.groups[1].state, "Dead");
  EXPECT_EQ(described.groups[2].state, "Dead");

  if (bytes_held_by<ListGroupsResponse>(kListGroupsApi, 0, ListGroupsRequest{}) < kListBytesMin)
    GTEST_SKIP() << "the allocator has no statistics";
  EXPECT_LT(bytes_held_by<DescribeGroupsResponse>(kDescribeGroupsApi, 0, request),
            kListBytesMin / 2);
}

TEST_F(CrowdedBroker, DescribesATransactionWithoutListingAll) {
  add_crowd([this](const std::string& name, const auto& done) {
    sim_.broker().coordinator().init_producer({name}, done);
  });
  const DescribeTransactionsRequest request{{"name-7", "unknown", ""}};
  const auto described =
      client_.call<DescribeTransactionsResponse>(kDescribeTransactions, 0, request);
  ASSERT_EQ(described.transactions.size(), 3U);
  EXPECT_EQ(described.transactions[0].state, "Empty");
  EXPECT_EQ(described.transactions[1].error, KafkaError::kTransactionalIdNotFound);
  EXPECT_EQ(described.transactions[2].error, KafkaError::kTransactionalIdNotFound);

  if (bytes_held_by<ListTransactionsResponse>(kListTransactions, 0, ListTransactionsRequest{}) <
      kListBytesMin) {
    GTEST_SKIP() << "the allocator has no statistics";
  }
  EXPECT_LT(bytes_held_by<DescribeTransactionsResponse>(kDescribeTransactions, 0, request),
            kListBytesMin / 2);
  const ListTransactionsRequest only_open{{"Ongoing"}, {}};
  EXPECT_LT(bytes_held_by<ListTransactionsResponse>(kListTransactions, 0, only_open),
            kListBytesMin / 2);
}

TEST_F(CrowdedBroker, ForgetsUnusedGroupsInSeveralSteps) {
  Groups& groups = sim_.broker().groups();
  for (int i = 0; i < kCrowd; ++i)
    groups.ensure_exists(text("name-{}", i));
  bool has_ended = false;
  groups.expire([&] { has_ended = true; });
  ASSERT_TRUE(sim_.run_until([&] { return std::ssize(groups.all()) < kCrowd; }));
  EXPECT_FALSE(groups.all().empty());
  ASSERT_TRUE(sim_.run_until([&] { return has_ended; }));
  EXPECT_TRUE(groups.all().empty());
}

TEST(TopicIndexes, FollowCreationDeletionAndOfflineDirectories) {
  SimBroker sim([](BrokerOptions& options) {
    options.internal_partitions = 1;
    options.logs_max = 5;
  });
  SimClient client(sim);
  TopicChanges& topics = sim.broker().topic_changes();
  create_topic(client, "a.b", 2);
  EXPECT_FALSE(topics.check_conflicts("a_b").ok());
  EXPECT_TRUE(topics.check_conflicts("a.b").ok());
  EXPECT_TRUE(topics.check_room(1).ok());
  EXPECT_FALSE(topics.check_room(2).ok());

  client.call<DeleteTopicsResponse>(kDeleteTopics, 3, DeleteTopicsRequest{{"a.b"}, 9});
  EXPECT_TRUE(topics.check_conflicts("a_b").ok());
  EXPECT_TRUE(topics.check_room(3).ok());
  EXPECT_FALSE(topics.check_room(4).ok());

  sim.broker().topics().take_offline(sim.broker().options().data_dirs.front());
  EXPECT_TRUE(topics.check_room(5).ok());
  EXPECT_FALSE(topics.check_room(6).ok());
}

}  // namespace
}  // namespace oncelog::tools::broker
