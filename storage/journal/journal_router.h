// A log's side of the journal: decides which of its write groups go there, and builds their
// entries.
//
// THREADS  The shard's driver only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "oncelog/buffer.h"
#include "oncelog/types.h"

#include "storage/journal/journal_log.h"

namespace oncelog {

class JournalWriter;

/// A log's journal, and the log's end when it starts to use it. All earlier data must be synced.
struct JournalBinding {
  JournalWriter* writer = nullptr;  ///< null if the log does not use a journal
  Offset segment_base = 0;
  std::int64_t last_batch_position = -1;  ///< in that segment; -1 if it is empty
  std::uint32_t last_batch_crc = 0;
  JournalLogName log;
};

class JournalRouter {
 public:
  /// Groups of this size or more sync their segment: writing them twice would cost more than a
  /// sync.
  static constexpr std::int64_t kGroupBytesMax = 256 << 10;

  JournalRouter() = default;
  /// The journal calls `client` until `leave`.
  JournalRouter(JournalBinding binding, JournalClient& client)
      : binding_(std::move(binding)), client_(&client) {}

  /// Null if the log does not use a journal.
  JournalWriter* journal() const { return binding_.writer; }
  /// Whether the journal currently takes groups of this size, once it has room.
  bool takes(std::int64_t group_bytes) const;

  void want_turn();
  /// These two calls bracket `JournalClient::take_turn`.
  void begin_turn() { has_turn_ = true; }
  void end_turn() { has_turn_ = false; }

  enum class Route : std::uint8_t {
    kNotYet,  ///< wait for the log's next turn
    kJournal,
    kBypass,  ///< write the group to the segment, and sync that if needed
  };
  /// REQUIRES: takes(bytes).
  Route choose_route(std::int64_t bytes);

  struct Group {
    std::int64_t bytes = 0;
    std::int64_t position = 0;  ///< in the segment
    LogMark end;
    bool has_file = true;  ///< whether the segment has been created
  };
  /// Adds a kJournal group to the next frame, and returns the room for its batches.
  std::span<std::byte> add(const Group& group);
  /// The room is filled, and the log's tail now takes `memory_bytes`.
  void on_filled(std::int64_t position, std::span<const std::byte> batches,
                 std::int64_t memory_bytes);
  /// Waits for the frames that are not durable yet, as if the log had an entry that ends at `end`
  /// in the last of them.
  void follow(const LogMark& end);
  /// Records a group that bypasses the journal.
  void bypass(std::int64_t position, const std::vector<Buffer>& batches);
  void on_roll(Offset segment_base);

  /// True while the log waits for frames.
  bool has_pending_frames() const { return pending_frames_ > 0; }
  /// Has those frames written without further delay.
  void want_frames() const;
  void on_frame_done() { --pending_frames_; }

  /// Which entries a tail write leaves in memory.
  enum class Rest : std::uint8_t { kNone, kPending, kAny };
  void on_tail_write_begun(Rest rest);
  void on_tail_written(std::int64_t memory_bytes);
  /// A sync that begins now covers the log's entries in the frames before this one.
  std::uint64_t first_frame_not_in_file() const;
  void on_synced(std::uint64_t first_frame_left);
  void on_failed() const;
  /// Detaches the log when it closes or fails. REQUIRES: none of its frames is pending.
  void leave(Offset acknowledged_end);

 private:
  /// Joins the journal on first use, since most logs are idle.
  JournalLog& log();
  void note_last_batch(std::int64_t position, std::span<const std::byte> batches);

  JournalLog* log_ = nullptr;
  std::size_t pending_frames_ = 0;
  bool has_turn_ = false;
  JournalBinding binding_;
  JournalClient* client_ = nullptr;
};

}  // namespace oncelog
