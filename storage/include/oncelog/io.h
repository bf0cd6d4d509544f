// The I/O interface: files, asynchronous I/O, background work and time.
//
// `make_system_io` implements it with io_uring or POSIX calls, and oncelog/sim.h with a simulator.
//
// STABILITY  stable
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/io_queue.h"
#include "oncelog/result.h"

namespace oncelog {

/// Runs blocking background tasks, possibly concurrently and in any order.
///
/// THREADS  `run` is thread-safe. The destructor completes all accepted tasks.
class Executor {
 public:
  Executor() = default;
  Executor(const Executor&) = delete;
  Executor& operator=(const Executor&) = delete;
  virtual ~Executor() = default;
  virtual void run(std::function<void()> task) = 0;
  /// If `Io::has_threads` is false, runs one pending task on the calling thread. Returns whether a
  /// task was run.
  virtual bool run_one() { return false; }
};

class Clock {
 public:
  Clock() = default;
  Clock(const Clock&) = delete;
  Clock& operator=(const Clock&) = delete;
  virtual ~Clock() = default;
  /// Wall clock, milliseconds since the Unix epoch; may jump.
  virtual std::int64_t wall_ms() = 0;
  /// Nanoseconds since some fixed point; never decreases.
  virtual std::int64_t monotonic_ns() = 0;
  /// Blocks the calling thread for `duration_ns`; returns at once unless that is positive. The
  /// default sleeps in real time. A simulated clock advances instead.
  virtual void sleep_ns(std::int64_t duration_ns);
};

/// The environment of a Store, shared by everything that was opened with it.
///
/// THREADS  thread-safe.
class Io {
 public:
  Io() = default;
  Io(const Io&) = delete;
  Io& operator=(const Io&) = delete;
  virtual ~Io() = default;
  virtual FileSystem& files() = 0;
  virtual Executor& executor() = 0;
  virtual Clock& clock() = 0;
  virtual Result<std::unique_ptr<IoQueue>> make_queue() = 0;
  /// The backend's name for reports: "io_uring", "simulated", or "posix" with any fallback reason.
  virtual std::string description() const = 0;
  /// False in the simulator, where the library starts no threads and the caller drives all work.
  virtual bool has_threads() const noexcept = 0;
};

enum class IoBackend : std::uint8_t {
  kAutomatic,  ///< io_uring, else posix with the reason in `description()`
  kUring,      ///< io_uring or an error
  kPosix,      ///< blocking calls on a few threads
};

struct SystemIoOptions {
  IoBackend backend = IoBackend::kAutomatic;
  std::uint32_t ring_entries = 256;  ///< submission ring size per queue, 1..4096
  /// Background threads of each shard, 1..64. A shard starts others on demand for rolls and saves
  /// of the sidecar, and up to two that compare duplicates.
  std::uint32_t executor_threads = 2;
  /// Syncs and writes that a queue runs concurrently, 1..1024. Each needs a thread, which is
  /// started on demand. Before Linux 5.15, io_uring ignores it and allows four per CPU.
  std::uint32_t sync_concurrency = 64;
  /// For tools that run as root in a broker's directory. A replaced file keeps its owner, group and
  /// mode. A new file or directory takes them from the checkpoint files next to it, or else from
  /// its parent. Changes that the process is not permitted to make are skipped.
  bool inherit_ownership = false;
};

/// Creates the operating system's Io. kAutomatic honours the environment variable ONCELOG_IO
/// ("posix" or "uring").
///
/// If root creates it, it refuses some of the symbolic links of other users; see
/// docs/reference/library.md#running-as-root. A service's links to its directories on other disks
/// work if the service owns those directories. That check takes more system calls to open, create
/// or delete a file, most of all under a seccomp filter. Other users do not pay for it.
///
/// The journal is flushed with `pwritev2` and RWF_DSYNC. A seccomp filter must allow that call, or
/// fail it with EPERM or ENOSYS, and must not kill the process.
///
/// Errors:
/// - kInvalidArgument: an option or ONCELOG_IO is invalid.
/// - kUnsupported: io_uring was required and is unavailable.
Result<std::shared_ptr<Io>> make_system_io(const SystemIoOptions& options = {});

}  // namespace oncelog
