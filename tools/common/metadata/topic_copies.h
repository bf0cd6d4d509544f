// Chooses among the copies of oncelog.topics that a broker keeps in each of its data directories.
//
// A disk that was offline has an older copy, which is an ancestor of the current one. If the disks
// were used without each other, neither copy is an ancestor, and they are merged so that no record
// is deleted. The order of the directories does not matter.
//
// THREADS  any thread. Calls block, take no lock and modify nothing.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "tools/common/metadata/topic_catalog.h"
#include "tools/common/metadata/topic_file.h"

namespace oncelog::tools {

struct TopicCopies {
  TopicFile contents = {};  ///< without its history
  TopicHistory history = {};
  std::vector<std::string> current_in = {};  ///< the data directories whose copy is up to date
  std::vector<CatalogNote> notes = {};
};

/// Skips a copy that cannot be read if another can, or if its directory is in `offline`. Errors:
/// - those of `load_topics`. An invalid copy is an error, because it may be the newest.
/// - kPolicyViolation: the restore of a directory is unfinished.
Result<TopicCopies> load_topic_copies(FileSystem& files, const std::vector<std::string>& data_dirs,
                                      const std::vector<std::string>& offline = {});

/// Whether a file with `history` descends from the one whose history ends with `last`.
bool includes_writes(const TopicHistory& history, const TopicWrites& last);
/// Records one more write of the file by the broker process `run`.
void count_write(TopicHistory& history, const std::string& run);

}  // namespace oncelog::tools
