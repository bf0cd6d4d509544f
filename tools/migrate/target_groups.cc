// Uses one short-lived consumer per group.
#include "tools/migrate/target_groups.h"

#include <cstring>
#include <span>

#include "tools/common/text.h"

namespace oncelog::tools::migrate {
namespace {

Result<Client> open_group_client(const Connection& connection, const std::string& group,
                                 bool stable) {
  return Client::open(RD_KAFKA_CONSUMER, connection,
                      {{"group.id", group},
                       {"enable.auto.commit", "false"},
                       {"isolation.level", stable ? "read_committed" : "read_uncommitted"}});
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

Result<GroupOffsets> fetch_group_offsets(const Connection& connection, const std::string& group,
                                         const GroupOffsets& wanted, bool stable) {
  GroupOffsets out;
  if (wanted.empty()) return out;
  ONCELOG_TRY_ASSIGN(const Client client, open_group_client(connection, group, stable));
  const std::string action = text("read the offsets of group {}", group);
  const PartitionList list = partition_list_of(wanted);
  ONCELOG_TRY(retry_while_busy(connection.timeout_ms, [&] {
    return client.check(action,
                        rd().rd_kafka_committed(client.get(), list.get(), client.timeout_ms()));
  }));
  for (const auto& entry : std::span(list->elems, list->elems + list->cnt)) {
    ONCELOG_TRY(client.check(action, entry.err));
    if (entry.offset < 0) continue;
    GroupOffset& committed = out[{entry.topic, entry.partition}];
    committed.offset = entry.offset;
    if (entry.metadata != nullptr)
      committed.metadata.assign(static_cast<const char*>(entry.metadata), entry.metadata_size);
  }
  return out;
}

Status commit_group_offsets(const Connection& connection, const std::string& group,
                            const GroupOffsets& offsets) {
  ONCELOG_TRY_ASSIGN(const Client client, open_group_client(connection, group, true));
  const std::string action = text("set the offsets of group {}", group);
  return retry_while_busy(connection.timeout_ms, [&]() -> Status {
    const PartitionList list = partition_list_of(offsets);
    const rd_kafka_resp_err_t code = rd().rd_kafka_commit(client.get(), list.get(), 0);
    if (code == RD_KAFKA_RESP_ERR_UNKNOWN_MEMBER_ID ||
        code == RD_KAFKA_RESP_ERR_REBALANCE_IN_PROGRESS) {
      return make_error(ErrorCode::kPolicyViolation,
                        text("group {} has active members in the target cluster; stop them and run "
                             "the command again",
                             group));
    }
    ONCELOG_TRY(client.check(action, code));
    // The commit reports success unless every partition failed.
    ONCELOG_TRY(client.check(
        action, rd().rd_kafka_committed(client.get(), list.get(), client.timeout_ms())));
    for (const auto& entry : std::span(list->elems, list->elems + list->cnt)) {
      if (entry.offset == offsets.at({entry.topic, entry.partition}).offset) continue;
      return make_error(ErrorCode::kBusy, text("cannot {}: the commit for {}-{} was rejected",
                                               action, entry.topic, entry.partition));
    }
    return {};
  });
}

}  // namespace oncelog::tools::migrate
