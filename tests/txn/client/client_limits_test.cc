// Clients where one of several logs fails, where a log is cut, and at the ends of their numbers.
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/consumer.h"
#include "oncelog/producer.h"

#include "tests/support/golden.h"
#include "tests/support/waiting.h"
#include "tests/txn/client/clients_support.h"

namespace oncelog::testing {
namespace {

// The position of a partition moved with what was fetched, and then the next one could not be read:
// its records were returned by no call.
TEST(Consumer, ReturnsWhatItHasWhenAnotherPartitionCannotBeRead) {
  ClientMachine clients;
  const std::vector<TopicPartition> partitions{kA, kB, {"c", 0}};
  const auto consumer = Consumer::open(clients.backend(), partitions);
  ASSERT_TRUE(consumer.ok());
  must_append(clients.machine().log("a"), make_batch({}));
  must_append(clients.machine().log("c"), make_batch({}));
  clients.machine().close_log("b");

  const auto first = (*consumer)->poll();
  ASSERT_TRUE(first.ok()) << to_string(first.error());
  EXPECT_EQ(first->size(), 2U);

  EXPECT_EQ(code_of((*consumer)->poll().status()), ErrorCode::kNotOpen);
  must_append(clients.machine().log("a"), make_batch({}));
  EXPECT_EQ((*consumer)->poll()->size(), 1U);
}

TEST(Consumer, DecodesEveryBatchThatItsLogAccepted) {
  ClientMachine clients;
  Log& log = clients.machine().log("a");
  LogOptions options = log.options();
  options.decompressed_bytes_max = 200'000'000;
  ASSERT_TRUE(log.set_options(options).ok());
  const std::string large(std::size_t{129} << 20, 'x');
  must_append(log, make_batch({.value = large, .codec = Codec::kZstd}));

  const auto consumer = Consumer::open(clients.backend(), {kA}).value();
  const auto records = consumer->poll();

  ASSERT_TRUE(records.ok()) << to_string(records.error());
  EXPECT_EQ(records->size(), 1U);
}

TEST(Consumer, WaitsForEverWhenItIsToldTo) {
  const test::TempDirectory directory;
  const auto store = Store::open({.data_dirs = {directory.string()}});
  ASSERT_TRUE(store.ok());
  const auto log = (*store)->open_log(kA, {});
  const auto consumer = Consumer::open({.store = *store}, {kA});
  ASSERT_TRUE(consumer.ok());

  std::thread writer([&] { must_append(**log, make_batch({})); });
  const auto records = (*consumer)->poll(INT64_MAX);
  writer.join();

  ASSERT_TRUE(records.ok());
  EXPECT_EQ(records->size(), 1U);
}

// It asked again and again, as fast as the store could refuse, until its time was over.
TEST(Consumer, IsToldThatNothingMoreCanComeFromALog) {
  const test::TempDirectory directory;
  const auto faults = std::make_shared<FaultPlan>();
  StoreOptions options;
  options.data_dirs = {directory.string()};
  options.io = std::make_shared<FaultIo>(make_system_io().value(), faults);
  const auto store = Store::open(options);
  ASSERT_TRUE(store.ok());
  const auto log = (*store)->open_log(kA, {});
  const auto consumer = Consumer::open({.store = *store}, {kA});
  ASSERT_TRUE(consumer.ok());
  ASSERT_TRUE(faults->add({.on = FaultPoint::kFsync, .file = "*.log"}).ok());
  ASSERT_EQ(refusal(**log, make_batch({})), ErrorCode::kIo);

  EXPECT_EQ(code_of((*consumer)->poll(test::kHangMs).status()), ErrorCode::kIo);
}

TEST(Producer, LetsRecordsLingerForEver) {
  ClientMachine clients;
  const auto producer = Producer::open(clients.backend(), {.linger_ms = INT64_MAX});
  ASSERT_TRUE(producer.ok());

  ASSERT_TRUE((*producer)->send(kA, {.value = "v"}).ok());
  EXPECT_EQ(clients.machine().log("a").offsets().log_end, 0);
  ASSERT_TRUE((*producer)->flush().ok());
  EXPECT_EQ(clients.machine().log("a").offsets().log_end, 1);
}

TEST(OffsetStore, ExpiresOffsetsFromBeforeAllTime) {
  ClientMachine clients;
  ASSERT_TRUE(clients.offsets()
                  .commit("g", {{.partition = kOrders0, .offset = 1, .commit_ms = INT64_MIN}})
                  .ok());

  EXPECT_EQ(*clients.offsets().expire(), 1U);
}

// A replica cuts what its new leader does not have. Who leads later must not answer from it.
TEST(OffsetStore, ForgetsWhatIsCutOffItsLog) {
  ClientMachine clients;
  OffsetStore& offsets = clients.offsets();
  const auto log = clients.log_of("g");
  ASSERT_TRUE(offsets.commit("g", {{.partition = kOrders0, .offset = 5}}).ok());
  const Offset end = log->offsets().log_end;
  ASSERT_TRUE(offsets.commit("g", {{.partition = kOrders0, .offset = 9}}).ok());
  ASSERT_EQ(committed_offset(offsets, "g", kOrders0), 9);

  ASSERT_TRUE(log->truncate(end).ok());
  EXPECT_EQ(committed_offset(offsets, "g", kOrders0), 5);

  ASSERT_TRUE(offsets.commit("g", {{.partition = kOrders0, .offset = 9}}).ok());
  ASSERT_EQ(committed_offset(offsets, "g", kOrders0), 9);
  ASSERT_TRUE(log->truncate(end).ok());
  ASSERT_TRUE(offsets.commit("g", {{.partition = kOrders1, .offset = 7}}).ok());
  EXPECT_EQ(committed_offset(offsets, "g", kOrders0), 5) << "the log is as long as before";
}

}  // namespace
}  // namespace oncelog::testing
