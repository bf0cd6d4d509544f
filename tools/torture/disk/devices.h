// Makes the shared support for block devices and mounts available to the tests on real disks.
#pragma once

#include "tools/common/disk/file_system.h"
#include "tools/common/disk/fuse_mount.h"
#include "tools/common/disk/loop_device.h"
#include "tools/common/disk/sandbox.h"
#include "tools/common/process/pass_descriptor.h"

namespace oncelog::torture::disk {

using tools::disk_bytes;
using tools::enter_private_mounts;
using tools::file_system_of;
using tools::FileSystemKind;
using tools::kFileSystems;
using tools::LoopCache;
using tools::LoopDevice;
using tools::make_directory;
using tools::make_file_system;
using tools::Mount;
using tools::mount_fuse;
using tools::receive_descriptor;
using tools::ScratchDirectory;
using tools::send_descriptor;
using tools::why_no_disks;
using tools::why_no_private_mounts;
using tools::why_unavailable;

}  // namespace oncelog::torture::disk
