// Lets a segment file reach further than its batches, in zeros, so that commits find blocks that
// were written before: their syncs then have data to write, and no size and no block list.
//
// It begins when a segment has had some durable commits. From then on a commit that would make the
// file grow carries zeros for the next ones in its own write, behind its batches. Nobody else
// writes to the file, so no commit ever waits for zeros but for those that it brings, and its sync
// covers them. Large commits gain nothing and get none.
//
// FORMAT  The segment with the highest base may end in zeros, behind its last batch. They are cut
//   off durably before the next segment begins, when the log is idle and when it is closed; after a
//   crash by recovery.
// INVARIANTS  No error here is one of the log: without zeros its file grows with each commit, as at
//   first.
// THREADS  the shard's driver only.
#pragma once

#include <cstdint>
#include <vector>

#include "oncelog/buffer.h"

namespace oncelog {

class ZeroAhead {
 public:
  struct Options {
    std::int64_t commits_before = 64;                     ///< of a segment, before its first zeros
    std::int64_t file_bytes_max = std::int64_t{1} << 30;  ///< no zeros behind this position
  };

  void set_options(const Options& options) { options_ = options; }
  /// Another file, or another length: it ends at `position`, behind its last batch.
  void restart(std::int64_t position);
  /// Batches are being written up to `end`.
  void on_write(std::int64_t end);
  /// The same for batches that are synced next: how many zeros the write is to bring behind them.
  std::int64_t on_commit_write(std::int64_t end);
  /// So many bytes of batches have become durable together.
  void on_commit(std::int64_t bytes);
  /// There was no space for zeros: this file gets no more.
  void give_up() { given_up_ = true; }

  /// Whether the file may be longer than `position`.
  bool is_ahead_of(std::int64_t position) const { return file_end_ > position; }

 private:
  Options options_;
  std::int64_t file_end_ = 0;  // at least the file's size
  std::int64_t commits_ = 0;
  std::int64_t commit_bytes_ = 0;  // a moving mean
  bool given_up_ = false;          // for this file
};

/// Adds so many zeros to what a write consists of. They all lie in the same memory.
void add_zeros(std::int64_t bytes, std::vector<Buffer>& buffers);

}  // namespace oncelog
