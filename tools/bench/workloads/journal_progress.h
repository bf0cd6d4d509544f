// The size of a running store's journal, and how far the store has advanced through it.
#pragma once

#include <cstdint>
#include <string>

#include "oncelog/store.h"

namespace oncelog::tools::bench {

/// The size up to which an automatic journal grows with few busy logs.
inline constexpr std::int64_t kFewLogsJournalBytes = 256 << 20;

/// The appended bytes after which a journal of this size has wrapped around, with a margin.
constexpr std::int64_t bytes_to_wrap(std::int64_t journal_bytes) {
  return journal_bytes * 5 / 4;
}

StoreOptions journal_store_options(const std::string& directory, std::int64_t journal_bytes);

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

/// Whether the journal has its full size and the store has appended as many bytes. Also true after
/// four times as many, because appends that bypass the journal do not make it grow. An
/// automatic size is not known in advance, so that journal is warm once it has wrapped around.
bool is_journal_warm(const Store& store, const StoreOptions& options);

}  // namespace oncelog::tools::bench
