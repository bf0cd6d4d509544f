// Changes some options of an open log without overwriting a concurrent change of others.
#pragma once

#include <functional>

#include "oncelog/log.h"

#include "txn/log/settings/settings_rules.h"

namespace oncelog {

/// Implements `Log::configure`, and its C form, which also sets options that have no stored name.
/// A change is computed on the log's shard, after all earlier ones.
struct OptionsEditor {
  static LogSettings settings(const Log& log);
  static Status change(Log& log, const SettingsChange& wanted);
  static void change(Log& log, const SettingsChange& wanted, std::function<void(Status)> done);
};

}  // namespace oncelog
