// Tracks the keys of Kafka's newer group types, and orders their tombstones.
#include "txn/offsets/other_group_keys.h"

#include <algorithm>
#include <array>

#include "txn/records/offset_records.h"

namespace oncelog {

namespace {

/// Record types: current assignments, target assignments, the target's epoch, members, and then the
/// records of the whole group. First for consumer groups, then for streams groups.
constexpr auto kTombstoneOrder =
    std::to_array<std::int16_t>({8, 7, 6, 5, 16, 4, 3, 22, 21, 20, 19, 17, 23});

std::string key_of_group(std::int16_t type, const std::string& group) {
  std::string key = encode_offset_log_key({.version = OffsetLogKey::kGroupVersion, .group = group});
  key[1] = static_cast<char>(type);
  return key;
}

}  // namespace

void OtherGroupKeys::apply(std::span<const std::byte> key, bool exists) {
  MessageReader in(key, MessageForm::kPlain);
  const auto type = in.integer<std::int16_t>();
  if (std::ranges::count(kTombstoneOrder, type) == 0) return;
  const std::string group = in.string();
  const std::string stored(reinterpret_cast<const char*>(key.data()), key.size());
  Keys& keys = groups_[group];
  if (exists) {
    keys.by_type[type].insert(stored);
    keys.is_followed_by_classic = false;
    return;
  }
  keys.by_type[type].erase(stored);
  if (keys.by_type[type].empty()) keys.by_type.erase(type);
  if (keys.by_type.empty()) groups_.erase(group);
}

void OtherGroupKeys::on_classic(const std::string& group) {
  const auto found = groups_.find(group);
  if (found != groups_.end()) found->second.is_followed_by_classic = true;
}

std::vector<std::string> OtherGroupKeys::tombstones_of(const std::string& group) const {
  std::vector<std::string> out;
  const auto found = groups_.find(group);
  if (found == groups_.end()) return out;
  auto by_type = found->second.by_type;
  // Kafka expects the tombstone of the target's epoch before that of the group, even without a
  // record.
  if (by_type.contains(3)) by_type[6].insert(key_of_group(6, group));
  if (by_type.contains(17)) by_type[20].insert(key_of_group(20, group));
  // These tombstones must not be applied to a classic group.
  if (found->second.is_followed_by_classic)
    out.push_back(key_of_group(OffsetLogKey::kGroupVersion, group));
  for (const std::int16_t type : kTombstoneOrder) {
    for (const std::string& key : by_type[type])
      out.push_back(key);
  }
  return out;
}

}  // namespace oncelog
