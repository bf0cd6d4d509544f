// Metadata, CreateTopics, ListOffsets and DeleteTopics.
#include "tools/bench/workloads/broker_topic.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "tools/broker/protocol/error_names.h"
#include "tools/broker/protocol/messages/metadata.h"
#include "tools/broker/protocol/messages/offsets.h"
#include "tools/broker/protocol/messages/topics.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

constexpr BenchApi kListOffsetsApi{2, 1, 2, 7};
constexpr BenchApi kMetadataApi{3, 4, 4, 9};  // an older version could create the topic
constexpr BenchApi kCreateTopicsApi{19, 2, 4, 5};
constexpr BenchApi kDeleteTopicsApi{20, 1, 3, 4};

/// Kafka returns these for a moment after it has created a topic.
bool lacks_leader(broker::KafkaError error) {
  return error == broker::KafkaError::kUnknownTopicOrPartition ||
         error == broker::KafkaError::kLeaderNotAvailable ||
         error == broker::KafkaError::kNotLeaderOrFollower;
}

}  // namespace

Status BrokerTopic::check(std::string_view action, broker::KafkaError error) const {
  if (error == broker::KafkaError::kNone) return {};
  const char* const hint =
      error == broker::KafkaError::kNotLeaderOrFollower
          ? "; it must lead every partition, so measure a cluster with `bench e2e --broker`"
          : "";
  return make_error(ErrorCode::kIo, text("cannot {} topic {}: the broker returned {}{}", action,
                                         name, broker::error_name(error), hint));
}

Status BrokerTopic::incomplete(std::string_view action) const {
  return make_error(ErrorCode::kIo,
                    text("cannot {} topic {}: the broker's response omits it", action, name));
}

Result<std::optional<std::int64_t>> BrokerTopic::count_partitions(broker::Client& client) const {
  const broker::MetadataRequest request{std::vector{name}, false};
  ONCELOG_TRY_ASSIGN(const auto response,
                     versions.call<broker::MetadataResponse>(client, kMetadataApi, request));
  if (response.topics.size() != 1) return incomplete("describe").error();
  const broker::MetadataResponse::Topic& topic = response.topics.front();
  if (topic.error == broker::KafkaError::kUnknownTopicOrPartition)
    return std::optional<std::int64_t>();
  ONCELOG_TRY(check("describe", topic.error));
  return std::optional<std::int64_t>(std::ssize(topic.partitions));
}

Status BrokerTopic::check_can_be_temporary() const {
  for (const BenchApi& api : {kCreateTopicsApi, kDeleteTopicsApi}) {
    const Result<std::int16_t> version = versions.choose(api);
    if (version.ok()) continue;
    return make_error(version.error().code,
                      version.error().message + "; name an existing topic with --topic");
  }
  return {};
}

Status BrokerTopic::create(broker::Client& client, const AppendWork& work) const {
  broker::CreateTopicsRequest request;
  request.topics = {{name, static_cast<std::int32_t>(work.partitions), 1, {}, {}}};
  constexpr std::int64_t kRecordOverheadBytesMax = 128;  // with the batch header
  const std::int64_t bytes = work.batch_bytes() + work.records * kRecordOverheadBytesMax;
  if (bytes > LogOptions().message_bytes_max)
    request.topics.front().configs.push_back({"max.message.bytes", std::to_string(bytes)});
  ONCELOG_TRY_ASSIGN(const auto response, versions.call<broker::CreateTopicsResponse>(
                                              client, kCreateTopicsApi, request));
  return response.topics.size() == 1 ? check("create", response.topics.front().error)
                                     : incomplete("create");
}

Result<std::vector<Offset>> BrokerTopic::list_offsets(broker::Client& client,
                                                      std::int64_t partitions, TimestampMs which,
                                                      std::int64_t wait_ms) const {
  constexpr std::string_view kAction = "list the offsets of";
  constexpr std::int64_t kRetryMs = 50;
  std::vector<Offset> offsets;
  while (std::ssize(offsets) < partitions) {
    broker::ListOffsetsRequest request;
    request.topics = {{name, {{static_cast<std::int32_t>(offsets.size()), kNoLeaderEpoch, which}}}};
    ONCELOG_TRY_ASSIGN(const auto response, versions.call<broker::ListOffsetsResponse>(
                                                client, kListOffsetsApi, request));
    const Status listed = check_partition(kAction, response);
    if (listed.ok()) {
      offsets.push_back(response.topics[0].partitions[0].offset);
      continue;
    }
    const auto is_starting = [](const auto& topic) {
      return !topic.partitions.empty() && lacks_leader(topic.partitions.front().error);
    };
    if (wait_ms <= 0 || std::ranges::none_of(response.topics, is_starting)) return listed.error();
    std::this_thread::sleep_for(std::chrono::milliseconds(kRetryMs));
    wait_ms -= kRetryMs;
  }
  return offsets;
}

Result<std::vector<PartitionRange>> BrokerTopic::list_ranges(broker::Client& client,
                                                             std::int64_t partitions,
                                                             std::int64_t wait_ms) const {
  constexpr TimestampMs kEarliest = -2;
  constexpr TimestampMs kLatest = -1;
  ONCELOG_TRY_ASSIGN(const auto begins, list_offsets(client, partitions, kEarliest, wait_ms));
  ONCELOG_TRY_ASSIGN(const auto ends, list_offsets(client, partitions, kLatest, wait_ms));
  std::vector<PartitionRange> ranges;
  ranges.reserve(begins.size());
  for (std::size_t i = 0; i < begins.size(); ++i)
    ranges.push_back({static_cast<std::int32_t>(i), begins[i], ends[i]});
  return ranges;
}

Status BrokerTopic::remove(broker::Client& client) const {
  ONCELOG_TRY_ASSIGN(const std::int16_t version, versions.choose(kDeleteTopicsApi));
  const broker::DeleteTopicsRequest request{{name}, 30'000};
  ONCELOG_TRY_ASSIGN(const auto response, client.call<broker::DeleteTopicsResponse>(
                                              kDeleteTopicsApi.key, version, request));
  return response.topics.size() == 1 ? check("delete", response.topics.front().error)
                                     : incomplete("delete");
}

}  // namespace oncelog::tools::bench
