// The time to close and to restart many busy logs on a disk with limited bandwidth and IOPS. The
// limits are in seconds, and apply to the cloud preset.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tools/bench/host/device_counters.h"
#include "tools/bench/host/slow_disk.h"
#include "tools/bench/measure/load.h"
#include "tools/bench/targets/target.h"
#include "tools/bench/workloads/append_load.h"
#include "tools/bench/workloads/crashed_logs.h"
#include "tools/common/open_file_limit.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

enum class RestartStep : std::uint8_t { kClose, kCleanStart, kStartAfterPowerLoss };

struct RestartWork {
  RestartStep step = RestartStep::kClose;
  std::int64_t logs = 0;
  std::int64_t age_mb = 0;  ///< appended first, without the disk's limits
};

/// Ends with 20,000 appends of 1 KiB per second, for 30 s before a power loss and otherwise 5 s.
Status fill_for_restart(const TargetOptions& options, const RestartWork& work,
                        const StoreLogs& logs, SlowDisk& disk) {
  if (work.age_mb > 0) {
    AppendLoad old(logs, {.record_bytes = 16'000, .log_choice = LogChoice::kRandom},
                   {.in_flight = 200, .polls_store = true});
    ONCELOG_TRY(old.run_until(10, [&] {
      return std::cmp_greater_equal(logs.store->metrics().appended_bytes,
                                    options.size(work.age_mb, 1) * 1'000'000);
    }));
  }
  disk.set_limited(true);
  const std::int64_t run_ms = work.step == RestartStep::kStartAfterPowerLoss ? 30'000 : 5'000;
  AppendLoad recent(logs, {.log_choice = LogChoice::kRandom},
                    {.in_flight = kOpenLoopInFlightMax, .polls_store = true});
  return recent.measure({.rate = options.size(20'000, 1000), .run_ms = options.size(run_ms, 50)})
      .status();
}

/// Fails unless the logs hold `records` records.
Status open_and_append_to_all(Store& store, std::int64_t records) {
  const std::vector<OpenOutcome> outcomes = store.open_logs(nullptr);
  std::int64_t found = 0;
  for (const OpenOutcome& outcome : outcomes) {
    ONCELOG_TRY(outcome.log.status());
    found += (*outcome.log)->offsets().log_end;
  }
  if (found != records)
    return make_error(ErrorCode::kDamaged, text("the logs have {} of {} records", found, records));
  Status status;
  std::size_t pending = outcomes.size();
  for (const OpenOutcome& outcome : outcomes) {
    (*outcome.log)
        ->append(BatchSource(AppendWork(), 0).next().bytes, {},
                 [&](const Result<AppendResult>& result) {
                   if (!result.ok()) status = result.status();
                   --pending;
                 });
  }
  while (pending > 0)
    store.poll(1'000'000);
  return status;
}

Result<Outcome> time_on_disk(SlowDisk& disk, const std::function<Status()>& step) {
  ONCELOG_TRY_ASSIGN(const DeviceCounters before, read_device_counters(disk.directory()));
  disk.set_limited(true);
  const std::int64_t begin_ns = real_clock().now_ns();
  ONCELOG_TRY(step());
  Outcome outcome;
  outcome.unit = "s";
  outcome.value = outcome.ours = static_cast<double>(real_clock().now_ns() - begin_ns) / 1e9;
  disk.set_limited(false);
  ONCELOG_TRY_ASSIGN(const DeviceCounters after, read_device_counters(disk.directory()));
  const DeviceCounters used = after.since(before);
  outcome.notes =
      text("device: {} reads of {} MB, {} writes of {} MB", used.read_requests,
           used.read_bytes / 1'000'000, used.write_requests, used.write_bytes / 1'000'000);
  return outcome;
}

Result<Outcome> measure_restart_round(const TargetOptions& options, const RestartWork& work) {
  SlowDiskOptions device = options.cloud_disk;
  // An automatic journal takes at most an eighth of the free space.
  device.size_mib = options.size(std::min(work.age_mb + 8192, SlowDisk::size_mib_max()), 320);
  ONCELOG_TRY_ASSIGN(const std::unique_ptr<SlowDisk> disk, SlowDisk::create(device));
  raise_open_file_limit();
  const StoreOptions store{.data_dirs = {disk->directory() + "/data"},
                           .driver = Driver::kCaller,
                           .commit = CommitStrategy::kSharedJournal};
  ONCELOG_TRY_ASSIGN(StoreLogs logs, create_store_logs(store, options.size(work.logs, 64)));
  ONCELOG_TRY(fill_for_restart(options, work, logs, *disk));
  if (work.step == RestartStep::kClose)
    return time_on_disk(*disk, [&] { return logs.store->close(); });

  std::int64_t records = 0;
  for (const std::shared_ptr<Log>& log : logs.logs)
    records += log->offsets().log_end;
  disk->set_limited(false);
  ONCELOG_TRY(work.step == RestartStep::kCleanStart ? logs.store->close() : disk->lose_power());
  logs = {};
  ONCELOG_TRY(disk->remount(device.file_system));
  return time_on_disk(*disk, [&]() -> Status {
    ONCELOG_TRY_ASSIGN(logs.store, Store::open(store));
    return open_and_append_to_all(*logs.store, records);
  });
}

Target restart_target(std::string id, std::string name, double seconds, const RestartWork& work) {
  const auto measure = [work](const TargetOptions& options) -> Result<Outcome> {
    std::vector<Outcome> rounds;
    for (int round = 0; round < options.rounds; ++round) {
      ONCELOG_TRY_ASSIGN(Outcome outcome, measure_restart_round(options, work));
      rounds.push_back(std::move(outcome));
    }
    std::ranges::sort(rounds, {}, &Outcome::ours);
    return rounds[rounds.size() / 2];
  };
  std::string description =
      work.step == RestartStep::kClose
          ? text("seconds to close {} busy logs", work.logs)
          : text("seconds until {} logs have taken an append, after a {}", work.logs,
                 work.step == RestartStep::kCleanStart ? "clean close" : "power loss");
  return {std::move(id),
          std::move(name),
          std::move(description),
          Target::Bound::kAtMost,
          seconds,
          measure,
          SlowDisk::check_support_without_cache,
          kJournalStrategy,
          1};
}

}  // namespace

std::vector<Target> restart_targets() {
  constexpr RestartStep kCrash = RestartStep::kStartAfterPowerLoss;
  return {restart_target("R1", "cloud-disk-restart-old", 8, {kCrash, 256, 4000}),
          restart_target("R2", "cloud-disk-restart-1024", 2, {RestartStep::kCleanStart, 1024}),
          restart_target("R3", "cloud-disk-recover-1024", 8, {kCrash, 1024}),
          restart_target("R4", "cloud-disk-restart-10000", 16, {RestartStep::kCleanStart, 10'000}),
          restart_target("R5", "cloud-disk-recover-10000", 32, {kCrash, 10'000}),
          restart_target("R6", "cloud-disk-close-10000", 12, {RestartStep::kClose, 10'000})};
}

}  // namespace oncelog::tools::bench
