// The broker's consumer groups: those with members here, those that only have offsets in the offset
// store.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "oncelog/offset_store.h"
#include "oncelog/result.h"

#include "tools/broker/groups/consumer_group.h"
#include "tools/broker/groups/group.h"
#include "tools/broker/net/loop.h"

namespace oncelog::tools::broker {

struct GroupsOptions {
  GroupOptions group = {};
  std::int64_t retention_ms = 7 * 86'400'000LL;  ///< of the offset store
  /// offsets.retention.check.interval.ms; 0: only `expire` does it
  std::int64_t expiry_interval_ms = 600'000;
  std::optional<std::uint64_t> seed = {};  ///< for member ids; unset: the operating system's source
  std::int32_t partitions = 0;             ///< of __consumer_offsets, for `Groups::open`
  std::function<const ClusterMetadata&()> image = nullptr;  ///< required for KIP-848 groups
};

/// The groups that are stored in one partition of __consumer_offsets.
struct StoredGroups {
  std::vector<GroupMetadata> classic;
  std::map<std::string, ConsumerState> consumer;
  std::map<std::string, GroupType> others;  ///< those that this broker cannot coordinate
};

/// Blocks. Errors: those of the store. A KIP-848 group that cannot be decoded is logged, and counts
/// among the others.
Result<StoredGroups> read_groups(OffsetStore& offsets, std::int32_t partition);

/// THREADS  the loop's. LIFETIME  outlives what it has put on the loop.
class Groups {
 public:
  /// Reads what is stored; blocks. kDamaged: a group's record cannot be understood.
  static Result<std::unique_ptr<Groups>> open(Loop& loop, std::shared_ptr<OffsetStore> offsets,
                                              const GroupsOptions& options);
  /// Starts without groups. A cluster member then calls `adopt` for each partition.
  Groups(Loop& loop, std::shared_ptr<OffsetStore> offsets, const GroupsOptions& options);
  Groups(const Groups&) = delete;
  Groups& operator=(const Groups&) = delete;
  ~Groups();

  /// Starts to coordinate the groups of a partition that the offset store has loaded.
  void adopt(const LedPartition& led, const StoredGroups& stored);
  /// Drops a partition's groups, and fails their waiting joins and syncs with NOT_COORDINATOR.
  void drop(std::int32_t partition);

  void join(const RequestContext& context, const JoinGroupRequest& request,
            const Reply<JoinGroupResponse>& reply);
  void sync(const SyncGroupRequest& request, const Reply<SyncGroupResponse>& reply);
  KafkaError heartbeat(const HeartbeatRequest& request);
  LeaveGroupResponse leave(const LeaveGroupRequest& request);
  /// A join creates the group, or converts a classic one. Chooses the member id if there is none.
  void consumer_heartbeat(ConsumerHeartbeat beat, const Reply<ConsumerHeartbeatResponse>& reply);
  /// Creates an empty group if there is none. As in Kafka, it outlasts its offsets until `expire`.
  void ensure_exists(const std::string& name);
  KafkaError check_commit(const std::string& group, const Committer& who,
                          const CommitScope& scope = {});

  /// An unknown group is described as dead, as Kafka does.
  void describe(const std::vector<std::string>& names, const Reply<DescribeGroupsResponse>& reply);
  void list(const std::vector<std::string>& states, const Reply<ListGroupsResponse>& reply);
  /// Removes groups without members, and their offsets.
  void remove(const std::vector<std::string>& names, const Reply<DeleteGroupsResponse>& reply);
  /// Forgets offsets whose time is over, and groups without members and offsets. A group's offsets
  /// live while a member subscribes to their topic, and for the retention time after it became
  /// empty.
  void expire(std::function<void()> done);

  /// Those that have or had members, by name.
  const std::map<std::string, std::shared_ptr<CoordinatedGroup>>& all() const { return groups_; }
  /// Null unless this is a KIP-848 group.
  const ConsumerState* find_consumers(const std::string& name) const;
  RuleInput rule_input(const std::string& name) { return consumer_world_.input_for(name); }
  /// The owner must report each change of the metadata to it.
  TopicHashes& topic_hashes() { return consumer_world_.hashes; }

 private:
  template <class Kind = CoordinatedGroup>
  Kind* find(const std::string& name) const {
    const auto found = groups_.find(name);
    return found == groups_.end() ? nullptr : dynamic_cast<Kind*>(found->second.get());
  }
  void put(const std::string& name, std::shared_ptr<CoordinatedGroup> group);
  void add(const StoredGroups& stored);
  Refusal make_consumer_group(const ConsumerHeartbeatRequest& request);
  void make_classic_group(const GroupMetadata& metadata);
  /// kNone unless a Java broker stored a group of a newer protocol under this id.
  GroupType other_type(const std::string& name) const;
  void finish_removal(DeleteGroupsResponse::Group& outcome, const Status& removed,
                      std::uint64_t handovers);
  void forget(const std::string& name);
  void forget_unused(std::function<void()> done);
  void expire_later();

  Loop& loop_;
  const std::shared_ptr<OffsetStore> offsets_;
  const GroupsOptions options_;
  GroupWorld world_;
  ConsumerWorld consumer_world_;
  std::map<std::string, std::shared_ptr<CoordinatedGroup>> groups_;
  std::map<std::int32_t, std::set<std::string>> names_by_partition_;  // of `groups_`, in a cluster
  std::map<std::string, GroupType> others_;
  std::set<std::int32_t> adopted_;
  std::int32_t partition_count_ = 0;  // 0 until the first `adopt`
  bool has_all_partitions_ = false;   // on a single node
  std::uint64_t handovers_ = 0;       // calls of `adopt` and `drop`, which outdate earlier reads
  Loop::Timer expiry_ = 0;
};

}  // namespace oncelog::tools::broker
