// Appends to several logs and waits for all results, so that the appends share writes and syncs.
#pragma once

#include <memory>
#include <vector>

#include "oncelog/append.h"
#include "oncelog/buffer.h"
#include "oncelog/result.h"

#include "txn/log/log_core.h"

namespace oncelog {

struct LogAppend {
  std::shared_ptr<LogCore> log;  ///< if null, the result is kNotOpen
  Buffer bytes;
  AppendOptions options;
  bool defer_sync = false;  ///< see AppendOp
  BatchLimit limit = BatchLimit::kOfLog;
  bool checks_timestamps = true;
};

/// Returns one result per append, in order, each as a blocking `Log::append` would.
/// REQUIRES: the logs belong to one store.
std::vector<Result<AppendResult>> append_together(std::vector<LogAppend> appends);

}  // namespace oncelog
