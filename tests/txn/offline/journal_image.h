// Builds a journal and a segment by hand, so that a test decides which batches each one has.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "index/text_files.h"
#include "storage/journal/journal_format.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {

/// The log t-0. Each batch that is appended goes into a frame of one block.
class JournalImage {
 public:
  using Bytes = std::vector<std::byte>;
  static constexpr std::uint64_t kGeneration = 7;

  JournalImage() {
    next_.topic_id.fill(9);
    next_.topic = "t";
  }

  std::string partition_metadata() const { return encode_partition_metadata({next_.topic_id}); }

  /// Returns the batch as its segment would store it. Its value is "v<offset>-0" by default.
  Bytes append(BatchSpec spec = {}) {
    const Offset offset = next_.end_offset++;
    spec.value += std::to_string(offset) + '-';
    const Buffer batch = numbered(make_batch(spec), offset);
    add_frame(next_, batch.bytes());
    next_.kind = JournalEntry::Kind::kBatches;
    next_.previous_position = next_.position;
    next_.previous_crc = RecordBatchView::parse(batch.bytes())->header().crc;
    next_.position += std::ssize(batch);
    return {batch.bytes().begin(), batch.bytes().end()};
  }

  /// The next batch starts a segment whose file need not exist.
  void roll() {
    next_.kind = JournalEntry::Kind::kNewSegment;
    next_.segment_base = next_.end_offset;
    next_.position = 0;
    next_.previous_position = -1;
    next_.previous_crc = 0;
  }

  void void_all() {
    JournalEntry entry;
    entry.kind = JournalEntry::Kind::kVoid;
    entry.topic_id = next_.topic_id;
    entry.topic = next_.topic;
    entry.end_offset = kAllEntries;
    add_frame(entry, {});
  }

  /// The journal file: a ring of `blocks` whose live frames start at the one numbered `start`.
  Bytes file(std::uint64_t start = 1, std::uint64_t blocks = 16) const {
    const auto position_of = [blocks](std::uint64_t sequence) {
      return kJournalDataBegin +
             static_cast<std::int64_t>((sequence - 1) % blocks) * kJournalBlockBytes;
    };
    Bytes bytes(static_cast<std::size_t>(position_of(blocks) + kJournalBlockBytes));
    const Bytes header = encode_journal_header({kGeneration, start, position_of(start), start});
    for (const std::int64_t at : {std::int64_t{0}, kJournalBlockBytes})
      std::ranges::copy(header, bytes.begin() + at);
    for (std::size_t i = 0; i < frames_.size(); ++i)
      std::ranges::copy(frames_[i], bytes.begin() + position_of(i + 1));
    return bytes;
  }

  /// A byte of the first entry of a frame that has not wrapped around.
  static std::size_t position_in_frame(std::uint64_t sequence) {
    return static_cast<std::size_t>(kJournalDataBegin) +
           (sequence - 1) * static_cast<std::size_t>(kJournalBlockBytes) + 100;
  }

 private:
  void add_frame(const JournalEntry& entry, std::span<const std::byte> batches) {
    Bytes& frame = frames_.emplace_back(static_cast<std::size_t>(kJournalBlockBytes));
    const std::span<std::byte> body = std::span(frame).subspan(kJournalFrameHeaderBytes);
    std::ranges::copy(batches,
                      body.subspan(encode_journal_entry(entry, batches.size(), body)).begin());
    seal_journal_frame(frame, kGeneration, frames_.size(), 1);
  }

  JournalEntry next_;
  std::vector<Bytes> frames_;
};

}  // namespace oncelog::testing
