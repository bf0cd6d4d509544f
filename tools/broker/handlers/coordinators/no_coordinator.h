// The responses to requests that this broker cannot coordinate: it does not lead the key's
// partition, is still loading it, or has that partition in an offline data directory.
#pragma once

#include "oncelog/result.h"

#include "tools/broker/coordination/coordination.h"
#include "tools/broker/protocol/messages/group_admin.h"
#include "tools/broker/protocol/messages/group_membership.h"
#include "tools/broker/protocol/messages/group_offsets.h"
#include "tools/broker/protocol/messages/producers.h"
#include "tools/broker/protocol/messages/transactions.h"

namespace oncelog::tools::broker {

/// Coordination::check for a request with one key. Handlers check those with several keys.
template <class Request>
KafkaError check_coordinator(Coordination& coordination, const Request& request) {
  return coordination.check(KeyType::kGroup, request.group);
}
KafkaError check_coordinator(Coordination&, const AddOffsetsToTxnRequest&);
KafkaError check_coordinator(Coordination&, const EndTxnRequest&);
KafkaError check_coordinator(Coordination&, const ListGroupsRequest&);
KafkaError check_coordinator(Coordination&, const ListTransactionsRequest&);

/// Reports `error`, which `check_coordinator` returned, for everything that `request` names.
template <class Request, class Response>
void refuse_without_coordinator(const Request&, Response& response, KafkaError error) {
  response.error = error;
}
void refuse_without_coordinator(const HeartbeatRequest&, HeartbeatResponse&, KafkaError);
void refuse_without_coordinator(const SyncGroupRequest&, SyncGroupResponse&, KafkaError);
void refuse_without_coordinator(const OffsetCommitRequest&, OffsetCommitResponse&, KafkaError);
void refuse_without_coordinator(const TxnOffsetCommitRequest&, TxnOffsetCommitResponse&,
                                KafkaError);

}  // namespace oncelog::tools::broker
