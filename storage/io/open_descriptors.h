// Counts the descriptors of the process.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace oncelog {

/// The size of the process's descriptor table, which is at least the number of open descriptors.
/// Takes one read, however many there are. Empty if /proc cannot be read.
std::optional<std::size_t> descriptor_table_size();

/// The number of open descriptors. Takes a system call for about every thousand of them. Empty if
/// /proc cannot be read.
std::optional<std::size_t> count_descriptors();

/// Counts the descriptors with a number below `limit`, which takes system calls for each of them
/// and for each directory. Leaves out those of `data_dir` itself, and the files of segments in the
/// `partition_directories`, most of which their store only caches. 0 if /proc cannot be read.
std::size_t count_other_descriptors(const std::vector<std::string>& partition_directories,
                                    const std::string& data_dir, std::size_t limit);

}  // namespace oncelog
