// The settings that a broker left in its data directories for partitions that were offline.
//
// FORMAT  docs/internals/file-formats.md#settings
// THREADS  `load` while the store opens, and then any thread.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "oncelog/log_settings.h"

namespace oncelog {

class PendingSettings {
 public:
  /// A file that cannot be read keeps all records of its topic.
  void load(FileSystem& files, const std::string& data_dir, const std::vector<DirEntry>& entries);
  /// The settings with which the library opens a log of `topic`.
  LogSettings apply(const std::string& topic, const LogSettings& stored) const;

 private:
  std::multimap<std::string, LogSettings> by_file_name_;
};

}  // namespace oncelog
