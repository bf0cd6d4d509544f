// AddPartitionsToTxn, from a producer or from the leader of a partition.
#pragma once

#include "tools/broker/coordination/coordination.h"
#include "tools/broker/node/node.h"
#include "tools/broker/protocol/messages/transactions.h"
#include "tools/broker/requests/request.h"

namespace oncelog::tools::broker {

/// A version 1 producer adds its partitions itself. With version 2 their leaders do, including
/// those of __consumer_offsets. `version` is that of the request, and shows who sent it.
void add_partitions(Node& broker, Coordination& coordination,
                    const AddPartitionsToTxnRequest& request, std::int16_t version,
                    const Reply<AddPartitionsToTxnResponse>& reply);
/// For the leader of a partition, which may be this broker.
void add_partitions_for_leader(Node& broker, Coordination& coordination,
                               const AddPartitionsToTxnRequest& request,
                               const Reply<AddPartitionsToTxnResponse>& reply);

}  // namespace oncelog::tools::broker
