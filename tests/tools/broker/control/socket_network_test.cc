// Links on real sockets, against an echo server that the test runs on the loopback interface.
#include "tools/broker/net/socket_network.h"

#include <sys/socket.h>

#include <array>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>

#include "tools/broker/net/address_book.h"
#include "tools/broker/server/apis.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int64_t kPatientMs = 600'000;
constexpr std::size_t kLimit = 8 << 20;

class SocketLinks : public testing::Test {
 protected:
  /// The port is reserved, but refuses connections until `listen`.
  void SetUp() override {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(address);
    ASSERT_EQ(::bind(listener_.get(), reinterpret_cast<sockaddr*>(&address), size), 0);
    ASSERT_EQ(::getsockname(listener_.get(), reinterpret_cast<sockaddr*>(&address), &size), 0);
    port_ = ntohs(address.sin_port);
    link_ = network_.link({"127.0.0.1", port_});
  }
  void TearDown() override {
    link_ = nullptr;
    ::shutdown(listener_.get(), SHUT_RDWR);
    if (server_.joinable()) server_.join();
  }

  void listen() const { ASSERT_EQ(::listen(listener_.get(), 8), 0); }
  /// Serves one connection after another, and closes each after `bytes_max`.
  void echo(std::size_t bytes_max = SIZE_MAX) {
    listen();
    server_ = std::thread([this, bytes_max] {
      for (Descriptor peer = accept(); peer.is_open(); peer = accept()) {
        std::array<char, 4096> piece{};
        for (std::size_t left = bytes_max; left > 0;) {
          const ssize_t count = ::recv(peer.get(), piece.data(), std::min(left, piece.size()), 0);
          if (count <= 0) break;
          ::send(peer.get(), piece.data(), static_cast<std::size_t>(count), MSG_NOSIGNAL);
          left -= static_cast<std::size_t>(count);
        }
        peer = Descriptor();
      }
    });
  }

  /// Records "echoed SIZE", or the message of the error.
  void send(std::size_t size, std::int64_t timeout_ms = kPatientMs) {
    Encoded request;
    for (std::size_t i = 0; i < kLengthBytes + size; ++i)
      request.bytes.push_back(static_cast<std::byte>(i % 251));
    request = end_frame(std::move(request));
    ++pending_;
    link_->exchange(request, timeout_ms, [this, request, size](const Result<ResponseFrame>& frame) {
      EXPECT_TRUE(!frame.ok() || **frame == request.bytes);
      outcomes_.push_back(frame.ok() ? "echoed " + std::to_string(size) : frame.error().message);
      if (--pending_ == 0) std::exchange(then_, [this] { loop_->stop(); })();
    });
  }

  using Outcomes = std::vector<std::string>;
  const std::unique_ptr<EventLoop> loop_ = EventLoop::make().value();
  SocketNetwork network_{*loop_, kLimit};
  std::unique_ptr<Link> link_;
  std::int32_t port_ = 0;
  Outcomes outcomes_;
  /// Runs when no exchange is pending.
  std::function<void()> then_ = [this] { loop_->stop(); };

  Descriptor accept() const {
    return Descriptor(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  }

 private:
  const Descriptor listener_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  std::thread server_;
  int pending_ = 0;
};

TEST_F(SocketLinks, ResolvesANameAndKeepsTheOrderOfLargeAndEmptyFrames) {
  echo();
  link_ = network_.link({"localhost", port_});
  for (const std::size_t size : {kLimit, std::size_t{0}, std::size_t{5}})
    send(size);
  loop_->run();
  EXPECT_EQ(outcomes_, (Outcomes{"echoed 8388608", "echoed 0", "echoed 5"}));
}

TEST_F(SocketLinks, ResetsTheConnectionOfAnAbandonedRequest) {
  listen();
  send(1, 200);
  loop_->run();

  const Descriptor peer = accept();
  pollfd state{peer.get(), POLLRDHUP, 0};
  ASSERT_EQ(::poll(&state, 1, kPatientMs), 1);
  EXPECT_NE(state.revents & POLLERR, 0);
}

TEST_F(SocketLinks, ConnectsAgainAfterARefusal) {
  send(1);
  send(2);
  EXPECT_TRUE(outcomes_.empty());
  then_ = [this] {
    echo();
    send(3);
  };
  loop_->run();
  EXPECT_EQ(outcomes_, (Outcomes{"cannot connect", "cannot connect", "echoed 3"}));
}

TEST_F(SocketLinks, ATruncatedResponseDoesNotReachTheNextConnection) {
  echo(20);
  send(100);
  then_ = [this] { send(3); };
  loop_->run();
  EXPECT_NE(outcomes_.at(0), "echoed 100");
  EXPECT_EQ(outcomes_.at(1), "echoed 3");
}

TEST_F(SocketLinks, RejectsAResponseAboveTheLimit) {
  echo();
  send(kLimit + 1);
  loop_->run();
  EXPECT_TRUE(outcomes_.at(0).starts_with("response length 8388609 is outside 0..8388608"));
}

TEST_F(SocketLinks, OneTimeoutFailsEveryPendingExchange) {
  listen();
  send(1);
  send(2, 10);
  loop_->run();
  ASSERT_EQ(outcomes_.size(), 2U);
  EXPECT_TRUE(outcomes_[0].ends_with("within 10 ms"));
}

TEST_F(SocketLinks, ACallbackMayDestroyItsLink) {
  echo();
  link_->exchange(end_frame({std::vector<std::byte>(kLengthBytes), {}}), kPatientMs,
                  [this](const Result<ResponseFrame>&) {
                    link_ = nullptr;
                    loop_->after(20, [this] { loop_->stop(); });
                  });
  send(1);
  loop_->run();
  EXPECT_TRUE(outcomes_.empty());
}

TEST(AddressBook, KeepsALookupForTheNextLink) {
  const std::unique_ptr<EventLoop> loop = EventLoop::make(1).value();
  AddressBook book(*loop);
  int found = 0;
  const auto count = [&](const Result<SocketAddresses>& addresses) {
    found += addresses.ok() ? 1 : 0;
    loop->stop();
  };
  book.resolve({"localhost", 1}, count);
  book.resolve({"localhost", 1}, count);
  EXPECT_EQ(found, 0);
  loop->run();
  book.resolve({"localhost", 1}, count);
  EXPECT_EQ(found, 3);
}

}  // namespace
}  // namespace oncelog::tools::broker
