// The many-log workload: durable appends to random logs from one event loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "oncelog/store.h"

#include "tools/bench/measure/run_figures.h"
#include "tools/bench/workloads/append_work.h"

namespace oncelog::tools::bench {

/// A run with fewer laps of the journal favours an engine that defers its segment writes.
inline constexpr double kJournalLapsMin = 2;

/// The read of a single log can be short enough to fit into a burst of a rate-limited disk.
inline constexpr std::int64_t kColdReadLogsMax = 128;

/// Batches of 1 KiB, including their headers, to random logs.
inline constexpr AppendWork kRandomKibBatches{.record_bytes = 950,
                                              .log_choice = LogChoice::kRandom};

struct ManyLogsWork {
  std::int64_t logs = 1;
  std::int64_t in_flight = 64;
  std::int64_t records = 1;  ///< per batch
  std::int64_t record_bytes = 1024;
  std::int64_t journal_mib = 0;  ///< 0: the store's default options
  std::int64_t run_ms = 2000;
  std::int64_t rate = 0;         ///< appends per second; 0 for a closed loop
  std::int64_t warm_up_mib = 0;  ///< of record values; 0: each engine's own warm-up
  bool cold_read = false;        ///< after the run, read `cold_logs` logs from the device
  std::int64_t cache_mib = 0;    ///< the limit of a `CacheEvictor`; 0: writes use new pages
  /// With the shared journal, repeats `run_ms` until `journals_appended` is `kJournalLapsMin`.
  bool extends_run = false;

  std::int64_t batch_bytes() const { return records * record_bytes; }
  /// The least default warm-up, after which evictions have begun.
  std::int64_t cache_warm_up_mib() const { return cache_mib + cache_mib / 4; }
  /// They are evenly spaced: the i-th is log i * logs / cold_logs().
  std::int64_t cold_logs() const { return std::min(logs, kColdReadLogsMax); }
};

struct ManyLogsRun {
  RunFigures figures;
  /// Only with the shared journal: its size when the warm-up ended, and the laps after that.
  std::int64_t journal_bytes = 0;
  double journal_laps = 0;
  /// The measured appends in multiples of the journal's final size, with those that bypassed it.
  double journals_appended = 0;
  std::int64_t journal_final_bytes = 0;
  std::int64_t run_ms = 0;  ///< the measured time
};

/// Runs the workload on a new store in a temporary directory under `parent`. With the journal, the
/// default warm-up continues until `is_journal_warm`.
Result<ManyLogsRun> append_to_many_logs(const std::string& parent, const ManyLogsWork& work,
                                        CommitStrategy commit);

/// Appends until `is_journal_warm`, so that later appends do not wait for the journal to grow.
/// REQUIRES: the store has its own thread.
Status fill_journal(const StoreLogs& logs, const StoreOptions& options);

/// Completes the writeback that earlier runs left on the file system of `directory`.
Status sync_file_system(const std::string& directory);

/// Removes the directories of closed logs in a temporary directory, and ignores errors. On a file
/// system mounted with `discard`, each removal can wait milliseconds for the disk.
void remove_concurrently(const std::vector<std::string>& directories);

}  // namespace oncelog::tools::bench
