// A broker with its sockets, inside the test's process.
#pragma once

#include <sys/socket.h>

#include <atomic>
#include <future>
#include <memory>
#include <string_view>
#include <thread>
#include <tuple>
#include <utility>
#include <vector>

#include <gtest/gtest.h>
#include <netinet/in.h>

#include "tools/broker/net/network_threads.h"
#include "tools/broker/server/client.h"
#include "tools/broker/server/server.h"
#include "tools/common/io_files.h"

namespace oncelog::tools::broker {

/// A broker on a thread of its own, in a directory that goes with it.
class ThreadedBroker {
 public:
  explicit ThreadedBroker(const Server::Limits& limits = {}, BrokerOptions options = {})
      : options_(std::move(options)) {
    std::promise<std::int32_t> port;
    std::future<std::int32_t> ready = port.get_future();
    thread_ = std::thread([this, limits, &port] { run(limits, port); });
    port_ = ready.get();
  }
  ThreadedBroker(const ThreadedBroker&) = delete;
  ThreadedBroker& operator=(const ThreadedBroker&) = delete;
  ~ThreadedBroker() {
    if (!thread_.joinable()) return;
    EXPECT_TRUE(stop().ok());
  }

  /// Lets requests end, for so long.
  Status stop(std::int64_t patience_ms = 1000) {
    loop_->post([this, patience_ms] { server_->close(patience_ms, [this] { loop_->stop(); }); });
    thread_.join();
    return closed_;
  }
  Client client() const { return Client::connect("127.0.0.1", port_).value(); }
  std::int32_t port() const { return port_; }
  std::size_t connection_count() const {
    std::promise<std::size_t> count;
    loop_->post([&] { count.set_value(server_->connection_count()); });
    return count.get_future().get();
  }

 private:
  void run(const Server::Limits& limits, std::promise<std::int32_t>& port) {
    Descriptor socket = listen_on("127.0.0.1", 0).value();
    const std::int32_t number = port_of(socket);
    loop_ = EventLoop::make().value();
    const auto threads = NetworkThreads::make(*loop_, 3).value();
    const std::vector<EventLoop*> loops = threads->loops();
    BrokerOptions& options = options_;
    options.network_loops.assign(loops.begin(), loops.end());
    options.data_dirs = {directory_.path()};
    options.port = number;
    options.internal_partitions = 1;
    options.logs_max = 500;
    options.journal_bytes_max = 8 << 20;

    const std::unique_ptr<Broker> broker = Broker::open(*loop_, options).value();

    Server server(*loop_, *broker, std::move(socket), limits);
    server_ = &server;
    EXPECT_TRUE(server.start(loops).ok());
    EXPECT_TRUE(threads->start().ok());
    port.set_value(number);
    loop_->run();
    threads->stop();
    closed_ = broker->close();
  }

  TemporaryDirectory directory_ = TemporaryDirectory::make("oncelog-server").value();
  BrokerOptions options_;
  std::unique_ptr<EventLoop> loop_;
  Server* server_ = nullptr;
  std::int32_t port_ = 0;
  Status closed_;
  std::thread thread_;
};

/// A connection that has sent `bytes` and waits for nothing.
inline Descriptor send_bytes(std::int32_t port, std::string_view bytes) {
  Descriptor socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  // Each from another address of this machine: the ports of one are used up after a few seconds.
  static std::atomic<std::uint32_t> last{INADDR_LOOPBACK};
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK + ++last % 0xffff00);
  std::ignore = ::bind(socket.get(), reinterpret_cast<sockaddr*>(&address), sizeof(address));
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (::connect(socket.get(), reinterpret_cast<sockaddr*>(&address), sizeof(address)) == 0)
    static_cast<void>(::send(socket.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL));
  return socket;
}

}  // namespace oncelog::tools::broker
