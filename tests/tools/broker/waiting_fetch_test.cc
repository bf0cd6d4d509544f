// A Fetch that waits for fetch.min.bytes: when it returns, and what it reads meanwhile.
#include <cstdint>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/tools/broker/requests.h"

namespace oncelog::tools::broker {
namespace {

class WaitingFetch : public ::testing::Test {
 protected:
  static constexpr std::int32_t kWaitMs = 5'000;
  static constexpr std::int32_t kPartitions = 8;

  WaitingFetch() {
    create_topic(writer_, "t", kPartitions);
    for (std::int32_t i = 1; i < kPartitions; ++i)
      request_.topics[0].partitions.push_back({i, kNoLeaderEpoch, 0, kNoOffset, 1 << 20});
  }

  /// A batch of a little over 10,000 bytes.
  void write(std::int32_t partition, int batches = 1) {
    for (int i = 0; i < batches; ++i) {
      Buffer batch = batch_of({std::string(10'000, 'v')});
      writer_.call<ProduceResponse>(kProduce, 7, produce_to("t", partition, batch));
    }
    sim_.run_for(20);
  }
  void flush(std::int32_t partition) {
    ASSERT_OK(sim_.broker().topics().find("t", partition)->log->flush());
  }
  void start(std::int32_t bytes_min) {
    request_.bytes_min = bytes_min;
    reader_.send_request(kFetch, 11, request_);
    sim_.run_for(20);
  }
  bool is_waiting() const { return reader_.answer_count() == 0; }
  std::size_t records() {
    EXPECT_TRUE(sim_.run_until([this] { return !is_waiting(); }));
    const auto response = reader_.take_answer<FetchPartitionsResponse>(kFetch, 11);
    std::size_t count = 0;
    for (const auto& partition : response.topics.at(0).partitions)
      count += values_of(partition).size();
    return count;
  }

  SimBroker sim_{[](BrokerOptions& options) {
    options.journal_bytes_max = 32 << 20;
    options.scrub_bytes_per_second = 0;
  }};
  SimClient writer_{sim_};
  SimClient reader_{sim_};
  FetchPartitionsRequest request_ = fetch_from("t", 0, kWaitMs);
};

TEST_F(WaitingFetch, ReadsNoCountedRecordUntilItResponds) {
  for (std::int32_t i = 0; i < kPartitions; ++i) {
    write(i, 3);
    flush(i);
  }
  std::set<std::string> read;
  sim_.io().on_operation([&](const SimOperation& operation) {
    if (operation.kind == SimOperationKind::kRead) read.insert(operation.path);
  });
  start(300'000);
  EXPECT_GE(std::ssize(read), kPartitions);
  read.clear();
  write(0, 2);
  read.erase("/data/t-0/00000000000000000000.log");
  EXPECT_EQ(read, std::set<std::string>());
  sim_.io().on_operation(nullptr);
  EXPECT_EQ(records(), 26U);
}

TEST_F(WaitingFetch, CountsEachArrivalOnceAndReturnsAllRecords) {
  write(0);
  start(60'000);
  for (const std::int32_t partition : {0, 1, 0, 2}) {
    write(partition);
    ASSERT_TRUE(is_waiting());
  }
  write(1);
  EXPECT_FALSE(is_waiting());
  EXPECT_EQ(records(), 6U);
}

TEST_F(WaitingFetch, CountsNoMoreThanAPartitionsLimit) {
  request_.topics[0].partitions[0].bytes_max = 25'000;
  start(35'000);
  for (int i = 0; i < 5; ++i)
    write(0);
  ASSERT_TRUE(is_waiting());
  write(1);
  EXPECT_FALSE(is_waiting());
  EXPECT_EQ(records(), 3U);
}

TEST_F(WaitingFetch, WaitsIfItsRecordsSpanTheSegmentAndTheJournal) {
  write(0, 20);
  flush(0);
  write(0);
  ASSERT_EQ(sim_.broker().topics().find("t", 0)->log->file_end(), 20);
  start(220'000);
  ASSERT_TRUE(is_waiting());
  write(0);
  EXPECT_FALSE(is_waiting());
  EXPECT_GE(records(), 21U);
}

}  // namespace
}  // namespace oncelog::tools::broker
