// One client's requests: begun one after another, answered in their order. Knows no socket.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "tools/broker/broker.h"
#include "tools/broker/protocol/wire.h"
#include "tools/broker/requests/request.h"
#include "tools/broker/server/apis.h"
#include "tools/broker/server/request_memory.h"

namespace oncelog::tools::broker {

class Authenticator;

/// What a session asks of whoever holds the socket.
class Transport {
 public:
  Transport() = default;
  Transport(const Transport&) = delete;
  Transport& operator=(const Transport&) = delete;
  virtual ~Transport() = default;

  /// `answer` is a whole frame.
  virtual void send(Encoded answer) = 0;
  /// The session takes its next request: `is_ready` has become true.
  virtual void ready() = 0;
  virtual void close(const std::string& why) = 0;
};

/// A request begins when the one before it is answered, or earlier when its handler says so
/// (`go_on`). So the batches of one client are committed together; who then asks for something else
/// finds them there.
class Session final : public Caller, public std::enable_shared_from_this<Session> {
 public:
  /// Requests that are begun and not answered.
  static constexpr std::size_t kRequestsMax = 64;

  /// `transport` outlives this, or `end` is called before it goes.
  /// In a cluster, an empty `listener` stands for the inter-broker listener.
  /// `principal` is that of the client's certificate; a SASL listener ignores it.
  Session(Broker& broker, Transport& transport, std::string client_host, std::string listener = {},
          std::string principal = kAnonymous);
  ~Session() override;

  /// Whether the client has logged in once, or its listener does not use SASL.
  bool is_authenticated() const { return !principal_.empty(); }
  /// Whether the next frame is a SASL token, which can be shorter than a request header.
  bool expects_raw_token() const;
  bool is_ready() const {
    return transport_ != nullptr && next_may_begin_ && !held_ && !is_closing_ && has_room();
  }
  /// Every request is answered.
  bool is_idle() const { return requests_.empty() && !held_; }
  /// REQUIRES: is_ready().
  void begin(const Frame& frame);
  /// The connection is gone: nothing is sent any more, and who waits is told.
  void end();

  void go_on(std::uint64_t request) override;
  void when_gone(std::uint64_t request, std::function<void()> gone) override;
  void hang_up(const std::string& why) override;

 private:
  struct Request {
    std::function<void()> gone;
    Encoded answer;
    bool answered = false;
    bool writes = false;
  };
  bool admit(const Frame& frame, std::uint64_t number);
  bool must_wait(const RequestHeader& header) const;
  bool has_room() const { return requests_.size() < kRequestsMax; }
  Request* find(std::uint64_t number);
  void answer(std::uint64_t number, Encoded answer);
  void send_answers();

  Broker& broker_;
  Transport* transport_;  // null: gone
  const std::string client_host_;
  std::string listener_;
  std::string principal_;                         // empty until the client is authenticated
  std::unique_ptr<Authenticator> authenticator_;  // null without SASL
  std::deque<Request> requests_;  // begun and not sent; the first is number `first_`
  std::uint64_t first_ = 0;
  bool next_may_begin_ = true;
  bool is_closing_ = false;  // the connection is closed after the last response
  // A request that waits for earlier Produce requests. No later request begins before it.
  std::optional<Frame> held_;
};

}  // namespace oncelog::tools::broker
