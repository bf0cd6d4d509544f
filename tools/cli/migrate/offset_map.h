// Writes one partition's mapping from source to target offsets, and translates group offsets.
//
// FORMAT  CSV rows "source_offset,target_offset,records", one per run of records that are
// consecutive in both logs. The last row has 0 records and maps the log end. The file is named
// TOPIC-PARTITION.csv, without the suffix if the name would exceed 255 bytes.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "oncelog/types.h"

#include "tools/cli/migrate/output_file.h"

namespace oncelog::tools::migrate {

class OffsetMap {
 public:
  /// Each of `positions` is replaced by the target offset of the first record at or after it, or
  /// by the target's end. They must outlive the map.
  static Result<OffsetMap> create(FileSystem& files, const std::string& path,
                                  std::vector<Offset*> positions);
  /// REQUIRES: both offsets increase.
  Status add(Offset source, Offset target);
  Status finish(Offset source_end, Offset target_end);

 private:
  Status write_run();
  void translate_through(Offset source, Offset target);

  OutputFile file_;
  std::vector<Offset*> positions_;  // not translated yet, descending
  Offset run_source_ = 0;
  Offset run_target_ = 0;
  std::int64_t run_records_ = 0;
};

}  // namespace oncelog::tools::migrate
