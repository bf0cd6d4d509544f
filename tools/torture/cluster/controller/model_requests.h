// The controller model's handlers of requests that change topics and partitions.
#pragma once

#include "tools/broker/protocol/messages/controller.h"
#include "tools/broker/protocol/messages/topics.h"
#include "tools/torture/cluster/controller/controller_model.h"

namespace oncelog::tools::broker::simulation {

AlterPartitionResponse model_alter_partition(ControllerModel& model,
                                             const AlterPartitionRequest& request);
AssignReplicasToDirsResponse model_assign_directories(ControllerModel& model,
                                                      const AssignReplicasToDirsRequest& request);
AllocateProducerIdsResponse model_allocate_ids(ControllerModel& model,
                                               const AllocateProducerIdsRequest& request);
/// Places replicas round-robin. Defaults are one partition and one replica.
CreateTopicsResponse model_create_topics(ControllerModel& model,
                                         const CreateTopicsRequest& request);

}  // namespace oncelog::tools::broker::simulation
