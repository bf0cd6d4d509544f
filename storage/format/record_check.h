// Validates the individual records of an append.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "oncelog/record_batch.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

struct RecordCheckRules {
  bool client = true;          ///< timestamps are checked against now
  bool keys_required = false;  ///< compacted log
  TimestampType timestamp_type = TimestampType::kCreateTime;  ///< of the log
  TimestampMs now_ms = 0;
  std::int64_t before_max_ms = 0;
  std::int64_t after_max_ms = 0;
  DecompressLimits limits = {};
};

/// The records of a valid batch. Move-only: `plain` may point into `storage`.
struct CheckedRecords {
  CheckedRecords() = default;
  CheckedRecords(const CheckedRecords&) = delete;
  CheckedRecords& operator=(const CheckedRecords&) = delete;
  CheckedRecords(CheckedRecords&&) = default;
  CheckedRecords& operator=(CheckedRecords&&) = default;
  ~CheckedRecords() = default;

  std::vector<std::byte> storage;    ///< decompressed bytes, if the batch is compressed
  std::span<const std::byte> plain;  ///< the uncompressed records
  TimestampMs first_timestamp = kNoTimestamp;
  TimestampMs max_timestamp = kNoTimestamp;
};

/// Checks every record in a client's or coordinator's batch: structure, offset deltas 0, 1, 2, ...,
/// count, keys and timestamps. Structural errors take precedence, then kInvalidTimestamp, then
/// kInvalidRecord for null keys.
Result<CheckedRecords> check_leader_records(const RecordBatchView& batch,
                                            const RecordCheckRules& rules);

/// Checks the uncompressed `records` of a stored batch: structure, count, and offset deltas that
/// increase up to at most the header's last offset delta. Compaction may have left gaps. Allocates
/// only for an error. REQUIRES: the header's record count is not negative.
Status check_stored_records(const BatchHeader& header, std::span<const std::byte> records);

/// The records encoded against the first record's timestamp, which becomes the header's base
/// timestamp. `header` still has the base timestamp that `records` were encoded with.
std::vector<std::byte> rebase_timestamps(BatchHeader& header, const CheckedRecords& records);

}  // namespace oncelog
