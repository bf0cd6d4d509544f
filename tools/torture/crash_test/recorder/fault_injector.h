// Lists the calls that a fault could fail, and fails the chosen one.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "tools/torture/crash_test/recorder/trace_builder.h"

namespace oncelog::crash_test {

class FaultInjector {
 public:
  FaultInjector(TraceBuilder& builder, std::optional<Fault> fault)
      : builder_(builder), fault_(std::move(fault)) {}

  /// Whether this sync fails. If so, the file's unsynced changes up to `sequence` are dropped.
  Result<bool> fails_sync(const RecordedFile& file, std::uint64_t sequence, const Origin& origin);
  /// Whether this call, which needs space, finds the disk full. The disk then stays full.
  Result<bool> lacks_space(const std::string& path, const Origin& origin);
  bool is_disk_full() const { return is_disk_full_; }

  /// Whether [begin, end) extends the file or has a hole, in pages that fallocate has not reserved.
  /// REQUIRES: the file is open for reading.
  bool needs_space(const RecordedFile& file, std::int64_t begin, std::int64_t end);
  void reserve(sim::InodeId file, std::int64_t begin, std::int64_t end);
  void release(sim::InodeId file, std::int64_t begin, std::int64_t end = sim::kFileBytesMax);

 private:
  bool is_chosen(FaultKind kind, const std::string& path, const Origin& origin);

  TraceBuilder& builder_;
  const std::optional<Fault> fault_;
  std::array<std::size_t, 2> calls_by_kind_{};
  std::map<sim::InodeId, std::vector<bool>> reserved_pages_;  // lseek reports them as holes
  bool is_disk_full_ = false;
};

}  // namespace oncelog::crash_test
