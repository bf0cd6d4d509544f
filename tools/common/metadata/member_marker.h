// The file `oncelog.member`, which marks a data directory that a cluster member has served.
// Its logs are replicas, so a change that bypasses their leader would make them diverge unnoticed.
//
// `--force` does not override it. A backup of the whole directory has it too, and Kafka ignores it.
#pragma once

#include <string>
#include <string_view>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog::tools {

bool is_member_directory(FileSystem& files, const std::string& data_dir);

/// Creates the file durably, unless it exists. Errors: those of the file system.
Status mark_member_directory(FileSystem& files, const std::string& data_dir);

/// `alternative` tells the operator what to do instead. Errors:
/// - kPolicyViolation: the directory is a member's.
Status refuse_member_directory(FileSystem& files, const std::string& data_dir,
                               std::string_view alternative);

/// Removes the clean-shutdown marker and the incarnations of a member's directory, so that the
/// controller no longer assumes that its replicas are complete. Does nothing to another directory.
/// Errors: those of the file system.
Status revoke_clean_shutdown(FileSystem& files, const std::string& data_dir);

}  // namespace oncelog::tools
