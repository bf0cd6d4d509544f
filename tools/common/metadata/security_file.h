// The file `oncelog.security`, in which a single node stores its ACLs and SCRAM credentials.
//
// FORMAT  see docs/internals/file-formats.md.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "storage/internal/own_files.h"
#include "tools/common/metadata/security_change.h"
#include "tools/common/metadata/topic_file.h"
#include "tools/common/metadata/topic_id.h"

namespace oncelog::tools {

/// Ends the errors about a corrupt or lost file.
inline constexpr std::string_view kSecurityFileRemedy =
    "restore it from another data directory or a backup, or delete oncelog.security and "
    "oncelog.secured in every data directory to start over without ACLs and users";

struct SecurityFile {
  std::set<Acl> acls = {};
  ScramCredentials credentials = {};
  /// The contents of Kafka's metadata log when it was last read.
  std::map<TopicId, Acl> kafka_acls = {};
  ScramCredentials kafka_credentials = {};
  bool has_metadata_log = false;  ///< at the last start with all data directories online
  TopicHistory history = {};      ///< orders the copies in several data directories
  friend bool operator==(const SecurityFile&, const SecurityFile&) = default;

  void apply(const SecurityChange& change);
};

std::string encode_security_file(const SecurityFile& contents);
/// Errors, with `path` and the position:
/// - kDamaged: the bytes are corrupt or incomplete.
/// - kUnsupportedFormat: a later release wrote them.
Result<SecurityFile> decode_security_file(std::string_view bytes, const std::string& path);

/// Nothing if the file does not exist. Errors: those of `read_text` and `decode_security_file`.
Result<std::optional<SecurityFile>> load_security_file(FileSystem& files,
                                                       const std::string& data_dir);
/// Replaces the file atomically and durably with `encoded`, with mode 0600, and creates the marker.
/// After an error the file has the old or the new contents.
Status save_security_file(FileSystem& files, const std::string& data_dir, std::string_view encoded);
bool has_security_marker(FileSystem& files, const std::string& data_dir);
Status create_security_marker(FileSystem& files, const std::string& data_dir);
/// The kNotFound error for a directory that has the marker but not the file.
Error lost_security_file(const std::string& data_dir);

}  // namespace oncelog::tools
