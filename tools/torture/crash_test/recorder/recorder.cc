// Connects the tracer to the handlers of the calls.
#include "tools/torture/crash_test/recorder/recorder.h"

#include <cerrno>
#include <utility>

namespace oncelog::crash_test {
namespace {

Result<CallPlan> plan_call(const Call& call) {
  switch (call.type().kind) {
    case CallKind::kOpen:
    case CallKind::kOpenHow:
      return plan_open(call);
    case CallKind::kWrite:
    case CallKind::kWriteVector:
    case CallKind::kCopy:
      return plan_write(call);
    case CallKind::kRefusedCopy:
      return plan_refused_copy(call);
    case CallKind::kTruncate:
      return plan_truncate(call);
    case CallKind::kAllocate:
      return plan_allocate(call);
    case CallKind::kMake:
      return plan_make(call);
    case CallKind::kLink:
      return plan_link(call);
    case CallKind::kRename:
      return plan_rename(call);
    case CallKind::kRemove:
      return plan_remove(call);
    case CallKind::kAttributes:
    case CallKind::kExtendedAttribute:
      return plan_attributes(call);
    case CallKind::kSync:
      return plan_sync(call);
    case CallKind::kSyncMapping:
      return plan_sync_mapping(call);
    case CallKind::kSyncAll:
      return plan_sync_all(call);
    case CallKind::kMap:
      return plan_map(call);
    case CallKind::kAsynchronous:
      break;
  }
  // Asynchronous I/O bypasses system calls. Most programs have a fallback for kernels without it.
  call.state.refused_calls.insert(call.type().name);
  return fail_with(ENOSYS);
}

Result<std::optional<int>> run_traced(const RecordOptions& options, RecorderState& state,
                                      const OutputFile& out, const OutputFile& errors) {
  ONCELOG_TRY_ASSIGN(
      const auto job,
      ShellJob::start({options.command, options.directory, {}, become_tracee}, out, errors));
  const Deadline expired = deadline_after_first_line(options.seconds, out);
  const auto deadline = [&] {
    if (options.progress)
      options.progress(state.builder.trace().operations.size(), state.builder.bytes());
    return expired();
  };
  return trace_job(*job, deadline,
                   {[&](const Tracee& tracee, const Invocation& invocation) {
                      return plan_call({tracee, invocation, state});
                    },
                    [&](pid_t thread) { state.unwinder.forget(thread); }});
}

}  // namespace

Result<Recording> record(const RecordOptions& options) {
  TraceBuilder builder(options.directory, options.bytes_max);
  ONCELOG_TRY(builder.begin(options.earlier_lines.value_or("")));
  FaultInjector faults(builder, options.fault);
  ONCELOG_TRY_ASSIGN(const OutputFile out, OutputFile::make());
  ONCELOG_TRY_ASSIGN(const OutputFile errors, OutputFile::make());
  RecorderState state{builder, faults, out};
  Recording recording;
  ONCELOG_TRY_ASSIGN(recording.exit_code,
                     run_traced(options, state, options.earlier_lines ? errors : out, errors));
  ONCELOG_TRY(builder.end());
  recording.trace = std::move(builder.trace());
  recording.errors = errors.tail(OutputFile::kShownBytes);
  recording.outside_files = std::move(state.outside_files);
  recording.refused_calls = std::move(state.refused_calls);
  return recording;
}

}  // namespace oncelog::crash_test
