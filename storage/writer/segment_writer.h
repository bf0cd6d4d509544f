// The end of one log, as the commit pipeline sees it: its appends, its ends, its write buffer (the
// *tail*) and its segment file. It deals in bytes and offsets, not in indexes.
//
// commit_pipeline.cc has the steps of a commit, segment_writer.cc the rolls and failures, and
// write_behind.cc the later writes of journaled batches.
//
// The writer tracks its progress twice. `Watermarks` has six offsets, which readers and
// acknowledgements use. The writer's own marks also count bytes, which size the writes and limit
// the unsynced data. Offsets alone would not do: a very large append is written and synced in
// parts, and no offset advances until the last one. An append moves both sets like this:
//
//   Event                           Marks that pass it             Ends that pass it
//   `enqueue_write`                 none (see `queued_bytes_`)     accepted
//   through the journal:
//     it is copied into a frame     `submitted_`                   staged, once it is indexed
//     the frame is durable          `released_`, `durable_bytes_`  written, durable
//     the tail is written           `stored_`                      file
//     the segment is synced         none                           synced
//   directly to the segment:
//     the write starts              `submitted_`                   none
//     the write ends                `stored_`                      staged, written, file
//     the segment is synced         `durable_bytes_`               durable, synced
//
// So `stored_.offset` is the file end, `durable_bytes_` is the durable end in bytes, and the
// written end is the higher of those two ends. Either can lead: a journaled batch is durable before
// it is in the file, and a direct one afterwards. `submitted_` is at or past all other marks.
//
// `released_` has no counterpart among the ends. It is the end of the journaled batches that may be
// written to the segment (J9), and direct writes do not move it. It passes `durable_bytes_` only
// after a journal failure, when the batches of a failed frame must be written in order to become
// durable.
//
// INVARIANTS
//   I7  after a failure nothing is submitted, and the owner fails every pending append. A failed
//       sync is never retried.
//   In a durable log, or after a `kSynced` roll, a new segment is written only after the old one is
//   synced and the new file's name is durable. Otherwise a power loss could lose the new file, or
//   leave a gap before it.
//   A new segment is created only after the old one's zero-fill is durably removed (zero_ahead.h).
// THREADS  the shard's driver only.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "oncelog/buffer.h"
#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/base/cache_line.h"
#include "storage/journal/journal_writer.h"
#include "storage/segment/submit_io.h"
#include "storage/segment/watermarks.h"
#include "storage/writer/append_list.h"
#include "storage/writer/commit_pipeline.h"
#include "storage/writer/split_append.h"
#include "storage/writer/tail_file.h"
#include "storage/writer/zero_ahead.h"

namespace oncelog {

/// Runs `work` on the executor, and afterwards `then` on the calling shard.
using RunInBackground = std::function<void(std::function<void()> work, std::function<void()> then)>;

/// The batch that a log's next journal entry continues.
struct LastBatch {
  Offset segment_base = 0;
  std::int64_t position = -1;  ///< in that segment; -1 if it is empty
  std::uint32_t crc = 0;
};

/// A log's journal, and the log's end when it starts to use it. All earlier data must be synced.
struct JournalBinding {
  JournalWriter* writer = nullptr;  ///< null if the log does not use a journal
  LastBatch last_batch;
  JournalLogName log;
  std::shared_ptr<TailFile> tail;  ///< the active segment
};

class alignas(kCacheLineBytes) SegmentWriter final : public JournalClient {
 public:
  /// Notifications to the log. Called from `pump`, rounds and completions, never from `enqueue_*`.
  class Owner {
   public:
    Owner() = default;
    Owner(const Owner&) = delete;
    Owner& operator=(const Owner&) = delete;
    virtual ~Owner() = default;
    /// The started appends are in the file, or with `staged` in the tail, and must be indexed.
    /// Called before the watermark advances.
    virtual void on_writes_done(bool staged) = 0;
    /// An operation completed: the watermarks may have advanced or, after a failure, less I/O is in
    /// flight.
    virtual void on_progress() = 0;
    /// Starts loading what `on_writes_done` uses, in the steps 0 to 2 of `run_prefetched`.
    virtual void prefetch_indexing(int /*step*/) const {}
    /// Starts loading what `on_progress` uses.
    virtual void prefetch_progress() const {}
    /// The queue reached a roll: create the file of `base` durably, then call `roll_done`.
    virtual void on_roll_needed(Offset base) = 0;
    /// The queue reached a roll that is deferred: make the segment active without a file, and
    /// return it. `on_roll_needed` follows once the previous segment is synced.
    virtual std::shared_ptr<TailFile> on_roll_staged(Offset base) = 0;
    /// Runs `write` in the background, again if it may succeed then, and passes on its result.
    virtual void write_behind(std::function<Status()> write, std::function<void(Status)> done) = 0;
    /// See `JournalClient::on_tail_requested`.
    virtual void on_tail_requested(bool /*is_early*/) {}
    /// A write, sync or roll failed; nothing more will be submitted. Called again if a sync that
    /// was in flight fails too.
    virtual void on_writer_failed(const Error& error) = 0;
  };

  struct Options {
    std::int64_t unsynced_bytes_max = 8 << 20;  ///< applies only to a durable log
    std::int64_t group_bytes_max = 1 << 20;     ///< of one write, unless one append is larger
    /// False for a log that acknowledges once written. Old segments are then synced after the roll,
    /// with a limit on how many may wait, and there is no journal and no zero-fill.
    bool is_durable = true;
    bool is_linked = false;  ///< to another disk, whose load says nothing about the shard's
    ZeroAhead::Options zeros;
  };

  /// Where writing continues: after the log's last batch.
  struct End {
    std::shared_ptr<File> file;
    std::int64_t position = 0;
    Offset offset = 0;
    JournalBinding journal;
  };
  SegmentWriter(Owner& owner, CommitPipeline& pipeline, SubmitIo submit,
                RunInBackground run_in_background, const Options& options, End end);
  SegmentWriter(const SegmentWriter&) = delete;
  SegmentWriter& operator=(const SegmentWriter&) = delete;
  ~SegmentWriter() override { ONCELOG_ASSERT(!is_waiting_); }

  /// LIFETIME  `write` stays valid until the owner removes it from `appends`.
  void enqueue_write(QueuedWrite& write);
  /// Queues a roll to a new segment file.
  void enqueue_roll(Offset base, RollMode mode);
  /// Calls `reached` once all earlier items are staged or written, or with the error that stopped
  /// the writer. Call `pump` afterwards.
  void enqueue_barrier(std::function<void(Status)> reached);
  /// Requests that everything accepted so far becomes durable, in the journal or in segment files.
  void request_durable();
  /// Requests a sync of the segment files that covers everything accepted so far.
  void request_sync();
  /// Requests a sync of everything staged or written, without urgency: the tail is written
  /// now, and its segment is synced later together with those of the journal's other logs.
  void request_sync_soon();
  /// Removes the zero-fill once the queue is empty and no write or sync is in flight.
  void request_trim() { trim_wanted_ = true; }
  /// Starts the pending I/O that the calls above have requested; cheap when there is none.
  void pump();
  /// Completes the roll that `on_roll_needed` requested. `tail` is the new segment of a log with a
  /// journal, unless `on_roll_staged` has returned it.
  void roll_done(Result<std::shared_ptr<File>> file, std::shared_ptr<TailFile> tail = nullptr);

  /// Null if the log does not use one.
  JournalWriter* journal() const { return journal_; }
  /// Stages the queue now. Returns whether everything accepted is staged or durable, and so
  /// precedes the journal's next entry.
  bool stage_queued();
  /// Whether an append of `bytes` is certain to join the next frame, even if other logs first add
  /// entries of `others_bytes` to it. REQUIRES: `stage_queued` has just returned true.
  bool can_stage(std::int64_t bytes, std::int64_t others_bytes);
  /// Orders the log after the journal's present entries: none of its later batches becomes durable
  /// or reaches a file before they are durable. REQUIRES: `stage_queued` has just returned true.
  void follow_journal() {
    if (journal_->frames().follow(journal_log(), submitted_)) ++pending_frames_;
  }
  /// Asks the journal to write the frames that this log waits for, without further delay.
  void want_frames() const {
    if (pending_frames_ > 0) journal_->want_entries_of(*journal_log_);
  }

  void prefetch_for_frame(int step) const override;
  void on_frame_durable(const LogMark& end) override;
  void on_frame_failed(const LogMark& end) override;
  void on_frame_lost(const Error& cause) override;
  void write_tail() override;
  void on_tail_requested(bool is_early) override { owner_.on_tail_requested(is_early); }
  void sync_file() override;
  bool sync_written() override;
  void on_shared_sync_begun() override { shared_sync_covers_ = sync_point(); }
  void on_shared_sync_done() override;
  bool is_durable(const LogMark& end) const override { return end.bytes <= durable_bytes_; }
  bool has_failed() const override { return failed(); }
  bool is_syncing() const override { return syncs_in_flight_ > 0 || runs(FileTask::kTrim); }

  /// Stops submitting, as after a failure, without notifying the owner.
  void abandon(const Error& why);
  /// After a full disk, or a lack of descriptors or memory, the log is reloaded. Appends that are
  /// already in a frame would then be stored although they were rejected. So this lets them
  /// complete, and fails the writer afterwards. Returns false if that does not apply.
  bool fail_after_frames(const Error& why);
  /// Releases all files, the pipeline and the journal after the last write. REQUIRES: quiet().
  void release_files();

  void set_options(const Options& options);
  [[gnu::always_inline]] void prefetch() const { prefetch_lines<6>(this); }
  AppendList& appends() { return appends_; }
  const AppendList& appends() const { return appends_; }
  const Watermarks& watermarks() const { return watermarks_; }
  std::int64_t queued_bytes() const { return queued_bytes_; }
  /// The bytes that are staged or being written, and so not yet in a segment file.
  std::int64_t unwritten_bytes() const { return submitted_.bytes - stored_.bytes; }
  bool failed() const { return health_ == Health::kFailed; }
  /// Nothing queued, nothing in flight.
  bool idle() const {
    return !appends_.has_queued() && quiet() && !sync_wanted() && !must_trim() && !is_rolling() &&
           !(must_write_tail() && has_writable_tail());
  }
  /// No I/O is in flight, although items may be queued. Other code may change the files now.
  bool quiet() const { return !file_busy() && syncs_in_flight_ == 0 && pending_frames_ == 0; }
  const std::shared_ptr<File>& file() const { return file_; }

 private:
  friend class CommitPipeline;

  static constexpr std::int64_t kUnlimitedBytes = std::numeric_limits<std::int64_t>::max();
  /// The operation that has the segment file to itself. Syncs run concurrently with it.
  enum class FileTask : std::uint8_t { kNone, kWrite, kTailWrite, kCreate, kTrim };
  enum class Health : std::uint8_t {
    kRunning,
    kFailing,  ///< submits nothing, and fails with `failure_` once its frames have ended
    kFailed,
  };
  /// The appends that are committed together, linked from `first`.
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

  static std::int64_t size_of(std::span<const Buffer> buffers);
  bool is_stopped() const { return health_ != Health::kRunning; }
  bool uses_journal() const {
    return options_.is_durable && journal_ != nullptr && journal_->is_open();
  }
  /// Joins the journal on first use, since most logs are idle.
  JournalLog& journal_log() {
    if (journal_log_ == nullptr) journal_log_ = &journal_->join(journal_name_, *this);
    return *journal_log_;
  }
  std::int64_t unsynced_bytes() const { return submitted_.bytes - durable_bytes_; }
  bool has_unsynced_piece() const { return durable_bytes_ < piece_end_bytes_; }
  bool has_unsynced_direct() const { return durable_bytes_ < direct_end_bytes_; }
  /// Whether the first item of the queue has to wait for running I/O.
  bool front_blocked() const {
    return runs(FileTask::kWrite) || runs(FileTask::kTrim) ||
           (runs(FileTask::kCreate) && !is_rolling());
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
  void request_sync_to(Offset end) { sync_wanted_end_ = std::max(sync_wanted_end_, end); }
  /// Moves `bytes` from the queue to the end of the log, and returns their position.
  std::int64_t advance_position(std::int64_t bytes) {
    queued_bytes_ -= bytes;
    submitted_.bytes += bytes;
    return std::exchange(position_, position_ + bytes);
  }

  // commit_pipeline.cc
  void want_round(bool is_after_callbacks);
  void prefetch_staging(int step) const;
  std::int64_t next_entry_bytes() const;
  Group take_group(std::int64_t bytes_max);
  bool stage_group();
  void index_staged();
  std::int64_t write_group(bool may_add_zeros);
  void write_batches(std::vector<Buffer> batches, std::int64_t bytes, bool may_add_zeros);
  void submit_write(std::vector<Buffer> buffers);
  void finish_write(IoCompletion&& completion);
  bool sync_wanted() const;
  void start_sync();
  void finish_sync(const Status& status);
  void on_synced(const SyncPoint& covered);

  // segment_writer.cc
  void notify_and_pump();
  void begin_pump();
  bool reach_group();
  void end_pump();
  void request_room();
  void note_last_batch(std::int64_t position, std::span<const std::byte> batches);
  /// An append above `unsynced_bytes_max` is written in parts (*pieces*), and counts as written
  /// after the last one.
  bool must_split() const {
    const QueuedWrite* const next = appends_.next_to_start();
    ONCELOG_ASSERT(next != nullptr);
    return split_ || (options_.is_durable && std::ssize(next->bytes) > options_.unsynced_bytes_max);
  }
  void write_piece();
  bool must_trim() const { return trim_wanted_ && zeros_.is_ahead_of(position_); }
  bool trim();
  void finish_trim(const Status& status);
  bool start_roll();
  void enter_segment(Offset base);
  void on_write_failed(IoCompletion&& completion);
  void fail(const Error& error);

  // write_behind.cc
  /// Whether a roll is deferred: the tail then spans two segments, and the second has no file yet.
  bool is_rolling() const { return sealed_tail_ != nullptr; }
  std::int64_t tail_memory_bytes() const {
    return tail_->memory_bytes() + (is_rolling() ? sealed_tail_->memory_bytes() : 0);
  }
  void release_tail(const LogMark& end) {
    if (end.bytes > released_.bytes) released_ = end;
  }
  /// The end of what may be written to `file_`.
  const LogMark& writable_end() const {
    return is_rolling() && roll_end_.bytes < released_.bytes ? roll_end_ : released_;
  }
  bool has_writable_tail() const { return writable_end().bytes > stored_.bytes; }
  bool must_write_tail() const {
    return stored_.bytes < tail_wanted_bytes_ || stored_.offset < sync_wanted_end_;
  }
  SyncPoint sync_point() const;
  bool stage_roll();
  bool drain_tail();
  void advance_tail();
  void start_tail_write();
  void finish_tail_write(const LogMark& end, const Status& status);
  void end_frame();
  void leave_arena();
  std::shared_ptr<UnsyncedTail> unsynced_tail() const;

  // A journaled append uses only the members up to `last_batch_`. They are adjacent, so that
  // `prefetch` loads them in a few cache lines. Add other members after them.
  Owner& owner_;
  // The pipeline belongs to a shard. `release_files` sets this to null, because the log may then
  // move to another shard.
  CommitPipeline* pipeline_;
  AppendList appends_;
  std::int64_t queued_bytes_ = 0;
  std::uint32_t syncs_in_flight_ = 0;
  std::uint32_t pending_frames_ = 0;
  FileTask file_task_ = FileTask::kNone;
  Health health_ = Health::kRunning;
  bool is_waiting_ = false;         // for a round
  bool has_bulk_group_ = false;     // routed to the segment, and not yet started
  bool waits_for_journal_ = false;  // its next group has asked for room there
  bool has_unindexed_staged_ = false;
  bool current_dirty_ = false;  // file_ has bytes that no started sync covers
  bool trim_wanted_ = false;
  bool pumping_ = false;
  std::uint8_t stream_syncs_left_ = 0;  // see `CommitPipeline::is_bulk`
  std::int64_t position_;  // end of what was staged or submitted, in the newest segment
  Watermarks watermarks_;
  LogMark submitted_;                   // end of what was staged or submitted, without zero-fill
  LogMark released_;                    // end of the staged batches that may reach a file
  LogMark stored_;                      // end of the completed writes
  std::int64_t durable_bytes_ = 0;      // the durable prefix of `submitted_`
  std::int64_t piece_end_bytes_ = 0;    // `submitted_` after the latest piece
  std::int64_t direct_end_bytes_ = 0;   // `submitted_` after the latest write that was not staged
  std::int64_t tail_wanted_bytes_ = 0;  // `stored_` has to reach this
  Offset durable_wanted_end_;           // the durable end has to reach this
  Offset sync_wanted_end_;              // the synced end has to reach this
  std::unique_ptr<SplitAppend> split_;  // the bytes of the first item, while pieces remain
  Options options_;
  JournalWriter* journal_;
  JournalLog* journal_log_ = nullptr;
  std::shared_ptr<TailFile> tail_;  // the active segment; null without a journal
  std::shared_ptr<TailFile> sealed_tail_;
  LastBatch last_batch_;

  LogMark roll_end_;  // of `sealed_tail_`
  const JournalLogName journal_name_;
  CommitPipeline::DirectBytes direct_;
  ZeroAhead zeros_;
  SubmitIo submit_;
  RunInBackground run_in_background_;
  std::shared_ptr<File> file_;  // of the previous segment, while a roll is deferred
  std::vector<std::shared_ptr<File>> unsynced_files_;  // older segments not yet synced
  SyncPoint sync_covers_;
  std::optional<SyncPoint> shared_sync_covers_;
  std::int64_t group_position_ = 0;     // of the write in flight
  std::size_t group_buffer_count_ = 0;  // its buffers without the zero-fill
  std::vector<Buffer> group_buffers_;   // empty; the next group reuses its capacity
  Status failure_;                      // of kFailing
  bool has_failed_sync_ = false;        // the kernel may have dropped written pages
};

}  // namespace oncelog
