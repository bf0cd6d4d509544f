// The rule for an offset gap between two segments that a deletion of records may have left.
#pragma once

#include "oncelog/types.h"

namespace oncelog {

/// A crash during a deletion can bring a segment back without the next one, which had the markers
/// of its transactions. So at a gap that ends at or below the log start offset, every rebuild of
/// the producers discards its state and continues from the snapshots.
constexpr bool is_deleted_gap(Offset previous_end, Offset next_base, Offset log_start) {
  return previous_end < next_base && next_base <= log_start;
}

}  // namespace oncelog
