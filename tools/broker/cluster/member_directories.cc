// Recognises single-node and unformatted directories by their files.
#include "tools/broker/cluster/member_directories.h"

#include "tools/common/metadata/topic_file.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

Status check_cluster_id_form(const std::string& cluster_id) {
  constexpr std::size_t kLength = 22;
  constexpr const char* kBase64 =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  if (cluster_id.size() == kLength && cluster_id.find_first_not_of(kBase64) == std::string::npos)
    return {};
  return make_error(ErrorCode::kInvalidArgument,
                    text("invalid value \"{}\" for cluster.id: expected the 22 characters that "
                         "`kafka-cluster.sh cluster-id` prints; if the cluster's id has another "
                         "form, format the directory with `kafka-storage.sh format`",
                         cluster_id));
}

Status check_stored_cluster_id(FileSystem& files, const std::string& data_dir,
                               const std::string& cluster_id) {
  const std::string stored = read_meta_property(files, data_dir, "cluster.id");
  // The store checks a stored id of any other form.
  if (cluster_id.empty() || stored == cluster_id || !check_cluster_id_form(stored).ok()) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    text("the stored cluster.id is {}, but the configured one is {}; correct "
                         "cluster.id, or use another data directory. If this one has no "
                         "partitions, as after a start with a mistyped id, simply empty it",
                         stored, cluster_id))
      .at(data_dir + "/meta.properties");
}

}  // namespace

Status check_member_directories(FileSystem& files, const std::vector<std::string>& data_dirs,
                                const std::string& cluster_id) {
  bool may_be_formatted = false;
  for (const std::string& data_dir : data_dirs) {
    if (files.stat(data_dir + "/oncelog.topics").ok()) {
      return make_error(
                 ErrorCode::kInvalidArgument,
                 "a single-node broker has served this directory (it has oncelog.topics), so it "
                 "cannot join a cluster; set log.dirs to a new directory. If this one was a "
                 "broker's of the cluster before, that is all: its replicas are copied again, so "
                 "neither migrate nor delete its topics. Otherwise, copy the topics into the "
                 "cluster with `oncelog migrate`")
          .at(data_dir);
    }
    ONCELOG_TRY(check_stored_cluster_id(files, data_dir, cluster_id));
    const Result<FileStat> meta = files.stat(data_dir + "/meta.properties");
    may_be_formatted = may_be_formatted || meta.ok() || meta.error().code != ErrorCode::kNotFound;
  }
  if (may_be_formatted) return {};
  if (!cluster_id.empty()) return check_cluster_id_form(cluster_id);
  return make_error(ErrorCode::kNotFound,
                    "the directory is not formatted; set cluster.id to the id that "
                    "`kafka-cluster.sh cluster-id` prints, or run `kafka-storage.sh format "
                    "--cluster-id ID --config FILE`")
      .at(data_dirs.front());
}

}  // namespace oncelog::tools::broker
