// A network whose requests a test answers one by one, and a fixture with three controllers on it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <list>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/groups/manual_loop.h"
#include "tools/broker/controller_client/controller_quorum.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/requests/peer.h"
#include "tools/broker/server/apis.h"

namespace oncelog::tools::broker {

/// A request that waits for the test's response.
struct SentRequest {
  std::string host;
  RequestHeader header;
  std::vector<std::byte> frame;
  Link::Done done;              ///< does nothing after the first call, or once the link is gone
  std::weak_ptr<void> is_open;  ///< expired in the same cases

  WireFormat format() const { return {header.version, header.api != kApiVersionsKey}; }

  template <class Request>
  Request read() {
    Wire wire(std::span<std::byte>(frame).subspan(kLengthBytes), {});
    describe(wire, header);
    wire.become(format());
    wire.tags();
    Request request;
    describe(wire, request);
    EXPECT_TRUE(wire.ok() && wire.rest().empty());
    return request;
  }
  template <class Response>
  void respond(Response response) {
    Wire wire({});
    std::int32_t length = 0;
    wire.int32(length);
    wire.int32(header.correlation);
    wire.become(format());
    wire.tags();
    describe(wire, response);
    done(std::make_shared<std::vector<std::byte>>(end_frame(std::move(wire).take()).bytes));
  }
  void fail() const { done(make_error(ErrorCode::kIo, "connection lost")); }
};

/// Answers ApiVersions by itself. All other requests must have flexible versions.
class ScriptedNetwork final : public Network {
 public:
  explicit ScriptedNetwork(ManualLoop& loop) : loop_(loop) {}

  std::unique_ptr<Link> link(Endpoint endpoint) override {
    return std::make_unique<ScriptedLink>(*this, std::move(endpoint.host));
  }

  bool has(const ApiRange& api) { return find(api) != sent_.end(); }
  /// Lets time pass until there is a request of `api`, and removes it.
  SentRequest next(const ApiRange& api) {
    for (int ms = 0; !has(api); ++ms) {
      if (ms > 60'000) throw std::runtime_error("no request with key " + std::to_string(api.key));
      loop_.advance(ms == 0 ? 0 : 1);
    }
    const auto found = find(api);
    SentRequest request = std::move(*found);
    sent_.erase(found);
    return request;
  }

  std::vector<ApiVersionsResponse::Api> versions{{1, 4, 18}, {18, 0, 4}, {19, 2, 7}, {58, 0, 0},
                                                 {59, 0, 1}, {60, 0, 2}, {62, 0, 4}, {63, 0, 2},
                                                 {67, 0, 0}, {73, 0, 0}};
  int negotiations = 0;

 private:
  class ScriptedLink final : public Link {
   public:
    ScriptedLink(ScriptedNetwork& network, std::string host)
        : network_(network), host_(std::move(host)) {}

    void exchange(Encoded request, std::int64_t timeout_ms, Done done) override {
      const auto slot = pending_.insert(pending_.end(), std::make_shared<Done>(std::move(done)));
      const std::weak_ptr<Done> weak = *slot;
      const Done once = [this, slot, weak](Result<ResponseFrame> response) {
        const std::shared_ptr<Done> held = weak.lock();
        if (held == nullptr) return;
        pending_.erase(slot);
        (*held)(std::move(response));
      };
      network_.loop_.after(timeout_ms, [once] { once(make_error(ErrorCode::kIo, "timed out")); });
      network_.receive({host_, {}, std::move(request.bytes), once, weak});
    }

   private:
    ScriptedNetwork& network_;
    const std::string host_;
    std::list<std::shared_ptr<Done>> pending_;
  };

  void receive(SentRequest request) {
    Wire wire(std::span(request.frame).subspan(kLengthBytes), {});
    describe(wire, request.header);
    if (request.header.api != kApiVersionsKey) return sent_.push_back(std::move(request));
    ++negotiations;
    loop_.post([this, request]() mutable {
      request.respond(ApiVersionsResponse{KafkaError::kNone, versions});
    });
  }
  std::list<SentRequest>::iterator find(const ApiRange& api) {
    return std::ranges::find_if(sent_, [&api](const SentRequest& request) {
      return request.header.api == api.key && !request.is_open.expired();
    });
  }

  ManualLoop& loop_;
  std::list<SentRequest> sent_;
};

/// Broker 7 of cluster "cluster", whose controllers 1 to 3 run on the hosts "a" to "c".
struct ScriptedControllers : testing::Test {
  std::vector<std::string> events;
  CapturedEventLog captured{[this](const std::string& line) { events.push_back(line); }};
  ManualLoop loop;
  ScriptedNetwork network{loop};
  ControllerQuorum quorum{
      loop, network, {"cluster", 7, parse_quorum_voters("1@a:1,2@b:1,3@c:1").value()}};
};

inline testing::AssertionResult mentions(const Error& error, const std::string& part) {
  if (error.message.contains(part)) return testing::AssertionSuccess();
  return testing::AssertionFailure() << error.message;
}

}  // namespace oncelog::tools::broker
