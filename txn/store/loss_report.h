// Reports the committed records that a log lacks when it is opened.
//
// INVARIANTS  A loss is durably recorded before recovery or a checkpoint removes the evidence.
#pragma once

#include <cstdint>

#include "oncelog/log_options.h"

#include "recovery/plan/recover.h"
#include "txn/store/event_sink.h"

namespace oncelog {

/// Call before the plan is applied. Records the losses that it would hide, and reports all that are
/// not accepted yet, as events and as notes of the plan's report. Returns their number of offsets.
Result<std::int64_t> report_committed_losses(FileSystem& files, RecoveryPlan& plan,
                                             const TopicPartition& name, const LogOptions& options,
                                             const EventSink& events);

}  // namespace oncelog
