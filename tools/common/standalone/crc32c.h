// CRC-32C for the tarball's programs, because Debian has no libisal.a.
#pragma once

#include <cstdint>
#include <span>

namespace oncelog::standalone {

/// Updates the CRC register, without inverting it. Uses SSE 4.2 if the CPU has it.
std::uint32_t update_crc32c(std::uint32_t state, std::span<const unsigned char> bytes);
/// The fallback for other CPUs.
std::uint32_t update_crc32c_by_table(std::uint32_t state, std::span<const unsigned char> bytes);

}  // namespace oncelog::standalone
