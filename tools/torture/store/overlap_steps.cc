// Starts an operation on a log while another one is running on it.
//
// The simulator has one thread, so operations overlap in three ways. Background work and calls with
// a callback are left running. A blocking call starts another at one of its file operations or
// bucket requests. And the clock jumps, which starts background work. A busy executor stretches
// the phases that consist of one task, such as an index repair or a deletion.
#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>
#include <utility>

#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

/// The path of the pseudo-operation at which a task of the store is waiting for the executor.
constexpr std::string_view kQueuedTask = "(queued task)";

/// Stands for the work of other logs. The executor selects its next task at random, so these delay
/// the store's tasks, while its writes and syncs complete as usual.
struct OtherTask {
  Node& node;
  Executor& executor;
  std::shared_ptr<int> runs_left;  // shared by all; 0 once the step has ended

  void operator()() const {
    if (*runs_left == 0) return;
    --*runs_left;
    if (const Hook hook = node.interference) hook({.path = std::string(kQueuedTask)});
    executor.run(*this);
  }
};

void start_maintenance(Node& node, std::size_t /*log*/, sim::Random& /*random*/) {
  node.machine.clock().advance_ms(1100);
}

void start_retention(Node& node, std::size_t log, sim::Random& random) {
  start_deletion(node, log, random);
  start_maintenance(node, log, random);
}

/// These fill a small segment, so the log rolls.
void start_appends(Node& node, std::size_t log, sim::Random& random) {
  for (int i = 0; i < 3 && node.can_append(log); ++i)
    start_append(node, log, node.submit(log, random, 200), true);
  // A running pass can reach them.
  if (node.known.options[log].cleanup_compact)
    node.incarnation(log).allow_compaction(node.known.outcomes);
}

void start_flush(Node& node, std::size_t log, sim::Random& /*random*/) {
  node.handle(log).flush(
      node.track([&node](const Status& status) { node.succeeded("Log::flush", status); }));
}

/// A write fails for lack of space, after which the log reloads itself.
void start_reload(Node& node, std::size_t log, sim::Random& random) {
  if (!node.can_append(log)) return;
  node.machine.inject(
      {.file = "/data*/" + to_string(name_of_log(log)) + "/*.log", .sys_errno = ENOSPC},
      FaultKind::kDiskFull);
  start_append(node, log, node.submit(log, random, 20), false);
  start_flush(node, log, random);
}

void start_epoch(Node& node, std::size_t log, sim::Random& /*random*/) {
  if (node.swarm.is_tiered(log)) {  // its model has no epochs, so it resigns until a restart
    node.session.needs_restart = true;
    return node.handle(log).resign_leadership(node.track(
        [&node](const Status& status) { node.succeeded("Log::resign_leadership", status); }));
  }
  LeaderEpoch& epoch = node.session.leader_epoch;
  epoch = std::max(epoch, node.handle(log).leader_epoch()) + 1;
  node.handle(log).assign_leader_epoch(epoch, node.track([&node](const Status& status) {
    node.succeeded("Log::assign_leader_epoch", status);
  }));
}

void start_upload(Node& node, std::size_t log, sim::Random& /*random*/) {
  node.handle(log).sync_remote(
      node.track([&node](const Status& status) { node.succeeded("Log::sync_remote", status); }));
}

void close_only(Node& node, std::size_t log, sim::Random& /*random*/) {
  close_log(node, log);
}

struct Overlappable {
  std::string_view name;
  LogStep call;   // the blocking form; without one, `start` and a wait
  LogStep start;  // the form that does not block, if there is one
  bool is_for_own_logs = true;
};

constexpr auto kOverlappable = std::to_array<Overlappable>({
    {"truncation", nullptr, start_truncation},
    {"reload", nullptr, start_reload},
    {"move", move_log, nullptr, false},
    {"close", close_only, nullptr},
    {"set_options", nullptr, start_new_options},
    {"retention", delete_records, start_retention},
    {"deletion", apply_retention, start_maintenance},
    {"compaction", compact_log, start_maintenance, false},
    {"roll", roll_log, start_appends},
    {"append", nullptr, start_appends},
    {"flush", nullptr, start_flush},
    {"election", nullptr, start_epoch},
    {"scrub", scrub_log, nullptr, false},
    {"backup", back_up, nullptr, false},
    {"upload", upload_log, start_upload},
});

class Overlap {
 public:
  Overlap(Node& node, std::size_t log, sim::Random& random)
      : node_(node), log_(log), random_(random), first_(draw_first()), second_(draw_second()) {}

  /// Gives the operations something to do.
  void prepare() {
    const bool writes = log_ < node_.swarm.logs;
    if (involves("deletion")) expire_segments();
    const bool repairs = involves("scrub") && random_.percent(70) && may_corrupt();
    if (repairs || involves("compaction") || involves("upload") || involves("retention")) {
      if (writes) append_to(node_, log_, random_);
      roll_log(node_, log_, random_);
      // A swap must then wait for the journal, if there is one.
      if (writes && random_.percent(50)) append_to(node_, log_, random_);
    }
    // Only the active segment of a tiered log is truncated.
    if (involves("truncation") && node_.swarm.is_tiered(log_)) append_to(node_, log_, random_);
    node_.drain();
    if (!repairs) return;
    finish_background_work(node_);
    for (int i = 0; i < 2 && node_.can_use(log_); ++i)
      corrupt_index(node_, log_, random_);
  }

  void run() {
    Executor& executor = node_.machine.process().executor();
    const OtherTask other{node_, executor, std::make_shared<int>(1000)};
    for (int i = 0; is_executor_busy_ && i < 12; ++i)
      executor.run(other);
    if (can_start(first_) && first_.name != "upload" &&
        random_.percent(can_start(second_) ? 50 : 100)) {
      run_beside();
    } else {
      run_inside();
    }
    node_.drain();
    *other.runs_left = 0;
  }

 private:
  bool involves(std::string_view name) const { return first_.name == name || second_.name == name; }
  bool may_corrupt() const {
    return node_.swarm.corrupts && !node_.world.is_crash_state && !node_.is_fault_armed();
  }
  bool can_start(const Overlappable& operation) const {
    return operation.start != nullptr && (operation.name != "compaction" || node_.swarm.maintains);
  }

  /// Leaves a sealed segment below the log start offset, which the log deletes a second later.
  void expire_segments() {
    // A swap can start during the deletion only if the pass has several of them.
    for (int left = involves("compaction") ? 4 : 1; left > 0; --left)
      start_appends(node_, log_, random_);
    roll_log(node_, log_, random_);
    node_.drain();
    if (!node_.can_use(log_)) return;
    Log& handle = node_.handle(log_);
    const std::vector<Offset> bases = segment_bases(node_.machine.disk(), handle.directory());
    if (bases.size() < 2) return;
    const Offset offset = std::min(bases[1], handle.offsets().high_watermark);
    node_.incarnation(log_).allow_removal_below(offset);
    node_.succeeded("Log::delete_records", handle.delete_records(offset).status());
    if (!node_.swarm.maintains)  // that second begins at the log's next tick
      node_.poll_until([] { return false; }, 2 * kMaintenanceIntervalMs);
  }

  /// Prefers the operations that have a short phase of their own: a swap, renames or a repair.
  const Overlappable& draw_first() {
    const Overlappable& one = draw();
    return one.name == "compaction" || one.name == "deletion" ||
                   (one.name == "scrub" && may_corrupt())
               ? one
               : draw();
  }

  /// Prefers the operations that meet a swap least often.
  const Overlappable& draw_second() {
    if (first_.name == "backup" && node_.known.options[log_].cleanup_compact && random_.percent(40))
      return *std::ranges::find(kOverlappable, std::string_view("compaction"), &Overlappable::name);
    const Overlappable& one = draw();
    return first_.name != "compaction" || one.name == "deletion" || one.name == "backup" ? one
                                                                                         : draw();
  }

  const Overlappable& draw() {
    while (true) {
      const Overlappable& one = kOverlappable.at(random_.below(kOverlappable.size()));
      const LogOptions& options = node_.known.options[log_];
      const bool is_short = one.name == "append" || one.name == "flush" || one.name == "close";
      if ((one.is_for_own_logs && log_ >= node_.swarm.logs) || (is_short && random_.percent(50)) ||
          (one.name == "truncation" && log_ < node_.swarm.transactional_logs) ||
          (one.name == "compaction" && !options.cleanup_compact) ||
          (one.name == "upload" && !options.remote_storage_enable))
        continue;
      return one;
    }
  }

  void call(const Overlappable& operation) {
    if (operation.call != nullptr) return operation.call(node_, log_, random_);
    operation.start(node_, log_, random_);
    node_.drain();
  }

  void count(std::string_view second) {
    const std::string name = std::string(second) + " during " + std::string(first_.name);
    node_.trace("  " + name);
    ++node_.report.tally.combinations[name];
  }

  /// Counts down the I/O operations until the second operation is due, often in a short phase.
  std::function<bool(const SimOperation&)> draw_trigger() {
    std::string_view phase;
    if (first_.name == "compaction")
      phase = one_of(random_, {".cleaned", ".timeindex.cleaned", ".swap", ".swap"});
    if (first_.name == "retention" || first_.name == "upload")
      phase = one_of(random_, {"", "", ".deleted", "manifest"});
    if (first_.name == "scrub" || first_.name == "roll")
      phase = one_of(random_, {"", "oncelog.tmp."});
    if (first_.name == "move") phase = one_of(random_, {"", "-delete/", "oncelog.catalog"});
    if (!node_.swarm.is_tiered(log_) && phase == "manifest") phase = ".deleted";
    const bool is_long = first_.name == "compaction" || first_.name == "move" ||
                         first_.name == "backup" || first_.name == "upload";
    if (is_executor_busy_ && random_.percent(is_long ? 10 : 60)) phase = kQueuedTask;
    const std::uint64_t span =
        first_.name == "backup" ? 60 : 2U << random_.below(phase.empty() ? 5 : 3);
    return [phase, left = 1 + random_.below(span)](const SimOperation& operation) mutable {
      const bool counts = operation.path != kQueuedTask || phase == kQueuedTask;
      if (left > 0 && counts && operation.path.contains(phase)) --left;
      return left == 0;
    };
  }

  /// Leaves the first operation running in the store, and then calls the second.
  void run_beside() {
    first_.start(node_, log_, random_);
    bool is_due = first_.name != "compaction" && random_.percent(20);
    const auto trigger = draw_trigger();
    node_.interference = [&](const SimOperation& operation) {
      is_due = trigger(operation) || is_due;
    };
    node_.poll_until([&is_due] { return is_due; }, 3 * kMaintenanceIntervalMs);
    node_.interference = nullptr;
    if (!is_due || !node_.can_use(log_)) return;
    count(second_.name);
    call(second_);
  }

  /// Whether a scrub, a copy or an upload is running on the caller's thread, outside the store.
  bool allows_blocking_call(const SimOperation& operation) const {
    const bool is_copying = operation.path.ends_with(".log") && operation.path.contains("-delete/");
    return first_.name != "close" && (is_copying || operation.index == kBetweenTransfers) &&
           node_.handle(log_).wait(0, Isolation::kLogEnd, 0).ok();
  }

  /// Calls the first operation, and starts the second or flips a bit at one of its I/O operations.
  void run_inside() {
    const bool flips = may_corrupt() && !involves("reload") && random_.percent(15);
    const bool is_outside = first_.start == nullptr || first_.name == "upload";
    const bool blocks =
        !can_start(second_) || (is_outside && first_.name != "close" && random_.percent(50));
    const auto trigger = draw_trigger();
    node_.interference = [&](const SimOperation& operation) {
      if (!trigger(operation) || !node_.can_use(log_)) return;
      const Hook hook = std::exchange(node_.interference, nullptr);
      if (!flips && blocks && !allows_blocking_call(operation)) {
        node_.interference = hook;
        return;
      }
      if (!node_.can_use(log_)) return;
      count(flips ? "corruption" : second_.name);
      if (flips) return flip_bit(node_, log_, random_);
      blocks ? call(second_) : second_.start(node_, log_, random_);
    };
    node_.world.interference = [this] {
      if (const Hook hook = node_.interference; hook && first_.name == "upload")
        hook({.index = kBetweenTransfers, .path = {}});
    };
    call(first_);
    node_.world.interference = nullptr;
    node_.interference = nullptr;
  }

  Node& node_;
  const std::size_t log_;
  sim::Random& random_;
  const Overlappable& first_;
  const Overlappable& second_;
  const bool is_executor_busy_ = random_.percent(70);
};

}  // namespace

void overlap_operations(Node& node, std::size_t log, sim::Random& random) {
  const std::shared_ptr<Log> handle = node.session.logs[log];  // calls can outlive a close
  Overlap overlap(node, log, random);
  overlap.prepare();
  if (!node.can_use(log)) return;
  node.world.is_overlapping = true;
  overlap.run();
  node.world.is_overlapping = false;
  if (node.session.logs[log] != nullptr || !node.is_running()) return;
  if (node.has_file_faults() || node.may_alarm()) node.session.needs_restart = true;
  if (!node.session.needs_restart) open_or_create(node, log);
}

}  // namespace oncelog::torture::store_level
