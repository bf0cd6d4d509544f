// Writes accepted batches to segment files in offset order, and reports when they are written and
// when they are durable. It deals in bytes and offsets, not in batches or indexes.
//
// A commit is one vectored write and one sync. The next group consists of everything queued during
// a commit, and of the appends that its callers make in response, before the owner's next round. So
// the disk's latency is the batching window, there is no timer, and callers that wait for each
// other's commits come to share one. Only large groups are written concurrently with a sync.
//
// With a journal, a group is instead *staged*: copied into the next frame, to which the log's tail
// in memory refers. It is durable when the frame is, and is written to the segment later, in the
// background. A group that bypasses the journal waits until the tail is written, so a file never
// has a hole.
//
// INVARIANTS
//   I2  see Watermarks.
//   I7  after a failure nothing is submitted, and the owner fails every pending append. A failed
//       sync is never retried.
//   With `sync_before_roll`, written batches that are not yet durable never exceed
//   `unsynced_bytes_max`. A larger append is written in pieces (split_append.h), and counts as
//   written after the last one.
//   With `sync_before_roll`, or after a `synced` roll, a new segment is written only after the old
//   one is synced and the new file's name is durable. Otherwise a power loss could lose the new
//   file, or leave a gap before it.
//   A new segment is created only after the old one's zero-fill is durably removed (zero_ahead.h).
// THREADS  the shard's driver only.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "oncelog/buffer.h"
#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/base/cache_line.h"
#include "storage/journal/journal_router.h"
#include "storage/segment/submit_io.h"
#include "storage/segment/watermarks.h"
#include "storage/writer/memory_tail.h"
#include "storage/writer/split_append.h"
#include "storage/writer/write_queue.h"
#include "storage/writer/zero_ahead.h"

namespace oncelog {

/// Runs `work` on the executor, and afterwards `then` on the calling shard.
using RunInBackground = std::function<void(std::function<void()> work, std::function<void()> then)>;

class alignas(kCacheLineBytes) SegmentWriter final : public JournalClient {
 public:
  /// Notifications to the log. Called from `pump` and completions, never from `enqueue_*`.
  class Owner {
   public:
    Owner() = default;
    Owner(const Owner&) = delete;
    Owner& operator=(const Owner&) = delete;
    virtual ~Owner() = default;
    /// The oldest `count` queued writes are in the file, or with `staged` in the tail. Called
    /// before the watermark advances.
    virtual void on_writes_done(std::size_t count, bool staged) = 0;
    /// An operation completed: the watermarks may have advanced or, after a failure, less I/O is in
    /// flight.
    virtual void on_progress() = 0;
    /// Starts loading the state that `on_progress` uses.
    virtual void prefetch() const = 0;
    /// The queue reached a roll: create the file of `base` durably, then call `roll_done`.
    virtual void on_roll_needed(Offset base) = 0;
    /// The queue reached a roll that is deferred: make the segment active without a file, and
    /// return it. `on_roll_needed` follows once the previous segment is synced.
    virtual std::shared_ptr<TailFile> on_roll_staged(Offset base) = 0;
    /// Runs `write` in the background, again if it may succeed then, and passes on its result.
    virtual void write_behind(std::function<Status()> write, std::function<void(Status)> done) = 0;
    /// A write, sync or roll failed; nothing more will be submitted. Called again if a sync that
    /// was in flight fails too.
    virtual void on_writer_failed(const Error& error) = 0;
  };

  struct Options {
    std::int64_t unsynced_bytes_max = 8 << 20;  ///< applies only with sync_before_roll
    std::int64_t group_bytes_max = 1 << 20;     ///< of one write, unless one append is larger
    /// False for a log that acknowledges once written. Old segments are then synced after the roll,
    /// with a limit on how many may wait, and there is no zero-fill.
    bool sync_before_roll = true;
    ZeroAhead::Options zeros;
  };

  /// Where writing continues: after the log's last batch.
  struct End {
    std::shared_ptr<File> file;
    std::int64_t position = 0;
    Offset offset = 0;
  };
  SegmentWriter(Owner& owner, SubmitIo submit, RunInBackground run_in_background,
                const Options& options, End end);
  SegmentWriter(const SegmentWriter&) = delete;
  SegmentWriter& operator=(const SegmentWriter&) = delete;
  ~SegmentWriter() override = default;

  /// LIFETIME  `write` stays valid until `on_writes_done` reports it, or the writer has failed.
  void enqueue_write(QueuedWrite& write);
  using Roll = RollMode;
  /// Queues a roll to a new segment file.
  void enqueue_roll(Offset base, Roll roll = Roll::kNow);
  /// Calls `reached` once all earlier items are staged or written, or with the error that stopped
  /// the writer.
  void enqueue_barrier(std::function<void(Status)> reached);
  /// Requests that everything accepted so far becomes durable, in the journal or in segment files.
  void request_durable();
  /// Requests a sync of the segment files that covers everything accepted so far.
  void request_sync();
  /// Removes the zero-fill once the queue is empty and no write or sync is in flight.
  void request_trim() { trim_wanted_ = true; }
  /// Completes the roll that `on_roll_needed` requested. `tail` is the new segment of a log with a
  /// journal, unless `on_roll_staged` has returned it.
  void roll_done(Result<std::shared_ptr<File>> file, std::shared_ptr<TailFile> tail = nullptr);
  /// Submits what can be submitted. Call after enqueueing; cheap when there is nothing to do.
  void pump();
  /// Whether a group is waiting for the next `pump`, which the owner must schedule.
  bool is_gathering() const { return gathering_; }

  /// Small groups go through the shared journal (docs/journal.md). `tail` is the active segment.
  /// REQUIRES: quiet().
  void use_journal(JournalBinding binding, std::shared_ptr<TailFile> tail);
  /// Null if the log does not use one.
  JournalWriter* journal() const { return journal_router_.journal(); }
  /// Instead of a `pump` at the end of the round, if the journal can take what is queued next.
  bool request_turn();
  /// Stages the queue now. Returns whether everything accepted is staged or durable, and so
  /// precedes the journal's next entry.
  bool stage_queued();
  /// Nothing more becomes durable or reaches a file before all entries that the journal has now.
  /// REQUIRES: `stage_queued` has just returned true.
  void follow_journal() { journal_router_.follow(submitted_); }
  /// Makes sure that the writer does not stay busy with entries that nobody has asked to commit.
  void want_frames() const { journal_router_.want_frames(); }

  void take_turn() override;
  void finish_turn() override;
  void on_frame_durable(const LogMark& end) override;
  void on_frame_failed(const LogMark& end) override;
  void on_frame_lost(const Error& cause) override;
  void write_tail() override;
  void sync_file() override;
  void on_shared_sync_begun() override { shared_sync_covers_ = sync_point(); }
  void on_shared_sync_done() override;
  bool is_durable(const LogMark& end) const override { return end.bytes <= durable_bytes_; }
  bool has_failed() const override { return failed(); }

  /// Stops submitting, as after a failure, without notifying the owner.
  void abandon(const Error& why);
  /// If the log will be reloaded after `why` and has staged appends, lets those complete and then
  /// fails. They would otherwise be rejected and still be stored. Returns whether it does so.
  bool fail_after_frames(const Error& why);

  /// Releases all files and the journal after the last write.
  /// REQUIRES: quiet().
  void release_files();

  void set_options(const Options& options);
  [[gnu::always_inline]] void prefetch() const { prefetch_lines<6>(this); }
  const Watermarks& watermarks() const { return watermarks_; }
  std::int64_t queued_bytes() const { return queued_bytes_; }
  /// If true, the caller must schedule a `pump` for the next item that it enqueues.
  bool nothing_queued() const { return queue_.empty(); }
  bool failed() const { return health_ == Health::kFailed; }
  /// Nothing queued, nothing in flight.
  bool idle() const {
    return queue_.empty() && quiet() && !sync_wanted() && !must_trim() && !memory_.is_rolling() &&
           !(must_write_tail() && has_writable_tail());
  }
  /// No I/O is in flight, although items may be queued. Other code may change the files now.
  bool quiet() const {
    return !file_busy() && syncs_in_flight_ == 0 && !journal_router_.has_pending_frames();
  }
  const std::shared_ptr<File>& file() const { return file_; }

 private:
  /// The operation that has the segment file to itself. Syncs run concurrently with it.
  enum class FileTask : std::uint8_t { kNone, kWrite, kTailWrite, kCreate, kTrim };
  enum class Health : std::uint8_t {
    kRunning,
    kFailing,  ///< submits nothing, and fails with `failure_` once its frames have ended
    kFailed,
  };
  /// The writes that are committed together, linked from `first`.
  struct Group {
    QueuedWrite* first = nullptr;
    std::size_t count = 0;
    std::int64_t bytes = 0;
    std::size_t commits_wanted = 0;  // by this many of them
  };
  /// What a sync covers.
  struct SyncPoint {
    LogMark end;
    std::uint64_t first_frame_left = 0;
  };

  bool is_stopped() const { return health_ != Health::kRunning; }
  std::int64_t unsynced_bytes() const { return submitted_.bytes - durable_bytes_; }
  bool has_unsynced_piece() const { return durable_bytes_ < piece_end_bytes_; }
  bool has_unsynced_bypass() const { return durable_bytes_ < bypass_end_bytes_; }
  /// Whether the first item of the queue has to wait for running I/O.
  bool front_blocked() const {
    return runs(FileTask::kWrite) || runs(FileTask::kTrim) ||
           (runs(FileTask::kCreate) && !memory_.is_rolling());
  }
  bool file_busy() const { return !runs(FileTask::kNone); }
  bool runs(FileTask task) const { return file_task_ == task; }
  void begin_task(FileTask task) {
    ONCELOG_ASSERT(!file_busy());
    file_task_ = task;
  }
  void end_task(FileTask task) {
    ONCELOG_ASSERT(runs(task));
    file_task_ = FileTask::kNone;
  }
  void notify_and_submit();
  void submit_queued();
  bool start_front();
  bool must_gather() const;
  bool start_write();
  bool must_split(const QueuedWrite& write) const;
  void start_piece();
  Group take_group();
  void start_group();
  void request_room();
  void request_sync_to(Offset end) { sync_wanted_end_ = std::max(sync_wanted_end_, end); }
  void submit_batches(IoRequest request, bool is_commit);
  void add_zero_fill(IoRequest& request, bool is_commit);
  void submit_group(IoRequest request);
  void finish_group(IoCompletion&& completion);
  bool write_without_zeros(IoCompletion& completion);
  bool group_fits(std::int64_t group_bytes, std::int64_t next_bytes) const;
  bool must_trim() const { return trim_wanted_ && zeros_.is_ahead_of(position_); }
  bool trim();
  void finish_trim(const Status& status);
  bool start_roll();
  void enter_segment(Offset base);
  bool sync_wanted() const;
  SyncPoint sync_point() const { return {stored_, journal_router_.first_frame_not_in_file()}; }
  void start_sync();
  void finish_sync(IoCompletion&& completion);
  void on_synced(const SyncPoint& covered);
  void fail(const Error& error);
  // write_behind.cc
  bool may_stage() const;
  bool stage_group();
  bool stage_roll();
  bool drain_tail();
  bool has_writable_tail() const { return memory_.writable_end().bytes > stored_.bytes; }
  bool must_write_tail() const;
  void advance_tail();
  void start_tail_write();
  void finish_tail_write(const LogMark& end, const Status& status);
  void end_frame();
  void leave_arena();

  // A journaled append uses only the members up to `journal_router_`.
  Owner& owner_;
  WriteQueue queue_;
  std::int64_t queued_bytes_ = 0;
  std::uint32_t syncs_in_flight_ = 0;
  std::uint32_t unreported_ = 0;  // staged writes that wait for `finish_turn`
  FileTask file_task_ = FileTask::kNone;
  Health health_ = Health::kRunning;
  bool current_dirty_ = false;  // file_ has bytes that no started sync covers
  bool trim_wanted_ = false;
  bool pumping_ = false;
  bool gathering_ = false;
  std::int64_t position_;  // end of what was staged or submitted, in the newest segment
  Watermarks watermarks_;
  LogMark submitted_;                   // end of what was staged or submitted, without zero-fill
  LogMark stored_;                      // end of the completed writes
  std::int64_t durable_bytes_ = 0;      // the durable prefix of `submitted_`
  std::int64_t piece_end_bytes_ = 0;    // `submitted_` after the latest piece
  std::int64_t bypass_end_bytes_ = 0;   // `submitted_` after the latest write that was not staged
  std::int64_t tail_wanted_bytes_ = 0;  // `stored_` has to reach this
  Offset durable_wanted_end_;           // the durable end has to reach this
  Offset sync_wanted_end_;              // the synced end has to reach this
  std::unique_ptr<SplitAppend> split_;  // the bytes of the first item, while pieces remain
  Options options_;
  MemoryTail memory_;
  JournalRouter journal_router_;

  ZeroAhead zeros_;
  SubmitIo submit_;
  RunInBackground run_in_background_;
  std::shared_ptr<File> file_;  // of the previous segment, while a roll is deferred
  std::vector<std::shared_ptr<File>> unsynced_files_;  // older segments not yet synced
  std::vector<std::shared_ptr<File>> sync_files_;
  SyncPoint sync_covers_;
  std::optional<SyncPoint> shared_sync_covers_;
  std::size_t group_count_ = 0;        // appends that the write in flight completes
  std::vector<Buffer> group_buffers_;  // empty; the next group reuses its capacity
  std::size_t group_zeros_at_ = 0;     // index of the first zero-fill buffer in that write
  Status failure_;                     // of kFailing
};

}  // namespace oncelog
