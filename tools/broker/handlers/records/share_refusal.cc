// Refuses share consumers visibly. Kafka's client reports UNSUPPORTED_VERSION for a partition, but
// silently retries a missing API or an error of the whole response.
#include <algorithm>

#include "tools/broker/handlers/records/handlers.h"
#include "tools/broker/handlers/records/services.h"

namespace oncelog::tools::broker {

namespace {

ShareResponse::Partition refuse_share_partition(RecordServices& broker,
                                                const RequestContext& context, const TopicId& id,
                                                std::int32_t number) {
  constexpr const char* kReason =
      "oncelog does not serve share consumers; make a Java broker the partition's leader";
  const auto name = broker.image().topic_names.find(id);
  if (name == broker.image().topic_names.end()) return {number, KafkaError::kUnknownTopicId};
  if (!broker.access(context).allows_topic(AclOperation::kRead, name->second))
    return {number, KafkaError::kTopicAuthorizationFailed};
  const ClusterPartition* const state = broker.image().find_partition(name->second, number);
  if (state == nullptr) return {number, KafkaError::kUnknownTopicOrPartition};
  if (state->leader != broker.options().node_id) return {number, KafkaError::kNotLeaderOrFollower};
  broker.rejections().report(broker.loop().now_ms(), context, {name->second, number},
                             KafkaError::kUnsupportedVersion, kReason, "share_consumer_refused");
  return {number, KafkaError::kUnsupportedVersion, kReason};
}

ShareResponse refuse_share_request(RecordServices& broker, const RequestContext& context,
                                   const ShareRequest& request) {
  ShareResponse response;
  for (const PartitionsById& topic : request.topics) {
    response.topics.push_back({{}, {}, topic.id});
    for (const std::int32_t number : topic.partitions)
      response.topics.back().partitions.push_back(
          refuse_share_partition(broker, context, topic.id, number));
  }
  return response;
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): handlers share one signature.
void share_fetch(RecordServices& broker, const RequestContext& context, ShareFetchRequest request,
                 Reply<ShareFetchResponse> reply) {
  // Later requests of a session omit the partitions, so the client must open a new one.
  if (request.session_epoch > 0) return reply({{KafkaError::kShareSessionNotFound}});
  constexpr std::int32_t kPauseMsMax = 500;  // the client retries at once
  broker.loop().after(
      std::clamp(request.wait_max_ms, 0, kPauseMsMax),
      [reply, response = refuse_share_request(broker, context, request)] { reply({response}); });
}

void share_acknowledge(RecordServices& broker, const RequestContext& context,
                       ShareAcknowledgeRequest request, Reply<ShareAcknowledgeResponse> reply) {
  reply({refuse_share_request(broker, context, request)});
}
// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
