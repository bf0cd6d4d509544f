// Applies the coordinator's limits, and then asks it about each group.
#include "tools/cli/migrate/group_checks.h"

#include <cstddef>
#include <string_view>

#include "tools/common/text.h"

namespace oncelog::tools::migrate {
namespace {

/// Kafka replaces invalid bytes in a string.
bool is_valid_utf8(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::size_t length = utf8_sequence_length(bytes);
    if (length == 0) return false;
    bytes.remove_prefix(length);
  }
  return true;
}

}  // namespace

std::string obstacle_to_storing(const std::string& group, const GroupOffsets& offsets,
                                const ClusterLimits& limits) {
  if (group.empty()) return "brokers and clients do not all accept an empty id";
  if (group.contains('\0')) return "librdkafka cannot send the NUL byte in its id";
  if (!is_valid_utf8(group)) return "its id is not valid UTF-8";
  for (const auto& offset : offsets) {
    const std::string& metadata = offset.second.metadata;
    const std::string name = to_string(offset.first);
    if (!is_valid_utf8(metadata)) return text("its metadata for {} is not valid UTF-8", name);
    const std::int64_t metadata_bytes_max = limits.offset_metadata_bytes.value_or(INT16_MAX);
    if (std::ssize(metadata) > metadata_bytes_max) {
      return text("offset.metadata.max.bytes={} would reject its {} bytes of metadata for {}",
                  metadata_bytes_max, metadata.size(), name);
    }
    if (const std::int64_t bytes = stored_offset_bytes(group, offset);
        bytes > limits.offsets_batch_bytes) {
      return text("its offset for {} needs up to {} bytes, and __consumer_offsets accepts {}", name,
                  bytes, limits.offsets_batch_bytes);
    }
  }
  return "";
}

Status check_groups(TargetGroups& target, const Groups& groups, const ClusterLimits& limits,
                    Findings& findings) {
  for (const auto& [group, offsets] : groups) {
    if (const std::string obstacle = obstacle_to_storing(group, offsets, limits);
        !obstacle.empty()) {
      findings.refusals.push_back(
          text("group \"{}\": {}; leave it out with --skip-group", group, obstacle));
      continue;
    }
    ONCELOG_TRY(findings.refuse_unless(target.probe_commit(group, offsets.begin()->first.topic)));
    ONCELOG_TRY_ASSIGN(const bool is_active, target.has_members(group));
    if (is_active) findings.refusals.push_back(active_group_text(group));
  }
  return {};
}

}  // namespace oncelog::tools::migrate
