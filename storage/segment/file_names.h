// Formats and parses the names of partition directories and their files.
//
// FORMAT  See docs/internals/file-formats.md#kafkas-files. A base offset has 20 digits, so that
// names sort numerically. Files with unrecognized names are left alone.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

/// The longest file or directory name that file systems accept.
inline constexpr std::size_t kFileNameBytesMax = 255;
inline constexpr std::size_t kTopicNameBytesMax = 249;

enum class FileKind : std::uint8_t { kLog, kOffsetIndex, kTimeIndex, kTxnIndex, kSnapshot };

/// A file's stage in a replacement or deletion.
enum class FileStage : std::uint8_t {
  kLive,     ///< no further suffix
  kCleaned,  ///< ".cleaned": output of an unfinished compaction or split
  kSwap,     ///< ".swap": a complete replacement, not yet in place
  kDeleted,  ///< ".deleted": awaiting deletion
};

/// The parsed name of a segment, index or snapshot file.
struct PartitionFileName {
  FileKind kind = FileKind::kLog;
  FileStage stage = FileStage::kLive;
  Offset base_offset = 0;  ///< for a snapshot, the exclusive end of the offsets it covers
  friend bool operator==(const PartitionFileName&, const PartitionFileName&) = default;
};

/// ".log", ".index", ".timeindex", ".txnindex", ".snapshot".
std::string_view suffix_of(FileKind kind) noexcept;
/// "", ".cleaned", ".swap", ".deleted".
std::string_view suffix_of(FileStage stage) noexcept;

/// For example "00000000000000000055.log". REQUIRES: base_offset >= 0.
std::string file_name(FileKind kind, Offset base_offset, FileStage stage = FileStage::kLive);

/// Returns nullopt unless the name is exactly 20 digits, at most 2^63-1, with a known suffix.
std::optional<PartitionFileName> parse_file_name(std::string_view name);

/// Whether Kafka parses an offset from a name with this suffix, and so fails to start if the name
/// has none. ".deleted" is not such a suffix: Kafka deletes those files without parsing the name.
bool has_kafka_suffix(std::string_view name);
/// "oncelog-damaged-<base>-<position>.bin": bytes that recovery removed from the log. A `copy`
/// above 0 gives an alternative ("....<copy>.bin") for when the name is taken.
std::string damaged_file_name(Offset base_offset, std::int64_t position, int copy = 0);
/// Maps an "oncelog-damaged-*.log" name of an earlier release to its current form. Returns nullopt
/// for any other name. `copy` is as above.
std::optional<std::string> current_name_of_legacy_file(std::string_view name, int copy = 0);
/// Whether the name is one of oncelog's own, which start with "oncelog." or "oncelog-".
bool is_own_file_name(std::string_view name);
/// Whether the name is one of Kafka's text files in a partition directory, with or without a ".tmp"
/// or ".deleted" suffix.
bool is_partition_text_file(std::string_view name);

/// The state of a partition directory, as given by its name's suffix.
enum class DirectoryState : std::uint8_t {
  kLive,
  kDeleting,  ///< "-delete": being deleted
  kStray,     ///< "-stray": set aside, not served
  kFuture,    ///< "-future": a replica being moved between disks
};

struct PartitionDirectoryName {
  TopicPartition partition;  ///< the topic may be truncated if the state is kDeleting or kStray
  DirectoryState state = DirectoryState::kLive;
  std::string unique_id;  ///< 32 hexadecimal digits; empty when kLive
};

/// kInvalidArgument when a topic name is empty, longer than 249 bytes, "." or "..", or has a byte
/// outside [a-zA-Z0-9._-].
Status check_topic_name(std::string_view topic);

/// Returns nullopt if the name is not that of a partition directory.
std::optional<PartitionDirectoryName> parse_directory_name(std::string_view name);

/// Whether this entry of a data directory is one of Kafka's non-partition directories: the metadata
/// log, which the checkpoint files do not cover, or the index cache of tiered storage.
bool is_broker_directory(std::string_view name);

/// For example "<topic>-<partition>.<unique_id>-delete". For kDeleting and kStray, but not kFuture,
/// the topic is truncated so that the name fits in 255 bytes. REQUIRES: state is not kLive.
std::string marked_directory_name(const TopicPartition& name, DirectoryState state,
                                  std::string_view unique_id);

}  // namespace oncelog
