// The basic parts of a log, passed together to the constructors of the others.
#pragma once

#include "txn/log/segment/segment_set.h"
#include "txn/log/state/background_tasks.h"
#include "txn/log/state/damage_monitor.h"
#include "txn/log/state/hot_state.h"
#include "txn/log/state/log_environment.h"
#include "txn/log/state/log_gate.h"
#include "txn/log/state/log_lifecycle.h"
#include "txn/log/state/log_metadata.h"
#include "txn/log/state/log_tasks.h"

namespace oncelog {

/// All of them outlive the objects that are constructed from the context.
struct LogContext {
  const HotState& hot;
  LogEnvironment& env;
  LogMetadata& metadata;
  LogLifecycle& lifecycle;
  LogTasks& tasks;
  SegmentSet& segments;
  LogGate& gate;
  DamageMonitor& damage;
  BackgroundTasks& background;
};

}  // namespace oncelog
