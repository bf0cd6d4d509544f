// Draws the configuration and the steps of a seed, and runs them.
#include "tools/torture/sim/corruption_run.h"

#include <cerrno>
#include <string>
#include <utility>

#include "storage/base/unique_number.h"
#include "tools/torture/corruption/steps.h"

namespace oncelog::torture {
namespace corruption {
namespace {

constexpr std::int64_t kNeverMs = std::int64_t{1} << 50;
constexpr std::uint64_t kCrashStatePercent = 20;

Setup draw_setup(sim::Random& random) {
  Setup setup;
  if (random.percent(50)) setup.commit = CommitStrategy::kSharedJournal;
  setup.shards = random.percent(20) ? 2 : 1;
  setup.background = random.percent(60);
  setup.sole_writer = random.percent(50);
  setup.has_internal_topics = random.percent(25);
  return setup;
}

LogOptions draw_options(const Setup& setup, sim::Random& random) {
  LogOptions options;
  options.segment_bytes = one_of<std::int64_t>(random, {500, 900, 2000});
  options.segment_index_bytes = 4096;
  options.index_interval_bytes = one_of<std::int64_t>(random, {1, 300, 4096});
  options.file_delete_delay_ms = random.percent(80) ? 0 : 500;
  options.retention_ms = -1;
  options.producer_expiration_ms = kNeverMs;
  options.cleanup_compact = true;
  options.min_cleanable_dirty_ratio = 0.1;
  options.delete_retention_ms = random.percent(50) ? 0 : kNeverMs;
  options.cleaner_memory_bytes_max = 16 << 10;
  options.zero_ahead_commits = kUnlimited;
  options.sole_writer = setup.sole_writer;
  return options;
}

Knowledge draw_logs(const Setup& setup, sim::Random& random) {
  Knowledge known;
  const std::int32_t count = !setup.has_internal_topics && random.percent(20) ? 2 : 1;
  for (std::int32_t partition = 0; partition < count; ++partition) {
    LogOptions options = draw_options(setup, random);
    options.cleanup_compact = random.percent(80);
    if (random.percent(15)) options.retention_bytes = 3000;
    LogModel model(options.cleanup_compact);
    if (options.retention_bytes >= 0) model.allow_start(kUnlimited);
    known.logs.push_back({{"t", partition}, options, std::move(model)});
  }
  if (!setup.has_internal_topics) return known;
  LogOptions options = draw_options(setup, random);
  options.cleanup_delete = false;
  options.compression = Codec::kNone;
  for (const char* const topic : {"__consumer_offsets", "__transaction_state"})
    known.logs.push_back({{topic, 0}, options, std::nullopt});
  return known;
}

std::string describe_setup(const Setup& setup, std::uint64_t seed) {
  return "corruption workload of seed " + std::to_string(seed) + ": " +
         std::to_string(setup.shards) + " shards in each data directory" +
         (setup.commit == CommitStrategy::kSharedJournal ? ", shared journal" : "") +
         (setup.background ? ", background work" : "") +
         (setup.sole_writer ? ", sole writer" : "") +
         (setup.has_internal_topics ? ", internal topics" : "");
}

/// Prefers a log that is corrupt.
std::size_t draw_log(const World& world, sim::Random& random) {
  const std::size_t log = random.below(world.known.logs.size());
  return world.session.logs[log].may_alarm ? log : random.below(world.known.logs.size());
}

void write(World& world, std::size_t log, sim::Random& random) {
  if (!world.known.logs[log].model) return write_internal_topics(world, random);
  append_batches(world, log, random);
}

void maintain(World& world, std::size_t log, sim::Random& random) {
  run_maintenance(world, log, draw_maintenance(world, log, random), random);
}

void read(World& world, std::size_t log, sim::Random& random) {
  if (random.percent(50)) check_file_ranges(world, log);
  check_reads(world, log);
}

void idle(World& world, std::size_t /*log*/, sim::Random& /*random*/) {
  world.poll_until([] { return false; }, 3 * kMaintenanceIntervalMs);
}

void stop(World& world, std::size_t /*log*/, sim::Random& random) {
  stop_store(world, random);
}

void stop_and_undo(World& world, std::size_t log, sim::Random& random) {
  stop(world, log, random);
  undo_faults(world);
}

void crash_in_operation(World& world, std::size_t log, sim::Random& random) {
  world.session.is_fault_armed = true;
  world.machine.crash_after(random.below(20U << random.below(4)));
  one_of(random, {maintain, maintain, run_overlapping})(world, log, random);
  world.await_calls();
  crash(world, random);
}

void fail_in_operation(World& world, std::size_t log, sim::Random& random) {
  FaultRule rule;
  rule.on = one_of(random, {FaultPoint::kFsync, FaultPoint::kFsync, FaultPoint::kWrite,
                            FaultPoint::kChange, FaultPoint::kRename, FaultPoint::kRead});
  rule.file = one_of(random, {"*", "*.log", "/?/*-0/*.log"});
  rule.nth = 1 + static_cast<std::int64_t>(random.below(rule.file == "*" ? 12 : 2));
  const bool fails_read = rule.on == FaultPoint::kRead;
  rule.sys_errno = fails_read || random.percent(70) ? EIO : ENOSPC;
  world.trace("  " + std::string(to_string(rule.on)) + ' ' + std::to_string(rule.nth) + " of " +
              rule.file + " fails with errno " + std::to_string(rule.sys_errno));
  for (OpenLog& open : world.session.logs)
    open.may_alarm = open.may_alarm || fails_read;
  world.session.is_fault_armed = true;
  world.machine.inject(rule, fails_read ? FaultKind::kReadError : FaultKind::kWriteError);
  if (random.percent(30)) return run_maintenance(world, log, Maintenance::kMove, random);
  one_of(random, {maintain, maintain, run_overlapping, write})(world, log, random);
}

void fill_disk(World& world, std::size_t log, sim::Random& random) {
  if (world.known.logs[log].model && random.percent(40))
    return append_marker_over_quota(world, log);
  world.session.is_fault_armed = true;
  world.machine.fill_disk(one_of<std::int64_t>(random, {0, 8 << 10, 32 << 10}));
  one_of(random, {maintain, maintain, run_overlapping, write})(world, log, random);
}

struct StepKind {
  std::string_view name;
  void (*run)(World&, std::size_t, sim::Random&);
  std::uint64_t percent;
};

constexpr auto kStepKinds = std::to_array<StepKind>({{"write", write, 28},
                                                     {"corrupt", corrupt_open_log, 9},
                                                     {"corrupt_closed", corrupt_closed_log, 4},
                                                     {"maintain", maintain, 17},
                                                     {"overlap", run_overlapping, 17},
                                                     {"read", read, 5},
                                                     {"idle", idle, 1},
                                                     {"restart", stop, 2},
                                                     {"undo", stop_and_undo, 1},
                                                     {"replace", replace_segments, 4},
                                                     {"repair", repair_offline, 3},
                                                     {"crash", crash_in_operation, 3},
                                                     {"io_error", fail_in_operation, 4},
                                                     {"full_disk", fill_disk, 2}});

const StepKind& draw_kind(sim::Random& random) {
  std::uint64_t left = random.below(100);
  for (const StepKind& kind : kStepKinds) {
    if (left < kind.percent) return kind;
    left -= kind.percent;
  }
  return kStepKinds.front();
}

void start_and_resume(World& world, sim::Random& random) {
  start_store(world, random);
  for (std::size_t log = 0; log < world.known.logs.size() && world.is_running(); ++log) {
    if (world.known.logs[log].model) resume_writes(world, log);
  }
}

/// Checks the running store, and restarts it if the step has stopped it or made a call fail.
void finish_step(World& world, std::size_t log, sim::Random& random) {
  if (world.is_running()) finish_operations(world);
  world.machine.clear_faults();
  world.session.is_fault_armed = false;
  if (world.is_running() && world.is_disturbed()) check_shown_records(world, log);
  if (world.is_running()) check_alarms(world);
  if (world.is_running() && world.is_disturbed()) stop(world, log, random);
  if (world.tally.violations == 0 && !world.is_running()) start_and_resume(world, random);
}

void run_steps(World& world, const std::vector<std::uint64_t>& steps) {
  std::size_t number = 0;
  for (const std::uint64_t seed : steps) {
    if (!world.is_running()) return;
    sim::Random random(seed);
    const StepKind& kind = draw_kind(random);
    const std::size_t log = draw_log(world, random);
    world.history = "step " + std::to_string(++number) + " (" + std::string(kind.name) + ')';
    world.trace('#' + std::to_string(number) + ' ' + std::string(kind.name));
    world.begin_step();
    kind.run(world, log, random);
    finish_step(world, log, random);
    const bool is_due =
        number == steps.size() || (kind.run != write && random.percent(kCrashStatePercent));
    if (is_due && world.is_running()) check_crash_state(world, random);
  }
}

}  // namespace
}  // namespace corruption

std::vector<std::uint64_t> draw_corruption_steps(std::uint64_t seed) {
  sim::Random random(sim::Random(seed ^ 0x666C6970U).next());
  std::vector<std::uint64_t> steps(30 + random.below(30));
  for (std::uint64_t& step : steps)
    step = random.next();
  return steps;
}

RunResult run_corruption_workload(const RunOptions& options) {
  const RepeatableNumbers repeatable_ids;
  sim::Random random(sim::Random(options.seed ^ 0x726F74U).next());
  const corruption::Setup setup = corruption::draw_setup(random);
  const bool journalled = random.percent(40);
  Tally tally;
  corruption::World world(options, setup, tally, corruption::draw_logs(setup, random),
                          Machine(options.wrap_io, journalled));
  world.trace(corruption::describe_setup(setup, options.seed));
  world.history = "the first start";
  corruption::start_and_resume(world, random);
  corruption::run_steps(world,
                        options.corruption_steps.value_or(draw_corruption_steps(options.seed)));
  return {tally, world.machine.trace_hash()};
}

}  // namespace oncelog::torture
