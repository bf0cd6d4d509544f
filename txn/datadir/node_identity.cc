// Compares the meta.properties of data directories.
#include "txn/datadir/node_identity.h"

#include <algorithm>
#include <map>

namespace oncelog {
namespace {

Error identity_mismatch(const std::string& key, const DataDir& data_dir, const std::string& value,
                        const DataDir& other, const std::string& other_value) {
  return make_error(ErrorCode::kInvalidArgument, "meta.properties has " + key + ' ' + value +
                                                     ", but " + other.path() + " has " +
                                                     other_value)
      .at(data_dir.path());
}

Status check_same_node(const DataDir& data_dir, const DataDir& other,
                       std::int32_t configured_node_id, std::vector<std::string>& notes) {
  const MetaProperties& left = *data_dir.meta();
  const MetaProperties& right = *other.meta();
  if (left.cluster_id != right.cluster_id)
    return identity_mismatch("cluster.id", data_dir, left.cluster_id, other, right.cluster_id);
  if (!left.node_id || !right.node_id || left.node_id == right.node_id) return {};
  Error error = identity_mismatch("node.id", data_dir, std::to_string(*left.node_id), other,
                                  std::to_string(*right.node_id));
  error.message += "; the disk may belong to another node";
  const auto is_from_old_release = [&](const MetaProperties& meta) {
    return !meta.directory_id && meta.node_id == configured_node_id;
  };
  if (!is_from_old_release(left) && !is_from_old_release(right)) return error;
  notes.push_back(data_dir.path() + ": " + error.message);
  return {};
}

std::string meta_path(const DataDir& data_dir) {
  return data_dir.path() + '/' + std::string(kMetaPropertiesFile);
}

Status check_configured_ids(const MetaProperties& meta, const std::string& path,
                            const std::string& cluster_id, std::int32_t node_id) {
  const auto refuse = [&](const std::string& message) {
    return make_error(ErrorCode::kInvalidArgument, message).at(path);
  };
  const auto mismatch = [&](const std::string& key, const std::string& stored,
                            const std::string& configured) {
    return refuse("the stored " + key + " is " + stored + ", but the configured one is " +
                  configured + "; correct " + key + ", or use another data directory");
  };
  if (meta.version != 1) {
    return refuse("version " + std::to_string(meta.version) +
                  " belongs to a ZooKeeper cluster; migrate that cluster to KRaft first");
  }
  if (!cluster_id.empty() && meta.cluster_id != cluster_id)
    return mismatch("cluster.id", meta.cluster_id, cluster_id);
  if (meta.node_id != node_id)
    return mismatch("node.id", std::to_string(meta.node_id.value_or(-1)), std::to_string(node_id));
  if (!meta.directory_id || parse_uuid(*meta.directory_id).ok()) return {};
  return make_error(
             ErrorCode::kDamaged,
             "directory.id must be 22 characters of URL-safe base64, got " + *meta.directory_id)
      .at(path);
}

}  // namespace

bool has_usable_directory_id(const MetaProperties& meta) {
  constexpr std::uint8_t kReservedIds = 100;
  const Result<Uuid> id = parse_uuid(meta.directory_id.value_or(""));
  if (!id.ok()) return false;
  return id->bytes.back() >= kReservedIds ||
         std::any_of(id->bytes.begin(), id->bytes.end() - 1,
                     [](std::uint8_t byte) { return byte != 0; });
}

Status verify_node_identity(const std::vector<std::unique_ptr<DataDir>>& data_dirs,
                            const std::string& cluster_id, std::int32_t node_id) {
  std::map<std::string, std::string> paths;  // by directory id
  for (const std::unique_ptr<DataDir>& data_dir : data_dirs) {
    const std::optional<MetaProperties>& meta = data_dir->meta();
    if (!meta) continue;
    const std::string path = meta_path(*data_dir);
    ONCELOG_TRY(check_configured_ids(*meta, path, cluster_id, node_id));
    if (!has_usable_directory_id(*meta)) continue;
    const auto [first, is_new] = paths.emplace(data_dir->id(), path);
    if (is_new) continue;
    return make_error(ErrorCode::kInvalidArgument, "directory.id " + data_dir->id() +
                                                       " is also in " + first->second +
                                                       "; remove that line from the copy")
        .at(path);
  }
  return {};
}

Result<std::optional<MetaProperties>> find_node_identity(
    const std::vector<std::unique_ptr<DataDir>>& data_dirs, std::int32_t configured_node_id,
    std::vector<std::string>& notes) {
  std::vector<const DataDir*> formatted;
  for (const std::unique_ptr<DataDir>& data_dir : data_dirs) {
    if (!data_dir->meta()) continue;
    for (const DataDir* const earlier : formatted)
      ONCELOG_TRY(check_same_node(*data_dir, *earlier, configured_node_id, notes));
    formatted.push_back(data_dir.get());
  }
  if (formatted.empty()) return std::optional<MetaProperties>();
  const MetaProperties& first = *formatted.front()->meta();
  return std::optional(
      MetaProperties{first.version, first.cluster_id, first.node_id, std::nullopt});
}

}  // namespace oncelog
