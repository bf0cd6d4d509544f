// The topics of a data directory, from oncelog.topics, Kafka's metadata log and the partition
// directories. docs/reference/broker.md#serving-a-kafka-directory has the main rules. Further ones:
// * Kafka's dynamic defaults become overrides of each topic.
// * A name such as `orders-0.bak-20240131` is left alone (`directory_ignored`).
// * A directory is recognized as stray only if it belongs to one of the last 1,000 deleted topics.
//   Renaming it to a partition of another topic makes its records readable.
// * A directory with an unknown id extends a topic that oncelog created, if it is numbered right
//   after the last partition (`topic_id_mismatch`).
//
// THREADS  any thread. Calls block, take no lock and modify nothing.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "tools/common/metadata/topic_file.h"

namespace oncelog::tools {

struct CatalogNote {
  std::string event;  ///< one word, such as "directory_ignored"
  std::string about;  ///< a topic or directory name
  std::string message;
};

/// A directory of a deleted topic whose name belongs to another topic now.
struct StrayPartition {
  TopicPartition name;
  TopicId id = {};
  TopicId current_id = {};
  std::string data_dir = {};
};

/// The logs that may have records which are only in a journal, as an open store knows them. No
/// journal is read for the others. nullopt: any log may.
using JournaledLogs = std::optional<std::set<TopicPartition>>;

/// The contents that oncelog.topics should have now. Topics with `deleting` no longer exist, and
/// not every partition of a topic need have a directory.
struct TopicCatalog : TopicFile {
  std::vector<CatalogNote> notes;
  std::vector<StrayPartition> strays = {};  ///< not counted as partitions
  /// The topics that only their directories show. They have the settings stored with their logs.
  std::set<std::string> unlisted = {};
  /// By topic, the partition directories whose settings may be later than its entry. Call
  /// `reconcile_settings` before acting on the configuration of a listed topic.
  std::map<std::string, std::vector<std::string>> unread_settings = {};
  JournaledLogs journaled = {};  ///< as in `CatalogSources`
};

/// `metadata_dir` is Kafka's metadata.log.dir; empty means `data_dir`. `logs` are those of an open
/// store; they count as partitions even if they are in a missing data directory.
/// Errors: those of `load_topics` and `read_cluster_metadata`.
Result<TopicCatalog> read_topic_catalog(FileSystem& files, const std::string& data_dir,
                                        const std::string& metadata_dir = {},
                                        const std::vector<TopicPartition>& logs = {});

struct CatalogSources {
  TopicFile stored;
  std::vector<std::string> data_dirs;  ///< those that can be listed; at least one
  std::string metadata_dir = {};       ///< must have Kafka's metadata log, unless it is empty
  std::vector<TopicPartition> logs = {};
  JournaledLogs journaled = {};
};
/// The same for a broker with any number of data directories.
Result<TopicCatalog> read_topic_catalog(FileSystem& files, CatalogSources sources);

/// Whether any segment file in a partition directory has a batch or a base offset above 0. For
/// several partitions, `files` should come from `with_journal_cache`.
Result<bool> was_ever_written(FileSystem& files, const std::string& partition_dir,
                              const JournaledLogs& journaled);

}  // namespace oncelog::tools
