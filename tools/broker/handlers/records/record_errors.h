// Identifies the records that caused a batch to be rejected (KIP-467).
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "oncelog/log_options.h"
#include "oncelog/types.h"

#include "tools/broker/protocol/messages/produce.h"

namespace oncelog::tools::broker {

/// Returns the first `count_max` records whose key, timestamp or offset a log with `options`
/// rejects. Stops at a record that cannot be decoded.
std::vector<ProduceResponse::RecordError> find_record_errors(std::span<const std::byte> batch,
                                                             const LogOptions& options,
                                                             TimestampMs now_ms,
                                                             std::size_t count_max);

}  // namespace oncelog::tools::broker
