// Fills, seals and locates the frames of a journal.
#include "storage/journal/frame_queue.h"

#include <algorithm>
#include <optional>

#include "storage/base/assert.h"

namespace oncelog {

FrameQueue::FrameQueue(std::int64_t file_bytes, FrameArena& arena, HeldEntries& held)
    : bytes_max_(
          std::clamp((file_bytes - kJournalDataBegin) / 4 / kJournalBlockBytes * kJournalBlockBytes,
                     kJournalBlockBytes, kJournalFrameBytesMax)),
      held_(held),
      building_(arena) {}

std::span<std::byte> FrameQueue::add_entry(JournalLog& log, JournalEntry& entry,
                                           std::size_t batches_bytes) {
  entry.topic_id = log.name_.topic_id;
  entry.partition = log.name_.partition.partition;
  entry.topic = log.name_.partition.topic;
  log.last_frame_ = next_sequence_;
  return building_.add_room(entry, batches_bytes);
}

std::span<std::byte> FrameQueue::add(JournalLog& log, JournalEntry& entry,
                                     std::size_t batches_bytes, const LogMark& end) {
  log.awaited_frame_ = next_sequence_;
  waiters_.add(next_sequence_, log, end);
  held_.hold(log, next_sequence_);
  return add_entry(log, entry, batches_bytes);
}

void FrameQueue::add_void(JournalLog& log, Offset end) {
  JournalEntry entry;
  entry.kind = JournalEntry::Kind::kVoid;
  entry.end_offset = end;
  add_entry(log, entry, 0);
}

/// 0 if all frames are durable.
std::uint64_t FrameQueue::last_pending() const {
  const std::uint64_t last = has_entries() ? next_sequence_ : next_sequence_ - 1;
  return last > durable_sequence_ ? last : 0;
}

bool FrameQueue::follow(JournalLog& log, const LogMark& end) {
  const std::uint64_t frame = last_pending();
  if (frame == 0) return false;
  log.awaited_frame_ = frame;
  waiters_.add(frame, log, end);
  return true;
}

void FrameQueue::add_fence(std::function<void(Status)> passed) {
  if (const std::uint64_t frame = last_pending(); frame != 0) {
    waiters_.add_fence(frame, std::move(passed));
  } else if (passed) {
    passed({});
  }
}

FrameQueue::Sealed FrameQueue::seal(std::uint64_t generation) {
  ONCELOG_ASSERT(is_due() && durable_sequence_ + 1 == next_sequence_);
  const std::optional<std::int64_t> position = ring_.place(granted_bytes(), 0);
  ONCELOG_ASSERT(position);  // `has_room` checked it
  ring_.take(*position, granted_bytes());
  positions_.push_back(*position);
  is_wanted_ = false;
  is_in_flight_ = true;
  Sealed sealed{building_.finish(generation, next_sequence_++), *position};
  building_.reset();
  return sealed;
}

void FrameQueue::on_durable() {
  ONCELOG_ASSERT(!is_in_flight_ && durable_sequence_ + 2 == next_sequence_);
  // In this order, because a log that is told of one entry may still wait for another one.
  waiters_.on_durable(durable_sequence_ + 1);
  ++durable_sequence_;
}

void FrameQueue::discard() {
  if (has_entries()) ++next_sequence_;  // a sync can now cover that frame's entries
  building_.reset();
  is_wanted_ = false;
}

void FrameQueue::restart() {
  ONCELOG_ASSERT(!is_in_flight_ && !has_entries());
  durable_sequence_ = next_sequence_ - 1;
  first_live_ = next_sequence_;
  positions_.clear();
  ring_ = JournalRing(kJournalDataBegin);
}

void FrameQueue::free_before(std::uint64_t sequence, std::int64_t position) {
  ONCELOG_ASSERT(sequence >= first_live_);
  const auto freed = std::min<std::uint64_t>(positions_.size(), sequence - first_live_);
  positions_.erase(positions_.begin(), positions_.begin() + static_cast<std::ptrdiff_t>(freed));
  first_live_ = sequence;
  ring_.free_up_to(position);
  if (positions_.empty()) ring_.restart_at(position);
}

std::int64_t FrameQueue::position_of(std::uint64_t sequence) const {
  const std::uint64_t index = sequence - first_live_;
  return index < positions_.size() ? positions_[index] : ring_.end();
}

}  // namespace oncelog
