// Selects the records for `Log::read`, `ReadOnlyLog::read` and `PartitionInspector::read`.
//
// STABILITY  stable
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "oncelog/record_batch.h"
#include "oncelog/types.h"

namespace oncelog {

/// `from` and `end` give a range of offsets, `last` narrows that to its last records, and `count`
/// to the first of those. Markers are never visited or counted, nor are aborted records with
/// kReadCommitted. An `end` past the end for `isolation` is lowered to that, and the range is empty
/// unless `end` is above `from`.
///
/// A read returns the offset from which to continue. That follows the last visited record if
/// `count` or the visitor ends the read, and is otherwise the end of the range.
struct RecordReadOptions {
  std::optional<Offset> from = {};  ///< default: the log start offset
  Isolation isolation = Isolation::kReadCommitted;
  std::optional<Offset> end = {};  ///< exclusive; default: the end for `isolation` at the call
  std::optional<std::int64_t> count = {};  ///< visit at most this many records
  std::optional<std::int64_t> last = {};   ///< start at this many records before the end
};

/// Returns whether to continue. The record is valid only during the call.
using RecordVisitor = std::function<bool(const RecordView&)>;

}  // namespace oncelog
