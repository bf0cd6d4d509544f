// The table of intercepted calls, and the seccomp filter that is built from it.
#include "tools/torture/crash_test/recorder/system_calls.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/mman.h>

#include <cerrno>
#include <memory>
#include <vector>

#include <linux/fs.h>
#include <seccomp.h>

namespace oncelog::crash_test {
namespace {

constexpr FileArguments kDescriptor{.descriptor = 0};
constexpr FileArguments kPath{.path = 0};
constexpr FileArguments kPathAt{0, 1};

constexpr auto kSystemCalls = std::to_array<SystemCall>({
    {.name = "open", .kind = CallKind::kOpen, .file = kPath, .flags = 1},
    {.name = "openat", .kind = CallKind::kOpen, .file = kPathAt, .flags = 2},
    {.name = "openat2", .kind = CallKind::kOpenHow, .file = kPathAt, .flags = 2},
    {"creat", CallKind::kOpen, kPath},
    {"write", CallKind::kWrite, kDescriptor, {}, kNoArgument, 2},
    {"pwrite64", CallKind::kWrite, kDescriptor, {}, kNoArgument, 2, 3},
    {"writev", CallKind::kWriteVector, kDescriptor, {}, kNoArgument, 2},
    {"pwritev", CallKind::kWriteVector, kDescriptor, {}, kNoArgument, 2, 3},
    {"pwritev2", CallKind::kWriteVector, kDescriptor, {}, 5, 2, 3},
    {"sendfile", CallKind::kCopy, kDescriptor, {}, kNoArgument, 3},
    {"copy_file_range", CallKind::kCopy, {.descriptor = 2}, {}, kNoArgument, 4, 3},
    {"splice", CallKind::kSplice, {.descriptor = 2}, {}, kNoArgument, 4, 3},
    {"ioctl", CallKind::kClone, kDescriptor},
    {"truncate", CallKind::kTruncate, kPath},
    {"ftruncate", CallKind::kTruncate, kDescriptor},
    {"fallocate", CallKind::kAllocate, kDescriptor, {}, 1, 3, 2},
    {"mkdir", CallKind::kMake, kPath},
    {"mkdirat", CallKind::kMake, kPathAt},
    {"mknod", CallKind::kMake, kPath},
    {"mknodat", CallKind::kMake, kPathAt},
    {"symlink", CallKind::kMake, {.path = 1}},
    {"symlinkat", CallKind::kMake, {1, 2}},
    {"link", CallKind::kLink, {.path = 1}, kPath},
    {"linkat", CallKind::kLink, {2, 3}, kPathAt, 4},
    {"rename", CallKind::kRename, {.path = 1}, kPath},
    {"renameat", CallKind::kRename, {2, 3}, kPathAt},
    {"renameat2", CallKind::kRename, {2, 3}, kPathAt, 4},
    {"unlink", CallKind::kRemove, kPath},
    {"unlinkat", CallKind::kRemove, kPathAt},
    {"rmdir", CallKind::kRemove, kPath},
    {"chmod", CallKind::kAttributes, kPath},
    {"fchmod", CallKind::kAttributes, kDescriptor},
    {"fchmodat", CallKind::kAttributes, kPathAt},
    {"fchmodat2", CallKind::kAttributes, kPathAt},
    {"chown", CallKind::kAttributes, kPath},
    {"lchown", CallKind::kAttributes, kPath},
    {"fchown", CallKind::kAttributes, kDescriptor},
    {"fchownat", CallKind::kAttributes, kPathAt},
    {"setxattr", CallKind::kExtendedAttribute, kPath},
    {"lsetxattr", CallKind::kExtendedAttribute, kPath},
    {"fsetxattr", CallKind::kExtendedAttribute, kDescriptor},
    {"fsync", CallKind::kSync, kDescriptor},
    {"fdatasync", CallKind::kSync, kDescriptor},
    {.name = "msync", .kind = CallKind::kSyncMapping, .flags = 2, .length = 1, .offset = 0},
    {"sync", CallKind::kSyncAll},
    {"syncfs", CallKind::kSyncAll, kDescriptor},
    {.name = "mmap", .kind = CallKind::kMap, .file = {.descriptor = 4}, .flags = 3},
    {.name = "mprotect", .kind = CallKind::kProtect, .flags = 2, .length = 1, .offset = 0},
    {.name = "pkey_mprotect", .kind = CallKind::kProtect, .flags = 2, .length = 1, .offset = 0},
    {"io_uring_setup", CallKind::kAsynchronous},
    {"io_setup", CallKind::kAsynchronous},
});

scmp_arg_cmp has_bits(int argument, std::uint64_t mask, std::uint64_t bits) {
  return {static_cast<unsigned>(argument), SCMP_CMP_MASKED_EQ, mask, bits};
}

/// A call is intercepted if it meets one of these conditions, or if there is none.
std::vector<scmp_arg_cmp> conditions_of(const SystemCall& call) {
  const int flags = call.flags;
  if (call.kind == CallKind::kOpen && flags != kNoArgument) {
    return {has_bits(flags, O_CREAT, O_CREAT), has_bits(flags, O_TRUNC, O_TRUNC),
            has_bits(flags, O_TMPFILE, O_TMPFILE)};
  }
  if (call.kind == CallKind::kMap) return {has_bits(flags, MAP_SHARED | MAP_ANONYMOUS, MAP_SHARED)};
  if (call.kind == CallKind::kSyncMapping) return {has_bits(flags, MS_SYNC, MS_SYNC)};
  if (call.kind == CallKind::kProtect) return {has_bits(flags, PROT_WRITE, PROT_WRITE)};
  if (call.kind == CallKind::kClone)
    return {has_bits(1, UINT32_MAX, FICLONE), has_bits(1, UINT32_MAX, FICLONERANGE)};
  return {};
}

int add_rules(scmp_filter_ctx filter, std::uint32_t index) {
  constexpr int kFchmodat2 = 452;  // on every architecture; older libseccomp lacks the name
  const SystemCall& call = kSystemCalls.at(index);
  const int number = std::string_view(call.name) == "fchmodat2"
                         ? kFchmodat2
                         : seccomp_syscall_resolve_name(call.name);
  if (number < 0) return 0;  // not on this architecture
  const std::vector<scmp_arg_cmp> conditions = conditions_of(call);
  int error = 0;
  if (conditions.empty())
    error = seccomp_rule_add_array(filter, SCMP_ACT_TRACE(index), number, 0, nullptr);
  for (const scmp_arg_cmp& condition : conditions) {
    if (error == 0)
      error = seccomp_rule_add_array(filter, SCMP_ACT_TRACE(index), number, 1, &condition);
  }
  return -error;
}

}  // namespace

int install_filter() {
  constexpr std::uint32_t kOtherArchitecture = kSystemCalls.size();
  const std::unique_ptr<void, decltype(&seccomp_release)> filter(seccomp_init(SCMP_ACT_ALLOW),
                                                                 &seccomp_release);
  if (!filter) return ENOMEM;
  int error =
      -seccomp_attr_set(filter.get(), SCMP_FLTATR_ACT_BADARCH, SCMP_ACT_TRACE(kOtherArchitecture));
  for (std::uint32_t index = 0; error == 0 && index < kSystemCalls.size(); ++index)
    error = add_rules(filter.get(), index);
  return error != 0 ? error : -seccomp_load(filter.get());
}

const SystemCall* filtered_call(std::uint32_t filter_data) {
  return filter_data < kSystemCalls.size() ? &kSystemCalls.at(filter_data) : nullptr;
}

}  // namespace oncelog::crash_test
