// Prepares the allocator for responses with copied records.
#include "tools/broker/requests/copied_records.h"

#include "tools/common/allocator.h"

namespace oncelog::tools::broker {

/// A response needs memory for its records and for a growing frame. Faulting those pages in again
/// costs several times as much as the copy.
void keep_memory_between_responses() {
  keep_freed_memory(4 * CopiedRecords::kResponseBytesMax);
}

}  // namespace oncelog::tools::broker
