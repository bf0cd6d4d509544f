// Compares newly opened tiered logs with their manifests in the bucket. The comparisons run
// concurrently, so an outage of the bucket delays startup once, and not once per log.
#include "txn/tiering/startup_comparison.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "txn/shard/shard_calls.h"
#include "txn/tiering/remote_calls.h"

namespace oncelog {
namespace {

using ComparedLogs = std::vector<std::shared_ptr<LogCore>>;

constexpr std::chrono::milliseconds kComparisonWait{2000};
constexpr std::chrono::milliseconds kUnconfirmedWait{10000};
constexpr std::chrono::milliseconds kComparisonPause{500};

struct ComparisonRound {
  std::mutex mutex;
  std::condition_variable changed;
  std::size_t responses = 0;
  ComparedLogs failed;
};

bool log_awaits_bucket(const std::shared_ptr<LogCore>& log) {
  return log->manifest_copy().awaits_bucket() &&
         log->options().effective_visibility() != Visibility::kEmbedder;
}

/// Makes the log wait for its comparison once any log of the store has proved stale.
void watch_node_staleness(RemoteServices& services, const std::shared_ptr<LogCore>& log) {
  const auto hold = [](LogCore& core, const Done& done) {
    ManifestCopy& copy = core.manifest_copy();
    if (core.is_closed() || copy.standing() != BucketStanding::kUncompared) return done({});
    copy.set_standing(BucketStanding::kUnconfirmed);
    copy.sync()->invalidate();
    copy.save_standing(done);
  };
  const auto hold_soon = [hold, weak = std::weak_ptr(log)] {
    if (const std::shared_ptr<LogCore> core = weak.lock())
      core->route().post([hold, core] { hold(*core, [](const Status&) {}); });
  };
  if (services.staleness().watch(log->name(), hold_soon)) return;
  const ManifestCopy::Ptr copy = log->manifest_copy().get();
  if (copy == nullptr || (copy->serial == 0 && log->view().offsets().written_end == 0))
    return;  // the open may have created it
  // It waits even if the file cannot be written.
  static_cast<void>(wait_for_status(log->route(), [&](const Done& done) { hold(*log, done); }));
}

/// Returns the logs whose requests have failed, or nothing if the bucket has stopped responding.
/// If all have failed, it first waits for `pause`.
std::optional<ComparedLogs> run_comparisons(RemoteServices& services, const ComparedLogs& logs,
                                            std::chrono::milliseconds pause) {
  const auto round = std::make_shared<ComparisonRound>();
  for (const std::shared_ptr<LogCore>& log : logs) {
    const auto compare = [log, round] {
      const Status compared = RemoteCall::compare(log);
      const std::lock_guard lock(round->mutex);
      if (!compared.ok() && compared.error().code == ErrorCode::kRemoteUnavailable) {
        round->failed.push_back(log);
      } else {
        ++round->responses;
      }
      round->changed.notify_one();
    };
    if (!services.io().has_threads()) {
      compare();
    } else if (!services.run(RemoteServices::Pool::kCalls, compare).ok()) {
      return std::nullopt;
    }
  }
  std::unique_lock lock(round->mutex);
  const auto is_done = [&] { return round->responses + round->failed.size() == logs.size(); };
  const auto progress = [&] {
    return std::pair(round->responses, services.counters().get().downloaded_bytes);
  };
  for (std::chrono::milliseconds silence{0};;) {
    const auto before = progress();
    if (round->changed.wait_for(lock, kComparisonPause, is_done)) break;
    silence = progress() == before ? silence + kComparisonPause : std::chrono::milliseconds(0);
    if (silence >=
        (std::ranges::any_of(logs, log_awaits_bucket) ? kUnconfirmedWait : kComparisonWait))
      return std::nullopt;
  }
  if (pause.count() > 0) round->changed.wait_for(lock, pause, [&] { return round->responses > 0; });
  return std::move(round->failed);
}

}  // namespace

void compare_opened_logs(RemoteServices& services,
                         std::span<const Result<std::shared_ptr<LogCore>>> opened,
                         bool are_created) {
  if (services.options().store == nullptr) return;
  ComparedLogs logs;
  for (const Result<std::shared_ptr<LogCore>>& result : opened) {
    if (!result.ok() || !(*result)->manifest_copy().is_tiered()) continue;
    const std::shared_ptr<LogCore>& log = *result;
    if (!are_created && log->options().effective_visibility() != Visibility::kEmbedder)
      watch_node_staleness(services, log);
    if (log_awaits_bucket(log) || !(are_created || services.has_outage())) logs.push_back(log);
  }
  constexpr std::chrono::milliseconds kNone{0};
  const bool can_wait = services.io().has_threads() && !services.has_outage();
  for (std::chrono::milliseconds silence{0}; !logs.empty();) {
    const auto pause = can_wait && silence < kComparisonWait ? kComparisonPause : kNone;
    std::optional<ComparedLogs> failed = run_comparisons(services, logs, pause);
    if (!failed || (failed->size() == logs.size() && pause == kNone)) return services.note_outage();
    silence = failed->size() == logs.size() ? silence + pause : kNone;
    logs = *std::move(failed);
  }
}

}  // namespace oncelog
