// Copies entries into a frame, then pads and seals it.
#include "storage/journal/journal_frame.h"

#include <algorithm>

#include "storage/base/assert.h"

namespace oncelog {

void JournalFrame::grow(std::size_t bytes) {
  const auto wanted =
      static_cast<std::size_t>(journal_frame_bytes(static_cast<std::int64_t>(content_ + bytes)));
  const FrameChunk previous = chunk_;
  const std::span<std::byte> used =
      memory_.first(empty() ? 0 : kJournalFrameHeaderBytes + content_);
  if (arena_ != nullptr) {
    memory_ = arena_->room(wanted);
    chunk_ = arena_->chunk();
  } else {
    chunk_ = std::make_shared<ReadMemory>(2 * wanted);
    memory_ = chunk_->bytes();
  }
  std::ranges::copy(used, memory_.begin());
}

std::span<std::byte> JournalFrame::add_room(const JournalEntry& entry, std::size_t batches_bytes) {
  const std::size_t bytes = kJournalEntryBytes + entry.topic.size() + batches_bytes;
  if (journal_frame_bytes(static_cast<std::int64_t>(content_ + bytes)) > std::ssize(memory_))
    grow(bytes);
  const std::span<std::byte> rest = memory_.subspan(kJournalFrameHeaderBytes + content_);
  const std::size_t head = encode_journal_entry(entry, batches_bytes, rest);
  content_ += head + batches_bytes;
  ++entries_;
  return rest.subspan(head, batches_bytes);
}

void JournalFrame::add(const JournalEntry& entry, const std::vector<Buffer>& batches) {
  std::size_t bytes = 0;
  for (const Buffer& buffer : batches)
    bytes += buffer.size();
  auto next = add_room(entry, bytes).begin();
  for (const Buffer& buffer : batches)
    next = std::ranges::copy(buffer.bytes(), next).out;
}

Buffer JournalFrame::finish(std::uint64_t generation, std::uint64_t sequence) {
  ONCELOG_ASSERT(!empty());
  const auto bytes = static_cast<std::size_t>(journal_frame_bytes(content_bytes()));
  const std::span<std::byte> frame = memory_.first(bytes);
  const auto end = static_cast<std::ptrdiff_t>(kJournalFrameHeaderBytes + content_);
  std::fill(frame.begin() + end, frame.end(), std::byte{0});
  seal_journal_frame(frame, generation, sequence, entries_);
  if (arena_ != nullptr) arena_->take(bytes);
  return Buffer(frame, [chunk = chunk_] {});
}

void JournalFrame::reset() {
  chunk_.reset();
  memory_ = {};
  content_ = 0;
  entries_ = 0;
}

}  // namespace oncelog
