// Recognises single-node and unformatted directories by their files.
#include "tools/broker/cluster/member_directories.h"

#include "tools/common/text.h"

namespace oncelog::tools::broker {

Status check_member_directories(FileSystem& files, const std::vector<std::string>& data_dirs,
                                const std::string& cluster_id) {
  bool may_be_formatted = false;
  for (const std::string& data_dir : data_dirs) {
    if (files.stat(data_dir + "/oncelog.topics").ok()) {
      return make_error(
                 ErrorCode::kInvalidArgument,
                 "a single-node broker has served this directory (it has oncelog.topics), so it "
                 "cannot join a cluster; set log.dirs to a new directory, and copy the topics into "
                 "the cluster with `oncelog migrate`")
          .at(data_dir);
    }
    const Result<FileStat> meta = files.stat(data_dir + "/meta.properties");
    may_be_formatted = may_be_formatted || meta.ok() || meta.error().code != ErrorCode::kNotFound;
  }
  if (may_be_formatted || !cluster_id.empty()) return {};
  return make_error(ErrorCode::kNotFound,
                    "the directory is not formatted; set cluster.id to the id that "
                    "`kafka-cluster.sh cluster-id` prints, or run `kafka-storage.sh format "
                    "--cluster-id ID --config FILE`")
      .at(data_dirs.front());
}

}  // namespace oncelog::tools::broker
