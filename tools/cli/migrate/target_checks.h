// The checks of topics that precede any write to the target cluster.
//
// Each adds its refusals to `findings`, and fails only if it cannot be completed.
#pragma once

#include "tools/cli/migrate/target_clients.h"
#include "tools/cli/migrate/target_plan.h"

namespace oncelog::tools::migrate {

/// Refuses a topic that would reject, change or delete records. Sets its compression.
Status check_limits(PlannedTopic& topic, const ClusterLimits& limits, const TargetOptions& options,
                    TimestampMs now, Findings& findings);
/// The requests of an interrupted run without transactions are not fenced, and may still be
/// appended or replicated. Waits for all partitions together.
Status wait_until_settled(const TargetClients& clients, const TargetPlan& plan);
/// Refuses an existing topic unless it holds exactly what its progress says. Without transactions,
/// the progress is first advanced over the source's next records.
Status check_contents(const TargetClients& clients, PlannedTopic& topic, Findings& findings);
/// Refuses a topic that the cluster would not let the migration create, configure or read.
Status check_permissions(const Client& admin, TargetGroups& groups, const PlannedTopic& topic,
                         const TargetOptions& options, TimestampMs now, Findings& findings);
/// Refuses new topics whose names Kafka considers equal, which it reports only for the second.
void check_names(const TargetPlan& plan, Findings& findings);

}  // namespace oncelog::tools::migrate
