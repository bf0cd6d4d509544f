// Routes a log's write groups, and tracks the position and CRC of its last batch.
#include "storage/journal/journal_router.h"

#include "storage/base/assert.h"
#include "storage/base/endian.h"
#include "storage/base/mutant.h"
#include "storage/format/batch_header.h"
#include "storage/journal/journal_writer.h"

namespace oncelog {

JournalLog& JournalRouter::log() {
  if (log_ == nullptr) log_ = &binding_.writer->join(binding_.log, *client_);
  return *log_;
}

bool JournalRouter::takes(std::int64_t group_bytes) const {
  return binding_.writer != nullptr && binding_.writer->is_open() && group_bytes < kGroupBytesMax;
}

void JournalRouter::want_turn() {
  binding_.writer->want_turn(log());
}

JournalRouter::Route JournalRouter::choose_route(std::int64_t bytes) {
  const JournalWriter::Room room =
      has_turn_ ? binding_.writer->ask_for_room(log(), bytes) : JournalWriter::Room::kLater;
  if (room == JournalWriter::Room::kYes) return Route::kJournal;
  if (room == JournalWriter::Room::kNo) return Route::kBypass;
  want_turn();
  return Route::kNotYet;
}

std::span<std::byte> JournalRouter::add(const Group& group) {
  JournalEntry entry;
  if (!group.has_file && group.position == 0) entry.kind = JournalEntry::Kind::kNewSegment;
  entry.end_offset = group.end.offset;
  entry.segment_base = binding_.segment_base;
  entry.position = group.position;
  entry.previous_position = binding_.last_batch_position;
  entry.previous_crc = binding_.last_batch_crc;
  ++pending_frames_;
  return binding_.writer->add(log(), entry, static_cast<std::size_t>(group.bytes), group.end);
}

void JournalRouter::on_filled(std::int64_t position, std::span<const std::byte> batches,
                              std::int64_t memory_bytes) {
  JournalWriter& journal = *binding_.writer;
  journal.tails().on_added(*log_, journal.next_sequence(), memory_bytes);
  note_last_batch(position, batches);
}

void JournalRouter::follow(const LogMark& end) {
  if (binding_.writer->follow(log(), end)) ++pending_frames_;
}

void JournalRouter::bypass(std::int64_t position, const std::vector<Buffer>& batches) {
  if (binding_.writer == nullptr) return;
  for (const Buffer& buffer : batches) {
    note_last_batch(position, buffer.bytes());
    position += std::ssize(buffer);
  }
}

void JournalRouter::note_last_batch(std::int64_t position, std::span<const std::byte> batches) {
  for (std::size_t at = 0; at < batches.size();) {
    binding_.last_batch_position = position + static_cast<std::int64_t>(at);
    binding_.last_batch_crc = load_be<std::uint32_t>(batches, at + batch_field::kCrc.offset);
    at += kBatchLogOverheadBytes +
          load_be<std::uint32_t>(batches, at + batch_field::kBatchLength.offset);
  }
}

void JournalRouter::on_roll(Offset segment_base) {
  binding_.segment_base = segment_base;
  binding_.last_batch_position = -1;
  binding_.last_batch_crc = 0;
}

void JournalRouter::want_frames() const {
  if (has_pending_frames()) binding_.writer->want_entries_of(*log_);
}

void JournalRouter::on_tail_write_begun(Rest rest) {
  std::uint64_t frame = 0;
  if (rest == Rest::kPending) frame = binding_.writer->durable_sequence() + 1;
  if (rest == Rest::kAny) frame = TailScheduler::first_unwritten(log());
  TailScheduler::on_write_begun(log(), frame);
}

void JournalRouter::on_tail_written(std::int64_t memory_bytes) {
  binding_.writer->on_tail_written(log(), memory_bytes);
}

std::uint64_t JournalRouter::first_frame_not_in_file() const {
  if (log_ == nullptr) return 0;
  const std::uint64_t frame = TailScheduler::first_unwritten(*log_);
  return frame == 0 || ONCELOG_MUTANT(kTailNotPinned) ? binding_.writer->next_sequence() : frame;
}

void JournalRouter::on_synced(std::uint64_t first_frame_left) {
  if (log_ != nullptr) binding_.writer->on_synced(*log_, first_frame_left);
}

void JournalRouter::on_failed() const {
  if (log_ != nullptr) binding_.writer->on_log_failed(*log_);
}

void JournalRouter::leave(Offset acknowledged_end) {
  ONCELOG_ASSERT(pending_frames_ == 0);
  if (log_ != nullptr) binding_.writer->leave(*log_, acknowledged_end);
  *this = JournalRouter();
}

}  // namespace oncelog
