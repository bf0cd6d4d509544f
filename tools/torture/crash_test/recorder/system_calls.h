// The system calls that the recorder intercepts, and the positions of their arguments.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace oncelog::crash_test {

enum class CallKind : std::uint8_t {
  kOpen,
  kOpenHow,  ///< `flags` points to them
  kWrite,
  kWriteVector,  ///< `length` counts the buffers of argument 1
  kCopy,         ///< `offset` is a pointer, or null
  kSplice,       ///< a copy that can block
  kClone,        ///< refused, as by many file systems; callers fall back to a copy
  kTruncate,
  kAllocate,
  kMake,
  kLink,
  kRename,
  kRemove,
  kAttributes,
  kExtendedAttribute,
  kSync,
  kSyncMapping,
  kSyncAll,
  kMap,
  kProtect,
  kAsynchronous,
};

inline constexpr int kNoArgument = -1;

/// A file as a descriptor, a path, or a path that is relative to a descriptor.
struct FileArguments {
  int descriptor = kNoArgument;
  int path = kNoArgument;
};

struct SystemCall {
  const char* name = "";
  CallKind kind = CallKind::kOpen;
  FileArguments file = {};
  FileArguments source = {};
  int flags = kNoArgument;
  int length = kNoArgument;
  int offset = kNoArgument;
};

/// One intercepted call.
struct Invocation {
  const SystemCall& call;
  std::array<std::uint64_t, 6> arguments;

  std::uint64_t argument(int index, std::uint64_t otherwise = 0) const {
    return index == kNoArgument ? otherwise : arguments.at(static_cast<std::size_t>(index));
  }
};

/// Makes this process and its descendants stop for their tracer at each of these calls. Returns an
/// errno, or 0.
int install_filter();

/// The call for the data that the filter reports. Null for a call of another architecture.
const SystemCall* filtered_call(std::uint32_t filter_data);

}  // namespace oncelog::crash_test
