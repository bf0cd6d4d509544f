// Durable writes on a load's schedule.
#include "tools/bench/workloads/bare_device.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <optional>

#include "storage/io/os_error.h"
#include "tools/bench/workloads/record_values.h"

namespace oncelog::tools::bench {
namespace {

constexpr std::size_t kBareBlockBytes = 4096;
constexpr std::int64_t kBareGroupBytes = 1 << 20;
constexpr std::int64_t kBareRingBytes = 16 << 20;

}  // namespace

BareDevice::BareDevice(TemporaryDirectory directory, std::int64_t append_bytes)
    : directory_(std::move(directory)),
      append_bytes_(append_bytes),
      group_max_(std::max<std::int64_t>(kBareGroupBytes / append_bytes, 1)),
      memory_(static_cast<std::size_t>(group_max_ * append_bytes) + 2 * kBareBlockBytes) {
  RecordValues::fill(memory_);
}

Result<BareDevice> BareDevice::prepare(const std::string& parent, std::int64_t append_bytes) {
  ONCELOG_TRY_ASSIGN(TemporaryDirectory directory,
                     TemporaryDirectory::make_in(parent, "oncelog-bench"));
  const std::string path = directory.path() + "/ring";
  BareDevice device(std::move(directory), append_bytes);
  constexpr int kFlags = O_WRONLY | O_CREAT | O_DSYNC | O_CLOEXEC;
  device.file_.reset(::open(path.c_str(), kFlags | O_DIRECT, 0600));
  if (!device.file_.valid() && errno == EINVAL)
    device.file_.reset(::open(path.c_str(), kFlags, 0600));
  if (!device.file_.valid()) return os_error(errno, "cannot create", path);
  // A write may begin just before the ring's end.
  while (device.position_ < kBareRingBytes + kBareGroupBytes)
    ONCELOG_TRY(device.write(device.group_max_));
  return device;
}

Status BareDevice::write(std::int64_t appends) {
  const auto wanted = static_cast<std::size_t>(appends * append_bytes_);
  std::size_t bytes = (wanted + kBareBlockBytes - 1) / kBareBlockBytes * kBareBlockBytes;
  void* aligned = memory_.data();
  std::size_t room = memory_.size();
  std::align(kBareBlockBytes, bytes, aligned, room);
  while (bytes > 0) {
    const ::ssize_t written = ::pwrite(file_.get(), aligned, bytes, position_);
    if (written <= 0) return os_error(errno, "cannot write", directory_.path());
    position_ += written;
    bytes -= static_cast<std::size_t>(written);
  }
  return {};
}

LoadResult BareDevice::run(Load& load) {
  LoadResult result = load.empty_result();
  std::vector<std::int64_t> group;  // the appends' start times
  while (result.status.ok()) {
    group.clear();
    while (group.empty() || (std::ssize(group) < group_max_ && !load.must_wait())) {
      const std::optional<std::int64_t> due = load.next();
      if (!due) break;
      group.push_back(*due);
    }
    if (group.empty()) break;
    if (position_ >= kBareRingBytes) position_ = 0;
    result.status = write(std::ssize(group));
    for (const std::int64_t due_ns : group)
      load.record(result, due_ns);
  }
  load.count_unbegun(result);
  return result;
}

}  // namespace oncelog::tools::bench
