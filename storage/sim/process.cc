// Operation numbers, crash points and injected failures of one simulated process.
#include "storage/sim/process.h"

#include <cerrno>
#include <span>
#include <utility>

#include "storage/base/xxh3.h"
#include "storage/sim/errno_error.h"

namespace oncelog::sim {
namespace {

std::uint64_t mixed(std::uint64_t hash, std::uint64_t value) {
  return Random(hash ^ value).next();
}

std::uint64_t mixed(std::uint64_t hash, const Step& step) {
  hash = mixed(hash, static_cast<std::uint64_t>(step.kind) * 2 + (step.queued ? 1 : 0));
  hash = mixed(hash, static_cast<std::uint64_t>(step.position));
  hash = mixed(hash, static_cast<std::uint64_t>(step.bytes));
  return mixed(hash, xxh3_64(std::as_bytes(std::span(step.path))));
}

}  // namespace

Process::Process(std::shared_ptr<SimDisk> disk, std::shared_ptr<SimClock> clock, std::uint64_t seed)
    : disk_(std::move(disk)),
      clock_(std::move(clock)),
      random_(seed),
      id_(disk_->state().add_process()),
      epoch_(disk_->state().epoch()) {}

Error Process::dead_error(const std::string& path) const {
  Error error = make_error(ErrorCode::kIo, "the simulated process has ended").at(path);
  error.sys_errno = EIO;
  return error;
}

Status Process::begin(const Step& step) {
  if (dead()) return dead_error(step.path);
  const std::uint64_t index = next_index_++;
  trace_hash_ = mixed(trace_hash_, step);
  if (!step.queued) device_.charge(step.kind, step.path, step.bytes, clock_->monotonic_ns());
  if (hook_) {
    hook_({index, step.kind, step.path, step.position, step.bytes, step.queued});
  }
  if (index >= crash_at_) die();
  if (dead()) return dead_error(step.path);
  if (failures_.empty()) return {};
  const auto failure = failures_.find(index);
  if (failure == failures_.end()) return {};
  const bool retried = failure->second == EINTR || failure->second == EAGAIN;
  if (retried) return {};
  return errno_error(failure->second, step.path, step.position);
}

}  // namespace oncelog::sim
