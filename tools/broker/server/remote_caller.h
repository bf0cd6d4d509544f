// The connection of a request, for a handler on the main loop.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "tools/broker/net/loop.h"
#include "tools/broker/requests/request.h"

namespace oncelog::tools::broker {

/// Passes the calls for one request to the connection's loop. THREADS  the main loop's.
class RemoteCaller final : public Caller {
 public:
  RemoteCaller(Loop& loop, std::weak_ptr<Caller> session)
      : loop_(loop), session_(std::move(session)) {}

  void allow_next_request(std::uint64_t request) override {
    loop_.post([weak = session_, request] {
      if (const auto session = weak.lock()) session->allow_next_request(request);
    });
  }
  void when_closed(std::uint64_t /*request*/, std::function<void()> on_close) override {
    if (!has_ended_) on_close_ = std::move(on_close);
  }
  void disconnect(const std::string& why) override {
    loop_.post([weak = session_, why] {
      if (const auto session = weak.lock()) session->disconnect(why);
    });
  }

  /// The request has its response, or the connection has closed.
  void end(bool is_closed) {
    has_ended_ = true;
    const std::function<void()> on_close = std::exchange(on_close_, nullptr);
    if (is_closed && on_close) on_close();
  }

 private:
  Loop& loop_;
  const std::weak_ptr<Caller> session_;
  std::function<void()> on_close_;
  bool has_ended_ = false;
};

}  // namespace oncelog::tools::broker
