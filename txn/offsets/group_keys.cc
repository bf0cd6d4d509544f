// Tracks the keys of Kafka's newer group types, and orders their tombstones.
#include "txn/offsets/group_keys.h"

#include <algorithm>
#include <array>

#include "storage/format/message.h"
#include "txn/records/offset_records.h"

namespace oncelog {

namespace {

/// Record types. A classic group comes first, because the other tombstones must not be applied to
/// it. Then for consumer groups and for streams groups: current assignments, target assignments,
/// the target's epoch, members, and the records of the whole group.
constexpr auto kTombstoneOrder =
    std::to_array<std::int16_t>({2, 8, 7, 6, 5, 16, 4, 3, 22, 21, 20, 19, 17, 23});

std::string key_of_group(std::int16_t type, const std::string& group) {
  std::string key = classic_group_key(group);
  key[1] = static_cast<char>(type);
  return key;
}

std::pair<std::int16_t, std::string> type_and_group_of(const std::string& key) {
  MessageReader in(std::as_bytes(std::span(key)), MessageForm::kPlain);
  return {in.integer<std::int16_t>(), in.string()};
}

}  // namespace

std::string classic_group_key(const std::string& group) {
  return encode_offset_log_key({.version = OffsetLogKey::kGroupVersion, .group = group});
}

void GroupKeys::add(const std::string& key, std::uint64_t write) {
  const auto [type, group] = type_and_group_of(key);
  if (std::ranges::count(kTombstoneOrder, type) == 0) return;
  if (type != OffsetLogKey::kGroupVersion || groups_.contains(group))
    groups_[group][type][key] = write;
}

void GroupKeys::remove(const std::string& key, std::uint64_t write) {
  const auto [type, group] = type_and_group_of(key);
  const auto found = groups_.find(group);
  if (found == groups_.end()) return;
  auto& by_type = found->second;
  if (by_type[type][key] <= write) by_type[type].erase(key);
  if (by_type[type].empty()) by_type.erase(type);
  if (by_type.size() == by_type.count(OffsetLogKey::kGroupVersion)) groups_.erase(found);
}

std::vector<std::string> GroupKeys::tombstones_of(const std::string& group) const {
  std::vector<std::string> out;
  const auto found = groups_.find(group);
  if (found == groups_.end()) return out;
  auto by_type = found->second;
  // Kafka expects the tombstone of the target's epoch before that of the group, even without a
  // record.
  if (by_type.contains(3)) by_type[6].emplace(key_of_group(6, group), 0);
  if (by_type.contains(17)) by_type[20].emplace(key_of_group(20, group), 0);
  for (const std::int16_t type : kTombstoneOrder) {
    for (const auto& [key, write] : by_type[type])
      out.push_back(key);
  }
  return out;
}

}  // namespace oncelog
