// Builds the batches of the metadata log and of snapshots.
#include "tools/torture/cluster/controller/model_log.h"

#include <span>
#include <string>
#include <utility>

#include "oncelog/control_record.h"
#include "oncelog/record_batch.h"
#include "oncelog/sim.h"

#include "storage/base/crc32c.h"
#include "storage/base/endian.h"

namespace oncelog::tools::broker::simulation {
namespace {

std::vector<std::byte> finished_bytes(RecordBatchBuilder builder) {
  const Buffer batch = std::move(builder).finish();
  return {batch.bytes().begin(), batch.bytes().end()};
}

std::vector<std::byte> metadata_batch(Offset offset, LeaderEpoch epoch,
                                      const std::vector<RecordValue>& records) {
  RecordBatchBuilder builder({.base_offset = offset, .leader_epoch = epoch});
  for (const RecordValue& record : records)
    builder.add({.timestamp_ms = SimClock::kStartMs, .value = record});
  return finished_bytes(std::move(builder));
}

std::vector<std::byte> raft_control_batch(Offset offset, LeaderEpoch epoch, ControlType type,
                                          const std::string& value) {
  constexpr std::size_t kCrcAt = 17;
  constexpr std::size_t kAttributesAt = 21;
  constexpr std::int16_t kControlAttribute = 0x20;
  const std::string key{'\0', '\0', '\0', static_cast<char>(type)};
  RecordBatchBuilder builder({.base_offset = offset, .leader_epoch = epoch});
  builder.add({.timestamp_ms = SimClock::kStartMs, .key = key, .value = value});
  std::vector<std::byte> batch = finished_bytes(std::move(builder));
  const std::span<std::byte> bytes(batch);
  store_be(bytes, kAttributesAt, kControlAttribute);
  store_be(bytes, kCrcAt, crc32c(bytes.subspan(kAttributesAt)));
  return batch;
}

}  // namespace

void ModelLog::append(const std::vector<RecordValue>& records) {
  const Offset base = std::exchange(end_, end_ + std::ssize(records));
  batches_.emplace(end_, metadata_batch(base, epoch_, records));
}

void ModelLog::begin_epoch(NodeId leader) {
  // Version 0, the leader, two empty lists of voters and no tags.
  const std::string change{0, 0, 0, 0, 0, static_cast<char>(leader), 1, 1, 0};
  const Offset base = end_++;
  batches_.emplace(end_, raft_control_batch(base, ++epoch_, ControlType::kLeaderChange, change));
}

void ModelLog::compact(const std::vector<RecordValue>& records) {
  const std::string header(11, '\0');  // version 0, timestamp 0 and no tags
  const std::string footer(3, '\0');
  snapshot_ = {end_, epoch_, {}};
  for (const std::vector<std::byte>& batch :
       {raft_control_batch(0, epoch_, ControlType::kSnapshotHeader, header),
        metadata_batch(1, epoch_, records),
        raft_control_batch(1 + std::ssize(records), epoch_, ControlType::kSnapshotFooter, footer)})
    snapshot_.bytes.insert(snapshot_.bytes.end(), batch.begin(), batch.end());
  batches_.clear();
}

std::vector<std::byte> ModelLog::read(Offset offset, std::size_t bytes_max) const {
  std::vector<std::byte> bytes;
  for (auto next = batches_.upper_bound(offset); next != batches_.end(); ++next) {
    if (!bytes.empty() && bytes.size() + next->second.size() > bytes_max) break;
    bytes.insert(bytes.end(), next->second.begin(), next->second.end());
  }
  return bytes;
}

}  // namespace oncelog::tools::broker::simulation
