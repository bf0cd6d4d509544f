// Writes each distinct crash state to the working directory, and checks it once.
#include "tools/torture/crash_test/state_checker.h"

#include <algorithm>
#include <filesystem>
#include <tuple>
#include <utility>

#include "tools/common/text.h"
#include "tools/torture/crash_test/trace/directory.h"

namespace oncelog::crash_test {
namespace {

/// A diagnosis may take as long as the search, and at least this long.
constexpr double kDiagnosisSecondsMin = 60;
constexpr std::size_t kDiagnosisChecksMax = 300;

std::uint64_t state_key(const FileTree& tree, std::string_view lines) {
  return combine_hashes(tree.digest(), hash_of(lines));
}

/// A cause has its grouped id, unless the baseline accepts only the plain one. The same cause in
/// another directory is then still searched for, and reported.
std::pair<std::string, IdForm> choose_id(const Trace& trace, const CrashState& reduced,
                                         bool is_first_start, const TestOptions& options) {
  const auto id_in = [&](IdForm form) {
    std::string id = cause_id(trace, reduced, form);
    if (is_first_start && !id.empty()) id += kFirstStartContext;
    return std::pair(id, form);
  };
  auto grouped = id_in(IdForm::kGrouped);
  if (options.baseline.accepts(grouped.first)) return grouped;
  auto plain = id_in(IdForm::kPlain);
  return options.baseline.accepts(plain.first) ? plain : grouped;
}

}  // namespace

Search::Search(Trace recorded, MetadataMode ordering, sim::Random& random)
    : trace(std::move(recorded)),
      durability(trace, ordering),
      replayer(trace, ordering),
      plan(plan_states(trace, durability, random)) {}

std::string Search::describe_crash(const CrashState& state) const {
  const bool is_restarted = trace.restart && *trace.restart < state.point;
  const std::size_t begin = is_restarted ? *trace.restart : trace.begin;
  const std::size_t end = trace.operations.size();
  const std::string crash =
      state.point == begin
          ? "power loss before the first operation"
          : tools::text("power loss after operation {} of {}", state.point - begin, end - begin);
  const std::string earlier =
      is_restarted ? tools::text("kill after operation {}", begin - trace.begin) : earlier_crash;
  return earlier.empty() ? crash : earlier + ", then in the recovery " + crash;
}

std::vector<CrashState> Search::next_states(std::size_t count_max) const {
  std::vector<CrashState> states;
  for (std::size_t at = next; at < plan.size() && states.size() < count_max; ++at)
    states.push_back(crash_state_of(plan[at], durability));
  return states;
}

std::size_t Search::representatives_end() const {
  std::size_t end = plan.size();
  while (end > 0 && plan[end - 1].rank > 0)
    --end;
  return end;
}

std::size_t StateChecker::batch_size() const {
  constexpr std::size_t kStatesPerJob = 8;  // many equal a checked state
  const TestOptions& options = session_.options();
  const auto jobs = static_cast<std::size_t>(options.jobs);
  // Recoveries follow their batch, and a large one would leave them no time.
  const std::size_t wanted = jobs == 1 || !options.recover.empty() ? jobs : jobs * kStatesPerJob;
  return std::min<std::uint64_t>(wanted, options.states - session_.result().states);
}

Result<Verdict> StateChecker::run_check(const FileTree& tree, std::string_view lines) {
  ONCELOG_TRY(write_directory(tree, session_.work()));
  return session_.check(lines);
}

Result<Verdict> StateChecker::verdict_of(const FileTree& tree, std::string_view lines,
                                         std::uint64_t key) {
  if (!verdicts_.contains(key)) {
    ONCELOG_TRY_ASSIGN(Verdict verdict, run_check(tree, lines));
    verdicts_.emplace(key, std::move(verdict));
  }
  return verdicts_.at(key);
}

Result<Verdict> StateChecker::verdict_of(Search& search, const CrashState& state) {
  const FileTree tree = search.replayer.crash(state);
  const std::string_view lines = search.trace.lines_at(state.point);
  return verdict_of(tree, lines, state_key(tree, lines));
}

Result<std::vector<CheckedState>> StateChecker::run_checks(Search& search,
                                                           const std::vector<CrashState>& states) {
  std::vector<CheckedState> started;
  CheckPool pool(session_, verdicts_);
  for (const CrashState& planned : states) {
    CrashState state = found_.without_found_losses(search.trace, planned);
    const FileTree tree = search.replayer.crash(state);
    const std::string_view lines = search.trace.lines_at(state.point);
    const std::uint64_t key = state_key(tree, lines);
    if (!verdicts_.contains(key)) session_.probe_states().offer(tree, lines);
    started.push_back({std::move(state), key});
    if (session_.options().jobs == 1) {
      ONCELOG_TRY(verdict_of(tree, lines, key));
      break;
    }
    ONCELOG_TRY(pool.start(tree, lines, key));
    if (pool.has_failure() || session_.must_stop() ||
        session_.elapsed() >= session_.options().seconds)
      break;
  }
  return started;
}

Result<std::vector<CheckedState>> StateChecker::check(Search& search,
                                                      const std::vector<CrashState>& states) {
  ONCELOG_TRY_ASSIGN(std::vector<CheckedState> batch, run_checks(search, states));
  for (CheckedState& checked : batch) {
    if (session_.has_failed()) break;
    if (!verdicts_.contains(checked.key)) ONCELOG_TRY(verdict_of(search, checked.state));
    const Verdict verdict = verdicts_.at(checked.key);
    checked.passed = verdict.failure.empty();
    checked.is_new = searched_.insert(checked.key).second;
    if (checked.is_new) session_.count_state(search.trace.lines_at(checked.state.point));
    // Other losses can leave the same files, so a repeated state may have another cause.
    if (checked.passed || (!checked.is_new && is_check_flaky_)) continue;
    const Status explained = explain_all(search, checked.state);
    if (explained.ok()) continue;
    ONCELOG_TRY(fail(search, checked.state, verdict));
    return explained.error();
  }
  return batch;
}

Status StateChecker::explain_all(Search& search, const CrashState& state) {
  CrashState rest = found_.without_found_losses(search.trace, state);
  while (true) {
    ONCELOG_TRY(explain(search, rest));
    const std::size_t losses = rest.losses.size();
    rest = found_.without_found_losses(search.trace, rest);
    if (rest.losses.size() == losses || session_.is_over()) return {};
  }
}

Status StateChecker::explain(Search& search, const CrashState& state) {
  const Trace& trace = search.trace;
  const std::size_t checks_end = verdicts_.size() + kDiagnosisChecksMax;
  const Deadline expired =
      deadline_after(std::max(session_.options().seconds, kDiagnosisSecondsMin));
  const auto is_out_of_time = [&] { return expired() || verdicts_.size() >= checks_end; };
  const auto tree_fails = [&](const FileTree& tree, std::string_view lines) -> Result<bool> {
    session_.show_progress([] { return "a check failed; looking for the cause"; });
    ONCELOG_TRY_ASSIGN(const Verdict verdict, verdict_of(tree, lines, state_key(tree, lines)));
    return !verdict.failure.empty();
  };
  std::optional<CrashState> passing;
  const auto fails = [&](const CrashState& tried) {
    Result<bool> is_failing = tree_fails(search.replayer.crash(tried), trace.lines_at(tried.point));
    if (is_failing.ok() && !*is_failing) passing = tried;
    return is_failing;
  };
  ONCELOG_TRY_ASSIGN(const bool is_failing, fails(state));
  if (!is_failing) return {};
  ONCELOG_TRY_ASSIGN(const Reduction reduction,
                     reduce_state(trace, state, {fails, is_out_of_time}));
  const CrashState& reduced = reduction.state;
  // The unreduced state decides. A write of the first start that is never synced can be reduced to
  // a crash before the first line, although it also loses acknowledged data.
  const bool is_first_start =
      trace.lines_at(state.point).empty() && !session_.probe_states().end().lines.empty();
  IdForm form = IdForm::kPlain;  // explains the fewest other losses
  if (!found_.contains(trace, reduced, is_first_start)) {
    ONCELOG_TRY_ASSIGN(const Verdict verdict, verdict_of(search, reduced));
    ONCELOG_TRY_ASSIGN(const bool repeats, is_repeatable(search, reduced, passing));
    if (!repeats) return fail(search, reduced, verdict, false);
    CheckFailure failure{{}, verdict.failure, verdict.output};
    ONCELOG_TRY_ASSIGN(failure.diagnosis, diagnose(trace, state, reduction,
                                                   {session_.options().ordering, tree_fails}));
    form = IdForm::kGrouped;
    if (reduction.is_minimal)
      std::tie(failure.id, form) = choose_id(trace, reduced, is_first_start, session_.options());
    ONCELOG_TRY(add_failure(search, reduced, std::move(failure)));
  }
  if (reduction.equivalent) found_.add(trace, *reduction.equivalent, is_first_start, form);
  found_.add(trace, reduced, is_first_start, form);
  return {};
}

/// A cause rests on the difference between these states. A fast check is repeated more often.
Result<bool> StateChecker::is_repeatable(Search& search, const CrashState& failing,
                                         const std::optional<CrashState>& passing) {
  constexpr int kRoundsMax = 4;
  const Deadline expired = deadline_after(2);
  const auto check_again = [&](const CrashState& state) {
    return run_check(search.replayer.crash(state), search.trace.lines_at(state.point));
  };
  for (int round = 0; round == 0 || (round < kRoundsMax && !expired()); ++round) {
    ONCELOG_TRY_ASSIGN(const Verdict again, check_again(failing));
    if (again.failure.empty()) return false;
    if (!passing) continue;
    ONCELOG_TRY_ASSIGN(const Verdict control, check_again(*passing));
    if (!control.failure.empty()) return false;
  }
  return true;
}

Status StateChecker::fail(Search& search, const CrashState& state, const Verdict& verdict,
                          bool repeats) {
  CheckFailure failure{{}, verdict.failure, verdict.output};
  failure.is_repeatable = repeats;
  if (!repeats) is_check_flaky_ = true;
  return add_failure(search, state, std::move(failure));
}

Status StateChecker::add_failure(Search& search, const CrashState& state, CheckFailure failure) {
  std::vector<CheckFailure>& failures = session_.result().failures;
  const auto is_similar = [&](const CheckFailure& earlier) {
    return earlier.id == failure.id && earlier.is_repeatable == failure.is_repeatable &&
           (!failure.id.empty() || earlier.what == failure.what);
  };
  if (std::ranges::any_of(failures, is_similar)) return {};
  const std::string_view lines = search.trace.lines_at(state.point);
  failure.crash = crash_text(search.describe_crash(state), lines);
  failure.is_in_baseline = session_.options().baseline.accepts(failure.id);
  failure.timeline = timeline_of(search.trace, search.durability, state, kTimelineEvents);
  failures.push_back(std::move(failure));
  if (failures.back().is_in_baseline) return {};
  std::string operations;
  for (const TimelineEvent& event : timeline_of(search.trace, search.durability, state, SIZE_MAX))
    operations += tools::text("{:6} {:8} {}\n", event.number, to_string(event.kind), event.text);
  std::error_code ignored;  // the next step reports it
  std::filesystem::create_directory(directory_of(session_.kept_state()), ignored);
  ONCELOG_TRY(write_directory(search.replayer.crash(state), session_.kept_state()));
  return session_.keep(lines, operations);
}

}  // namespace oncelog::crash_test
