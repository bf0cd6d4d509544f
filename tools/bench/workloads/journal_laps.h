// Reads how far a running store has advanced through its journal.
#pragma once

#include <cstdint>
#include <string>

namespace oncelog::tools::bench {

/// All zero if the store has no journal.
struct JournalProgress {
  std::int64_t file_bytes = 0;
  std::uint64_t generation = 0;
  std::uint64_t first_live_frame = 0;  ///< the space of all earlier frames has been reclaimed
};

/// Reads only the header blocks, so it can be called under load.
JournalProgress read_journal_progress(const std::string& data_dir);

/// The journal space reclaimed since `before`, in multiples of the file's size. It is estimated
/// from the number of frames and the mean size of a sample. Appends that bypass the journal do not
/// count.
double journal_laps_since(const std::string& data_dir, const JournalProgress& before);

}  // namespace oncelog::tools::bench
