// Records the calls that write, resize, map and sync files, and the program's output.
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <vector>

#include "tools/torture/crash_test/recorder/call.h"

namespace oncelog::crash_test {
namespace {

/// The file that a call names.
struct CallTarget {
  explicit CallTarget(const Call& call)
      : path(call.path(call.type().file, true)),
        link(call.type().file.path == kNoArgument
                 ? call.tracee.descriptor_link(call.descriptor(call.type().file))
                 : path),
        file(call.state.builder.find(link, path)) {}

  /// Returns false unless this is a recorded regular file.
  Result<bool> open() {
    if (!file || !S_ISREG(file->status.st_mode)) return false;
    const Status opened = TraceBuilder::open_for_reading(*file, link);
    if (opened.ok()) return true;
    struct stat status {};
    if (::stat(link.c_str(), &status) != 0) return false;  // its thread was killed
    return opened.error();
  }

  std::string path;
  std::string link;
  std::optional<RecordedFile> file;
};

std::uint64_t write_length(const Call& call) {
  const std::uint64_t length = call.invocation.argument(call.type().length);
  if (call.type().kind != CallKind::kWriteVector) return std::min<std::uint64_t>(length, INT_MAX);
  std::vector<iovec> buffers(std::min<std::uint64_t>(length, IOV_MAX));
  call.tracee.read(call.invocation.argument(1), std::as_writable_bytes(std::span(buffers)));
  std::uint64_t total = 0;
  for (const iovec& buffer : buffers)
    total += std::min<std::uint64_t>(buffer.iov_len, INT_MAX);
  return total;
}

std::int64_t write_position(const Call& call, const DescriptorState& descriptor,
                            std::int64_t size) {
  constexpr std::uint64_t kNoAppend = 0x20;  // RWF_NOAPPEND, which older headers lack
  const bool appends = (descriptor.flags & O_APPEND) != 0 && (call.flags() & kNoAppend) == 0;
  if (appends || (call.flags() & RWF_APPEND) != 0) return size;
  std::uint64_t offset = call.invocation.argument(call.type().offset, UINT64_MAX);
  if (call.type().kind == CallKind::kCopy && offset != UINT64_MAX)
    offset = offset == 0 ? UINT64_MAX : call.tracee.read_word(offset);
  return offset > INT64_MAX / 2 ? descriptor.position : static_cast<std::int64_t>(offset);
}

Result<CallPlan> plan_outside_write(const Call& call, const CallTarget& target) {
  constexpr std::size_t kOutsideFilesMax = 10'000;
  RecorderState& state = call.state;
  struct stat file {};
  struct stat out {};
  if (!target.path.starts_with('/') || ::stat(target.link.c_str(), &file) != 0 ||
      ::fstat(state.out.descriptor(), &out) != 0)
    return CallPlan();
  if (file.st_dev != out.st_dev || file.st_ino != out.st_ino) {
    if (S_ISREG(file.st_mode) && file.st_nlink > 0 && call.type().kind != CallKind::kCopy &&
        state.outside_files.size() < kOutsideFilesMax)
      state.outside_files[target.path].bytes_written += write_length(call);
    return CallPlan();
  }
  // A line may acknowledge any store before it.
  ONCELOG_TRY(state.builder.add_all_stores());
  return CallPlan{[&state](CallResult) {
    return state.builder.add_output(state.out.read(state.builder.trace().output.size()));
  }};
}

CallPlan observe_write(TraceBuilder& builder, const RecordedFile& file, std::int64_t position,
                       bool is_synced, const Origin& origin) {
  return {[&builder, file, position, is_synced, origin](CallResult bytes) -> Status {
    if (!bytes) return builder.add_differences(file, origin, position);
    if (*bytes <= 0) return {};
    ONCELOG_TRY(builder.add_write(file, position, *bytes, origin));
    if (!is_synced) return {};
    return builder.add({OperationKind::kSyncRange, file.id, file.path, {}, position, *bytes},
                       {"O_DSYNC", origin.stack});
  }};
}

/// Writes the first half, as a disk does that fills up during the call.
CallPlan shorten_write(const Call& call, CallPlan plan, std::uint64_t length) {
  call.tracee.set_third_argument(length / 2);
  plan.finish = [tracee = call.tracee, length = call.invocation.argument(call.type().length),
                 finish = std::move(plan.finish)](CallResult bytes) {
    if (bytes) tracee.set_third_argument(length);  // a system call preserves its registers
    return finish(bytes);
  };
  return plan;
}

}  // namespace

Result<CallPlan> plan_write(const Call& call) {
  CallTarget target(call);
  ONCELOG_TRY_ASSIGN(const bool is_recorded, target.open());
  if (!is_recorded) return plan_outside_write(call, target);
  const RecordedFile& file = *target.file;
  const Origin origin = call.origin();
  const DescriptorState descriptor =
      call.tracee.descriptor_state(call.descriptor(call.type().file));
  const std::int64_t position = write_position(call, descriptor, file.status.st_size);
  const std::uint64_t length = write_length(call);
  const std::int64_t end = position + static_cast<std::int64_t>(length);
  const bool is_synced =
      (descriptor.flags & O_DSYNC) != 0 || (call.flags() & (RWF_DSYNC | RWF_SYNC)) != 0;
  ONCELOG_TRY(call.state.builder.add_stores(file.id, position, end));
  CallPlan plan = observe_write(call.state.builder, file, position, is_synced, origin);
  if (length == 0 || end <= file.status.st_size) return plan;
  const bool was_full = call.state.faults.is_disk_full();
  ONCELOG_TRY_ASSIGN(const bool is_full, call.state.faults.lacks_space(file.path, origin));
  if (!is_full) return plan;
  if (was_full || length == 1 || call.type().kind != CallKind::kWrite) return fail_with(ENOSPC);
  return shorten_write(call, std::move(plan), length);
}

Result<CallPlan> plan_refused_copy(const Call& call) {
  return CallTarget(call).file ? fail_with(EINVAL) : CallPlan();
}

Result<CallPlan> plan_truncate(const Call& call) {
  CallTarget target(call);
  ONCELOG_TRY_ASSIGN(const bool is_recorded, target.open());
  if (!is_recorded) return run_alone();
  ONCELOG_TRY(call.state.builder.add_stores(target.file->id));
  return CallPlan{[&builder = call.state.builder, file = *target.file,
                   origin = call.origin()](CallResult) { return builder.add_size(file, origin); }};
}

Result<CallPlan> plan_allocate(const Call& call) {
  constexpr std::uint64_t kZeroes = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE;
  CallTarget target(call);
  ONCELOG_TRY_ASSIGN(const bool is_recorded, target.open());
  if (!is_recorded) return CallPlan();
  const RecordedFile& file = *target.file;
  const auto mode = static_cast<std::uint32_t>(call.flags());
  if ((mode & ~(kZeroes | FALLOC_FL_KEEP_SIZE)) != 0)
    return call.unsupported("mode " + std::to_string(mode), file.path);
  const std::uint64_t begin = call.invocation.argument(call.type().offset);
  const std::uint64_t end = begin + call.invocation.argument(call.type().length);
  if (end < begin || end > INT64_MAX) return CallPlan();  // the call fails
  const Origin origin = call.origin();
  if ((mode & FALLOC_FL_PUNCH_HOLE) == 0 && static_cast<std::int64_t>(end) > file.status.st_size) {
    ONCELOG_TRY_ASSIGN(const bool is_full, call.state.faults.lacks_space(file.path, origin));
    if (is_full) return fail_with(ENOSPC);
  }
  return CallPlan{[&builder = call.state.builder, file, origin, mode, begin, end](CallResult) {
    if ((mode & kZeroes) == 0) return builder.add_size(file, origin);
    return builder.add_differences(file, origin, static_cast<std::int64_t>(begin),
                                   static_cast<std::int64_t>(end));
  }};
}

Result<CallPlan> plan_map(const Call& call) {
  CallTarget target(call);
  // A read-only mapping of a writable descriptor can be made writable.
  if (!target.file || call.invocation.argument(2) == PROT_NONE ||
      (call.tracee.descriptor_state(call.descriptor(call.type().file)).flags & O_ACCMODE) != O_RDWR)
    return CallPlan();
  ONCELOG_TRY_ASSIGN(const bool is_recorded, target.open());
  if (is_recorded) call.state.builder.watch_mapping(*target.file, call.origin());
  return CallPlan();
}

Result<CallPlan> plan_sync(const Call& call) {
  const CallTarget target(call);
  if (!target.file) {
    const auto outside = call.state.outside_files.find(target.path);
    if (outside != call.state.outside_files.end()) outside->second.is_synced = true;
    return CallPlan();
  }
  TraceBuilder& builder = call.state.builder;
  const RecordedFile& file = *target.file;
  const Origin origin = call.origin();
  ONCELOG_TRY(builder.add_stores(file.id));
  ONCELOG_TRY_ASSIGN(const bool fails, call.state.faults.fails_sync(file, origin));
  if (fails) return fail_with(EIO);
  const Operation sync{.kind = OperationKind::kSync,
                       .file = file.id,
                       .path = file.path,
                       .sequence = builder.last_sequence()};
  // Other threads continue during a file's sync, which does not cover their writes.
  return CallPlan{[&builder, sync, origin](CallResult result) {
                    return result == 0 ? builder.add(sync, origin) : Status();
                  },
                  S_ISDIR(file.status.st_mode)};
}

Result<CallPlan> plan_sync_mapping(const Call& call) {
  TraceBuilder& builder = call.state.builder;
  std::vector<Operation> syncs;
  Origin origin;
  for (const MappedRange& range :
       call.tracee.shared_ranges(call.invocation.argument(call.type().offset),
                                 call.invocation.argument(call.type().length))) {
    const std::optional<RecordedFile> file = builder.find(range.path, range.path);
    if (!file) continue;
    if (syncs.empty()) origin = call.origin();
    ONCELOG_TRY(builder.add_stores(file->id));
    ONCELOG_TRY_ASSIGN(const bool fails, call.state.faults.fails_sync(*file, origin));
    if (fails) return fail_with(EIO);
    syncs.push_back(
        {OperationKind::kSyncRange, file->id, file->path, {}, range.position, range.bytes});
  }
  if (syncs.empty()) return CallPlan();
  return CallPlan{[&builder, syncs, origin](CallResult result) -> Status {
    if (result != 0) return {};
    for (const Operation& sync : syncs)
      ONCELOG_TRY(builder.add(sync, origin));
    return {};
  }};
}

Result<CallPlan> plan_sync_all(const Call& call) {
  TraceBuilder& builder = call.state.builder;
  const FileArguments& file = call.type().file;
  if (file.descriptor != kNoArgument &&
      !builder.is_on_same_file_system(call.tracee.descriptor_link(call.descriptor(file))))
    return CallPlan();
  ONCELOG_TRY(builder.add_all_stores());
  ONCELOG_TRY(builder.add({OperationKind::kSyncAll}, call.origin()));
  // The real call would wait for the dirty data of the whole machine.
  return CallPlan{.fixed_result = 0};
}

}  // namespace oncelog::crash_test
