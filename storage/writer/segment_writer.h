// Writes accepted batches to segment files in offset order and says when they are written and when
// they are durable. It knows bytes and offsets, no batches and no indexes.
//
// A commit is one vectored write and one sync. Everything queued while one is in flight becomes the
// next group, with what arrives before the owner's next round: its callers' answers to the commit
// that has just ended. So the disk itself is the gather window, there is no timer, and callers that
// wait for one another's commits meet in one. Only large groups are written beside a sync.
//
// INVARIANTS
//   I2  see Watermarks.
//   I7  once failed, nothing more is submitted; the owner answers every pending append with it. A
//       failed sync is never retried.
//   W   bytes of batches that are written and not yet durable never exceed `unsynced_bytes_max`.
//       A larger append is written in pieces (split_append.h), and counts as written after the
//       last.
//   In a log that waits for syncs a new segment gets its first byte only after the old one is
//   synced and the new name is durable (H-076, H-078); in any log after a roll asked for as synced.
//   A new segment is created only after the old one has durably lost its zeros (zero_ahead.h).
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
#include "storage/journal/journal_lane.h"
#include "storage/segment/submit_io.h"
#include "storage/segment/watermarks.h"
#include "storage/writer/split_append.h"
#include "storage/writer/zero_ahead.h"

namespace oncelog {

/// Runs `work` on the executor, and then `then` where the call came from.
using RunAside = std::function<void(std::function<void()> work, std::function<void()> then)>;

class SegmentWriter final : public JournalClient {
 public:
  /// What the writer tells the log. Called from `pump`/completions, never from `enqueue_*`.
  class Owner {
   public:
    Owner() = default;
    Owner(const Owner&) = delete;
    Owner& operator=(const Owner&) = delete;
    virtual ~Owner() = default;
    /// So many queued writes, the oldest, are in the file; called before the watermark moves.
    virtual void on_writes_done(std::size_t count) = 0;
    /// Something has ended: watermarks moved, or (once failed) less is in flight.
    virtual void on_progress() = 0;
    /// The queue reached a roll: create the file of `base` durably, then call `roll_done`.
    virtual void on_roll_needed(Offset base) = 0;
    /// A write, sync or roll failed; nothing more will be submitted. Called again if a sync that
    /// was in flight fails too.
    virtual void on_writer_failed(const Error& error) = 0;
  };

  struct Options {
    std::int64_t unsynced_bytes_max = 8 << 20;  ///< W; ignored when not sync_before_roll
    std::int64_t group_bytes_max = 1 << 20;     ///< of one write, unless one append is larger
    /// False: a log that acknowledges when written. Old segments are synced after the roll, and so
    /// many rolls may be ahead of that that few descriptors are held. No zeros are written ahead.
    bool sync_before_roll = true;
    ZeroAhead::Options zeros;
  };

  /// Where a log goes on: behind its last batch.
  struct End {
    std::shared_ptr<File> file;
    std::int64_t position = 0;
    Offset offset = 0;
  };
  SegmentWriter(Owner& owner, SubmitIo submit, RunAside run_aside, const Options& options, End end);
  SegmentWriter(const SegmentWriter&) = delete;
  SegmentWriter& operator=(const SegmentWriter&) = delete;
  ~SegmentWriter() override = default;

  /// Queues bytes that end at `end_offset` (exclusive). `durable`: sync as soon as it is written.
  void enqueue_write(Buffer bytes, Offset end_offset, bool durable);
  /// Queues the change to a new segment file. `synced`: only after all that was written before it
  /// is durable, whatever the options say.
  void enqueue_roll(Offset base, bool synced = false);
  /// Runs `reached` when everything queued before is written, or with the error that stopped it.
  void enqueue_mark(std::function<void(Status)> reached);
  /// Asks for a sync of the log's own files that covers everything accepted so far.
  void request_sync();
  /// Gives back what was written ahead, once everything queued is written and synced.
  void request_trim() { trim_wanted_ = true; }
  /// Answers `on_roll_needed`.
  void roll_done(Result<std::shared_ptr<File>> file);
  /// Submits what can be submitted. Call after enqueueing; cheap when there is nothing to do.
  void pump();
  /// Whether a group waits for the next `pump`, for which the owner sees to it that it comes.
  bool gathers() const { return gathering_; }

  /// Small groups go through the shared journal (docs/journal.md). REQUIRES: quiet().
  void use_journal(JournalPlace place);
  void take_turn(bool shared) override;
  void on_frame_done(Offset end_offset, std::int64_t mark, bool durable) override;
  void sync_file() override;
  bool has_failed() const override { return failed_; }

  /// Submits nothing more, as after a failure; the owner is not told.
  void abandon(const Error& why);

  /// Lets go of all files and of the journal, when nothing will be written any more.
  /// REQUIRES: quiet().
  void release_files();

  void set_options(const Options& options);
  const Watermarks& marks() const { return marks_; }
  std::int64_t queued_bytes() const { return queued_bytes_; }
  /// Then nothing will call `pump` for what is enqueued next.
  bool nothing_queued() const { return queue_.empty(); }
  bool failed() const { return failed_; }
  /// Nothing queued, nothing in flight.
  bool idle() const { return queue_.empty() && quiet() && !sync_wanted() && !must_trim(); }
  /// Nothing in flight, whatever is queued: files may be touched by others now.
  bool quiet() const { return !writing_blocked() && syncs_in_flight_ == 0 && !lane_.waits(); }
  const std::shared_ptr<File>& file() const { return file_; }

 private:
  struct Item {
    enum class Kind : std::uint8_t { kWrite, kRoll, kMark };
    Kind kind = Kind::kWrite;
    Buffer bytes;
    Offset end_offset = 0;  // kRoll: the new base
    bool durable = false;   // kRoll: what is written before it is synced first
    std::function<void(Status)> reached;
  };

  std::int64_t unsynced_bytes() const { return submitted_bytes_ - durable_bytes_; }
  bool has_unsynced_piece() const { return durable_bytes_ < piece_end_bytes_; }
  bool writing_blocked() const { return write_in_flight_ || rolling_ || trimming_; }
  void go_on();
  void submit_queued();
  bool start_front();
  bool must_gather() const;
  void start_write();
  bool must_split(const Item& item) const;
  void start_piece();
  void start_group();
  void request_room();
  void submit_batches(IoRequest request, bool is_commit);
  void add_zeros_behind(IoRequest& request, bool is_commit);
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
  RunAside run_aside_;
  Options options_;
  std::shared_ptr<File> file_;
  std::int64_t position_;  // end of what was submitted, in file_
  Watermarks marks_;
  RingQueue<Item> queue_;
  std::int64_t queued_bytes_ = 0;
  Offset synced_end_;                                  // below: synced in the log's own files
  Offset sync_wanted_end_;                             // synced_end_ has to reach this
  std::vector<std::shared_ptr<File>> unsynced_files_;  // older segments not yet synced
  bool current_dirty_ = false;        // file_ has bytes that no finished sync covers
  std::int64_t submitted_bytes_ = 0;  // since the beginning
  std::int64_t durable_bytes_ = 0;    // the first so many of them are durable
  std::int64_t piece_end_bytes_ = 0;  // submitted_bytes_ after the latest piece
  std::optional<SplitAppend> split_;  // the bytes of the first item, while pieces remain
  std::int64_t sync_covers_bytes_ = 0;
  std::vector<std::shared_ptr<File>> sync_files_;
  Offset sync_covers_end_ = 0;
  std::vector<Offset> group_ends_;     // of the appends that the write in flight completes
  std::vector<Buffer> group_buffers_;  // empty: kept for the memory of the next write's list
  std::size_t group_zeros_at_ = 0;     // so many buffers of that write are batches
  ZeroAhead zeros_;
  JournalLane lane_;
  Offset journal_end_ = 0;  // below: durable by the journal, once it is written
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
