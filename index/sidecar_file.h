// The file oncelog.sidecar: an encoded Sidecar, followed by a record for each later checkpoint. A
// record also has the entries that the active segment's .index and .timeindex lack, so most saves
// are one small append. A record can instead have only a higher log start offset.
//
// The index files themselves are only replaced, because a torn append could leave zeros, which
// recovery takes for Kafka's preallocation.
//
// INVARIANTS  A record changes neither the list of segments nor the window W. Losing one therefore
// leaves a sidecar that is valid, with an earlier checkpoint or start offset.
// FORMAT  docs/internals/file-formats.md#later-saves
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "index/offset_index.h"
#include "index/sidecar.h"
#include "index/time_index.h"

namespace oncelog {

/// Numbers of leading entries of a segment's offset and time indexes.
struct EntryCounts {
  std::size_t offsets = 0;
  std::size_t times = 0;
  friend bool operator==(const EntryCounts&, const EntryCounts&) = default;
};

/// What the next save has to know about the file.
struct StoredSidecar {
  /// Reading this much of outdated checkpoints costs less than a request.
  static constexpr std::int64_t kOutdatedBytesMin = 16 << 10;

  std::int64_t bytes = 0;          ///< of its valid part; 0: the next save replaces the file
  std::int64_t state_bytes = 0;    ///< of the checkpoints in its records, and of start records
  std::uint64_t hash = 0;          ///< the last checksum
  std::uint64_t layout = 0;        ///< a hash of what records cannot change
  Offset base_offset = kNoOffset;  ///< of the active segment
  EntryCounts in_index_files = {};
  EntryCounts entries = {};  ///< in those files or in the records

  /// Whether no record can be appended, or outdated ones make up most of the file.
  bool needs_replacing() const;
  /// Whether a record can describe `next`, and the file does not need replacing.
  bool can_append(const Sidecar& next) const;
};

/// Entries in the format of a segment's .index and .timeindex.
struct IndexBytes {
  std::vector<std::byte> offsets;
  std::vector<std::byte> times;
};

struct SidecarFile {
  Sidecar sidecar;  ///< at the last checkpoint
  StoredSidecar stored;
  IndexBytes entries = {};       ///< those that follow `stored.in_index_files`
  bool has_invalid_end = false;  ///< such as a torn record
};

/// Ignores everything from the first invalid record on. Errors are those of `decode_sidecar`.
Result<SidecarFile> decode_sidecar_file(std::span<const std::byte> bytes);

struct SidecarWrite {
  std::vector<std::byte> bytes;
  std::optional<std::int64_t> position = {};  ///< none: the file is replaced
};

/// The write that saves `sidecar`. Advances `stored` to its result. The indexes are those of the
/// active segment; if they are null, no entries are saved.
SidecarWrite encode_sidecar_write(Sidecar sidecar, const OffsetIndex* offsets,
                                  const TimeIndex* times, StoredSidecar& stored);
/// The write that changes only the log start offset. Advances `stored` to its result.
/// REQUIRES: `stored.bytes` is not 0.
SidecarWrite encode_start_write(Offset log_start, StoredSidecar& stored);

}  // namespace oncelog
