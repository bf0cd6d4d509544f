// Opening a store with many logs: progress reports, prefetching, and a trial without a full replay.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/store.h"

namespace oncelog {

struct StoreProgress {
  enum class Phase : std::uint8_t {
    kReplaying,  ///< counts the bytes of one journal
    kOpening,    ///< counts the logs of one call that opens or creates several
    kClosing,    ///< counts the logs that `Store::close` has closed
  };
  Phase phase = Phase::kReplaying;
  std::int64_t done = 0;
  std::int64_t total = -1;  ///< -1: unknown
};

struct StartupOptions {
  /// Called after each step, on any thread and concurrently, until the store is closed. It must not
  /// block, throw or call the store.
  std::function<void(const StoreProgress&)> on_progress = nullptr;
  /// For a trial: if set, a journal left by a crash is replayed only into the logs of these topics.
  /// If it has records of others, it is kept for the next start. Their logs then fail to open with
  /// kBusy, and calls that would remove the journal, including `close`, fail with kNotOpen.
  std::optional<std::set<std::string>> replayed_topics = {};
  /// For the program that fills the data directories: opens them although they have the file
  /// `oncelog.restore`.
  bool is_restoring = false;
};

/// `Store::open` with further options.
///
/// Errors:
/// - Those of `Store::open`.
/// - kBusy: `replayed_topics` is set, and the journal conflicts with their logs, so that it must be
///   replayed in full.
Result<std::shared_ptr<Store>> start_store(const StoreOptions& options,
                                           const StartupOptions& startup);

/// The logs that have had records and have lost their directories, sorted.
std::vector<TopicPartition> lost_logs_of(const Store& store);

/// Loads the directories and small files of all logs into the page cache, with few device requests.
/// `Store::open_logs` does that itself; call this before reading those files in another way. It
/// blocks, takes no lock, changes nothing and ignores errors.
void prefetch_data_dirs(Io& io, const std::vector<std::string>& data_dirs);

}  // namespace oncelog
