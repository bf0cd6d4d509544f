// The time to close and to restart many busy logs on a disk with limited bandwidth and IOPS. The
// limits are in seconds, and apply to the cloud preset.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "tools/bench/host/slow_disk.h"
#include "tools/bench/targets/restart_run.h"
#include "tools/bench/targets/target.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

/// The appends last 30 s before a power loss, and otherwise 5 s.
RestartWork sized_for(const TargetOptions& options, RestartWork work) {
  work.logs = options.size(work.logs, 64);
  if (work.age_mb > 0) work.age_mb = options.size(work.age_mb, 1);
  work.rate = options.size(work.rate, 1000);
  work.fill_ms = options.size(work.step == RestartStep::kStartAfterPowerLoss ? 30'000 : 5'000, 50);
  work.disk_mib = options.size(work.disk_mib + work.age_mb, 320);
  return work;
}

Target restart_target(std::string id, std::string name, double seconds, const RestartWork& work) {
  const auto measure = [work](const TargetOptions& options) -> Result<Outcome> {
    std::vector<Outcome> rounds;
    for (int round = 0; round < options.rounds; ++round) {
      ONCELOG_TRY_ASSIGN(Outcome outcome,
                         measure_restart_round(options.cloud_disk, sized_for(options, work)));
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
