// Brings the segment files up to what a left journal holds: before any log of the root is opened.
//
// After a power cut the segment files may lack what was acknowledged, and the journal has it.
// Entries are taken in order. All that no later entry makes void is written to its place, whether
// it seems to be there or not: a sync that failed may have left it in the page cache only. The
// files are synced then, or left to the caller to sync. Nothing in the journal changes, so a crash
// at any step begins again; the caller removes it when all is durable. The argument, case by case:
// docs/journal.md.
//
// A log that another writer has opened since is left as it is: after the end of a process
// everything was in its files, and what it did with them is its right.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "recovery/plan/recover.h"
#include "storage/journal/journal_file.h"
#include "storage/journal/journal_format.h"

namespace oncelog {

/// What became of the entries of one log.
struct ReplayedLog {
  TopicPartition name;
  /// Everything below was acknowledged or synced: a fact for the durable floor D.
  Offset durable_end = 0;
  std::string note;        ///< a sentence, empty when nothing is to be told
  bool kept_some = false;  ///< some of it belongs to the log no more, and lies beside it
};

struct JournalReplay {
  bool found = false;             ///< there was a journal
  std::vector<ReplayedLog> logs;  ///< in the order of their first entries
  std::vector<std::string> notes;
  /// The journal has to stay until these are synced, by these very objects: they were opened before
  /// they were written to, so each of them hears of every write that fails. Until then no log may
  /// be cut.
  std::vector<std::shared_ptr<File>> unsynced;
  std::int64_t bytes_read = 0;
  std::int64_t bytes_written = 0;
  std::vector<JournalNumber> journals;  ///< those that were found
};

/// Runs task(0) to task(count - 1), at the same time where there are threads for it.
using InParallel =
    std::function<void(std::size_t count, const std::function<void(std::size_t)>& task)>;

struct JournalReplayOptions {
  /// So many files may be left unsynced; 0: all is durable in the end. None is left when a log is
  /// not as we left it: once it has been open nothing would tell that any more.
  std::size_t unsynced_files_max = 0;
  InParallel in_parallel = {};           ///< null: one after the other
  const JournalLogName* only = nullptr;  ///< one log; null: all
  /// Entries that end above are left out: they were never acknowledged.
  Offset end_offset_max = std::numeric_limits<Offset>::max();
  /// See JournalReader: for a journal that is in use.
  std::uint64_t sequence_end = std::numeric_limits<std::uint64_t>::max();
  std::optional<JournalHeader> from = {};
  std::set<TopicPartition> skipped = {};      ///< logs whose entries are not replayed
  std::optional<JournalNumber> journal = {};  ///< one journal; none: all
};

/// Replays the journals in `root`, if any. Their order does not matter, because no log has entries
/// in two of them (J8). kDamaged for an invalid header; errors of reading and writing.
Result<JournalReplay> replay_journal(
    FileSystem& files, const std::string& root,
    const std::function<RootFacts(const TopicPartition&)>& facts_of,
    const JournalReplayOptions& options = {});

}  // namespace oncelog
