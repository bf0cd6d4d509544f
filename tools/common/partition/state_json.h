// Producers, transactions and epochs of a log as JSON, with the names of Kafka's tools.
#pragma once

#include <span>

#include "oncelog/log_state.h"

#include "tools/common/json.h"

namespace oncelog::tools {

/// A producer as `state` and `dump` show it: its last batch, and all cached ones in "batches".
Json producer_json(const ProducerInfo& producer);

Json leader_epochs_json(std::span<const LeaderEpochInfo> epochs);
Json open_txns_json(std::span<const OpenTxnInfo> txns);
Json aborted_txns_json(std::span<const AbortedTxnInfo> txns);

/// The object that scripts and `oncelog state --json` print.
Json state_json(const LogState& state);

}  // namespace oncelog::tools
