// Lists the calls that a fault could fail, and fails the chosen one.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string>

#include "oncelog/result.h"

#include "tools/torture/crash_test/recorder/trace_builder.h"

namespace oncelog::crash_test {

class FaultInjector {
 public:
  FaultInjector(TraceBuilder& builder, std::optional<Fault> fault)
      : builder_(builder), fault_(fault) {}

  /// Whether this sync fails. If so, the file's unsynced data is recorded as dropped.
  Result<bool> fails_sync(const RecordedFile& file, const Origin& origin);
  /// Whether this call, which needs space, finds the disk full. The disk then stays full.
  Result<bool> lacks_space(const std::string& path, const Origin& origin);
  bool is_disk_full() const { return is_disk_full_; }

 private:
  bool is_chosen(FaultKind kind, const std::string& path, const Origin& origin);

  TraceBuilder& builder_;
  const std::optional<Fault> fault_;
  std::array<std::size_t, 2> calls_by_kind_{};
  bool is_disk_full_ = false;
};

}  // namespace oncelog::crash_test
