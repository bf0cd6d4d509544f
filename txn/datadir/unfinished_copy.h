// The file that exists while a backup or `oncelog remote restore` fills a data directory.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog {

inline constexpr const char* kUnfinishedCopyFile = "/oncelog.restore";

/// Such a directory lacks logs, and a program would create them again, empty.
inline Status refuse_unfinished_copy(const std::string& data_dir,
                                     const std::vector<DirEntry>& entries) {
  const std::string_view name = std::string_view(kUnfinishedCopyFile).substr(1);
  if (std::ranges::count(entries, name, &DirEntry::name) == 0) return {};
  return make_error(ErrorCode::kPolicyViolation,
                    "the backup or restore into this directory is unfinished; repeat the backup "
                    "into an empty directory, or run `oncelog remote restore` again")
      .at(data_dir + kUnfinishedCopyFile);
}

}  // namespace oncelog
