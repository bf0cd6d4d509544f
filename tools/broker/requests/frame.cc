// Encodes length prefixes and headers.
#include "tools/broker/requests/frame.h"

#include "storage/base/assert.h"

namespace oncelog::tools::broker {

void describe(Wire& wire, RequestHeader& it) {
  wire.int16(it.api);
  wire.int16(it.version);
  wire.int32(it.correlation);
  wire.nullable_string(it.client_id);
}

Encoded end_frame(Encoded frame) {
  ONCELOG_ASSERT(frame.bytes.size() >= kLengthBytes);
  const std::size_t length = frame.size() - kLengthBytes;
  for (std::size_t i = 0; i < kLengthBytes; ++i)
    frame.bytes[i] = static_cast<std::byte>(length >> (8 * (kLengthBytes - 1 - i)) & 0xff);
  return frame;
}

Wire begin_response(WireFormat format, std::int32_t correlation) {
  Wire wire({format.version, false});
  std::int32_t length = 0;
  wire.int32(length);
  wire.int32(correlation);
  wire.become(format);
  return wire;
}

}  // namespace oncelog::tools::broker
