// The file of a shard's shared journal. The commit pipeline fills its frames (frame_queue.h),
// and this class does what commits rarely wait for: it sizes the file, reclaims its space, writes
// void entries and handles failures.
//
// A log keeps a journaled group in memory until the TailScheduler has it written to its segment.
// The journal's start advances as WrittenTails syncs the segments. If all entries have to go, as
// when the ring is full or idle, many logs share one syncfs.
//
// Frames are written with `O_DIRECT` where the file system allows it. Where RWF_DSYNC is refused or
// may be ignored (storage/io/device_calls.h), an `fdatasync` follows the write.
//
// INVARIANTS
//   No header is written concurrently with a frame: a failed sync can drop the pages of both, and
//   only one sync would report it.
//   The flush of a frame or a header covers only its own bytes (RWF_DSYNC). Everything else that
//   writes the file, such as its creation and growth, syncs it before a frame depends on it.
//   Space is reused only after the header on disk has moved past it.
//   No frame is written after a failed write or sync. The logs sync their segments, and then the
//   file is removed. Until then no log may be truncated; see `void_entries`.
// THREADS  The shard's driver only.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/buffer.h"
#include "oncelog/io.h"
#include "oncelog/result.h"

#include "storage/io/shared_sync.h"
#include "storage/journal/frame_queue.h"
#include "storage/journal/held_entries.h"
#include "storage/journal/journal_file.h"
#include "storage/journal/journal_filter.h"
#include "storage/journal/journal_limits.h"
#include "storage/journal/journal_log.h"
#include "storage/journal/tail_scheduler.h"
#include "storage/journal/written_tails.h"
#include "storage/segment/submit_io.h"

namespace oncelog {

class JournalWriter {
 public:
  struct Options {
    std::string directory;         ///< the data directory
    std::uint64_t generation = 0;  ///< differs from the directory's earlier journals
    JournalLimitRules limits;  ///< a configured file size is a multiple of 4 KiB, at least 64 KiB
    JournalNumber number = 0;
    SharedSync* shared_sync = nullptr;  ///< null: segments are synced individually
    std::uint64_t device = 0;           ///< of `directory`, for `shared_sync`
  };
  /// Runs the first function on a background thread, then the second on the shard's driver.
  using Background = std::function<void(std::function<Status()>, std::function<void(Status)>)>;
  /// The services that the journal needs from its shard.
  struct Driver {
    SubmitIo submit;
    Background background;
    /// Has a round of the commit pipeline run.
    std::function<void()> want_round;
    /// Optional. Reports that the journal is unusable: for kDiskFull until space returns, and
    /// otherwise permanently.
    std::function<void(const Error&)> on_failure = nullptr;
    /// Optional. The disk space that is held for tails, if the disk is short of space.
    std::function<std::optional<std::int64_t>()> allowance = nullptr;
    /// Optional. While true, the file does not grow into the space that is released for tails.
    std::function<bool()> is_disk_full = nullptr;
    /// Optional. Measures the disk and returns the size that the file may have. Blocks.
    std::function<std::int64_t(const JournalUsage&)> budget = nullptr;
    /// Optional. As `background`, for work that waits for the I/O scheduler. Without it, tails and
    /// the file's growth are not scheduled.
    Background scheduled = nullptr;
    /// Optional. Reports that the ring is full, and unusable until this failed log is restored.
    std::function<void(const TopicPartition&)> on_pinned = nullptr;
    /// Optional. Without it, the device never counts as fast.
    std::function<std::int64_t()> now_ns = nullptr;
    /// Optional. Reports a frame that has become durable on a fast device.
    std::function<void()> on_fast_frame = nullptr;
    /// For a simulated disk, which takes no time unless it was given a speed.
    bool ignores_instant_commits = false;
  };

  JournalWriter(FileSystem& files, DeviceCostMeter& meter, Driver driver, const Options& options);

  /// Starts creating the file. Until it exists, every log syncs its own segment.
  void start();

  /// Registers a log and returns its state, which is the same object if the log is reopened. The
  /// journal calls `client` until `leave`.
  JournalLog& join(const JournalLogName& name, JournalClient& client);
  /// The log that last joined for a partition; null if there is none.
  JournalLog* find_log(const TopicPartition& partition);
  /// Detaches a log that closed or failed. REQUIRES: none of its frames is in flight.
  void leave(JournalLog& log, Offset acknowledged_end, Offset synced_end = 0,
             std::shared_ptr<UnsyncedTail> tail = nullptr);
  /// The log will neither write its tail nor sync, so nothing may wait for that.
  void on_log_failed(JournalLog& log);
  /// Set before a log is closed for its deletion, and cleared if that fails. Meanwhile it holds its
  /// entries as a failed log does, but is not reported as one. No effect on a log that has failed.
  static void set_being_deleted(JournalLog& log, bool is_being_deleted) {
    log.is_being_deleted_ = is_being_deleted && log.is_healthy();
  }
  /// Releases all entries of a deleted log.
  void forget(JournalLog& log);
  /// Call before a partition's name is used again. Voids the entries of its deleted logs, and in
  /// the same frame those of all other deleted logs.
  void void_deleted(const TopicPartition& partition, std::function<void(Status)> done);

  // The calls of a round, in this order. Groups are added between the first two.
  void begin_round();
  /// Submits the next frame if it is wanted, and returns its size, or else 0.
  std::int64_t write_frame();
  /// Starts the tail writes that are due.
  void end_round();

  enum class Room : std::uint8_t {
    kYes,
    kLater,  ///< the frame, the ring or the memory for tails is full; ask in a later round
    kNo,     ///< the journal is not open, the disk is short of space, or waiting would not help
  };
  /// Starts making room if the answer is kLater.
  Room ask_for_room(const JournalLog& log, std::int64_t batches_bytes);
  /// Whether the next frame takes entries of this total size now, however they are divided.
  bool has_room_for(std::int64_t entries_bytes) const;
  /// A frame is written once something wants it, or after a tick or two. Add to it only while
  /// `is_open`.
  FrameQueue& frames() { return frames_; }
  /// Has the frames that the log waits for written.
  void want_entries_of(const JournalLog& log) {
    if (log.awaited_frame_ == next_sequence()) want_frame();
  }

  TailScheduler& tails() { return tails_; }
  WrittenTails& written() { return written_; }
  void on_tail_written(JournalLog& log, std::int64_t memory_bytes);
  /// Writes a tail that is in the page cache to the device. REQUIRES: `tails().is_paced()` was
  /// true.
  void write_back(const File& file, std::int64_t position, std::int64_t bytes);
  /// A segment sync has covered the log's entries in the frames before `first_frame_left`.
  void on_synced(JournalLog& log, std::uint64_t first_frame_left);

  /// Durably cancels the log's entries that end at or below `end`. Call it before truncating or
  /// replacing the segments with those batches, so that replay cannot restore removed data. If
  /// failed logs leave no room for a void entry, the journal is reduced to their entries instead,
  /// which can fail with an I/O error.
  /// REQUIRES: the batches that are to be kept are synced in their segments.
  void void_entries(JournalLog& log, Offset end, std::function<void(Status)> done);

  /// About every 50 ms: empties an idle journal, lowers automatic limits, and resumes after a
  /// temporary problem.
  void tick();
  /// Before all logs close: works towards syncing the entries before frame `goal` with one syncfs.
  /// Returns false once that is done, or if each log has to sync its own segment.
  bool drain_before(std::uint64_t goal);
  /// Removes the file unless a log still depends on it. Call it after all logs are closed.
  void close(std::function<void(Status)> done);

  const HeldEntries& held() const { return held_; }
  /// The durable frames with the unsynced entries of closed logs, for `JournalReader::open`. A
  /// log's frames are not overwritten while it holds them. REQUIRES: each log holds entries.
  JournalHeader frames_of(const std::vector<const JournalLog*>& logs) const;
  /// The sequence number of the next frame to be written.
  std::uint64_t next_sequence() const { return frames_.next_sequence(); }
  std::int64_t used_bytes() const { return frames_.ring().used_bytes(); }
  JournalNumber number() const { return options_.number; }
  bool is_open() const { return state_ == State::kOpen; }

 private:
  enum class State : std::uint8_t {
    kNone,  ///< the file is not yet created, or was removed
    kOpen,
    kFailed,  ///< the file exists but is no longer written
  };
  struct PendingVoid {
    JournalLog* log;
    Offset end;
    std::function<void(Status)> done;
  };

  /// One syncfs for the segments of all logs.
  struct SharedSyncState {
    std::shared_ptr<SharedSync::Batch> batch;  // null if the file system has none, or one failed
    std::uint64_t goal = 0;                    // waits for the tails before this frame; 0: none
    bool is_running = false;
    bool is_optional = false;  // only idleness has asked for `goal`
  };

  struct Rate {
    std::int64_t last_second_bytes = 0;
    std::int64_t this_second_bytes = 0;

    std::int64_t bytes_per_second() const { return std::max(last_second_bytes, this_second_bytes); }
    /// The last second is halved, so that the growth that a burst asked for is finished after it.
    void end_second() {
      last_second_bytes = std::max(std::exchange(this_second_bytes, 0), last_second_bytes / 2);
    }
  };
  struct LoadState {
    std::int64_t busy_logs = 0;  // with entries, at a recent peak
    Rate frames;                 // at which the ring fills
    // Without each frame's last block. That is mostly padding, and zero-filling a larger ring for
    // small commits would cost more than the additional syncs of their few records.
    Rate entries;
    std::int64_t peak_second_bytes = 0;  // of the entries, in the last minutes
    std::size_t ticks = 0;
  };
  struct SizeState {
    std::int64_t disk_bytes = 0;       // the journal's share of the disk
    std::int64_t budget_bytes = 0;     // the size that the file may have
    std::int64_t file_bytes = 0;       // at least the ring's size
    std::int64_t in_older_header = 0;  // its `file_bytes_min`
    std::int64_t used_bytes_max = 0;   // the use of the ring that its size should allow for
    bool is_busy = false;              // the file is being resized, or the budget renewed
    // Since the budget was renewed:
    std::int64_t written_bytes = 0;
    std::size_t ticks = 0;
    std::optional<ErrorCode> failure = {};  // of a resize
  };
  /// The frames from the header's `sequence_end` on.
  struct UnrecordedFrames {
    std::int64_t bytes = 0;
    std::size_t ticks = 0;  // since the first one
  };
  /// Deleted logs whose entries may be live.
  struct DeletedLogs {
    std::multimap<TopicPartition, JournalLog*> unvoided;
    std::size_t count = 0;  // in `logs_`
    std::size_t voiding = 0;
    Status failure;  // the last one
    std::vector<std::pair<TopicPartition, std::function<void(Status)>>> waiters;
  };

  /// Ring space reserved for void entries, which must always fit.
  static constexpr std::int64_t kVoidReserveBytes = 4 * kJournalBlockBytes;

  // journal_writer.cc
  bool is_disk_full() const { return driver_.is_disk_full && driver_.is_disk_full(); }
  void want_frame();
  bool accepts_group(std::int64_t bytes) const;
  Room wait_for_ring();
  void report_pinned();
  void time_frame(std::int64_t bytes);
  void finish_frame(const Status& status);
  void write_durably(Buffer bytes, std::int64_t position, std::function<void(Status)> done);
  void fail(const Error& cause);
  void stop_writing();
  void note_failure(const Error& cause);
  void resume();
  // journal_size.cc
  std::int64_t request_disk_bytes(const JournalUsage& usage) const;
  static std::int64_t budget_of(const JournalLimits& limits, std::int64_t disk_bytes);
  JournalLimits wanted_limits() const;
  void renew_budget();
  void end_size_task();
  bool can_grow() const;
  bool is_oversized() const;
  void adjust_size();
  void resize_file(std::int64_t size, bool is_urgent);
  // journal_space.cc
  std::int64_t spare_bytes(std::int64_t capacity) const;
  void reclaim_space();
  bool can_share_sync(std::uint64_t goal) const;
  bool is_shared_sync_due() const;
  void sync_segments(std::uint64_t goal);
  void sync_written_tails();
  void release_old_frames();
  void empty_if_idle();
  void end_idleness();
  void start_shared_sync();
  std::uint64_t oldest_held_frame() const;
  void advance_start(bool force);
  void finish_header(const JournalHeader& next, const Status& status);
  void start_voids();
  void release_deleted();
  bool is_pinned_by_failed_log() const;
  void maybe_remove_file();
  void reduce_to_failed_logs();
  void finish_reduction(const std::set<TopicPartition>& kept, const Status& reduced);
  void finish_removal(const Status& removed);

  FileSystem& files_;
  DeviceCostMeter& meter_;
  const Driver driver_;
  const Options options_;
  JournalLimits limits_;
  LoadState load_;
  SizeState size_;
  std::optional<std::int64_t> allowance_;  // at the start of the round
  State state_ = State::kNone;
  std::shared_ptr<File> file_;
  bool syncs_ranges_ = false;  // its file system can sync a write by itself
  JournalHeader header_;       // the last durable header
  UnrecordedFrames unrecorded_;
  std::optional<ReducedJournalEnd> reduced_end_;  // while void entries can be appended there
  std::uint32_t joined_logs_ = 0;
  std::list<JournalLog> logs_;                    // keeps their addresses
  std::map<TopicPartition, JournalLog*> newest_;  // excludes deleted logs
  DeletedLogs deleted_;
  TailScheduler tails_;
  WrittenTails written_;
  HeldEntries held_;
  SharedSyncState shared_sync_;
  FrameArena arena_;
  FrameQueue frames_;
  std::vector<PendingVoid> voids_waiting_;
  std::vector<PendingVoid> voids_added_;  // to the next frame
  std::vector<PendingVoid> voids_in_flight_;
  std::int64_t frame_begun_ns_ = 0;  // of the one in flight
  std::uint64_t last_void_ = 0;      // the newest frame with a void entry; 0: none
  bool is_filling_ = false;          // between `begin_round` and `write_frame`
  bool header_in_flight_ = false;
  bool needs_ring_space_ = false;  // a log waits for it
  bool removing_ = false;
  bool has_reported_pinned_ = false;  // since the oldest entry was last that of a healthy log
  bool is_stopped_by_pin_ = false;    // and not by a failure of the file
  bool wants_retry_ = false;          // after a lack of resources, or of room in the ring
  bool lacks_space_ = false;  // the last failure was kDiskFull, and no file has been created since
  std::size_t pending_operations_ = 0;  // I/O operations and background tasks
  std::size_t idle_ticks_ = 0;          // since the last frame began
  std::uint64_t ticked_frame_ = 0;      // had entries and was not written at the last tick
  std::function<void(Status)> on_closed_;
};

}  // namespace oncelog
