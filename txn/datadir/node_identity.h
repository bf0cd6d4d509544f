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
/// Releases up to 0.1.1 wrote `configured_node_id` into an added directory whatever the others had.
/// Such a directory has no directory.id, and gets only a warning in `notes`.
Result<std::optional<MetaProperties>> find_node_identity(
    const std::vector<std::unique_ptr<DataDir>>& data_dirs, std::int32_t configured_node_id,
    std::vector<std::string>& notes);

}  // namespace oncelog
