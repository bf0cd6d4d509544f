// XXH3 with AVX2 on x86-64. Packaged builds of xxHash use only SSE2, which takes three times the
// instructions. The build adds -mavx2 to this file, so it must not share inline functions with
// others.
#include "storage/base/xxh3_avx2.h"

#include <cstddef>
#include <cstdint>

#include <xxhash.h>

namespace oncelog {

std::uint64_t xxh3_64_avx2(const void* bytes, std::size_t size) noexcept {
  return XXH3_64bits(bytes, size);
}

}  // namespace oncelog
