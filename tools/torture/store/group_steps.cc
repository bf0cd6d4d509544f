// Steps that change the offsets and metadata of a consumer group outside transactions.
#include <vector>

#include "oncelog/consumer.h"

#include "storage/format/message.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

void commit_offset(Node& node, std::size_t index, sim::Random& random) {
  GroupOffset offset = submit_group_offset(node, index, kNoTransaction);
  if (random.percent(30)) offset.expire_ms = node.machine.clock().wall_ms() - 1;
  node.known.group_offsets[index].back().acknowledged =
      node.succeeded("OffsetStore::commit", node.session.backend.offsets->commit(kGroup, {offset}));
}

void commit_as_consumer(Node& node, std::size_t log) {
  if (node.session.logs[log] == nullptr) return;
  const auto consumer = Consumer::open(node.session.backend, {name_of_log(log)},
                                       {.group = kGroup, .fail_on_data_loss = false});
  if (!consumer.ok()) return;  // a transaction has pending offsets
  const GroupOffset offset = submit_group_offset(node, log, kNoTransaction);
  if (!(*consumer)->seek(offset.partition, offset.offset).ok()) return;
  node.known.group_offsets[log].back().acknowledged =
      node.succeeded("Consumer::commit", (*consumer)->commit());
}

void remove_offsets(Node& node, sim::Random& random) {
  OffsetStore& offsets = *node.session.backend.offsets;
  for (Register& writes : node.known.group_offsets)
    writes.emplace_back();
  bool removed_all = false;
  const std::uint64_t choice = random.below(4);
  if (choice == 0) {
    removed_all =
        node.succeeded("OffsetStore::remove", offsets.remove(kGroup), {ErrorCode::kNotFound});
  } else if (choice == 1) {
    removed_all = node.succeeded("OffsetStore::remove_topic", offsets.remove_topic("t").status());
  } else if (choice == 2) {
    node.succeeded("OffsetStore::expire", offsets.expire().status());
  } else {
    const auto in_use = [](const std::string&, const std::string&) { return false; };
    node.succeeded("OffsetStore::expire", offsets.expire(in_use).status());
  }
  // After a fault, the log may hold a failed commit that the removal did not see.
  for (Register& writes : node.known.group_offsets)
    writes.back().acknowledged = removed_all && !node.is_disturbed();
}

/// A KIP-848 group whose epoch is also the name of its only member.
ConsumerGroupRecords consumer_group_in(std::int32_t epoch) {
  const std::string version(2, '\0');
  return {kGroup,
          {{GroupRecordType::kGroup, {}, version + MessageWriter::bytes_of(epoch) + '\0'},
           {GroupRecordType::kMemberTarget, std::to_string(epoch), version + '\1' + '\0'}},
          true};
}

/// -1 without a group. 0, which is never written, if the records belong to several writes.
std::int64_t epoch_of_group(const std::vector<GroupMetadata>& classic,
                            const std::vector<ConsumerGroupRecords>& consumer) {
  if (consumer.empty()) return classic.empty() ? -1 : classic.front().generation;
  const std::int32_t epoch = std::stoi('0' + consumer.front().records.back().name);
  return classic.empty() && consumer.front() == consumer_group_in(epoch) ? epoch : 0;
}

void change_metadata(Node& node, sim::Random& random) {
  OffsetStore& offsets = *node.session.backend.offsets;
  RegisterWrite& write = node.known.group_generation.emplace_back();
  if (random.percent(30)) {
    write.acknowledged =
        node.succeeded("OffsetStore::forget_group", offsets.forget_group(kGroup)) &&
        !node.is_disturbed();
    return;
  }
  write.value = ++node.known.last_id;
  if (random.percent(50)) {
    write.acknowledged = node.succeeded(
        "OffsetStore::store_consumer_group",
        offsets.store_consumer_group(consumer_group_in(static_cast<std::int32_t>(write.value))));
    return;
  }
  const GroupMetadata group{kGroup, "consumer", static_cast<std::int32_t>(write.value)};
  write.acknowledged = node.succeeded("OffsetStore::store_group", offsets.store_group(group));
}

}  // namespace

GroupOffset submit_group_offset(Node& node, std::size_t index, TransactionId transaction) {
  const Offset value = ++node.known.last_id;
  node.known.group_offsets[index].push_back({value, transaction});
  return {.partition = name_of_log(index), .offset = value};
}

void change_group(Node& node, sim::Random& random) {
  if (node.session.backend.offsets == nullptr) return;
  const std::uint64_t choice = random.below(8);
  if (choice < 2) return commit_offset(node, random.below(kGroupOffsets), random);
  if (choice < 3) return commit_as_consumer(node, random.below(kGroupOffsets));
  if (choice < 6) return remove_offsets(node, random);
  change_metadata(node, random);
}

void check_group(Node& node) {
  const auto offsets = node.session.backend.offsets->stable_offsets(kGroup);
  const auto groups = node.session.backend.offsets->stored_groups();
  if (!node.succeeded("OffsetStore::stable_offsets", offsets.status()) ||
      !node.succeeded("OffsetStore::stored_groups", groups.status()))
    return;
  Knowledge& known = node.known;
  for (std::size_t index = 0; index < kGroupOffsets; ++index) {
    Offset observed = kNoOffset;
    for (const GroupOffset& offset : *offsets) {
      if (offset.partition == name_of_log(index)) observed = offset.offset;
    }
    node.count_check(Invariant::kAcknowledgedLost);
    node.accept(index, reconcile(known.group_offsets[index], observed, known.outcomes));
  }
  OffsetStore& store = *node.session.backend.offsets;
  const auto consumer = store.consumer_groups(store.log_of(kGroup).value().partition);
  if (!node.succeeded("OffsetStore::consumer_groups", consumer.status())) return;
  const std::int64_t generation = epoch_of_group(*groups, *consumer);
  node.accept(0, reconcile(known.group_generation, generation, known.outcomes));
}

}  // namespace oncelog::torture::store_level
