// Encodes and decodes the journal's header blocks, frames and entries.
#include "storage/journal/journal_format.h"

#include <algorithm>

#include "storage/base/assert.h"
#include "storage/base/endian.h"
#include "storage/base/unknown_version.h"
#include "storage/base/xxh3.h"
#include "storage/format/batch_header.h"

namespace oncelog {
namespace {

constexpr std::array<char, 8> kJournalMagic{'O', 'N', 'C', 'E', 'L', 'O', 'G', 'J'};
/// Format 1 has no kNewSegment entries, and its writer left no batch only in memory.
constexpr std::int32_t kJournalVersionMin = 1;
constexpr std::int32_t kJournalVersion = 2;

namespace header_field {
constexpr Field kMagicText{0, 8};
constexpr Field kFormat{kMagicText.end(), 4};
constexpr Field kChecksum{kFormat.end(), 8};  // covers the rest of the block
constexpr Field kGeneration{kChecksum.end(), 8};
constexpr Field kHeaderVersion{kGeneration.end(), 8};
constexpr Field kStartPosition{kHeaderVersion.end(), 8};
constexpr Field kStartSequence{kStartPosition.end(), 8};
constexpr Field kPlain{kStartSequence.end(), 1};
constexpr Field kFileBytesMin{kPlain.end(), 8};
constexpr Field kSequenceEnd{kFileBytesMin.end(), 8};
static_assert(kSequenceEnd.end() == 69);
}  // namespace header_field

namespace frame_field {
constexpr Field kChecksum{0, 8};  // covers the rest of the frame
constexpr Field kGeneration{kChecksum.end(), 8};
constexpr Field kSequence{kGeneration.end(), 8};
constexpr Field kBytes{kSequence.end(), 4};
constexpr Field kEntries{kBytes.end(), 4};
static_assert(kEntries.end() == kJournalFrameHeaderBytes);
}  // namespace frame_field

namespace entry_field {
constexpr Field kKind{0, 1};
constexpr Field kTopicBytes{kKind.end(), 1};
constexpr Field kTopicId{kTopicBytes.end(), 16};
constexpr Field kPartition{kTopicId.end(), 4};
constexpr Field kEndOffset{kPartition.end(), 8};
constexpr Field kSegmentBase{kEndOffset.end(), 8};
constexpr Field kPosition{kSegmentBase.end(), 8};
constexpr Field kPreviousPosition{kPosition.end(), 8};
constexpr Field kPreviousCrc{kPreviousPosition.end(), 4};
constexpr Field kRecoveryPoint{kPreviousCrc.end(), 8};
constexpr Field kBatchesBytes{kRecoveryPoint.end(), 4};
static_assert(kBatchesBytes.end() == kJournalEntryBytes);
}  // namespace entry_field

std::uint64_t hash_after(std::span<const std::byte> bytes, const Field& checksum) {
  return xxh3_64(bytes.subspan(checksum.end()));
}

Error damaged_journal(const char* what) {
  return make_error(ErrorCode::kDamaged, what);
}

}  // namespace

std::vector<std::byte> encode_journal_header(const JournalHeader& header) {
  using namespace header_field;  // NOLINT(google-build-using-namespace): one table
  std::vector<std::byte> block(static_cast<std::size_t>(kJournalBlockBytes));
  std::transform(kJournalMagic.begin(), kJournalMagic.end(), block.begin(),
                 [](char c) { return static_cast<std::byte>(c); });
  const std::span<std::byte> out(block);
  store_be(out, kFormat.offset, kJournalVersion);
  store_be(out, kGeneration.offset, header.generation);
  store_be(out, kHeaderVersion.offset, header.version);
  store_be(out, kStartPosition.offset, header.start_position);
  store_be(out, kStartSequence.offset, header.start_sequence);
  store_be(out, kPlain.offset, static_cast<std::uint8_t>(header.has_no_voids ? 1 : 0));
  store_be(out, kFileBytesMin.offset, header.file_bytes_min);
  store_be(out, kSequenceEnd.offset, header.sequence_end);
  store_be(out, kChecksum.offset, hash_after(block, kChecksum));
  return block;
}

Result<JournalHeader> decode_journal_header(std::span<const std::byte> block) {
  using namespace header_field;  // NOLINT(google-build-using-namespace): one table
  ONCELOG_ASSERT(block.size() == static_cast<std::size_t>(kJournalBlockBytes));
  const bool magic_matches =
      std::equal(kJournalMagic.begin(), kJournalMagic.end(), block.begin(),
                 [](char c, std::byte b) { return static_cast<std::byte>(c) == b; });
  if (!magic_matches) return damaged_journal("invalid magic in the journal header");
  const auto format = load_be<std::int32_t>(block, kFormat.offset);
  if (format < kJournalVersionMin || format > kJournalVersion)
    return damaged_journal("unsupported journal version");
  if (load_be<std::uint64_t>(block, kChecksum.offset) != hash_after(block, kChecksum)) {
    return damaged_journal("checksum mismatch in the journal header");
  }
  JournalHeader header;
  header.generation = load_be<std::uint64_t>(block, kGeneration.offset);
  header.version = load_be<std::uint64_t>(block, kHeaderVersion.offset);
  header.start_position = load_be<std::int64_t>(block, kStartPosition.offset);
  header.start_sequence = load_be<std::uint64_t>(block, kStartSequence.offset);
  header.has_no_voids = load_be<std::uint8_t>(block, kPlain.offset) == 1;
  header.file_bytes_min = load_be<std::int64_t>(block, kFileBytesMin.offset);
  header.sequence_end = load_be<std::uint64_t>(block, kSequenceEnd.offset);
  const bool is_valid =
      header.start_position >= kJournalDataBegin && header.start_position % kJournalBlockBytes == 0;
  if (!is_valid) return damaged_journal("invalid start position in the journal header");
  return header;
}

Status check_journal_version(std::span<const std::byte> blocks) {
  using namespace header_field;  // NOLINT(google-build-using-namespace): one table
  if (std::ssize(blocks) != kJournalDataBegin) return {};
  const auto format = load_be<std::int32_t>(blocks, kFormat.offset);
  if (format <= kJournalVersion) return {};
  for (const auto block : {blocks.first(blocks.size() / 2), blocks.last(blocks.size() / 2)}) {
    if (load_be<std::int32_t>(block, kFormat.offset) != format ||
        !std::ranges::equal(block.first(kJournalMagic.size()),
                            std::as_bytes(std::span(kJournalMagic))))
      return {};
  }
  return unknown_version_error(
      ErrorCode::kUnsupportedFormat,
      ' ' + std::to_string(format) +
          " of the journal; run `oncelog recover` of the release that wrote it");
}

JournalFrameHeader decode_journal_frame_header(std::span<const std::byte> bytes) {
  using namespace frame_field;  // NOLINT(google-build-using-namespace): one table
  ONCELOG_ASSERT(bytes.size() >= kJournalFrameHeaderBytes);
  JournalFrameHeader header;
  header.checksum = load_be<std::uint64_t>(bytes, kChecksum.offset);
  header.generation = load_be<std::uint64_t>(bytes, kGeneration.offset);
  header.sequence = load_be<std::uint64_t>(bytes, kSequence.offset);
  header.bytes = load_be<std::uint32_t>(bytes, kBytes.offset);
  header.entries = load_be<std::uint32_t>(bytes, kEntries.offset);
  return header;
}

bool journal_frame_checksum_matches(std::span<const std::byte> frame) {
  using frame_field::kChecksum;
  ONCELOG_ASSERT(frame.size() >= kJournalFrameHeaderBytes);
  return load_be<std::uint64_t>(frame, kChecksum.offset) == hash_after(frame, kChecksum);
}

void seal_journal_frame(std::span<std::byte> frame, std::uint64_t generation,
                        std::uint64_t sequence, std::uint32_t entries) {
  using namespace frame_field;  // NOLINT(google-build-using-namespace): one table
  ONCELOG_ASSERT(!frame.empty());
  ONCELOG_ASSERT(frame.size() % static_cast<std::size_t>(kJournalBlockBytes) == 0);
  store_be(frame, kGeneration.offset, generation);
  store_be(frame, kSequence.offset, sequence);
  store_be(frame, kBytes.offset, static_cast<std::uint32_t>(frame.size()));
  store_be(frame, kEntries.offset, entries);
  store_be(frame, kChecksum.offset, hash_after(frame, kChecksum));
}

std::size_t encode_journal_entry(const JournalEntry& entry, std::size_t batches_bytes,
                                 std::span<std::byte> out) {
  using namespace entry_field;  // NOLINT(google-build-using-namespace): one table
  ONCELOG_ASSERT(entry.topic.size() <= kJournalTopicBytesMax);
  ONCELOG_ASSERT(out.size() >= kJournalEntryBytes + entry.topic.size());
  store_be(out, kKind.offset, static_cast<std::uint8_t>(entry.kind));
  store_be(out, kTopicBytes.offset, static_cast<std::uint8_t>(entry.topic.size()));
  const std::span<const std::byte> id = std::as_bytes(std::span(entry.topic_id));
  std::copy(id.begin(), id.end(), out.begin() + kTopicId.offset);
  store_be(out, kPartition.offset, entry.partition);
  store_be(out, kEndOffset.offset, entry.end_offset);
  store_be(out, kSegmentBase.offset, entry.segment_base);
  store_be(out, kPosition.offset, entry.position);
  store_be(out, kPreviousPosition.offset, entry.previous_position);
  store_be(out, kPreviousCrc.offset, entry.previous_crc);
  store_be(out, kRecoveryPoint.offset, entry.recovery_point);
  store_be(out, kBatchesBytes.offset, static_cast<std::uint32_t>(batches_bytes));
  const std::span<const std::byte> topic = std::as_bytes(std::span(entry.topic));
  std::copy(topic.begin(), topic.end(), out.begin() + kJournalEntryBytes);
  return kJournalEntryBytes + topic.size();
}

JournalEntry decode_journal_entry(const std::byte* head) {
  using namespace entry_field;  // NOLINT(google-build-using-namespace): one table
  const std::span<const std::byte> fields(head, kJournalEntryBytes);
  JournalEntry entry;
  entry.kind = static_cast<JournalEntry::Kind>(load_be<std::uint8_t>(fields, kKind.offset));
  const std::size_t topic_bytes = load_be<std::uint8_t>(fields, kTopicBytes.offset);
  for (std::size_t i = 0; i < entry.topic_id.size(); ++i)
    entry.topic_id[i] = std::to_integer<std::uint8_t>(fields[kTopicId.offset + i]);
  entry.partition = load_be<std::int32_t>(fields, kPartition.offset);
  entry.end_offset = load_be<Offset>(fields, kEndOffset.offset);
  entry.segment_base = load_be<Offset>(fields, kSegmentBase.offset);
  entry.position = load_be<std::int64_t>(fields, kPosition.offset);
  entry.previous_position = load_be<std::int64_t>(fields, kPreviousPosition.offset);
  entry.previous_crc = load_be<std::uint32_t>(fields, kPreviousCrc.offset);
  entry.recovery_point = load_be<Offset>(fields, kRecoveryPoint.offset);
  const std::size_t batches_bytes = load_be<std::uint32_t>(fields, kBatchesBytes.offset);
  entry.topic = {reinterpret_cast<const char*>(head + kJournalEntryBytes), topic_bytes};
  entry.batches = {head + kJournalEntryBytes + topic_bytes, batches_bytes};
  return entry;
}

JournalEntryCursor::JournalEntryCursor(std::span<const std::byte> frame)
    : rest_(frame.subspan(kJournalFrameHeaderBytes)),
      left_(decode_journal_frame_header(frame).entries) {}

Result<JournalEntry> JournalEntryCursor::next() {
  using namespace entry_field;  // NOLINT(google-build-using-namespace): one table
  ONCELOG_ASSERT(left_ > 0);
  if (rest_.size() < kJournalEntryBytes)
    return damaged_journal("a journal entry extends past the end of its frame");
  const std::size_t topic_bytes = load_be<std::uint8_t>(rest_, kTopicBytes.offset);
  const std::size_t batches_bytes = load_be<std::uint32_t>(rest_, kBatchesBytes.offset);
  const std::span<const std::byte> body = rest_.subspan(kJournalEntryBytes);
  if (topic_bytes > body.size() || batches_bytes > body.size() - topic_bytes) {
    return damaged_journal("a journal entry extends past the end of its frame");
  }
  const JournalEntry entry = decode_journal_entry(rest_.data());
  if (entry.kind < JournalEntry::Kind::kBatches || entry.kind > JournalEntry::Kind::kNewSegment) {
    return damaged_journal("unknown journal entry type");
  }
  if (topic_bytes > kJournalTopicBytesMax)
    return damaged_journal("a journal entry's topic is longer than 249 bytes");
  rest_ = body.subspan(topic_bytes + batches_bytes);
  --left_;
  return entry;
}

}  // namespace oncelog
