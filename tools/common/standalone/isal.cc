// Replaces the CRC-32C of isa-l.
#include <cstddef>

#include <isa-l/crc.h>

#include "tools/common/standalone/crc32c.h"

// NOLINTNEXTLINE(readability-non-const-parameter): isa-l's declaration.
unsigned int crc32_iscsi(unsigned char* buffer, int len, unsigned int init_crc) {
  return oncelog::standalone::update_crc32c(init_crc, {buffer, static_cast<std::size_t>(len)});
}
