// Text and JSON that several commands print about a partition directory.
#pragma once

#include <string>
#include <vector>

#include "oncelog/inspect.h"
#include "oncelog/partition_directory.h"

#include "tools/common/json.h"

namespace oncelog::tools {

/// An absolute path without a trailing '/', with "." and ".." resolved by name.
std::string absolute_path(const std::string& path);

/// False also if the path cannot be read.
bool is_regular_file(FileSystem& files, const std::string& path);
/// The size of a partition's segment files, for a progress line; 0 if they cannot be listed.
std::int64_t segment_bytes(FileSystem& files, const std::string& partition);

/// The checkpoints that were found, such as "log start offset, recovery point", or "none".
std::string checkpoints_text(const PartitionCheckpoints& checkpoints);
/// Missing checkpoints are null.
Json checkpoints_json(const PartitionCheckpoints& checkpoints);

/// The directory's notes, plus a warning if a crash left a journal.
std::vector<std::string> notes_of(const PartitionDirectory& directory);
/// Prints `notes_of` to stderr. The partitions of a data directory share notes, so each note is
/// printed only once in a process.
void print_notes(const PartitionDirectory& directory);

/// Where the offsets came from, and whether the directory is in use.
std::string describe_facts(const PartitionInspector& log);
Json facts_json(const PartitionInspector& log);

/// One line for each corruption, with file and position.
std::vector<std::string> damage_lines(const RecoveryReport& report);
/// Prints notes and corruption to stderr, and returns the exit code.
int report_problems(const PartitionInspector& log);

}  // namespace oncelog::tools
