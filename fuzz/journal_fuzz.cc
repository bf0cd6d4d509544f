// The entries of a journal frame from arbitrary bytes. The first byte is their claimed number.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "fuzz/require.h"
#include "storage/journal/journal_format.h"
#include "storage/journal/journal_reader.h"
#include "tests/storage/format/memory_file.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);

namespace oncelog {
namespace {

/// A journal with one frame and valid checksums, which a fuzzer cannot guess.
std::vector<std::byte> make_journal(std::uint32_t count, std::span<const std::byte> entries) {
  const JournalHeader header{.generation = 1};
  std::vector<std::byte> file = encode_journal_header(header);
  file.resize(
      static_cast<std::size_t>(kJournalDataBegin + journal_frame_bytes(std::ssize(entries))));
  const std::span<std::byte> frame = std::span(file).subspan(kJournalDataBegin);
  std::ranges::copy(entries, frame.subspan(kJournalFrameHeaderBytes).begin());
  seal_journal_frame(frame, header.generation, header.start_sequence, count);
  return file;
}

void read_journal(std::uint32_t count, std::span<const std::byte> entries) {
  const auto file = std::make_shared<test::MemoryFile>(make_journal(count, entries));
  Result<JournalReader> reader = JournalReader::open(file);
  require(reader.ok());
  std::int64_t end = kJournalDataBegin;
  for (std::uint32_t read = 0;; ++read) {
    const Result<std::optional<JournalEntry>> next = reader->next();
    if (!next.ok()) return require(next.error().code == ErrorCode::kDamaged);
    if (!next->has_value()) return require(read == count);
    const JournalEntry& entry = **next;
    require(reader->position_of(entry) >= end);
    end = reader->position_of(entry) + std::ssize(JournalReader::head_of(entry)) +
          std::ssize(entry.batches);
    require(end <= reader->size() && entry.topic.size() <= kJournalTopicBytesMax);
  }
}

}  // namespace
}  // namespace oncelog

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0 || size > oncelog::kJournalFrameBytesMax / 2) return 0;
  oncelog::read_journal(data[0], std::as_bytes(std::span(data + 1, size - 1)));
  return 0;
}
