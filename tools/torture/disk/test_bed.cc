// Mounting the live disk and its crash states.
#include "tools/torture/disk/test_bed.h"

#include <fcntl.h>
#include <sys/mman.h>

#include <cerrno>

#include "storage/io/os_error.h"
#include "tools/torture/disk/devices.h"

namespace oncelog::torture::disk {

Result<std::unique_ptr<TestBed>> TestBed::make(const std::string& directory) {
  ONCELOG_TRY_ASSIGN(auto disks, Disks::start());
  ONCELOG_TRY(enter_private_mounts(directory));
  ONCELOG_TRY_ASSIGN(const std::string fuse, make_directory(directory, "fuse"));
  ONCELOG_TRY_ASSIGN(std::string nodes, make_directory(directory, "dev"));
  ONCELOG_TRY_ASSIGN(std::string live, make_directory(directory, "live"));
  ONCELOG_TRY_ASSIGN(std::string state, make_directory(directory, "state"));
  ONCELOG_TRY(disks->mount(fuse));
  return std::unique_ptr<TestBed>(
      new TestBed(std::move(disks), std::move(nodes), std::move(live), std::move(state)));
}

Result<Mounted> TestBed::mount(FileSystemKind kind, const std::string& disk,
                               const std::string& directory, LoopCache cache) {
  const UniqueFd file(::open(disk.c_str(), O_RDWR | O_CLOEXEC));
  if (!file.valid()) return os_error(errno, "cannot open", disk);
  ONCELOG_TRY_ASSIGN(LoopDevice device, LoopDevice::attach(file, {cache, kSectorBytesMin}, nodes_));
  ONCELOG_TRY_ASSIGN(Mount mount, Mount::mount(kind, device.path(), directory));
  return Mounted(std::move(device), std::move(mount));
}

Result<Mounted> TestBed::mount_new(FileSystemKind kind) {
  return mount_new(kind, live_, disk_bytes(kind));
}

Result<Mounted> TestBed::mount_new(FileSystemKind kind, const std::string& directory,
                                   std::uint64_t bytes) {
  ONCELOG_TRY(control().reset(bytes, kSectorBytesMin));
  ONCELOG_TRY(make_file_system(kind, disks_->live_path()));
  return mount(kind, disks_->live_path(), directory, LoopCache::kNone);
}

Result<Mounted> TestBed::mount_crashed(FileSystemKind kind, const PowerLoss& loss) {
  ONCELOG_TRY(control().crash(loss));
  return mount(kind, disks_->next_state_path(), state_, LoopCache::kReads);
}

Result<Mounted> TestBed::mount_unrecorded(FileSystemKind kind, const PowerLoss& loss) {
  const UniqueFd file(::memfd_create("oncelog-crash-state", MFD_CLOEXEC));
  if (!file.valid()) return os_error(errno, "cannot create a file in memory", {});
  ONCELOG_TRY(control().crash_into(loss, file.get()));
  ONCELOG_TRY_ASSIGN(LoopDevice device,
                     LoopDevice::attach(file, {LoopCache::kReads, kSectorBytesMin}, nodes_));
  ONCELOG_TRY_ASSIGN(Mount mount, Mount::mount(kind, device.path(), state_));
  return Mounted(std::move(device), std::move(mount));
}

Result<Mounted> TestBed::remount_crashed_again(FileSystemKind kind, const PowerLoss& loss) {
  ONCELOG_TRY(control().redo_crash_again(loss));
  return mount(kind, disks_->next_state_path(), state_, LoopCache::kReads);
}

Result<Mounted> TestBed::mount_crashed_again(FileSystemKind kind, const PowerLoss& loss) {
  ONCELOG_TRY(control().crash_again(loss));
  return mount(kind, disks_->next_state_path(), state_, LoopCache::kReads);
}

}  // namespace oncelog::torture::disk
