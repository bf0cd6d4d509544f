// The journal's state for one log, and its interface to that log's segment writer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/base/cache_line.h"
#include "storage/journal/journal_format.h"

namespace oncelog {

/// A point between two appends of a log.
struct LogMark {
  Offset offset = 0;
  std::int64_t bytes = 0;  ///< of all batches before it, since the log was loaded
};

/// The acknowledged batches that a stopped segment writer has not synced. They restore its log
/// without a read of the journal.
struct UnsyncedTail {
  struct Segment {
    std::shared_ptr<File> view;  ///< has the segment's path, and owns the memory of `unwritten`
    std::shared_ptr<File> file;  ///< null if its roll was deferred
    std::int64_t position = 0;   ///< of `unwritten`
    std::vector<std::span<const std::byte>> unwritten;
  };
  /// The descriptors through which unsynced batches were written, and so report their errors.
  std::vector<std::shared_ptr<File>> written;
  std::vector<Segment> segments;  ///< oldest first
  bool has_failed_sync = false;   ///< of `written`, so that only the journal has those batches
};

/// Called by the shard's driver.
class JournalClient {
 public:
  JournalClient() = default;
  JournalClient(const JournalClient&) = delete;
  JournalClient& operator=(const JournalClient&) = delete;
  virtual ~JournalClient() = default;

  /// Starts loading what `on_frame_durable` uses. Step 1 may read what step 0 has loaded.
  virtual void prefetch_for_frame(int /*step*/) const {}
  // Each `FrameQueue::add` or `follow` ends with one of the next three calls, in order.
  virtual void on_frame_durable(const LogMark& end) = 0;
  /// The log must write its batches up to `end` to its segments, and sync them.
  virtual void on_frame_failed(const LogMark& end) = 0;
  /// As `on_frame_failed`, but batches that had to become durable first are lost. The log must
  /// fail.
  virtual void on_frame_lost(const Error& cause) = 0;

  /// Writes the durable batches that are only in memory; see `TailScheduler::on_write_done`.
  virtual void write_tail() = 0;
  /// Follows a `write_tail`, except while the store closes. The log may save its sidecar, which
  /// then needs no further write of the tail. `is_early`: the device has spare time.
  virtual void on_tail_requested(bool /*is_early*/) {}
  /// Writes and syncs the log's segments, so that the journal can reclaim space.
  virtual void sync_file() = 0;
  /// Syncs what is in the segments, without writing the tail. False if that is already synced.
  virtual bool sync_written() = 0;
  /// A sync of the whole file system begins, and has succeeded.
  virtual void on_shared_sync_begun() = 0;
  virtual void on_shared_sync_done() = 0;

  virtual bool is_durable(const LogMark& end) const = 0;
  /// True if the log has failed, and so will not sync until it is reloaded.
  virtual bool has_failed() const = 0;
  /// True while a sync of the log's own is running. The log asks for a round when it ends.
  virtual bool is_syncing() const = 0;
};

/// Owned by the journal, because entries outlive the log that wrote them.
class alignas(kCacheLineBytes) JournalLog {
 public:
  explicit JournalLog(JournalLogName name, std::uint32_t number)
      : name_(std::move(name)), number_(number) {}

  const JournalLogName& name() const { return name_; }
  /// Null while the log is closed.
  JournalClient* client() const { return client_; }
  bool is_healthy() const { return client_ != nullptr && !client_->has_failed(); }
  /// True if the journal has entries of this log that no segment sync covers.
  bool holds_entries() const { return first_unsynced_ != 0; }
  /// The log's durable end offset when it was last closed.
  Offset acknowledged_end() const { return acknowledged_end_; }
  /// The end offset that was synced in its segments then.
  Offset synced_end() const { return synced_end_; }
  /// Null unless the log is closed, holds entries, and no sync of its writer has failed.
  const std::shared_ptr<UnsyncedTail>& unsynced_tail() const { return unsynced_tail_; }

  /// Orders logs by a frame, and reproducibly if that is the same.
  struct ByFrame {
    std::uint64_t frame;
    JournalLog* log;
    bool operator<(const ByFrame& other) const {
      return std::pair(frame, log->number_) < std::pair(other.frame, other.log->number_);
    }
  };

 private:
  friend class HeldEntries;
  friend class FrameQueue;
  friend class JournalWriter;
  friend class TailScheduler;
  friend class WrittenTails;

  // Frames are given by sequence number, and 0 means none. A first frame is a lower bound.
  // An append uses the first two cache lines, which end with `memory_bytes_`.
  JournalLogName name_;
  std::uint32_t number_;
  bool sync_requested_ = false;
  bool is_large_ = false;
  bool write_requested_ = false;
  JournalClient* client_ = nullptr;
  std::uint64_t last_frame_ = 0;     // of any entry, synced or not
  std::uint64_t awaited_frame_ = 0;  // the last one that the log has waited for
  std::uint64_t first_unsynced_ = 0;
  std::uint64_t last_unsynced_ = 0;
  std::uint64_t first_unwritten_ = 0;
  std::uint64_t first_after_write_ = 0;  // of the entries that the running write leaves out
  std::int64_t memory_bytes_ = 0;
  std::int64_t requested_bytes_ = 0;  // `memory_bytes_` when its write was requested
  Offset acknowledged_end_ = 0;
  Offset synced_end_ = 0;
  std::shared_ptr<UnsyncedTail> unsynced_tail_;
  bool awaits_sync_ = false;       // in WrittenTails
  bool is_being_deleted_ = false;  // closed for that, without a failure
  bool is_deleted_ = false;
};

}  // namespace oncelog
