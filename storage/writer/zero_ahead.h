// Extends a segment file with zeros past its last batch, so that commits overwrite existing blocks.
// Their syncs then write only data, and neither the file size nor the block map.
//
// Zero-fill starts after a segment has had `commits_before` durable commits. A commit that would
// extend the file then appends zeros for the following commits to its own write. There is no other
// writer, so a commit waits only for its own zeros, and its sync covers them. Large commits would
// gain nothing, and get no zero-fill.
//
// FORMAT  The segment with the highest base offset may have zeros after its last batch. They are
//   durably truncated before a roll, when the log is idle, on close, and by recovery after a crash.
// INVARIANTS  A lack of space for zero-fill never fails the log. The file then grows with each
//   commit.
// THREADS  the shard's driver only.
#pragma once

#include <cstdint>
#include <vector>

#include "oncelog/buffer.h"

namespace oncelog {

class ZeroAhead {
 public:
  struct Options {
    std::int64_t commits_before = 64;  ///< commits to a segment before its zero-fill starts
    std::int64_t file_bytes_max = std::int64_t{1} << 30;  ///< no zeros past this position
  };

  void set_options(const Options& options) { options_ = options; }
  /// Starts over for a new or truncated file, whose last batch and size end at `position`.
  void restart(std::int64_t position);
  /// Records a write of batches up to `end`.
  void on_write(std::int64_t end);
  /// Like `on_write`, for batches that are synced next. Returns the zero bytes to add to the write.
  std::int64_t on_commit_write(std::int64_t end);
  /// Records that one sync made `bytes` of batches durable.
  void on_commit(std::int64_t bytes);
  /// Disables zero-fill for this file, after the disk had no space for it.
  void disable() { disabled_ = true; }

  /// Whether the file may be longer than `position`.
  bool is_ahead_of(std::int64_t position) const { return file_end_ > position; }

 private:
  Options options_;
  std::int64_t file_end_ = 0;  // at least the end of the zero-fill
  std::int64_t commits_ = 0;
  std::int64_t commit_bytes_ = 0;  // moving average
  bool disabled_ = false;          // for this file
};

/// Appends buffers with `bytes` zeros in total. They all share the same memory.
void add_zeros(std::int64_t bytes, std::vector<Buffer>& buffers);

}  // namespace oncelog
