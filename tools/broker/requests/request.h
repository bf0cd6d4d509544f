// What a handler of an API is given beside the request: who asks, and the connection.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace oncelog::tools::broker {

/// The principal of a client that its listener does not authenticate.
inline constexpr const char* kAnonymous = "User:ANONYMOUS";

/// The connection that a request came over, as handlers see it. The network thread's.
class Caller {
 public:
  Caller() = default;
  Caller(const Caller&) = delete;
  Caller& operator=(const Caller&) = delete;
  virtual ~Caller() = default;

  /// Lets the connection's next request begin although `request` has no answer yet. Answers keep
  /// the order of the requests.
  virtual void go_on(std::uint64_t request) = 0;
  /// Runs `gone` when the connection ends before `request` is answered: nobody waits any more.
  virtual void when_gone(std::uint64_t request, std::function<void()> gone) = 0;
  /// Ends the connection, with a log line that says why.
  virtual void hang_up(const std::string& why) = 0;
};

struct RequestContext {
  std::int16_t version = 0;
  std::string client_id;           ///< as the client calls itself; may be empty
  std::string client_host;         ///< its address, without the port
  std::shared_ptr<void> memory;    ///< holds the bytes that a request's RecordSets borrow
  std::shared_ptr<Caller> caller;  ///< never null
  std::uint64_t number = 0;        ///< of the request, within its connection
  /// The name of the listener that received the request. Empty on a single node without
  /// `listeners`.
  std::string listener = {};
  std::string principal = kAnonymous;  ///< authenticated by SASL or by a client certificate
};

/// Takes the answer, once; on the network thread. The connection may be gone by then.
template <class Response>
using Reply = std::function<void(Response)>;

}  // namespace oncelog::tools::broker
