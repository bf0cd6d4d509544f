// Committed offsets as one log tells them: its batches go in, in their order.
//
// INVARIANTS
//   The offset of a key is that of its last record, among those that are in no transaction or in a
//   committed one. So compaction, which keeps that record, changes nothing.
// THREADS  one at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/offset_store.h"
#include "oncelog/record_batch.h"
#include "oncelog/result.h"

#include "txn/records/offset_records.h"

namespace oncelog {

class OffsetTable {
 public:
  /// What is known of one partition of a group.
  struct Place {
    std::optional<OffsetLogValue> committed;  ///< nothing: taken away, or pending only
    Offset record = kNoOffset;                ///< of what `committed` says
    std::size_t pending = 0;                  ///< records of open transactions
  };
  using Places = std::map<TopicPartition, Place>;

  /// kInvalidRecord, kUnsupportedFormat: a record cannot be understood. The table is then of no
  /// use.
  Status apply(const RecordBatchView& batch);

  /// Null when nothing is known of the group.
  const Places* find(const std::string& group) const;
  const std::map<std::string, Places>& groups() const { return groups_; }
  /// The last record of each group itself, undecoded (txn/records/group_records.h).
  const std::map<std::string, std::string>& group_records() const { return group_records_; }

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
  void settle(const Pending& pending, bool committed);
  static void set(Place& place, Offset record, std::optional<OffsetLogValue> value);
  void erase_if_empty(const std::string& group, const TopicPartition& partition);

  std::map<std::string, Places> groups_;
  std::map<std::string, std::string> group_records_;
  std::map<ProducerId, std::vector<Pending>> open_;  // by transaction, in the log's order
};

}  // namespace oncelog
