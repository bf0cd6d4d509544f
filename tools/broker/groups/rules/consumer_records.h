// Converts between the state of a KIP-848 group and Kafka's records.
//
// FORMAT  docs/internals/file-formats.md#consumer-groups.
#pragma once

#include <vector>

#include "oncelog/group_metadata.h"
#include "oncelog/result.h"

#include "tools/broker/groups/rules/consumer_state.h"

namespace oncelog::tools::broker {

/// The records of the changes that are not yet kept. Writing them twice has the same effect as
/// once. REQUIRES: each member was reassigned by at most one request, so that a release precedes
/// the next owner.
std::vector<GroupRecord> changed_records(const ConsumerState& state);
std::vector<GroupRecord> all_records(const ConsumerState& state);

/// Errors: kDamaged if a value is malformed or has an unknown version.
Result<ConsumerState> load_consumer_state(const std::vector<GroupRecord>& records);

}  // namespace oncelog::tools::broker
