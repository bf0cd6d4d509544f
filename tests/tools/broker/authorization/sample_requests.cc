// The needs are those of Kafka's KafkaApis and ControllerApis.
#include "tests/tools/broker/authorization/sample_requests.h"

#include <utility>

#include "oncelog/log.h"
#include "oncelog/record_batch.h"
#include "oncelog/sim.h"

#include "tools/broker/handlers/admin/cluster_handlers.h"
#include "tools/broker/handlers/admin/handlers.h"
#include "tools/broker/handlers/coordinators/group_apis.h"
#include "tools/broker/handlers/coordinators/transaction_apis.h"
#include "tools/broker/handlers/records/handlers.h"
#include "tools/broker/protocol/messages/acls.h"
#include "tools/broker/protocol/messages/quotas.h"
#include "tools/broker/protocol/messages/scram.h"
#include "tools/broker/protocol/messages/share.h"
#include "tools/common/metadata/metadata_record.h"

namespace oncelog::tools::broker::samples {
namespace {

using Samples = std::vector<Sample>;
using Op = AclOperation;

Need on_topic(Op operation, const char* name = kTopic) {
  return {operation, ResourceType::kTopic, name, KafkaError::kTopicAuthorizationFailed};
}
Need on_group(Op operation, const char* name) {
  return {operation, ResourceType::kGroup, name, KafkaError::kGroupAuthorizationFailed};
}
Need on_transaction(Op operation) {
  return {operation, ResourceType::kTransactionalId, kTransactionalId,
          KafkaError::kTransactionalIdAuthorizationFailed};
}
Need on_cluster(Op operation) {
  return {operation, ResourceType::kCluster, kClusterResource,
          KafkaError::kClusterAuthorizationFailed};
}
Need refused_with(KafkaError refusal, Need need) {
  need.refusal = refusal;
  return need;
}

/// The list in which a response, or an element of one, has its results. Void if there is none.
template <class Message>
decltype(auto) results_of(const Message& it) {
  if constexpr (requires { it.topics; }) {
    return (it.topics);
  } else if constexpr (requires { it.partitions.front(); }) {
    return (it.partitions);
  } else if constexpr (requires { it.groups; }) {
    return (it.groups);
  } else if constexpr (requires { it.results; }) {
    return (it.results);
  } else if constexpr (requires { it.transactions; }) {
    return (it.transactions);
  } else if constexpr (requires { it.markers; }) {
    return (it.markers);
  } else if constexpr (requires { it.coordinators; }) {
    return (it.coordinators);
  } else if constexpr (requires { it.directories; }) {
    return (it.directories);
  } else if constexpr (requires { it.resources; }) {
    return (it.resources);
  }
}

template <class Message>
KafkaError first_error(const Message& it) {
  if constexpr (requires { it.error; }) {
    if (it.error != KafkaError::kNone) return it.error;
  }
  if constexpr (requires { results_of(it).empty(); }) {
    for (const auto& result : results_of(it)) {
      if (const KafkaError error = first_error(result); error != KafkaError::kNone) return error;
    }
  }
  return KafkaError::kNone;
}

template <class Response>
KafkaError read_outcome(Wire& wire) {
  Response response;
  describe(wire, response);
  const KafkaError error = first_error(response);
  if constexpr (requires { results_of(response).empty(); }) {
    if (error == KafkaError::kNone && results_of(response).empty()) return kHidden;
  }
  return error;
}

/// `make` is a request, or a function that makes one from the ids.
template <class Response, class Make>
Sample sample(std::int16_t key, Effect effect, std::vector<Need> needs, Make make) {
  const auto write = [make](Wire& wire, [[maybe_unused]] const Ids& ids) {
    if constexpr (requires { make(ids); }) {
      auto request = make(ids);
      describe(wire, request);
    } else {
      Make request = make;
      describe(wire, request);
    }
  };
  return {key, effect, std::move(needs), write, &read_outcome<Response>};
}

Sample in_versions(std::int16_t lowest, std::int16_t highest, Sample it) {
  it.lowest = lowest;
  it.highest = highest;
  return it;
}
Sample from_version(std::int16_t lowest, Sample it) {
  return in_versions(lowest, INT16_MAX, std::move(it));
}

Sample produce_sample(std::vector<Need> needs, bool transactional) {
  const auto write = [transactional](Wire& wire, const Ids& ids) {
    RecordBatchOptions how;
    if (transactional) how = {.producer = ids.producer, .base_sequence = 1, .transactional = true};
    RecordBatchBuilder builder(how);
    builder.add({.timestamp_ms = SimClock::kStartMs, .key = "k", .value = "v"});
    Buffer batch = std::move(builder).finish();
    ProduceRequest request{{}, -1, 5000, {{kTopic, {{0, {batch.mutable_bytes(), {}}}}}}};
    if (transactional) request.transactional_id = kTransactionalId;
    describe(wire, request);
  };
  return {0, Effect::kChanges, std::move(needs), write, &read_outcome<ProduceResponse>};
}

Sample fetch_sample(Effect effect, Need need, std::int32_t replica) {
  return sample<FetchPartitionsResponse>(1, effect, {std::move(need)}, [replica](const Ids& ids) {
    FetchPartitionsRequest request;
    request.replica = replica;
    if (replica >= 0) request.replica_epoch = ids.follower_epoch;
    request.topics = {{kTopic, {{0, kNoLeaderEpoch, 0, kNoOffset, 1 << 20}}, ids.topic}};
    return request;
  });
}

Samples record_samples() {
  const auto list_offsets_as = [](std::int32_t replica) {
    return sample<ListOffsetsResponse>(
        2, Effect::kReads, {on_topic(Op::kDescribe)},
        ListOffsetsRequest{replica, 0, {{kTopic, {{0, kNoLeaderEpoch, kLatestTimestamp}}}}});
  };
  const OffsetForLeaderEpochRequest epoch{-1, {{kTopic, {{0, kNoLeaderEpoch, 0}}}}};
  const Need as_broker =
      refused_with(KafkaError::kTopicAuthorizationFailed, on_cluster(Op::kClusterAction));
  Sample follower_fetch = fetch_sample(Effect::kMayChange, as_broker, 2);
  follower_fetch.needs_cluster = true;
  return {
      produce_sample({on_topic(Op::kWrite)}, false),
      from_version(3, produce_sample({on_transaction(Op::kWrite), on_topic(Op::kWrite)}, true)),
      fetch_sample(Effect::kReads, on_topic(Op::kRead), -1),
      fetch_sample(Effect::kReads, on_topic(Op::kRead), kDebuggingReplica),
      follower_fetch,
      list_offsets_as(-1),
      list_offsets_as(kDebuggingReplica),
      list_offsets_as(2),
      sample<DeleteRecordsResponse>(21, Effect::kChanges, {on_topic(Op::kDelete)},
                                    DeleteRecordsRequest{{{kTopic, {{0, 1}}}}, 5000}),
      sample<OffsetForLeaderEpochResponse>(23, Effect::kReads, {on_topic(Op::kDescribe)}, epoch),
      sample<OffsetForLeaderEpochResponse>(23, Effect::kReads, {as_broker}, epoch),
  };
}

Samples metadata_samples() {
  const Need describes = on_topic(Op::kDescribe);
  const Need lists = refused_with(kHidden, describes);
  const auto log_dirs = [](const Need& need) {
    // Reads the free space, which can change by itself.
    return sample<DescribeLogDirsResponse>(35, Effect::kMayChange, {need},
                                           DescribeLogDirsRequest{});
  };
  const std::vector<std::string> names{kTopic};
  return {
      sample<MetadataResponse>(3, Effect::kReads, {describes}, MetadataRequest{names}),
      from_version(1, sample<MetadataResponse>(3, Effect::kReads, {lists}, MetadataRequest{})),
      in_versions(0, 0,
                  sample<MetadataResponse>(3, Effect::kReads, {lists},
                                           MetadataRequest{std::vector<std::string>()})),
      from_version(12, sample<MetadataResponse>(3, Effect::kReads, {describes},
                                                [](const Ids& ids) {
                                                  MetadataRequest request;
                                                  request.topics.emplace();
                                                  request.ids = {ids.topic};
                                                  return request;
                                                })),
      sample<AlterReplicaLogDirsResponse>(34, Effect::kMayChange, {on_cluster(Op::kAlter)},
                                          AlterReplicaLogDirsRequest{{{"/data", {{kTopic, {0}}}}}}),
      in_versions(0, 2, log_dirs(refused_with(kHidden, on_cluster(Op::kDescribe)))),
      from_version(3, log_dirs(on_cluster(Op::kDescribe))),
      sample<ListReassignmentsResponse>(46, Effect::kReads, {on_cluster(Op::kDescribe)},
                                        ListReassignmentsRequest{}),
      sample<DescribeTopicPartitionsResponse>(75, Effect::kReads, {describes},
                                              DescribeTopicPartitionsRequest{names}),
      sample<DescribeTopicPartitionsResponse>(75, Effect::kReads, {lists},
                                              DescribeTopicPartitionsRequest{}),
  };
}

Samples topic_samples() {
  constexpr auto kOfTopic = static_cast<std::int8_t>(ConfigResource::kTopic);
  constexpr auto kOfBroker = static_cast<std::int8_t>(ConfigResource::kBroker);
  const auto for_all_topics = [](Op operation) {
    return refused_with(KafkaError::kTopicAuthorizationFailed, on_cluster(operation));
  };
  const CreateTopicsRequest creation{{{"fresh", 1, 1, {}, {}}}};
  const DeleteTopicsRequest deletion{{kTopic}, 5000, {{kTopic}}};
  const auto deletion_by_id = [](const Ids& ids) {
    return DeleteTopicsRequest{{}, 5000, {{std::nullopt, ids.topic}}};
  };
  return {
      sample<CreateTopicsResponse>(19, Effect::kChanges, {on_topic(Op::kCreate, "fresh")},
                                   creation),
      sample<CreateTopicsResponse>(19, Effect::kChanges, {for_all_topics(Op::kCreate)}, creation),
      sample<DeleteTopicsResponse>(20, Effect::kChanges, {on_topic(Op::kDelete)}, deletion),
      sample<DeleteTopicsResponse>(20, Effect::kChanges, {for_all_topics(Op::kDelete)}, deletion),
      from_version(6, sample<DeleteTopicsResponse>(20, Effect::kChanges, {on_topic(Op::kDelete)},
                                                   deletion_by_id)),
      sample<DescribeConfigsResponse>(32, Effect::kReads, {on_topic(Op::kDescribeConfigs)},
                                      DescribeConfigsRequest{{{kOfTopic, kTopic, {}}}}),
      sample<DescribeConfigsResponse>(32, Effect::kReads, {on_cluster(Op::kDescribeConfigs)},
                                      DescribeConfigsRequest{{{kOfBroker, "1", {}}}}),
      sample<AlterConfigsResponse>(
          33, Effect::kChanges, {on_topic(Op::kAlterConfigs)},
          AlterConfigsRequest{{{kOfTopic, kTopic, {{"retention.ms", "86400000"}}}}}),
      sample<CreatePartitionsResponse>(37, Effect::kChanges, {on_topic(Op::kAlter)},
                                       CreatePartitionsRequest{{{kTopic, 3, {}}}}),
      sample<AlterConfigsResponse>(
          44, Effect::kChanges, {on_topic(Op::kAlterConfigs)},
          ChangeConfigsRequest{{{kOfTopic, kTopic, {{"retention.ms", 0, "86400000"}}}}}),
  };
}

Samples group_samples() {
  const Need is_member = on_group(Op::kRead, kActiveGroup);
  return {
      sample<OffsetCommitResponse>(
          8, Effect::kChanges, {on_group(Op::kRead, kIdleGroup), on_topic(Op::kRead)},
          OffsetCommitRequest{kIdleGroup, {}, -1, {{kTopic, {{0, 2, kNoLeaderEpoch, ""}}}}}),
      sample<OffsetFetchBatchResponse>(
          9, Effect::kReads, {on_group(Op::kDescribe, kIdleGroup), on_topic(Op::kDescribe)},
          [](const Ids&) {
            OffsetFetchBatchRequest request;
            request.groups.emplace_back().group = kIdleGroup;
            request.groups.back().topics.emplace().push_back({kTopic, {0}});
            return request;
          }),
      sample<FindCoordinatorResponse>(10, Effect::kReads, {on_group(Op::kDescribe, kActiveGroup)},
                                      FindCoordinatorRequest{{kActiveGroup}, 0}),
      sample<JoinGroupResponse>(
          11, Effect::kChanges, {is_member},
          [](const Ids& ids) {
            return JoinGroupRequest{
                kActiveGroup, 60'000, 60'000, ids.member, {}, "consumer", {{"range", "changed"}}};
          }),
      sample<HeartbeatResponse>(12, Effect::kMayChange, {is_member},
                                [](const Ids& ids) {
                                  return HeartbeatRequest{kActiveGroup, ids.generation, ids.member};
                                }),
      sample<LeaveGroupResponse>(13, Effect::kChanges, {is_member},
                                 [](const Ids& ids) {
                                   return LeaveGroupRequest{kActiveGroup, {{ids.member, {}}}};
                                 }),
      sample<SyncGroupResponse>(14, Effect::kMayChange, {is_member},
                                [](const Ids& ids) {
                                  return SyncGroupRequest{
                                      kActiveGroup, ids.generation, ids.member, {},
                                      {},           "consumer",     "range"};
                                }),
      sample<DescribeGroupsResponse>(15, Effect::kReads, {on_group(Op::kDescribe, kActiveGroup)},
                                     DescribeGroupsRequest{{kActiveGroup}}),
      sample<ListGroupsResponse>(16, Effect::kReads,
                                 {refused_with(kHidden, on_group(Op::kDescribe, kActiveGroup))},
                                 ListGroupsRequest{}),
      sample<DeleteGroupsResponse>(42, Effect::kChanges, {on_group(Op::kDelete, kIdleGroup)},
                                   DeleteGroupsRequest{{kIdleGroup}}),
      sample<OffsetDeleteResponse>(47, Effect::kChanges,
                                   {on_group(Op::kDelete, kIdleGroup), on_topic(Op::kRead)},
                                   OffsetDeleteRequest{kIdleGroup, {{kTopic, {0}}}}),
  };
}

Samples producer_samples() {
  const Need writes = on_transaction(Op::kWrite);
  const Need describes = on_transaction(Op::kDescribe);
  const auto abort_marker = [](const Ids& ids) {
    return WriteTxnMarkersRequest{{{ids.producer, false, {{kTopic, {0}}}}}};
  };
  return {
      from_version(1,
                   sample<FindCoordinatorResponse>(10, Effect::kReads, {describes},
                                                   FindCoordinatorRequest{{kTransactionalId}, 1})),
      sample<InitProducerIdResponse>(
          22, Effect::kChanges,
          {{Op::kWrite, ResourceType::kTransactionalId, "fresh", writes.refusal}},
          InitProducerIdRequest{"fresh", 60'000, {}}),
      sample<InitProducerIdResponse>(22, Effect::kMayChange, {on_cluster(Op::kIdempotentWrite)},
                                     InitProducerIdRequest{{}, 60'000, {}}),
      sample<WriteTxnMarkersResponse>(27, Effect::kChanges, {on_cluster(Op::kClusterAction)},
                                      abort_marker),
      sample<WriteTxnMarkersResponse>(27, Effect::kChanges, {on_cluster(Op::kAlter)}, abort_marker),
      sample<DescribeProducersResponse>(61, Effect::kReads, {on_topic(Op::kRead)},
                                        DescribeProducersRequest{{{kTopic, {0}}}}),
      sample<DescribeTransactionsResponse>(65, Effect::kReads, {describes},
                                           DescribeTransactionsRequest{{kTransactionalId}}),
      sample<ListTransactionsResponse>(66, Effect::kReads, {refused_with(kHidden, describes)},
                                       ListTransactionsRequest{}),
  };
}

Samples transaction_samples() {
  const Need writes = on_transaction(Op::kWrite);
  const auto add_partition = [](std::vector<Need> needs) {
    return sample<AddPartitionsBatchResponse>(
        24, Effect::kChanges, std::move(needs), [](const Ids& ids) {
          return AddPartitionsBatchRequest{{{kTransactionalId, ids.producer, {{kTopic, {1}}}}}};
        });
  };
  const auto commit_offset = [](const Ids& ids) {
    return TxnOffsetCommitRequest{
        kTransactionalId,   kIdleGroup, ids.producer.id,
        ids.producer.epoch, {},         {{kTopic, {{0, 2, kNoLeaderEpoch, ""}}}}};
  };
  return {
      in_versions(0, 3, add_partition({writes, on_topic(Op::kWrite)})),
      from_version(4, add_partition({on_cluster(Op::kClusterAction)})),
      sample<AddOffsetsToTxnResponse>(
          25, Effect::kMayChange, {writes, on_group(Op::kRead, kActiveGroup)},
          [](const Ids& ids) {
            return AddOffsetsToTxnRequest{kTransactionalId, ids.producer, kActiveGroup};
          }),
      sample<EndTxnResponse>(26, Effect::kChanges, {writes},
                             [](const Ids& ids) {
                               return EndTxnRequest{kTransactionalId, ids.producer, true};
                             }),
      sample<TxnOffsetCommitResponse>(
          28, Effect::kChanges, {writes, on_group(Op::kRead, kIdleGroup), on_topic(Op::kRead)},
          commit_offset),
  };
}

Samples security_samples() {
  const Need alters = on_cluster(Op::kAlter);
  const Need describes = on_cluster(Op::kDescribe);
  const AclFilter filter{.principal = kAclPrincipal};
  const Acl acl{ResourceType::kTopic, "*", PatternType::kLiteral, "User:nobody", "*", Op::kAll,
                AclPermission::kAllow};
  Sample set_quota = sample<AlterQuotasResponse>(
      49, Effect::kMayChange, {on_cluster(Op::kAlterConfigs)},
      AlterQuotasRequest{{{{{"user", kScramUser}}, {{"producer_byte_rate", 1000}}}}});
  set_quota.granted = KafkaError::kInvalidRequest;  // quotas are not supported
  const AlterScramRequest::Upsertion password{kScramUser, 1, 8192, "salt", std::string(32, 'p')};
  return {
      sample<DescribeAclsResponse>(29, Effect::kReads, {describes}, DescribeAclsRequest{}),
      sample<CreateAclsResponse>(30, Effect::kChanges, {alters}, CreateAclsRequest{{acl}}),
      sample<DeleteAclsResponse>(31, Effect::kChanges, {alters}, DeleteAclsRequest{{filter}}),
      sample<DescribeQuotasResponse>(48, Effect::kReads, {on_cluster(Op::kDescribeConfigs)},
                                     DescribeQuotasRequest{}),
      set_quota,
      sample<DescribeScramResponse>(50, Effect::kReads, {describes}, DescribeScramRequest{}),
      sample<AlterScramResponse>(51, Effect::kChanges, {alters}, AlterScramRequest{{}, {password}}),
      sample<AlterScramResponse>(51, Effect::kChanges, {alters},
                                 AlterScramRequest{{{kScramUser, 1}}}),
  };
}

/// Writes the requests that have no struct, field by field.
class Fields {
 public:
  explicit Fields(Wire& wire) : wire_(wire) {}

  Fields& int8(std::int8_t value) { return put(&Wire::int8, value); }
  Fields& int16(std::int16_t value) { return put(&Wire::int16, value); }
  Fields& int32(std::int32_t value) { return put(&Wire::int32, value); }
  Fields& uuid(const TopicId& value) { return put(&Wire::uuid, value); }
  Fields& string(std::string value) { return put(&Wire::string, std::move(value)); }
  Fields& bytes(std::string value) { return put(&Wire::bytes, std::move(value)); }
  Fields& int8_from(std::int16_t version, std::int8_t value) {
    return wire_.version() >= version ? int8(value) : *this;
  }
  /// The length of an array whose one element follows.
  Fields& one() {
    std::vector<char> element(1);
    wire_.array(element, [](Wire&, char&) {});
    return *this;
  }
  /// Ends a struct.
  Fields& end() {
    wire_.tags();
    return *this;
  }

 private:
  template <class Value>
  Fields& put(void (Wire::*write)(Value&), Value value) {
    (wire_.*write)(value);
    return *this;
  }

  Wire& wire_;
};

Sample raw_sample(std::int16_t key, Effect effect, std::vector<Need> needs, void (*write)(Fields)) {
  return {key, effect, std::move(needs), [write](Wire& wire, const Ids&) { write(Fields(wire)); },
          nullptr};
}

Samples controller_samples() {
  const auto alters = [](std::int16_t key, void (*write)(Fields)) {
    return raw_sample(key, Effect::kChanges, {on_cluster(Op::kAlter)}, write);
  };
  return {
      alters(43,  // ElectLeaders
             [](Fields it) {
               it.int8_from(1, 0).one().string(kTopic).one().int32(0).end().int32(5000).end();
             }),
      alters(45,  // AlterPartitionReassignments
             [](Fields it) {
               it.int32(5000).int8_from(1, 1).one().string(kTopic);
               it.one().int32(0).one().int32(2).end().end().end();
             }),
      raw_sample(55, Effect::kReads, {on_cluster(Op::kDescribe)},  // DescribeQuorum
                 [](Fields it) {
                   it.one().string(std::string(kMetadataTopic)).one().int32(0).end().end().end();
                 }),
      alters(57,  // UpdateFeatures
             [](Fields it) {
               it.int32(5000).one().string("group.version").int16(1).int8(1).end();
               it.int8_from(1, 0).end();
             }),
      alters(64, [](Fields it) { it.int32(2).end(); }),  // UnregisterBroker
      alters(80,                                         // AddRaftVoter
             [](Fields it) {
               it.string("cluster").int32(5000).int32(9).uuid({9});
               it.one().string("CONTROLLER").string("voter").int16(9093).end();
               it.int8_from(1, 1).end();
             }),
      alters(81,  // RemoveRaftVoter
             [](Fields it) { it.string("cluster").int32(9).uuid({9}).end(); }),
  };
}

template <class Response, class Request>
Sample share_sample(std::int16_t key) {
  Sample it =
      sample<Response>(key, Effect::kReads, {on_group(Op::kRead, kIdleGroup), on_topic(Op::kRead)},
                       [](const Ids& ids) {
                         return Request{{kIdleGroup, 0, 0, {{ids.topic, {0}}}}};
                       });
  it.granted = KafkaError::kUnsupportedVersion;
  return it;
}

Samples new_group_samples() {
  return {
      sample<ConsumerHeartbeatResponse>(
          68, Effect::kChanges, {on_group(Op::kRead, kConsumerGroup), on_topic(Op::kDescribe)},
          consumer_join("second")),
      sample<ConsumerDescribeResponse>(
          69, Effect::kReads, {on_group(Op::kDescribe, kConsumerGroup), on_topic(Op::kDescribe)},
          ConsumerDescribeRequest{{kConsumerGroup}}),
      share_sample<ShareFetchResponse, ShareFetchRequest>(78),
      share_sample<ShareAcknowledgeResponse, ShareAcknowledgeRequest>(79),
  };
}

Samples open_samples() {
  return {
      raw_sample(17, Effect::kMayChange, {}, [](Fields it) { it.string("PLAIN"); }),
      sample<ApiVersionsResponse>(18, Effect::kMayChange, {}, ApiVersionsRequest{}),
      raw_sample(36, Effect::kMayChange, {}, [](Fields it) { it.bytes("token").end(); }),
      sample<DescribeClusterResponse>(60, Effect::kReads, {}, DescribeClusterRequest{}),
  };
}

}  // namespace

std::vector<std::byte> Sample::frame(std::int16_t version, const Ids& ids) const {
  Wire wire(WireFormat{});
  RequestHeader header{key, version, 1, "sample"};
  describe(wire, header);
  wire.become(find_member_api(key)->format(version));
  wire.tags();
  write(wire, ids);
  return std::move(wire).take().bytes;
}

KafkaError Sample::outcome(std::int16_t version, std::span<std::byte> response) const {
  Wire wire(response.subspan(kLengthBytes + sizeof(RequestHeader::correlation)),
            find_member_api(key)->format(version));
  if (key != kApiVersionsKey) wire.tags();
  const KafkaError error = read(wire);
  return wire.ok() && wire.rest().empty() ? error : KafkaError::kCorruptMessage;
}

const std::vector<Sample>& all() {
  static const Samples table = [] {
    Samples samples;
    for (const auto part : {record_samples, metadata_samples, topic_samples, group_samples,
                            new_group_samples, producer_samples, transaction_samples,
                            security_samples, controller_samples, open_samples}) {
      for (Sample& it : part())
        samples.push_back(std::move(it));
    }
    return samples;
  }();
  return table;
}

}  // namespace oncelog::tools::broker::samples
