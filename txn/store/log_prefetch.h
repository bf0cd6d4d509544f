// Loads the directories and small files of many logs into the page cache before they are opened.
// It is only a hint, and does nothing for a few logs, for cached ones, or without threads.
//
// THREADS  any thread; the functions block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "oncelog/io.h"

namespace oncelog {

struct PrefetchedLog {
  std::string directory;
  /// Also load the end of its last segment. After a crash, recovery rewrites cached batches.
  bool is_clean = false;
};

/// The threads that keep `devices` disks busy with the small requests of this many logs.
std::uint32_t threads_for_logs(Io& io, std::size_t logs, std::size_t devices);

/// `logs` are best in the order of their names, in which a close writes their files.
void prefetch_logs(Io& io, const std::vector<PrefetchedLog>& logs, std::size_t devices);

/// All logs of the data directories.
void prefetch_all_logs(Io& io, const std::vector<std::string>& data_dirs);

}  // namespace oncelog
