// One connection to the active controller, which follows failovers.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "tools/broker/controller_client/controller_quorum.h"
#include "tools/broker/requests/peer.h"

namespace oncelog::tools::broker {

/// A controller executes the requests of a connection one at a time, so each purpose (heartbeats,
/// AlterPartition, forwarding) has its own channel.
class ControllerChannel {
 public:
  explicit ControllerChannel(ControllerQuorum& quorum);

  /// One attempt, which first waits until a controller is known, all within `timeout_ms`. Errors
  /// are those of Peer::call; a failover ends a pending call with kIo at once. After an error or
  /// NOT_CONTROLLER, the caller retries after a short delay. `done` never runs inside this call.
  template <class Response, class Request>
  void call(ApiRange api, Request request, std::int64_t timeout_ms, OnResponse<Response> done) {
    send(make_call<Response>(api, std::move(request), timeout_ms, std::move(done)));
  }
  void send(PeerCall call);
  const ControllerQuorum& quorum() const { return quorum_; }

 private:
  struct Pending {
    explicit Pending(Loop& loop) : deadline(loop) {}
    PeerCall call;
    ScopedTimer deadline;
  };

  void controller_changed();
  void reconnect(const Error& error);
  void transmit(std::uint64_t number, PeerCall& call);
  void finish(std::uint64_t number, Result<PeerCall::Body> body);

  ControllerQuorum& quorum_;
  std::unique_ptr<Peer> peer_;  // null until a controller is known
  std::map<std::uint64_t, Pending> pending_;
  std::uint64_t last_number_ = 0;
  Subscription subscription_;
};

}  // namespace oncelog::tools::broker
