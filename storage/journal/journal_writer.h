// Writes the shared journal of a data root: one frame for what all logs commit in one round.
//
// A log's small groups go into its segment file through the page cache, and into the next frame.
// They are durable when the frame is. The journal's beginning moves when the logs have synced their
// own files, a few at a time, those with the oldest entries first.
//
// INVARIANTS
//   One frame is in flight. The next is written when it is durable, so that only the last can be
//   torn. No header is written at the same time: a sync that fails takes the pages of both, and
//   only one of two would say so.
//   Space is written again only after the header on the disk has passed it.
//   After the first failed write or sync no frame is written. The logs sync their own files, and
//   then the file goes: until then no log may be cut, see `void_entries`.
// THREADS  the shard's driver only.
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
    std::string directory;         ///< the data root
    std::uint64_t generation = 0;  ///< no earlier journal of the directory had it
    std::int64_t bytes_max = 0;    ///< of the file, a multiple of 4 KiB, 64 KiB or more
    std::size_t logs_min = 3;      ///< while fewer logs commit at once, they sync their files
    JournalNumber number = 0;
  };
  /// Runs work that blocks, and then the second function by the driver.
  using Background = std::function<void(std::function<Status()>, std::function<void(Status)>)>;
  /// The shard, as far as the journal needs it.
  struct Driver {
    SubmitIo submit;
    Background background;
    /// Runs a function when what came together has been looked at.
    std::function<void(std::function<void()>)> at_round_end;
    /// Optional. Reports that the journal is permanently unusable.
    std::function<void(const Error&)> on_failure = nullptr;
  };

  JournalWriter(FileSystem& files, Driver driver, const Options& options);

  /// Begins to make the file. Until it is there every log syncs its own.
  void start();

  /// The log's place, the same one again when it is opened a second time. `client` is who is asked
  /// until `leave`.
  JournalLog& join(const JournalLogName& name, JournalClient& client);
  /// The one that last joined for a partition; null when there is none.
  JournalLog* find_log(const TopicPartition& partition);
  /// The log ends, be it by a failure. REQUIRES: none of its frames is in flight.
  void leave(JournalLog& log, Offset acknowledged_end) {
    log.client_ = nullptr;
    log.acknowledged_end_ = acknowledged_end;
    set_committing(log, false);
    on_log_failed();
  }
  /// Who waits for a sync of that log may wait in vain now.
  void on_log_failed() {
    if (!voids_waiting_.empty()) want_round();
  }
  /// Nothing of the log matters any more: it is deleted.
  void forget(JournalLog& log);
  /// The last deleted log with this name and topic id; null if there is none.
  JournalLog* find_deleted(const JournalLogName& name);

  /// The log has a group to write: `take_turn` at the end of the round.
  void want_turn(JournalLog& log);

  enum class Room : std::uint8_t {
    kYes,
    kLater,  ///< the frame is full: in the next round
    kNo,     ///< the journal is full, or not there
  };
  Room room_for(const JournalLog& log, std::int64_t batches_bytes) const;
  /// Puts an entry into the next frame. REQUIRES: `room_for` said yes; `entry` names no log and no
  /// batches: they are those of `log` and `batches`.
  void add(JournalLog& log, JournalEntry entry, const std::vector<Buffer>& batches,
           std::int64_t mark);

  /// A sync of the log's file begins that covers all that was added so far; it has succeeded.
  static void on_sync_begun(JournalLog& log) { log.first_since_sync_ = 0; }
  void on_synced(JournalLog& log);

  /// Makes what the journal holds of the log's batches below `end` void, durably: before files that
  /// have them are cut or replaced, so that no replay brings back what goes. REQUIRES: what shall
  /// stay of them is synced in its file. If failed logs leave no room for a void entry, the journal
  /// is reduced to their entries instead, which can fail with an I/O error.
  void void_entries(JournalLog& log, Offset end, std::function<void(Status)> done);

  /// About every 50 ms: empties an idle journal, and resumes after a temporary problem.
  void tick();
  /// All logs are closed: removes the file when nothing depends on it.
  void close(std::function<void(Status)> done);

  /// All entries of a log that is at rest are in frames below this number.
  static std::uint64_t sequence_end_of(const JournalLog& log) { return log.last_frame_ + 1; }
  /// Where the oldest entry stands that no sync of the log's file covers. From there on nothing is
  /// written over as long as the log holds it. REQUIRES: log.holds_entries().
  JournalHeader begin_of(const JournalLog& log) const;
  /// Number of the frame that is written next.
  std::uint64_t next_sequence() const { return next_sequence_; }
  std::int64_t used_bytes() const { return ring_.used_bytes(); }
  JournalNumber number() const { return options_.number; }
  bool is_open() const { return state_ == State::kOpen; }

 private:
  enum class State : std::uint8_t {
    kNone,  ///< no file: not yet, or not any more
    kOpen,
    kFailed,  ///< the file is there and is written no more
  };
  struct FramePlace {
    std::uint64_t sequence;
    std::int64_t position;
  };
  /// What a frame is waited for.
  struct End {
    JournalLog* log;
    Offset offset;
    std::int64_t mark;
  };
  struct Void {
    JournalLog* log;
    Offset end;
    std::function<void(Status)> done;
  };
  struct Filling {
    JournalFrame frame;
    std::vector<End> ends;
    std::vector<Void> voids;
  };

  // journal_writer.cc
  void want_round();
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
  void make_room();
  void grow();
  void ask_for_syncs(std::size_t count);
  std::int64_t position_of(std::uint64_t sequence) const;
  void move_start(bool soon);
  void finish_header(const JournalHeader& next, const Status& status);
  void start_voids();
  bool is_stuck() const;
  void check_end();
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
  JournalHeader header_;           // as it is on the disk
  std::deque<FramePlace> frames_;  // from the header's start on
  std::uint64_t next_sequence_ = 1;
  std::deque<JournalLog> logs_;                   // by number; frames point to them
  std::map<TopicPartition, JournalLog*> newest_;  // those that were deleted are not in here
  std::multimap<TopicPartition, JournalLog*> deleted_;
  std::set<std::pair<std::uint64_t, std::uint32_t>> held_;  // by first frame; numbers of logs
  std::vector<JournalLog*> turns_;
  std::size_t committing_logs_ = 0;
  bool round_wanted_ = false;
  bool ending_round_ = false;
  Filling building_;
  Filling flying_;
  std::vector<Void> voids_waiting_;
  std::uint64_t last_void_ = 0;  // the newest frame with a void entry; 0: none
  bool frame_in_flight_ = false;
  bool header_in_flight_ = false;
  bool growing_ = false;
  bool removing_ = false;
  bool wants_retry_ = false;  // after a shortage, or after a failed log filled the ring
  std::size_t busy_ = 0;      // operations and background work
  int rounds_apart_ = 0;      // in a row, with so few logs that each may sync its own file
  int idle_ticks_ = 0;
  std::uint64_t ticked_sequence_ = 0;
  std::function<void(Status)> closed_;
};

}  // namespace oncelog
