// Reading and replacing oncelog.security.
#include "tools/common/metadata/security_file.h"

#include <utility>

#include "oncelog/state_file.h"

#include "storage/internal/private_files.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

/// Its records are binary, and have their own version and checksums.
constexpr StateFile kStoredSecurity{.name = kSecurityFileName};

}  // namespace

void SecurityFile::apply(const SecurityChange& change) {
  for (const AclChange& one : change.acls) {
    if (one.is_added) {
      acls.insert(one.acl);
    } else {
      acls.erase(one.acl);
    }
  }
  apply_credentials(change, credentials);
}

Result<std::optional<SecurityFile>> load_security_file(FileSystem& files,
                                                       const std::string& data_dir) {
  const std::string path = text("{}/{}", data_dir, kSecurityFileName);
  const Result<std::string> bytes = read_text(files, path);
  if (!bytes.ok() && bytes.error().code == ErrorCode::kNotFound)
    return std::optional<SecurityFile>();
  ONCELOG_TRY(bytes.status());
  ONCELOG_TRY_ASSIGN(SecurityFile contents, decode_security_file(*bytes, path));
  return std::optional(std::move(contents));
}

Status save_security_file(FileSystem& files, const std::string& data_dir,
                          std::string_view encoded) {
  ONCELOG_TRY(create_private_file(files, kStoredSecurity.temporary_path_in(data_dir)));
  ONCELOG_TRY(kStoredSecurity.save_encoded(files, data_dir, encoded));
  return has_security_marker(files, data_dir) ? Status() : create_security_marker(files, data_dir);
}

Status create_security_marker(FileSystem& files, const std::string& data_dir) {
  ONCELOG_TRY(files.open(text("{}/{}", data_dir, kSecurityMarkerName), OpenMode::kCreate).status());
  return files.sync_directory(data_dir);
}

bool has_security_marker(FileSystem& files, const std::string& data_dir) {
  return files.stat(text("{}/{}", data_dir, kSecurityMarkerName)).ok();
}

Error lost_security_file(const std::string& data_dir) {
  return make_error(ErrorCode::kNotFound,
                    text("the file with the ACLs and SCRAM credentials is missing; {}",
                         kSecurityFileRemedy))
      .at(text("{}/{}", data_dir, kSecurityFileName));
}

}  // namespace oncelog::tools
