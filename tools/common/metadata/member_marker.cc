// Creating and checking oncelog.member.
#include "tools/common/metadata/member_marker.h"

#include <memory>

#include "tools/common/metadata/member_file.h"
#include "tools/common/text.h"

namespace oncelog::tools {

bool is_member_directory(FileSystem& files, const std::string& data_dir) {
  return files.stat(text("{}/{}", data_dir, kMemberFile)).ok();
}

Status mark_member_directory(FileSystem& files, const std::string& data_dir) {
  if (is_member_directory(files, data_dir)) return {};
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file,
                     files.open(text("{}/{}", data_dir, kMemberFile), OpenMode::kCreate));
  ONCELOG_TRY(file->sync());
  ONCELOG_TRY(file->close());
  return files.sync_directory(data_dir);
}

Status refuse_member_directory(FileSystem& files, const std::string& data_dir,
                               std::string_view alternative) {
  if (!is_member_directory(files, data_dir)) return {};
  return make_error(ErrorCode::kPolicyViolation,
                    text("the directory belongs to a broker of a cluster (it has {}), and its "
                         "replicas would diverge from the others; {}",
                         kMemberFile, alternative))
      .at(data_dir);
}

Status revoke_clean_shutdown(FileSystem& files, const std::string& data_dir) {
  if (!is_member_directory(files, data_dir)) return {};
  ONCELOG_TRY(save_member_file(files, data_dir, {}));
  Status removed = files.unlink(data_dir + "/.kafka_cleanshutdown");
  if (removed.ok()) return files.sync_directory(data_dir);
  if (removed.error().code == ErrorCode::kNotFound) return {};
  return removed;
}

}  // namespace oncelog::tools
