// Numbered, timestamped records: sending them on a schedule and checking them on arrival.
//
// FORMAT  A value starts with its sequence number and its start time, 8 bytes each in host order.
// Record i goes to partition i modulo the partition count.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "tools/bench/e2e/endpoint.h"
#include "tools/bench/measure/load.h"

namespace oncelog::tools::bench {

inline constexpr std::int64_t kStreamRecordBytesMin = 16;

/// THREADS  one at a time.
class StreamWriter {
 public:
  /// REQUIRES: `record_bytes` >= kStreamRecordBytesMin.
  StreamWriter(RecordSender& sender, std::int32_t partitions, std::int64_t record_bytes);

  /// Sends the records of an open-loop `load` until it ends or a signal is pending. A group has all
  /// records that are due within `group_ms` of its start, so a slow sender gets larger groups and
  /// the schedule never shifts.
  Status run(Load& load, std::int64_t group_ms);
  /// Sends `count` records at once, with a start time of 0.
  Status send_unmeasured(std::int64_t count);

  std::int64_t sent() const { return sent_; }

 private:
  Status send(std::int64_t start_ns);

  RecordSender& sender_;
  const std::int32_t partitions_;
  const std::int64_t group_records_max_;
  const std::size_t record_bytes_;
  std::vector<char> values_;  // stamped in place, so that no copy adds to a record's latency
  std::int64_t sent_ = 0;
};

/// THREADS  one at a time.
class StreamChecker {
 public:
  explicit StreamChecker(std::int32_t partitions);

  /// Returns the record's start time.
  /// Errors:
  /// - kInvalidRecord: the value is not from a StreamWriter.
  /// - kOffsetsOutOfOrder: a record of that partition was lost, duplicated or reordered.
  Result<std::int64_t> accept(std::string_view value);

  std::int64_t received() const { return received_; }

 private:
  std::vector<std::int64_t> expected_;  // by partition
  std::int64_t received_ = 0;
};

}  // namespace oncelog::tools::bench
