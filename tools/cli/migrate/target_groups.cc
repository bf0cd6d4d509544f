// Sends all requests through one consumer, which is replaced after a transient failure.
#include "tools/cli/migrate/target_groups.h"

#include <algorithm>
#include <cstring>
#include <span>

#include "tools/cli/migrate/kafka_client.h"
#include "tools/common/text.h"

namespace oncelog::tools::migrate {
namespace {

using Entries = std::span<const rd_kafka_topic_partition_t>;

Entries entries_of(const rd_kafka_topic_partition_list_t* list) {
  return list == nullptr ? Entries() : Entries(list->elems, list->elems + list->cnt);
}

Result<GroupOffsets> offsets_in(const Client& client, const std::string& action, Entries entries) {
  GroupOffsets out;
  for (const auto& entry : entries) {
    ONCELOG_TRY(client.check(action, entry.err));
    if (entry.offset < 0) continue;
    GroupOffset& committed = out[{entry.topic, entry.partition}];
    committed.offset = entry.offset;
    if (entry.metadata != nullptr)
      committed.metadata.assign(static_cast<const char*>(entry.metadata), entry.metadata_size);
  }
  return out;
}

/// The entries live as long as `request`.
Result<Entries> await_entries(AdminRequest& request,
                              const rd_kafka_group_result_t** (*groups_of)(const rd_kafka_event_t*,
                                                                           std::size_t*)) {
  ONCELOG_TRY_ASSIGN(const auto* const result, request.await(groups_of));
  if (const rd_kafka_error_t* const error = rd().rd_kafka_group_result_error(result))
    ONCELOG_TRY(request.check(rd().rd_kafka_error_code(error), rd().rd_kafka_error_string(error)));
  return entries_of(rd().rd_kafka_group_result_partitions(result));
}

/// Returns the broker's first error for a partition.
Result<rd_kafka_resp_err_t> send_commit(const Client& client, AdminRequest& request,
                                        const std::string& group, const GroupOffsets& offsets) {
  auto* commit =
      rd().rd_kafka_AlterConsumerGroupOffsets_new(group.c_str(), partition_list_of(offsets).get());
  rd().rd_kafka_AlterConsumerGroupOffsets(client.get(), &commit, 1, request.options(),
                                          request.queue());
  rd().rd_kafka_AlterConsumerGroupOffsets_destroy(commit);
  ONCELOG_TRY_ASSIGN(const Entries entries,
                     await_entries(request, rd().rd_kafka_AlterConsumerGroupOffsets_result_groups));
  for (const auto& entry : entries) {
    if (entry.err != RD_KAFKA_RESP_ERR_NO_ERROR) return entry.err;
  }
  return RD_KAFKA_RESP_ERR_NO_ERROR;
}

std::string commit_action(const std::string& group) {
  return text("set the offsets of group \"{}\"", group);
}

Status set_offsets(const Client& client, int timeout_ms, const std::string& group,
                   const GroupOffsets& offsets) {
  AdminRequest request(client, commit_action(group), timeout_ms);
  ONCELOG_TRY_ASSIGN(const auto code, send_commit(client, request, group, offsets));
  if (code == RD_KAFKA_RESP_ERR_UNKNOWN_MEMBER_ID ||
      code == RD_KAFKA_RESP_ERR_REBALANCE_IN_PROGRESS) {
    return make_error(ErrorCode::kPolicyViolation, active_group_text(group));
  }
  return request.check(code, nullptr);
}

Status verify_offsets(const Client& client, int timeout_ms, const std::string& group,
                      const GroupOffsets& expected) {
  const std::string action = text("verify the offsets of group \"{}\"", group);
  AdminRequest request(client, action, timeout_ms);
  auto* fetch =
      rd().rd_kafka_ListConsumerGroupOffsets_new(group.c_str(), partition_list_of(expected).get());
  rd().rd_kafka_ListConsumerGroupOffsets(client.get(), &fetch, 1, request.options(),
                                         request.queue());
  rd().rd_kafka_ListConsumerGroupOffsets_destroy(fetch);
  ONCELOG_TRY_ASSIGN(const Entries entries,
                     await_entries(request, rd().rd_kafka_ListConsumerGroupOffsets_result_groups));
  ONCELOG_TRY_ASSIGN(const GroupOffsets found, offsets_in(client, action, entries));
  for (const auto& [name, committed] : expected) {
    const auto stored = found.find(name);
    if (stored != found.end() && stored->second == committed) continue;
    return make_error(ErrorCode::kBusy,
                      text("cannot {}: the target does not return offset {} of {} and its metadata",
                           action, committed.offset, to_string(name)));
  }
  return {};
}

}  // namespace

PartitionList partition_list_of(const GroupOffsets& offsets) {
  PartitionList list(rd().rd_kafka_topic_partition_list_new(static_cast<int>(offsets.size())),
                     rd().rd_kafka_topic_partition_list_destroy);
  for (const auto& [name, committed] : offsets) {
    auto* const entry =
        rd().rd_kafka_topic_partition_list_add(list.get(), name.topic.c_str(), name.partition);
    entry->offset = committed.offset;
    if (committed.metadata.empty()) continue;
    entry->metadata_size = committed.metadata.size();
    entry->metadata =
        rd().rd_kafka_mem_malloc(nullptr, entry->metadata_size);  // freed with the list
    std::memcpy(entry->metadata, committed.metadata.data(), entry->metadata_size);
  }
  return list;
}

std::int64_t stored_offset_bytes(const std::string& group, const GroupOffsets::value_type& offset) {
  constexpr std::int64_t kHeaderAndFixedFields = 150;
  return kHeaderAndFixedFields + std::ssize(group) + std::ssize(offset.first.topic) +
         std::ssize(offset.second.metadata);
}

std::string active_group_text(const std::string& group) {
  return text(
      "group \"{}\" has active members in the target cluster; stop them and run the command again",
      group);
}

Result<const Client*> TargetGroups::connected_client() {
  if (client_) return &*client_;
  // librdkafka 2.0 crashes on a coordinator error in the admin API unless the client has a group.
  ONCELOG_TRY_ASSIGN(
      Client client,
      Client::open(RD_KAFKA_CONSUMER, connection_,
                   {{"group.id", own_group_},
                    {"enable.auto.commit", "false"},
                    {"isolation.level", stable_ ? "read_committed" : "read_uncommitted"}}));
  ONCELOG_TRY(client.layout());
  return &client_.emplace(std::move(client));
}

// The admin API neither forgets a coordinator that has moved, nor keeps looking for one that is
// unavailable. A request is therefore repeated early, with a new client.
Status TargetGroups::retry(const Request& request) {
  int timeout_ms = std::min(connection_.timeout_ms, 5000);
  return retry_while_busy(connection_.timeout_ms, [&]() -> Status {
    ONCELOG_TRY_ASSIGN(const Client* const client, connected_client());
    Status status = request(*client, timeout_ms);
    if (!status.ok() && status.error().code == ErrorCode::kBusy) client_.reset();
    timeout_ms = std::min(connection_.timeout_ms, 2 * timeout_ms);
    return status;
  });
}

Result<GroupOffsets> TargetGroups::fetch_progress(const GroupOffsets& wanted) {
  ONCELOG_TRY_ASSIGN(const Client* const client, connected_client());
  const std::string action = text("read the offsets of group \"{}\"", own_group_);
  const PartitionList list = partition_list_of(wanted);
  ONCELOG_TRY(retry_while_busy(connection_.timeout_ms, [&] {
    return client->check(action,
                         rd().rd_kafka_committed(client->get(), list.get(), client->timeout_ms()));
  }));
  for (auto& entry : std::span(list->elems, list->elems + list->cnt)) {
    if (entry.err == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART && entry.offset < 0)
      entry.err = RD_KAFKA_RESP_ERR_NO_ERROR;
  }
  return offsets_in(*client, action, entries_of(list.get()));
}

Status TargetGroups::commit(const std::string& group, const GroupOffsets& offsets) {
  // Far below Kafka's default, in case the real limit could not be read.
  const std::int64_t part_bytes_max = std::min<std::int64_t>(batch_bytes_, 64 << 10);
  GroupOffsets part;
  std::int64_t part_bytes = 0;
  for (const auto& offset : offsets) {
    const std::int64_t bytes = stored_offset_bytes(group, offset);
    if (!part.empty() && part_bytes + bytes > part_bytes_max) {
      ONCELOG_TRY(commit_part(group, std::exchange(part, {})));
      part_bytes = 0;
    }
    part.insert(offset);
    part_bytes += bytes;
  }
  return part.empty() ? Status{} : commit_part(group, part);
}

Status TargetGroups::commit_part(const std::string& group, const GroupOffsets& offsets) {
  // librdkafka cannot read metadata past a NUL byte, so the rest is added after the verification.
  GroupOffsets readable = offsets;
  for (auto& offset : readable) {
    std::string& metadata = offset.second.metadata;
    metadata.resize(std::min(metadata.size(), metadata.find('\0')));
  }
  return retry([&](const Client& client, int timeout_ms) -> Status {
    ONCELOG_TRY(set_offsets(client, timeout_ms, group, readable));
    ONCELOG_TRY(verify_offsets(client, timeout_ms, group, readable));
    return readable == offsets ? Status{} : set_offsets(client, timeout_ms, group, offsets);
  });
}

Status TargetGroups::probe_commit(const std::string& group, const std::string& topic) {
  // The broker checks permissions before it finds that the partition does not exist.
  const GroupOffsets nowhere{{{topic, INT32_MAX}, {}}};
  return retry([&](const Client& client, int timeout_ms) -> Status {
    AdminRequest request(client, text("{} for topic {}", commit_action(group), topic), timeout_ms);
    ONCELOG_TRY_ASSIGN(const auto code, send_commit(client, request, group, nowhere));
    const bool is_denied = code == RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED ||
                           code == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED ||
                           code == RD_KAFKA_RESP_ERR_INVALID_GROUP_ID;
    return is_denied ? request.check(code, nullptr) : Status{};
  });
}

Result<bool> TargetGroups::has_members(const std::string& group) {
  bool is_active = false;
  ONCELOG_TRY(retry([&](const Client& client, int timeout_ms) -> Status {
    AdminRequest request(client, text("describe group \"{}\"", group), timeout_ms);
    const char* id = group.c_str();
    rd().rd_kafka_DescribeConsumerGroups(client.get(), &id, 1, request.options(), request.queue());
    const auto description = request.await(rd().rd_kafka_DescribeConsumerGroups_result_groups);
    if (!description.ok())
      return description.error().code == ErrorCode::kBusy ? description.status() : Status{};
    is_active = rd().rd_kafka_ConsumerGroupDescription_member_count(*description) > 0;
    return {};
  }));
  return is_active;
}

}  // namespace oncelog::tools::migrate
