// The first step of an append: checks its batches under the log's options.
//
// THREADS  any.
#pragma once

#include <cstdint>

#include "oncelog/io.h"
#include "oncelog/result.h"

#include "storage/format/batch_validator.h"
#include "txn/log/append/append_op.h"
#include "txn/log/state/hot_state.h"

namespace oncelog {

/// The log's rules, adjusted to the origin and options of `op`.
ValidationRules validation_rules_for(const AppendOp& op, const HotState& log, Clock& clock);

/// Checks the `bytes` of `op` and sets its `input`, or else sets `needs_validation` to leave that
/// to a worker.
Status validate_or_defer(AppendOp& op, const ValidationRules& rules);

/// Whether a client's `bytes` are clearly not a batch. Ask before the validation, which drops some.
bool has_plain_bytes(const AppendOp& op);
/// Adds the call that takes such bytes to the message of the validation's error.
Error plain_bytes_error(Error error);

/// Checks a client's append to an internal topic at once. `partitions` is 0 if it is unknown.
Status validate_internal(AppendOp& op, const ValidationRules& rules, const TopicPartition& name,
                         std::int32_t partitions);

}  // namespace oncelog
