// Replaces the gzip functions of isa-l. The decoder declines every stream, so oncelog uses zlib.
#include <cstdint>

#include <isa-l/crc.h>
#include <isa-l/igzip_lib.h>
#include <zlib.h>

void isal_inflate_init(inflate_state* /*state*/) {}

int isal_inflate_set_dict(inflate_state* /*state*/, std::uint8_t* /*dict*/,
                          std::uint32_t /*dict_len*/) {
  return ISAL_INVALID_STATE;
}

int isal_inflate(inflate_state* /*state*/) {
  return ISAL_UNSUPPORTED_METHOD;
}

std::uint32_t crc32_gzip_refl(std::uint32_t init_crc, const unsigned char* buf, std::uint64_t len) {
  return static_cast<std::uint32_t>(crc32_z(init_crc, buf, len));
}
