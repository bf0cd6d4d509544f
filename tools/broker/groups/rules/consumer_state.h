// The state of a KIP-848 group, and its changes since it was last stored.
//
// The group epoch rises when subscriptions or topics change. The target assignment follows it, and
// each member then moves towards its target at its own pace.
//
// INVARIANTS
//   A partition is assigned only while no other member holds it. A member holds a partition until
//   it reports its release or is removed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tools/broker/protocol/messages/consumer_group.h"
#include "tools/broker/protocol/messages/group_membership.h"

namespace oncelog::tools::broker {

using PartitionId = std::pair<TopicId, std::int32_t>;
using PartitionSet = std::set<PartitionId>;
/// With the member epoch in which each was assigned.
using HeldPartitions = std::map<PartitionId, std::int32_t>;

PartitionSet partition_set(const std::vector<PartitionsById>& topics);
PartitionSet partition_set(const HeldPartitions& held);
std::vector<PartitionsById> grouped_by_id(const PartitionSet& partitions);

/// Of a member that uses JoinGroup and SyncGroup.
struct ClassicProfile {
  std::int32_t session_timeout_ms = 0;
  std::vector<GroupProtocol> protocols = {};  ///< at least one

  friend bool operator==(const ClassicProfile&, const ClassicProfile&) = default;
};

struct MemberProfile {
  std::optional<std::string> instance = {};
  std::optional<std::string> rack = {};
  std::string client_id = {};
  std::string client_host = {};
  std::set<std::string> topics = {};
  std::string pattern = {};  ///< empty: none
  std::int32_t rebalance_timeout_ms = -1;
  std::optional<std::string> assignor = {};
  std::optional<ClassicProfile> classic = {};

  friend bool operator==(const MemberProfile&, const MemberProfile&) = default;
};

/// Numbered as in Kafka's records.
enum class MemberPhase : std::int8_t {
  kStable = 0,
  kRevoking = 1,  ///< must release partitions before it gets the next epoch
  kWaiting = 2,   ///< for partitions that others still hold
};

struct MemberAssignment {
  std::int32_t epoch = kJoinEpoch;
  std::int32_t previous_epoch = kLeaveEpoch;
  MemberPhase phase = MemberPhase::kStable;
  HeldPartitions assigned = {};
  HeldPartitions revoking = {};

  /// Both of these.
  PartitionSet held() const;

  friend bool operator==(const MemberAssignment&, const MemberAssignment&) = default;
};

struct ConsumerMember {
  MemberProfile profile = {};
  PartitionSet target = {};
  MemberAssignment current = {};
};

struct PatternMatches {
  std::vector<std::string> topics = {};
  std::int64_t metadata_offset = 0;
  std::int64_t time_ms = 0;
  std::uint64_t checked_version = 0;  ///< of the topics and ACLs; not stored
};

struct GroupEpochs {
  std::int32_t epoch = 1;
  std::int64_t metadata_hash = 0;
  std::int32_t target_epoch = 1;
  std::int64_t target_ms = 0;         ///< when the target was computed, or the last member left
  std::uint64_t checked_version = 0;  ///< of the topics that the hash covers; not stored
};

/// THREADS  one at a time.
class ConsumerState {
 public:
  /// The values that changes have replaced. Nothing stands for an entry that did not exist.
  struct Replaced {
    GroupEpochs epochs = {};
    std::map<std::string, std::optional<ConsumerMember>> members = {};
    std::map<std::string, std::optional<PatternMatches>> patterns = {};
    /// The members whose `current` changed, numbered in the order of their first change.
    std::map<std::string, std::size_t> reassigned = {};
    bool needs_write = false;
  };
  using Counts = std::map<std::string, int>;

  const GroupEpochs& epochs() const { return epochs_; }
  const std::map<std::string, ConsumerMember>& members() const { return members_; }
  const std::map<std::string, PatternMatches>& patterns() const { return patterns_; }
  /// These two return null if there is no such member.
  const ConsumerMember* find(const std::string& id) const;
  const std::string* id_of_instance(const std::string& instance) const;
  bool is_held(const PartitionId& partition) const { return holders_.contains(partition); }
  /// Both include the matches of patterns.
  std::set<std::string> topics_of(const MemberProfile& profile) const;
  std::set<std::string> subscribed_topics() const;
  bool has_unresolved_pattern() const;
  /// Whether the group stays within the limits below if this member subscribes to `topics`.
  bool has_room_for(const std::string& id, const std::vector<std::string>& topics) const;
  /// The names need not exist, and each rebalance reads them all on the loop.
  static constexpr std::size_t kDistinctNamesMax = 50'000;
  static constexpr std::int64_t kNamesMax = 2'000'000;
  const Counts& assignor_votes() const { return assignors_; }
  int classic_members() const { return classic_members_; }
  /// Whether every classic member supports this protocol.
  bool is_common_protocol(const std::string& name) const;

  void set_epochs(const GroupEpochs& epochs) { epochs_ = epochs; }
  /// No value removes the member. The matches of a pattern are removed with its last subscriber.
  /// REQUIRES: `id` does not refer into this object.
  void put(const std::string& id, std::optional<ConsumerMember> member);
  void put_pattern(const std::string& pattern, std::optional<PatternMatches> matches);

  /// Makes the response wait for a write even without a change. A coordinator that was replaced
  /// cannot complete one.
  void require_write() { replaced_.needs_write = true; }

  const Replaced& replaced() const { return replaced_; }
  void keep_changes() { replaced_ = {epochs_}; }
  void undo_changes();

 private:
  void index(const std::string& id, const ConsumerMember& member, int change);
  std::optional<PatternMatches> exchange_matches(const std::string& pattern,
                                                 std::optional<PatternMatches> matches);

  GroupEpochs epochs_;
  std::map<std::string, ConsumerMember> members_;
  std::map<std::string, PatternMatches> patterns_;
  Replaced replaced_;

  // Derived from the members and patterns.
  std::map<PartitionId, int> holders_;
  std::set<std::pair<std::string, std::string>> instances_;  // with their member ids
  Counts topics_;
  Counts matched_;  // by how many patterns
  Counts pattern_uses_;
  Counts assignors_;
  Counts protocols_;
  int classic_members_ = 0;
  std::int64_t names_ = 0;
};

}  // namespace oncelog::tools::broker
