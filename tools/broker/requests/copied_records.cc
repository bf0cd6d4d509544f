// Prepares the allocator for responses with copied records.
#include "tools/broker/requests/copied_records.h"

#include <cstddef>
#include <new>

namespace oncelog::tools::broker {

/// glibc returns free memory to the kernel above a threshold: twice the largest mapped block that
/// it has freed so far. A response needs more than that, for its records and for a growing frame,
/// so each response would fault its pages in again, which costs several times as much as the copy.
/// Freeing one large block raises the threshold. `mallopt` would also stop it from rising further.
void keep_memory_between_responses() {
  constexpr std::size_t kBlockBytes = 4 * CopiedRecords::kResponseBytesMax;
  void* const volatile block = ::operator new(kBlockBytes);  // volatile, or it is optimized away
  ::operator delete(block);
}

}  // namespace oncelog::tools::broker
