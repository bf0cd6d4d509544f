// The context of a request: its client and its connection.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "tools/broker/requests/request_memory.h"

namespace oncelog::tools::broker {

class FetchSession;
class RefusedBatches;

/// The principal of a client that its listener does not authenticate.
inline constexpr const char* kAnonymous = "User:ANONYMOUS";

/// The connection of a request, as handlers see it. THREADS  the handler's loop.
class Caller {
 public:
  Caller() = default;
  Caller(const Caller&) = delete;
  Caller& operator=(const Caller&) = delete;
  virtual ~Caller() = default;

  /// Lets the next request start before `request` has a response. Responses stay in request order.
  virtual void allow_next_request(std::uint64_t request) = 0;
  /// Calls `on_close` if the client closes its side before `request` has a response. The handler
  /// should then respond without waiting: the client may be gone, or may still read.
  virtual void when_closed(std::uint64_t request, std::function<void()> on_close) = 0;
  /// Ends the connection, with a log line that says why.
  virtual void disconnect(const std::string& why) = 0;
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
  Loop* loop = nullptr;  ///< runs the handler: that of the connection for Produce and Fetch
  std::shared_ptr<FetchSession>* fetch_session = nullptr;  ///< of the connection; only on its loop
  RefusedBatches* refused_batches = nullptr;               ///< likewise
  RequestMemory::Charge* charge = nullptr;  ///< owned by `memory`; null if that is not counted
};

/// Sends the response. Call it once, on the loop. The connection may be closed by then.
template <class Response>
using Reply = std::function<void(Response)>;

}  // namespace oncelog::tools::broker
