// Records the workload's system calls, and searches their crash states on the simulated disk.
//
// The first recording has no fault. Each fault needs a recording of its own.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "tools/common/text.h"
#include "tools/torture/crash_test/methods.h"
#include "tools/torture/crash_test/recorder/recorder.h"
#include "tools/torture/crash_test/state_checker.h"
#include "tools/torture/crash_test/trace/directory.h"

namespace oncelog::crash_test {
namespace {

constexpr std::size_t kSubsetsPerRecording = 200;
constexpr std::size_t kStatesPerRecovery = 8;

Error untested_error(const std::string& reason) {
  return make_error(ErrorCode::kInvalidArgument, "nothing was tested: " + reason);
}

/// Rejects a recording whose crash states would pass whatever the program does.
Status require_data_inside(const Recording& recording, Session& session) {
  bool has_change = false;
  std::uint64_t bytes_inside = 0;
  const Trace& trace = recording.trace;
  for (std::size_t index = trace.begin; index < trace.operations.size(); ++index) {
    if (!is_change(trace.operations[index])) continue;
    has_change = true;
    bytes_inside += trace.operations[index].data.size();
  }
  std::uint64_t bytes_max = 0;
  std::string largest;
  for (const auto& [path, file] : recording.outside_files) {
    if (file.is_synced && file.bytes_written > bytes_inside)
      return untested_error("the workload keeps its data outside its working directory, in " +
                            path);
    if (file.bytes_written > bytes_max) largest = path;
    bytes_max = std::max(bytes_max, file.bytes_written);
  }
  if (!has_change) {
    Error error = no_changes_error();
    if (!largest.empty()) error.message += "; it wrote " + largest;
    if (!recording.exit_code) error.message += "; it was stopped, so raise --workload-seconds";
    return error;
  }
  if (bytes_max > bytes_inside)
    session.warn(largest + " got more data than the working directory, and is not crashed");
  return {};
}

class SystemCallRun {
 public:
  explicit SystemCallRun(Session& session)
      : session_(session), options_(session.options()), checker_(session) {}

  Status run() {
    ONCELOG_TRY_ASSIGN(Recording first, record_workload({}));
    if (!first.refused_calls.empty()) {
      const std::string call(*first.refused_calls.begin());
      if (first.exit_code.value_or(0) != 0) return use_block_recorder(call, first);
      session_.warn("the recorder refused " + call +
                    ", so the workload's fallback is tested; --fs ext4 tests asynchronous I/O");
    }
    ONCELOG_TRY(require_success(first));
    ONCELOG_TRY(require_data_inside(first, session_));
    Status status = search_all(std::move(first.trace));
    coverage_.call_sites = {covered_sites_.size(), sites_.size()};
    session_.result().coverage = coverage_;
    if (!status.ok() || session_.result().failure) return status;
    if (!options_.faults.empty() && coverage_.faults.covered == 0) {
      return make_error(
          ErrorCode::kInvalidArgument,
          coverage_.faults.total == 0
              ? "no fault was tested: the workload made no call that --faults can fail"
              : "no fault was tested; raise --states or --seconds");
    }
    return {};
  }

 private:
  Status use_block_recorder(const std::string& call, const Recording& recording) {
    std::optional<std::string> why = why_no_block_recorder(options_.file_system);
    if (!options_.faults.empty() || !options_.recover.empty())
      why = "it has no --faults or --recover";
    const std::string failure = "the workload failed after the recorder refused " + call;
    if (why) {
      Error error = require_success(recording).error();
      error.message = tools::text("{}, and the block recorder cannot take over ({}); {}", failure,
                                  *why, error.message);
      return error;
    }
    session_.warn(failure + "; using the block recorder, as with --fs ext4");
    session_.result().method = Method::kBlocks;
    return {};
  }

  /// A program may stop at a fault.
  static Status require_success(const Recording& recording) {
    if (recording.exit_code.value_or(0) == 0 || recording.trace.fault) return {};
    return command_error("the workload", *recording.exit_code, recording.errors);
  }

  RecordOptions record_options(const std::string& command) {
    return {.command = command,
            .directory = session_.work(),
            .seconds = session_.workload_seconds(),
            .bytes_max = static_cast<std::size_t>(options_.recording_mib) << 20U,
            .progress = [this](std::size_t operations, std::size_t bytes) {
              session_.show_progress([&] {
                return tools::text("recorded {} operations, {} MiB", operations, bytes >> 20U);
              });
            }};
  }

  Result<Recording> record_workload(std::optional<Fault> fault) {
    ONCELOG_TRY(session_.prepare_work());
    ++session_.result().workloads;
    RecordOptions options = record_options(options_.workload);
    options.fault = fault;
    ONCELOG_TRY_ASSIGN(Recording recording, record(options));
    if (!recording.exit_code && session_.result().workloads == 1)
      session_.warn(
          "the workload was stopped before its end; raise --workload-seconds to test more");
    return recording;
  }

  Status search_all(Trace trace) {
    std::optional<Search> first(std::in_place, std::move(trace), options_.ordering,
                                session_.random());
    count_plan(*first);
    session_.result().timeline = timeline_of(first->trace, first->durability,
                                             {first->trace.operations.size()}, kTimelineEvents);
    const PlannedFaults faults = plan_faults(first->trace, options_.faults, session_.random());
    std::size_t faults_left = faults.first_of_each_site.size();
    coverage_.faults.total = faults_left + faults.others.size();
    if (faults_left > 0) ONCELOG_TRY(search_representatives(*first, 2));
    for (const Fault& fault : faults.first_of_each_site)
      ONCELOG_TRY(search_fault(fault, 1 + faults_left--));
    ONCELOG_TRY(search_to_end(*first));
    first.reset();
    for (const Fault& fault : faults.others)
      ONCELOG_TRY(search_fault(fault, 1));
    // A program with threads or clocks does something else each time.
    for (std::uint64_t states = 0; !session_.is_over() && states < session_.result().states;) {
      states = session_.result().states;
      ONCELOG_TRY_ASSIGN(Recording recording, record_workload({}));
      ONCELOG_TRY(require_success(recording));
      Search search(std::move(recording.trace), options_.ordering, session_.random());
      count_plan(search);
      ONCELOG_TRY(search_to_end(search));
    }
    return {};
  }

  Status search_fault(const Fault& fault, std::size_t shares) {
    if (session_.is_over()) return {};
    ONCELOG_TRY_ASSIGN(Recording recording, record_workload(fault));
    ONCELOG_TRY(require_success(recording));
    if (!recording.trace.fault) return {};  // this run made fewer calls
    Search search(std::move(recording.trace), options_.ordering, session_.random());
    count_plan(search);
    ONCELOG_TRY(search_representatives(search, shares));
    if (search.next > 0) ++coverage_.faults.covered;
    return {};
  }

  /// Checks one state of each group, within one of `shares` parts of the remaining limits.
  Status search_representatives(Search& search, std::size_t shares) {
    const std::uint64_t& states = session_.result().states;
    const std::uint64_t states_end = states + (options_.states - states) / shares;
    const Deadline expired =
        deadline_after((options_.seconds - session_.elapsed()) / static_cast<double>(shares));
    while (!session_.is_over() && search.next < search.plan.size() &&
           search.plan[search.next].rank == 0) {
      ONCELOG_TRY(check_next(search));
      if (states >= states_end || expired()) break;
    }
    return {};
  }

  Status search_to_end(Search& search) {
    while (!session_.is_over() && search.next < search.plan.size())
      ONCELOG_TRY(check_next(search));
    for (std::size_t i = 0; i < kSubsetsPerRecording && !session_.is_over(); ++i) {
      ++coverage_.random_subsets;
      ONCELOG_TRY(check(search, draw_subset(search.trace, search.durability, session_.random())));
    }
    return {};
  }

  Share& share_of(Strategy strategy) {
    if (strategy == Strategy::kAcknowledgement) return coverage_.acknowledgements;
    return strategy == Strategy::kPrefix ? coverage_.prefixes : coverage_.single_operations;
  }

  void count_plan(const Search& search) {
    for (const PlannedState& planned : search.plan) {
      ++share_of(planned.strategy).total;
      if (planned.loss) sites_.insert(search.trace.operations[planned.loss->operation].site);
    }
  }

  Status check_next(Search& search) {
    const PlannedState& planned = search.plan[search.next++];
    ++share_of(planned.strategy).covered;
    if (planned.loss) covered_sites_.insert(search.trace.operations[planned.loss->operation].site);
    return check(search, crash_state_of(planned, search.durability));
  }

  Status check(Search& search, const CrashState& state) {
    ONCELOG_TRY_ASSIGN(const bool is_new, checker_.check(search, state));
    const bool recovers = is_new && !options_.recover.empty() && !session_.is_over();
    return recovers ? crash_recovery(search, state) : Status();
  }

  /// Checks a few crash states of the recovery from `state`, from the least tested groups.
  Status crash_recovery(Search& search, const CrashState& state) {
    ONCELOG_TRY(write_directory(search.replayer.crash(state), session_.work()));
    RecordOptions options = record_options(options_.recover);
    options.earlier_lines = search.trace.lines_at(state.point);
    ONCELOG_TRY_ASSIGN(Recording recording, record(options));
    if (const int exit_code = recording.exit_code.value_or(0); exit_code != 0) {
      if (is_exec_failure(exit_code))
        return command_error("the recovery", exit_code, recording.errors);
      return checker_.fail(
          search, state, {tools::text("the recovery exited with {}", exit_code), recording.errors});
    }
    Search recovery(std::move(recording.trace), options_.ordering, session_.random());
    recovery.earlier_crash = search.describe_crash(state);
    std::ranges::stable_sort(recovery.plan, {}, [&](const PlannedState& planned) {
      return planned.rank + recovery_checks_by_group_[planned.group];
    });
    const std::uint64_t end = coverage_.recovery_states + kStatesPerRecovery;
    for (const PlannedState& planned : recovery.plan) {
      if (session_.is_over() || coverage_.recovery_states == end) break;
      ++recovery_checks_by_group_[planned.group];
      ONCELOG_TRY_ASSIGN(const bool is_new,
                         checker_.check(recovery, crash_state_of(planned, recovery.durability)));
      if (is_new) ++coverage_.recovery_states;
    }
    return {};
  }

  Session& session_;
  const TestOptions& options_;
  StateChecker checker_;
  Coverage coverage_;
  std::set<std::uint64_t> sites_;
  std::set<std::uint64_t> covered_sites_;  // one of their operations was lost alone
  std::map<std::uint64_t, std::size_t> recovery_checks_by_group_;
};

}  // namespace

Status test_system_calls(Session& session) {
  return SystemCallRun(session).run();
}

}  // namespace oncelog::crash_test
