// Starting and ending the process that serves the disks.
#include "tools/torture/disk/disks.h"

#include <sys/mount.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <utility>
#include <vector>

#include "storage/io/os_error.h"
#include "tools/common/child_process.h"
#include "tools/torture/disk/devices.h"
#include "tools/torture/disk/fuse_server.h"

namespace oncelog::torture::disk {
namespace {

using namespace std::chrono_literals;

/// How long the disks are still served after their client died, so that the kernel can unmount
/// them.
constexpr auto kOrphanGrace = 10s;

[[noreturn]] void run_disk_server(const Channel& connections, std::vector<Channel> channels) {
  // It ends when its channel closes, because Ctrl-C arrives before the client has unmounted.
  std::signal(SIGINT, SIG_IGN);
  std::signal(SIGTERM, SIG_IGN);
  UniqueFd connection = receive_descriptor(connections.descriptor());
  if (!connection.valid()) ::_exit(0);
  Recorder recorder;
  const auto unmounted = serve_fuse(std::move(connection), recorder);
  if (!unmounted.ok()) ::_exit(1);
  serve_channels(recorder, std::move(channels));
  unmounted->wait_for(kOrphanGrace);
  ::_exit(0);
}

}  // namespace

Result<std::unique_ptr<Disks>> Disks::start() {
  ONCELOG_TRY_ASSIGN(auto control, Channel::make_pair());
  ONCELOG_TRY_ASSIGN(auto marks, Channel::make_pair());
  ONCELOG_TRY_ASSIGN(auto connections, Channel::make_pair());
  const auto serve = [&]() -> int {
    control.first = {};
    marks.first = {};
    connections.first = {};
    std::vector<Channel> channels;
    channels.push_back(std::move(control.second));
    channels.push_back(std::move(marks.second));
    run_disk_server(connections.second, std::move(channels));
  };
  ONCELOG_TRY_ASSIGN(const pid_t child,
                     tools::start_child(tools::ChildLifetime::kIndependent, serve));
  return std::unique_ptr<Disks>(new Disks(child, std::move(control.first), std::move(marks.first),
                                          std::move(connections.first)));
}

Status Disks::mount(const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const UniqueFd connection, mount_fuse(directory));
  directory_ = directory;
  if (!send_descriptor(connections_.descriptor(), connection.get()))
    return os_error(errno, "cannot pass a descriptor on", {});
  return {};
}

Disks::~Disks() {
  static_cast<void>(control_.done().ok());
  if (!directory_.empty()) ::umount2(directory_.c_str(), MNT_DETACH);
  connections_ = {};
  control_ = DiskClient(Channel());
  marks_ = {};
  tools::wait_for_child(child_);
}

std::string Disks::live_path() const {
  return directory_ + '/' + kLiveName;
}

std::string Disks::next_state_path() {
  return directory_ + '/' + kStatePrefix + std::to_string(++states_);
}

}  // namespace oncelog::torture::disk
