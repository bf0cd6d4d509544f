// Verifies one file without loading its partition.
#pragma once

#include <string>

#include "oncelog/verify.h"

#include "storage/segment/file_names.h"

namespace oncelog {

struct FileToVerify {
  std::string path;
  FileKind kind = FileKind::kLog;  ///< kLog also for a KRaft snapshot, named *.checkpoint
  Offset base_offset = 0;
  bool growing = false;  ///< a running broker may be appending, so the last batch may be incomplete
};

/// See `verify_file` in oncelog/partition_files.h.
Result<VerifyReport> verify_single_file(FileSystem& files, const FileToVerify& file,
                                        const VerifyOptions& options);

}  // namespace oncelog
