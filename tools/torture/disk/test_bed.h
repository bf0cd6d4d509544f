// Disks, loop devices and mounts put together: a live file system, and its crash states.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "oncelog/result.h"

#include "tools/torture/disk/devices.h"
#include "tools/torture/disk/disks.h"

namespace oncelog::torture::disk {

/// A file system on a loop device on a recorded disk.
///
/// LIFETIME  ends before its TestBed.
class Mounted {
 public:
  Mounted(LoopDevice device, Mount mount) : device_(std::move(device)), mount_(std::move(mount)) {}
  const std::string& directory() const { return mount_.directory(); }
  /// The destructor unmounts too, but cannot return an error.
  Status unmount() { return mount_.unmount(); }

 private:
  LoopDevice device_;  // is released after the mount
  Mount mount_;
};

/// THREADS  made and destroyed where no other thread runs.
class TestBed {
 public:
  /// Everything is made in `directory`, where this process gets private mounts.
  static Result<std::unique_ptr<TestBed>> make(const std::string& directory);

  Disks& disks() { return *disks_; }
  /// Where crash states are mounted.
  const std::string& state_directory() const { return state_; }
  DiskClient& control() { return disks_->control(); }

  /// An empty disk with a new file system; mounted, not recorded yet.
  Result<Mounted> mount_new(FileSystemKind kind);
  Result<Mounted> mount_new(FileSystemKind kind, const std::string& directory, std::uint64_t bytes);
  /// Mounts the live disk as it is after the power loss.
  Result<Mounted> mount_crashed(FileSystemKind kind, const PowerLoss& loss);
  /// The same in a memory file, which is faster but cannot lose power again.
  Result<Mounted> mount_unrecorded(FileSystemKind kind, const PowerLoss& loss);
  Result<Mounted> mount_crashed_again(FileSystemKind kind, const PowerLoss& loss);
  /// Replaces the power loss of the last `mount_crashed_again`.
  Result<Mounted> remount_crashed_again(FileSystemKind kind, const PowerLoss& loss);

 private:
  TestBed(std::unique_ptr<Disks> disks, std::string nodes, std::string live, std::string state)
      : disks_(std::move(disks)),
        nodes_(std::move(nodes)),
        live_(std::move(live)),
        state_(std::move(state)) {}
  Result<Mounted> mount(FileSystemKind kind, const std::string& disk, const std::string& directory,
                        LoopCache cache);

  std::unique_ptr<Disks> disks_;
  std::string nodes_;
  std::string live_;
  std::string state_;
};

}  // namespace oncelog::torture::disk
