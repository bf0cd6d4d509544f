// Records the workload's system calls, and searches their crash states on the simulated disk.
//
// The first recording runs at full speed, without a fault. Each fault needs a recording of its own,
// and so do slow syncs.
#include <algorithm>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "tools/common/text.h"
#include "tools/torture/crash_test/gaps.h"
#include "tools/torture/crash_test/methods.h"
#include "tools/torture/crash_test/recorder/recorder.h"
#include "tools/torture/crash_test/recovery_search.h"
#include "tools/torture/crash_test/search/subsets.h"
#include "tools/torture/crash_test/state_checker.h"

namespace oncelog::crash_test {
namespace {

constexpr std::size_t kSubsetsPerRecording = 200;

Status require_recorded_change(const Recording& recording, const std::optional<Gap>& elsewhere) {
  const Trace& trace = recording.trace;
  if (std::any_of(trace.operations.begin() + static_cast<std::ptrdiff_t>(trace.begin),
                  trace.operations.end(), is_change))
    return {};
  Error error = no_changes_error();
  if (elsewhere) error.message += "; " + elsewhere->reason;
  if (!recording.exit_code) error.message += "; it was stopped, so raise --workload-seconds";
  return error;
}

/// Whether the speed of the disk can change the order of the operations and lines.
bool can_overtake_sync(const Recording& recording) {
  return recording.syncs > 0 && recording.seen.threads.size() > 1;
}

class SystemCallRun {
 public:
  explicit SystemCallRun(Session& session)
      : session_(session),
        options_(session.options()),
        checker_(session),
        recoveries_(session, checker_, record_options(options_.recover)) {}

  Status run() {
    ONCELOG_TRY_ASSIGN(Recording first, record_workload({}));
    if (!first.seen.refused_calls.empty()) {
      const std::string call(*first.seen.refused_calls.begin());
      if (first.exit_code.value_or(0) != 0) return use_block_recorder(call, first);
      session_.warn("the recorder refused " + call +
                    ", so the workload's fallback is tested; --fs ext4 tests asynchronous I/O");
    }
    ONCELOG_TRY(require_success(first));
    const std::optional<Gap> elsewhere = data_elsewhere(first);
    add_gap(elsewhere);
    if (elsewhere && elsewhere->is_fatal) return {};
    ONCELOG_TRY(require_recorded_change(first, elsewhere));
    session_.note_workload(first.trace.output, !first.exit_code);
    add_gap(late_lines(first));
    if (can_overtake_sync(first)) {
      slow_syncs_ = {std::clamp(options_.seconds / 6, 1.0, 10.0), first.syncs,
                     first.trace.operations.size()};
    }
    Status status = search_all(std::move(first.trace));
    coverage_.call_sites = sites_.call_sites();
    coverage_.recovery_states = recoveries_.states();
    session_.result().coverage = coverage_;
    if (!status.ok() || session_.has_failed()) return status;
    add_gaps_of_search();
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
  void add_gap(const std::optional<Gap>& gap) {
    if (gap) session_.result().gaps.push_back(*gap);
  }

  void add_gaps_of_search() {
    const bool is_out_of_time = !session_.must_stop() && session_.is_over();
    std::string remedy = "raise --seconds or --states";
    if (is_out_of_time) remedy = "raise --seconds, or add --jobs";
    if (session_.result().states >= options_.states) remedy = "raise --states";
    const std::optional<Gap> sites = sites_.gap(remedy, is_out_of_time);
    add_gap(sites);
    if (!sites && pairs_left_ > 0) {
      add_gap(Gap{"pairs", "the run omitted " + count_text(pairs_left_, "pair") + " of losses",
                  remedy});
    }
    if (fault_sites_left_ > 0)
      add_gap(Gap{"faults",
                  "no fault was injected at " + count_text(fault_sites_left_, "call site"),
                  remedy});
    if (slow_syncs_ && !has_tested_slow_syncs_)
      add_gap(Gap{"slow_syncs", "a reply that precedes its sync was not tested", remedy});
  }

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
    if (options_.keeps_going || options_.jobs > 1)
      session_.warn("the block recorder ignores --keep-going, --baseline and --jobs");
    session_.result().method = Method::kBlocks;
    return {};
  }

  /// A program may stop at a fault.
  static Status require_success(const Recording& recording) {
    if (recording.exit_code.value_or(0) == 0 || recording.trace.fault) return {};
    Error error = command_error("the workload", *recording.exit_code, recording.errors);
    if (!recording.seen.refused_move.empty()) {
      error.message += tools::text(
          "; moving {} failed with EXDEV, because the working directory acts as a mount "
          "point; keep temporary files in it, for example with TMPDIR=$PWD",
          recording.seen.refused_move);
    }
    return error;
  }

  RecordOptions record_options(const std::string& command) {
    return {.command = command,
            .directory = session_.work(),
            .seconds = session_.workload_seconds(),
            .bytes_max = static_cast<std::size_t>(options_.recording_mib) << 20U,
            .progress =
                [this](std::size_t operations, std::size_t bytes) {
                  session_.show_progress([&] {
                    return tools::text("recorded {} operations, {} MiB", operations, bytes >> 20U);
                  });
                },
            .siblings = siblings_};
  }

  Result<Recording> record_workload(const std::optional<Fault>& fault, bool is_slow = false) {
    ONCELOG_TRY(session_.prepare_work());
    ++session_.result().workloads;
    RecordOptions options = record_options(options_.workload);
    options.fault = fault;
    if (is_slow) options.slow_syncs = slow_syncs_;
    if (options.slow_syncs) options.slow_syncs->seed = session_.random().next();
    return record(options);
  }

  Status search_all(Trace trace) {
    std::optional<Search> first(std::in_place, std::move(trace), options_.ordering,
                                session_.random());
    count_plan(*first, true);
    session_.result().timeline = timeline_of(first->trace, first->durability,
                                             {first->trace.operations.size()}, kTimelineEvents);
    const PlannedFaults faults = plan_faults(first->trace, options_.faults, session_.random());
    fault_sites_left_ = faults.first_of_each_site.size();
    coverage_.faults.total = fault_sites_left_ + faults.others.size();
    ONCELOG_TRY(search_share(*first, first->representatives_end(), 2));
    for (const Fault& fault : faults.first_of_each_site) {
      ONCELOG_TRY_ASSIGN(const bool is_done, search_fault(fault, 1 + fault_sites_left_));
      if (is_done) --fault_sites_left_;
    }
    // The next recording may take all the remaining time.
    while (sites_.call_sites().covered == 0 && can_continue(*first))
      ONCELOG_TRY(check_next(*first, 1));
    if (slow_syncs_ && !session_.is_over()) ONCELOG_TRY(search_slow_syncs());
    ONCELOG_TRY(search_to_end(*first));
    pairs_left_ = static_cast<std::size_t>(std::ranges::count(
        std::span(first->plan).subspan(first->next), Strategy::kPair, &PlannedState::strategy));
    first.reset();
    for (const Fault& fault : faults.others)
      ONCELOG_TRY(search_fault(fault, 1));
    // A program with threads or clocks does something else each time.
    bool is_slow = false;
    for (std::uint64_t states = 0; !session_.is_over() && states < session_.result().states;) {
      states = session_.result().states;
      ONCELOG_TRY_ASSIGN(Trace again, record_again(std::exchange(is_slow, !is_slow)));
      Search search(std::move(again), options_.ordering, session_.random());
      count_plan(search, false);
      ONCELOG_TRY(search_to_end(search));
    }
    return {};
  }

  Result<Trace> record_again(bool is_slow) {
    ONCELOG_TRY_ASSIGN(Recording recording, record_workload({}, is_slow));
    if (const Status status = require_success(recording); !status.ok()) {
      if (!is_slow || !slow_syncs_) return status.error();
      session_.warn("with slow syncs, " + status.error().message);  // it may have a short timeout
    }
    return std::move(recording.trace);
  }

  /// Checks the acknowledgements that precede a sync, and the groups that no other recording has.
  Status search_slow_syncs() {
    ONCELOG_TRY_ASSIGN(Trace trace, record_again(true));
    Search search(std::move(trace), options_.ordering, session_.random());
    std::erase_if(search.plan, [&](const PlannedState& planned) {
      if (planned.strategy == Strategy::kAcknowledgement) return planned.group == kNothingUnsynced;
      return planned.rank > 0 || sites_.has_group_of(planned);
    });
    count_plan(search, true);
    ONCELOG_TRY(search_share(search, search.representatives_end(), 2));
    ONCELOG_TRY(search_share(search, search.plan.size(), 3));
    has_tested_slow_syncs_ = search.next > 0 || search.plan.empty();
    return {};
  }

  /// Returns false if a limit prevented it.
  Result<bool> search_fault(const Fault& fault, std::size_t shares) {
    if (session_.is_over()) return false;
    ONCELOG_TRY_ASSIGN(Recording recording, record_workload(fault));
    ONCELOG_TRY(require_success(recording));
    if (!recording.trace.fault) return true;  // this run made fewer calls
    Search search(std::move(recording.trace), options_.ordering, session_.random());
    count_plan(search, fault_sites_left_ > 0);
    ONCELOG_TRY(search_share(search, search.representatives_end(), shares));
    if (search.next > 0) ++coverage_.faults.covered;
    return search.next > 0;
  }

  bool can_continue(const Search& search) const {
    return !session_.is_over() && search.next < search.plan.size();
  }

  /// Follows the plan up to `end`, within one of `shares` parts of the remaining limits.
  Status search_share(Search& search, std::size_t end, std::size_t shares) {
    const std::uint64_t& states = session_.result().states;
    const std::uint64_t states_end =
        states + std::max<std::uint64_t>(1, (options_.states - states) / shares);
    const Deadline expired =
        deadline_after((options_.seconds - session_.elapsed()) / static_cast<double>(shares));
    while (!session_.is_over() && search.next < end) {
      ONCELOG_TRY(
          check_next(search, std::min<std::uint64_t>(end - search.next, states_end - states)));
      if (states >= states_end || expired()) break;
    }
    return {};
  }

  Status search_to_end(Search& search) {
    while (can_continue(search))
      ONCELOG_TRY(check_next(search, SIZE_MAX));
    const RandomSubsets subsets(search.trace, search.durability);
    if (subsets.empty()) return {};
    const std::uint64_t end = coverage_.random_subsets + kSubsetsPerRecording;
    while (coverage_.random_subsets < end && !session_.is_over()) {
      std::vector<CrashState> states(
          std::min<std::uint64_t>(checker_.batch_size(), end - coverage_.random_subsets));
      for (CrashState& state : states)
        state = subsets.draw(session_.random());
      ONCELOG_TRY_ASSIGN(const std::size_t checked, check(search, states));
      coverage_.random_subsets += checked;
    }
    return {};
  }

  Share& share_of(Strategy strategy) {
    if (strategy == Strategy::kAcknowledgement) return coverage_.acknowledgements;
    if (strategy == Strategy::kPair) return coverage_.pairs;
    return strategy == Strategy::kPrefix ? coverage_.prefixes : coverage_.single_operations;
  }

  /// A recording that only uses the remaining time is not required, or no run would be complete.
  void count_plan(const Search& search, bool is_required) {
    for (const PlannedState& planned : search.plan) {
      ++share_of(planned.strategy).total;
      if (is_required) sites_.require(search.trace, planned);
    }
  }

  Status check_next(Search& search, std::size_t count_max) {
    const std::size_t count = std::min(count_max, checker_.batch_size());
    ONCELOG_TRY_ASSIGN(const std::size_t checked, check(search, search.next_states(count)));
    for (const std::size_t end = search.next + checked; search.next < end; ++search.next) {
      ++share_of(search.plan[search.next].strategy).covered;
      sites_.cover(search.trace, search.plan[search.next]);
    }
    return {};
  }

  /// Returns the number of states that it checked.
  Result<std::size_t> check(Search& search, const std::vector<CrashState>& states) {
    ONCELOG_TRY_ASSIGN(const std::vector<CheckedState> batch, checker_.check(search, states));
    for (const CheckedState& checked : batch)
      ONCELOG_TRY(recoveries_.search_after(search, checked));
    return batch.size();
  }

  Session& session_;
  const TestOptions& options_;
  const std::shared_ptr<SiblingDirectories> siblings_ = std::make_shared<SiblingDirectories>();
  StateChecker checker_;
  RecoverySearch recoveries_;
  Coverage coverage_;
  SiteCoverage sites_;
  std::size_t fault_sites_left_ = 0;
  std::size_t pairs_left_ = 0;                 // of the first recording
  std::optional<SlowSyncOptions> slow_syncs_;  // set if the workload needs them
  bool has_tested_slow_syncs_ = false;
};

}  // namespace

Status test_system_calls(Session& session) {
  return SystemCallRun(session).run();
}

}  // namespace oncelog::crash_test
