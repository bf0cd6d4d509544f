// Copies entries into a frame, then pads and seals it.
#include "storage/journal/journal_frame.h"

#include <algorithm>

#include "storage/base/assert.h"

namespace oncelog {
namespace {

constexpr std::size_t kFirstFrameBytes = std::size_t{64} << 10;

}  // namespace

void JournalFrame::reserve(std::size_t bytes) {
  const auto wanted =
      static_cast<std::size_t>(journal_frame_bytes(static_cast<std::int64_t>(content_ + bytes)));
  if (memory_ && memory_->bytes().size() >= wanted) return;
  std::size_t size = memory_ ? memory_->bytes().size() : kFirstFrameBytes;
  while (size < wanted)
    size *= 2;
  auto larger = std::make_shared<ReadMemory>(size);
  if (content_ > 0) {
    const std::span<const std::byte> used =
        memory_->bytes().first(kJournalFrameHeaderBytes + content_);
    std::copy(used.begin(), used.end(), larger->bytes().begin());
  }
  memory_ = std::move(larger);
}

void JournalFrame::add(const JournalEntry& entry, const std::vector<Buffer>& batches) {
  std::size_t bytes = 0;
  for (const Buffer& buffer : batches)
    bytes += buffer.size();
  reserve(kJournalEntryBytes + entry.topic.size() + bytes);
  std::span<std::byte> rest = memory_->bytes().subspan(kJournalFrameHeaderBytes + content_);
  const std::size_t head = encode_journal_entry(entry, bytes, rest);
  rest = rest.subspan(head);
  for (const Buffer& buffer : batches) {
    std::copy(buffer.bytes().begin(), buffer.bytes().end(), rest.begin());
    rest = rest.subspan(buffer.size());
  }
  content_ += head + bytes;
  ++entries_;
}

Buffer JournalFrame::finish(std::uint64_t generation, std::uint64_t sequence) {
  ONCELOG_ASSERT(!empty());
  const auto bytes = static_cast<std::size_t>(journal_frame_bytes(content_bytes()));
  const std::span<std::byte> frame = memory_->bytes().first(bytes);
  const auto end = static_cast<std::ptrdiff_t>(kJournalFrameHeaderBytes + content_);
  std::fill(frame.begin() + end, frame.end(), std::byte{0});
  seal_journal_frame(frame, generation, sequence, entries_);
  return Buffer(frame, [memory = memory_] {});
}

void JournalFrame::reset() {
  if (memory_.use_count() > 1) memory_.reset();  // an abandoned write may still read it
  content_ = 0;
  entries_ = 0;
}

}  // namespace oncelog
