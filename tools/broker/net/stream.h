// A connected, non-blocking socket. tls/tls_stream.h adds encryption.
#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "oncelog/result.h"

#include "tools/broker/net/descriptor.h"

namespace oncelog::tools::broker {

/// Whether the length of a frame is really the start of a TLS alert or handshake record.
constexpr bool looks_like_tls(std::size_t length) {
  return length >> 16 == 0x1503 || length >> 16 == 0x1603;
}

/// Made for edge-triggered events: pass each one to `notify`, and wait for the next one only after
/// `is_readable` has become false.
///
/// Every error is final. It is kIo if the connection was closed or lost, and kPolicyViolation if
/// TLS failed for a reason that an operator needs to know.
///
/// THREADS  one.
class Stream {
 public:
  /// The most that an encrypted stream takes in one `write`, and so holds for a slow peer.
  static constexpr std::size_t kPieceBytes = 64 << 10;

  explicit Stream(Descriptor socket) : socket_(std::move(socket)) {}
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;
  virtual ~Stream() = default;

  int descriptor() const { return socket_.get(); }
  void notify(std::uint32_t epoll_events);
  /// The peer sends nothing beyond the bytes that have arrived.
  bool has_hung_up() const { return has_hung_up_; }

  /// If so, bytes must not be sent to the descriptor directly.
  virtual bool is_encrypted() const { return false; }
  /// Continues the handshake. Reading and writing require that it has returned true.
  virtual Result<bool> establish() { return true; }
  /// The subject of the peer's verified certificate, in the form of RFC 2253.
  virtual std::optional<std::string> peer_subject() const { return std::nullopt; }
  /// Allows a large read buffer. For peers that are authenticated.
  virtual void read_ahead() {}

  /// Whether `read` may have bytes or an error.
  virtual bool is_readable() const { return is_readable_; }
  /// Returns the number of bytes, which may be 0. Makes at most one system call.
  virtual Result<std::size_t> read(std::span<std::byte> room);
  /// Whether the peer has closed its side and all its bytes were read.
  virtual bool is_exhausted();

  /// Returns the number of bytes taken, which is 0 if the socket is full. `has_more` says that
  /// another write follows at once.
  virtual Result<std::size_t> write(std::span<const std::byte> bytes, bool has_more);
  /// The same for up to IOV_MAX pieces. REQUIRES: !is_encrypted().
  Result<std::size_t> write_pieces(std::span<iovec> pieces, bool has_more) const;
  /// Returns whether the socket has all the bytes that `write` took.
  virtual Result<bool> flush() { return true; }

 private:
  const Descriptor socket_;
  bool is_readable_ = false;
  bool has_hung_up_ = false;
};

}  // namespace oncelog::tools::broker
