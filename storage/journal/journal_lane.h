// One log's way into the journal: which of its groups go there, and what an entry says of them.
//
// INVARIANTS  J2 of docs/journal.md: a group goes through the journal only when everything
// before it in the log is there too or is synced. THREADS  the shard's driver only.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "oncelog/buffer.h"
#include "oncelog/types.h"

#include "storage/journal/journal_log.h"

namespace oncelog {

class JournalWriter;

/// Where a log ends when it begins to use the journal. All of it is synced.
struct JournalPlace {
  JournalWriter* writer = nullptr;  ///< null: the log uses none
  JournalLogName log;
  Offset segment_base = 0;
  std::int64_t last_batch_position = -1;  ///< in that segment; -1: it is empty
  std::uint32_t last_batch_crc = 0;
  Offset recovery_point = 0;  ///< in the root's file, at least
};

class JournalLane {
 public:
  /// Larger groups are synced in their own file: written twice they would cost more than a flush.
  static constexpr std::int64_t kGroupBytesMax = 64 << 10;

  JournalLane() = default;
  /// `client` is asked for its turns as long as the lane is in use.
  JournalLane(JournalPlace place, JournalClient& client)
      : place_(std::move(place)), client_(&client) {}

  bool in_use() const { return place_.writer != nullptr; }
  /// Whether groups went through the journal at the last turn, as far as they are small.
  bool is_shared() const { return shared_; }

  /// Between these the log has its turn.
  void begin_turn(bool shared) {
    has_turn_ = true;
    shared_ = shared;
  }
  void end_turn() { has_turn_ = false; }

  enum class Way : std::uint8_t {
    kNotYet,     ///< a turn comes
    kSyncFirst,  ///< what is written before it has to be synced
    kShared,     ///< through the journal
    kApart,      ///< by a sync of its own file
  };
  /// How a group of that size is to go. `durable`: it is waited for.
  Way way_of(std::int64_t bytes, bool durable);

  /// The group that is written at `position` and ends at `end_offset`. kShared only; `mark` comes
  /// back with the end of the frame.
  void add(std::int64_t position, const std::vector<Buffer>& batches, Offset end_offset,
           std::int64_t mark);
  /// The same for a group that goes another way.
  void pass(std::int64_t position, const std::vector<Buffer>& batches);
  void on_roll(Offset segment_base);

  void on_sync_begun();
  void on_synced();
  void on_frame_done() { --frames_; }
  void on_failed() const;
  /// The log ends, be it by a failure. REQUIRES: !waits()
  void leave(Offset acknowledged_end);
  /// Entries are in frames that are not durable yet.
  bool waits() const { return frames_ > 0; }

 private:
  void note_last_batch(std::int64_t position, const std::vector<Buffer>& batches);

  JournalPlace place_;
  JournalClient* client_ = nullptr;
  JournalLog* log_ = nullptr;  // from the first group on: most logs are idle
  std::size_t frames_ = 0;
  bool has_turn_ = false;
  bool shared_ = false;
  bool uncovered_ = false;          // there are bytes that are neither synced nor in the journal
  bool passed_since_sync_ = false;  // some of them since the last sync began
};

}  // namespace oncelog
