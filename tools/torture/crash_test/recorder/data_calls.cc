// Records the calls that write, resize and map files, and the program's output.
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

bool is_copy(const Call& call) {
  return call.type().kind == CallKind::kCopy || call.type().kind == CallKind::kSplice;
}

DescriptorState descriptor_state_of(const Call& call) {
  return call.tracee.descriptor_state(call.descriptor(call.type().file));
}

bool is_synchronous(const Call& call, const DescriptorState& descriptor) {
  return (descriptor.flags & O_DSYNC) != 0 || (call.flags() & (RWF_DSYNC | RWF_SYNC)) != 0;
}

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
  if (is_copy(call) && offset != UINT64_MAX)
    offset = offset == 0 ? UINT64_MAX : call.tracee.read_word(offset);
  return offset > INT64_MAX / 2 ? descriptor.position : static_cast<std::int64_t>(offset);
}

Result<CallPlan> plan_output(const Call& call) {
  constexpr std::size_t kBufferBytesMin = 4000;  // some libraries end a block at a line's end
  RecorderState& state = call.state;
  state.seen.threads.insert(call.tracee.thread());
  // A line may acknowledge any store before it.
  ONCELOG_TRY(state.builder.add_all_stores());
  return CallPlan{[&state](CallResult) {
    const std::string printed = state.out.read(state.builder.trace().output.size());
    const auto lines = static_cast<std::size_t>(std::ranges::count(printed, '\n'));
    if (lines > 1) state.seen.has_joined_lines = true;
    if (printed.size() >= kBufferBytesMin && lines > 1) state.seen.buffered_lines += lines;
    return state.builder.add_output(printed);
  }};
}

Result<CallPlan> plan_outside_write(const Call& call, const CallTarget& target) {
  constexpr std::size_t kOutsideFilesMax = 10'000;
  RecorderState& state = call.state;
  struct stat file {};
  struct stat out {};
  if (!target.path.starts_with('/') || ::stat(target.link.c_str(), &file) != 0 ||
      ::fstat(state.out.descriptor(), &out) != 0)
    return CallPlan();
  if (file.st_dev == out.st_dev && file.st_ino == out.st_ino) return plan_output(call);
  if (!S_ISREG(file.st_mode) || file.st_nlink == 0 ||
      state.seen.outside_files.size() >= kOutsideFilesMax)
    return CallPlan();
  OutsideFile& outside = state.seen.outside_files[target.path];
  if (outside.bytes_written == 0 && is_synchronous(call, descriptor_state_of(call)))
    outside.is_synced = true;
  if (!is_copy(call)) {
    outside.bytes_written += write_length(call);
    return CallPlan();
  }
  const auto count = [&outside](CallResult bytes) {
    if (bytes > 0) outside.bytes_written += static_cast<std::uint64_t>(*bytes);
    return Status();
  };
  return CallPlan{.finish = count, .is_exclusive = false};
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

/// Writes half of the bytes or buffers, as a disk does that fills up during the call.
CallPlan shorten_write(const Call& call, CallPlan plan) {
  const std::uint64_t length = call.invocation.argument(call.type().length);
  if (length == 1 || is_copy(call)) return fail_with(ENOSPC);
  call.tracee.set_third_argument(length / 2);
  plan.finish = [tracee = call.tracee, length, finish = std::move(plan.finish)](CallResult bytes) {
    if (bytes) tracee.set_third_argument(length);  // a system call preserves its registers
    return finish(bytes);
  };
  return plan;
}

Result<CallPlan> plan_recorded_write(const Call& call, const RecordedFile& file,
                                     const DescriptorState& descriptor, const Origin& origin) {
  FaultInjector& faults = call.state.faults;
  const std::int64_t position = write_position(call, descriptor, file.status.st_size);
  const std::int64_t end = position + static_cast<std::int64_t>(write_length(call));
  ONCELOG_TRY(call.state.builder.add_stores(file.id, position, end));
  CallPlan plan =
      observe_write(call.state.builder, file, position, is_synchronous(call, descriptor), origin);
  // splice may wait for another thread. It cannot append, so its position is already known.
  plan.is_exclusive = call.type().kind != CallKind::kSplice;
  if (!faults.needs_space(file, position, end)) return plan;
  if (faults.is_disk_full()) return fail_with(ENOSPC);
  ONCELOG_TRY_ASSIGN(const bool is_full, faults.lacks_space(file.path, origin));
  if (!is_full) return plan;
  // A short write allocates its last page, so a retry of the rest would succeed within that page.
  const std::int64_t middle = position + (end - position) / 2;
  const std::int64_t next_page = (middle + sim::kPageBytes - 1) / sim::kPageBytes * sim::kPageBytes;
  if (end <= file.status.st_size && !faults.needs_space(file, next_page, end))
    return fail_with(ENOSPC);
  return shorten_write(call, std::move(plan));
}

/// Inspects the file again, because other threads may have written it during a hold.
Result<CallPlan> plan_synchronous_write(const Call& call, const Origin& origin) {
  CallTarget target(call);
  ONCELOG_TRY_ASSIGN(const bool is_recorded, target.open());
  if (!is_recorded) return CallPlan();
  ONCELOG_TRY_ASSIGN(const bool fails,
                     call.state.faults.fails_sync(*target.file, sim::kNoSequence, origin));
  if (fails) return fail_with(EIO);
  return plan_recorded_write(call, *target.file, descriptor_state_of(call), origin);
}

void watch_mapping(const Call& call, const std::string& inode) {
  const Mapping& mapping = call.state.mappings.at(inode);
  call.state.read_only_mappings.erase(inode);
  if (mapping.file != sim::kNoInode) {
    call.state.builder.watch_stores(mapping.file, call.origin());
  } else {
    call.state.seen.outside_files[mapping.outside_path].is_mapped = true;
  }
}

}  // namespace

CallTarget::CallTarget(const Call& call)
    : path(call.path(call.type().file, true)),
      link(call.type().file.path == kNoArgument
               ? call.tracee.descriptor_link(call.descriptor(call.type().file))
               : path),
      file(call.state.builder.find(link, path)) {}

Result<bool> CallTarget::open() {
  if (!file || !S_ISREG(file->status.st_mode)) return false;
  const Status opened = TraceBuilder::open_for_reading(*file, link);
  if (opened.ok()) return true;
  struct stat status {};
  if (::stat(link.c_str(), &status) != 0) return false;  // its thread was killed
  return opened.error();
}

Result<CallPlan> plan_write(const Call& call) {
  CallTarget target(call);
  ONCELOG_TRY_ASSIGN(const bool is_recorded, target.open());
  if (!is_recorded) return plan_outside_write(call, target);
  const Origin origin = call.origin();
  const DescriptorState descriptor = descriptor_state_of(call);
  if (!is_synchronous(call, descriptor))
    return plan_recorded_write(call, *target.file, descriptor, origin);
  return begin_sync(call, origin,
                    [call, origin](std::uint64_t) { return plan_synchronous_write(call, origin); });
}

Result<CallPlan> plan_clone(const Call& call) {
  return CallTarget(call).file ? fail_with(EINVAL) : CallPlan();
}

Result<CallPlan> plan_truncate(const Call& call) {
  CallTarget target(call);
  ONCELOG_TRY_ASSIGN(const bool is_recorded, target.open());
  if (!is_recorded) return run_alone();
  ONCELOG_TRY(call.state.builder.add_stores(target.file->id));
  return CallPlan{[&state = call.state, file = *target.file, origin = call.origin()](CallResult) {
    struct stat after {};
    if (::fstat(file.reader->get(), &after) == 0 && after.st_size < file.status.st_size)
      state.faults.release(file.id, after.st_size);
    return state.builder.add_size(file, origin);
  }};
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
  const auto begin = static_cast<std::int64_t>(call.invocation.argument(call.type().offset));
  const auto bytes = static_cast<std::int64_t>(call.invocation.argument(call.type().length));
  if (begin < 0 || bytes <= 0 || bytes > INT64_MAX - begin) return CallPlan();  // the call fails
  const std::int64_t end = begin + bytes;
  const Origin origin = call.origin();
  const bool reserves = (mode & FALLOC_FL_PUNCH_HOLE) == 0;
  if (reserves && call.state.faults.needs_space(file, begin, end)) {
    ONCELOG_TRY_ASSIGN(const bool is_full, call.state.faults.lacks_space(file.path, origin));
    if (is_full) return fail_with(ENOSPC);
  }
  return CallPlan{
      [&state = call.state, file, origin, mode, reserves, begin, end](CallResult result) {
        if (result == 0 && reserves) state.faults.reserve(file.id, begin, end);
        if (result == 0 && !reserves) state.faults.release(file.id, begin, end);
        if ((mode & kZeroes) == 0) return state.builder.add_size(file, origin);
        return state.builder.add_differences(file, origin, begin, end);
      }};
}

Result<CallPlan> plan_map(const Call& call) {
  // With another descriptor, the mapping cannot become writable, and msync ignores it.
  if ((descriptor_state_of(call).flags & O_ACCMODE) != O_RDWR) return CallPlan();
  CallTarget target(call);
  ONCELOG_TRY_ASSIGN(const bool is_recorded, target.open());
  if (is_recorded) call.state.builder.add_mapping(*target.file);
  const Mapping mapping =
      is_recorded ? Mapping{target.file->id} : Mapping{.outside_path = target.path};
  return CallPlan{[call, mapping](CallResult address) {
    if (address.value_or(-1) < 0) return Status();
    for (const MappedRange& range :
         call.tracee.shared_ranges(static_cast<std::uint64_t>(*address), 1)) {
      call.state.mappings[range.inode] = mapping;
      call.state.read_only_mappings.insert(range.inode);
      if ((call.invocation.argument(2) & PROT_WRITE) != 0) watch_mapping(call, range.inode);
    }
    return Status();
  }};
}

Result<CallPlan> plan_protect(const Call& call) {
  if (call.state.read_only_mappings.empty()) return CallPlan();
  for (const MappedRange& range : call.shared_ranges()) {
    if (call.state.read_only_mappings.contains(range.inode)) watch_mapping(call, range.inode);
  }
  return CallPlan();
}

}  // namespace oncelog::crash_test
