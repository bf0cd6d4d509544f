// Appends to several logs whose caller waits for all of them, so that one group of writes and syncs
// serves them.
#pragma once

#include <memory>
#include <vector>

#include "oncelog/append.h"
#include "oncelog/buffer.h"
#include "oncelog/result.h"

#include "txn/log/log_core.h"

namespace oncelog {

struct LogAppend {
  std::shared_ptr<LogCore> log;  ///< null: answered kNotOpen
  Buffer bytes;
  AppendOptions options;
  bool defer_sync = false;  ///< see AppendOp
};

/// The answers, in the order of the appends. Each is as that of a blocking `Log::append`.
/// REQUIRES: the logs belong to one store.
std::vector<Result<AppendResult>> append_together(std::vector<LogAppend> appends);

}  // namespace oncelog
