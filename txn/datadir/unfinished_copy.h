// The file that exists while a backup or `oncelog remote restore` fills a data directory.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "storage/internal/own_files.h"

namespace oncelog {

inline std::string unfinished_copy_path(const std::string& data_dir) {
  return data_dir + '/' + std::string(kUnfinishedCopyFile);
}

/// Such a directory lacks logs, and a program would create them again, empty.
inline Status refuse_unfinished_copy(const std::string& data_dir,
                                     const std::vector<DirEntry>& entries) {
  if (std::ranges::count(entries, kUnfinishedCopyFile, &DirEntry::name) == 0) return {};
  return make_error(ErrorCode::kPolicyViolation,
                    "the backup or restore into this directory is unfinished; repeat the backup "
                    "into an empty directory, or run `oncelog remote restore` again")
      .at(unfinished_copy_path(data_dir));
}

}  // namespace oncelog
