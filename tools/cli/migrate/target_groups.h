// Reads and commits group offsets in the target cluster, without joining a group.
//
// Uses the admin API, which sends a group id unchanged. The group.id property would lose its
// leading white space.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "tools/cli/migrate/group_offsets.h"
#include "tools/cli/migrate/kafka_client.h"

namespace oncelog::tools::migrate {

using PartitionList = Owned<rd_kafka_topic_partition_list_t>;
PartitionList partition_list_of(const GroupOffsets& offsets);

/// An upper bound for the batch of __consumer_offsets that stores only this offset.
std::int64_t stored_offset_bytes(const std::string& group, const GroupOffsets::value_type& offset);

/// The refusal of a group that has members.
std::string active_group_text(const std::string& group);

class TargetGroups {
 public:
  /// `own_group` stores the progress. With `stable`, `fetch_progress` waits for transactions that
  /// have pending offsets. No commit needs more than `batch_bytes` in __consumer_offsets.
  TargetGroups(Connection connection, std::string own_group, bool stable, std::int64_t batch_bytes)
      : connection_(std::move(connection)),
        own_group_(std::move(own_group)),
        stable_(stable),
        batch_bytes_(batch_bytes) {}

  /// The own group's offsets of the partitions in `wanted`. Call it first: unlike the admin API, it
  /// waits for a new cluster to create __consumer_offsets.
  Result<GroupOffsets> fetch_progress(const GroupOffsets& wanted);
  /// Commits the offsets and reads them back. Errors: kPolicyViolation if the group has members.
  Status commit(const std::string& group, const GroupOffsets& offsets);
  /// Checks the permission to commit offsets of `topic`, and changes nothing.
  Status probe_commit(const std::string& group, const std::string& topic);
  /// False also if the group cannot be described.
  Result<bool> has_members(const std::string& group);

 private:
  using Request = std::function<Status(const Client&, int timeout_ms)>;
  Result<const Client*> connected_client();
  Status retry(const Request& request);
  Status commit_part(const std::string& group, const GroupOffsets& offsets);

  Connection connection_;
  std::string own_group_;
  bool stable_;
  std::int64_t batch_bytes_;
  std::optional<Client> client_;
};

}  // namespace oncelog::tools::migrate
