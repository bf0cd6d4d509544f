// Removes files without keeping the disk from others for long.
//
// Files go a little at a time (storage/io/disk_share.h), and a large one is shortened from its end,
// with pauses between the pieces that are for the caller to make. Before that it gets a name by
// which no reader asks for it, and which the next opening removes, a broker's too. A file that
// somebody has open waits until he has closed it; of one with a second name only this one goes.
// THREADS  one at a time; `step` blocks.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"

namespace oncelog {

class FileRemoval {
 public:
  explicit FileRemoval(FileSystem& files) : files_(files) {}

  void add(std::vector<std::string> paths);
  /// Frees about one piece, and says how many bytes. After an error the file that it was about is
  /// given up, and the next step goes on with the others. After a shortage it waits for
  /// `try_again`.
  Result<std::int64_t> step();
  /// Whether there is nothing to do now; somebody may still have a file open.
  bool empty() const { return waiting_.empty(); }
  /// Files that somebody had open are looked at again.
  void try_again();
  /// Gives up: the paths of all that is left.
  std::vector<std::string> take_all();

 private:
  enum class State : std::uint8_t { kGone, kShortened, kOpen };
  Result<State> remove_some(std::string& path, std::int64_t& freed);

  FileSystem& files_;
  std::deque<std::string> waiting_;
  std::vector<std::string> open_;  // elsewhere
};

/// Removes files as long as that frees `bytes_max` bytes at most. What is larger stays.
Status remove_small_files(FileSystem& files, const std::vector<std::string>& paths,
                          std::int64_t bytes_max);

}  // namespace oncelog
