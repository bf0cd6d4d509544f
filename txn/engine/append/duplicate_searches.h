// Looks for the originals of retried batches that have left their producer's cached batches. The
// searches run on the executor, a page at a time, so that appends and other tasks continue.
//
// THREADS  the shard's driver, which also runs the completions.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>

#include "oncelog/batch_header.h"
#include "oncelog/result.h"

#include "txn/engine/append/log_tail.h"
#include "txn/engine/read/batch_search.h"
#include "txn/engine/read/log_reader.h"
#include "txn/engine/state/log_context.h"

namespace oncelog {

class DuplicateSearches {
 public:
  using Searched = std::function<void(const Result<std::optional<BatchHeader>>&)>;
  /// Beyond this, a search fails with kBusy.
  static constexpr std::size_t kSearchesMax = 256;

  DuplicateSearches(const LogContext& log, LogTail& tail, const LogReader& reader)
      : log_(log), tail_(tail), reader_(reader) {}

  /// Nothing unless `retry` has its producer's epoch and precedes the cached batches.
  std::optional<BatchSearch> plan(const BatchHeader& retry) const;
  /// The outcome is void if the log is not open when `done` runs.
  void start(const BatchSearch& search, Searched done);

 private:
  void advance(const std::shared_ptr<BatchSearch>& search, const Status& last_step,
               const Searched& done);

  const LogContext log_;
  LogTail& tail_;
  const LogReader& reader_;
  std::size_t running_ = 0;
};

}  // namespace oncelog
