// The progress of one partition, stored in the target cluster as an offset of the migration's
// group.
//
// Offsets commit atomically with a transaction's records, and Kafka deletes them with their topic.
//
// FORMAT  the offset is `target_end`. Its metadata is a JSON object with the other fields.
#pragma once

#include <cstdint>
#include <optional>

#include "tools/cli/migrate/group_offsets.h"
#include "tools/common/properties.h"

namespace oncelog::tools::migrate {

enum class Phase : std::uint8_t {
  kCopying,
  kVerified,  ///< compared, the offset map written and group offsets set
  kDone,      ///< the topic's configuration is restored too
};

struct PartitionProgress {
  Phase phase = Phase::kCopying;
  std::int64_t fingerprint = 0;  ///< of the source log
  std::int64_t records = 0;      ///< copied so far
  Offset source_end = 0;         ///< after the last copied record
  Offset target_end = 0;
  /// Of the source's group offsets for this partition, once they are set; 0 before that.
  std::int64_t groups_fingerprint = 0;
  /// Without transactions, the target may be ahead of the stored progress.
  bool transactional = false;
  Properties restore;  ///< the topic's overrides before the copy; an empty value: none
};

GroupOffset encode_progress(const PartitionProgress& progress);
/// Nothing if the offset was not committed by a migration.
std::optional<PartitionProgress> decode_progress(const GroupOffset& committed);

}  // namespace oncelog::tools::migrate
