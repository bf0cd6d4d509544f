// The expiry rule of committed offsets, and the searches of the offset table for keys to remove.
#include "txn/offsets/removal_selection.h"

#include <set>
#include <utility>

namespace oncelog {
namespace {

bool is_expired(const OffsetTable::Entry& entry, TimestampMs now_ms,
                const OffsetStoreOptions& options) {
  if (entry.pending > 0 || !entry.committed) return false;
  const OffsetLogValue& value = *entry.committed;
  if (value.expire_ms != kNoTimestamp) return now_ms >= value.expire_ms;
  // Avoids arithmetic on `commit_ms`, which the writer chose and which could overflow.
  return value.commit_ms <= now_ms - options.retention_ms;
}

/// A job is not a member of its group, so only its input shows that it may return. The partition
/// count distinguishes a deleted input from one that was never in this store.
bool is_needed_by_job(const TopicPartition& partition, const OffsetLogValue& value,
                      const PartitionIsGone& is_gone) {
  if (value.fingerprint.empty()) return false;
  return partition.partition >= value.origin.partition_count || !is_gone(partition);
}

}  // namespace

OffsetLog::Choose offsets_of_group(const std::string& group,
                                   const std::vector<TopicPartition>& partitions) {
  return {[&](const OffsetTable& table) {
    OffsetLog::Keys keys;
    const OffsetTable::Entries* const entries = table.find(group);
    if (entries == nullptr) return keys;
    const std::set<TopicPartition> named(partitions.begin(), partitions.end());
    for (const auto& [partition, entry] : *entries) {
      if (named.empty() || named.contains(partition)) keys.emplace_back(group, partition);
    }
    return keys;
  }};
}

OffsetLog::Choose offsets_of_topic(const std::string& topic) {
  return {[&](const OffsetTable& table) {
    OffsetLog::Keys keys;
    for (const std::string& group : table.groups_of(topic)) {
      const OffsetTable::Entries& entries = table.groups().at(group);
      for (auto it = entries.lower_bound({topic, 0});
           it != entries.end() && it->first.topic == topic; ++it)
        keys.emplace_back(group, it->first);
    }
    return keys;
  }};
}

OffsetLog::Choose expired_offsets(const TopicInUse& in_use, PartitionIsGone is_gone,
                                  TimestampMs now_ms, const OffsetStoreOptions& options) {
  const auto find = [&in_use, is_gone = std::move(is_gone), now_ms,
                     &options](const OffsetTable& table) {
    OffsetLog::Keys keys;
    for (const auto& [group, entries] : table.groups()) {
      for (const auto& [partition, entry] : entries) {
        if (in_use && in_use(group, partition.topic)) continue;
        if (is_expired(entry, now_ms, options) &&
            !is_needed_by_job(partition, *entry.committed, is_gone))
          keys.emplace_back(group, partition);
      }
    }
    return keys;
  };
  return {.keys = find, .spares_committing = true};
}

}  // namespace oncelog
