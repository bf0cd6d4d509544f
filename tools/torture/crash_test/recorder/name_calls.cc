// Records the calls that change names and attributes.
//
// A call's effect is read from the directory before and after it, not from its result.
#include <fcntl.h>

#include <cerrno>
#include <cstdio>

#include "tools/torture/crash_test/recorder/call.h"

namespace oncelog::crash_test {
namespace {

/// For a call that needs space for a new name or file.
Result<CallPlan> plan_unless_full(const Call& call, const std::string& path, const Origin& origin,
                                  CallPlan plan) {
  ONCELOG_TRY_ASSIGN(const bool is_full, call.state.faults.lacks_space(path, origin));
  if (is_full) return fail_with(ENOSPC);
  return plan;
}

Result<CallPlan> plan_creation(const Call& call, const std::string& real, const std::string& path,
                               bool is_exclusive) {
  const Origin origin = call.origin();
  const auto add = [&builder = call.state.builder, real, path, origin, is_exclusive](CallResult) {
    return builder.add_created(real, path, origin, is_exclusive);
  };
  return plan_unless_full(call, path, origin, {add});
}

Result<CallPlan> plan_unnamed_creation(const Call& call) {
  const Origin origin = call.origin();
  const auto add = [&builder = call.state.builder, tracee = call.tracee,
                    origin](CallResult descriptor) {
    if (descriptor.value_or(-1) < 0) return Status();
    return builder.add_created(tracee.descriptor_link(static_cast<int>(*descriptor)), "", origin);
  };
  return plan_unless_full(call, "", origin, {add});
}

CallPlan refuse_move(const Call& call, const std::string& source) {
  call.state.seen.refused_move = source;
  return fail_with(EXDEV);
}

/// The directory acts as a mount point, so programs copy the files that they move in or out.
bool crosses_boundary(const TraceBuilder& builder, const std::string& from, const std::string& to) {
  return !from.empty() && !to.empty() &&
         builder.relative(from).has_value() != builder.relative(to).has_value();
}

}  // namespace

Result<CallPlan> plan_open(const Call& call) {
  std::uint64_t flags = call.invocation.argument(call.type().flags, O_CREAT | O_TRUNC);
  if (call.type().kind == CallKind::kOpenHow) flags = call.tracee.read_word(flags);
  const std::string real = call.path(call.type().file, (flags & (O_NOFOLLOW | O_EXCL)) == 0);
  const std::optional<std::string> path = call.state.builder.relative(real);
  // Opening a FIFO or a device can block.
  if (!path) return real.empty() ? run_alone() : CallPlan();
  if ((flags & O_TMPFILE) == O_TMPFILE) return plan_unnamed_creation(call);
  const std::optional<struct stat> status = call.state.builder.status_of(*path);
  if (!status)
    return (flags & O_CREAT) != 0 ? plan_creation(call, real, *path, (flags & O_EXCL) != 0)
                                  : CallPlan();
  if (S_ISFIFO(status->st_mode)) return CallPlan();
  return (flags & O_TRUNC) != 0 ? plan_truncate(call) : run_alone();
}

Result<CallPlan> plan_make(const Call& call) {
  const std::string real = call.path(call.type().file, false);
  const std::optional<std::string> path = call.state.builder.relative(real);
  if (!path || call.state.builder.status_of(*path)) return run_alone();
  return plan_creation(call, real, *path, true);
}

Result<CallPlan> plan_link(const Call& call) {
  TraceBuilder& builder = call.state.builder;
  const std::string source = call.path(call.type().source, (call.flags() & AT_SYMLINK_FOLLOW) != 0);
  const std::string target = call.path(call.type().file, false);
  if (crosses_boundary(builder, source, target)) return refuse_move(call, source);
  const std::optional<std::string> path = builder.relative(target);
  if (!path || builder.status_of(*path)) return run_alone();
  const Origin origin = call.origin();
  const auto add = [&builder, path, origin](CallResult) {
    return builder.add_linked(*path, origin);
  };
  return plan_unless_full(call, *path, origin, {add});
}

Result<CallPlan> plan_rename(const Call& call) {
  TraceBuilder& builder = call.state.builder;
  const std::string source = call.path(call.type().source, false);
  const std::string target = call.path(call.type().file, false);
  if (crosses_boundary(builder, source, target)) return refuse_move(call, source);
  const std::optional<std::string> from = builder.relative(source);
  const std::optional<std::string> to = builder.relative(target);
  if (!from || !to || !builder.status_of(*from)) return run_alone();
  if ((call.flags() & ~std::uint64_t{RENAME_NOREPLACE}) != 0)
    return call.unsupported("RENAME_EXCHANGE or RENAME_WHITEOUT", *to);
  const Origin origin = call.origin();
  const auto add = [&builder, from, to, origin](CallResult) {
    if (builder.status_of(*from)) return Status();
    return builder.add({.kind = OperationKind::kRename, .path = *to, .source = *from}, origin);
  };
  if (builder.status_of(*to)) return CallPlan{add};
  return plan_unless_full(call, *to, origin, {add});
}

Result<CallPlan> plan_remove(const Call& call) {
  TraceBuilder& builder = call.state.builder;
  const std::optional<std::string> path = builder.relative(call.path(call.type().file, false));
  if (!path || !builder.status_of(*path)) return run_alone();
  return CallPlan{[&builder, path, origin = call.origin()](CallResult) {
    if (builder.status_of(*path)) return Status();
    return builder.add({.kind = OperationKind::kRemove, .path = *path}, origin);
  }};
}

Result<CallPlan> plan_attributes(const Call& call) {
  TraceBuilder& builder = call.state.builder;
  // The call changes either a symbolic link or its target.
  const std::optional<std::string> link = builder.relative(call.path(call.type().file, false));
  const std::optional<std::string> target = builder.relative(call.path(call.type().file, true));
  if (!link && !target) return run_alone();
  // Other namespaces hold access rules, which `cp -a` uses to set a mode.
  if (call.type().kind == CallKind::kExtendedAttribute &&
      call.tracee.read_string(call.invocation.argument(1)).starts_with("user."))
    return call.unsupported("a user attribute", link ? *link : *target);
  return CallPlan{[&builder, link, target, origin = Origin{call.type().name}](CallResult) {
    Status status = link ? builder.add_attributes(*link, origin) : Status();
    return status.ok() && target ? builder.add_attributes(*target, origin) : status;
  }};
}

}  // namespace oncelog::crash_test
