// Decides which of a log's write groups go through the journal, and builds their entries.
//
// INVARIANTS  J2 (docs/journal.md#invariants): a group is journaled only if everything before it in
// the log is journaled or synced.
// THREADS  The shard's driver only.
#pragma once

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
  JournalLogName log;
  Offset segment_base = 0;
  std::int64_t last_batch_position = -1;  ///< in that segment; -1 if it is empty
  std::uint32_t last_batch_crc = 0;
  Offset recovery_point = 0;  ///< lower bound on the checkpointed recovery point
};

class JournalRouter {
 public:
  /// Groups of this size or more sync their segment: writing them twice would cost more than a
  /// sync.
  static constexpr std::int64_t kGroupBytesMax = 64 << 10;

  JournalRouter() = default;
  /// The journal calls `client` for the log's turns until `leave`.
  JournalRouter(JournalBinding binding, JournalClient& client)
      : binding_(std::move(binding)), client_(&client) {}

  bool in_use() const { return binding_.writer != nullptr; }
  /// Whether small groups were allowed to use the journal in the last turn.
  bool is_shared() const { return shared_; }

  /// These two calls bracket `JournalClient::take_turn`.
  void begin_turn(bool shared) {
    has_turn_ = true;
    shared_ = shared;
  }
  void end_turn() { has_turn_ = false; }

  enum class Route : std::uint8_t {
    kNotYet,     ///< wait for the log's next turn
    kSyncFirst,  ///< sync the log's earlier writes first
    kShared,     ///< write the group to the journal too
    kBypass,     ///< bypass the journal and sync the segment if needed
  };
  /// Chooses how to commit a group of `bytes`. `durable` is true if an append waits for durability.
  Route choose_route(std::int64_t bytes, bool durable);

  /// Journals a kShared group that is written at `position` and ends at `end_offset`. `mark` is
  /// passed back to `JournalClient::on_frame_done`.
  void add(std::int64_t position, const std::vector<Buffer>& batches, Offset end_offset,
           std::int64_t mark);
  /// Records a group that bypasses the journal.
  void bypass(std::int64_t position, const std::vector<Buffer>& batches);
  void on_roll(Offset segment_base);

  void on_sync_begun();
  void on_synced();
  void on_frame_done() { --pending_frames_; }
  void on_failed() const;
  /// Detaches the log when it closes or fails. REQUIRES: none of its frames is pending.
  void leave(Offset acknowledged_end);
  /// True while the log has entries in frames that are not yet durable.
  bool has_pending_frames() const { return pending_frames_ > 0; }

 private:
  void note_last_batch(std::int64_t position, const std::vector<Buffer>& batches);

  JournalBinding binding_;
  JournalClient* client_ = nullptr;
  JournalLog* log_ = nullptr;  // set at the first group, since most logs are idle
  std::size_t pending_frames_ = 0;
  bool has_turn_ = false;
  bool shared_ = false;
  bool has_unsynced_bypass_ = false;  // some bytes are neither synced nor journaled
  bool bypassed_since_sync_ = false;  // a group bypassed the journal after the last sync began
};

}  // namespace oncelog
