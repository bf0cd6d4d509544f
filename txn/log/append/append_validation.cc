// Adjusts a log's validation rules to one append, and applies them.
#include "txn/log/append/append_validation.h"

#include <cstddef>
#include <span>

#include "oncelog/log_options.h"

#include "storage/base/endian.h"
#include "storage/format/batch_header.h"
#include "storage/format/legacy_batch.h"
#include "txn/records/internal_records.h"

namespace oncelog {

ValidationRules validation_rules_for(const AppendOp& op, const HotState& log, Clock& clock) {
  const TimestampMs now_ms = clock.wall_ms();
  const MutexLock lock(log.validation_mutex);
  ValidationRules rules = log.validation;
  rules.origin = op.options.origin;
  // The leader may have accepted a batch before segment.bytes was lowered.
  if (rules.origin == AppendOrigin::kReplica) rules.segment_bytes_max = kSegmentBytesMax;
  if (op.limit == BatchLimit::kNone)
    rules.message_bytes_max = rules.segment_bytes_max = kSegmentBytesMax;
  if (!op.checks_timestamps)
    rules.timestamp_before_max_ms = rules.timestamp_after_max_ms = kUnlimited;
  rules.now_ms = now_ms;
  return rules;
}

Status validate_or_defer(AppendOp& op, const ValidationRules& rules) {
  op.needs_validation =
      op.options.validate_in_background && is_costly_to_validate(op.bytes.bytes(), rules);
  return op.needs_validation ? Status() : validate_append(op.bytes, rules, op.input);
}

/// A client's batch has base offset 0, magic 2, and a length that fits. One fault changes only one
/// of them. A message of an older magic may have any offset.
bool has_plain_bytes(const AppendOp& op) {
  using batch_field::kBaseOffset;
  using batch_field::kMagic;
  const std::span<const std::byte> bytes = op.bytes.bytes();
  if (op.options.origin != AppendOrigin::kClient || bytes.empty()) return false;
  if (bytes.size() < kMagic.end()) return true;
  const auto length = load_be<std::int32_t>(bytes, batch_field::kBatchLength.offset);
  const bool fits = length >= kLegacySizeMinV0 &&
                    static_cast<std::size_t>(length) <= bytes.size() - kBatchLogOverheadBytes;
  const bool has_offset_zero = load_be<Offset>(bytes, kBaseOffset.offset) == 0;
  if (fits) return !has_offset_zero && bytes[kMagic.offset] > std::byte{2};
  return !has_offset_zero || bytes[kMagic.offset] != std::byte{2};
}

Error plain_bytes_error(Error error) {
  error.message = "the bytes are not a record batch (" + error.message +
                  "); use append_record to store them as a record's value";
  return error;
}

Status validate_internal(AppendOp& op, const ValidationRules& rules, const TopicPartition& name,
                         std::int32_t partitions) {
  ONCELOG_TRY(validate_append(op.bytes, rules, op.input));
  ONCELOG_TRY_ASSIGN(const RecordBatchView batch, RecordBatchView::parse(op.bytes.bytes()));
  return check_internal_batch(name, batch, partitions);
}

}  // namespace oncelog
