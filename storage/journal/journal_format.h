// The bytes of oncelog.journal: header blocks, frames, entries.
//
// FORMAT  docs/journal.md. Two header blocks, then a ring of frames. A frame is a whole number
// of blocks, carries the journal's generation and its own number, and a checksum over all of it, so
// that no frame of an earlier lap or an earlier file can pass for it. An entry says itself where
// its batches belong and what stands before them.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

/// In the data root.
inline constexpr std::string_view kJournalFile = "oncelog.journal";

/// What the page cache writes, and what a device tears at worst.
inline constexpr std::int64_t kJournalBlockBytes = 4096;
/// Behind the two header blocks.
inline constexpr std::int64_t kJournalDataBegin = 2 * kJournalBlockBytes;
inline constexpr std::int64_t kJournalFrameBytesMax = std::int64_t{1} << 20;

/// The end of a void entry that leaves nothing of the log.
inline constexpr Offset kAllEntries = std::numeric_limits<Offset>::max();

/// Where the frames begin that still count. The newer of the two header blocks holds.
struct JournalHeader {
  std::uint64_t generation = 0;  ///< of this file: no other journal has it
  std::uint64_t version = 0;     ///< raised by every header written; its parity is the block
  std::int64_t start_position = kJournalDataBegin;
  std::uint64_t start_sequence = 1;  ///< number of the first frame that counts
  /// No frame from there on has a void entry: a replay need not look for them first.
  bool is_plain = false;
  friend bool operator==(const JournalHeader&, const JournalHeader&) = default;
};

std::vector<std::byte> encode_journal_header(const JournalHeader& header);
/// kDamaged when it is none. REQUIRES: block.size() == kJournalBlockBytes.
Result<JournalHeader> decode_journal_header(std::span<const std::byte> block);

/// Which log an entry is of. The topic id tells it from a deleted log of the same name.
struct JournalLogName {
  std::array<std::uint8_t, 16> topic_id{};
  TopicPartition partition;
  friend auto operator<=>(const JournalLogName&, const JournalLogName&) = default;
  friend bool operator==(const JournalLogName&, const JournalLogName&) = default;
};

/// One entry. As part of a frame that was read, views point into the reader's memory.
struct JournalEntry {
  enum class Kind : std::uint8_t {
    kBatches = 1,
    /// Earlier entries of the log that end at or below `end_offset` count no more.
    kVoid = 2,
  };
  Kind kind = Kind::kBatches;
  std::array<std::uint8_t, 16> topic_id{};
  std::int32_t partition = 0;
  std::string_view topic;
  Offset end_offset = 0;  ///< exclusive
  // The rest of kBatches only.
  Offset segment_base = 0;
  std::int64_t position = 0;  ///< of the first batch in the segment's file
  std::int64_t previous_position =
      -1;                          ///< of the batch before it in that file; -1: it is the first
  std::uint32_t previous_crc = 0;  ///< of that batch
  Offset recovery_point = 0;       ///< the root's file said so or more when this was written
  std::span<const std::byte> batches;
};

inline constexpr std::size_t kJournalEntryBytes = 70;  ///< without topic and batches
inline constexpr std::size_t kJournalTopicBytesMax = 249;

/// What the first bytes of a frame say.
struct JournalFrameHeader {
  std::uint64_t checksum = 0;
  std::uint64_t generation = 0;
  std::uint64_t sequence = 0;
  std::int64_t bytes = 0;  ///< of the whole frame, a multiple of the block
  std::uint32_t entries = 0;
};
inline constexpr std::size_t kJournalFrameHeaderBytes = 32;

/// REQUIRES: bytes.size() >= kJournalFrameHeaderBytes.
JournalFrameHeader decode_journal_frame_header(std::span<const std::byte> bytes);
/// Whether the checksum of a whole frame is that of its bytes. REQUIRES: as above.
bool journal_frame_is_whole(std::span<const std::byte> frame);

/// Bytes that a frame with `content` bytes of entries takes.
constexpr std::int64_t journal_frame_bytes(std::int64_t content) {
  const std::int64_t bytes = content + static_cast<std::int64_t>(kJournalFrameHeaderBytes);
  return (bytes + kJournalBlockBytes - 1) / kJournalBlockBytes * kJournalBlockBytes;
}

/// Writes an entry's fields and topic; its batches follow. Returns the bytes written.
/// REQUIRES: room for kJournalEntryBytes and the topic.
std::size_t encode_journal_entry(const JournalEntry& entry, std::size_t batches_bytes,
                                 std::span<std::byte> out);
/// Makes a frame of `frame`, whose entries stand behind kJournalFrameHeaderBytes and whose rest is
/// zero. REQUIRES: frame.size() is a multiple of the block.
void seal_journal_frame(std::span<std::byte> frame, std::uint64_t generation,
                        std::uint64_t sequence, std::uint32_t entries);

/// Takes the entries of a frame off its front. kDamaged when one reaches beyond the frame: with a
/// good checksum that is no accident of a disk.
class JournalEntryCursor {
 public:
  JournalEntryCursor() = default;
  /// `frame` stays valid as long as the entries are used. REQUIRES: journal_frame_is_whole(frame).
  explicit JournalEntryCursor(std::span<const std::byte> frame);
  std::uint32_t left() const { return left_; }
  /// REQUIRES: left() > 0.
  Result<JournalEntry> next();

 private:
  std::span<const std::byte> rest_;
  std::uint32_t left_ = 0;
};

}  // namespace oncelog
