// Counts how much of a simulated transaction run used the shared journal.
#pragma once

#include <cstdint>

namespace oncelog::torture {

struct JournalUse {
  /// Commits in a store with a journal that waited for their markers, by the syncs that they took.
  /// Several mean a fallback, or a concurrent sync for a roll or for journal space.
  std::uint64_t commits_in_one_sync = 0;
  std::uint64_t commits_in_several_syncs = 0;
  std::uint64_t journal_failures = 0;  ///< processes in which a journal write or sync failed
  std::uint64_t segment_failures = 0;  ///< those of them in which a segment failed too

  void add(const JournalUse& other) {
    commits_in_one_sync += other.commits_in_one_sync;
    commits_in_several_syncs += other.commits_in_several_syncs;
    journal_failures += other.journal_failures;
    segment_failures += other.segment_failures;
  }
};

}  // namespace oncelog::torture
