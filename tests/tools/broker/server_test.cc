// The broker with its sockets, on the real machine.
#include "tools/broker/server/server.h"

#include <sys/socket.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <future>
#include <iostream>
#include <random>
#include <thread>

#include <gtest/gtest.h>
#include <netinet/in.h>

#include "tests/support/waiting.h"
#include "tests/tools/broker/captured_requests.h"
#include "tests/tools/broker/requests.h"
#include "tools/broker/net/network_threads.h"
#include "tools/common/io_files.h"

namespace oncelog::tools::broker {
namespace {

/// A broker on a thread of its own, in a directory that goes with it.
class RunningBroker {
 public:
  explicit RunningBroker(const Server::Limits& limits = {}, BrokerOptions options = {})
      : options_(std::move(options)) {
    std::promise<std::int32_t> port;
    std::future<std::int32_t> ready = port.get_future();
    thread_ = std::thread([this, limits, &port] { run(limits, port); });
    port_ = ready.get();
  }
  RunningBroker(const RunningBroker&) = delete;
  RunningBroker& operator=(const RunningBroker&) = delete;
  ~RunningBroker() {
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

void create(Client& client, const std::string& topic) {
  const CreateTopicsRequest request{{{topic, 1, 1, {}, {}}}, 1000, false};
  ASSERT_TRUE(client.call<CreateTopicsResponse>(kCreateTopics, 4, request).ok());
}

KafkaError produce(Client& client, const std::string& topic, const std::string& value) {
  Buffer batch = batch_of({value});
  const auto answer = client.call<ProduceResponse>(kProduce, 7, produce_to(topic, 0, batch));
  return answer.ok() ? answer->topics.at(0).partitions.at(0).error
                     : KafkaError::kUnknownServerError;
}

std::vector<std::string> fetch(Client& client, const std::string& topic, Offset offset) {
  const auto answer =
      client.call<FetchPartitionsResponse>(kFetch, 11, fetch_from(topic, offset, test::kHangMs));
  return answer.ok() ? values_of(answer->topics.at(0).partitions.at(0))
                     : std::vector<std::string>{to_string(answer.error())};
}

/// A connection that has sent `bytes` and waits for nothing.
Descriptor send_bytes(std::int32_t port, std::string_view bytes) {
  Descriptor socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  // Each from another address of this machine: the ports of one are used up after a few seconds.
  static std::atomic<std::uint32_t> last{INADDR_LOOPBACK};
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK + ++last % 0xffff00);
  static_cast<void>(::bind(socket.get(), reinterpret_cast<sockaddr*>(&address), sizeof(address)));
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (::connect(socket.get(), reinterpret_cast<sockaddr*>(&address), sizeof(address)) == 0)
    static_cast<void>(::send(socket.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL));
  return socket;
}

TEST(Server, GivesBackLargeRecordsToManyClients) {
  const RunningBroker broker;
  Client first = broker.client();
  create(first, "orders");
  std::vector<Client> idle;
  for (int i = 0; i < 100; ++i)
    idle.push_back(broker.client());
  const std::string large(900'000, 'x');
  std::vector<std::thread> threads;
  for (int i = 0; i < 8; ++i) {
    threads.emplace_back([&] {
      Client client = broker.client();
      EXPECT_EQ(produce(client, "orders", large), KafkaError::kNone);
    });
  }
  for (std::thread& thread : threads)
    thread.join();

  for (Offset offset = 0; offset < 8; ++offset)
    EXPECT_EQ(fetch(first, "orders", offset).at(0), large);
  EXPECT_GE(broker.connection_count(), idle.size());
}

TEST(Server, StopsAlthoughAReaderStillWaits) {
  RunningBroker broker;
  Client client = broker.client();
  create(client, "orders");
  std::thread reader([&] {
    const auto answer =
        client.call<FetchPartitionsResponse>(kFetch, 11, fetch_from("orders", 0, 1'000'000));
    EXPECT_FALSE(answer.ok());
  });

  EXPECT_TRUE(broker.stop(50).ok());
  reader.join();
}

// What makes topics runs on another thread, and went on with them when they were gone.
TEST(Server, StopsWhileTopicsAreMade) {
  RunningBroker broker;
  const CreateTopicsRequest request{{{"orders", 400, 1, {}, {}}}, 1000, false};
  const std::vector<std::byte> bytes = encode_request({kCreateTopics, 4, 1, "test"}, request);
  send_bytes(broker.port(), {reinterpret_cast<const char*>(bytes.data()), bytes.size()});
  Client client = broker.client();
  ASSERT_TRUE(client.call<MetadataResponse>(kMetadata, 8, MetadataRequest{}).ok());

  EXPECT_TRUE(broker.stop(0).ok());
}

// Four bytes are enough to claim all the memory that there is for requests.
TEST(Server, ServesWritersWhileAnotherNeverFinishesItsRequest) {
  Server::Limits limits;
  limits.memory_bytes_max = 1 << 20;
  // No ordinary timeout frees the memory: the producer is served only if the other is evicted.
  limits.connection.silence_ms = limits.connection.idle_ms = 86'400'000;
  const RunningBroker broker(limits);
  Client client = broker.client();
  create(client, "orders");
  const Descriptor silent = send_bytes(broker.port(), std::string("\x00\x10\x00\x00", 4));
  ASSERT_TRUE(client.call<MetadataResponse>(kMetadata, 8, MetadataRequest{}).ok());

  EXPECT_EQ(produce(client, "orders", std::string(50'000, 'x')), KafkaError::kNone);
}

TEST(Server, TakesAsManyConnectionsAsAllowed) {
  Server::Limits limits;
  limits.connections_max = 2;
  const RunningBroker broker(limits);
  Client first = broker.client();
  Client second = broker.client();
  create(first, "a");
  create(second, "b");

  Client third = broker.client();

  EXPECT_FALSE(third.call<MetadataResponse>(kMetadata, 8, MetadataRequest{}).ok());
  EXPECT_EQ(produce(first, "a", "1"), KafkaError::kNone);
}

TEST(Server, LimitsTheConnectionsOfEachAddress) {
  for (const std::int32_t limit : {1, 2}) {
    BrokerOptions options;
    options.connections_per_ip_max = 1;
    if (limit > 1) options.connections_by_host["127.0.0.1"] = limit;
    const RunningBroker broker({}, options);
    std::vector<Client> clients;
    for (std::int32_t i = 0; i < 3; ++i) {
      clients.push_back(broker.client());
      EXPECT_EQ(clients.back().call<MetadataResponse>(kMetadata, 8, MetadataRequest{}).ok(),
                i < limit);
    }
    const Descriptor of_other_address = send_bytes(broker.port(), "");
    EXPECT_TRUE(
        test::eventually([&] { return std::cmp_equal(broker.connection_count(), limit + 1); }));
  }
}

std::uint64_t number_from(const char* variable, std::uint64_t otherwise) {
  const char* const given = std::getenv(variable);  // NOLINT(concurrency-mt-unsafe)
  return given != nullptr ? std::strtoull(given, nullptr, 10) : otherwise;
}

/// Two requests of real clients with some bytes changed, cut anywhere.
std::string nonsense(const std::vector<std::string>& requests, std::mt19937_64& random) {
  std::string bytes = requests[random() % requests.size()] + requests[random() % requests.size()];
  for (std::uint64_t i = random() % 8; i > 0; --i)
    bytes[random() % bytes.size()] = static_cast<char>(random());
  if (random() % 4 == 0) bytes.resize(random() % bytes.size() + 1);
  return bytes;
}

// ONCELOG_REQUESTS says how many of them others send (default 4000).
TEST(Server, KeepsServingWhileOthersSendNonsense) {
  const std::uint64_t wanted = number_from("ONCELOG_REQUESTS", 4000);
  const std::uint64_t seed = number_from("ONCELOG_SEED", std::random_device{}());
  SCOPED_TRACE("ONCELOG_SEED=" + std::to_string(seed));
  const RunningBroker broker;
  Client client = broker.client();
  create(client, "honest");
  std::atomic<bool> stopped{false};
  const std::jthread others([&] {
    std::mt19937_64 random(seed);
    const std::vector<std::string> requests = captured_requests();
    for (std::uint64_t sent = 0; sent < wanted; sent += 2)
      send_bytes(broker.port(), nonsense(requests, random));
    stopped = true;
  });

  Offset records = 0;
  for (; records == 0 || !stopped; ++records) {
    ASSERT_EQ(produce(client, "honest", std::to_string(records)), KafkaError::kNone);
    ASSERT_EQ(fetch(client, "honest", records).at(0), std::to_string(records));
  }
  std::cout << wanted << " requests with mistakes, " << records << " records beside them\n";
}

}  // namespace
}  // namespace oncelog::tools::broker
