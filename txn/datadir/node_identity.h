// Checks that data directories belong to one node, and derives the meta.properties of a new one.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "index/text_files.h"
#include "txn/datadir/data_dir.h"

namespace oncelog {

/// Returns the cluster and node id that the directories share; empty if none has meta.properties.
/// kInvalidArgument if they differ.
///
/// In the layout without a directory.id, an added directory got `configured_node_id` whatever the
/// others had. Such a directory gets only a warning in `notes`.
Result<std::optional<MetaProperties>> find_node_identity(
    const std::vector<std::unique_ptr<DataDir>>& data_dirs, std::int32_t configured_node_id,
    std::vector<std::string>& notes);

/// For `StoreOptions::verify_identity`. An empty `cluster_id` matches any. Errors:
/// kInvalidArgument, and kDamaged for a malformed directory.id.
Status verify_node_identity(const std::vector<std::unique_ptr<DataDir>>& data_dirs,
                            const std::string& cluster_id, std::int32_t node_id);

/// Whether `meta` has a directory.id that is not one of the hundred that Kafka reserves.
bool has_usable_directory_id(const MetaProperties& meta);

}  // namespace oncelog
