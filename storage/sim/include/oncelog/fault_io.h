// Fault injection for any implementation of the I/O interface, real or simulated.
//
// A FaultPlan holds rules and can be shared by several FaultIo objects, so rules survive a restart.
// A rule selects operations and has one effect. As in the real backends, EINTR, EAGAIN and short
// transfers are retried internally up to a limit. Other errors reach the caller, and the remaining
// effects are silent.
//
// STABILITY  stable
#pragma once

#include <atomic>
#include <cerrno>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/forwarding_io.h"
#include "oncelog/io.h"
#include "oncelog/result.h"

namespace oncelog {

namespace sim {
class FaultContext;
}  // namespace sim

/// The operations that a rule can match.
enum class FaultPoint : std::uint8_t {
  kWrite,     ///< write_at and queued writes
  kFsync,     ///< File::sync, queued syncs, sync_file_system
  kRead,      ///< read_at and queued reads
  kCreate,    ///< open that creates a file; make_directory
  kRename,    ///< matched by either name
  kTruncate,  ///< File::truncate
  kUnlink,    ///< unlink, remove_directory
  kFsyncDir,  ///< sync_directory
  kOpen,      ///< open that does not create a file
  kList,
  kStat,      ///< stat, free_bytes
  kAllocate,  ///< allocate, start_writeback
  kLink,      ///< matched by either name
  kLock,      ///< lock, is_locked
  kClose,     ///< the file is closed despite the error
  // Groups of operations, for rules that inject an error:
  kChange,  ///< all that change the disk: not read, open, list, stat, lock, close
  kAny,
};

/// "write", "fsync", "read", "create", "rename", "truncate", "unlink", "fsync_dir", "open", ...
std::string_view to_string(FaultPoint point) noexcept;
std::optional<FaultPoint> fault_point_of(std::string_view name) noexcept;
/// EIO, ENOSPC, EROFS, EINTR, EAGAIN, ECANCELED by name.
std::optional<int> fault_errno_of(std::string_view name) noexcept;

/// Triggers on matching operations `nth` to `nth + times - 1`, counted from when it is added. If
/// `one_in` exceeds 1, each from the `nth` on triggers with probability 1/`one_in`, up to `times`.
/// Set at most one of the effects after `sys_errno`; with none, the operation fails with that
/// errno.
struct FaultRule {
  FaultPoint on = FaultPoint::kWrite;
  std::string file = "*";         ///< glob (* and ?) on the base name; with a '/' on the path
  std::int64_t nth = 1;           ///< from 1
  std::int64_t times = 1;         ///< -1: unlimited
  std::int64_t one_in = 1;        ///< drawn from the plan's seed
  int sys_errno = EIO;            ///< with ENOSPC, a write stores half its bytes first
  bool read_only = false;         ///< EROFS for this and every later change, until `clear`
  std::int64_t short_bytes = -1;  ///< size of a short write (>= 0) or read (>= 1)
  /// kFsync, kFsyncDir: reports success without syncing. kWrite: reports success but leaves the
  /// block stale on disk; on a real disk nothing is written.
  bool lie = false;
  bool misdirect = false;     ///< kWrite: like `lie`, and the data overwrites another block
  bool flip_bit = false;      ///< flips one bit of the data written (kWrite) or returned (kRead)
  std::int64_t delay_ms = 0;  ///< added latency, on the inner clock
  std::int64_t clock_step_ms = 0;  ///< the wall clock of this Io jumps before the operation
};

/// A set of rules that count operations independently. If several trigger, the first added applies.
/// A retry after EINTR or a short write counts as a new operation.
///
/// THREADS  thread-safe.
class FaultPlan {
 public:
  explicit FaultPlan(std::uint64_t seed = 1) : random_state_(seed) {}
  /// Adds a rule.
  ///
  /// Errors:
  /// - kInvalidArgument: a field is out of range, or the effects do not fit the operation.
  Status add(FaultRule rule);
  /// Removes all rules and makes a read-only file system writable again.
  void clear();
  /// The rules that can still trigger, with counts relative to now, for use in another process.
  std::vector<FaultRule> remaining() const;
  /// The total number of injected faults.
  std::int64_t hits() const;
  /// The number of injected faults per rule, in the order added since the last `clear`.
  std::vector<std::int64_t> hits_by_rule() const;

  // For FaultIo: counts one operation and returns the rule that it triggers. `second_path` is the
  // other name of a rename or link.
  std::optional<FaultRule> next(FaultPoint point, std::string_view path,
                                std::string_view second_path = {});
  /// Whether a rule names this specific operation rather than a group.
  bool watches(FaultPoint point) const;
  /// The next random number.
  std::uint64_t draw();
  std::int64_t wall_offset_ms() const noexcept { return wall_offset_ms_; }

 private:
  struct Armed {
    FaultRule rule;
    std::int64_t matched = 0;
    std::int64_t hits = 0;
    std::int64_t effects = 0;  // hits not preempted by an earlier rule
  };
  bool hits_now(Armed& armed);
  std::uint64_t draw_locked();

  mutable std::mutex mutex_;
  std::vector<Armed> rules_;
  std::int64_t hits_ = 0;
  bool read_only_ = false;
  std::uint64_t random_state_;
  std::atomic<std::int64_t> wall_offset_ms_{0};
};

/// Applies a FaultPlan to `inner`. A failed fsync is not forwarded: the simulator then marks the
/// pages clean and loses them (sim_disk.h), while on a real disk a later fsync still writes them.
///
/// THREADS  as `inner`. Its files and queues share ownership of `inner` and `plan`.
class FaultIo final : public ForwardingIo {
 public:
  FaultIo(std::shared_ptr<Io> inner, std::shared_ptr<FaultPlan> plan);
  ~FaultIo() override;
  FaultIo(const FaultIo&) = delete;
  FaultIo& operator=(const FaultIo&) = delete;

  FileSystem& files() override { return *files_; }
  /// The clock of `inner`, plus the steps injected by rules.
  Clock& clock() override;
  Result<std::unique_ptr<IoQueue>> make_queue() override;
  std::string description() const override { return base().description() + ", with faults"; }

 private:
  std::shared_ptr<sim::FaultContext> context_;
  std::unique_ptr<FileSystem> files_;
};

}  // namespace oncelog
