// Routes a log's write groups, and tracks the position and CRC of its last batch.
#include "storage/journal/journal_router.h"

#include "storage/base/assert.h"
#include "storage/format/batch_header.h"
#include "storage/journal/journal_writer.h"

namespace oncelog {

JournalRouter::Route JournalRouter::choose_route(std::int64_t bytes, bool durable) {
  if (!in_use() || !durable) return Route::kBypass;
  if (log_ == nullptr) log_ = &binding_.writer->join(binding_.log, *client_);
  if (!has_turn_) {
    binding_.writer->want_turn(*log_);
    return Route::kNotYet;
  }
  if (!shared_ || bytes >= kGroupBytesMax) return Route::kBypass;
  const JournalWriter::Room room = binding_.writer->room_for(*log_, bytes);
  if (room == JournalWriter::Room::kNo) return Route::kBypass;
  if (has_unsynced_bypass_) return Route::kSyncFirst;
  if (room == JournalWriter::Room::kYes) return Route::kShared;
  binding_.writer->want_turn(*log_);
  return Route::kNotYet;
}

void JournalRouter::add(std::int64_t position, const std::vector<Buffer>& batches,
                        Offset end_offset, std::int64_t mark) {
  ONCELOG_ASSERT(log_ != nullptr && !has_unsynced_bypass_);  // J2
  JournalEntry entry;
  entry.end_offset = end_offset;
  entry.segment_base = binding_.segment_base;
  entry.position = position;
  entry.previous_position = binding_.last_batch_position;
  entry.previous_crc = binding_.last_batch_crc;
  entry.recovery_point = binding_.recovery_point;
  binding_.writer->add(*log_, entry, batches, mark);
  ++pending_frames_;
  note_last_batch(position, batches);
}

void JournalRouter::bypass(std::int64_t position, const std::vector<Buffer>& batches) {
  if (!in_use()) return;
  has_unsynced_bypass_ = true;
  bypassed_since_sync_ = true;
  note_last_batch(position, batches);
}

void JournalRouter::note_last_batch(std::int64_t position, const std::vector<Buffer>& batches) {
  for (const Buffer& buffer : batches) {
    std::span<const std::byte> rest = buffer.bytes();
    while (!rest.empty()) {  // one append may hold several batches
      const BatchHeader header = decode_header(rest).value();
      binding_.last_batch_position = position;
      binding_.last_batch_crc = header.crc;
      position += header.size_bytes();
      rest = rest.subspan(static_cast<std::size_t>(header.size_bytes()));
    }
  }
}

void JournalRouter::on_roll(Offset segment_base) {
  binding_.segment_base = segment_base;
  binding_.last_batch_position = -1;
  binding_.last_batch_crc = 0;
}

void JournalRouter::on_sync_begun() {
  bypassed_since_sync_ = false;
  if (log_ != nullptr) JournalWriter::on_sync_begun(*log_);
}

void JournalRouter::on_synced() {
  has_unsynced_bypass_ = bypassed_since_sync_;
  if (log_ != nullptr) binding_.writer->on_synced(*log_);
}

void JournalRouter::on_failed() const {
  if (log_ != nullptr) binding_.writer->on_log_failed();
}

void JournalRouter::leave(Offset acknowledged_end) {
  ONCELOG_ASSERT(pending_frames_ == 0);
  if (log_ != nullptr) binding_.writer->leave(*log_, acknowledged_end);
  *this = JournalRouter();
}

}  // namespace oncelog
