// Describes a KIP-848 group, and fences the offset requests of its former owners.
#include "tools/broker/groups/rules/consumer_queries.h"

#include <algorithm>

namespace oncelog::tools::broker {

namespace {

bool has_held_since(const MemberAssignment& current, const PartitionId& partition,
                    std::int32_t epoch) {
  const HeldPartitions& held =
      current.assigned.contains(partition) ? current.assigned : current.revoking;
  return held.contains(partition) && held.at(partition) <= epoch;
}

}  // namespace

std::string_view state_name(const ConsumerState& state) {
  if (state.members().empty()) return "Empty";
  if (state.epochs().epoch != state.epochs().target_epoch) return "Assigning";
  for (const auto& [id, member] : state.members()) {
    if (member.current.phase != MemberPhase::kStable ||
        member.current.epoch != state.epochs().target_epoch)
      return "Reconciling";
  }
  return "Stable";
}

std::vector<ByTopic<std::int32_t>> with_topic_names(const ClusterMetadata& image,
                                                    const PartitionSet& partitions) {
  std::vector<ByTopic<std::int32_t>> out;
  for (PartitionsById& topic : grouped_by_id(partitions)) {
    if (const auto name = image.topic_names.find(topic.id); name != image.topic_names.end())
      out.push_back({name->second, std::move(topic.partitions), topic.id});
  }
  return out;
}

ConsumerDescribeResponse::Group describe_consumers(const ConsumerState& state,
                                                   const RuleInput& input) {
  ConsumerDescribeResponse::Group out{.state = std::string(state_name(state)),
                                      .epoch = state.epochs().epoch,
                                      .target_epoch = state.epochs().target_epoch,
                                      .assignor = chosen_assignor(state, input.options)};
  for (const auto& [id, member] : state.members()) {
    const MemberProfile& profile = member.profile;
    out.members.push_back({id, profile.instance, profile.rack, member.current.epoch,
                           profile.client_id, profile.client_host,
                           std::vector(profile.topics.begin(), profile.topics.end()),
                           profile.pattern, with_topic_names(input.image, member.current.held()),
                           with_topic_names(input.image, member.target),
                           static_cast<std::int8_t>(profile.classic ? 0 : 1)});
  }
  return out;
}

KafkaError check_offset_commit(const ConsumerState& state, const ClusterMetadata& image,
                               const Committer& who, const CommitScope& scope) {
  if (who.generation < 0 && state.members().empty()) return KafkaError::kNone;
  if (scope.is_transactional && who.generation == -1 && who.member.empty() && !who.instance)
    return KafkaError::kNone;
  const ConsumerMember* const member = state.find(who.member);
  if (member == nullptr) return KafkaError::kUnknownMemberId;
  if (!scope.knows_epochs && !member->profile.classic) return KafkaError::kUnsupportedVersion;
  if (who.generation == member->current.epoch) return KafkaError::kNone;

  const KafkaError stale = scope.is_transactional || member->profile.classic
                               ? KafkaError::kIllegalGeneration
                               : KafkaError::kStaleMemberEpoch;
  if (who.generation > member->current.epoch) return stale;
  for (const CommittedOffsets& topic : scope.topics) {
    for (const CommittedOffsets::Partition& one : topic.partitions) {
      if (image.find_partition(topic.topic, one.partition) != nullptr &&
          !has_held_since(member->current, {image.topics.at(topic.topic).id, one.partition},
                          who.generation))
        return stale;
    }
  }
  return KafkaError::kNone;
}

KafkaError check_offset_fetch(const ConsumerState& state, const OffsetFetchRequest& request) {
  if (!request.member && request.member_epoch < 0) return KafkaError::kNone;
  const ConsumerMember* const member = state.find(request.member.value_or(""));
  if (member == nullptr) return KafkaError::kUnknownMemberId;
  if (request.member_epoch == member->current.epoch) return KafkaError::kNone;
  return member->profile.classic ? KafkaError::kIllegalGeneration : KafkaError::kStaleMemberEpoch;
}

}  // namespace oncelog::tools::broker
