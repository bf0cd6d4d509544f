// Writes a shard's shared journal: one frame holds what all its logs commit in one round.
//
// A round is one iteration of the shard's event loop. At its end, each log with a queued group of
// writes gets a turn to start that group. A small group is written to the segment's page cache and
// copied into the next frame, and is durable once the frame is. The journal's start advances as
// logs sync their segments, a few at a time, those with the oldest entries first.
//
// INVARIANTS
//   One frame is in flight at a time, so only the last can be torn. No header is written
//   concurrently: a failed sync can drop the pages of both, and only one sync would report it.
//   Space is reused only after the header on disk has moved past it.
//   No frame is written after a failed write or sync. The logs sync their segments, and then the
//   file is removed. Until then no log may be truncated; see `void_entries`.
// THREADS  The shard's driver only.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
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

#include "storage/journal/journal_file.h"
#include "storage/journal/journal_frame.h"
#include "storage/journal/journal_log.h"
#include "storage/journal/journal_ring.h"
#include "storage/segment/submit_io.h"

namespace oncelog {

class JournalWriter {
 public:
  struct Options {
    std::string directory;         ///< the data directory
    std::uint64_t generation = 0;  ///< differs from the directory's earlier journals
    std::int64_t bytes_max = 0;    ///< file size limit; a multiple of 4 KiB, at least 64 KiB
    std::size_t logs_min = 3;      ///< with fewer logs committing at once, each syncs its segment
    JournalNumber number = 0;
  };
  /// Runs the first function on a background thread, then the second on the shard's driver.
  using Background = std::function<void(std::function<Status()>, std::function<void(Status)>)>;
  /// The services that the journal needs from its shard.
  struct Driver {
    SubmitIo submit;
    Background background;
    /// Runs a function at the end of the current round.
    std::function<void(std::function<void()>)> at_round_end;
    /// Optional. Reports that the journal is permanently unusable.
    std::function<void(const Error&)> on_failure = nullptr;
  };

  JournalWriter(FileSystem& files, Driver driver, const Options& options);

  /// Starts creating the file. Until it exists, every log syncs its own segment.
  void start();

  /// Registers a log and returns its state, which is the same object if the log is reopened. The
  /// journal calls `client` until `leave`.
  JournalLog& join(const JournalLogName& name, JournalClient& client);
  /// The log that last joined for a partition; null if there is none.
  JournalLog* find_log(const TopicPartition& partition);
  /// Detaches a log that closed or failed. REQUIRES: none of its frames is in flight.
  void leave(JournalLog& log, Offset acknowledged_end) {
    log.client_ = nullptr;
    log.acknowledged_end_ = acknowledged_end;
    set_committing(log, false);
    on_log_failed();
  }
  /// Rechecks the waiting void entries, which may depend on a sync that the failed log will not do.
  void on_log_failed() {
    if (!voids_waiting_.empty()) schedule_round_end();
  }
  /// Releases all entries of a deleted log.
  void forget(JournalLog& log);
  /// The last deleted log with this name and topic id; null if there is none.
  JournalLog* find_deleted(const JournalLogName& name);

  /// Requests a call of the log's `take_turn` at the end of the round.
  void want_turn(JournalLog& log);

  enum class Room : std::uint8_t {
    kYes,
    kLater,  ///< the frame is full; retry in the next round
    kNo,     ///< the journal is full or not open
  };
  Room room_for(const JournalLog& log, std::int64_t batches_bytes) const;
  /// Adds an entry to the next frame. Its log name and batches are taken from `log` and `batches`.
  /// REQUIRES: `room_for` returned kYes.
  void add(JournalLog& log, JournalEntry entry, const std::vector<Buffer>& batches,
           std::int64_t mark);

  /// Report the start and the success of a segment sync. It covers the entries added before it
  /// began.
  static void on_sync_begun(JournalLog& log) { log.first_since_sync_ = 0; }
  void on_synced(JournalLog& log);

  /// Durably cancels the log's entries that end at or below `end`. Call it before truncating or
  /// replacing the segments with those batches, so that replay cannot restore removed data. If
  /// failed logs leave no room for a void entry, the journal is reduced to their entries instead,
  /// which can fail with an I/O error.
  /// REQUIRES: the batches that are to be kept are synced in their segments.
  void void_entries(JournalLog& log, Offset end, std::function<void(Status)> done);

  /// About every 50 ms: empties an idle journal, and resumes after a temporary problem.
  void tick();
  /// Removes the file unless a log still depends on it. Call it after all logs are closed.
  void close(std::function<void(Status)> done);

  /// All entries of an inactive log are in frames with sequence numbers below this one.
  static std::uint64_t sequence_end_of(const JournalLog& log) { return log.last_frame_ + 1; }
  /// A header that starts at the log's oldest entry that no segment sync covers. Nothing from there
  /// on is overwritten while the log holds that entry. REQUIRES: log.holds_entries().
  JournalHeader replay_start_of(const JournalLog& log) const;
  /// The sequence number of the next frame to be written.
  std::uint64_t next_sequence() const { return next_sequence_; }
  std::int64_t used_bytes() const { return ring_.used_bytes(); }
  JournalNumber number() const { return options_.number; }
  bool is_open() const { return state_ == State::kOpen; }

 private:
  enum class State : std::uint8_t {
    kNone,  ///< the file is not yet created, or was removed
    kOpen,
    kFailed,  ///< the file exists but is no longer written
  };
  struct FrameLocation {
    std::uint64_t sequence;
    std::int64_t position;
  };
  /// A log's group that waits for a frame to complete.
  struct Waiter {
    JournalLog* log;
    Offset offset;
    std::int64_t mark;
  };
  struct PendingVoid {
    JournalLog* log;
    Offset end;
    std::function<void(Status)> done;
  };
  struct PendingFrame {
    JournalFrame frame;
    std::vector<Waiter> waiters;
    std::vector<PendingVoid> voids;
  };

  // journal_writer.cc
  void schedule_round_end();
  void end_round();
  void set_committing(JournalLog& log, bool is_committing);
  void submit_frame();
  void finish_frame(const Status& status);
  void write_durably(Buffer bytes, std::int64_t position, std::function<void(Status)> done);
  void fail(const Error& cause);
  void stop_writing();
  void note_failure(const Error& cause);
  void resume();
  void hold(JournalLog& log, std::uint64_t sequence);
  void release(JournalLog& log, std::uint64_t first_frame);
  // journal_space.cc
  void reclaim_space();
  void grow();
  void request_syncs(std::size_t count);
  std::int64_t position_of(std::uint64_t sequence) const;
  void advance_start(bool force);
  void finish_header(const JournalHeader& next, const Status& status);
  void start_voids();
  bool is_pinned_by_failed_log() const;
  void maybe_remove_file();
  void reduce_to_failed_logs();
  void finish_reduction(const std::set<TopicPartition>& kept, const Status& reduced);
  void finish_removal(const Status& removed);

  FileSystem& files_;
  const Driver driver_;
  const Options options_;
  const std::int64_t frame_bytes_max_;
  State state_ = State::kNone;
  std::shared_ptr<File> file_;
  JournalRing ring_{kJournalDataBegin};
  JournalHeader header_;              // the last durable header
  std::deque<FrameLocation> frames_;  // the live frames, from the header's start
  std::uint64_t next_sequence_ = 1;
  std::deque<JournalLog> logs_;                   // by number; frames point to them
  std::map<TopicPartition, JournalLog*> newest_;  // excludes deleted logs
  std::multimap<TopicPartition, JournalLog*> deleted_;
  std::set<std::pair<std::uint64_t, std::uint32_t>> held_;  // (first unsynced frame, log number)
  std::vector<JournalLog*> turns_;
  std::size_t committing_logs_ = 0;
  bool round_end_scheduled_ = false;
  bool ending_round_ = false;
  PendingFrame building_;
  PendingFrame in_flight_;
  std::vector<PendingVoid> voids_waiting_;
  std::uint64_t last_void_ = 0;  // the newest frame with a void entry; 0: none
  bool frame_in_flight_ = false;
  bool header_in_flight_ = false;
  bool growing_ = false;
  bool removing_ = false;
  bool wants_retry_ = false;            // after a shortage, or after a failed log filled the ring
  std::size_t pending_operations_ = 0;  // I/O operations and background tasks
  int rounds_with_few_logs_ = 0;        // consecutive rounds with fewer than `logs_min` logs
  int idle_ticks_ = 0;
  std::uint64_t ticked_sequence_ = 0;
  std::function<void(Status)> on_closed_;
};

}  // namespace oncelog
