// The steps that both protocols share: the group epoch, the target, and the progress of one member.
#pragma once

#include "tools/broker/groups/rules/consumer_state.h"
#include "tools/broker/groups/rules/topic_hashes.h"
#include "tools/broker/options/group_options.h"

namespace oncelog::tools::broker {

/// Everything that the rules use apart from the group. LIFETIME  one request.
struct RuleInput {
  ConsumerGroupOptions options;  ///< with the group's overrides
  const ClusterMetadata& image;
  const TopicHashes& hashes;  ///< refreshed from `image`
  std::int64_t now_ms = 0;
  bool keeps_target = false;  ///< the next one could not be stored
};

/// A member's description of itself in a join or heartbeat.
struct MemberReport {
  MemberProfile profile;
  std::optional<PartitionSet> owned = {};      ///< nothing: it may own all that it holds
  std::optional<PatternMatches> matches = {};  ///< a new result for the profile's pattern
};

/// The assignor that most members ask for.
const std::string& chosen_assignor(const ConsumerState& state, const ConsumerGroupOptions& options);

/// Adds or updates a member, brings the target up to date if that is due, and moves the member
/// towards it.
void update_member(ConsumerState& state, const RuleInput& input, const std::string& id,
                   MemberReport report);
/// Gives the place and the partitions of a static member to `id`, which must then be updated.
void succeed_member(ConsumerState& state, const RuleInput& input, const std::string& instance,
                    const std::string& id);
/// Frees the member's partitions. Does nothing if there is no such member.
void remove_member(ConsumerState& state, const RuleInput& input, const std::string& id);
void raise_group_epoch(ConsumerState& state, const RuleInput& input);
bool has_metadata_changed(ConsumerState& state, const RuleInput& input);

/// UNKNOWN_MEMBER_ID or FENCED_INSTANCE_ID unless `id` is a member, and that of `instance` if
/// given.
KafkaError check_membership(const ConsumerState& state, const std::string& id,
                            const std::optional<std::string>& instance);
/// Whether a request of this client would exceed group.consumer.max.size.
bool is_full_for(const ConsumerState& state, const RuleInput& input, const std::string& id,
                 const std::optional<std::string>& instance);

}  // namespace oncelog::tools::broker
