// The basic parts of a log, passed together to the constructors of the others.
#pragma once

#include "txn/engine/segment/segment_set.h"
#include "txn/engine/state/background_tasks.h"
#include "txn/engine/state/damage_monitor.h"
#include "txn/engine/state/log_environment.h"
#include "txn/engine/state/log_gate.h"
#include "txn/engine/state/log_lifecycle.h"
#include "txn/engine/state/log_metadata.h"
#include "txn/engine/state/log_tasks.h"

namespace oncelog {

/// All of them outlive the objects that are constructed from the context.
struct LogContext {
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
