// Decodes both batches in step.
#include "storage/format/same_records.h"

#include <algorithm>
#include <optional>

namespace oncelog {
namespace {

bool are_same_bytes(const OptionalBytes& one, const OptionalBytes& other) {
  return one && other ? std::ranges::equal(*one, *other) : one.has_value() == other.has_value();
}

bool is_same_header(const RecordHeaderView& one, const RecordHeaderView& other) {
  return one.key == other.key && are_same_bytes(one.value, other.value);
}

bool is_same_record(const RecordView& one, const RecordView& other) {
  return are_same_bytes(one.key, other.key) && are_same_bytes(one.value, other.value) &&
         std::ranges::equal(one.headers, other.headers, is_same_header);
}

}  // namespace

Result<bool> have_same_records(const RecordBatchView& one, const RecordBatchView& other,
                               const DecompressLimits& limits) {
  ONCELOG_TRY_ASSIGN(RecordReader left_reader, RecordReader::open(one, limits));
  ONCELOG_TRY_ASSIGN(RecordReader right_reader, RecordReader::open(other, limits));
  while (true) {
    ONCELOG_TRY_ASSIGN(const std::optional<RecordView> left, left_reader.next());
    ONCELOG_TRY_ASSIGN(const std::optional<RecordView> right, right_reader.next());
    if (!left || !right) return !left && !right;
    if (!is_same_record(*left, *right)) return false;
  }
}

}  // namespace oncelog
