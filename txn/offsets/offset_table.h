// The committed offsets of one offsets log, built by applying its batches in order.
//
// INVARIANTS
//   A key's value is that of its last record that is non-transactional or committed. Compaction
//   keeps that record, so it does not change the table.
//   As in Kafka, a tombstone also cancels the earlier records of open transactions for its key.
// THREADS  one at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "oncelog/offset_store.h"
#include "oncelog/record_batch.h"
#include "oncelog/result.h"

#include "txn/offsets/group_keys.h"
#include "txn/records/offset_records.h"

namespace oncelog {

class OffsetTable {
 public:
  /// The state of one partition of a group.
  struct Entry {
    std::optional<OffsetLogValue> committed;  ///< none if deleted or only pending
    Offset record = kNoOffset;         ///< log offset of the record that set or cleared `committed`
    std::size_t pending = 0;           ///< records of open transactions
    Offset first = kNoOffset;          ///< log offset of the record that created the entry
    bool has_had_fingerprint = false;  ///< in any record, even a pending one
  };
  using Entries = std::map<TopicPartition, Entry>;

  /// Fails with kInvalidRecord or kUnsupportedFormat if a record cannot be decoded. The table must
  /// then be discarded.
  Status apply(const RecordBatchView& batch);

  /// Returns null if the group has no committed or pending offsets.
  const Entries* find(const std::string& group) const;
  const std::map<std::string, Entries>& groups() const { return groups_; }
  /// The groups that have committed or pending offsets for the topic, sorted.
  std::vector<std::string> groups_of(const std::string& topic) const;
  /// The last metadata record of each group, undecoded (txn/records/group_records.h).
  const std::map<std::string, std::string>& group_records() const { return group_records_; }
  /// The ids whose latest group record is not a classic one.
  const std::map<std::string, GroupType>& other_groups() const { return other_groups_; }
  const GroupKeys& group_keys() const { return group_keys_; }
  std::vector<ConsumerGroupRecords> consumer_groups() const;

 private:
  struct Pending {
    std::string group;
    TopicPartition partition;
    Offset record = kNoOffset;
    std::optional<OffsetLogValue> value;
  };
  Status apply_record(const BatchHeader& header, const RecordView& record);
  Status apply_control(const BatchHeader& header, const RecordView& record);
  void apply_group(const std::string& group, const OptionalBytes& value);
  void apply_other_group(std::span<const std::byte> key, const OptionalBytes& value);
  void resolve(const Pending& pending, bool committed);
  static void set(Entry& entry, Offset record, std::optional<OffsetLogValue> value);
  Entry* find_entry(const std::string& group, const TopicPartition& partition);
  void erase(const std::string& group, const TopicPartition& partition);

  std::map<std::string, Entries> groups_;
  std::map<std::string, std::set<std::string>> groups_by_topic_;
  std::map<std::string, std::string> group_records_;
  std::map<std::string, GroupType> other_groups_;
  GroupKeys group_keys_;
  // The values of KIP-848 records, by group, type and name.
  std::map<std::string, std::map<std::pair<GroupRecordType, std::string>, std::string>>
      consumer_records_;
  std::map<ProducerId, std::vector<Pending>> open_;  // open transactions; records in log order
};

GroupOffset to_group_offset(const TopicPartition& partition, const OffsetTable::Entry& entry);

}  // namespace oncelog
