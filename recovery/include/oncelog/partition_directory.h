// Finds partition directories and reads their entries in the data directory's checkpoint files.
//
// This is the base of the offline API, which works on files without a Store: verify.h, repair.h,
// inspect.h, partition_files.h and partition_copy.h. For real files, pass the `files()` of
// `make_system_io()`. Later releases may add fields and enumerators at the end of these types.
//
// THREADS  any thread. Calls block, take no lock and modify nothing.
//
// STABILITY  stable
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

/// What a data directory records about one partition. An offset is empty if its file or entry is
/// missing or unreadable.
struct PartitionCheckpoints {
  /// log-start-offset-checkpoint, or oncelog.sidecar if only that has the last deletion
  std::optional<Offset> log_start;
  std::optional<Offset> high_watermark;  ///< replication-offset-checkpoint
  std::optional<Offset> recovery_point;  ///< recovery-point-offset-checkpoint
  bool clean_shutdown = false;           ///< the clean-shutdown marker exists
  friend bool operator==(const PartitionCheckpoints&, const PartitionCheckpoints&) = default;
};

struct PartitionDirectory {
  /// Absolute and normalized. Symbolic links are not resolved, so pass the data directory's entry.
  std::string path;
  std::string data_dir;  ///< the parent directory
  /// Empty if the directory is not named <topic>-<partition>. It then has no checkpoints.
  std::optional<TopicPartition> name;
  PartitionCheckpoints checkpoints;
  bool in_use = false;  ///< a broker or Store holds the data directory's lock
  /// The data directory has a shared journal, which may hold acknowledged batches that the segment
  /// files lack. The offline API reads them too. Unless `in_use`, a crash left the journal; opening
  /// and closing a Store replays it.
  bool has_journal = false;
  std::vector<std::string> notes;  ///< one message per checkpoint file that was ignored
  std::vector<Error> read_errors;  ///< the I/O errors among them
};

/// Describes the partition directory at `path`. Errors:
/// - kNotFound: the path does not exist.
/// - kInvalidArgument: it is not a directory, or has neither a partition name nor a segment.
/// - kUnsupportedFormat: a later release has opened its data directory.
/// - kIo: it cannot be listed.
Result<PartitionDirectory> find_partition(FileSystem& files, const std::string& path);

struct PartitionListing {
  struct Skipped {
    std::string path;
    std::string reason;
  };
  std::string data_dir;
  bool is_data_dir = false;             ///< the given path is `data_dir`, not one partition
  bool has_journal = false;             ///< as in PartitionDirectory
  std::vector<std::string> partitions;  ///< paths, sorted by name
  /// All other subdirectories, including the metadata log.
  std::vector<Skipped> skipped;
  std::optional<std::string> metadata_log = {};  ///< the path of __cluster_metadata-0
  /// The skipped paths that are named like a partition but are not directories, such as broken
  /// links.
  std::vector<std::string> unreadable = {};
  /// The skipped paths that only prevent Kafka from starting before a journal is replayed.
  std::vector<std::string> journal_guards = {};
};

/// Lists the partition at `path`, or the partitions of the data directory at `path`. Errors:
/// - kNotFound: the path does not exist.
/// - kInvalidArgument: it is neither a partition directory nor a data directory.
/// - kIo: a directory cannot be listed.
Result<PartitionListing> list_partitions(FileSystem& files, const std::string& path);

/// Parses "<topic>-<partition>". Returns nothing for any other name, including those of "-delete",
/// "-future" and "-stray" directories.
std::optional<TopicPartition> parse_partition_name(std::string_view name);

}  // namespace oncelog
