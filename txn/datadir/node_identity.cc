// Compares the meta.properties of data directories.
#include "txn/datadir/node_identity.h"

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

}  // namespace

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
