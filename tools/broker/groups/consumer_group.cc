// Queues the requests of a KIP-848 group, and removes members that miss a deadline.
#include "tools/broker/groups/consumer_group.h"

#include <utility>

#include "tools/broker/protocol/messages/embedded_protocol.h"
#include "tools/broker/settings/group_settings.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

namespace {

constexpr std::int64_t kTargetPauseMs = 10'000;

/// Whether the record of a downgraded group, with three tombstones for each member, fits in the
/// smallest batch that an internal topic can have. There is a margin for the next assignment.
bool fits_in_one_batch(const GroupMetadata& group) {
  constexpr std::size_t kBytesMax = 700'000;
  constexpr std::size_t kRecordOverhead = 20;
  std::size_t bytes = 0;
  for (const GroupMember& member : group.members) {
    bytes += 4 * (group.group.size() + member.id.size() + kRecordOverhead) +
             member.instance_id.value_or("").size() + member.client_id.size() +
             member.client_host.size() + member.subscription.size() + member.assignment.size();
  }
  return bytes <= kBytesMax;
}

}  // namespace

RuleInput ConsumerWorld::input_for(const std::string& group) {
  hashes.refresh(image());
  return {with_overrides(common.options.consumer, image().group_config(group)), image(), hashes,
          common.loop.now_ms()};
}

ConsumerGroup::ConsumerGroup(ConsumerWorld& world, std::string name, ConsumerState state,
                             bool is_stored)
    : world_(world),
      loop_(world.common.loop),
      name_(std::move(name)),
      state_(std::move(state)),
      sessions_(loop_,
                [this](const std::string& id) {
                  expire(sessions_, id, "sent no heartbeat within its session timeout");
                }),
      rebalances_(loop_,
                  [this](const std::string& id) {
                    expire(rebalances_, id,
                           "did not complete a rebalance within its rebalance timeout");
                  }),
      changes_(state_, is_stored,
               {std::bind_front(&ConsumerGroup::store, this),
                std::bind_front(&ConsumerGroup::watch, this), [this] { downgrade_if_classic(); }}) {
  for (const auto& [id, member] : state_.members())
    watch(id);
  if (!is_all_classic()) mixed_epoch_ = state_.epochs().epoch;
}

RuleInput ConsumerGroup::rule_input() const {
  RuleInput input = world_.input_for(name_);
  input.keeps_target = target_pause_.is_pending();
  return input;
}

template <class Response, class Apply>
void ConsumerGroup::submit(const std::string& id, const Reply<Response>& reply, Apply apply) {
  auto run = [this, id, reply, apply = std::move(apply)]() -> Loop::Task {
    Response response = apply(rule_input());
    // A member is not silent while its request is being stored.
    if (response.error == KafkaError::kNone) sessions_.clear(id);
    return [this, id, reply, response = std::move(response)] {
      watch(id);
      loop_.post([reply, response] { reply(response); });
    };
  };
  const auto fail = [this, id, reply](const Refusal& refusal) {
    keep_alive(id);
    Response response;
    response.error = refusal.error;
    if constexpr (requires { response.message; }) response.message = refusal.message;
    loop_.post([reply, response] { reply(response); });
  };
  changes_.push({id, std::move(run), fail});
}

void ConsumerGroup::consumer_heartbeat(ConsumerHeartbeat beat,
                                       const Reply<ConsumerHeartbeatResponse>& reply) {
  const std::string id = beat.request.member;
  submit(id, reply, [this, id, beat = std::move(beat)](const RuleInput& input) {
    ConsumerHeartbeatResponse response = apply_heartbeat(state_, input, beat);
    if (state_.replaced().reassigned.contains(id))
      rebalances_.clear(id);  // `watch` starts the next
    return response;
  });
}

void ConsumerGroup::join(const RequestContext& context, const JoinGroupRequest& request,
                         const Reply<JoinGroupResponse>& reply) {
  ClassicJoin joining{request,
                      {context.client_id, '/' + context.client_host},
                      request.member,
                      context.version >= kIdFirstVersion};
  if (joining.id.empty()) joining.id = make_member_id(world_.common, "classic");
  submit(joining.id, reply, [this, joining](const RuleInput& input) {
    JoinGroupResponse response = apply_classic_join(state_, input, joining);
    if (response.error == KafkaError::kNone)
      rebalances_.set(joining.id, state_.members().at(joining.id).profile.rebalance_timeout_ms);
    return response;
  });
}

void ConsumerGroup::sync(const SyncGroupRequest& request, const Reply<SyncGroupResponse>& reply) {
  submit(request.member, reply, [this, request](const RuleInput& input) {
    SyncGroupResponse response = classic_sync(state_, input.image, request);
    if (response.error != KafkaError::kNone) return response;
    rebalances_.clear(request.member);
    state_.require_write();
    return response;
  });
}

KafkaError ConsumerGroup::heartbeat(const HeartbeatRequest& request) {
  const KafkaError error = classic_heartbeat(state_, rule_input(), request);
  if (error == KafkaError::kRebalanceInProgress)
    rebalances_.set_if_absent(request.member,
                              state_.members().at(request.member).profile.rebalance_timeout_ms);
  if (error == KafkaError::kRebalanceInProgress || error == KafkaError::kNone)
    keep_alive(request.member);
  return error;
}

/// As in a classic group, the response does not wait for the write. If that is lost, the session
/// expires.
KafkaError ConsumerGroup::leave(const LeaveGroupRequest::Member& who) {
  const std::string* const holder =
      who.id.empty() && who.instance ? state_.id_of_instance(*who.instance) : nullptr;
  const std::string id = holder != nullptr ? *holder : who.id;
  const KafkaError error = check_membership(state_, id, who.instance);
  if (error != KafkaError::kNone) return error;
  const auto remove = [this, id]() -> Loop::Task {
    remove_member(state_, rule_input(), id);
    return [] {};
  };
  changes_.push({id, remove, [](const Refusal&) {}});
  return error;
}

void ConsumerGroup::resign() {
  changes_.fail_all({KafkaError::kNotCoordinator});
}

GroupSummary ConsumerGroup::summary() const {
  return {GroupType::kConsumer,     state_name(state_),      kConsumerProtocolType,
          state_.epochs().epoch,    state_.members().size(), state_.epochs().target_ms,
          !state_.members().empty()};
}

std::optional<std::set<std::string>> ConsumerGroup::subscribed_topics() const {
  if (state_.has_unresolved_pattern()) return std::nullopt;
  return state_.subscribed_topics();
}

void ConsumerGroup::store(ConsumerGroupRecords change, std::function<void(Status)> done) {
  change.group = name_;
  world_.store(
      change, guard(weak_from_this(), [this, done = std::move(done)](const Status& outcome) {
        ActivityLog& activity = world_.common.activity;
        const bool has_target =
            state_.epochs().target_epoch != state_.replaced().epochs.target_epoch;
        if (!outcome.ok()) {
          const bool is_too_large = outcome.error().code == ErrorCode::kMessageTooLarge;
          // The requests run again without a new target. If one still fails, that was not the
          // cause.
          if (is_too_large) target_pause_.cancel();
          if (is_too_large && has_target && changes_.is_stored())
            target_pause_.start(kTargetPauseMs, [] {});
          activity.log(Level::kWarn, is_too_large ? "group_too_large" : "group_not_stored", name_,
                       text("cannot store group {}: {}{}", name_, to_string(outcome.error()),
                            is_too_large ? "; raise message.max.bytes" : ""));
        } else if (has_target) {
          activity.log(Level::kInfo, "group_rebalanced", name_,
                       text("group {}: epoch {}, members: {}", name_, state_.epochs().target_epoch,
                            state_.members().size()));
        }
        done(outcome);
      }));
}

std::int32_t ConsumerGroup::session_timeout_of(const ConsumerMember& member) const {
  return member.profile.classic ? member.profile.classic->session_timeout_ms
                                : rule_input().options.session_timeout.ms;
}

void ConsumerGroup::keep_alive(const std::string& id) {
  if (const ConsumerMember* const member = state_.find(id))
    sessions_.set(id, session_timeout_of(*member));
}

/// Gives a member the deadlines that its state requires.
void ConsumerGroup::watch(const std::string& id) {
  const ConsumerMember* const member = state_.find(id);
  if (member == nullptr) {
    sessions_.clear(id);
    return rebalances_.clear(id);
  }
  sessions_.set_if_absent(id, session_timeout_of(*member));
  if (!member->current.revoking.empty())
    rebalances_.set_if_absent(id, member->profile.rebalance_timeout_ms);
}

void ConsumerGroup::expire(MemberDeadlines& deadlines, const std::string& id, const char* reason) {
  constexpr std::int64_t kRetryMs = 1'000;
  const auto remove = [this, &deadlines, id, reason]() -> Loop::Task {
    if (deadlines.has_passed(id) && state_.find(id) != nullptr) {
      world_.common.activity.log(Level::kWarn, "member_expired", name_,
                                 text("group {}: member {} {}", name_, id, reason));
      remove_member(state_, rule_input(), id);
    }
    return [] {};
  };
  const auto retry = [&deadlines, id](const Refusal&) {
    if (deadlines.has_passed(id)) deadlines.set(id, kRetryMs);
  };
  changes_.push({id, remove, retry});
}

/// The records stay valid until the classic group's first rebalance replaces them. A conversion to
/// this protocol that could not be stored is reversed in the same way.
void ConsumerGroup::downgrade_if_classic() {
  if (!is_all_classic()) {
    mixed_epoch_ = state_.epochs().epoch;
    return;
  }
  // A classic group needs a rebalance to get a leader that watches the topics. If a static member
  // only changed its protocol, the conversion waits until one is due.
  if (changes_.is_stored() && mixed_epoch_ == state_.epochs().epoch) return;
  if (changes_.is_stored() &&
      (state_.members().empty() || !world_.common.options.consumer.can_downgrade))
    return;
  GroupMetadata classic = downgrade_group(state_, world_.image());
  classic.group = name_;
  classic.state_ms = loop_.now_ms();
  if (!changes_.is_stored() || fits_in_one_batch(classic)) world_.downgrade(classic);
}

}  // namespace oncelog::tools::broker
