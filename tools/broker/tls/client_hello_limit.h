// Limits the memory that a client can claim with the first bytes of a handshake.
#pragma once

#include <cstddef>
#include <span>

namespace oncelog::tools::broker {

/// OpenSSL allocates the length that a ClientHello claims, up to 128 KiB, and has no setting for
/// it. This follows the records that a client sends, which may split a message anywhere.
class ClientHelloLimit {
 public:
  /// Java's limit for any handshake message.
  static constexpr std::size_t kMessageBytesMax = 32 << 10;

  /// Takes the next bytes from the client. Returns false if a ClientHello is too large.
  bool allows(std::span<const std::byte> bytes);

 private:
  /// A sequence of units, each with a header that starts with a type and ends with a length.
  struct Framing {
    std::size_t header_bytes = 0;
    std::size_t length_bytes = 0;
    std::size_t header_seen = 0;
    std::size_t left = 0;  // of the body
    std::byte type = {};

    /// Returns whether the byte belongs to a body.
    bool take(std::byte byte);
    bool is_in_body() const { return header_seen == header_bytes; }
  };

  Framing records_{5, 2};
  Framing messages_{4, 3};
  bool is_past_hello_ = false;
};

}  // namespace oncelog::tools::broker
