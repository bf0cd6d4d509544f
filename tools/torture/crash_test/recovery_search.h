// `--recover`: records the recovery from a crash state, and crashes that too.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "oncelog/result.h"

#include "tools/torture/crash_test/recorder/recorder.h"
#include "tools/torture/crash_test/state_checker.h"

namespace oncelog::crash_test {

class RecoverySearch {
 public:
  RecoverySearch(Session& session, StateChecker& checker, RecordOptions recovery)
      : session_(session), checker_(checker), recovery_(std::move(recovery)) {}

  /// A state that lost nothing is also that of a kill, whose unsynced changes can still be lost.
  Status search_after(Search& search, const CheckedState& checked);
  std::uint64_t states() const { return states_; }

 private:
  bool is_new_kill(const Search& search, const CheckedState& checked);
  Status check_some(Search& recovery);

  Session& session_;
  StateChecker& checker_;
  const RecordOptions recovery_;
  std::set<std::uint64_t> kills_;
  std::map<std::uint64_t, std::size_t> checks_by_group_;
  std::uint64_t states_ = 0;
};

}  // namespace oncelog::crash_test
