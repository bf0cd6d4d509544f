// Rounds of a lane.
#include "tools/torture/disk/lane.h"

#include <sys/prctl.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <memory>
#include <optional>
#include <sstream>
#include <utility>

#include "tools/torture/disk/examiner.h"
#include "tools/torture/disk/failure_history.h"
#include "tools/torture/disk/stop.h"
#include "tools/torture/disk/world.h"
#include "tools/torture/disk/writer.h"

namespace oncelog::torture::disk {
namespace {

using Clock = std::chrono::steady_clock;

/// States of one pass over a log, in its order; then another pass.
constexpr std::size_t kPassStates = 60;
/// Of each recorded disk, whatever the time.
constexpr std::size_t kStatesMin = 8;
/// Recorded disks that a lane keeps; one usually says it all.
constexpr int kSavedMax = 2;

Clock::time_point after(double seconds) {
  return Clock::now() +
         std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(seconds));
}

class Lane {
 public:
  Lane(const LaneOptions& options, UniqueFd channel)
      : options_(options), channel_(std::move(channel)), deadline_(after(options.seconds)) {}

  Status run() {
    ONCELOG_TRY_ASSIGN(rig_, Rig::make(options_.directory));
    if (options_.table) return table();
    if (!options_.replay.empty()) return replay();
    for (std::uint64_t round = 0; round == 0 || !is_over(); ++round) {
      kind_ = options_.file_systems[(options_.first + round) % options_.file_systems.size()];
      seed_ = options_.seed + round * options_.seed_step;
      if (seed_ > options_.last_seed) break;
      saved_.clear();
      ONCELOG_TRY(run_round());
    }
    return {};
  }

  void trouble(const Error& error) {
    Report report;
    report.file_system = kind_;
    report.trouble = to_string(error);
    send_report(channel_.get(), report);
  }

 private:
  bool is_over() const { return stop_wanted() || Clock::now() >= deadline_; }
  std::string note() const { return std::string(to_string(kind_)) + ' ' + std::to_string(seed_); }
  std::string file_to_save() const {
    return options_.keep + "/oncelog-disk-" + std::string(to_string(kind_)) + '-' +
           std::to_string(seed_) + ".blocks";
  }

  Status run_round() {
    const auto round_end = std::min(deadline_, after(options_.round_seconds));
    {
      ONCELOG_TRY_ASSIGN(Mounted live, rig_->mount_new(kind_));
      ONCELOG_TRY(rig_->control().record());
      const Status written = run_writer(rig_->disks(), live.directory(), seed_);
      ONCELOG_TRY(rig_->control().stop());
      if (stop_wanted()) return live.unmount();
      if (!written.ok()) fail("crashed", written.error().message);
      ONCELOG_TRY(live.unmount());
    }
    // Should this process crash over a state, the disk is kept.
    if (!options_.lie) ONCELOG_TRY(rig_->control().save_when_orphaned(file_to_save(), note()));
    ONCELOG_TRY(sweep(round_end));
    return rig_->control().save_when_orphaned({}, {});
  }

  Result<Recording> recording() {
    ONCELOG_TRY_ASSIGN(const LogOutline outline, rig_->control().outline(Which::kLive));
    Recording recording(outline, draw_disk_swarm(seed_, {}).logs.size());
    Report report;
    report.file_system = kind_;
    report.counts.rounds = 1;
    report.counts.writes = recording.writes();
    report.counts.flushes = recording.flushes();
    report.counts.checks = recording.history_at(recording.size()).checks();
    send_report(channel_.get(), report);
    for (const std::string& complaint : recording.complaints())
      fail("complaint", complaint);
    for (const Violation& violation : recording.history_at(recording.size()).broken())
      fail(std::string(to_string(violation.invariant)), violation.what);
    export_history(recording);
    return recording;
  }

  Status sweep(Clock::time_point end) {
    ONCELOG_TRY_ASSIGN(Recording recorded, recording());
    Examiner examiner(*rig_, kind_, seed_, recorded, sink_for(recorded));
    sim::Random random(seed_ * 31 + 7);
    // Writing may have taken all the time there was: nothing examined would be nothing broken.
    std::size_t examined = 0;
    const auto is_enough = [&] {
      return stop_wanted() || (examined >= kStatesMin && Clock::now() >= end);
    };
    while (!is_enough()) {
      std::vector<Cut> cuts;
      for (std::size_t i = 0; i < kPassStates; ++i)
        cuts.push_back(recorded.draw_cut(random, options_.lie));
      std::sort(cuts.begin(), cuts.end(), [](const Cut& a, const Cut& b) { return a.at < b.at; });
      for (const Cut& cut : cuts) {
        if (is_enough()) break;
        ++examined;
        announce(cut);
        ONCELOG_TRY(examiner.examine(cut, random.next()));
      }
    }
    return {};
  }

  Status table() {
    for (std::size_t n = options_.first; n < options_.file_systems.size();
         n += options_.seed_step) {
      ONCELOG_TRY(measure_table(*rig_, options_.file_systems[n], [this](const TableCell& cell) {
        Report report;
        report.file_system = cell.file_system;
        report.cell = cell;
        send_report(channel_.get(), report);
      }));
    }
    return {};
  }

  Status replay() {
    ONCELOG_TRY_ASSIGN(const std::string note, rig_->control().load(options_.replay));
    std::istringstream in(note);
    std::string name;
    in >> name >> seed_;
    const auto kind = file_system_of(name);
    if (!kind || !in)
      return make_error(ErrorCode::kCorruptBatch, "invalid recording description: " + note);
    kind_ = *kind;
    saved_ = options_.replay;
    if (options_.state.empty()) return sweep(deadline_);
    const auto cuts = parse_cuts(options_.state);
    if (!cuts) return make_error(ErrorCode::kInvalidArgument, "no such state: " + options_.state);
    ONCELOG_TRY_ASSIGN(Recording recorded, recording());
    Examiner examiner(*rig_, kind_, seed_, recorded, sink_for(recorded));
    return examiner.examine(*cuts, options_.copy);
  }

  /// Who started this process must know what it was at when it ends.
  void announce(const Cut& cut) {
    Report report;
    report.file_system = kind_;
    report.at_seed = seed_;
    report.at_state = describe(cut);
    send_report(channel_.get(), report);
  }

  void fail(std::string invariant, std::string what) {
    Report report;
    report.file_system = kind_;
    report.counts.violations = 1;
    report.failure = Failure{kind_, seed_, "the writer", std::move(invariant), std::move(what), {}};
    pass_on(report);
  }

  Examiner::ReportSink sink_for(const Recording& recorded) {
    return [this, &recorded](Report report) {
      pass_on(report);
      export_history(recorded);
    };
  }

  void export_history(const Recording& recorded) {
    const std::optional<Failure> failure = std::exchange(unexported_, std::nullopt);
    if (!failure || options_.history.empty()) return;
    const Status exported = export_first_history(options_.history, recorded, *failure);
    if (!exported.ok()) trouble(exported.error());
  }

  void pass_on(Report& report) {
    if (!unexported_) unexported_ = report.failure;
    if (report.failure && options_.lie) {
      // Losses are what a lying disk is for: a few examples do.
      if (++examples_ > 3) report.failure.reset();
    } else if (report.failure) {
      if (saved_.empty() && saves_ < kSavedMax) {
        ++saves_;
        if (rig_->control().save(file_to_save(), note()).ok()) saved_ = file_to_save();
      }
      report.failure->saved = saved_;
    }
    send_report(channel_.get(), report);
  }

  const LaneOptions& options_;
  UniqueFd channel_;
  Clock::time_point deadline_;
  std::unique_ptr<Rig> rig_;
  FileSystemKind kind_ = FileSystemKind::kExt4;
  std::uint64_t seed_ = 0;
  std::string saved_;
  std::optional<Failure> unexported_;
  int saves_ = 0;
  int examples_ = 0;
};

}  // namespace

int run_lane(const LaneOptions& options, UniqueFd channel) {
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  stop_on_signals();
  Lane lane(options, std::move(channel));
  const Status status = lane.run();
  if (status.ok() || stop_wanted()) return 0;
  lane.trouble(status.error());
  return 0;
}

}  // namespace oncelog::torture::disk
