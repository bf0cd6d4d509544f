// The I/O of every request that takes a list, for 16 entries and for ten times as many. The entries
// share their flushes, and the bytes grow no faster than the list.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/tools/broker/requests.h"
#include "tools/broker/handlers/coordinators/group_apis.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/protocol/messages/acls.h"
#include "tools/broker/protocol/messages/consumer_group.h"
#include "tools/broker/protocol/messages/scram.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

struct RequestCost {
  std::int64_t syncs = 0;
  std::int64_t bytes = 0;  ///< read and written
};

/// A broker and the names of which its requests make their lists.
class ListWorld {
 public:
  explicit ListWorld(int size) {
    for (int i = 0; i < size; ++i)
      names_.push_back(text("name-{}", i));
    sim_.io().on_operation([this](const SimOperation& operation) {
      if (to_string(operation.kind).starts_with("sync")) ++cost_.syncs;
      if (operation.kind == SimOperationKind::kRead || operation.kind == SimOperationKind::kWrite)
        cost_.bytes += operation.bytes;
    });
  }
  ListWorld(const ListWorld&) = delete;
  ListWorld& operator=(const ListWorld&) = delete;
  ~ListWorld() { sim_.io().on_operation(nullptr); }

  const std::vector<std::string>& names() const { return names_; }
  /// `make(name)` for each name.
  template <class Make>
  auto each(const Make& make) const {
    std::vector<decltype(make(std::string()))> entries;
    entries.reserve(names_.size());
    for (const std::string& name : names_)
      entries.push_back(make(name));
    return entries;
  }
  /// Each topic with this one partition.
  template <class Topic, class Partition>
  std::vector<Topic> topics_with(const Partition& partition) const {
    return each([&](const std::string& name) { return Topic{name, {partition}}; });
  }
  template <class Partition>
  std::vector<ByTopic<Partition>> topics(const Partition& partition) const {
    return topics_with<ByTopic<Partition>>(partition);
  }
  std::vector<CommittedOffsets> offsets() const {
    return topics_with<CommittedOffsets>(CommittedOffsets::Partition{0, 1, kNoLeaderEpoch, ""});
  }
  ProducerIdentity init_producer(const std::string& id) {
    return sim_.broker().coordinator().init_producer({id}).value();
  }
  void commit_for_each_group() {
    for (const std::string& name : names_)
      ASSERT_OK(sim_.broker().offsets()->commit(name, {{{name, 0}, 1}}));
  }

  /// Sends a request, which must succeed, and measures it until its response.
  template <class Request>
  void send(std::int16_t version, Request request) {
    sim_.run_for(2000);  // lets the background work of earlier requests finish
    const RequestMetrics::Errors errors = sim_.broker().request_metrics().errors();
    cost_ = {};
    client_.send_request(api_, version, std::move(request));
    ASSERT_TRUE(sim_.run_until([this] { return client_.answer_count() > 0; }))
        << client_.closed_why();
    measured_ = cost_;
    client_.take_frame();
    EXPECT_EQ(sim_.broker().request_metrics().errors(), errors);
  }
  RequestCost measure(std::int16_t api, const std::function<void(ListWorld&)>& run) {
    api_ = api;
    run(*this);
    return measured_;
  }
  /// New logs save their state after 10 idle seconds, which must not count against a request.
  void await_idle_saves() { sim_.run_for(10'000); }
  SimClient& client() { return client_; }

 private:
  std::vector<std::string> names_;
  RequestCost cost_;
  RequestCost measured_;
  std::int16_t api_ = 0;
  SimBroker sim_{[](BrokerOptions& options) {
    options.journal_bytes_max = 4 << 20;
    options.reserve_bytes = 0;
    options.scrub_bytes_per_second = 0;
    options.security.authorizer = {.enabled = true, .super_users = {kAnonymous}};
  }};
  SimClient client_{sim_};
};

struct RequestRow {
  std::string_view api;
  std::int64_t syncs_max = 0;
  std::function<void(ListWorld&)> run;
};
using RequestRows = std::vector<RequestRow>;

constexpr auto kTopicResource = static_cast<std::int8_t>(ConfigResource::kTopic);
constexpr auto kGroupResource = static_cast<std::int8_t>(ConfigResource::kGroup);

RequestRows topic_rows() {
  const auto create = [](const std::string& name) {
    return CreateTopicsRequest::Topic{name, 1, 1, {}, {}};
  };
  const auto extend = [](const std::string& name) {
    return CreatePartitionsRequest::Topic{name, 2, {}};
  };
  const auto replace = [](const std::string& name) {
    return AlterConfigsRequest::Resource{kTopicResource, name, {{"retention.ms", "-1"}}};
  };
  const auto change = [](const std::string& name) {
    return ChangeConfigsRequest::Resource{kTopicResource, name, {{"segment.ms", 0, "900000000"}}};
  };
  const auto change_group = [](const std::string& name) {
    return ChangeConfigsRequest::Resource{
        kGroupResource, name, {{"consumer.session.timeout.ms", 0, "50000"}}};
  };
  const auto config_of = [](const std::string& name) {
    return DescribeConfigsRequest::Resource{kTopicResource, name, {}};
  };
  const auto other = [](const std::string& name) { return "other-" + name; };
  return {
      {"CreateTopics", 14,
       [=](ListWorld& it) { it.send(4, CreateTopicsRequest{it.each(create)}); }},
      {"CreatePartitions", 14,
       [=](ListWorld& it) { it.send(1, CreatePartitionsRequest{it.each(extend)}); }},
      {"Metadata", 0, [](ListWorld& it) { it.send(8, MetadataRequest{it.names()}); }},
      {"Metadata", 14, [=](ListWorld& it) { it.send(8, MetadataRequest{it.each(other)}); }},
      {"AlterConfigs", 6,
       [=](ListWorld& it) { it.send(1, AlterConfigsRequest{it.each(replace)}); }},
      {"IncrementalAlterConfigs", 6,
       [=](ListWorld& it) {
         it.await_idle_saves();
         it.send(1, ChangeConfigsRequest{it.each(change)});
       }},
      {"IncrementalAlterConfigs", 2,
       [=](ListWorld& it) { it.send(1, ChangeConfigsRequest{it.each(change_group)}); }},
      {"DescribeConfigs", 0,
       [=](ListWorld& it) { it.send(4, DescribeConfigsRequest{it.each(config_of)}); }},
      {"DescribeLogDirs", 0,
       [](ListWorld& it) { it.send(4, DescribeLogDirsRequest{it.topics(0)}); }},
      {"ListPartitionReassignments", 0,
       [](ListWorld& it) {
         it.send(0, ListReassignmentsRequest{1000, it.topics(0)});
       }},
  };
}

void produce_to_each(ListWorld& world) {
  Buffer batch = batch_of({"v"});
  world.send(
      7,
      ProduceRequest{
          {}, -1, 5000, world.topics(ProduceRequest::Partition{0, {batch.mutable_bytes(), {}}})});
}

void fetch_from_each(ListWorld& world) {
  FetchPartitionsRequest request = fetch_from("", 0);
  request.topics = world.topics(request.topics[0].partitions[0]);
  world.send(11, request);
}

RequestRows record_rows() {
  return {
      {"Produce", 1, produce_to_each},
      {"Fetch", 0, fetch_from_each},
      {"ListOffsets", 0,
       [](ListWorld& it) {
         it.send(5, ListOffsetsRequest{-1, 0, it.topics(ListOffsetsRequest::Partition{0, -1, 1})});
       }},
      {"OffsetForLeaderEpoch", 0,
       [](ListWorld& it) {
         it.send(3, OffsetForLeaderEpochRequest{
                        -1, it.topics(OffsetForLeaderEpochRequest::Partition{0, -1, 0})});
       }},
      {"DescribeProducers", 0,
       [](ListWorld& it) { it.send(0, DescribeProducersRequest{it.topics(0)}); }},
      {"DeleteRecords", 4,
       [](ListWorld& it) {
         it.send(1, DeleteRecordsRequest{it.topics(DeleteRecordsRequest::Partition{0, 1}), 5000});
       }},
  };
}

RequestRows transaction_rows() {
  return {
      {"AddPartitionsToTxn", 1,
       [](ListWorld& it) {
         it.send(3, AddPartitionsBatchRequest{{{"id", it.init_producer("id"), it.topics(0)}}});
       }},
      {"AddPartitionsToTxn", 1,
       [](ListWorld& it) {
         it.send(4, AddPartitionsBatchRequest{it.each([&](const std::string& name) {
                   return AddPartitionsToTxnRequest{name, it.init_producer(name), {{name, {0}}}};
                 })});
       }},
      {"TxnOffsetCommit", 1,
       [](ListWorld& it) {
         const ProducerIdentity producer = it.init_producer("other");
         it.send(5, TxnOffsetCommitRequest{
                        "other", "g", producer.id, producer.epoch, {}, it.offsets()});
       }},
      {"WriteTxnMarkers", 1,
       [](ListWorld& it) {
         it.send(1, WriteTxnMarkersRequest{{{{9000, 0}, false, it.topics(0)}}});
       }},
      {"DescribeTransactions", 0,
       [](ListWorld& it) { it.send(0, DescribeTransactionsRequest{it.names()}); }},
      {"ListTransactions", 0,
       [](ListWorld& it) {
         it.send(0, ListTransactionsRequest{it.names(), {}});
       }},
  };
}

RequestRows offset_rows() {
  return {
      {"FindCoordinator", 0, [](ListWorld& it) { it.send(4, FindCoordinatorRequest{it.names()}); }},
      {"OffsetCommit", 1,
       [](ListWorld& it) {
         it.send(8, OffsetCommitRequest{"idle", {}, -1, it.offsets()});
       }},
      {"OffsetDelete", 1,
       [](ListWorld& it) {
         it.send(0, OffsetDeleteRequest{"idle", it.topics(0)});
       }},
      {"OffsetFetch", 0,
       [](ListWorld& it) {
         it.commit_for_each_group();
         it.send(8, OffsetFetchBatchRequest{it.each([](const std::string& name) {
                   return OffsetFetchRequest{name, {}};
                 })});
       }},
      {"DescribeGroups", 0, [](ListWorld& it) { it.send(5, DescribeGroupsRequest{it.names()}); }},
      {"ListGroups", 0, [](ListWorld& it) { it.send(4, ListGroupsRequest{it.names()}); }},
      {"DeleteGroups", 1, [](ListWorld& it) { it.send(2, DeleteGroupsRequest{it.names()}); }},
  };
}

ConsumerHeartbeatRequest consumer_join(const std::string& group, const std::string& member,
                                       const std::vector<std::string>& topics) {
  return {.group = group,
          .member = member,
          .rebalance_timeout_ms = 60'000,
          .topics = topics,
          .owned = std::vector<PartitionsById>()};
}

JoinGroupRequest classic_join(const ListWorld& world, const std::string& group) {
  const auto protocol = [](const std::string& name) { return GroupProtocol{name, "data"}; };
  return {group, 60'000, 60'000, "", {}, "workers", world.each(protocol)};
}

RequestRows member_rows() {
  constexpr std::int16_t kJoinKey = 11;
  constexpr std::int16_t kConsumerHeartbeatKey = 68;
  return {
      {"JoinGroup", 0, [](ListWorld& it) { it.send(3, classic_join(it, "joined")); }},
      {"SyncGroup", 1,
       [](ListWorld& it) {
         const auto joined =
             it.client().call<JoinGroupResponse>(kJoinKey, 3, classic_join(it, "synced"));
         const auto assign = [](const std::string& name) {
           return SyncGroupRequest::Assignment{name, "data"};
         };
         it.send(3,
                 SyncGroupRequest{"synced", joined.generation, joined.member, {}, it.each(assign)});
       }},
      {"ConsumerGroupHeartbeat", 1,
       [](ListWorld& it) { it.send(1, consumer_join("wide", "member", it.names())); }},
      {"LeaveGroup", 0,
       [](ListWorld& it) {
         it.send(3, LeaveGroupRequest{"many", it.each([&](const std::string& name) {
                                        it.client().call<ConsumerHeartbeatResponse>(
                                            kConsumerHeartbeatKey, 1,
                                            consumer_join("many", name, {}));
                                        return LeaveGroupRequest::Member{name, {}};
                                      })});
       }},
      {"ConsumerGroupDescribe", 0,
       [](ListWorld& it) {
         it.send(1, ConsumerDescribeRequest{it.each([&](const std::string& name) {
                   it.client().call<ConsumerHeartbeatResponse>(kConsumerHeartbeatKey, 1,
                                                               consumer_join(name, "member", {}));
                   return name;
                 })});
       }},
  };
}

RequestRows security_rows() {
  const auto acl = [](const std::string& name) {
    return Acl{
        ResourceType::kTopic, name, PatternType::kLiteral, "User:a", "*", AclOperation::kRead,
        AclPermission::kAllow};
  };
  const auto filter = [](const std::string& name) { return AclFilter{.resource_name = name}; };
  const auto password = [](const std::string& name) {
    return AlterScramRequest::Upsertion{name, 1, 4096, "salt", std::string(32, 'p')};
  };
  const auto user = [](const std::string& name) { return DescribeScramRequest::User{name}; };
  return {
      {"CreateAcls", 2, [=](ListWorld& it) { it.send(2, CreateAclsRequest{it.each(acl)}); }},
      {"DeleteAcls", 2, [=](ListWorld& it) { it.send(2, DeleteAclsRequest{it.each(filter)}); }},
      {"AlterUserScramCredentials", 2,
       [=](ListWorld& it) {
         it.send(0, AlterScramRequest{{}, it.each(password)});
       }},
      {"DescribeUserScramCredentials", 0,
       [=](ListWorld& it) { it.send(0, DescribeScramRequest{it.each(user)}); }},
  };
}

/// In an order in which each row finds what it needs.
RequestRows all_request_rows() {
  RequestRows rows;
  for (const RequestRows& some : {topic_rows(), record_rows(), offset_rows(), member_rows(),
                                  transaction_rows(), security_rows()})
    rows.insert(rows.end(), some.begin(), some.end());
  rows.push_back({"DeleteTopics", 14, [](ListWorld& it) {
                    it.commit_for_each_group();
                    it.send(3, DeleteTopicsRequest{it.names(), 5000});
                  }});
  return rows;
}

TEST(RequestCosts, DoNotGrowFasterThanTheirLists) {
  constexpr std::int64_t kSlackBytes = 16 << 10;
  const CapturedEventLog quiet([](const std::string&) {});
  ListWorld small(16);
  ListWorld large(160);
  for (const RequestRow& row : all_request_rows()) {
    SCOPED_TRACE(row.api);
    const auto api = std::ranges::find(apis(), row.api, &Api::name);
    ASSERT_NE(api, apis().end());
    const RequestCost few = small.measure(api->key, row.run);
    const RequestCost many = large.measure(api->key, row.run);
    EXPECT_LE(std::max(few.syncs, many.syncs), row.syncs_max);
    EXPECT_LE(many.bytes, 12 * few.bytes + kSlackBytes);
  }
}

TEST(RequestCosts, CoverEveryRequestWithAList) {
  std::set<std::string_view> covered{"AddOffsetsToTxn", "ApiVersions",   "DescribeAcls",
                                     "DescribeCluster", "EndTxn",        "Heartbeat",
                                     "InitProducerId",  "SaslHandshake", "SaslAuthenticate"};
  covered.insert({"AlterClientQuotas", "DescribeClientQuotas"});  // no quota is ever stored
  for (const RequestRow& row : all_request_rows())
    covered.insert(row.api);
  for (const Api& api : apis())
    EXPECT_TRUE(covered.contains(api.name)) << api.name;
}

}  // namespace
}  // namespace oncelog::tools::broker
