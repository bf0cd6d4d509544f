// Each request stands alone: it has no fetch session, and does not wait for records.
#include "tools/broker/cluster/range_fetcher.h"

#include <algorithm>
#include <string>
#include <utility>

#include "tools/broker/protocol/error_names.h"
#include "tools/broker/protocol/messages/fetch.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// A topic id cannot address a later topic of the same name.
constexpr ApiRange kRangeFetchApi{1, kFetchByTopicIdFrom, 17, 12};

Error range_error(const RangeFetcher::Request& request, KafkaError error) {
  const bool is_denied = error == KafkaError::kTopicAuthorizationFailed;
  return make_error(
      is_denied || error == KafkaError::kOffsetOutOfRange ? ErrorCode::kUnsupported
                                                          : ErrorCode::kBusy,
      text("broker {} returns {} for offset {}{}", request.node, error_name(error), request.offset,
           is_denied ? " (grant this broker's principal Read on the topic)" : ""));
}

Result<RangeFetcher::Batches> batches_of(
    const RangeFetcher::Request& request,
    const Result<Received<FetchPartitionsResponse>>& received) {
  if (!received.ok()) {
    return make_error(
               received.error().code == ErrorCode::kIo ? ErrorCode::kIo : ErrorCode::kUnsupported,
               text("cannot fetch from broker {}: {}", request.node, to_string(received.error())))
        .with_cause_of(received.error());
  }
  const FetchPartitionsResponse& response = received->body;
  if (response.error != KafkaError::kNone) return range_error(request, response.error);
  if (!response.topics.empty() && !response.topics.front().partitions.empty()) {
    const FetchPartitionsResponse::Partition& partition =
        response.topics.front().partitions.front();
    if (partition.error != KafkaError::kNone) return range_error(request, partition.error);
    if (!partition.records.bytes.empty())
      return RangeFetcher::Batches{partition.records.bytes, received->frame};
  }
  return make_error(ErrorCode::kBusy, text("broker {} has no committed batch at offset {}",
                                           request.node, request.offset));
}

}  // namespace

RangeFetcher::RangeFetcher(Loop& loop, const BrokerOptions& options, const ClusterMetadata& image)
    : loop_(loop),
      options_(options.cluster.value_or(ClusterOptions())),
      node_id_(options.node_id),
      io_(options.io),
      image_(image),
      timer_(loop) {
  throttle_.configure(std::to_string(options_.replication.repair_bytes_per_second));
}

std::int64_t RangeFetcher::now_ms() const {
  return io_->clock().monotonic_ns() / 1'000'000;
}

std::vector<std::int32_t> RangeFetcher::sources_of(const TopicPartition& name) const {
  const ClusterPartition* const partition = image_.find_partition(name.topic, name.partition);
  if (partition == nullptr || partition->leader < 0 || partition->leader == node_id_) return {};
  std::vector<std::int32_t> nodes{partition->leader};
  for (const std::int32_t node : partition->isr) {
    if (node != partition->leader && node != node_id_) nodes.push_back(node);
  }
  return nodes;
}

void RangeFetcher::fetch(const Request& request, Done done) {
  timer_.start(throttle_.delay_ms(now_ms()),
               [this, request, done = std::move(done)] { send(request, done); });
}

void RangeFetcher::send(const Request& request, const Done& done) {
  const ClusterBroker* const broker = image_.find_broker(request.node);
  const std::string& listener = options_.inter_broker_listener;
  if (broker == nullptr || !broker->endpoints.contains(listener))
    return done(
        make_error(ErrorCode::kIo, text("broker {} has no listener {}", request.node, listener)));
  const Endpoint endpoint{broker->endpoints.at(listener).host, broker->endpoints.at(listener).port};
  if (!peer_ || peer_->endpoint() != endpoint)
    peer_ = std::make_unique<Peer>(loop_, *options_.network, endpoint);
  FetchPartitionsRequest::Partition wanted;
  wanted.partition = request.partition;
  wanted.offset = request.offset;
  wanted.bytes_max = static_cast<std::int32_t>(
      std::min<std::int64_t>(request.bytes_max, options_.replication.fetch_bytes_max));
  FetchPartitionsRequest message;
  message.topics.push_back({"", {wanted}, request.topic_id});
  peer_->call<FetchPartitionsResponse>(
      kRangeFetchApi, std::move(message), options_.replication.socket_timeout_ms,
      [this, request, done](const Result<Received<FetchPartitionsResponse>>& received) {
        Result<Batches> batches = batches_of(request, received);
        if (batches.ok()) {
          fetched_bytes_ += std::ssize(batches->bytes);
          throttle_.record(std::ssize(batches->bytes), false, now_ms());
        }
        done(std::move(batches));
      });
}

void RangeFetcher::close() {
  timer_.cancel();
  peer_ = nullptr;
}

}  // namespace oncelog::tools::broker
