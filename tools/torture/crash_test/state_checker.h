// Runs the user's check on simulated crash states, and explains each new kind of failure.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

#include "tools/torture/crash_test/check_pool.h"
#include "tools/torture/crash_test/search/causes.h"
#include "tools/torture/crash_test/search/plan.h"
#include "tools/torture/crash_test/session.h"

namespace oncelog::crash_test {

inline constexpr std::size_t kTimelineEvents = 40;

/// A trace, and the progress of the search in it.
struct Search {
  Search(Trace recorded, MetadataMode ordering, sim::Random& random);
  Search(const Search&) = delete;
  Search& operator=(const Search&) = delete;
  ~Search() = default;

  std::string describe_crash(const CrashState& state) const;
  /// The planned states from `next` on.
  std::vector<CrashState> next_states(std::size_t count_max) const;
  /// The position in `plan` by which every group has had a state.
  std::size_t representatives_end() const;

  const Trace trace;
  const Durability durability;
  Replayer replayer;
  std::vector<PlannedState> plan;
  std::size_t next = 0;       ///< in `plan`
  std::string earlier_crash;  ///< for a trace of the recovery: the crash that it recovers from
};

struct CheckedState {
  CrashState state;  ///< without the losses that were known to fail
  std::uint64_t key = 0;
  bool is_new = false;  ///< no equal state was searched before
  bool passed = false;
};

class StateChecker {
 public:
  explicit StateChecker(Session& session) : session_(session) {}

  /// The number of states that keeps all jobs busy, within the run's limit.
  std::size_t batch_size() const;
  /// Checks the first state, and with several jobs the following ones, until the run is over or a
  /// check fails. Failures go into the session's result.
  Result<std::vector<CheckedState>> check(Search& search, const std::vector<CrashState>& states);
  /// Records a failure without a cause, unless a similar one is recorded.
  Status fail(Search& search, const CrashState& state, const Verdict& verdict, bool repeats = true);

 private:
  Result<std::vector<CheckedState>> run_checks(Search& search,
                                               const std::vector<CrashState>& states);
  Result<Verdict> run_check(const FileTree& tree, std::string_view lines);
  Result<Verdict> verdict_of(const FileTree& tree, std::string_view lines, std::uint64_t key);
  Result<Verdict> verdict_of(Search& search, const CrashState& state);
  Status explain_all(Search& search, const CrashState& state);
  Status explain(Search& search, const CrashState& state);
  Result<bool> is_repeatable(Search& search, const CrashState& failing,
                             const std::optional<CrashState>& passing);
  Status add_failure(Search& search, const CrashState& state, CheckFailure failure);

  Session& session_;
  Verdicts verdicts_;
  std::set<std::uint64_t> searched_;  // the keys of `verdicts_` that the search has counted
  FoundCauses found_;
  bool is_check_flaky_ = false;
};

}  // namespace oncelog::crash_test
