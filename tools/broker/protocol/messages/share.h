// ShareFetch and ShareAcknowledge, as far as they are needed to refuse each partition.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/broker/protocol/messages/consumer_group.h"

namespace oncelog::tools::broker {

struct ShareRequest {
  std::string group;
  std::int32_t session_epoch = 0;  ///< 0 opens a session, and -1 closes it
  std::int32_t wait_max_ms = 0;
  std::vector<PartitionsById> topics = {};
};
struct ShareFetchRequest : ShareRequest {};
struct ShareAcknowledgeRequest : ShareRequest {};

/// Reads and drops a field, or writes its default.
template <class Value>
void skip_field(Wire& wire, void (Wire::*field)(Value&)) {
  Value unused{};
  (wire.*field)(unused);
}

inline void describe_share_session(Wire& wire, ShareRequest& it) {
  wire.string_or_null(it.group, 0);
  skip_field(wire, &Wire::nullable_string);  // the member
  wire.int32(it.session_epoch);
}
inline void describe_share_partition(Wire& wire, std::int32_t& partition) {
  wire.int32(partition);
  std::vector<std::int64_t> acknowledged;
  wire.array(acknowledged, [](Wire& fields, std::int64_t& first_offset) {
    fields.int64(first_offset);
    skip_field(fields, &Wire::int64);
    skip_field(fields, &Wire::bytes);
    fields.tags();
  });
  wire.tags();
}
inline void describe_share_topic(Wire& wire, PartitionsById& it) {
  wire.uuid(it.id);
  wire.array(it.partitions, describe_share_partition);
  wire.tags();
}
inline void describe(Wire& wire, ShareFetchRequest& it) {
  describe_share_session(wire, it);
  wire.int32(it.wait_max_ms);
  for (int limit = 0; limit < 4; ++limit)
    skip_field(wire, &Wire::int32);
  if (wire.version() >= 2) {
    skip_field(wire, &Wire::int8);     // the acquire mode
    skip_field(wire, &Wire::boolean);  // whether it renews locks
  }
  wire.array(it.topics, describe_share_topic);
  std::vector<PartitionsById> forgotten;
  wire.array(forgotten);
  wire.tags();
}
inline void describe(Wire& wire, ShareAcknowledgeRequest& it) {
  describe_share_session(wire, it);
  if (wire.version() >= 2) skip_field(wire, &Wire::boolean);
  wire.array(it.topics, describe_share_topic);
  wire.tags();
}

struct ShareResponse {
  struct Partition {
    std::int32_t partition = 0;
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
  };
  KafkaError error = KafkaError::kNone;
  std::vector<ByTopic<Partition>> topics = {};  ///< by id
};
struct ShareFetchResponse : ShareResponse {};
struct ShareAcknowledgeResponse : ShareResponse {};

inline void describe_share_outcome(Wire& wire, ShareResponse::Partition& it, bool is_fetch) {
  wire.int32(it.partition);
  wire.error(it.error);
  wire.nullable_string(it.message);
  if (is_fetch) {
    skip_field(wire, &Wire::error);  // of the acknowledgements
    skip_field(wire, &Wire::nullable_string);
  }
  std::int32_t unknown = -1;  // the leader, and its epoch
  wire.int32(unknown);
  wire.int32(unknown);
  wire.tags();
  if (is_fetch) {
    skip_field(wire, &Wire::records);
    std::vector<std::int64_t> acquired;
    wire.array(acquired);
  }
  wire.tags();
}
inline void describe_share_response(Wire& wire, ShareResponse& it, bool is_fetch) {
  describe_throttle(wire);
  wire.error(it.error);
  skip_field(wire, &Wire::nullable_string);
  if (is_fetch || wire.version() >= 2) skip_field(wire, &Wire::int32);  // the lock timeout
  wire.array(it.topics, [is_fetch](Wire& in_topic, ByTopic<ShareResponse::Partition>& topic) {
    in_topic.uuid(topic.id);
    in_topic.array(topic.partitions, [is_fetch](Wire& fields, ShareResponse::Partition& one) {
      describe_share_outcome(fields, one, is_fetch);
    });
    in_topic.tags();
  });
  std::vector<std::int32_t> endpoints;
  wire.array(endpoints);
  wire.tags();
}
inline void describe(Wire& wire, ShareFetchResponse& it) {
  describe_share_response(wire, it, true);
}
inline void describe(Wire& wire, ShareAcknowledgeResponse& it) {
  describe_share_response(wire, it, false);
}

}  // namespace oncelog::tools::broker
