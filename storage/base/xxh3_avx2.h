// XXH3-64 for CPUs with AVX2. Only xxh3.cc calls it.
#pragma once

#include <cstddef>
#include <cstdint>

namespace oncelog {

std::uint64_t xxh3_64_avx2(const void* bytes, std::size_t size) noexcept;

}  // namespace oncelog
