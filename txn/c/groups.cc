// C functions for the stored metadata of consumer groups.
#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "txn/c/arguments.h"
#include "txn/c/completion.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"

namespace oncelog::c {
namespace {

std::optional<std::string> import_optional(const char* text) {
  if (text == nullptr) return std::nullopt;
  return text;
}

const char* export_optional(const std::optional<std::string>& text) {
  return text ? text->c_str() : nullptr;
}

Result<GroupMember> import_member(const oncelog_group_member& given) {
  if (given.id == nullptr) return invalid("member id", "is null");
  GroupMember member{.id = given.id,
                     .instance_id = import_optional(given.instance_id),
                     .client_id = import_optional(given.client_id).value_or(""),
                     .client_host = import_optional(given.client_host).value_or(""),
                     .rebalance_timeout_ms = given.rebalance_timeout_ms,
                     .session_timeout_ms = given.session_timeout_ms};
  ONCELOG_TRY_ASSIGN(member.subscription, import_string("subscription", given.subscription));
  ONCELOG_TRY_ASSIGN(member.assignment, import_string("assignment", given.assignment));
  return member;
}

Result<GroupMetadata> import_group(const oncelog_group* group) {
  ONCELOG_REQUIRE(group);
  ONCELOG_TRY_ASSIGN(const auto given, import_struct("group", group));
  if (given.id == nullptr) return invalid("group id", "is null");
  ONCELOG_TRY(check_range("generation", given.generation, INT32_MIN, INT32_MAX));
  ONCELOG_TRY(check_range("state_ms", given.state_ms, 0));
  ONCELOG_TRY(check_array("members", given.members, given.member_count));
  GroupMetadata metadata{.group = given.id,
                         .protocol_type = import_optional(given.protocol_type).value_or(""),
                         .generation = static_cast<std::int32_t>(given.generation),
                         .protocol = import_optional(given.protocol),
                         .leader = import_optional(given.leader),
                         .state_ms = given.state_ms != 0 ? given.state_ms : kNoTimestamp};
  for (const oncelog_group_member& each : std::span(given.members, given.member_count)) {
    ONCELOG_TRY_ASSIGN(GroupMember member, import_member(each));
    metadata.members.push_back(std::move(member));
  }
  return metadata;
}

/// The result points into `members`, which is replaced.
oncelog_group export_group(const GroupMetadata& group, std::vector<oncelog_group_member>& members) {
  members.clear();
  for (const GroupMember& member : group.members) {
    members.push_back({.id = member.id.c_str(),
                       .instance_id = export_optional(member.instance_id),
                       .client_id = member.client_id.c_str(),
                       .client_host = member.client_host.c_str(),
                       .rebalance_timeout_ms = member.rebalance_timeout_ms,
                       .session_timeout_ms = member.session_timeout_ms,
                       .subscription = {member.subscription.data(), member.subscription.size()},
                       .assignment = {member.assignment.data(), member.assignment.size()}});
  }
  return {.struct_size = sizeof(oncelog_group),
          .id = group.group.c_str(),
          .protocol_type = group.protocol_type.c_str(),
          .protocol = export_optional(group.protocol),
          .leader = export_optional(group.leader),
          .generation = group.generation,
          .state_ms = std::max<TimestampMs>(group.state_ms, 0),
          .members = members.data(),
          .member_count = members.size()};
}

Status visit_groups(const Result<std::vector<GroupMetadata>>& groups, oncelog_group_visitor visit,
                    void* context) {
  ONCELOG_TRY(groups.status());
  std::vector<oncelog_group_member> members;
  for (const GroupMetadata& group : *groups) {
    const oncelog_group exported = export_group(group, members);
    visit(context, &exported);
  }
  return {};
}

Result<ConsumerGroupRecords> import_consumer_group(const oncelog_consumer_group* group) {
  ONCELOG_REQUIRE(group);
  ONCELOG_TRY_ASSIGN(const auto given, import_struct("group", group));
  if (given.id == nullptr) return invalid("group id", "is null");
  ONCELOG_TRY(check_range("flags", given.flags, 0, ONCELOG_GROUP_COMPLETE));
  ONCELOG_TRY(check_array("records", given.records, given.record_count));
  ConsumerGroupRecords change{given.id, {}, given.flags == ONCELOG_GROUP_COMPLETE};
  for (const oncelog_group_record& each : std::span(given.records, given.record_count)) {
    ONCELOG_TRY(check_range("record type", each.type, 0, UINT8_MAX));
    ONCELOG_TRY_ASSIGN(std::string value, import_string("value", each.value));
    change.records.push_back(
        {static_cast<GroupRecordType>(each.type), import_optional(each.name).value_or("")});
    if (!value.empty()) change.records.back().value = std::move(value);
  }
  return change;
}

void visit_consumer_group(const ConsumerGroupRecords& group, oncelog_consumer_group_visitor visit,
                          void* context) {
  std::vector<oncelog_group_record> records;
  for (const GroupRecord& record : group.records) {
    if (record.value)
      records.push_back({static_cast<std::int64_t>(record.type),
                         record.name.c_str(),
                         {record.value->data(), record.value->size()}});
  }
  const oncelog_consumer_group exported{sizeof(oncelog_consumer_group), group.group.c_str(),
                                        records.data(), records.size(), ONCELOG_GROUP_COMPLETE};
  visit(context, &exported);
}

static_assert(static_cast<int>(GroupType::kStreams) == ONCELOG_GROUP_STREAMS);

}  // namespace

extern "C" {

oncelog_error* oncelog_offsets_store_group(oncelog_offsets* offsets, const oncelog_group* group) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_TRY_ASSIGN(const GroupMetadata metadata, import_group(group));
    return offsets->offsets->store_group(metadata);
  });
}

oncelog_error* oncelog_offsets_store_group_async(oncelog_offsets* offsets,
                                                 const oncelog_group* group,
                                                 oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_TRY_ASSIGN(const GroupMetadata metadata, import_group(group));
    return start_async(*offsets, done, context, [&](auto callback) {
      offsets->offsets->store_group(metadata, std::move(callback));
    });
  });
}

oncelog_error* oncelog_offsets_forget_group(oncelog_offsets* offsets, const char* group) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_REQUIRE(group);
    return offsets->offsets->forget_group(group);
  });
}

oncelog_error* oncelog_offsets_forget_group_async(oncelog_offsets* offsets, const char* group,
                                                  oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_REQUIRE(group);
    return start_async(*offsets, done, context, [&](auto callback) {
      offsets->offsets->forget_group(group, std::move(callback));
    });
  });
}

oncelog_error* oncelog_offsets_list_stored_groups(oncelog_offsets* offsets,
                                                  oncelog_group_visitor visit, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_REQUIRE(visit);
    return visit_groups(offsets->offsets->stored_groups(), visit, context);
  });
}

oncelog_error* oncelog_offsets_list_partition_groups(oncelog_offsets* offsets, int32_t partition,
                                                     oncelog_group_visitor visit, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_REQUIRE(visit);
    return visit_groups(offsets->offsets->stored_groups(partition), visit, context);
  });
}

oncelog_error* oncelog_offsets_store_consumer_group(oncelog_offsets* offsets,
                                                    const oncelog_consumer_group* group) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_TRY_ASSIGN(const ConsumerGroupRecords change, import_consumer_group(group));
    return offsets->offsets->store_consumer_group(change);
  });
}

oncelog_error* oncelog_offsets_store_consumer_group_async(oncelog_offsets* offsets,
                                                          const oncelog_consumer_group* group,
                                                          oncelog_status_callback done,
                                                          void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_TRY_ASSIGN(const ConsumerGroupRecords change, import_consumer_group(group));
    return start_async(*offsets, done, context, [&](auto callback) {
      offsets->offsets->store_consumer_group(change, std::move(callback));
    });
  });
}

oncelog_error* oncelog_offsets_list_consumer_groups(oncelog_offsets* offsets, int32_t partition,
                                                    oncelog_consumer_group_visitor visit,
                                                    void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_REQUIRE(visit);
    ONCELOG_TRY_ASSIGN(const auto groups, offsets->offsets->consumer_groups(partition));
    for (const ConsumerGroupRecords& group : groups)
      visit_consumer_group(group, visit, context);
    return {};
  });
}

oncelog_error* oncelog_offsets_group_type(oncelog_offsets* offsets, const char* group,
                                          int32_t* type) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_REQUIRE(group);
    ONCELOG_REQUIRE(type);
    ONCELOG_TRY_ASSIGN(const GroupType found, offsets->offsets->group_type(group));
    *type = static_cast<std::int32_t>(found);
    return {};
  });
}

oncelog_error* oncelog_offsets_list_other_groups(oncelog_offsets* offsets, int32_t partition,
                                                 oncelog_group_type_visitor visit, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_REQUIRE(visit);
    ONCELOG_TRY_ASSIGN(const auto groups, offsets->offsets->other_groups(partition));
    for (const auto& [group, type] : groups)
      visit(context, group.c_str(), static_cast<std::int32_t>(type));
    return {};
  });
}

}  // extern "C"
}  // namespace oncelog::c
