// Appends of 1 KiB to random logs that share a journal.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/store.h"

#include "tools/bench/measure/histogram.h"

namespace oncelog::tools::bench {

/// The size up to which an automatic journal grows with few busy logs.
inline constexpr std::int64_t kFewLogsJournalBytes = 256 << 20;

/// The appended bytes after which a journal of this size has wrapped around, with a margin.
constexpr std::int64_t bytes_to_wrap(std::int64_t journal_bytes) {
  return journal_bytes * 5 / 4;
}

struct JournalLogs {
  std::shared_ptr<Store> store;
  std::vector<std::shared_ptr<Log>> logs;
};

StoreOptions journal_store_options(const std::string& directory, std::int64_t journal_bytes);
/// Creates partitions 0..count-1 of the topic "t".
Result<JournalLogs> create_journal_logs(const StoreOptions& options, std::int64_t count,
                                        const LogOptions& log_options = {});

/// Keeps `in_flight` appends in flight. Returns the acknowledgements per second.
Result<double> append_closed_loop(const JournalLogs& logs, int in_flight,
                                  std::chrono::milliseconds time);
/// Returns the latencies, counted from each append's scheduled time.
Result<Histogram> append_at_rate(const JournalLogs& logs, double per_second,
                                 std::chrono::milliseconds time);
/// Whether the journal has its full size and the store has appended as many bytes. Also true after
/// four times as many, because appends that bypass the journal do not make it grow. An
/// automatic size is not known in advance, so that journal is warm once it has wrapped around.
bool is_journal_warm(const Store& store, const StoreOptions& options);
/// Appends until `is_journal_warm`, so that later appends do not wait for the journal to grow.
Status fill_journal(const JournalLogs& logs, const StoreOptions& options);

}  // namespace oncelog::tools::bench
