// The file `oncelog.restore`, which exists while a backup or `oncelog remote restore` fills a data
// directory. Until then some logs are missing or empty, and appends to them would reuse offsets.
#pragma once

#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "storage/internal/own_files.h"

namespace oncelog::tools {

inline std::string restore_marker_path(const std::string& data_dir) {
  return data_dir + '/' + std::string(kUnfinishedCopyFile);
}

inline bool has_unfinished_restore(FileSystem& files, const std::string& data_dir) {
  return files.stat(restore_marker_path(data_dir)).ok();
}

/// Errors: kPolicyViolation if the directory has the file.
inline Status refuse_unfinished_restore(FileSystem& files, const std::string& data_dir) {
  if (!has_unfinished_restore(files, data_dir)) return {};
  return make_error(ErrorCode::kPolicyViolation,
                    "the backup or restore into this directory is unfinished; run `oncelog remote "
                    "restore` again, or repeat the backup into an empty directory")
      .at(data_dir);
}

}  // namespace oncelog::tools
