// The logs are compared concurrently, and an outage costs all of them one wait.
#include "txn/engine/tiering/startup_comparison.h"

#include <chrono>
#include <condition_variable>
#include <mutex>

#include "txn/engine/tiering/remote_calls.h"

namespace oncelog {
namespace {

constexpr std::chrono::milliseconds kComparisonWait{2000};
constexpr std::chrono::milliseconds kUnconfirmedWait{10000};
constexpr std::chrono::milliseconds kComparisonWaitPerLog{5};

struct ComparisonProgress {
  std::mutex mutex;
  std::condition_variable finished;
  int count = 0;  // of those that have finished
};

void compare_opened_log(RemoteServices& services, const std::shared_ptr<LogCore>& log) {
  if (services.has_outage() && !log->manifest_copy().awaits_bucket()) return;
  const Status compared = RemoteCall::compare(log);
  if (!compared.ok() && compared.error().code == ErrorCode::kRemoteUnavailable)
    services.note_outage();
}

}  // namespace

void compare_opened_logs(RemoteServices& services,
                         std::span<const Result<std::shared_ptr<LogCore>>> opened,
                         bool are_created) {
  if (services.options().store == nullptr) return;
  const auto progress = std::make_shared<ComparisonProgress>();
  std::chrono::milliseconds wait = kComparisonWait;
  int started = 0;
  for (const Result<std::shared_ptr<LogCore>>& result : opened) {
    if (!result.ok() || !(*result)->manifest_copy().is_tiered()) continue;
    const std::shared_ptr<LogCore>& log = *result;
    if (log->options().effective_visibility() == Visibility::kEmbedder) continue;
    if (log->manifest_copy().awaits_bucket()) {
      wait = kUnconfirmedWait;
    } else if (are_created || services.has_outage()) {
      continue;
    }
    if (!services.io().has_threads()) {
      compare_opened_log(services, log);
      continue;
    }
    const auto compare = [&services, log, progress] {
      compare_opened_log(services, log);
      const std::lock_guard lock(progress->mutex);
      ++progress->count;
      progress->finished.notify_one();
    };
    if (services.run(RemoteServices::Pool::kCalls, compare).ok()) ++started;
  }
  std::unique_lock lock(progress->mutex);
  if (!progress->finished.wait_for(lock, wait + started * kComparisonWaitPerLog,
                                   [&] { return progress->count == started; }))
    services.note_outage();
}

}  // namespace oncelog
