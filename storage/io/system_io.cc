// The Io of the operating system, and the choice of its backend.
#include "storage/io/system_io.h"

#include <cstdlib>
#include <string_view>

#include "storage/io/posix_io_queue.h"
#include "storage/io/uring_io_queue.h"

namespace oncelog {
namespace {

constexpr std::uint32_t kRingEntriesMax = 4096;
constexpr std::uint32_t kExecutorThreadsMax = 64;
constexpr std::uint32_t kSyncConcurrencyMax = 1024;
constexpr const char* kVariable = "ONCELOG_IO";

Status check_options(const SystemIoOptions& options) {
  if (options.ring_entries < 1 || options.ring_entries > kRingEntriesMax) {
    return make_error(ErrorCode::kInvalidArgument,
                      "ring_entries must be 1..4096, not " + std::to_string(options.ring_entries));
  }
  if (options.executor_threads < 1 || options.executor_threads > kExecutorThreadsMax) {
    return make_error(ErrorCode::kInvalidArgument, "executor_threads must be 1..64, not " +
                                                       std::to_string(options.executor_threads));
  }
  if (options.sync_concurrency < 1 || options.sync_concurrency > kSyncConcurrencyMax) {
    return make_error(ErrorCode::kInvalidArgument, "sync_concurrency must be 1..1024, not " +
                                                       std::to_string(options.sync_concurrency));
  }
  return {};
}

Result<SystemIo::Choice> choose(const SystemIoOptions& options) {
  SystemIo::Choice choice{options.backend, options.ring_entries, false, options.sync_concurrency};
  if (options.backend != IoBackend::kAutomatic) return choice;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): read-only; the caller must not call setenv meanwhile
  const char* requested = std::getenv(kVariable);
  if (requested == nullptr || std::string_view(requested).empty()) return choice;
  choice.by_environment = true;
  if (std::string_view(requested) == "posix") {
    choice.backend = IoBackend::kPosix;
  } else if (std::string_view(requested) == "uring") {
    choice.backend = IoBackend::kUring;
  } else {
    return make_error(ErrorCode::kInvalidArgument,
                      std::string(kVariable) + " must be posix or uring, not " + requested);
  }
  return choice;
}

Result<std::unique_ptr<IoQueue>> make_posix_queue(std::size_t workers_max) {
  ONCELOG_TRY_ASSIGN(std::unique_ptr<IoQueue> queue,
                     PosixIoQueue::create(PosixIoQueue::kWriteWorkers, workers_max));
  return queue;
}

}  // namespace

Result<std::unique_ptr<IoQueue>> SystemIo::make_queue() {
  if (choice_.backend == IoBackend::kPosix) return make_posix_queue(choice_.sync_concurrency);
  Result<std::unique_ptr<IoQueue>> ring =
      UringIoQueue::create(choice_.ring_entries, choice_.sync_concurrency);
  {
    const std::lock_guard lock(mutex_);
    if (ring.ok()) {
      ++rings_created_;
    } else {
      refusal_ = ring.error().message;
    }
  }
  if (ring.ok() || choice_.backend == IoBackend::kUring) return ring;
  return make_posix_queue(choice_.sync_concurrency);
}

std::string SystemIo::description() const {
  const std::lock_guard lock(mutex_);
  if (choice_.backend == IoBackend::kPosix) {
    return choice_.by_environment ? "posix (ONCELOG_IO=posix)" : "posix";
  }
  if (refusal_.empty()) return "io_uring";
  return rings_created_ == 0 ? "posix (" + refusal_ + ")"
                             : "io_uring, in part posix (" + refusal_ + ")";
}

Result<std::shared_ptr<Io>> make_system_io(const SystemIoOptions& options) {
  ONCELOG_TRY(check_options(options));
  ONCELOG_TRY_ASSIGN(const SystemIo::Choice choice, choose(options));
  ONCELOG_TRY_ASSIGN(std::unique_ptr<PosixFileSystem> files,
                     PosixFileSystem::create(options.inherit_ownership));
  ONCELOG_TRY_ASSIGN(std::unique_ptr<ThreadExecutor> executor,
                     ThreadExecutor::create(options.executor_threads));
  auto io = std::make_shared<SystemIo>(choice, std::move(files), std::move(executor));
  // Create a trial queue, so that a refusal of io_uring shows now instead of at the first log.
  if (choice.backend != IoBackend::kPosix) ONCELOG_TRY(io->make_queue());
  return std::shared_ptr<Io>(std::move(io));
}

}  // namespace oncelog
