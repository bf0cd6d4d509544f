// Starting lanes, listening to them, and starting them again when they die over a state.
#include "tools/torture/disk/run.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include <poll.h>

#include "tools/common/child_process.h"
#include "tools/torture/disk/lane.h"
#include "tools/torture/disk/protocol.h"
#include "tools/torture/disk/sandbox.h"
#include "tools/torture/disk/stop.h"

namespace oncelog::torture::disk {
namespace {

using Clock = std::chrono::steady_clock;
using namespace std::chrono_literals;

constexpr auto kSilenceMax = 60s;  // of a lane; then it is stuck
constexpr auto kProgressEvery = 500ms;
constexpr std::size_t kFailuresKept = 50;
constexpr int kDeathsMax = 20;

double seconds_since(Clock::time_point start) {
  return std::chrono::duration<double>(Clock::now() - start).count();
}

class Run {
 public:
  explicit Run(const RunOptions& options) : options_(options) {}

  Result<RunResult> run() {
    ONCELOG_TRY_ASSIGN(const ScratchDirectory scratch, ScratchDirectory::make());
    start_ = Clock::now();
    const std::size_t lanes = options_.replay.empty() ? options_.lanes : 1;
    lanes_.resize(lanes);
    for (std::size_t n = 0; n < lanes; ++n) {
      ONCELOG_TRY_ASSIGN(lanes_[n].directory,
                         make_directory(scratch.path(), "lane-" + std::to_string(n)));
      start_lane(n);
    }
    listen();
    result_.seconds = seconds_since(start_);
    result_.interrupted = stop_wanted();
    return std::move(result_);
  }

 private:
  struct Lane {
    std::string directory;
    pid_t child = -1;
    UniqueFd channel;
    Clock::time_point heard;
    FileSystemKind kind = FileSystemKind::kExt4;
    std::uint64_t seed = 0;
    std::string state;
    std::uint64_t lives = 0;
    bool stuck = false;
  };

  void start_lane(std::size_t number) {
    Lane& lane = lanes_[number];
    LaneOptions options;
    options.directory = lane.directory;
    options.file_systems = options_.file_systems;
    options.first = number + lane.lives;
    // Another life must not do the same again.
    options.seed = options_.seed + number + 1000 * lane.lives;
    options.last_seed = options_.last_seed;
    options.seed_step = lanes_.size();
    options.seconds = options_.seconds - seconds_since(start_);
    const double turns = 2 * static_cast<double>(options_.file_systems.size());
    options.round_seconds =
        std::clamp(options_.seconds * static_cast<double>(lanes_.size()) / turns, 2.0, 15.0);
    options.lie = options_.lie;
    options.table = options_.table;
    options.keep =
        options_.keep.empty() ? std::filesystem::temp_directory_path().string() : options_.keep;
    options.replay = options_.replay;
    options.state = options_.state;
    options.copy = options_.copy;
    options.history = options_.history;
    ++lane.lives;
    lane.heard = Clock::now();
    lane.state.clear();
    lane.stuck = false;
    auto channel = make_channel();
    if (!channel.ok()) {
      result_.trouble = to_string(channel.error());
      return;
    }
    const Result<pid_t> child = tools::start_child(tools::ChildLifetime::kIndependent, [&] {
      for (Lane& other : lanes_)
        other.channel.reset();
      channel->first.reset();
      return run_lane(options, std::move(channel->second));
    });
    lane.child = child.ok() ? *child : -1;
    if (!child.ok()) {
      result_.trouble = to_string(child.error());
      return;
    }
    lane.channel = std::move(channel->first);
  }

  void listen() {
    auto shown = Clock::now();
    while (true) {
      std::vector<pollfd> waiting;
      for (const Lane& lane : lanes_)
        waiting.push_back({lane.channel.get(), POLLIN, 0});
      const bool any = std::any_of(lanes_.begin(), lanes_.end(),
                                   [](const Lane& lane) { return lane.channel.valid(); });
      if (!any) return;
      ::poll(waiting.data(), waiting.size(), 200);
      if (stop_wanted()) ask_to_stop();
      for (std::size_t n = 0; n < lanes_.size(); ++n) {
        if (waiting[n].fd >= 0 && waiting[n].revents != 0) hear(n);
        end_if_stuck(lanes_[n]);
      }
      if (Clock::now() - shown < kProgressEvery) continue;
      shown = Clock::now();
      if (options_.progress) options_.progress(result_, seconds_since(start_));
    }
  }

  void hear(std::size_t number) {
    Lane& lane = lanes_[number];
    const auto report = receive_report(lane.channel.get());
    if (!report) {
      lane_ended(number);
      return;
    }
    lane.heard = Clock::now();
    lane.kind = report->file_system;
    result_.of(report->file_system).add(report->counts);
    if (report->failure) keep(*report->failure);
    if (report->cell) result_.cells.push_back(*report->cell);
    if (!report->trouble.empty()) result_.trouble = report->trouble;
    if (!report->at_state.empty()) {
      lane.state = report->at_state;
      lane.seed = report->at_seed;
    }
  }

  void lane_ended(std::size_t number) {
    Lane& lane = lanes_[number];
    lane.channel.reset();
    const int status = tools::wait_for_child(lane.child);
    if (!WIFSIGNALED(status) || stop_wanted()) return;
    ++result_.of(lane.kind).violations;
    const std::string what =
        lane.stuck ? "the checker process stopped responding"
                   : "the checker process was killed by signal " + std::to_string(WTERMSIG(status));
    keep({lane.kind, lane.seed, lane.state, lane.stuck ? "stuck" : "crashed", what, {}});
    const bool time_left = options_.seconds - seconds_since(start_) > 1;
    if (options_.replay.empty() && time_left && ++deaths_ < kDeathsMax) start_lane(number);
  }

  void end_if_stuck(Lane& lane) {
    if (!lane.channel.valid() || lane.stuck || Clock::now() - lane.heard < kSilenceMax) return;
    lane.stuck = true;
    ::kill(lane.child, SIGKILL);
  }

  void ask_to_stop() {
    if (asked_to_stop_) return;
    asked_to_stop_ = true;
    for (const Lane& lane : lanes_)
      if (lane.channel.valid()) ::kill(lane.child, SIGTERM);
  }

  void keep(Failure failure) {
    if (result_.failures.size() < kFailuresKept) result_.failures.push_back(std::move(failure));
  }

  const RunOptions& options_;
  Clock::time_point start_;
  std::vector<Lane> lanes_;
  RunResult result_;
  int deaths_ = 0;
  bool asked_to_stop_ = false;
};

}  // namespace

Counts RunResult::total() const {
  Counts total;
  for (const Counts& counts : by_file_system)
    total.add(counts);
  return total;
}

Result<RunResult> run_lanes(const RunOptions& options) {
  stop_on_signals();
  return Run(options).run();
}

}  // namespace oncelog::torture::disk
