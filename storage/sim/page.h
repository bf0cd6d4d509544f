// The page and sector sizes of the simulated disk.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>

namespace oncelog::sim {

inline constexpr std::int64_t kPageBytes = 4096;
inline constexpr std::int64_t kSectorBytes = 512;

using Page = std::array<std::byte, kPageBytes>;
using PagePtr = std::shared_ptr<const Page>;  // null: an unallocated page of zeros

}  // namespace oncelog::sim
