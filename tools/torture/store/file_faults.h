// Corrupts the files of a log, recognises that corruption later, and undoes it.
//
// A fault is recognised by the file's content, so it follows the file through moves, backups and
// crashes. Whenever it is not present, the log must be exactly right.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/sim_disk.h"
#include "oncelog/types.h"

#include "storage/sim/random.h"

namespace oncelog::torture::store_level {

using Bytes = std::vector<std::byte>;

struct FileFault {
  enum class Kind : std::uint8_t {
    kPayload,  ///< one bit of the CRC or of the bytes that it covers
    kLength,
    kMagic,
    kShortenedInBatch,
    kBaseOffset,
    kLeaderEpoch,
    kShortenedAtBatch,
    kEmptied,
    kDerivedFlipped,
    kDerivedRemoved,
  };
  Kind kind = Kind::kPayload;
  std::string file;          ///< the name in the log's directory
  Bytes original = {};       ///< with a flipped bit: up to the end of its batch
  std::size_t position = 0;  ///< of the flipped bit, or the shortened size
  std::byte mask{};          ///< 0 unless a bit is flipped
  Offset segment_base = kNoOffset;
  Offset offset = kNoOffset;      ///< the base offset of the first affected batch
  Offset intact_end = kNoOffset;  ///< after the previous batch, or the segment's base offset
  bool follows_gap =
      false;  ///< an earlier batch of the segment has an offset that only the summary confirms
  bool in_page_cache = false;  ///< the bit flips in a cached page, and a power loss may undo it

  bool is_in_segment() const { return kind < Kind::kDerivedFlipped; }
  /// Whether a truncation can prove that it keeps only intact batches of the segment.
  bool is_removed_by(Offset truncation) const {
    return truncation <= (follows_gap ? segment_base : intact_end);
  }
  bool shortens() const { return is_in_segment() && mask == std::byte{}; }
  /// Whether the batches can still be valid and in order, so that only a summary reveals it.
  bool needs_summary() const { return is_in_segment() && kind >= Kind::kBaseOffset; }
};
using Kind = FileFault::Kind;
std::string_view to_string(Kind kind);
std::string describe(const FileFault& fault);

/// The base offsets of the segments in a log's directory, in order.
std::vector<Offset> segment_bases(const SimDisk& disk, const std::string& directory);
/// The log's recovery point as it would survive a power loss, or 0.
Offset durable_recovery_point(const SimDisk& disk, const std::string& directory,
                              const TopicPartition& name);

/// Whether the stored sidecar has a summary that covers the fault's position.
bool is_summarized(const SimDisk& disk, const std::string& directory, const FileFault& fault);

/// Whether a shortening has destroyed a batch that neither the recovery point nor a summary covers,
/// and a later write has extended the file up to that batch. The file's size then reveals nothing,
/// and recovery finds zeros where a power loss could have left them. REQUIRES: the fault is
/// present.
bool looks_like_torn_write(const SimDisk& disk, const std::string& directory,
                           const TopicPartition& name, const FileFault& fault);

/// Chooses a fault in a batch of this segment that ends below `end`, if there is one.
/// REQUIRES: the segment has no fault.
std::optional<FileFault> draw_segment_fault(const SimDisk& disk, const std::string& directory,
                                            Offset base, Offset end, FileFault::Kind kind,
                                            sim::Random& random);
/// Chooses a fault in a derived file whose name ends with `suffix`, if there is one.
std::optional<FileFault> draw_derived_fault(const SimDisk& disk, const std::string& directory,
                                            std::string_view suffix, sim::Random& random);

void inject(const std::shared_ptr<SimDisk>& disk, const std::string& directory,
            const FileFault& fault);
bool is_present(const SimDisk& disk, const std::string& directory, const FileFault& fault);
/// The file's content without the fault. REQUIRES: the fault is present, and the file exists.
Bytes intact_bytes(const SimDisk& disk, const std::string& directory, const FileFault& fault);
/// Restores the file if the fault is present. A removed index or snapshot is left to the log.
void undo(SimDisk& disk, const std::string& directory, const FileFault& fault);
/// Adjusts a fault to a log that was truncated to `end`. Returns false if that removed the fault.
bool survives_truncation(FileFault& fault, Offset end);

}  // namespace oncelog::torture::store_level
