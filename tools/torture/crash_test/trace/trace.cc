// Classifies and describes recorded operations.
#include "tools/torture/crash_test/trace/trace.h"

#include <span>

#include "storage/base/xxh3.h"
#include "storage/sim/random.h"
#include "tools/common/text.h"

namespace oncelog::crash_test {

std::string_view Trace::lines_at(std::size_t point) const {
  while (point > 0 && operations[point - 1].kind != OperationKind::kLine)
    --point;
  if (point == 0) return {};
  return std::string_view(output).substr(0,
                                         static_cast<std::size_t>(operations[point - 1].position));
}

bool changes_directory(const Operation& operation) {
  const OperationKind kind = operation.kind;
  return (kind == OperationKind::kCreate && !operation.path.empty()) ||
         kind == OperationKind::kLink || kind == OperationKind::kRename ||
         kind == OperationKind::kRemove;
}

bool is_change(const Operation& operation) {
  return changes_directory(operation) || operation.kind == OperationKind::kWrite ||
         operation.kind == OperationKind::kTruncate;
}

std::string directory_of(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string_view::npos ? "." : std::string(path.substr(0, slash));
}

std::string describe(const Operation& operation) {
  constexpr std::size_t kLineBytesShown = 60;
  std::string call(operation.call);
  if (!operation.path.empty()) call += ' ' + operation.path;
  switch (operation.kind) {
    case OperationKind::kCreate:
      return "create " + (operation.path.empty() ? "a file without a name" : operation.path);
    case OperationKind::kRename:
      return tools::text("rename {} to {}", operation.source, operation.path);
    case OperationKind::kWrite:
      return tools::text("{} ({} at {})", call, count_text(operation.data.size(), "byte"),
                         operation.position);
    case OperationKind::kTruncate:
      return tools::text("truncate {} to {}", operation.path,
                         count_text(operation.position, "byte"));
    case OperationKind::kSyncRange:
      return tools::text("{} ({} at {})", call, count_text(operation.bytes, "byte"),
                         operation.position);
    case OperationKind::kFailedSync:
      return call + " (EIO)";
    case OperationKind::kNoSpace:
      return call + " (disk full)";
    case OperationKind::kLine:
      return tools::text("print \"{}\"", operation.data.substr(0, kLineBytesShown));
    case OperationKind::kLink:
    case OperationKind::kRemove:
    case OperationKind::kAttributes:
    case OperationKind::kSync:
    case OperationKind::kSyncAll:
      break;
  }
  return call;
}

std::uint64_t combine_hashes(std::uint64_t first, std::uint64_t second) {
  return sim::Random(sim::Random(first).next() ^ second).next();
}

std::uint64_t hash_of(std::string_view text) {
  return xxh3_64(std::as_bytes(std::span(text)));
}

}  // namespace oncelog::crash_test
