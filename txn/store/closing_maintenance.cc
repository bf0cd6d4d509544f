// Uploads and retention of all logs at once, and then compaction of one log at a time.
#include "txn/store/closing_maintenance.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "txn/log/visit_logs.h"
#include "txn/shard/shard_calls.h"
#include "txn/tiering/remote_calls.h"
#include "txn/tiering/retention_check.h"
#include "txn/tiering/tier_state.h"

namespace oncelog {
namespace {

class ClosingMaintenance {
 public:
  using Logs = std::vector<std::shared_ptr<LogCore>>;

  ClosingMaintenance(const StoreOptions& options, Shard& control, std::int64_t budget_ms)
      : options_(options),
        control_(control),
        deadline_ns_(now_ns() + std::min(budget_ms, kMsMax) * kMillisecondNs) {}

  Status upload_due(const Logs& logs) const;
  void confirm_expired(const Logs& logs) const;
  Status free_space(const Logs& logs) const;
  Status compact_due(const Logs& logs) const;

 private:
  /// Runs on the log's shard, and calls its second argument on any shard.
  using Work = std::function<void(LogCore&, const std::function<void()>&)>;

  static constexpr std::int64_t kMillisecondNs = 1'000'000;
  static constexpr std::int64_t kMsMax = INT32_MAX;  // so that the deadline cannot overflow

  std::int64_t now_ns() const { return control_.io().clock().monotonic_ns(); }
  Status run_on_each(const Logs& logs, const Work& work) const;
  Status wait(std::int64_t wait_ns) const;
  Status compact(LogCore& log, bool is_outgrown) const;

  const StoreOptions& options_;
  Shard& control_;
  const std::int64_t deadline_ns_;
};

/// Work that outlasts the deadline continues, and ends as it does at any close.
Status ClosingMaintenance::run_on_each(const Logs& logs, const Work& work) const {
  struct Progress {
    Shard::Waiter* waiter = nullptr;  // null once it has been released
    std::size_t logs_left = 0;

    void end() {
      if (waiter != nullptr) std::exchange(waiter, nullptr)->finish();
    }
  };
  return control_.run_blocking([&](Shard::Waiter& waiter) {
    const auto progress = std::make_shared<Progress>(Progress{&waiter, logs.size()});
    const auto finish_one = [&control = control_, progress] {
      control.dispatch([progress] {
        if (--progress->logs_left == 0) progress->end();
      });
    };
    for (const std::shared_ptr<LogCore>& log : logs)
      log->route().dispatch([log, work, finish_one] { work(*log, finish_one); });
    if (progress->waiter != nullptr)
      control_.post_at(deadline_ns_, [progress] { progress->end(); });
  });
}

Status ClosingMaintenance::upload_due(const Logs& logs) const {
  const auto is_due = [](const LogCore& log) { return is_sync_due(log) && log.leading_epoch(); };
  if (control_.io().has_threads()) {
    return run_on_each(logs, [is_due](LogCore& log, const std::function<void()>& done) {
      if (!is_due(log)) return done();
      const Done finish = [&control = log.remote_services().control(), done](const Status&) {
        control.post(done);
      };
      RemoteCall::admit(log.shared_from_this(), std::nullopt,
                        [finish](const RemoteCall& call) { call.start(finish); });
    });
  }
  // Without threads, a started call would wait for the next poll.
  for (const std::shared_ptr<LogCore>& log : logs) {
    ONCELOG_TRY_ASSIGN(const bool uploads,
                       run_and_wait<bool>(log->route(), [&] { return is_due(*log); }));
    if (!uploads || now_ns() >= deadline_ns_) continue;
    ONCELOG_TRY_ASSIGN(const RemoteCall call, RemoteCall::wait_for_admission(log, std::nullopt));
    static_cast<void>(call.run());  // it reports a failure
  }
  return {};
}

void ClosingMaintenance::confirm_expired(const Logs& logs) const {
  for (const std::shared_ptr<LogCore>& log : logs) {
    const std::int64_t left_ms = (deadline_ns_ - now_ns()) / kMillisecondNs;
    if (left_ms > 0) check_for_retention(log, left_ms);
  }
}

Status ClosingMaintenance::free_space(const Logs& logs) const {
  const bool applies = options_.retention_interval_ms > 0;
  return run_on_each(logs, [applies](LogCore& log, const std::function<void()>& done) {
    log.catch_up_on_retention(applies, [&log, done](const Result<std::size_t>& deleted) {
      log.background().record(BackgroundTask::kRetention, deleted.status());
      done();
    });
  });
}

/// Drives the shard meanwhile, which a sleep would not.
Status ClosingMaintenance::wait(std::int64_t wait_ns) const {
  return control_.run_blocking([&](Shard::Waiter& waiter) {
    control_.post_at(std::min(now_ns() + wait_ns, deadline_ns_), [&waiter] { waiter.finish(); });
  });
}

/// kBusy if the deadline passes first.
Status ClosingMaintenance::compact(LogCore& log, bool is_outgrown) const {
  constexpr std::int64_t kBusyWaitNs = 10'000'000;
  CompactionRequest request{{.only_if_due = !is_outgrown}, is_outgrown, deadline_ns_};
  // This is the last attempt, so it does not wait for a backoff.
  const auto run_pass = [&](const Done& done) {
    log.compact(request, [&log, done](const Result<CompactionResult>& outcome) {
      log.background().record(BackgroundTask::kCompaction, outcome.status());
      done(outcome.status());
    });
  };
  while (now_ns() < deadline_ns_) {
    Status status = wait_for_status(log.route(), run_pass);
    if (status.ok() || status.error().code != ErrorCode::kBusy) return status;
    // A periodic pass is running. The close would abort it.
    request = {{.only_if_due = true}, false, deadline_ns_};
    ONCELOG_TRY(wait(kBusyWaitNs));
  }
  return make_error(ErrorCode::kBusy, "the time for maintenance has passed");
}

Status ClosingMaintenance::compact_due(const Logs& logs) const {
  constexpr double kOutgrown = 3;  // above every priority of `compaction_wanted`
  std::vector<double> priorities(logs.size());
  std::vector<const LogCore*> paced(logs.size());
  const auto rate = [&](const LogCore& log, std::size_t i) {
    if (log.shrinker().is_paced()) paced[i] = &log;
    if (options_.compaction_interval_ms > 0) priorities[i] = log.compaction_wanted();
    if (log.shrinker().is_due()) priorities[i] = kOutgrown;
  };
  ONCELOG_TRY(control_.run_blocking([&](Shard::Waiter& waiter) {
    visit_logs(control_, logs, rate, [&waiter] { waiter.finish(); });
  }));
  std::multimap<double, LogCore*, std::greater<>> due;
  for (std::size_t i = 0; i < logs.size(); ++i) {
    if (priorities[i] > 0) due.emplace(priorities[i], logs[i].get());
  }
  for (const auto& [priority, log] : due) {
    const Status compacted = compact(*log, priority >= kOutgrown);  // it reports other failures
    if (compacted.ok() || compacted.error().code != ErrorCode::kBusy) continue;
    if (std::ranges::count(paced, log) > 0) continue;  // its table's next open finishes the work
    log->notify(StoreEvent::Kind::kWarning,
                "compaction did not finish within close_maintenance_ms=" +
                    std::to_string(options_.close_maintenance_ms) +
                    "; if the program always exits this soon, raise that option, or the log can "
                    "keep growing");
    break;
  }
  return {};
}

bool maintains_at_close(const StoreOptions& options) {
  return options.background && !options.maintenance && options.close_maintenance_ms > 0;
}

}  // namespace

std::int64_t upload_before_close(const StoreOptions& options, Shard& control,
                                 const std::vector<std::shared_ptr<LogCore>>& logs) {
  if (!maintains_at_close(options)) return 0;
  ClosingMaintenance::Logs tiered;
  std::ranges::copy_if(logs, std::back_inserter(tiered), [](const std::shared_ptr<LogCore>& log) {
    return !log->is_closed() && log->manifest_copy().stored() != nullptr &&
           log->remote_services().check_usable().ok();
  });
  if (tiered.empty()) return 0;
  const std::int64_t budget_ms = options.close_maintenance_ms - options.close_maintenance_ms / 5;
  const std::int64_t start_ns = control.io().clock().monotonic_ns();
  const ClosingMaintenance maintenance(options, control, budget_ms);
  if (options.remote.interval_ms > 0) {
    static_cast<void>(maintenance.upload_due(tiered));  // which confirms the objects too
  } else if (options.retention_interval_ms > 0) {
    maintenance.confirm_expired(tiered);
  }
  return std::min(budget_ms, (control.io().clock().monotonic_ns() - start_ns) / 1'000'000);
}

void maintain_before_close(const StoreOptions& options, Shard& control,
                           const std::vector<std::shared_ptr<LogCore>>& logs,
                           std::int64_t spent_ms) {
  if (!maintains_at_close(options) || logs.empty()) return;
  const ClosingMaintenance maintenance(options, control, options.close_maintenance_ms - spent_ms);
  if (maintenance.free_space(logs).ok()) static_cast<void>(maintenance.compact_due(logs));
}

}  // namespace oncelog
