// Fills a store or RocksDB, stops it, and times its start with nothing cached.
#include "tools/bench/targets/restart_run.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "storage/base/assert.h"
#include "tools/bench/host/device_counters.h"
#include "tools/bench/measure/load.h"
#include "tools/bench/peers/peer_engines.h"
#include "tools/bench/workloads/append_load.h"
#include "tools/common/open_file_limit.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

Result<std::unique_ptr<SlowDisk>> create_restart_disk(SlowDiskOptions device,
                                                      const RestartWork& work) {
  device.size_mib = std::min(work.disk_mib, SlowDisk::size_mib_max());
  return SlowDisk::create(device);
}

Status fill_for_restart(const RestartWork& work, const StoreLogs& logs, SlowDisk& disk) {
  if (work.age_mb > 0) {
    AppendLoad old(logs, {.record_bytes = 16'000, .log_choice = LogChoice::kRandom},
                   {.in_flight = 200, .polls_store = true});
    ONCELOG_TRY(old.run_until(10, [&] {
      return std::cmp_greater_equal(logs.store->metrics().appended_bytes, work.age_mb * 1'000'000);
    }));
  }
  disk.set_limited(true);
  AppendLoad recent(logs, {.log_choice = LogChoice::kRandom},
                    {.in_flight = kOpenLoopInFlightMax, .polls_store = true});
  return recent.measure({.rate = work.rate, .run_ms = work.fill_ms}).status();
}

/// Fails unless the logs hold `records` records.
Status open_and_append_to_all(Store& store, std::int64_t records, BatchSource& batches) {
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
    (*outcome.log)->append(batches.next().bytes, {}, [&](const Result<AppendResult>& result) {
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

}  // namespace

Result<Outcome> measure_restart_round(const SlowDiskOptions& device, const RestartWork& work) {
  ONCELOG_TRY_ASSIGN(const std::unique_ptr<SlowDisk> disk, create_restart_disk(device, work));
  raise_open_file_limit();
  const StoreOptions store{.data_dirs = {disk->directory() + "/data"},
                           .driver = Driver::kCaller,
                           .commit = CommitStrategy::kSharedJournal};
  StoreOptions first = store;
  // After the power loss, each log would report that it cannot write to the disk.
  if (work.step == RestartStep::kStartAfterPowerLoss) first.listener = [](const StoreEvent&) {};
  ONCELOG_TRY_ASSIGN(StoreLogs logs, create_store_logs(first, work.logs));
  ONCELOG_TRY(fill_for_restart(work, logs, *disk));
  if (work.step == RestartStep::kClose)
    return time_on_disk(*disk, [&] { return logs.store->close(); });

  std::int64_t records = 0;
  for (const std::shared_ptr<Log>& log : logs.logs)
    records += log->offsets().log_end;
  disk->set_limited(false);
  ONCELOG_TRY(work.step == RestartStep::kCleanStart ? logs.store->close() : disk->lose_power());
  logs = {};
  ONCELOG_TRY(disk->remount(device.file_system));
  BatchSource batches(AppendWork(), 0);
  return time_on_disk(*disk, [&]() -> Status {
    ONCELOG_TRY_ASSIGN(logs.store, Store::open(store));
    return open_and_append_to_all(*logs.store, records, batches);
  });
}

Result<double> measure_rocksdb_restart_ms(const SlowDiskOptions& device, const RestartWork& work) {
  ONCELOG_ASSERT(work.step == RestartStep::kStartAfterPowerLoss && work.age_mb == 0);
  ONCELOG_TRY_ASSIGN(const std::unique_ptr<SlowDisk> disk, create_restart_disk(device, work));
  const auto run_peer = [&](std::vector<std::string> words) {
    words.insert(words.end(),
                 {"--dir", disk->directory() + "/data", "--logs", text("{}", work.logs), "--bytes",
                  text("{}", AppendWork().batch_bytes())});
    disk->set_limited(true);
    Result<Json> output = run_program(kPeersProgram, words);
    disk->set_limited(false);
    return output;
  };
  ONCELOG_TRY_ASSIGN(const Json filled, run_peer({"rocksdb-crash", "--rate", text("{}", work.rate),
                                                  "--group", text("{}", kOpenLoopInFlightMax),
                                                  "--ms", text("{}", work.fill_ms)}));
  ONCELOG_TRY(disk->lose_power());
  ONCELOG_TRY(disk->remount(device.file_system));
  ONCELOG_TRY_ASSIGN(const Json started, run_peer({"rocksdb-restart"}));
  if (started["records"] == filled["records"]) return number_in(started, "restart_ms");
  return make_error(ErrorCode::kDamaged,
                    text("RocksDB has {} of {} records", to_text(started["records"]),
                         to_text(filled["records"])));
}

}  // namespace oncelog::tools::bench
