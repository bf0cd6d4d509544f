// What stands in the derived files of a partition, entry by entry, for `dump`.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"

#include "tools/common/document.h"
#include "tools/common/json.h"
#include "tools/common/partition/dump_batches.h"

namespace oncelog::tools {

/// Reads the files raw: what a broker would see, not what it should see. Slots of zeros behind the
/// last entry (a preallocated file) are no entries.
class DerivedDump {
 public:
  using Visit = std::function<void(const Json&)>;
  DerivedDump(FileSystem& files, DumpSource source) : files_(files), source_(std::move(source)) {}

  Status offset_index(const Visit& visit);
  Status time_index(const Visit& visit);
  Status txn_index(const Visit& visit);
  /// Snapshots that a load would keep, given the log's ends and its segment bases.
  Status snapshots(Offset log_start, Offset log_end, DocumentWriter& writer);

  /// Number of entries of one segment's file; 0 when it is missing.
  std::int64_t entry_count(PartitionFileKind kind, Offset base_offset) const;
  const std::vector<UnreadablePlace>& unreadable() const { return unreadable_; }
  /// Files that could not be read at all; each once.
  const std::vector<Error>& failures() const { return failures_; }

 private:
  template <class Read>
  Status index(PartitionFileKind kind, const Read& read, const Visit& visit);
  void snapshot(const PartitionFile& file, DocumentWriter& writer);
  /// Ignores files that a concurrent writer deleted.
  void add_failure(const Error& error);

  FileSystem& files_;
  DumpSource source_;
  std::map<std::pair<PartitionFileKind, Offset>, std::int64_t> counts_;
  std::vector<UnreadablePlace> unreadable_;
  std::vector<Error> failures_;
};

}  // namespace oncelog::tools
