// An intercepted call, and the state that its handlers share.
#pragma once

#include <fcntl.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "tools/torture/crash_test/process/shell_job.h"
#include "tools/torture/crash_test/recorder/fault_injector.h"
#include "tools/torture/crash_test/recorder/trace_builder.h"
#include "tools/torture/crash_test/recorder/tracer.h"
#include "tools/torture/crash_test/recorder/unwinder.h"

namespace oncelog::crash_test {

/// A regular file outside the working directory that the program wrote.
struct OutsideFile {
  std::uint64_t bytes_written = 0;
  bool is_synced = false;
};

struct RecorderState {
  TraceBuilder& builder;
  FaultInjector& faults;
  const OutputFile& out;
  Unwinder unwinder = {};
  std::map<std::string, OutsideFile> outside_files = {};
  std::set<std::string_view> refused_calls = {};
};

struct Call {
  const Tracee& tracee;
  const Invocation& invocation;
  RecorderState& state;

  const SystemCall& type() const { return invocation.call; }
  std::uint64_t flags() const { return invocation.argument(type().flags); }
  int descriptor(const FileArguments& file) const {
    return file.descriptor == kNoArgument ? AT_FDCWD
                                          : static_cast<int>(invocation.argument(file.descriptor));
  }
  /// As `Tracee::resolve`.
  std::string path(const FileArguments& file, bool follows_link) const {
    return tracee.resolve(
        descriptor(file),
        file.path == kNoArgument ? "" : tracee.read_string(invocation.argument(file.path)),
        follows_link);
  }
  /// Unwinds the stack, so it is called only for recorded files.
  Origin origin() const {
    return {type().name, state.builder.add_stack(state.unwinder.unwind(tracee))};
  }
  Error unsupported(std::string_view detail, const std::string& file) const {
    return make_error(ErrorCode::kUnsupported, std::string("cannot record ") + type().name +
                                                   " with " + std::string(detail) +
                                                   "; use --fs ext4")
        .at(file);
  }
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

// Calls that change or sync data (data_calls.cc).
Result<CallPlan> plan_write(const Call& call);
Result<CallPlan> plan_refused_copy(const Call& call);
Result<CallPlan> plan_truncate(const Call& call);
Result<CallPlan> plan_allocate(const Call& call);
Result<CallPlan> plan_map(const Call& call);
Result<CallPlan> plan_sync(const Call& call);
Result<CallPlan> plan_sync_mapping(const Call& call);
Result<CallPlan> plan_sync_all(const Call& call);

}  // namespace oncelog::crash_test
