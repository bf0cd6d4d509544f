// A recording of a program: its file operations and printed lines, in the order of their effects.
//
// A crash point is the number of operations that happened before the crash.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/sim/inode_map.h"
#include "tools/torture/crash_test/trace/stack.h"

namespace oncelog::crash_test {

struct Attributes {
  mode_t mode = 0;  ///< with the file type
  uid_t owner = 0;
  gid_t group = 0;
  std::string target = {};  ///< of a symbolic link
  friend bool operator==(const Attributes&, const Attributes&) = default;
};

enum class OperationKind : std::uint8_t {
  kCreate,  ///< of any file type; without a path, an O_TMPFILE file
  kLink,
  kRename,
  kRemove,
  kWrite,
  kTruncate,
  kAttributes,  ///< durable at once
  kSync,        ///< of a file or directory
  kSyncRange,
  kSyncAll,
  kFailedSync,  ///< without a file, of all files
  kNoSpace,     ///< the call that found the disk full
  kLine,
};

/// What the id of a cause says about an operation, besides its kind and stack.
enum class IdForm : std::uint8_t {
  kGrouped,  ///< the first word of a line; "(any)" for directories that get the same calls
  kPlain,    ///< nothing about a line; the pattern of every directory's name
};

struct Operation {
  OperationKind kind = OperationKind::kLine;
  sim::InodeId file = sim::kNoInode;
  std::string path = {};      ///< relative to the working directory
  std::string source = {};    ///< the old path of a renamed file
  std::int64_t position = 0;  ///< of a write or range; the new size; a line's end in the output
  std::int64_t bytes = 0;     ///< of a range
  std::string data = {};      ///< of a write or line
  Attributes attributes = {};
  bool grows_file = false;
  bool is_exclusive = false;  ///< a creation that would have failed if the name existed
  /// The simulated disk's number for a change. For kSync, the last change that it covers.
  std::uint64_t sequence = 0;
  std::string_view call = {};  ///< the system call's name, a literal
  std::size_t stack = 0;       ///< in `Trace::stacks`
  /// Equal for one kind of operation, stack and pattern of file name, in a group of directories.
  std::uint64_t site = 0;
  std::uint64_t grouped_site = 0;  ///< equal if the ids are, with IdForm::kGrouped
  std::uint64_t plain_site = 0;    ///< likewise with IdForm::kPlain

  std::uint64_t site_in(IdForm form) const {
    return form == IdForm::kGrouped ? grouped_site : plain_site;
  }
};

enum class FaultKind : std::uint8_t { kSync, kSpace };

/// Fails one call of a program.
struct Fault {
  FaultKind kind = FaultKind::kSync;
  std::size_t ordinal = 0;  ///< among the calls that this kind of fault can fail
  std::uint64_t site = 0;
  std::size_t point = 0;  ///< of the call, in the trace that lists it
  std::string path = {};
};

struct Trace {
  std::vector<Operation> operations;
  std::size_t begin = 0;  ///< the earlier operations build the initial directory, durably
  std::string output;
  std::vector<Stack> stacks = {Stack()};
  std::vector<Fault> possible_faults;
  std::optional<std::size_t> fault;    ///< the operation at which one was injected
  std::optional<std::size_t> restart;  ///< the point of a kill; the recovery's operations follow
  std::map<std::uint64_t, std::string> patterns;  ///< of a file or line, by `site_in`

  /// The complete lines that were printed before a crash point.
  std::string_view lines_at(std::size_t point) const;
};

/// Whether a power loss can undo the operation.
bool is_change(const Operation& operation);
bool changes_directory(const Operation& operation);
/// "." for a file in the working directory.
std::string directory_of(std::string_view path);
/// For example "pwrite64 ledger (4096 bytes at 0)".
std::string describe(const Operation& operation);

std::uint64_t combine_hashes(std::uint64_t first, std::uint64_t second);
std::uint64_t hash_of(std::string_view text);

}  // namespace oncelog::crash_test
