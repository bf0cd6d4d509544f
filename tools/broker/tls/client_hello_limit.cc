// The framing of TLS records and handshake messages.
#include "tools/broker/tls/client_hello_limit.h"

namespace oncelog::tools::broker {

bool ClientHelloLimit::Framing::take(std::byte byte) {
  if (is_in_body() && left > 0) {
    --left;
    return true;
  }
  if (is_in_body()) header_seen = 0;
  if (header_seen == 0) type = byte;
  if (header_seen >= header_bytes - length_bytes)
    left = left << 8 | std::to_integer<std::size_t>(byte);
  ++header_seen;
  return false;
}

bool ClientHelloLimit::allows(std::span<const std::byte> bytes) {
  constexpr std::byte kHandshakeRecord{22};
  constexpr std::byte kClientHello{1};
  for (const std::byte byte : bytes) {
    if (is_past_hello_) break;
    if (!records_.take(byte) || records_.type != kHandshakeRecord) continue;
    messages_.take(byte);
    is_past_hello_ = messages_.type != kClientHello;
    if (!is_past_hello_ && messages_.is_in_body() && messages_.left > kMessageBytesMax)
      return false;
  }
  return true;
}

}  // namespace oncelog::tools::broker
