// A child process that serves the two recorded disks.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <memory>
#include <string>

#include "oncelog/result.h"

#include "tools/torture/disk/protocol.h"

namespace oncelog::torture::disk {

/// THREADS  made and destroyed where no other thread runs: it forks.
class Disks {
 public:
  /// REQUIRES: called before `enter_private_mounts`. The last process in a mount namespace unmounts
  /// everything as it exits, and the disk server would then wait for itself.
  static Result<std::unique_ptr<Disks>> start();
  Disks(const Disks&) = delete;
  Disks& operator=(const Disks&) = delete;
  /// Unmounts and ends the process. REQUIRES: nothing is mounted from the disks any more.
  ~Disks();

  /// Mounts the disks as `<directory>/live` and `<directory>/state-<number>`, for this process and
  /// its children. REQUIRES: called once.
  Status mount(const std::string& directory);

  DiskClient& control() { return control_; }
  /// A second connection, for a child that writes marks. Call it in the child.
  DiskClient take_mark_channel() { return DiskClient(std::move(marks_)); }
  std::string live_path() const;
  /// A new name for the state's disk, so that the kernel caches nothing of the previous state.
  std::string next_state_path();

 private:
  Disks(pid_t child, Channel control, Channel marks, Channel connections)
      : child_(child),
        control_(std::move(control)),
        marks_(std::move(marks)),
        connections_(std::move(connections)) {}
  pid_t child_;
  DiskClient control_;
  Channel marks_;
  Channel connections_;  // passes the FUSE connection to the server
  std::string directory_;
  std::uint64_t states_ = 0;
};

}  // namespace oncelog::torture::disk
