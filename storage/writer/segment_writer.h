// Writes accepted batches to segment files in offset order, and reports when they are written and
// when they are durable. It deals in bytes and offsets, not in batches or indexes.
//
// A commit is one vectored write and one sync. The next group consists of everything queued during
// a commit, and of the appends that its callers make in response, before the owner's next round. So
// the disk's latency is the batching window, there is no timer, and callers that wait for each
// other's commits come to share one. Only large groups are written concurrently with a sync.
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

#include "storage/base/ring_queue.h"
#include "storage/journal/journal_router.h"
#include "storage/segment/submit_io.h"
#include "storage/segment/watermarks.h"
#include "storage/writer/split_append.h"
#include "storage/writer/zero_ahead.h"

namespace oncelog {

/// Runs `work` on the executor, and afterwards `then` on the calling shard.
using RunInBackground = std::function<void(std::function<void()> work, std::function<void()> then)>;

class SegmentWriter final : public JournalClient {
 public:
  /// Notifications to the log. Called from `pump` and completions, never from `enqueue_*`.
  class Owner {
   public:
    Owner() = default;
    Owner(const Owner&) = delete;
    Owner& operator=(const Owner&) = delete;
    virtual ~Owner() = default;
    /// The oldest `count` queued writes are in the file. Called before the watermark advances.
    virtual void on_writes_done(std::size_t count) = 0;
    /// An operation completed: the watermarks may have advanced or, after a failure, less I/O is in
    /// flight.
    virtual void on_progress() = 0;
    /// The queue reached a roll: create the file of `base` durably, then call `roll_done`.
    virtual void on_roll_needed(Offset base) = 0;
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

  /// Queues bytes that end at `end_offset` (exclusive). `durable`: sync as soon as it is written.
  void enqueue_write(Buffer bytes, Offset end_offset, bool durable);
  /// Queues a roll to a new segment file. `synced`: make all earlier writes durable first, even
  /// without `sync_before_roll`.
  void enqueue_roll(Offset base, bool synced = false);
  /// Calls `reached` once all earlier items are written, or with the error that stopped the writer.
  void enqueue_barrier(std::function<void(Status)> reached);
  /// Requests a sync of the segment files that covers everything accepted so far.
  void request_sync();
  /// Removes the zero-fill once the queue is empty and no write or sync is in flight.
  void request_trim() { trim_wanted_ = true; }
  /// Completes the roll that `on_roll_needed` requested.
  void roll_done(Result<std::shared_ptr<File>> file);
  /// Submits what can be submitted. Call after enqueueing; cheap when there is nothing to do.
  void pump();
  /// Whether a group is waiting for the next `pump`, which the owner must schedule.
  bool is_gathering() const { return gathering_; }

  /// Small groups go through the shared journal (docs/journal.md). REQUIRES: quiet().
  void use_journal(JournalBinding binding);
  void take_turn(bool shared) override;
  void on_frame_done(Offset end_offset, std::int64_t submitted_bytes, bool durable) override;
  void sync_file() override;
  bool has_failed() const override { return failed_; }

  /// Stops submitting, as after a failure, without notifying the owner.
  void abandon(const Error& why);

  /// Releases all files and the journal after the last write.
  /// REQUIRES: quiet().
  void release_files();

  void set_options(const Options& options);
  const Watermarks& watermarks() const { return watermarks_; }
  std::int64_t queued_bytes() const { return queued_bytes_; }
  /// If true, the caller must schedule a `pump` for the next item that it enqueues.
  bool nothing_queued() const { return queue_.empty(); }
  bool failed() const { return failed_; }
  /// Nothing queued, nothing in flight.
  bool idle() const { return queue_.empty() && quiet() && !sync_wanted() && !must_trim(); }
  /// No I/O is in flight, although items may be queued. Other code may change the files now.
  bool quiet() const {
    return !writing_blocked() && syncs_in_flight_ == 0 && !journal_router_.has_pending_frames();
  }
  const std::shared_ptr<File>& file() const { return file_; }

 private:
  struct Item {
    enum class Kind : std::uint8_t { kWrite, kRoll, kBarrier };
    Kind kind = Kind::kWrite;
    Buffer bytes;
    Offset end_offset = 0;  // kRoll: the new base
    bool durable = false;   // kRoll: earlier writes are synced first
    std::function<void(Status)> reached;
  };

  std::int64_t unsynced_bytes() const { return submitted_bytes_ - durable_bytes_; }
  bool has_unsynced_piece() const { return durable_bytes_ < piece_end_bytes_; }
  bool writing_blocked() const { return write_in_flight_ || rolling_ || trimming_; }
  void notify_and_submit();
  void submit_queued();
  bool start_front();
  bool must_gather() const;
  void start_write();
  bool must_split(const Item& item) const;
  void start_piece();
  void start_group();
  void request_room();
  void submit_batches(IoRequest request, bool is_commit);
  void add_zero_fill(IoRequest& request, bool is_commit);
  void submit_group(IoRequest request);
  void finish_group(IoCompletion&& completion);
  bool write_without_zeros(IoCompletion& completion);
  bool group_fits(std::int64_t group_bytes, std::int64_t next_bytes) const;
  bool must_trim() const { return trim_wanted_ && zeros_.is_ahead_of(position_); }
  bool trim();
  void finish_trim(const Status& status);
  void start_roll();
  bool sync_wanted() const;
  void start_sync();
  void finish_sync(IoCompletion&& completion);
  void advance_by_journal();
  void fail(const Error& error);

  Owner& owner_;
  SubmitIo submit_;
  RunInBackground run_in_background_;
  Options options_;
  std::shared_ptr<File> file_;
  std::int64_t position_;  // end of what was submitted, in file_
  Watermarks watermarks_;
  RingQueue<Item> queue_;
  std::int64_t queued_bytes_ = 0;
  Offset synced_end_;                                  // end of the data synced in segment files
  Offset sync_wanted_end_;                             // synced_end_ has to reach this
  std::vector<std::shared_ptr<File>> unsynced_files_;  // older segments not yet synced
  bool current_dirty_ = false;        // file_ has bytes that no started sync covers
  std::int64_t submitted_bytes_ = 0;  // since construction, without zero-fill
  std::int64_t durable_bytes_ = 0;    // the durable prefix of submitted_bytes_
  std::int64_t piece_end_bytes_ = 0;  // submitted_bytes_ after the latest piece
  std::optional<SplitAppend> split_;  // the bytes of the first item, while pieces remain
  std::int64_t sync_covers_bytes_ = 0;
  std::vector<std::shared_ptr<File>> sync_files_;
  Offset sync_covers_end_ = 0;
  std::vector<Offset> group_ends_;     // of the appends that the write in flight completes
  std::vector<Buffer> group_buffers_;  // empty; the next write reuses its capacity
  std::size_t group_zeros_at_ = 0;     // index of the first zero-fill buffer in that write
  ZeroAhead zeros_;
  JournalRouter journal_router_;
  Offset journal_end_ = 0;  // end of the data in durable journal frames
  std::size_t syncs_in_flight_ = 0;
  bool write_in_flight_ = false;
  bool rolling_ = false;
  bool trimming_ = false;
  bool trim_wanted_ = false;
  bool failed_ = false;
  bool pumping_ = false;
  bool gathering_ = false;
};

}  // namespace oncelog
