// The coordinators of a single node, which has every partition of the internal topics.
#pragma once

#include <memory>

#include "oncelog/result.h"
#include "oncelog/store.h"

#include "tools/broker/coordination/coordination.h"
#include "tools/broker/node/node.h"

namespace oncelog::tools::broker {

class TopicChanges;

/// Opens both coordinators on the loaded topics of `broker`, which outlives the result. If an
/// internal topic is in an offline data directory, every key gets COORDINATOR_NOT_AVAILABLE.
/// Blocks. Errors: those of OffsetStore::open, Groups::open and TransactionCoordinator::open.
Result<std::unique_ptr<Coordination>> open_local_coordination(Node& broker,
                                                              const std::shared_ptr<Store>& store,
                                                              TopicChanges& changes);

}  // namespace oncelog::tools::broker
