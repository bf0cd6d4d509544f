// Runs the user's check on simulated crash states, and explains the first failure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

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

  const Trace trace;
  const Durability durability;
  Replayer replayer;
  std::vector<PlannedState> plan;
  std::size_t next = 0;       ///< in `plan`
  std::string earlier_crash;  ///< for a trace of the recovery: the crash that it recovers from
};

class StateChecker {
 public:
  explicit StateChecker(Session& session) : session_(session) {}

  /// Returns false if an equal state was checked before. A failure goes into the session's result.
  Result<bool> check(Search& search, const CrashState& state);
  /// Records a failure that no check found, and keeps its state.
  Status fail(Search& search, const CrashState& state, const Verdict& verdict);

 private:
  Result<Verdict> verdict_of(const FileTree& tree, std::string_view lines, std::uint64_t key);
  Status keep(Search& search, const CrashState& state);
  Status explain(Search& search, const CrashState& state);

  Session& session_;
  std::map<std::uint64_t, Verdict> verdicts_;  // by the digest of the files and lines
};

}  // namespace oncelog::crash_test
