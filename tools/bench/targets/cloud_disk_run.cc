// Prepares a store on a disk with limits, and measures it.
#include "tools/bench/targets/cloud_disk_run.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <future>
#include <limits>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "storage/io/os_error.h"
#include "storage/io/unique_fd.h"
#include "tools/bench/host/slow_disk.h"
#include "tools/bench/measure/load.h"
#include "tools/bench/workloads/append_load.h"
#include "tools/bench/workloads/crashed_logs.h"
#include "tools/bench/workloads/journal_progress.h"
#include "tools/bench/workloads/many_logs.h"
#include "tools/bench/workloads/record_values.h"
#include "tools/common/open_file_limit.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

void poll_store_for(Store& store, std::int64_t ms) {
  const std::int64_t end_ns = real_clock().now_ns() + ms * 1'000'000;
  while (real_clock().now_ns() < end_ns)
    store.poll(1'000'000);
}

/// The p99 of overwriting and syncing one block, which shows the noise of the machine and model.
Result<double> plain_write_p99_us(const std::string& path, std::int64_t ms) {
  const UniqueFd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_DSYNC | O_CLOEXEC, 0600));
  if (!file.valid()) return os_error(errno, "cannot create", path);
  const std::string block(RecordValues(4096).next());
  const auto write = [&]() -> Status {
    if (::pwrite(file.get(), block.data(), block.size(), 0) >= 0) return {};
    return os_error(errno, "cannot write", path);
  };
  ONCELOG_TRY(write());  // allocates the block
  ONCELOG_TRY_ASSIGN(const LoadResult result, measure_calls(ms, write));
  return result.latency.quantile_us(0.99);
}

/// Samples the device's counters during the next `ms`.
Result<double> least_read_mb_per_second(const std::string& directory, std::int64_t ms) {
  constexpr std::int64_t kParts = 3;
  double least = std::numeric_limits<double>::infinity();
  for (std::int64_t part = 0; part < kParts; ++part) {
    const std::int64_t begin_ns = real_clock().now_ns();
    ONCELOG_TRY_ASSIGN(const DeviceCounters before, read_device_counters(directory));
    real_clock().sleep_until(begin_ns + ms * 1'000'000 / kParts);
    ONCELOG_TRY_ASSIGN(const DeviceCounters after, read_device_counters(directory));
    least = std::min(least, static_cast<double>(after.since(before).read_bytes) * 1000 /
                                static_cast<double>(real_clock().now_ns() - begin_ns));
  }
  return least;
}

/// The disks, the store and the logs of one round.
class CloudDiskRound {
 public:
  CloudDiskRound(const TargetOptions& options, const CloudDiskWork& work)
      : options_(options), work_(work) {
    store_options_.driver = Driver::kCaller;
    store_options_.commit = options.commit;
    if (!options.smoke) return;
    store_options_.journal_bytes_max = 1 << 20;
    store_options_.reserve_bytes = 0;
  }
  CloudDiskRound(const CloudDiskRound&) = delete;
  CloudDiskRound& operator=(const CloudDiskRound&) = delete;
  ~CloudDiskRound() {
    if (disk_) disk_->set_limited(false);
    if (store_) static_cast<void>(store_->close());
  }

  Result<CloudDiskRun> run() {
    ONCELOG_TRY(mount_disks());
    disk_->set_limited(true);
    ONCELOG_TRY_ASSIGN(const double plain_us,
                       plain_write_p99_us(disk_->directory() + "/block", options_.size(700, 10)));
    disk_->set_limited(false);
    ONCELOG_TRY(create_logs());
    if (!work_.new_store) ONCELOG_TRY(reach_steady_state());
    disk_->set_limited(true);
    ONCELOG_TRY_ASSIGN(CloudDiskRun result,
                       work_.cold_steps ? measure_with_cold_work() : measure());
    result.plain_write_p99_us = plain_us;
    return result;
  }

 private:
  /// An automatic journal takes 768 KiB per busy log. The disk is sized for at most 1,024 of them,
  /// because it occupies memory.
  std::int64_t journal_bytes() const {
    if (store_options_.journal_bytes_max > 0) return store_options_.journal_bytes_max;
    return std::max(std::min<std::int64_t>(work_.logs, 1024) * (768 << 10), kFewLogsJournalBytes);
  }
  std::int64_t prefill_bytes() const { return bytes_to_wrap(journal_bytes()); }

  Status mount_disks() {
    // A store lowers its limits on a disk that is nearly full.
    const std::int64_t spare_mib = options_.size(1024, 320);
    const std::int64_t cold_bytes = work_.cold_logs * work_.cold_bytes_each;
    const std::int64_t appended_bytes = work_.rate * (work_.warm_up_ms + work_.run_ms) * 5 / 4;
    const std::int64_t log_bytes = work_.logs * (32 << 10);
    const std::int64_t data_mib = (cold_bytes + appended_bytes + log_bytes + prefill_bytes()) >> 20;
    const std::int64_t journal_mib = journal_bytes() >> 20;
    SlowDiskOptions disk = options_.cloud_disk;
    disk.size_mib = data_mib + journal_mib + spare_mib;
    if (store_options_.journal_bytes_max == 0) {
      // An automatic journal takes at most an eighth of the free space.
      const std::int64_t wanted_mib = data_mib + 8 * journal_mib;
      disk.size_mib = std::max(disk.size_mib, std::min(wanted_mib, SlowDisk::size_mib_max()));
    }
    ONCELOG_TRY_ASSIGN(disk_, SlowDisk::create(disk));
    store_options_.data_dirs = {disk_->directory() + "/data"};
    if (!work_.second_disk) return {};
    disk.size_mib = spare_mib + ((cold_bytes / 2) >> 20);
    ONCELOG_TRY_ASSIGN(second_disk_, SlowDisk::create(disk));
    store_options_.data_dirs.push_back(second_disk_->directory() + "/data");
    return {};
  }

  Status create_logs() {
    raise_open_file_limit();
    ONCELOG_TRY_ASSIGN(store_, Store::open(store_options_));
    std::vector<NewLog> wanted;
    wanted.reserve(static_cast<std::size_t>(work_.logs));
    for (std::int32_t partition = 0; partition < work_.logs; ++partition)
      wanted.push_back({.name = {"t", partition}, .data_dirs = {store_options_.data_dirs.front()}});
    for (const OpenOutcome& outcome : store_->create_logs(wanted)) {
      ONCELOG_TRY(outcome.log.status());
      logs_.push_back(*outcome.log);
    }
    ONCELOG_TRY_ASSIGN(cold_, create_cold_logs(*store_, work_.cold_logs, work_.cold_bytes_each));
    return {};
  }

  /// Lets the journal and the reserve reach their size, and leaves nothing to be written back.
  Status reach_steady_state() {
    if (work_.rate > 0 && options_.commit == CommitStrategy::kSharedJournal) {
      const StoreLogs target{store_, logs_};
      AppendLoad filler(target, {.record_bytes = 16'000, .log_choice = LogChoice::kRandom},
                        {.in_flight = 32, .polls_store = true});
      const std::uint64_t before = store_->metrics().appended_bytes;
      ONCELOG_TRY(filler.run_until(options_.size(10, 1), [&] {
        return std::cmp_greater_equal(store_->metrics().appended_bytes - before, prefill_bytes());
      }));
    }
    poll_store_for(*store_, options_.size(3000, 0));
    for (const std::shared_ptr<Log>& log : cold_.logs)
      ONCELOG_TRY(drop_cached(log->directory()));
    return sync_file_system(disk_->directory());
  }

  /// Returns the latencies. Without a rate, only polls the store.
  Result<Histogram> append_for(AppendLoad& appends, std::int64_t ms) {
    if (work_.rate == 0 || ms == 0) {
      poll_store_for(*store_, ms);
      return Histogram();
    }
    ONCELOG_TRY_ASSIGN(LoadResult result, appends.measure({.rate = work_.rate, .run_ms = ms}));
    return std::move(result.latency);
  }

  Result<CloudDiskRun> measure() {
    const std::string directory = disk_->directory();
    const StoreLogs target{store_, logs_};
    AppendLoad appends(target, {.log_choice = LogChoice::kRandom},
                       {.in_flight = kOpenLoopInFlightMax, .polls_store = true});
    ONCELOG_TRY(append_for(appends, work_.warm_up_ms).status());
    const DeviceUsage before = DeviceUsage::read(*store_, directory);
    auto reads = std::async(std::launch::async,
                            [&] { return least_read_mb_per_second(directory, work_.run_ms); });
    begin_ns_ = real_clock().now_ns();
    ONCELOG_TRY_ASSIGN(Histogram latency, append_for(appends, work_.run_ms));
    end_ns_ = real_clock().now_ns();
    CloudDiskRun result{std::move(latency), DeviceUsage::read(*store_, directory).since(before)};
    ONCELOG_TRY_ASSIGN(result.least_read_mb_per_second, reads.get());
    return result;
  }

  Result<CloudDiskRun> measure_with_cold_work() {
    ONCELOG_TRY_ASSIGN(const DeviceCounters before, read_device_counters(disk_->directory()));
    ColdWorker worker(*store_, work_.cold_steps(*store_, cold_));
    ONCELOG_TRY_ASSIGN(CloudDiskRun result, measure());
    disk_->set_limited(false);
    ONCELOG_TRY_ASSIGN(const std::vector<ColdProgress> progress, worker.finish());
    ONCELOG_TRY_ASSIGN(const DeviceCounters after, read_device_counters(disk_->directory()));
    // With a second disk, half of the logs are read from there.
    const std::int64_t expected = progress.back().bytes / std::ssize(store_options_.data_dirs);
    if (const std::int64_t read = after.since(before).read_bytes; read < expected * 9 / 10) {
      return make_error(
          ErrorCode::kIo,
          text("only {} of {} uncached bytes were read from the device", read, expected));
    }
    result.cold_mb_per_second = mb_per_second_between(progress, begin_ns_, end_ns_);
    return result;
  }

  const TargetOptions& options_;
  const CloudDiskWork& work_;
  StoreOptions store_options_;
  std::unique_ptr<SlowDisk> disk_;
  std::unique_ptr<SlowDisk> second_disk_;
  std::shared_ptr<Store> store_;
  std::vector<std::shared_ptr<Log>> logs_;
  ColdLogs cold_;
  // The measured time.
  std::int64_t begin_ns_ = 0;
  std::int64_t end_ns_ = 0;
};

}  // namespace

Result<CloudDiskRun> run_on_cloud_disk(const TargetOptions& options, const CloudDiskWork& work) {
  return CloudDiskRound(options, work).run();
}

}  // namespace oncelog::tools::bench
