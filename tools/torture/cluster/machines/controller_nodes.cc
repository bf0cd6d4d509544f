// Decodes the requests of one connection in order, and serves the metadata log.
#include "tools/torture/cluster/machines/controller_nodes.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "tools/broker/protocol/messages/api_versions.h"
#include "tools/broker/protocol/messages/envelope.h"
#include "tools/broker/protocol/messages/quorum.h"
#include "tools/torture/cluster/controller/model_requests.h"
#include "tools/torture/cluster/machines/frames.h"

namespace oncelog::tools::broker::simulation {
namespace {

/// Small, so that brokers need several fetches and snapshots come in pieces.
constexpr std::size_t kMetadataBytesMax = 1500;

ApiVersionsResponse controller_versions() {
  ApiVersionsResponse response;
  response.apis = {{kApiVersionsKey, 0, 4}, {api::kCreateTopics, 2, 7}};
  for (const ApiRange& range : {kMetadataFetchApi, kAlterPartitionApi, kEnvelopeApi,
                                kFetchSnapshotApi, kBrokerRegistrationApi, kBrokerHeartbeatApi,
                                kAllocateProducerIdsApi, kAssignReplicasToDirsApi})
    response.apis.push_back({range.key, range.lowest, range.highest});
  return response;
}

/// Only CreateTopics can be forwarded.
EnvelopeResponse open_envelope(ControllerModel& model, const EnvelopeRequest& envelope) {
  const auto inner = std::as_bytes(std::span(envelope.request));
  std::vector<std::byte> frame(kLengthBytes + inner.size());
  std::ranges::copy(inner, frame.data() + kLengthBytes);
  RequestHeader header;
  const auto request = decode_frame<CreateTopicsRequest>(describe_request_start, header, frame);
  if (!request || header.api != api::kCreateTopics) return {"", KafkaError::kInvalidRequest};
  frame = encode_frame(describe_response_start, header, model_create_topics(model, *request));
  const auto response = std::span(frame).subspan(kLengthBytes);
  return {{reinterpret_cast<const char*>(response.data()), response.size()}};
}

}  // namespace

class ControllerNodes::End final : public ServerEnd {
 public:
  End(ControllerNodes& nodes, NodeId node, SimNetwork::Respond respond)
      : nodes_(nodes), node_(node), respond_(std::move(respond)), long_poll_(nodes.loop_) {
    nodes_.ends_.push_back(this);
  }
  End(const End&) = delete;
  End& operator=(const End&) = delete;
  ~End() override { std::erase(nodes_.ends_, this); }

  void deliver(std::vector<std::byte> frame) override {
    requests_.push_back(std::move(frame));
    if (requests_.size() == 1) serve_requests(true);
  }
  void end_long_poll() {
    if (long_poll_.is_pending()) long_poll_.start(0, [this] { serve_requests(false); });
  }

 private:
  bool is_active() const { return node_ == nodes_.active_; }

  void serve_requests(bool may_wait) {
    for (; !requests_.empty(); may_wait = true) {
      serve_first(may_wait);
      if (long_poll_.is_pending()) return;
      requests_.pop_front();
    }
  }

  void serve_first(bool may_wait) {
    RequestHeader header;
    Wire wire(requests_.front(), {});
    describe_request_start(wire, header);
    BrokerSessions& sessions = nodes_.sessions_;
    switch (header.api) {
      case kApiVersionsKey:
        return respond_(encode_frame(describe_response_start, header, controller_versions()));
      case kMetadataFetchApi.key:
        return serve<MetadataFetchRequest>([&](const auto& it) { return fetch(it, may_wait); });
      case kFetchSnapshotApi.key:
        return serve<FetchSnapshotRequest>([&](const auto& it) { return fetch_snapshot(it); });
      case kBrokerRegistrationApi.key:
        return serve_if_active<BrokerRegistrationRequest>(
            [&](const ControllerModel&, const auto& it) { return sessions.register_broker(it); });
      case kBrokerHeartbeatApi.key:
        return serve_if_active<BrokerHeartbeatRequest>(
            [&](const ControllerModel&, const auto& it) { return sessions.heartbeat(it); });
      case kAlterPartitionApi.key:
        return serve_if_active<AlterPartitionRequest>(model_alter_partition);
      case kAssignReplicasToDirsApi.key:
        return serve_if_active<AssignReplicasToDirsRequest>(model_assign_directories);
      case kAllocateProducerIdsApi.key:
        return serve_if_active<AllocateProducerIdsRequest>(model_allocate_ids);
      case api::kCreateTopics:
        return serve<CreateTopicsRequest>([&](const auto& it) { return create_topics(it); });
      case kEnvelopeApi.key:
        return serve_if_active<EnvelopeRequest>(open_envelope);
      default:
        return reject(header);
    }
  }

  void reject(const RequestHeader& header) {
    nodes_.malformed_(text("the controller cannot read a request with API key {}, version {}",
                           header.api, header.version));
    respond_({});
  }

  template <class Request, class Handler>
  void serve(const Handler& handler) {
    RequestHeader header;
    const auto request = decode_frame<Request>(describe_request_start, header, requests_.front());
    if (!request) return reject(header);
    auto response = handler(*request);
    if (!long_poll_.is_pending())
      respond_(encode_frame(describe_response_start, header, std::move(response)));
  }

  template <class Request, class Handler>
  void serve_if_active(const Handler& handler) {
    serve<Request>([&](const Request& request) {
      if (is_active()) return handler(nodes_.model_, request);
      decltype(handler(nodes_.model_, request)) refusal;
      refusal.error = KafkaError::kNotController;
      return refusal;
    });
  }

  CreateTopicsResponse create_topics(const CreateTopicsRequest& request) {
    if (is_active()) return model_create_topics(nodes_.model_, request);
    CreateTopicsResponse refusal;
    for (const CreateTopicsRequest::Topic& topic : request.topics)
      refusal.topics.push_back({topic.name, KafkaError::kNotController, {}});
    return refusal;
  }

  /// Fills in the leader, and the errors that Fetch and FetchSnapshot share.
  template <class Request, class Response>
  bool admit(const Request& request, Response& response) const {
    const LeaderEpoch epoch = nodes_.model_.log().epoch();
    const Endpoint leader = endpoint_of(nodes_.active_);
    response.leader = {nodes_.active_, epoch};
    if (nodes_.active_ != kNoNode)
      response.endpoints = {{nodes_.active_, leader.host, leader.port}};
    if (request.cluster_id && *request.cluster_id != kSimClusterId) {
      response.error = KafkaError::kInconsistentClusterId;
    } else if (request.current_leader_epoch != epoch) {
      response.partition_error = request.current_leader_epoch < epoch
                                     ? KafkaError::kFencedLeaderEpoch
                                     : KafkaError::kUnknownLeaderEpoch;
    } else if (!is_active()) {
      response.partition_error = KafkaError::kNotLeaderOrFollower;
    }
    return response.error == KafkaError::kNone && response.partition_error == KafkaError::kNone;
  }

  MetadataFetchResponse fetch(const MetadataFetchRequest& request, bool may_wait) {
    const ModelLog& log = nodes_.model_.log();
    MetadataFetchResponse response;
    if (!admit(request, response)) return response;
    response.high_watermark = log.end_offset();
    response.log_start = log.start_offset();
    if (request.offset < log.start_offset()) {
      response.snapshot = {log.snapshot().end_offset, log.snapshot().epoch};
    } else if (request.offset < log.end_offset()) {
      response.records.copied = log.read(request.offset, kMetadataBytesMax);
    } else if (may_wait && request.high_watermark >= log.end_offset()) {
      long_poll_.start(request.wait_ms_max, [this] { serve_requests(false); });
    }
    return response;
  }

  FetchSnapshotResponse fetch_snapshot(const FetchSnapshotRequest& request) {
    const ModelLog::Snapshot& snapshot = nodes_.model_.log().snapshot();
    FetchSnapshotResponse response{.snapshot = request.snapshot, .position = request.position};
    if (!admit(request, response)) return response;
    response.size = std::ssize(snapshot.bytes);
    if (request.snapshot != QuorumSnapshotId{snapshot.end_offset, snapshot.epoch}) {
      response.partition_error = KafkaError::kSnapshotNotFound;
    } else if (request.position < 0 || request.position >= response.size) {
      response.partition_error = KafkaError::kPositionOutOfRange;
    } else {
      const std::int64_t end =
          std::min(request.position + std::int64_t{kMetadataBytesMax}, response.size);
      response.bytes.copied.assign(snapshot.bytes.begin() + request.position,
                                   snapshot.bytes.begin() + end);
      if (end == response.size) ++nodes_.snapshots_sent_;
    }
    return response;
  }

  ControllerNodes& nodes_;
  const NodeId node_;
  const SimNetwork::Respond respond_;
  std::deque<std::vector<std::byte>> requests_;  // the first one is being served
  ScopedTimer long_poll_;
};

ControllerNodes::ControllerNodes(ControllerModel& model, SimNetwork& network, Loop& loop,
                                 std::int32_t count,
                                 std::function<void(const std::string&)> malformed)
    : model_(model),
      network_(network),
      loop_(loop),
      count_(count),
      malformed_(std::move(malformed)),
      sessions_(model, loop),
      election_(loop) {
  for (const ControllerAddress& address : addresses()) {
    network_.listen(address.node, [this, node = address.node](SimNetwork::Respond respond) {
      return std::make_unique<End>(*this, node, std::move(respond));
    });
  }
  model_.on_commit([this](const std::vector<TopicPartition>&) { wake_fetches(); });
  activate();
}

ControllerNodes::~ControllerNodes() {
  for (const ControllerAddress& address : addresses())
    network_.stop_listening(address.node, false);
}

std::vector<ControllerAddress> ControllerNodes::addresses() const {
  std::vector<ControllerAddress> all;
  for (NodeId node = kFirstControllerNode; node < kFirstControllerNode + count_; ++node)
    all.push_back({node, endpoint_of(node)});
  return all;
}

void ControllerNodes::fail_over(std::int64_t election_ms) {
  active_ = kNoNode;
  sessions_.resign();
  wake_fetches();
  election_.start(election_ms, [this] { activate(); });
}

void ControllerNodes::activate() {
  active_ = kFirstControllerNode + model_.log().epoch() % count_;
  model_.trace().line("controller: node {} is active", active_);
  sessions_.take_over();
  model_.begin_epoch(active_);
}

void ControllerNodes::wake_fetches() {
  for (End* const end : ends_)
    end->end_long_poll();
}

}  // namespace oncelog::tools::broker::simulation
