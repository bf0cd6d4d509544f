// Targets of recovery, and of the resources of many open logs. They use per-log syncs, so that the
// times include no journal replay.
#include <algorithm>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "tools/bench/peers/baseline.h"
#include "tools/bench/targets/target.h"
#include "tools/bench/workloads/crashed_logs.h"
#include "tools/common/open_file_limit.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

constexpr std::int64_t kMebibyte = 1 << 20;
constexpr std::int64_t kGibibyte = 1 << 30;
constexpr double kAllowedMs = 10;  // the fixed cost of a recovery from a checkpoint

/// A directory that is removed when the measurement ends.
class Scratch {
 public:
  explicit Scratch(std::string path) : path_(std::move(path)) {}
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;
  ~Scratch() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }
  const std::string& path() const { return path_; }
  std::string log() const { return path_ + "/bench-0"; }

 private:
  std::string path_;
};

/// Segment names have equal length, so they sort by base offset.
std::string last_segment(const std::string& log) {
  std::string last;
  for (const auto& entry : std::filesystem::directory_iterator(log)) {
    if (entry.path().extension() == ".log") last = std::max(last, entry.path().string());
  }
  return last;
}

Result<double> open_cold_ms(const Scratch& scratch) {
  ONCELOG_TRY(drop_cached(scratch.path()));
  ONCELOG_TRY_ASSIGN(const OpenFigures opened,
                     open_crashed_logs(scratch.path(), CommitStrategy::kPerLog));
  return opened.seconds * 1e3;
}

/// A log just short of `bytes`, with `tail_bytes` after the checkpoint of its last clean close.
Status write_log_with_tail(const Scratch& scratch, std::int64_t bytes, std::int64_t tail_bytes) {
  return write_crashed_logs({.data_dir = scratch.path(),
                             .saved_bytes = bytes - 2 * tail_bytes,
                             .tail_bytes = tail_bytes});
}

Result<Outcome> measure_recovery_from_checkpoint(const TargetOptions& options) {
  const Scratch large(options.directory + "/data");
  const Scratch small(options.directory + "/small");
  const std::int64_t tail_bytes = options.size(64, 1) * kMebibyte;
  ONCELOG_TRY(write_log_with_tail(large, options.size(10 * kGibibyte, 8 * kMebibyte), tail_bytes));
  ONCELOG_TRY(write_log_with_tail(small, options.size(kGibibyte, 4 * kMebibyte), tail_bytes));
  const std::string file = last_segment(large.log());
  const auto size = static_cast<std::int64_t>(std::filesystem::file_size(file));
  const std::string from = std::to_string(size - tail_bytes);
  std::vector<double> small_ms;
  ONCELOG_TRY_ASSIGN(Outcome outcome,
                     measure_pairs(
                         options.rounds, "ms",
                         [&]() -> Result<double> {
                           ONCELOG_TRY_ASSIGN(const double ms, open_cold_ms(small));
                           small_ms.push_back(ms);
                           return open_cold_ms(large);
                         },
                         [&] {
                           return run_baseline({"read-cold", "--file", file, "--from", from}, "ms");
                         }));
  outcome.value = (outcome.ours - kAllowedMs) / outcome.baseline;
  const double one_gib = median(std::move(small_ms));
  outcome.notes = text("the ratio excludes {} ms; a 1 GiB log takes {:.1f} ms (10 GiB: {:.2f} x)",
                       kAllowedMs, one_gib, outcome.ours / one_gib);
  return outcome;
}

Result<Outcome> measure_full_scan(const TargetOptions& options) {
  const Scratch scratch(options.directory + "/data");
  ONCELOG_TRY(
      write_crashed_logs({.data_dir = scratch.path(),
                          .tail_bytes = options.size(kGibibyte - 16 * kMebibyte, kMebibyte)}));
  const std::string file = last_segment(scratch.log());
  const double megabytes = static_cast<double>(std::filesystem::file_size(file)) / 1e6;
  return measure_pairs(
      options.rounds, "MB/s",
      [&]() -> Result<double> {
        std::filesystem::remove(scratch.log() + "/oncelog.sidecar");
        ONCELOG_TRY_ASSIGN(const double ms, open_cold_ms(scratch));
        return megabytes / ms * 1e3;
      },
      [&] {
        return run_baseline({"read-cold", "--file", file}, "mb_per_second");
      });
}

int many_logs(const TargetOptions& options) {
  return static_cast<int>(options.size(10'000, 10));
}

/// Opens the logs in a new process, so that earlier targets do not affect its memory.
Result<Json> open_many(const Scratch& scratch, int rounds) {
  ONCELOG_TRY_ASSIGN(const Json output,
                     run_program("oncelog", {"bench", "recover", "--existing", scratch.path(),
                                             "--rounds", std::to_string(rounds), "--json"}));
  if (output["rounds"].items().empty()) {
    return make_error(ErrorCode::kIo, "no round was measured").at(scratch.path());
  }
  return output;
}

Status write_many_logs(const TargetOptions& options, const Scratch& scratch) {
  raise_open_file_limit();
  return write_crashed_logs({.data_dir = scratch.path(),
                             .logs = many_logs(options),
                             .tail_bytes = 4096,
                             .batch_bytes = 1024});
}

Result<Outcome> measure_open_of_many_logs(const TargetOptions& options) {
  const Scratch scratch(options.directory + "/data");
  ONCELOG_TRY(write_many_logs(options, scratch));
  std::vector<double> seconds;
  std::int64_t descriptors = 0;
  std::int64_t resident = 0;
  for (int round = 0; round < options.rounds; ++round) {
    ONCELOG_TRY_ASSIGN(const Json output, open_many(scratch, 1));
    const Json& opened = output["rounds"].items().front();
    seconds.push_back(number_in(opened, "ms") / 1e3);
    descriptors = std::max(descriptors, opened["descriptors"].as_integer());
    resident = std::max(resident, opened["residentBytes"].as_integer());
  }
  Outcome outcome;
  outcome.unit = "s";
  outcome.ours = median(std::move(seconds));
  outcome.value = outcome.ours;
  outcome.notes = text("{} descriptors, {} MiB resident", descriptors, resident / kMebibyte);
  return outcome;
}

Result<Outcome> measure_memory_per_log(const TargetOptions& options) {
  const Scratch scratch(options.directory + "/data");
  ONCELOG_TRY(write_many_logs(options, scratch));
  ONCELOG_TRY_ASSIGN(const Json output, open_many(scratch, 1));
  const Json& opened = output["rounds"].items().front();
  Outcome outcome;
  outcome.unit = "KiB";
  outcome.ours =
      static_cast<double>(opened["residentBytes"].as_integer()) / 1024 / many_logs(options);
  outcome.value = outcome.ours;
  outcome.notes = "resident size of the whole process / logs";
  return outcome;
}

}  // namespace

std::vector<Target> open_targets() {
  return {
      {"P8", "recovery-from-checkpoint",
       "cold open of 10 GiB with 64 MiB after the checkpoint, vs. reading those 64 MiB",
       Target::Bound::kAtMost, 1.2, measure_recovery_from_checkpoint, nullptr, kPerLogStrategy},
      {"P9", "recovery-full-scan", "cold open of 1 GiB without a sidecar, vs. reading it",
       Target::Bound::kAtLeast, 0.85, measure_full_scan, nullptr, kPerLogStrategy},
      {"P10", "open-many-logs", "open 10,000 small logs after a kill", Target::Bound::kAtMost, 3,
       measure_open_of_many_logs, nullptr, kPerLogStrategy},
      {"P13", "memory-per-log", "memory per log with 10,000 logs open", Target::Bound::kAtMost, 20,
       measure_memory_per_log, nullptr, kPerLogStrategy},
  };
}

}  // namespace oncelog::tools::bench
