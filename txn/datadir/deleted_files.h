// Renamed files whose removal is delayed so that slow readers can finish.
//
// The list holds each file's renamed path, so a delayed removal cannot affect a new file that has
// the original name.
//
// THREADS  the shard's driver.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace oncelog {

class DeletedFiles {
 public:
  /// A path that is already listed gets the new deadline, because it now names a different file.
  void add(std::string path, std::int64_t due_ms);
  /// Removes and returns at most `count_max` paths that are due.
  std::vector<std::string> take_due(std::int64_t now_ms, std::size_t count_max);
  /// Removes and returns all paths, for closing the log.
  std::vector<std::string> take_all();

 private:
  std::map<std::string, std::int64_t> files_;  // retention may add thousands under load
};

}  // namespace oncelog
