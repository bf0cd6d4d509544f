// The broker with its sockets, on the real machine.
#include "tools/broker/server/server.h"

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <iostream>
#include <random>
#include <thread>

#include <gtest/gtest.h>

#include "tests/support/waiting.h"
#include "tests/tools/broker/captured_requests.h"
#include "tests/tools/broker/requests.h"
#include "tests/tools/broker/threaded_broker.h"

namespace oncelog::tools::broker {
namespace {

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

TEST(Server, GivesBackLargeRecordsToManyClients) {
  const ThreadedBroker broker;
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
  ThreadedBroker broker;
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
  ThreadedBroker broker;
  const CreateTopicsRequest request{{{"orders", 400, 1, {}, {}}}, 1000, false};
  const std::vector<std::byte> bytes = encode_request({kCreateTopics, 4, 1, "test"}, request);
  send_bytes(broker.port(), {reinterpret_cast<const char*>(bytes.data()), bytes.size()});
  Client client = broker.client();
  ASSERT_TRUE(client.call<MetadataResponse>(kMetadata, 8, MetadataRequest{}).ok());

  EXPECT_TRUE(broker.stop(0).ok());
}

// A length and an API key are enough to take a step of the memory.
TEST(Server, ServesWritersWhileAnotherNeverFinishesItsRequest) {
  Server::Limits limits;
  limits.memory_bytes_max = 1 << 20;
  // No ordinary timeout frees the memory: the producer is served only if the other is evicted.
  limits.connection.silence_ms = limits.connection.idle_ms = 86'400'000;
  const ThreadedBroker broker(limits);
  Client client = broker.client();
  create(client, "orders");
  const Descriptor silent = send_bytes(broker.port(), std::string("\x00\x10\x00\x00\x00\x00", 6));
  ASSERT_TRUE(client.call<MetadataResponse>(kMetadata, 8, MetadataRequest{}).ok());

  EXPECT_EQ(produce(client, "orders", std::string(50'000, 'x')), KafkaError::kNone);
}

TEST(Server, TakesAsManyConnectionsAsAllowed) {
  Server::Limits limits;
  limits.connections_max = 2;
  const ThreadedBroker broker(limits);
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
    const ThreadedBroker broker({}, options);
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
  const ThreadedBroker broker;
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
