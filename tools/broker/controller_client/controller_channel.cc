// Holding calls until a controller is known, and ending them when it changes.
#include "tools/broker/controller_client/controller_channel.h"

#include "tools/common/text.h"

namespace oncelog::tools::broker {

ControllerChannel::ControllerChannel(ControllerQuorum& quorum)
    : quorum_(quorum), subscription_(quorum.subscribe([this] { controller_changed(); })) {
  reconnect({});
}

void ControllerChannel::send(PeerCall call) {
  const std::uint64_t number = ++last_number_;
  Pending& pending = pending_.try_emplace(number, quorum_.loop()).first->second;
  pending.call = std::move(call);
  pending.deadline.start(pending.call.timeout_ms, [this, number, ms = pending.call.timeout_ms] {
    if (peer_ == nullptr)
      return finish(number, make_error(ErrorCode::kIo, "no active controller is known"));
    reconnect(make_error(ErrorCode::kIo, text("no response within {} ms", ms))
                  .at(format_endpoint(peer_->endpoint())));
  });
  if (peer_ != nullptr) transmit(number, pending.call);
}

void ControllerChannel::controller_changed() {
  const bool is_first = peer_ == nullptr;
  reconnect(make_error(ErrorCode::kIo, "the active controller has changed"));
  if (!is_first) return;
  for (auto& [number, pending] : pending_)
    transmit(number, pending.call);
}

/// Fails the calls that the previous connection had. Each has its own timer, because a callback may
/// destroy this object.
void ControllerChannel::reconnect(const Error& error) {
  if (peer_ != nullptr) {
    for (auto& entry : pending_)
      entry.second.deadline.start(0,
                                  [this, number = entry.first, error] { finish(number, error); });
  }
  if (const std::optional<Endpoint>& active = quorum_.active())
    peer_ = std::make_unique<Peer>(quorum_.loop(), quorum_.network(), *active);
}

void ControllerChannel::transmit(std::uint64_t number, PeerCall& call) {
  peer_->send({call.api, call.timeout_ms, std::move(call.write),
               [this, number](Result<PeerCall::Body> body) { finish(number, std::move(body)); }});
}

void ControllerChannel::finish(std::uint64_t number, Result<PeerCall::Body> body) {
  const auto done = std::move(pending_.at(number).call.done);
  pending_.erase(number);
  done(std::move(body));
}

}  // namespace oncelog::tools::broker
