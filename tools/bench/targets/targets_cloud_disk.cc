// Targets on a disk with limited bandwidth and IOPS, where background work competes with commits.
//
// Rates are a share of the disk's bandwidth and latency limits a multiple of its access time, so
// the targets also apply to disks other than the cloud preset.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "tools/bench/host/slow_disk.h"
#include "tools/bench/report/report.h"
#include "tools/bench/targets/cloud_disk_run.h"
#include "tools/bench/targets/target.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

/// Low latency does not count if the concurrent work got less than this share of the bandwidth.
constexpr double kColdReadShareMin = 0.02;
/// A device whose plain writes have a higher p99, in access times, says little about a p99.
constexpr double kPlainWriteRatioMax = 3;

/// A target's figure: a quantile of the append latency, or the throughput of the cold work.
enum class CloudFigure : std::uint8_t { kP90, kP99, kColdThroughput };

/// Gives `work` so many uncached bytes that it cannot finish even with the whole bandwidth. On a
/// fast disk, the run is shortened instead. Work without a number of logs gets logs of 32 MiB.
void size_cold_logs(CloudDiskWork& work, std::int64_t mb_per_second) {
  constexpr std::int64_t kColdBytesMax = std::int64_t{2} << 30;
  constexpr std::int64_t kColdLogBytes = 32 << 20;
  const std::int64_t wanted = mb_per_second * 1000 * (work.warm_up_ms + work.run_ms) * 11 / 10;
  const std::int64_t bytes = std::min(wanted, kColdBytesMax);
  work.warm_up_ms = work.warm_up_ms * bytes / wanted;
  work.run_ms = work.run_ms * bytes / wanted;
  if (work.cold_logs == 0) work.cold_logs = std::max<std::int64_t>(bytes / kColdLogBytes, 8);
  work.cold_bytes_each = bytes / work.cold_logs;
}

/// `work` is given for the cloud preset.
CloudDiskWork adapt_to_disk(CloudDiskWork work, const TargetOptions& options) {
  if (options.smoke) {
    work.logs = std::min<std::int64_t>(work.logs, 16);
    work.rate = std::min<std::int64_t>(work.rate, 500);
    work.warm_up_ms = 0;
    work.run_ms = 50;
    if (work.cold_steps != nullptr && work.cold_logs == 0) work.cold_logs = 4;
    work.cold_bytes_each = 1 << 20;
    return work;
  }
  const std::int64_t mb_per_second = options.cloud_disk.limits.mb_per_second;
  work.rate = work.rate * mb_per_second / kCloudVolumeLimits.mb_per_second;
  if (work.cold_steps != nullptr) size_cold_logs(work, mb_per_second);
  return work;
}

void add_append_notes(Outcome& outcome, const CloudDiskWork& work, const CloudDiskRun& run) {
  outcome.notes += text("; {} appends/s: p50 {:.0f}, p90 {:.0f}, p99 {:.0f}, max {:.0f} us",
                        work.rate, run.latency.quantile_us(0.5), run.latency.quantile_us(0.9),
                        run.latency.quantile_us(0.99), run.latency.quantile_us(1));
  outcome.notes += text("; plain write p99 {:.0f} us", run.plain_write_p99_us);
  if (run.plain_write_p99_us > kPlainWriteRatioMax * outcome.baseline)
    outcome.notes += " (WARNING: the machine is too noisy)";
  outcome.details.set("appends_per_second", work.rate);
  outcome.details.set("latency_us", latency_json(run.latency));
  outcome.details.set("plain_write_p99_us", run.plain_write_p99_us);
  // With cold work, most of the device's I/O is not that of the appends.
  if (work.cold_steps != nullptr) return;
  outcome.notes += text("; {}: {}", kDeviceUsageFact, device_usage_text(run.usage));
  outcome.details.set("device", device_usage_json(run.usage));
}

void add_cold_notes(Outcome& outcome, const CloudDiskRun& run, const DiskLimits& limits) {
  outcome.notes += text("; uncached logs at {:.1f} MB/s, device reads at least {:.1f} MB/s",
                        run.cold_mb_per_second, run.least_read_mb_per_second);
  outcome.details.set("background_mb_per_second", run.cold_mb_per_second);
  outcome.details.set("least_read_mb_per_second", run.least_read_mb_per_second);
  const double needed = kColdReadShareMin * static_cast<double>(limits.mb_per_second);
  outcome.valid = run.least_read_mb_per_second >= needed;
  if (!outcome.valid) outcome.notes += text(" (STARVED: {:g} MB/s are required)", needed);
}

Result<Outcome> measure_cloud_round(const TargetOptions& options, const CloudDiskWork& work,
                                    CloudFigure figure) {
  const DiskLimits& limits = options.cloud_disk.limits;
  ONCELOG_TRY_ASSIGN(const CloudDiskRun run, run_on_cloud_disk(options, work));
  Outcome outcome;
  if (figure == CloudFigure::kColdThroughput) {
    outcome.unit = "MB/s";
    outcome.ours = run.cold_mb_per_second;
    outcome.baseline = static_cast<double>(limits.mb_per_second);
  } else {
    outcome.unit = "us";
    outcome.ours = run.latency.quantile_us(figure == CloudFigure::kP90 ? 0.9 : 0.99);
    outcome.baseline = limits.access_us();
  }
  outcome.value = outcome.ours / outcome.baseline;
  outcome.notes = text("{}, {}", to_string(options.cloud_disk.file_system), to_string(limits));
  outcome.details.set("disk", outcome.notes);
  if (work.rate > 0) add_append_notes(outcome, work, run);
  if (work.cold_steps != nullptr) add_cold_notes(outcome, run, limits);
  return outcome;
}

/// Returns the median round, or the worse of the two in the middle. An invalid round is the worst.
Result<Outcome> measure_on_cloud_disk(const TargetOptions& options, const CloudDiskWork& preset,
                                      CloudFigure figure) {
  const CloudDiskWork work = adapt_to_disk(preset, options);
  std::vector<Outcome> rounds;
  Json figures = Json::array();
  for (int round = 0; round < options.rounds; ++round) {
    ONCELOG_TRY_ASSIGN(Outcome outcome, measure_cloud_round(options, work, figure));
    figures.push(outcome.ours);
    rounds.push_back(std::move(outcome));
  }
  std::ranges::sort(rounds, {}, [figure](const Outcome& one) {
    return std::pair(!one.valid, figure == CloudFigure::kColdThroughput ? -one.ours : one.ours);
  });
  Outcome middle = std::move(rounds[rounds.size() / 2]);
  middle.details.set("rounds", std::move(figures));
  return middle;
}

/// Completes `target`, which has its names, its description and its limit.
Target on_cloud_disk(Target target, CloudFigure figure, const CloudDiskWork& work) {
  target.measure = [figure, work](const TargetOptions& options) {
    TargetOptions own = options;
    if (work.cold_steps == nullptr) own.commit = CommitStrategy::kSharedJournal;
    return measure_on_cloud_disk(own, work, figure);
  };
  target.check_support = SlowDisk::check_support_without_cache;
  if (work.cold_steps == nullptr) target.strategy = kJournalStrategy;
  target.default_rounds = 1;  // each round mounts and fills a disk
  return target;
}

Target cloud_append_target(std::string id, std::string name, double limit,
                           const CloudDiskWork& work) {
  std::string description = text("p99 of {} appends/s to {} logs{}, vs. the disk's access time",
                                 work.rate, work.logs, work.new_store ? " of a new store" : "");
  return on_cloud_disk(
      {std::move(id), std::move(name), std::move(description), Target::Bound::kAtMost, limit, {}},
      CloudFigure::kP99, work);
}

Target cloud_maintenance_target(std::string id, const std::string& task,
                                ColdStep (*steps)(Store&, const ColdLogs&)) {
  const CloudDiskWork work{.logs = 16,
                           .rate = 2000,
                           .warm_up_ms = 1000,
                           .run_ms = 6000,
                           .cold_steps = steps,
                           // Within one file system, a move creates hard links and copies nothing.
                           .second_disk = steps == move_steps};
  std::string description =
      text("p99 of {} appends/s during a {} of uncached logs, vs. the disk's access time",
           work.rate, task);
  return on_cloud_disk(
      {std::move(id), "cloud-disk-" + task, std::move(description), Target::Bound::kAtMost, 10, {}},
      CloudFigure::kP99, work);
}

}  // namespace

// The first three are sized to fill half of the journal, at which point it syncs all segments.
std::vector<Target> cloud_disk_targets() {
  return {
      cloud_append_target("V1", "cloud-disk-light-1024-logs", 6,
                          {.logs = 1024, .rate = 5000, .warm_up_ms = 3000, .run_ms = 25'000}),
      cloud_append_target("V2", "cloud-disk-busy-1024-logs", 7,
                          {.logs = 1024, .rate = 20'000, .warm_up_ms = 3000, .run_ms = 15'000}),
      cloud_append_target("V3", "cloud-disk-light-5000-logs", 6,
                          {.logs = 5000, .rate = 1000, .warm_up_ms = 3000, .run_ms = 65'000}),
      cloud_append_target("V4", "cloud-disk-new-store", 10,
                          {.logs = 64, .rate = 20'000, .run_ms = 10'000, .new_store = true}),
      on_cloud_disk(
          {"V5", "cloud-disk-cold-consumer",
           "p90 of 500 appends/s during fetches of 16 uncached logs, vs. the disk's access time",
           Target::Bound::kAtMost, 7.14, nullptr},
          CloudFigure::kP90,
          {.rate = 500,
           .warm_up_ms = 1000,
           .run_ms = 4000,
           .cold_steps = consume_steps,
           .cold_logs = 16}),
      on_cloud_disk(
          {"V6", "cloud-disk-cold-fetch",
           "one consumer of an uncached log, 1 MiB per fetch_async, vs. the disk's bandwidth",
           Target::Bound::kAtLeast, 0.8, nullptr},
          CloudFigure::kColdThroughput,
          {.warm_up_ms = 1000, .run_ms = 3000, .cold_steps = consume_steps, .cold_logs = 1}),
      cloud_maintenance_target("V7", "compaction", compact_steps),
      cloud_maintenance_target("V8", "scrub", scrub_steps),
      cloud_maintenance_target("V9", "move", move_steps)};
}

}  // namespace oncelog::tools::bench
