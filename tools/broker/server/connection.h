// A client's socket: requests in, responses out.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "tools/broker/net/descriptor.h"
#include "tools/broker/net/event_loop.h"
#include "tools/broker/net/output.h"
#include "tools/broker/net/scoped_timer.h"
#include "tools/broker/net/stream.h"
#include "tools/broker/server/frame_reader.h"
#include "tools/broker/server/producer_window.h"
#include "tools/broker/server/session.h"

namespace oncelog::tools::broker {

class TlsContext;

/// Reads no further while the session is busy, memory is short, or the client does not take its
/// responses: then the client's sends wait in the kernel. Until the client has completed the TLS
/// handshake and the SASL exchange of its listener, it has one deadline and only small requests.
/// A client that closes its sending side still gets its responses.
///
/// THREADS  its network loop's.
class Connection final : public Transport, public std::enable_shared_from_this<Connection> {
 public:
  struct Limits {
    std::size_t request_bytes_max = std::size_t{100} << 20;
    std::int64_t idle_ms = 600'000;    ///< without a request, or with responses that are not taken
    std::int64_t silence_ms = 30'000;  ///< in the middle of a request, or after a half-close
    /// The same while others wait for the memory that the request holds. It also has to come at
    /// `hurry_bytes_per_ms` from then on.
    std::int64_t hurry_ms = 2'000;
    std::int64_t hurry_bytes_per_ms = 100;
  };
  struct Peer {
    std::string host;
    std::int32_t port = 0;
    std::string listener = {};  ///< the name of the listener to which it connected
    std::shared_ptr<const TlsContext> tls = nullptr;  ///< of that listener; null: plaintext
  };
  struct Callbacks {
    std::function<void()> authenticated;  ///< at most once; inside `start` on a PLAINTEXT listener
    std::function<void()> closed;         ///< once, and not inside another call
  };

  /// `broker` and `memory` outlive this.
  Connection(EventLoop& loop, Broker& broker, Descriptor socket, Peer peer, const Limits& limits,
             RequestMemory& memory);
  ~Connection() override = default;

  Status start(Callbacks callbacks);
  const Peer& peer() const { return peer_; }
  /// Closes the connection if it has been idle for too long.
  void check_time();
  /// Begins no further request.
  void finish() { finishing_ = true; }
  /// Whether the responses to all started requests have been sent.
  bool is_idle() const { return !session_ || (session_->is_idle() && output_.is_empty()); }

  void send(Encoded response) override;
  void ready() override { run(); }
  void close(const std::string& why) override;

 private:
  void on_events(std::uint32_t events);
  void run();
  bool step();
  bool establish();
  void check_authenticated();
  void refuse_length();
  void fail(const Error& error);
  void log_failure(const std::string& why);
  bool receive();
  bool waits_for_window();
  void wait_for_memory();
  void flush();
  void flush_later();
  bool is_exhausted();
  bool is_in_the_way() const;

  EventLoop& loop_;
  Broker& broker_;
  const Peer peer_;
  std::unique_ptr<Stream> stream_;  // null: closed
  const Limits limits_;
  RequestMemory& memory_;
  FrameReader reader_;
  Output output_;
  std::shared_ptr<Session> session_;  // null during the TLS handshake
  Callbacks callbacks_;
  ScopedTimer deadline_;  // for authentication
  ProducerWindow window_;
  ScopedTimer window_deadline_;
  std::int64_t active_ms_;      // of the last transfer
  std::int64_t begun_ms_ = 0;   // when the reader began the incomplete request
  std::size_t turn_bytes_ = 0;  // received in this `run`
  bool is_authenticated_ = false;
  bool running_ = false;  // in `run`
  bool finishing_ = false;
  bool flush_posted_ = false;
  bool waits_for_memory_ = false;
};

}  // namespace oncelog::tools::broker
