// Connects the tracer to the handlers of the calls.
#include "tools/torture/crash_test/recorder/recorder.h"

#include <sys/stat.h>

#include <algorithm>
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
    case CallKind::kSplice:
      return plan_write(call);
    case CallKind::kClone:
      return plan_clone(call);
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
    case CallKind::kProtect:
      return plan_protect(call);
    case CallKind::kAsynchronous:
      break;
  }
  // Asynchronous I/O bypasses system calls. Most programs have a fallback for kernels without it.
  call.state.seen.refused_calls.insert(call.type().name);
  return fail_with(ENOSYS);
}

Result<std::optional<int>> run_traced(const RecordOptions& options, RecorderState& state,
                                      const OutputFile& out, const OutputFile& errors) {
  ONCELOG_TRY_ASSIGN(
      const auto job,
      ShellJob::start({options.command, options.directory, {}, become_tracee}, out, errors));
  const Deadline expired = deadline_after_first_line(options.seconds, out);
  // With slow syncs, the workload gets more time to reach the point that it reaches at full speed.
  const SlowSyncOptions slow = options.slow_syncs.value_or(SlowSyncOptions());
  const Deadline extension_expired = deadline_after_first_line(options.seconds + slow.seconds, out);
  const auto deadline = [&] {
    const std::size_t operations = state.builder.trace().operations.size();
    if (options.progress) options.progress(operations, state.builder.bytes());
    return (expired() && operations >= slow.operations) || extension_expired();
  };
  return trace_job(*job, deadline,
                   {[&](const Tracee& tracee, const Invocation& invocation) {
                      return plan_call({tracee, invocation, state});
                    },
                    [&](pid_t thread) { state.unwinder.forget(thread); }});
}

void measure_mapped_files(std::map<std::string, OutsideFile>& files) {
  for (auto& [path, file] : files) {
    struct stat status {};
    const bool is_jvm_statistics = path.contains("/hsperfdata_");
    if (!file.is_mapped || is_jvm_statistics || ::stat(path.c_str(), &status) != 0) continue;
    const std::int64_t bytes = std::min<std::int64_t>(status.st_size, status.st_blocks * S_BLKSIZE);
    file.bytes_written = std::max(file.bytes_written, static_cast<std::uint64_t>(bytes));
  }
}

Error hidden_process_error() {
  return make_error(ErrorCode::kUnsupported,
                    "cannot record a process that is not dumpable, because it called "
                    "prctl(PR_SET_DUMPABLE, 0) or its program is not readable; change that for the "
                    "test, or run as root");
}

}  // namespace

Result<Recording> record(const RecordOptions& options) {
  TraceBuilder builder(options.directory, options.bytes_max);
  ONCELOG_TRY(options.killed != nullptr ? builder.resume(*options.killed, options.kill_point)
                                        : builder.begin(options.earlier_lines.value_or("")));
  FaultInjector faults(builder, options.fault);
  ONCELOG_TRY_ASSIGN(const OutputFile out, OutputFile::make());
  ONCELOG_TRY_ASSIGN(const OutputFile errors, OutputFile::make());
  SlowSyncs slow_syncs(options.slow_syncs);
  Recording recording;
  RecorderState state{builder, faults, slow_syncs, out, recording.seen};
  ONCELOG_TRY_ASSIGN(recording.exit_code,
                     run_traced(options, state, options.earlier_lines ? errors : out, errors));
  if (const Status ended = builder.end(*options.siblings); !ended.ok()) {
    const bool is_unseen = ended.error().code == ErrorCode::kUnsupported;
    return is_unseen && recording.seen.has_hidden_process ? hidden_process_error() : ended.error();
  }
  recording.trace = std::move(builder.trace());
  recording.errors = errors.tail(OutputFile::kShownBytes);
  recording.syncs = slow_syncs.syncs();
  measure_mapped_files(recording.seen.outside_files);
  return recording;
}

}  // namespace oncelog::crash_test
