// Writes each distinct crash state to the working directory, and checks it once.
#include "tools/torture/crash_test/state_checker.h"

#include <algorithm>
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

}  // namespace

Search::Search(Trace recorded, MetadataMode ordering, sim::Random& random)
    : trace(std::move(recorded)),
      durability(trace, ordering),
      replayer(trace, ordering),
      plan(plan_states(trace, durability, random)) {}

std::string Search::describe_crash(const CrashState& state) const {
  const std::string crash =
      state.point == trace.begin
          ? "power loss before the first operation"
          : tools::text("power loss after operation {} of {}", state.point - trace.begin,
                        trace.operations.size() - trace.begin);
  return earlier_crash.empty() ? crash : earlier_crash + ", then in the recovery " + crash;
}

Result<Verdict> StateChecker::verdict_of(const FileTree& tree, std::string_view lines,
                                         std::uint64_t key) {
  if (!verdicts_.contains(key)) {
    ONCELOG_TRY(write_directory(tree, session_.work()));
    ONCELOG_TRY_ASSIGN(Verdict verdict, session_.check(lines));
    verdicts_.emplace(key, std::move(verdict));
  }
  return verdicts_.at(key);
}

Result<bool> StateChecker::check(Search& search, const CrashState& state) {
  const FileTree tree = search.replayer.crash(state);
  const std::string_view lines = search.trace.lines_at(state.point);
  const std::uint64_t key = state_key(tree, lines);
  if (verdicts_.contains(key)) return false;
  ONCELOG_TRY_ASSIGN(const Verdict verdict, verdict_of(tree, lines, key));
  session_.count_state(verdict, lines, search.describe_crash(state));
  if (session_.result().failure) {
    ONCELOG_TRY(keep(search, state));
    ONCELOG_TRY(explain(search, state));
  }
  return true;
}

Status StateChecker::fail(Search& search, const CrashState& state, const Verdict& verdict) {
  session_.result().failure = {
      crash_text(search.describe_crash(state), search.trace.lines_at(state.point)), verdict.failure,
      verdict.output};
  return keep(search, state);
}

Status StateChecker::keep(Search& search, const CrashState& state) {
  session_.result().timeline = timeline_of(search.trace, search.durability, state, kTimelineEvents);
  std::string operations;
  for (const TimelineEvent& event : timeline_of(search.trace, search.durability, state, SIZE_MAX))
    operations += tools::text("{:6} {:8} {}\n", event.number, to_string(event.kind), event.text);
  ONCELOG_TRY(write_directory(search.replayer.crash(state), session_.kept_state()));
  return session_.keep(search.trace.lines_at(state.point), operations);
}

Status StateChecker::explain(Search& search, const CrashState& state) {
  const std::size_t earlier_checks = verdicts_.size();
  const Deadline expired =
      deadline_after(std::max(session_.options().seconds, kDiagnosisSecondsMin));
  const auto fails = [&](const FileTree& tree, std::string_view lines) -> Result<bool> {
    session_.show_progress([] { return "a check failed; looking for the cause"; });
    ONCELOG_TRY_ASSIGN(const Verdict verdict, verdict_of(tree, lines, state_key(tree, lines)));
    return !verdict.failure.empty();
  };
  const auto is_out_of_time = [&] {
    return expired() || verdicts_.size() - earlier_checks >= kDiagnosisChecksMax;
  };
  ONCELOG_TRY_ASSIGN(
      Diagnosis diagnosis,
      diagnose(search.trace, state, {session_.options().ordering, fails, is_out_of_time}));
  const CrashState& reduced = diagnosis.state;
  const std::uint64_t key =
      state_key(search.replayer.crash(reduced), search.trace.lines_at(reduced.point));
  ONCELOG_TRY(fail(search, reduced, verdicts_.at(key)));
  session_.result().failure->diagnosis = std::move(diagnosis);
  return {};
}

}  // namespace oncelog::crash_test
