// A stopped thread of the workload: its memory, descriptors and registers.
//
// The thread can be killed at any time. Queries then return nothing, and its call does not run.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace oncelog::crash_test {

struct DescriptorState {
  std::int64_t position = 0;
  std::uint64_t flags = 0;
};

/// The part of a file that a range of addresses maps.
struct MappedRange {
  /// The device and inode in /proc/PID/maps. On btrfs and overlayfs, stat reports other numbers.
  std::string inode;
  std::int64_t position = 0;
  std::int64_t bytes = 0;
};

enum class Activity : std::uint8_t { kWaitsForChild, kSleeps, kRuns };

class Tracee {
 public:
  explicit Tracee(pid_t thread) : thread_(thread) {}

  pid_t thread() const { return thread_; }
  std::optional<pid_t> process() const;
  /// The thread need not be stopped.
  Activity activity() const;
  /// Whether the kernel denies access to its descriptors and memory, because it is not dumpable.
  bool is_hidden() const;

  /// Returns the number of bytes read.
  std::size_t read(std::uint64_t address, std::span<std::byte> into) const;
  std::uint64_t read_word(std::uint64_t address) const;
  std::string read_string(std::uint64_t address) const;

  /// A path by which this process reaches the file of a descriptor, or of AT_FDCWD.
  std::string descriptor_link(int descriptor) const;
  DescriptorState descriptor_state(int descriptor) const;
  /// The canonical path that the thread means, whose last component may be missing. An empty
  /// `path` means the descriptor's own file. Returns an empty string if the directory is missing.
  std::string resolve(int descriptor, const std::string& path, bool follows_link) const;
  std::vector<MappedRange> shared_ranges(std::uint64_t address, std::uint64_t bytes) const;

  /// Returns `result` from the call without running it. REQUIRES: stopped at its entry.
  void skip_call(std::int64_t result) const;
  void set_third_argument(std::uint64_t value) const;

 private:
  std::string proc_path(const std::string& name) const;
  std::string reachable_path(int descriptor, const std::string& path) const;

  pid_t thread_;
};

/// Empty if `path` is not a symbolic link.
std::string read_link(const std::string& path);

}  // namespace oncelog::crash_test
