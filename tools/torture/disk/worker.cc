// The rounds of a worker.
#include "tools/torture/disk/worker.h"

#include <sys/prctl.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <memory>
#include <optional>
#include <sstream>
#include <utility>

#include "tools/common/interrupt.h"
#include "tools/torture/disk/crash_checker.h"
#include "tools/torture/disk/failure_history.h"
#include "tools/torture/disk/workload_settings.h"
#include "tools/torture/disk/writer.h"
#include "tools/torture/harness/seed_sequence.h"

namespace oncelog::torture::disk {
namespace {

using Clock = std::chrono::steady_clock;

/// The states of one pass over a block log, which are visited in log order.
constexpr std::size_t kPassStates = 60;
/// Per recorded disk, even after the time limit.
constexpr std::size_t kStatesMin = 8;
/// The recordings that a worker saves; one is usually enough.
constexpr int kSavedMax = 2;

Clock::time_point after(double seconds) {
  return Clock::now() +
         std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(seconds));
}

class Worker {
 public:
  Worker(const RunOptions& options, const WorkerOptions& share, const Channel& parent)
      : options_(options), share_(share), parent_(parent), deadline_(after(share.seconds)) {}

  Status run() {
    ONCELOG_TRY_ASSIGN(bed_, TestBed::make(share_.directory));
    if (options_.table) return table();
    if (!options_.replay.empty()) return replay();
    SeedSequence seeds(share_.seed, options_.last_seed, share_.seconds, share_.step);
    for (std::size_t round = share_.first; const auto seed = seeds.next(); ++round) {
      kind_ = options_.file_systems[round % options_.file_systems.size()];
      seed_ = *seed;
      saved_.clear();
      ONCELOG_TRY(run_round());
      if (tools::stop_wanted() || Clock::now() >= deadline_) break;
    }
    return {};
  }

  void problem(const Error& error) {
    Report report;
    report.file_system = kind_;
    report.problem = to_string(error);
    parent_.send(report);
  }

 private:
  std::string note() const { return std::string(to_string(kind_)) + ' ' + std::to_string(seed_); }
  std::string file_to_save() const {
    const std::string directory =
        options_.keep.empty() ? std::filesystem::temp_directory_path().string() : options_.keep;
    return directory + "/oncelog-disk-" + std::string(to_string(kind_)) + '-' +
           std::to_string(seed_) + ".blocks";
  }

  Status run_round() {
    const auto round_end = std::min(deadline_, after(share_.round_seconds));
    {
      ONCELOG_TRY_ASSIGN(Mounted live, bed_->mount_new(kind_));
      ONCELOG_TRY(bed_->control().record());
      const Status written = run_writer(bed_->disks(), live.directory(), seed_);
      ONCELOG_TRY(bed_->control().stop());
      if (tools::stop_wanted()) return live.unmount();
      if (!written.ok()) fail("crashed", written.error().message);
      ONCELOG_TRY(live.unmount());
    }
    // The recording is saved if this process crashes while it checks a state.
    if (!options_.lie) ONCELOG_TRY(bed_->control().save_when_orphaned(file_to_save(), note()));
    ONCELOG_TRY(sweep(round_end));
    return bed_->control().save_when_orphaned({}, {});
  }

  Result<Recording> recording() {
    ONCELOG_TRY_ASSIGN(const LogOutline outline, bed_->control().outline(Which::kLive));
    Recording recording(outline, draw_disk_swarm(seed_, {}).logs.size());
    Report report;
    report.file_system = kind_;
    report.counts.rounds = 1;
    report.counts.writes = recording.writes();
    report.counts.flushes = recording.flushes();
    report.counts.checks = recording.history_at(recording.size()).checks();
    parent_.send(report);
    for (const std::string& violation : recording.violations())
      fail("complaint", violation);
    for (const Violation& violation : recording.history_at(recording.size()).violations())
      fail(std::string(to_string(violation.invariant)), violation.what);
    export_history(recording);
    return recording;
  }

  Status sweep(Clock::time_point end) {
    ONCELOG_TRY_ASSIGN(Recording recorded, recording());
    CrashChecker checker(*bed_, kind_, seed_, recorded, sink_for(recorded));
    sim::Random random(seed_ * 31 + 7);
    // Writing may have used all the time, but a round must not pass without checking any state.
    std::size_t examined = 0;
    const auto is_enough = [&] {
      return tools::stop_wanted() || (examined >= kStatesMin && Clock::now() >= end);
    };
    while (!is_enough()) {
      std::vector<PowerLoss> losses;
      for (std::size_t i = 0; i < kPassStates; ++i)
        losses.push_back(recorded.draw_power_loss(random, options_.lie));
      std::sort(losses.begin(), losses.end(),
                [](const PowerLoss& a, const PowerLoss& b) { return a.at < b.at; });
      for (const PowerLoss& loss : losses) {
        if (is_enough()) break;
        ++examined;
        announce(loss);
        ONCELOG_TRY(checker.examine(loss, random.next()));
      }
    }
    return {};
  }

  Status table() {
    for (std::size_t n = share_.first; n < options_.file_systems.size(); n += share_.step) {
      ONCELOG_TRY(measure_table(*bed_, options_.file_systems[n], [this](const TableCell& cell) {
        Report report;
        report.file_system = cell.file_system;
        report.cell = cell;
        parent_.send(report);
      }));
    }
    return {};
  }

  Status replay() {
    ONCELOG_TRY_ASSIGN(const std::string note, bed_->control().load(options_.replay));
    std::istringstream in(note);
    std::string name;
    in >> name >> seed_;
    const auto kind = file_system_of(name);
    if (!kind || !in)
      return make_error(ErrorCode::kCorruptBatch, "invalid recording description: " + note);
    kind_ = *kind;
    saved_ = options_.replay;
    if (options_.state.empty()) return sweep(deadline_);
    const auto losses = parse_power_losses(options_.state);
    if (!losses) return make_error(ErrorCode::kInvalidArgument, "no such state: " + options_.state);
    ONCELOG_TRY_ASSIGN(Recording recorded, recording());
    CrashChecker checker(*bed_, kind_, seed_, recorded, sink_for(recorded));
    return checker.examine(*losses, options_.copy);
  }

  /// Lets the parent name the state in which this process crashed.
  void announce(const PowerLoss& loss) {
    Report report;
    report.file_system = kind_;
    report.at_seed = seed_;
    report.at_state = describe(loss);
    parent_.send(report);
  }

  void fail(std::string invariant, std::string what) {
    Report report;
    report.file_system = kind_;
    report.counts.violations = 1;
    report.failure = Failure{kind_, seed_, "the writer", std::move(invariant), std::move(what), {}};
    pass_on(report);
  }

  CrashChecker::ReportSink sink_for(const Recording& recorded) {
    return [this, &recorded](Report report) {
      pass_on(report);
      export_history(recorded);
    };
  }

  void export_history(const Recording& recorded) {
    const std::optional<Failure> failure = std::exchange(unexported_, std::nullopt);
    if (!failure || options_.history.empty()) return;
    const Status exported = export_first_history(options_.history, recorded, *failure);
    if (!exported.ok()) problem(exported.error());
  }

  void pass_on(Report& report) {
    if (!unexported_) unexported_ = report.failure;
    if (report.failure && options_.lie) {
      // Losses are expected with --lie, so a few examples suffice.
      if (++examples_ > 3) report.failure.reset();
    } else if (report.failure) {
      if (saved_.empty() && saves_ < kSavedMax) {
        ++saves_;
        if (bed_->control().save(file_to_save(), note()).ok()) saved_ = file_to_save();
      }
      report.failure->saved = saved_;
    }
    parent_.send(report);
  }

  const RunOptions& options_;
  const WorkerOptions& share_;
  const Channel& parent_;
  Clock::time_point deadline_;
  std::unique_ptr<TestBed> bed_;
  FileSystemKind kind_ = FileSystemKind::kExt4;
  std::uint64_t seed_ = 0;
  std::string saved_;
  std::optional<Failure> unexported_;
  int saves_ = 0;
  int examples_ = 0;
};

}  // namespace

int run_worker(const RunOptions& options, const WorkerOptions& share, const Channel& parent) {
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  tools::stop_on_signals();
  Worker worker(options, share, parent);
  const Status status = worker.run();
  if (status.ok() || tools::stop_wanted()) return 0;
  worker.problem(status.error());
  return 0;
}

}  // namespace oncelog::torture::disk
