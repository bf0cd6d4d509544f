// The backoff and the events of each periodic task.
#include "txn/log/state/background_tasks.h"

#include <algorithm>
#include <array>
#include <string>

#include "storage/io/shortage.h"
#include "txn/log/state/log_timer.h"

namespace oncelog {
namespace {

struct BackgroundPolicy {
  std::string_view label;
  std::string_view action;
  RetryDelays delays;
  bool frees_space = false;
};

constexpr std::array<BackgroundPolicy, kBackgroundTaskCount> kBackgroundPolicies{{
    {"retention", "apply retention", {100, 30'000}, true},
    {"deletion", "delete segments", {100, 30'000}, true},
    {"removal", "remove deleted files", {100, 30'000}, true},
    {"compaction", "compact the log", {5'000, 300'000}},  // an attempt can write a whole segment
    {"indexes", "save indexes", {1'000, 30'000}},
    {"checkpoint", "save the sidecar", {1'000, 30'000}},
    {"settings", "store the settings", {1'000, 5'000}},
    {"epochs", "save the leader epochs", {1'000, 30'000}},
}};

std::size_t background_index(BackgroundTask task) {
  return static_cast<std::size_t>(task);
}

/// Another operation, or a change of cleanup.policy, has ended the task.
bool is_task_interruption(const Error& error) {
  return error.sys_errno == 0 &&
         (error.code == ErrorCode::kBusy || error.code == ErrorCode::kNotOpen ||
          error.code == ErrorCode::kPolicyViolation);
}

}  // namespace

std::int64_t BackgroundTasks::earliest_start_ns(BackgroundTask task) const {
  if (running_.test(background_index(task))) return kNoDeadline;
  const auto streak = streaks_.find(task);
  if (streak == streaks_.end()) return kNextTick;
  const bool is_urgent = kBackgroundPolicies.at(background_index(task)).frees_space &&
                         env_.data_dir->reserve().is_full();
  return is_urgent ? kNextTick : streak->second.retry_ns();
}

bool BackgroundTasks::may_start(BackgroundTask task) const {
  return earliest_start_ns(task) <= env_.clock->monotonic_ns();
}

bool BackgroundTasks::start(BackgroundTask task, const Work& work) {
  if (!may_start(task)) return false;
  running_.set(background_index(task));
  work([this, task, self = tasks_.keep_alive()](const Status& result) {
    running_.reset(background_index(task));
    record(task, result);
  });
  return true;
}

std::int64_t BackgroundTasks::start_if(bool is_needed, BackgroundTask task, const Work& work) {
  if (running_.test(background_index(task))) return kNextTick;
  if (is_needed) return start(task, work) ? kNextTick : earliest_start_ns(task);
  streaks_.erase(task);
  return kNoDeadline;
}

void BackgroundTasks::record(BackgroundTask task, const Status& result) {
  if (result.ok()) {
    streaks_.erase(task);
    return;
  }
  const Error& error = result.error();
  if (is_task_interruption(error) || !lifecycle_.check_writable().ok()) return;
  const bool is_reported = std::ranges::any_of(
      streaks_, [&](const auto& streak) { return streak.second.knows_cause(error); });
  const BackgroundPolicy& policy = kBackgroundPolicies.at(background_index(task));
  streaks_[task].add(error, env_.clock->monotonic_ns(), policy.delays);
  if (is_reported) return;
  const bool lacks_resources = is_shortage(error) || error.code == ErrorCode::kDiskFull;
  env_.notify(lacks_resources ? StoreEvent::Kind::kWarning : StoreEvent::Kind::kFailed,
              metadata_.name(),
              "cannot " + std::string(policy.action) + ", and will retry: " + to_string(error));
}

std::map<std::string_view, std::int64_t> BackgroundTasks::failures() const {
  std::map<std::string_view, std::int64_t> counts;
  for (const auto& [task, streak] : streaks_)
    counts.emplace(kBackgroundPolicies.at(background_index(task)).label, streak.count());
  return counts;
}

}  // namespace oncelog
