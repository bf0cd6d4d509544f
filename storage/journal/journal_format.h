// The on-disk format of oncelog.journal: header blocks, frames and entries.
//
// FORMAT  See docs/internals/recovery.md#journal-format. Two header blocks are followed by a ring
// of frames. A frame is a whole number of blocks and has the journal's generation, a sequence
// number and a checksum, so a stale frame from an earlier pass over the ring or an earlier file is
// never accepted. An entry is self-contained: it gives the location of its batches and identifies
// the batch before them.
//
// A void entry cancels a log's earlier entries. Unlike a generation per log, it needs no state
// outside the journal. One precedes each truncation (J4) and each swap of a compaction. A deleted
// log needs one only when a log with the same name is created, moved in or restored.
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

#include "storage/internal/own_files.h"

namespace oncelog {

/// The unit of page cache writeback, and the most that a device can tear.
inline constexpr std::int64_t kJournalBlockBytes = 4096;
/// The start of the ring, after the two header blocks.
inline constexpr std::int64_t kJournalDataBegin = 2 * kJournalBlockBytes;
inline constexpr std::int64_t kJournalFrameBytesMax = std::int64_t{1} << 20;
/// The most bytes of frames from the current header's `sequence_end` on (J11).
inline constexpr std::int64_t kJournalUnrecordedBytesMax = std::int64_t{16} << 20;

/// The end offset of a void entry that cancels all of a log's entries.
inline constexpr Offset kAllEntries = std::numeric_limits<Offset>::max();

/// The start of the live frames. Of the two header blocks, the one with the higher version applies.
struct JournalHeader {
  std::uint64_t generation = 0;  ///< unique to this journal file
  std::uint64_t version = 0;     ///< incremented per write; its parity selects the block
  std::int64_t start_position = kJournalDataBegin;
  std::uint64_t start_sequence = 1;  ///< sequence number of the first live frame
  /// True if no live frame has a void entry, so that replay can skip the pass that collects them.
  /// It is cleared durably before the first void entry is written.
  bool has_no_voids = false;
  /// The file had durably reached this size. It is raised before a frame uses new space, and
  /// lowered in both headers before the file shrinks.
  std::int64_t file_bytes_min = 0;
  std::uint64_t sequence_end = 0;  ///< the frames below it were durable; 0 if not recorded
  friend bool operator==(const JournalHeader&, const JournalHeader&) = default;
};

std::vector<std::byte> encode_journal_header(const JournalHeader& header);
/// Returns kDamaged for an invalid header. REQUIRES: block.size() == kJournalBlockBytes.
Result<JournalHeader> decode_journal_header(std::span<const std::byte> block);
/// kUnsupportedFormat if both header blocks name the same later format. The checksum omits that
/// field, so one block alone may be corrupt.
Status check_journal_version(std::span<const std::byte> blocks);

/// Identifies a log. The topic id distinguishes it from a deleted log with the same name.
struct JournalLogName {
  std::array<std::uint8_t, 16> topic_id{};
  TopicPartition partition;
  friend auto operator<=>(const JournalLogName&, const JournalLogName&) = default;
  friend bool operator==(const JournalLogName&, const JournalLogName&) = default;
};

/// One entry. If it was read from a frame, its views point into the reader's memory.
struct JournalEntry {
  enum class Kind : std::uint8_t {
    kBatches = 1,
    /// Cancels the log's earlier entries that end at or below `end_offset`.
    kVoid = 2,
    /// The first batches of a segment whose file may not exist yet.
    kNewSegment = 3,
  };
  Kind kind = Kind::kBatches;
  std::array<std::uint8_t, 16> topic_id{};
  std::int32_t partition = 0;
  std::string_view topic;
  Offset end_offset = 0;  ///< exclusive
  // The remaining fields do not apply to kVoid.
  Offset segment_base = 0;
  std::int64_t position = 0;            ///< of the first batch in the segment's file
  std::int64_t previous_position = -1;  ///< of the preceding batch in that file; -1 if none
  std::uint32_t previous_crc = 0;       ///< CRC of that preceding batch
  Offset recovery_point = 0;            ///< written as 0, and ignored
  std::span<const std::byte> batches;
};

inline constexpr std::size_t kJournalEntryBytes = 70;  ///< without topic and batches
inline constexpr std::size_t kJournalTopicBytesMax = 249;

/// The decoded header of a frame.
struct JournalFrameHeader {
  std::uint64_t checksum = 0;
  std::uint64_t generation = 0;
  std::uint64_t sequence = 0;
  std::int64_t bytes = 0;  ///< size of the whole frame, a multiple of the block size
  std::uint32_t entries = 0;
};
inline constexpr std::size_t kJournalFrameHeaderBytes = 32;

/// REQUIRES: bytes.size() >= kJournalFrameHeaderBytes.
JournalFrameHeader decode_journal_frame_header(std::span<const std::byte> bytes);
/// Whether the frame's checksum matches. REQUIRES: frame.size() >= kJournalFrameHeaderBytes.
bool journal_frame_checksum_matches(std::span<const std::byte> frame);

/// The padded size of a frame with `content` bytes of entries.
constexpr std::int64_t journal_frame_bytes(std::int64_t content) {
  const std::int64_t bytes = content + static_cast<std::int64_t>(kJournalFrameHeaderBytes);
  return (bytes + kJournalBlockBytes - 1) / kJournalBlockBytes * kJournalBlockBytes;
}

/// Writes an entry's fields and topic, and returns their size. The caller appends the batches.
/// REQUIRES: `out` has room for kJournalEntryBytes and the topic.
std::size_t encode_journal_entry(const JournalEntry& entry, std::size_t batches_bytes,
                                 std::span<std::byte> out);
/// The entry that is encoded at `head`. REQUIRES: a JournalEntryCursor has returned it.
JournalEntry decode_journal_entry(const std::byte* head);
/// Writes the header and checksum of `frame`. The entries must start at kJournalFrameHeaderBytes
/// and be followed by zeros. REQUIRES: frame.size() is a multiple of the block size.
void seal_journal_frame(std::span<std::byte> frame, std::uint64_t generation,
                        std::uint64_t sequence, std::uint32_t entries);

/// Iterates over the entries of a frame. Returns kDamaged if an entry extends past the frame. Since
/// the checksum matched, a disk fault cannot be the cause.
class JournalEntryCursor {
 public:
  JournalEntryCursor() = default;
  /// `frame` must outlive the entries. REQUIRES: journal_frame_checksum_matches(frame).
  explicit JournalEntryCursor(std::span<const std::byte> frame);
  std::uint32_t left() const { return left_; }
  /// REQUIRES: left() > 0.
  Result<JournalEntry> next();

 private:
  std::span<const std::byte> rest_;
  std::uint32_t left_ = 0;
};

}  // namespace oncelog
