// The limits of a poll change how records are divided, never which ones are returned.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/consumer.h"

#include "tests/support/assert_ok.h"
#include "tests/txn/client/clients_support.h"

namespace oncelog::testing {
namespace {

Values poll_values(Consumer& consumer) {
  Values values;
  const auto records = consumer.poll().value();
  for (const ConsumedRecord& one : records)
    values.push_back(one.partition->topic + ':' + value_text(one.record.value));
  return values;
}

/// Sorted by partition, and in the order of the polls within each.
Values poll_all(ClientMachine& clients, const ConsumerOptions& options) {
  const auto consumer = Consumer::open(clients.backend(), {kA, kB}, options).value();
  Values all;
  for (Values some = poll_values(*consumer); !some.empty(); some = poll_values(*consumer)) {
    EXPECT_LE(std::ssize(some), options.records_max);
    all.insert(all.end(), some.begin(), some.end());
  }
  std::stable_partition(all.begin(), all.end(),
                        [](const std::string& value) { return value.starts_with("a:"); });
  return all;
}

TEST(PollLimits, ReturnEveryCommittedRecordOnceAndInOrder) {
  ClientMachine clients;
  TxnProducer producer(clients.machine(), "tx");
  producer.init();
  Values expected;
  for (const std::string topic : {"a", "b"}) {
    for (int i = 0; i < 6; ++i) {
      const std::string value = "v" + std::to_string(i);
      const Codec codec = i % 3 == 0 ? Codec::kLz4 : Codec::kNone;
      ASSERT_OK(producer.send(topic, value));
      must_append(clients.machine().log(topic),
                  make_batch({.count = 3, .value = value, .codec = codec}));
      ASSERT_OK(producer.end(i % 2 == 0));
      if (i % 2 == 0) expected.push_back(topic + ':' + value);
      for (const char index : {'0', '1', '2'})
        expected.push_back(topic + ':' + value + index);
    }
  }

  for (const std::int64_t records : {1, 2, 3, 7, 1000}) {
    for (const std::int64_t memory : {1, 4000, 1 << 20})
      EXPECT_EQ(poll_all(clients, {.records_max = records, .memory_bytes_max = memory}), expected);
  }
}

TEST(PollLimits, ThePositionFollowsTheLastRecordThatWasReturned) {
  ClientMachine clients;
  must_append(clients.machine().log("a"), make_batch({.count = 5}));
  const ConsumerOptions options{.group = "g", .records_max = 2};
  const auto first = Consumer::open(clients.backend(), {kA}, options).value();

  EXPECT_EQ(poll_values(*first), (Values{"a:v0", "a:v1"}));
  ASSERT_OK(first->commit());

  EXPECT_EQ(poll_values(*Consumer::open(clients.backend(), {kA}, options).value()),
            (Values{"a:v2", "a:v3"}));
}

TEST(PollLimits, APartitionWithABacklogDoesNotStarveTheOthers) {
  ClientMachine clients;
  for (int i = 0; i < 10; ++i)
    must_append(clients.machine().log("a"), make_batch({}));
  must_append(clients.machine().log("b"), make_batch({}));
  const auto consumer =
      Consumer::open(clients.backend(), {kA, kB}, {.bytes_max = 1, .records_max = 1}).value();

  EXPECT_EQ(poll_values(*consumer), Values{"a:v0"});
  EXPECT_EQ(poll_values(*consumer), Values{"b:v0"});
}

TEST(PollLimits, RecordsThatWereFetchedButTruncatedAreNotReturned) {
  ClientMachine clients;
  Log& log = clients.machine().log("a");
  must_append(log, make_batch({}));
  must_append(log, make_batch({.value = "old"}));
  const auto consumer = Consumer::open(clients.backend(), {kA}, {.records_max = 1}).value();
  ASSERT_EQ(poll_values(*consumer), Values{"a:v0"});

  ASSERT_OK(log.truncate(1));
  must_append(log, make_batch({.value = "new"}));

  EXPECT_EQ(poll_values(*consumer), Values{"a:new0"});
}

TEST(PollLimits, MustBePositive) {
  ClientMachine clients;

  EXPECT_EQ(code_of(Consumer::open(clients.backend(), {kA}, {.records_max = 0}).status()),
            ErrorCode::kInvalidArgument);
  EXPECT_EQ(code_of(Consumer::open(clients.backend(), {kA}, {.memory_bytes_max = 0}).status()),
            ErrorCode::kInvalidArgument);
}

}  // namespace
}  // namespace oncelog::testing
