// The frames of a journal: the one being built, the one in flight, and the place of the live ones
// in the ring. No function does I/O.
//
// INVARIANTS  J1: one frame is in flight at a time, so only the last can be torn.
// THREADS  the shard's driver only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <span>
#include <utility>

#include "oncelog/buffer.h"
#include "oncelog/result.h"

#include "storage/journal/frame_waiters.h"
#include "storage/journal/held_entries.h"
#include "storage/journal/journal_frame.h"
#include "storage/journal/journal_log.h"
#include "storage/journal/journal_ring.h"

namespace oncelog {

class FrameQueue {
 public:
  /// Frames have at most a quarter of `file_bytes`. `held` outlives this object.
  FrameQueue(std::int64_t file_bytes, FrameArena& arena, HeldEntries& held);

  static std::int64_t entry_bytes(const JournalLog& log, std::int64_t batches_bytes) {
    return std::ssize(log.name().partition.topic) + std::int64_t{kJournalEntryBytes} +
           batches_bytes;
  }
  bool is_too_large(std::int64_t content_bytes) const {
    return journal_frame_bytes(content_bytes) > bytes_max_;
  }
  /// Whether the next frame can take another entry and still leave `spare_bytes` of the ring free.
  bool has_room(std::int64_t entry_bytes, std::int64_t spare_bytes) const {
    const std::int64_t bytes = journal_frame_bytes(building_.content_bytes() + entry_bytes);
    return bytes <= bytes_max_ && ring_.place(bytes, spare_bytes);
  }
  /// Adds an entry with the name of `log` to the next frame, and returns the room for its batches
  /// in `chunk`. REQUIRES: has_room().
  std::span<std::byte> add(JournalLog& log, JournalEntry& entry, std::size_t batches_bytes,
                           const LogMark& end);
  /// Adds an entry that cancels those of `log` that end at or below `end`. REQUIRES: has_room().
  void add_void(JournalLog& log, Offset end);
  const FrameChunk& chunk() const { return building_.chunk(); }
  /// Lets the log wait for all entries so far, as for one of its own. False if they are durable.
  bool follow(JournalLog& log, const LogMark& end);
  /// Keeps the entries so far ahead of later ones even if the journal fails (J10). `passed` may be
  /// null; it learns whether they have become durable.
  void add_fence(std::function<void(Status)> passed);

  /// Something waits for the next frame. Returns whether that is new.
  bool want() { return has_entries() && !std::exchange(is_wanted_, true); }
  bool is_due() const { return is_wanted_ && !is_in_flight_; }
  struct Sealed {
    Buffer bytes;
    std::int64_t position = 0;
  };
  /// Puts the next frame in flight. REQUIRES: is_due().
  Sealed seal(std::uint64_t generation);
  void on_write_ended() { is_in_flight_ = false; }
  /// The frame whose write has ended is durable: completes its waiters.
  void on_durable();

  /// The journal has failed, so the next frame will never be written.
  void discard();
  /// Starts over in a new file.
  void restart();
  /// A durable header now starts with this frame, at this position.
  void free_before(std::uint64_t sequence, std::int64_t position);

  /// Of a live frame, or else of the next one.
  std::int64_t position_of(std::uint64_t sequence) const;
  std::uint64_t next_sequence() const { return next_sequence_; }
  std::uint64_t durable_sequence() const { return durable_sequence_; }
  bool has_live_frames() const { return !positions_.empty(); }
  bool has_entries() const { return !building_.empty(); }
  /// The ring space that the next frame has been granted.
  std::int64_t granted_bytes() const { return journal_frame_bytes(building_.content_bytes()); }
  bool is_in_flight() const { return is_in_flight_; }
  JournalRing& ring() { return ring_; }
  const JournalRing& ring() const { return ring_; }
  FrameWaiters& waiters() { return waiters_; }

 private:
  std::span<std::byte> add_entry(JournalLog& log, JournalEntry& entry, std::size_t batches_bytes);
  std::uint64_t last_pending() const;

  const std::int64_t bytes_max_;
  HeldEntries& held_;
  JournalFrame building_;
  JournalRing ring_{kJournalDataBegin};
  std::uint64_t next_sequence_ = 1;
  std::uint64_t durable_sequence_ = 0;
  bool is_wanted_ = false;
  bool is_in_flight_ = false;
  FrameWaiters waiters_;
  std::uint64_t first_live_ = 1;
  std::deque<std::int64_t> positions_;  // of the frames from `first_live_`
};

}  // namespace oncelog
