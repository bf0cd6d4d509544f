// Files that were renamed away and wait for their deletion, so that slow readers can finish.
//
// The list holds the renamed path of every file, so that a delayed deletion can never hit a new
// file of the old name (H-017). THREADS  the shard's driver.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace oncelog {

class DeletedFiles {
 public:
  /// A path that waits already waits until `due_ms` now: the file there is another one.
  void add(std::string path, std::int64_t due_ms);
  /// Takes out paths whose time has come, `count_max` at most.
  std::vector<std::string> take_due(std::int64_t now_ms, std::size_t count_max);
  /// Takes out all: the log is being closed.
  std::vector<std::string> take_all();

 private:
  std::map<std::string, std::int64_t> files_;  // retention adds thousands beside appends
};

}  // namespace oncelog
