// The nested wire layout of the flat messages in quorum.h.
#include "tools/broker/protocol/messages/quorum.h"

#include <functional>

namespace oncelog::tools::broker {
namespace {

constexpr TopicId kMetadataTopicId{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1};

enum class TopicKey : std::uint8_t { kId, kName };

/// An array with the metadata topic and its partition 0. `fields` follow the partition's index.
void describe_metadata_partition(Wire& wire, TopicKey key, bool present,
                                 const std::function<void()>& fields) {
  std::vector<std::int32_t> topics(present ? 1 : 0);
  wire.array(topics, [&](Wire&, std::int32_t) {
    TopicId id = kMetadataTopicId;
    std::string name = "__cluster_metadata";
    if (key == TopicKey::kId) wire.uuid(id);
    if (key == TopicKey::kName) wire.string(name);
    std::vector<std::int32_t> partitions{0};
    wire.array(partitions, [&](Wire&, std::int32_t& index) {
      wire.int32(index);
      fields();
    });
    wire.tags();
  });
}

/// Fields that observers do not use.
void describe_unused(Wire& wire, std::int32_t value) {
  wire.int32(value);
}
void describe_unused_offset(Wire& wire) {
  Offset none = kNoOffset;
  wire.int64(none);
}

void describe_leader(Wire& wire, QuorumLeader& it) {
  wire.int32(it.node);
  wire.int32(it.epoch);
  wire.tags();
}

void describe_snapshot_id(Wire& wire, QuorumSnapshotId& it) {
  wire.int64(it.end);
  wire.int32(it.epoch);
  wire.tags();
}

void describe_fetch_endpoint(Wire& wire, QuorumEndpoint& it) {
  std::optional<std::string> rack;
  wire.int32(it.node);
  wire.string(it.host);
  wire.int32(it.port);
  wire.nullable_string(rack);
  wire.tags();
}

void describe_snapshot_endpoint(Wire& wire, QuorumEndpoint& it) {
  auto port = static_cast<std::uint16_t>(it.port);
  wire.int32(it.node);
  wire.string(it.host);
  wire.uint16(port);
  wire.tags();
  it.port = port;
}

void describe_fetched_partition(Wire& wire, MetadataFetchResponse& it) {
  wire.error(it.partition_error);
  wire.int64(it.high_watermark);
  describe_unused_offset(wire);  // the last stable offset
  wire.int64(it.log_start);
  std::vector<std::int64_t> aborted;
  wire.array(aborted, [](Wire& fields, std::int64_t& producer) {
    fields.int64(producer);
    describe_unused_offset(fields);
    fields.tags();
  });
  describe_unused(wire, -1);  // the preferred read replica
  wire.records(it.records);
  const auto diverging = [&](Wire& fields) {
    fields.int32(it.diverging_epoch);
    fields.int64(it.diverging_end);
    fields.tags();
  };
  wire.tags({{0, it.diverging_end != kNoOffset, diverging},
             {1, it.leader.epoch >= 0, [&](Wire& w) { describe_leader(w, it.leader); }},
             {2, it.snapshot.end >= 0, [&](Wire& w) { describe_snapshot_id(w, it.snapshot); }}});
}

}  // namespace

void describe(Wire& wire, MetadataFetchRequest& it) {
  std::int8_t isolation = 0;
  wire.int32(it.wait_ms_max);
  describe_unused(wire, 0);  // the minimum size
  wire.int32(it.bytes_max);
  wire.int8(isolation);
  describe_unused(wire, 0);   // the session id
  describe_unused(wire, -1);  // the session epoch
  describe_metadata_partition(wire, TopicKey::kId, true, [&] {
    wire.int32(it.current_leader_epoch);
    wire.int64(it.offset);
    wire.int32(it.last_fetched_epoch);
    describe_unused_offset(wire);  // the log start offset
    describe_unused(wire, it.bytes_max);
    wire.tags({{1, wire.version() >= 18, [&](Wire& w) { w.int64(it.high_watermark); }}});
  });
  describe_metadata_partition(wire, TopicKey::kId, false, [] {});  // forgotten partitions
  std::string rack;
  wire.string(rack);
  const auto replica_state = [&](Wire& fields) {
    std::int64_t broker_epoch = -1;
    fields.int32(it.replica);
    fields.int64(broker_epoch);
    fields.tags();
  };
  wire.tags({{0, it.cluster_id.has_value(), [&](Wire& w) { w.nullable_string(it.cluster_id); }},
             {1, it.replica >= 0, replica_state}});
}

void describe(Wire& wire, MetadataFetchResponse& it) {
  describe_throttle(wire);
  wire.error(it.error);
  describe_unused(wire, 0);  // the session id
  describe_metadata_partition(wire, TopicKey::kId, it.error == KafkaError::kNone,
                              [&] { describe_fetched_partition(wire, it); });
  const auto endpoints = [&](Wire& w) { w.array(it.endpoints, describe_fetch_endpoint); };
  wire.tags({{0, !it.endpoints.empty(), endpoints}});
}

void describe(Wire& wire, FetchSnapshotRequest& it) {
  wire.int32(it.replica);
  wire.int32(it.bytes_max);
  describe_metadata_partition(wire, TopicKey::kName, true, [&] {
    wire.int32(it.current_leader_epoch);
    describe_snapshot_id(wire, it.snapshot);
    wire.int64(it.position);
    wire.tags();
  });
  wire.tags({{0, it.cluster_id.has_value(), [&](Wire& w) { w.nullable_string(it.cluster_id); }}});
}

void describe(Wire& wire, FetchSnapshotResponse& it) {
  describe_throttle(wire);
  wire.error(it.error);
  describe_metadata_partition(wire, TopicKey::kName, it.error == KafkaError::kNone, [&] {
    wire.error(it.partition_error);
    describe_snapshot_id(wire, it.snapshot);
    wire.int64(it.size);
    wire.int64(it.position);
    wire.records(it.bytes);
    wire.tags({{0, it.leader.epoch >= 0, [&](Wire& w) { describe_leader(w, it.leader); }}});
  });
  const auto endpoints = [&](Wire& w) { w.array(it.endpoints, describe_snapshot_endpoint); };
  wire.tags({{0, !it.endpoints.empty(), endpoints}});
}

}  // namespace oncelog::tools::broker
