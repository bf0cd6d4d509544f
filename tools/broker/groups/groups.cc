// Finding the group that a request is for, and what concerns groups as a whole.
#include "tools/broker/groups/groups.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "tools/broker/ask.h"
#include "tools/broker/event_log.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::string_view kDead = "Dead";

/// A group that never had members exists while it has offsets. Blocks.
void describe_from_offsets(OffsetStore& offsets, DescribeGroupsResponse::Group& group) {
  const Result<std::vector<GroupOffset>> found = offsets.offsets(group.name);
  if (!found.ok() && offsets.log_of(group.name).ok()) {
    group.error = error_of(found.error());
  } else {
    group.state = found.ok() && !found->empty() ? to_string(GroupState::kEmpty) : kDead;
  }
}

}  // namespace

Groups::Groups(Loop& loop, std::shared_ptr<OffsetStore> offsets, const GroupsOptions& options)
    : loop_(loop),
      offsets_(std::move(offsets)),
      options_(options),
      world_{loop, options.group,
             [this](const GroupMetadata& group, std::function<void(Status)> done) {
               offsets_->store_group(group, on_loop(loop_, std::move(done)));
             }} {}

Groups::~Groups() {
  if (expiry_ != 0) loop_.cancel(expiry_);
}

Result<std::unique_ptr<Groups>> Groups::open(Loop& loop, std::shared_ptr<OffsetStore> offsets,
                                             const GroupsOptions& options) {
  auto out = std::make_unique<Groups>(loop, std::move(offsets), options);
  ONCELOG_TRY_ASSIGN(const std::vector<GroupMetadata> stored, out->offsets_->stored_groups());
  for (const GroupMetadata& group : stored)
    out->groups_.emplace(group.group, std::make_shared<Group>(out->world_, group));
  out->expire_later();
  return out;
}

Group* Groups::find(const std::string& name) const {
  const auto found = groups_.find(name);
  return found == groups_.end() ? nullptr : found->second.get();
}

void Groups::join(const RequestContext& context, const JoinGroupRequest& request,
                  const Reply<JoinGroupResponse>& reply) {
  KafkaError error = KafkaError::kNone;
  if (!offsets_->log_of(request.group).ok()) {
    error = KafkaError::kInvalidGroupId;
  } else if (request.session_timeout_ms < options_.group.session_timeout_min_ms ||
             request.session_timeout_ms > options_.group.session_timeout_max_ms) {
    error = KafkaError::kInvalidSessionTimeout;
  } else if (find(request.group) == nullptr && !request.member.empty()) {
    error = KafkaError::kUnknownMemberId;
  }
  if (error != KafkaError::kNone) {
    JoinGroupResponse response;
    response.error = error;
    response.member = request.member;
    loop_.post([reply, response] { reply(response); });
    return;
  }
  std::shared_ptr<Group>& group = groups_[request.group];
  if (group == nullptr) group = std::make_shared<Group>(world_, request.group);
  group->join(context, request, reply);
}

void Groups::sync(const SyncGroupRequest& request, const Reply<SyncGroupResponse>& reply) {
  if (Group* const group = find(request.group); group != nullptr) {
    group->sync(request, reply);
    return;
  }
  loop_.post([reply] { reply({KafkaError::kUnknownMemberId, {}}); });
}

KafkaError Groups::heartbeat(const HeartbeatRequest& request) {
  Group* const group = find(request.group);
  return group == nullptr ? KafkaError::kUnknownMemberId : group->heartbeat(request);
}

LeaveGroupResponse Groups::leave(const LeaveGroupRequest& request) {
  LeaveGroupResponse response;
  Group* const group = find(request.group);
  response.members.reserve(request.members.size());
  for (const LeaveGroupRequest::Member& member : request.members) {
    const KafkaError error = group == nullptr ? KafkaError::kUnknownMemberId : group->leave(member);
    response.members.push_back({member.id, member.instance, error});
  }
  return response;
}

void Groups::ensure_exists(const std::string& name) {
  if (!groups_.contains(name)) groups_.emplace(name, std::make_shared<Group>(world_, name));
}

KafkaError Groups::check_commit(const std::string& group, const Committer& who) {
  if (Group* const found = find(group); found != nullptr) return found->check_commit(who);
  return who.generation < 0 ? KafkaError::kNone : KafkaError::kIllegalGeneration;
}

KafkaError Groups::check_transactional_commit(const std::string& group,
                                              const Committer& who) const {
  if (const Group* const found = find(group); found != nullptr)
    return found->check_transactional_commit(who);
  return who.generation < 0 ? KafkaError::kNone : KafkaError::kIllegalGeneration;
}

void Groups::describe(const std::vector<std::string>& names,
                      const Reply<DescribeGroupsResponse>& reply) {
  const auto response = std::make_shared<DescribeGroupsResponse>();
  response->groups.reserve(names.size());
  std::vector<std::size_t> unknown;
  for (const std::string& name : names) {
    const Group* const group = find(name);
    if (group == nullptr) unknown.push_back(response->groups.size());
    response->groups.push_back(group == nullptr ? DescribeGroupsResponse::Group()
                                                : group->description());
    response->groups.back().name = name;
  }
  loop_.block(
      [offsets = offsets_, response, unknown = std::move(unknown)] {
        for (const std::size_t index : unknown)
          describe_from_offsets(*offsets, response->groups[index]);
      },
      [response, reply] { reply(std::move(*response)); });
}

void Groups::list(const std::vector<std::string>& states, const Reply<ListGroupsResponse>& reply) {
  ask(
      loop_, [offsets = offsets_] { return offsets->groups(); },
      [this, states, reply](const Result<std::vector<std::string>>& with_offsets) {
        ListGroupsResponse response;
        const auto add = [&](const std::string& name, GroupState state, const std::string& type) {
          const std::string word(to_string(state));
          if (states.empty() || std::find(states.begin(), states.end(), word) != states.end())
            response.groups.push_back({name, type, word});
        };
        for (const auto& [name, group] : groups_)
          add(name, group->state(), group->metadata().protocol_type);
        if (!with_offsets.ok()) {
          response.error = error_of(with_offsets.error());
        } else {
          for (const std::string& name : *with_offsets) {
            if (find(name) == nullptr) add(name, GroupState::kEmpty, {});
          }
        }
        reply(response);
      });
}

void Groups::remove(const std::vector<std::string>& names,
                    const Reply<DeleteGroupsResponse>& reply) {
  auto response = std::make_shared<DeleteGroupsResponse>();
  std::vector<std::string> unused;
  for (const std::string& name : names) {
    const Group* const group = find(name);
    const bool used = group != nullptr && !group->is_unused();
    response->groups.push_back({name, used ? KafkaError::kNonEmptyGroup : KafkaError::kNone});
    if (!used) unused.push_back(name);
  }
  const auto remove_offsets = [offsets = offsets_, unused] {
    std::map<std::string, Status> removed;
    for (const std::string& name : unused) {
      const Status status = offsets->remove(name);
      if (status.ok())
        log_event(Level::kInfo, "group_deleted", "groups", "deleted the offsets of " + name);
      removed.emplace(name, status);
    }
    return removed;
  };
  ask(loop_, remove_offsets, [this, response, reply](const std::map<std::string, Status>& removed) {
    for (DeleteGroupsResponse::Group& answer : response->groups) {
      const auto offsets = removed.find(answer.name);
      if (offsets == removed.end()) continue;
      const Group* const group = find(answer.name);
      const bool none =
          !offsets->second.ok() && offsets->second.error().code == ErrorCode::kNotFound;
      if (none) {
        if (group == nullptr) answer.error = KafkaError::kGroupIdNotFound;
      } else {
        answer.error = error_of(offsets->second);
      }
      // Somebody may have joined while its offsets were removed.
      if (group != nullptr && group->is_unused()) forget(answer.name);
    }
    reply(*response);
  });
}

/// Its record goes behind all that were stored before, and in front of what a successor stores.
void Groups::forget(const std::string& name) {
  groups_.erase(name);
  offsets_->forget_group(name, [](const Status&) {});
}

void Groups::expire(std::function<void()> done) {
  // The topics whose offsets each group keeps; no set means all.
  std::map<std::string, std::optional<std::set<std::string>>> in_use;
  const std::int64_t now_ms = loop_.now_ms();
  for (const auto& [name, group] : groups_) {
    if (!group->is_unused() || now_ms - group->metadata().state_ms < options_.retention_ms)
      in_use[name] =
          group->state() == GroupState::kStable ? group->subscribed_topics() : std::nullopt;
  }
  const auto expire_offsets = [offsets = offsets_, in_use]() -> Result<std::vector<std::string>> {
    const auto is_used = [&](const std::string& group, const std::string& topic) {
      const auto found = in_use.find(group);
      return found != in_use.end() && (!found->second || found->second->contains(topic));
    };
    ONCELOG_TRY_ASSIGN(const std::size_t expired, offsets->expire_by_topic(is_used));
    if (expired > 0) {
      log_event(Level::kInfo, "offsets_expired", "groups",
                "deleted " + std::to_string(expired) + " expired offsets");
    }
    return offsets->groups();
  };
  ask(loop_, expire_offsets,
      [this, done = std::move(done)](const Result<std::vector<std::string>>& with_offsets) {
        std::vector<std::string> over;
        for (const auto& [name, group] : groups_) {
          if (!with_offsets.ok() || !group->is_unused()) continue;
          if (!std::binary_search(with_offsets->begin(), with_offsets->end(), name))
            over.push_back(name);
        }
        for (const std::string& name : over)
          forget(name);
        done();
      });
}

void Groups::expire_later() {
  if (options_.expiry_interval_ms == 0) return;
  expiry_ =
      loop_.after(options_.expiry_interval_ms, [this] { expire([this] { expire_later(); }); });
}

}  // namespace oncelog::tools::broker
