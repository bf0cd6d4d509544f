// The workload is repeated for each crash point, so that its variables describe that crash.
#include "oncelog/crash_sweep.h"

#include <array>
#include <string>

namespace oncelog {
namespace {

constexpr std::array<std::optional<PowerCut>, 6> kSweptCrashes{
    std::nullopt,      PowerCut::kNoneKept, PowerCut::kAllKept,
    PowerCut::kPrefix, PowerCut::kSubset,   PowerCut::kTorn};

Status check_crashes(SimIo& crashed, const SimProgram& check, std::uint64_t point,
                     std::uint64_t seed) {
  const std::uint64_t loss_seed = seed * 1'000'003 + point;
  for (const std::optional<PowerCut>& loss : kSweptCrashes) {
    const std::shared_ptr<SimDisk> disk = crashed.disk().clone();
    if (loss) {
      disk->power_cut(*loss, loss_seed);
    } else {
      disk->kill(loss_seed);
    }
    const auto clock = std::make_shared<SimClock>(crashed.clock().wall_ms());
    const Status checked = check(std::make_shared<SimIo>(disk, SimOptions{seed, clock}));
    if (checked.ok()) continue;
    Error error = checked.error();
    error.message += " (crash point " + std::to_string(point) + ", " +
                     (loss ? "power loss " + std::string(to_string(*loss)) : "kill") + ", seed " +
                     std::to_string(seed) + ')';
    return error;
  }
  return {};
}

}  // namespace

Result<std::uint64_t> sweep_crash_points(const SimProgram& workload, const SimProgram& check,
                                         const CrashSweepOptions& options) {
  std::uint64_t states = 0;
  for (std::uint64_t point = options.only_point.value_or(0);; ++point) {
    const auto io =
        std::make_shared<SimIo>(options.disk ? options.disk->clone() : std::make_shared<SimDisk>(),
                                SimOptions{options.seed, nullptr});
    io->crash_at(point);
    const Status worked = workload(io);
    const bool has_ended = !io->dead() || io->operation_count() < point;
    if (has_ended) ONCELOG_TRY(worked);
    if (has_ended && io->operation_count() == 0) {
      return make_error(ErrorCode::kInvalidArgument,
                        "the workload performed no simulated I/O; set StoreOptions::io");
    }
    ONCELOG_TRY(check_crashes(*io, check, point, options.seed));
    states += kSweptCrashes.size();
    if (has_ended || options.only_point) return states;
  }
}

}  // namespace oncelog
