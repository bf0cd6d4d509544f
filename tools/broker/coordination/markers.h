// Transaction markers: appended where this broker leads the partition, and sent to other leaders.
#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include "oncelog/coordinator_cluster.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "tools/broker/coordination/broker_channel.h"
#include "tools/broker/node/node.h"
#include "tools/broker/protocol/messages/producers.h"

namespace oncelog::tools::broker {

/// Appends a marker under the `acks=all` rule. `done` may run inside this call. It never gets an
/// error for which a Java coordinator would skip a partition that still needs the marker.
void append_marker(Node& broker, const TopicPartition& name, const TransactionMarker& marker,
                   std::function<void(KafkaError)> done);

/// One partition of a WriteTxnMarkers request; see BrokerChannel.
struct OutgoingMarker {
  using Response = WriteTxnMarkersResponse;
  static constexpr ApiRange kApi{27, 1, 2, 1};
  static constexpr std::string_view kRefused =
      "WriteTxnMarkers, so transactions stay incomplete while their markers are retried";

  static WriteTxnMarkersRequest request_of(const std::vector<OutgoingMarker>& items);
  static void complete(const std::vector<OutgoingMarker>& items, const Response& response);
  static bool is_unauthorized(const Response& response);
  void fail(const Error& error) const { done(error); }
  ProducerId key() const { return marker.producer.id; }
  bool joins(const OutgoingMarker& other) const;

  TopicPartition partition;
  TransactionMarker marker;
  std::function<void(Status)> done;
};

/// Makes one attempt to deliver a marker to the partition's current leader, with the outcomes of
/// CoordinatorCluster::write_marker.
void deliver_marker(Node& broker, BrokerChannel<OutgoingMarker>& channel, OutgoingMarker item);

}  // namespace oncelog::tools::broker
