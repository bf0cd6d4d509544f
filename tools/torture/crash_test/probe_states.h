// Copies of the working directory from several points of a run, for the test of the check.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "tools/torture/crash_test/trace/file_tree.h"

namespace oncelog::crash_test {

struct EntryStamp {
  /// The inode number and the creation time, because file systems reuse the numbers.
  std::tuple<std::uint64_t, std::int64_t, std::uint32_t> identity = {};
  std::pair<std::int64_t, std::uint32_t> modified = {};  ///< only of a regular file
  std::uint64_t bytes = 0;                               ///< only of a regular file

  bool operator==(const EntryStamp&) const = default;
};

using EntryStamps = std::map<std::string, EntryStamp>;  ///< by relative path

struct ProbeState {
  std::string directory;
  EntryStamps entries;  ///< of the original, not of the copy
  std::string lines;
};

class ProbeStates {
 public:
  /// The caller removes `directory`, which holds all copies.
  explicit ProbeStates(std::string directory) : directory_(std::move(directory)) {}

  void save_start(const std::string& work);
  void save_end(const std::string& work, std::string_view lines);
  /// Keeps a few small crash states, each with a file that no other copy has.
  void offer(const std::string& work, std::string_view lines);
  void offer(const FileTree& tree, std::string_view lines);
  /// Records that the check ran on a crash state with these lines.
  void note_lines(std::string_view lines);

  const std::string& directory() const { return directory_; }
  /// An error if the start or the end could not be saved.
  const Status& status() const { return status_; }
  const ProbeState& start() const { return start_; }
  const ProbeState& end() const { return end_; }
  const std::vector<ProbeState>& samples() const { return samples_; }
  const std::set<std::size_t>& line_counts() const { return line_counts_; }

 private:
  using Writer = std::function<Status(const std::string& directory)>;

  Status save(const std::string& work, ProbeState& state);
  Status store(const ProbeState& state, const Writer& writer);
  void sample(EntryStamps entries, std::string_view lines, const Writer& writer);

  std::string directory_;
  Status status_;
  ProbeState start_;
  ProbeState end_;
  std::vector<ProbeState> samples_;
  std::set<std::string> files_with_data_;  // in any copy
  std::set<std::size_t> line_counts_;
};

}  // namespace oncelog::crash_test
