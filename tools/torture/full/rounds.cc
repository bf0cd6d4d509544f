// The parent: makes the disk, fills and frees it, kills the writer, and starts the next one.
#include "tools/torture/full/rounds.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <deque>
#include <new>
#include <thread>
#include <utility>

#include "storage/io/os_error.h"
#include "storage/io/unique_fd.h"
#include "storage/sim/random.h"
#include "tools/common/interrupt.h"
#include "tools/torture/check/history_writer.h"
#include "tools/torture/disk/devices.h"
#include "tools/torture/full/ballast.h"
#include "tools/torture/full/shared_state.h"
#include "tools/torture/full/writer_process.h"
#include "tools/torture/harness/processes.h"
#include "tools/torture/harness/seed_sequence.h"
#include "tools/torture/txn/commit_settings.h"

namespace oncelog::torture::full {
namespace {

using Clock = std::chrono::steady_clock;
using disk::FileSystemKind;

constexpr std::int64_t kDiskBytes = 64 << 20;
constexpr auto kStepTimeout = std::chrono::seconds(90);  // longer than the writer's own timeout
constexpr std::size_t kHistoryStepsMax = 1000;

/// A small ext4 in memory that only this process and its children see.
class SmallDisk {
 public:
  static Result<SmallDisk> make(const std::string& directory) {
    ONCELOG_TRY(disk::enter_private_mounts(directory));
    ONCELOG_TRY_ASSIGN(const std::string nodes, disk::make_directory(directory, "dev"));
    ONCELOG_TRY_ASSIGN(const std::string place, disk::make_directory(directory, "full"));
    const std::string path = directory + "/image";
    const UniqueFd image(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    if (!image.valid() || ::ftruncate(image.get(), kDiskBytes) != 0)
      return os_error(errno, "cannot create an image", path);
    ONCELOG_TRY(disk::make_file_system(FileSystemKind::kExt4, path));
    ONCELOG_TRY_ASSIGN(disk::LoopDevice device,
                       disk::LoopDevice::attach(image, {disk::LoopCache::kReads, 512}, nodes));
    ONCELOG_TRY_ASSIGN(disk::Mount mount,
                       disk::Mount::mount(FileSystemKind::kExt4, device.path(), place));
    return SmallDisk(std::move(device), std::move(mount));
  }
  const std::string& directory() const { return mount_.directory(); }

 private:
  SmallDisk(disk::LoopDevice device, disk::Mount mount)
      : device_(std::move(device)), mount_(std::move(mount)) {}
  disk::LoopDevice device_;  // is released after the mount
  disk::Mount mount_;
};

/// Maps a SharedState into this process and its later children.
class SharedMapping {
 public:
  static Result<SharedMapping> make() {
    constexpr int kAccess = PROT_READ | PROT_WRITE;
    void* const memory =
        ::mmap(nullptr, sizeof(SharedState), kAccess, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED) return os_error(errno, "no shared memory", {});
    return SharedMapping(new (memory) SharedState);
  }
  SharedMapping(const SharedMapping&) = delete;
  SharedMapping& operator=(const SharedMapping&) = delete;
  SharedMapping(SharedMapping&& other) noexcept : shared_(std::exchange(other.shared_, nullptr)) {}
  SharedMapping& operator=(SharedMapping&&) = delete;
  ~SharedMapping() {
    if (shared_ != nullptr) ::munmap(shared_, sizeof(SharedState));
  }
  SharedState& operator*() const { return *shared_; }
  SharedState* operator->() const { return shared_; }

 private:
  explicit SharedMapping(SharedState* shared) : shared_(shared) {}
  SharedState* shared_;
};

/// The largest journals and their reserve take a quarter of the disk.
StoreOptions draw_settings(CommitStrategy commit, sim::Random& random) {
  constexpr std::array<std::int64_t, 3> kJournalBytes{64 << 10, 1 << 20, 4 << 20};
  constexpr std::array<std::int64_t, 3> kMemoryBytes{16 << 10, 256 << 10, 2 << 20};
  StoreOptions options;
  options.commit = commit;
  options.journal_bytes_max = kJournalBytes.at(random.below(kJournalBytes.size()));
  options.journal_memory_bytes = kMemoryBytes.at(random.below(kMemoryBytes.size()));
  options.shards_per_directory = random.percent(70) ? 1 : 2;
  return options;
}

class Rounds {
 public:
  Rounds(const SmallDisk& disk, SharedMapping& shared)
      : data_(disk.directory() + "/data"),
        ballast_(disk.directory() + "/ballast"),
        shared_(shared) {}

  /// Fills and frees the disk once. Returns false after a violation.
  Result<bool> run(std::uint64_t seed) {
    random_ = sim::Random(seed);
    seed_ = seed;
    const CommitStrategy commit = commit_strategy_of(seed);
    if (writer_ && settings_.commit != commit) kill_under_load();
    if (!writer_) settings_ = draw_settings(commit, random_);
    ONCELOG_TRY(ensure_writer());
    if (!wait_until([this] { return shared_->is_ready.load(); })) return false;
    pause(random_.below(60));
    // The disk then fills while the tails are only in the journal, so replay needs the reserve.
    if (random_.percent(25)) kill_under_load();
    ONCELOG_TRY(fill());
    ONCELOG_TRY(ensure_writer());
    if (!reach(Step::kFull)) return false;
    if (random_.percent(50)) {
      // The next writer opens the store on the full disk and repeats the checks.
      writer_.reset();
      remember("writer_killed");
      ++tally_.kills_on_full_disk;
      ONCELOG_TRY(fill());
      ONCELOG_TRY(ensure_writer());
      if (!reach(Step::kFull)) return false;
    }
    if (random_.percent(20)) {
      ONCELOG_TRY(fill());
      if (!reach(Step::kClose)) return false;
      writer_.reset();
      ++tally_.closes_on_full_disk;
      ONCELOG_TRY(ensure_writer());
    }
    ballast_.free();
    remember("disk_freed");
    if (!reach(Step::kSpace)) return false;
    if (random_.percent(30)) kill_under_load();
    ++tally_.rounds;
    if (commit == CommitStrategy::kSharedJournal) ++tally_.journal_rounds;
    return true;
  }

  Tally tally() const {
    Tally now = tally_;
    for (std::size_t i = 0; i < kLogs; ++i) {
      now.acknowledged += shared_->acknowledged.at(i);
      now.refused += shared_->refused.at(i);
    }
    now.transactions_ended = shared_->transactions_ended;
    now.segments_deleted = shared_->segments_deleted;
    now.violation = violation_;
    return now;
  }

  /// Kills the writer, so that its counts can be read.
  CheckCounts finish() {
    writer_.reset();
    return shared_->checks;
  }

  void write_history(std::ostream& out) const {
    HistoryWriter history(out, "full", seed_);
    for (const Json& step : steps_)
      history.add("step", step);
    history.add("violation", Json::object({{"what", violation_}}));
  }

 private:
  void remember(const char* step) {
    Json acknowledged = Json::array();
    Json rejected = Json::array();
    for (std::size_t i = 0; i < kLogs; ++i) {
      acknowledged.push(shared_->acknowledged.at(i).load());
      rejected.push(shared_->refused.at(i).load());
    }
    if (steps_.size() == kHistoryStepsMax) steps_.pop_front();
    steps_.push_back(Json::object(
        {{"seed", seed_}, {"step", step}, {"acknowledged", acknowledged}, {"rejected", rejected}}));
  }

  Status fill() {
    ONCELOG_TRY(ballast_.fill());
    remember("disk_filled");
    return {};
  }

  static void pause(std::uint64_t ms) {
    std::this_thread::sleep_for(std::chrono::milliseconds(ms));
  }

  void kill_under_load() {
    writer_.reset();
    remember("writer_killed");
    ++tally_.kills_under_load;
  }

  Status ensure_writer() {
    if (writer_) return {};
    shared_->wanted = Step::kLoad;
    shared_->reached = Step::kLoad;
    shared_->is_ready = false;
    SharedState& shared = *shared_;
    settings_.data_dirs = {data_};
    ONCELOG_TRY_ASSIGN(Child child, Child::start([&](const Channel&) {
                         return run_writer_process(shared, settings_);
                       }));
    writer_.emplace(std::move(child));
    remember("writer_started");
    return {};
  }

  bool reach(Step step) {
    constexpr std::array kNames{"load", "check_full_disk", "check_free_space", "close"};
    remember(kNames.at(static_cast<std::size_t>(step)));
    shared_->wanted = step;
    // The journal gives space back, which may suffice for all that retention keeps.
    constexpr auto kRefillAfter = std::chrono::seconds(3);
    auto refill_at = Clock::now() + kRefillAfter;
    std::int64_t refused = tally().refused;
    return wait_until([&] {
      if (step == Step::kFull && Clock::now() >= refill_at) {
        const std::int64_t before = std::exchange(refused, tally().refused);
        if (const Status filled = before == refused ? fill() : Status(); !filled.ok())
          shared_->report_violation(to_string(filled.error()));
        refill_at = Clock::now() + kRefillAfter;
      }
      return shared_->reached == step;
    });
  }

  /// Returns false if the writer reports a violation, exits or times out.
  bool wait_until(const std::function<bool()>& condition) {
    const auto deadline = Clock::now() + kStepTimeout;
    while (!condition() && shared_->violation[0] == '\0') {
      char unused = 0;  // the writer sends nothing
      const auto until = std::min(deadline, Clock::now() + std::chrono::milliseconds(5));
      const bool is_gone = writer_->channel().receive(unused, until) == Received::kClosed;
      if (is_gone && !condition() && shared_->violation[0] == '\0') {
        shared_->report_violation("the writing process exited unexpectedly");
      } else if (Clock::now() >= deadline) {
        shared_->report_violation("the writing process hangs");
      }
    }
    violation_ = shared_->violation.data();
    return violation_.empty();
  }

  const std::string data_;
  Ballast ballast_;
  SharedMapping& shared_;
  sim::Random random_{0};
  StoreOptions settings_;        // of the writer
  std::optional<Child> writer_;  // killed on destruction
  Tally tally_;
  std::uint64_t seed_ = 0;
  std::deque<Json> steps_;
  std::string violation_;
};

}  // namespace

std::optional<std::string> why_unavailable_here() {
  if (::geteuid() != 0) return "mounting needs root";
  if (!UniqueFd(::open("/dev/loop-control", O_RDWR | O_CLOEXEC)).valid())
    return "/dev/loop-control cannot be opened";
  if (auto why = disk::why_unavailable(FileSystemKind::kExt4)) return why;
  return disk::why_no_private_mounts();
}

Result<Tally> run_rounds(const Options& options) {
  tools::stop_on_signals();
  ONCELOG_TRY_ASSIGN(const disk::ScratchDirectory scratch, disk::ScratchDirectory::make());
  ONCELOG_TRY_ASSIGN(const SmallDisk disk, SmallDisk::make(scratch.path()));
  ONCELOG_TRY_ASSIGN(SharedMapping shared, SharedMapping::make());
  const Stopwatch stopwatch;
  const auto timed_tally = [&](const Rounds& rounds) {
    Tally tally = rounds.tally();
    tally.seconds = stopwatch.seconds();
    return tally;
  };
  Rounds rounds(disk, shared);
  SeedSequence seeds =
      SeedSequence::of_count(options.seed, static_cast<std::uint64_t>(options.rounds));
  while (const std::optional<std::uint64_t> seed = seeds.next()) {
    Tally completed = timed_tally(rounds);
    Result<bool> outcome = rounds.run(*seed);
    if (tools::stop_wanted()) {  // the signal may have disturbed this round
      completed.checks = rounds.finish();
      return completed;
    }
    ONCELOG_TRY_ASSIGN(const bool is_right, std::move(outcome));
    if (options.progress) options.progress(timed_tally(rounds));
    if (is_right) continue;
    if (options.history != nullptr) rounds.write_history(*options.history);
    break;
  }
  Tally tally = timed_tally(rounds);
  tally.checks = rounds.finish();
  return tally;
}

}  // namespace oncelog::torture::full
