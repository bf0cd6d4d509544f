// A thousand producers that are faster than the disk, under a cap on the heap.
//
// The disk pauses at its first write. A slow machine only piles up fewer requests meanwhile. Under
// a sanitizer, glibc's heap stays empty, and the tests check only that the requests complete.
#include <sys/resource.h>
#include <sys/socket.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>
#include <malloc.h>

#include "oncelog/fault_io.h"

#include "tests/support/assert_ok.h"
#include "tests/support/waiting.h"
#include "tests/tools/broker/requests.h"
#include "tests/tools/broker/threaded_broker.h"

namespace oncelog::tools::broker {
namespace {

class Overload : public ::testing::Test {
 protected:
  static constexpr int kClients = 1'000;
  static constexpr std::size_t kRequestMemoryBytes = 4 << 20;
  /// Apart from the request memory, each connection has a read buffer and one small request.
  static constexpr std::size_t kHeapBytesMax = 40 << 20;

  void SetUp() override {
    rlimit files{};
    ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &files), 0);
    files.rlim_cur = files.rlim_max;
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &files), 0);
    Server::Limits limits;
    limits.memory_bytes_max = kRequestMemoryBytes;
    limits.connection.hurry_ms = limits.connection.silence_ms = test::kHangMs;
    BrokerOptions options;
    options.io = std::make_shared<FaultIo>(make_system_io({}).value(), faults_);
    options.commit = CommitStrategy::kPerLog;
    broker_ = std::make_unique<ThreadedBroker>(limits, options);
    const CreateTopicsRequest request{
        {{"t", 1, 1, {}, {{"compression.type", "uncompressed"}}}}, test::kHangMs, false};
    ASSERT_OK(broker_->client().call<CreateTopicsResponse>(kCreateTopics, 4, request));
    ASSERT_OK(faults_->add({.on = FaultPoint::kWrite, .file = "*.log", .delay_ms = 3'000}));
    watcher_ = std::jthread([this, before = heap_bytes()](const std::stop_token& stop) {
      for (; !stop.stop_requested(); std::this_thread::sleep_for(std::chrono::milliseconds(10)))
        peak_bytes_ = std::max(peak_bytes_.load(), std::max(heap_bytes(), before) - before);
    });
  }

  static std::size_t heap_bytes() {
    const struct mallinfo2 heap = ::mallinfo2();
    return heap.uordblks + heap.hblkhd;
  }

  /// `count` Produce requests with one record each.
  static std::string requests(int count, std::size_t value_bytes, Codec codec = Codec::kNone) {
    Buffer batch = batch_of({std::string(value_bytes, 'x')}, {.codec = codec});
    const std::vector<std::byte> one =
        encode_request({kProduce, 7, 1, "test"}, produce_to("t", 0, batch));
    std::string all;
    for (int i = 0; i < count; ++i)
      all.append(reinterpret_cast<const char*>(one.data()), one.size());
    return all;
  }

  /// The high watermark, by a fetch on another connection.
  static Offset end_of(Client& client) {
    FetchPartitionsRequest request = fetch_from("t", 0);
    request.bytes_max = 1;
    const auto response = client.call<FetchPartitionsResponse>(kFetch, 11, request);
    return response.ok() ? response->topics.at(0).partitions.at(0).high_watermark : kNoOffset;
  }

  void expect_all_stored(int count, std::size_t value_bytes, Codec codec = Codec::kNone) {
    const std::string bytes = requests(count, value_bytes, codec);
    std::vector<Descriptor> producers;
    producers.reserve(kClients);
    for (int i = 0; i < kClients; ++i)
      producers.push_back(send_bytes(broker_->port(), bytes));
    Client consumer = broker_->client();
    EXPECT_TRUE(test::eventually([&] { return end_of(consumer) == Offset{kClients} * count; }));
    EXPECT_LT(peak_bytes_, kHeapBytesMax);
  }

  const std::shared_ptr<FaultPlan> faults_ = std::make_shared<FaultPlan>();
  std::unique_ptr<ThreadedBroker> broker_;
  std::atomic<std::size_t> peak_bytes_ = 0;
  std::jthread watcher_;
};

TEST_F(Overload, TinyRequestsStayWithinTheCap) {
  expect_all_stored(40, 1);
}

TEST_F(Overload, SmallRequestsStayWithinTheCap) {
  expect_all_stored(20, 3'800);
}

TEST_F(Overload, LargeRequestsStayWithinTheCap) {
  expect_all_stored(1, 150'000);
}

TEST_F(Overload, ExpandingBatchesStayWithinTheCap) {
  expect_all_stored(1, 150'000, Codec::kZstd);
}

// A reset frees the connection's slot at once, while its request still waits for the disk.
TEST_F(Overload, ShortConnectionsStayWithinTheCap) {
  constexpr int kClientsAtOnce = 50;
  const std::string bytes = requests(1, 60'000);
  Client other = broker_->client();
  for (int sent = 0; sent < 2 * kClients; sent += kClientsAtOnce) {
    std::vector<Descriptor> producers;
    for (int i = 0; i < kClientsAtOnce; ++i) {
      producers.push_back(send_bytes(broker_->port(), bytes));
      const linger reset{.l_onoff = 1, .l_linger = 0};
      ASSERT_EQ(::setsockopt(producers.back().get(), SOL_SOCKET, SO_LINGER, &reset, sizeof(reset)),
                0);
    }
    ASSERT_OK(broker_->client().call<MetadataResponse>(kMetadata, 8, MetadataRequest{}));
  }
  Buffer batch = batch_of({"last"});

  const auto last = other.call<ProduceResponse>(kProduce, 7, produce_to("t", 0, batch));

  ASSERT_OK(last);
  EXPECT_EQ(last->topics.at(0).partitions.at(0).error, KafkaError::kNone);
  EXPECT_LT(peak_bytes_, kHeapBytesMax);
}

// Each thread that decompresses keeps megabytes.
TEST(ExpandingBatches, AreMeasuredByTheSameThreadsForAllConnections) {
  const ThreadedBroker broker;
  const CreateTopicsRequest request{
      {{"t", 1, 1, {}, {{"compression.type", "uncompressed"}}}}, test::kHangMs, false};
  ASSERT_OK(broker.client().call<CreateTopicsResponse>(kCreateTopics, 4, request));
  std::vector<Client> producers;
  std::vector<std::ptrdiff_t> threads;
  for (int i = 0; i < 6; ++i) {
    Buffer batch = batch_of({std::string(1'000, 'x')}, {.codec = Codec::kZstd});
    ASSERT_OK(producers.emplace_back(broker.client())
                  .call<ProduceResponse>(kProduce, 7, produce_to("t", 0, batch)));
    threads.push_back(
        std::ranges::distance(std::filesystem::directory_iterator("/proc/self/task")));
  }

  // The kernel may add a worker for io_uring. Two more pools would have four threads.
  EXPECT_LT(threads.back(), threads.front() + 4);
}

}  // namespace
}  // namespace oncelog::tools::broker
