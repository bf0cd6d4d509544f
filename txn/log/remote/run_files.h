// The files in which each data directory remembers a run of the store. Calls block.
//
// FORMAT  `oncelog.run` is a state file with the line "running TOKEN" or "stopped TOKEN". If it is
// missing, outdated or corrupt, the next run only has to watch the heartbeat.
// `oncelog.barred` has no meaningful contents.
#pragma once

#include <string>
#include <vector>

#include "oncelog/file_system.h"

namespace oncelog {

struct RunFiles {
  /// Empty unless all directories agree that this run has stopped cleanly.
  std::string load_stopped_token() const;
  /// These two ignore errors, because a full disk must not stop the uploads that free it.
  void save_running(const std::string& token) const;
  void save_stopped(const std::string& token) const;
  /// Needs no free space. Returns the last error, after trying every directory.
  Status save_bar() const;

  FileSystem& files;
  std::vector<std::string> data_dirs;
};

}  // namespace oncelog
