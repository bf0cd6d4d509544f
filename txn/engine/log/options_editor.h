// Changes some options of an open log without overwriting a concurrent change of others.
#pragma once

#include <functional>

#include "oncelog/log.h"

namespace oncelog {

/// Computes a log's options from its current ones. Runs on its shard, after all earlier changes.
using OptionsChange = std::function<Result<LogOptions>(const LogOptions&)>;

/// Implements `Log::configure`, and its C form, which also sets options that have no stored name.
struct OptionsEditor {
  static Status change(Log& log, const OptionsChange& compute);
  static void change(Log& log, const OptionsChange& compute, std::function<void(Status)> done);
};

}  // namespace oncelog
