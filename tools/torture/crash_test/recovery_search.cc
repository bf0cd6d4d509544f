// Each recovery gets a few crash states, from the least tested groups.
#include "tools/torture/crash_test/recovery_search.h"

#include <algorithm>
#include <vector>

#include "tools/common/text.h"
#include "tools/torture/crash_test/trace/directory.h"

namespace oncelog::crash_test {

bool RecoverySearch::is_new_kill(const Search& search, const CheckedState& checked) {
  const Trace& trace = search.trace;
  if (!checked.state.losses.empty()) return false;
  // After a failed sync, a crash state lacks data that would still be in the page cache.
  if (trace.fault && trace.operations[*trace.fault].kind == OperationKind::kFailedSync)
    return false;
  const std::size_t unsynced =
      search.durability.losing_everything(checked.state.point).losses.size();
  return unsynced > 0 && kills_.insert(combine_hashes(checked.key, unsynced)).second;
}

Status RecoverySearch::search_after(Search& search, const CheckedState& checked) {
  if (recovery_.command.empty() || !checked.passed || session_.is_over()) return {};
  const bool is_kill = is_new_kill(search, checked);
  if (!is_kill && !checked.is_new) return {};
  const CrashState& state = checked.state;
  ONCELOG_TRY(write_directory(search.replayer.crash(state), session_.work()));
  RecordOptions options = recovery_;
  options.earlier_lines = search.trace.lines_at(state.point);
  if (is_kill) options.killed = &search.trace;
  options.kill_point = state.point;
  ONCELOG_TRY_ASSIGN(Recording recording, record(options));
  if (const int exit_code = recording.exit_code.value_or(0); exit_code != 0) {
    if (is_exec_failure(exit_code))
      return command_error("the recovery", exit_code, recording.errors);
    return checker_.fail(search, state,
                         {tools::text("the recovery exited with {}", exit_code), recording.errors});
  }
  Search recovery(std::move(recording.trace), session_.options().ordering, session_.random());
  if (!is_kill) recovery.earlier_crash = search.describe_crash(state);
  return check_some(recovery);
}

Status RecoverySearch::check_some(Search& recovery) {
  constexpr std::size_t kStatesPerRecovery = 8;
  std::ranges::stable_sort(recovery.plan, {}, [&](const PlannedState& planned) {
    return planned.rank + checks_by_group_[planned.group];
  });
  const std::uint64_t end = states_ + kStatesPerRecovery;
  while (!session_.is_over() && states_ < end && recovery.next < recovery.plan.size()) {
    const std::size_t count = std::min<std::uint64_t>(checker_.batch_size(), end - states_);
    ONCELOG_TRY_ASSIGN(const auto batch, checker_.check(recovery, recovery.next_states(count)));
    for (const CheckedState& checked : batch) {
      ++checks_by_group_[recovery.plan[recovery.next++].group];
      if (checked.is_new) ++states_;
    }
  }
  return {};
}

}  // namespace oncelog::crash_test
