// Journal lane: the way of a group, and the place of the batch before the next one.
#include "storage/journal/journal_lane.h"

#include "storage/format/batch_header.h"
#include "storage/journal/journal_writer.h"

namespace oncelog {

JournalLane::Way JournalLane::way_of(std::int64_t bytes, bool durable) {
  if (!in_use() || !durable) return Way::kApart;
  if (log_ == nullptr) log_ = &place_.writer->join(place_.log, *client_);
  if (!has_turn_) {
    place_.writer->want_turn(*log_);
    return Way::kNotYet;
  }
  if (!shared_ || bytes >= kGroupBytesMax) return Way::kApart;
  const JournalWriter::Room room = place_.writer->room_for(*log_, bytes);
  if (room == JournalWriter::Room::kNo) return Way::kApart;
  if (uncovered_) return Way::kSyncFirst;
  if (room == JournalWriter::Room::kYes) return Way::kShared;
  place_.writer->want_turn(*log_);
  return Way::kNotYet;
}

void JournalLane::add(std::int64_t position, const std::vector<Buffer>& batches, Offset end_offset,
                      std::int64_t mark) {
  JournalEntry entry;
  entry.end_offset = end_offset;
  entry.segment_base = place_.segment_base;
  entry.position = position;
  entry.previous_position = place_.last_batch_position;
  entry.previous_crc = place_.last_batch_crc;
  entry.recovery_point = place_.recovery_point;
  place_.writer->add(*log_, entry, batches, mark);
  ++frames_;
  note_last_batch(position, batches);
}

void JournalLane::pass(std::int64_t position, const std::vector<Buffer>& batches) {
  if (!in_use()) return;
  uncovered_ = true;
  passed_since_sync_ = true;
  note_last_batch(position, batches);
}

void JournalLane::note_last_batch(std::int64_t position, const std::vector<Buffer>& batches) {
  for (const Buffer& buffer : batches) {
    std::span<const std::byte> rest = buffer.bytes();
    while (!rest.empty()) {  // one append may hold several
      const BatchHeader header = decode_header(rest).value();
      place_.last_batch_position = position;
      place_.last_batch_crc = header.crc;
      position += header.size_bytes();
      rest = rest.subspan(static_cast<std::size_t>(header.size_bytes()));
    }
  }
}

void JournalLane::on_roll(Offset segment_base) {
  place_.segment_base = segment_base;
  place_.last_batch_position = -1;
  place_.last_batch_crc = 0;
}

void JournalLane::on_sync_begun() {
  passed_since_sync_ = false;
  if (log_ != nullptr) JournalWriter::on_sync_begun(*log_);
}

void JournalLane::on_synced() {
  uncovered_ = passed_since_sync_;
  if (log_ != nullptr) place_.writer->on_synced(*log_);
}

void JournalLane::on_failed() const {
  if (log_ != nullptr) place_.writer->on_log_failed();
}

void JournalLane::leave(Offset acknowledged_end) {
  if (log_ != nullptr) place_.writer->leave(*log_, acknowledged_end);
  *this = JournalLane();
}

}  // namespace oncelog
