// The text of a manifest, the names of its objects, and the ways in which it changes. No I/O.
//
// One manifest lists all segments of a partition, so the bucket describes itself. It grows at its
// end, shrinks at its start, and changes only by a conditional write, so concurrent writers cannot
// create a hole or an overlap. A leader first writes its epoch into it, which fences earlier ones.
//
// FORMAT  docs/internals/file-formats.md#the-bucket
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/remote.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/leader_epoch_cache.h"
#include "index/text_files.h"

namespace oncelog {

inline constexpr std::string_view kManifestObject = "manifest";
inline constexpr std::string_view kBatchesSuffix = ".log";
inline constexpr std::string_view kBlockTableSuffix = ".blocks";
inline constexpr std::string_view kSnapshotSuffix = ".snapshot";
/// Bounds a manifest, a block table and a snapshot.
inline constexpr std::int64_t kWholeObjectBytesMax = 512 << 20;

std::vector<std::byte> encode_manifest(const RemoteManifest& manifest);
/// Errors: kDamaged with the byte position; kUnsupportedFormat for an unknown version.
Result<RemoteManifest> decode_manifest(std::span<const std::byte> bytes);

/// `serial` is that of the only manifest that can be the first to list the segment.
std::string remote_segment_name(Offset base_offset, std::int64_t serial, std::uint64_t random);
/// The serial number in the name of a segment or of one of its objects.
std::optional<std::int64_t> serial_of_object(std::string_view name);

/// Drops the records below `start`, which may be above the end.
void raise_manifest_start(RemoteManifest& manifest, Offset start);
/// Drops the records from `end` on. Only for a copy: the bucket's manifest is never truncated.
void truncate_manifest(RemoteManifest& manifest, Offset end);
/// For a replica that loses its records from `end` on: lowers the serial number of its copy below
/// that of every manifest that lists them.
void forget_serial_from(RemoteManifest& copy, Offset end);
/// Whether a replica has agreed with the last segment of `manifest`, and has not lost its records
/// since. That still shows after the log start has passed them.
bool has_listed_last_segment(const RemoteManifest& copy, const RemoteManifest& manifest);
/// Drops all records, and restarts at `offset`.
void reset_manifest(RemoteManifest& manifest, Offset offset);
/// Appends a segment. `local` has the leader epochs of its batches.
void extend_manifest(RemoteManifest& manifest, RemoteSegment segment,
                     const LeaderEpochCache& local);

/// The segment that has `offset`, or null.
const RemoteSegment* find_remote_segment(const RemoteManifest& manifest, Offset offset);
/// The manifest's leader epochs, followed by the later ones of `local`. Epoch queries need both, or
/// a follower would keep divergent records.
LeaderEpochCache merge_epochs(const RemoteManifest& manifest, const LeaderEpochCache& local);

}  // namespace oncelog
