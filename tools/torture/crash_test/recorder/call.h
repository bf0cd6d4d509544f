// An intercepted call, and the state that its handlers share.
#pragma once

#include <fcntl.h>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "tools/torture/crash_test/process/shell_job.h"
#include "tools/torture/crash_test/recorder/fault_injector.h"
#include "tools/torture/crash_test/recorder/slow_syncs.h"
#include "tools/torture/crash_test/recorder/trace_builder.h"
#include "tools/torture/crash_test/recorder/tracer.h"
#include "tools/torture/crash_test/recorder/unwinder.h"

namespace oncelog::crash_test {

/// A regular file outside the working directory that the program wrote.
struct OutsideFile {
  std::uint64_t bytes_written = 0;
  bool is_synced = false;
  bool is_mapped = false;  ///< for writing; all of its data then counts as written
};

/// Facts about a program that are not in its trace.
struct Observations {
  std::map<std::string, OutsideFile> outside_files = {};
  std::set<std::string_view> refused_calls = {};  ///< those that set up asynchronous I/O
  std::string refused_move =
      {};                        ///< the source of a rename or link across the directory's boundary
  std::set<pid_t> threads = {};  ///< those that printed, or changed or synced a recorded file
  std::size_t buffered_lines = 0;  ///< printed in blocks of the size of an output buffer
  bool has_joined_lines = false;   ///< one call has printed several lines
  bool has_hidden_process = false;
};

/// A file that has a shared mapping.
struct Mapping {
  sim::InodeId file = sim::kNoInode;  ///< if it is recorded
  std::string outside_path = {};      ///< otherwise
};

struct RecorderState {
  TraceBuilder& builder;
  FaultInjector& faults;
  SlowSyncs& slow_syncs;
  const OutputFile& out;
  Observations& seen;
  Unwinder unwinder = {};
  std::map<std::string, Mapping> mappings = {};   ///< by `MappedRange::inode`
  std::set<std::string> read_only_mappings = {};  ///< those that were never writable
};

struct Call {
  Tracee tracee;
  Invocation invocation;
  RecorderState& state;

  const SystemCall& type() const { return invocation.call; }
  std::uint64_t flags() const { return invocation.argument(type().flags); }
  int descriptor(const FileArguments& file) const {
    return file.descriptor == kNoArgument ? AT_FDCWD
                                          : static_cast<int>(invocation.argument(file.descriptor));
  }
  /// As `Tracee::resolve`.
  std::string path(const FileArguments& file, bool follows_link) const {
    std::string resolved = tracee.resolve(
        descriptor(file),
        file.path == kNoArgument ? "" : tracee.read_string(invocation.argument(file.path)),
        follows_link);
    if (resolved.empty() && tracee.is_hidden()) state.seen.has_hidden_process = true;
    return resolved;
  }
  /// For a call on a range of addresses.
  std::vector<MappedRange> shared_ranges() const {
    return tracee.shared_ranges(invocation.argument(type().offset),
                                invocation.argument(type().length));
  }
  /// Unwinds the stack, so it is called only for recorded files.
  Origin origin() const {
    state.seen.threads.insert(tracee.thread());
    return {type().name, state.builder.add_stack(state.unwinder.unwind(tracee))};
  }
  Error unsupported(std::string_view detail, const std::string& file) const {
    return make_error(ErrorCode::kUnsupported, std::string("cannot record ") + type().name +
                                                   " with " + std::string(detail) +
                                                   "; use --fs ext4")
        .at(file);
  }
};

/// The file that a call names.
struct CallTarget {
  explicit CallTarget(const Call& call);
  /// Returns false unless this is a recorded regular file.
  Result<bool> open();

  std::string path;
  std::string link;
  std::optional<RecordedFile> file;
};

/// For a call that changes nothing, as long as no other call changes the names in its path.
inline CallPlan run_alone() {
  return {[](CallResult) { return Status(); }};
}

inline CallPlan fail_with(int error) {
  return {.fixed_result = -error};
}

// Calls that change names and attributes (name_calls.cc).
Result<CallPlan> plan_open(const Call& call);
Result<CallPlan> plan_make(const Call& call);
Result<CallPlan> plan_link(const Call& call);
Result<CallPlan> plan_rename(const Call& call);
Result<CallPlan> plan_remove(const Call& call);
Result<CallPlan> plan_attributes(const Call& call);

// Calls that change or map data (data_calls.cc).
Result<CallPlan> plan_write(const Call& call);
Result<CallPlan> plan_clone(const Call& call);
Result<CallPlan> plan_truncate(const Call& call);
Result<CallPlan> plan_allocate(const Call& call);
Result<CallPlan> plan_map(const Call& call);
Result<CallPlan> plan_protect(const Call& call);

// Calls that sync (sync_calls.cc).
/// Records the stores that precede the sync, and calls `plan` at once or after a hold.
Result<CallPlan> begin_sync(
    const Call& call, const Origin& origin,
    const std::function<Result<CallPlan>(std::uint64_t sequence_at_entry)>& plan);
Result<CallPlan> plan_sync(const Call& call);
Result<CallPlan> plan_sync_mapping(const Call& call);
Result<CallPlan> plan_sync_all(const Call& call);

}  // namespace oncelog::crash_test
