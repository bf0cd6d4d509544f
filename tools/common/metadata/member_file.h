// The contents of `oncelog.member`, from which a member learns who has used a data directory.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "storage/internal/own_files.h"
#include "tools/common/metadata/topic_id.h"

namespace oncelog::tools {

struct MemberFile {
  /// The processes whose registration the directory is known to have followed. Empty after an
  /// offline command has removed records.
  std::vector<TopicId> incarnations = {};
  /// The epoch of the broker's last registration when the file was written; -1 if unknown.
  std::int64_t broker_epoch = -1;
};

/// Errors: kDamaged if the file is empty or invalid, and those of the file system.
Result<MemberFile> load_member_file(FileSystem& files, const std::string& data_dir);
/// Replaces the file atomically and durably. Errors: those of the file system.
Status save_member_file(FileSystem& files, const std::string& data_dir, const MemberFile& contents);

}  // namespace oncelog::tools
