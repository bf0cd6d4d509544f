// librdkafka against the broker: producers, transactions, groups; and what kafkajs makes of it.
#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/waiting.h"
#include "tests/tools/broker/clients/rdkafka_client.h"
#include "tests/tools/broker/clients/running_broker.h"

namespace oncelog::tools {
namespace {

using Values = std::vector<std::string>;

Values values_of(const std::vector<Message>& messages) {
  Values out;
  for (const Message& message : messages)
    out.push_back(message.value);
  return out;
}

/// What is in a topic, in order; `isolation` as librdkafka names it.
Values read_all(const RunningBroker& broker, const std::string& topic, std::size_t count,
                const std::string& isolation = "read_committed") {
  RdConsumer consumer(broker.address(), {{"group.id", "reader"}, {"isolation.level", isolation}});
  consumer.subscribe(topic);
  Values out = values_of(consumer.read(count, test::kHangMs));
  const Values more = values_of(consumer.read(1, 200));
  out.insert(out.end(), more.begin(), more.end());
  return out;
}

::testing::AssertionResult fine(const Outcome& outcome) {
  if (outcome.ok) return ::testing::AssertionSuccess();
  return ::testing::AssertionFailure() << outcome.text;
}

TEST(RdKafka, AnIdempotentProducerWritesEachRecordOnceAndInOrder) {
  const RunningBroker broker;
  RdProducer producer(broker.address(), {{"enable.idempotence", "true"}});
  Values sent;
  for (int i = 0; i < 5000; ++i) {
    sent.push_back(std::to_string(i));
    ASSERT_TRUE(fine(producer.send("numbers", sent.back())));
  }
  ASSERT_TRUE(fine(producer.flush()));

  EXPECT_EQ(read_all(broker, "numbers", sent.size()), sent);
}

TEST(RdKafka, ReadersSeeOnlyWhatWasCommittedUnlessTheyWantAll) {
  const RunningBroker broker;
  RdProducer producer(broker.address(), {{"transactional.id", "tx"}});
  ASSERT_TRUE(fine(producer.init()));
  for (const char* const value : {"a", "b", "c"}) {
    ASSERT_TRUE(fine(producer.begin()));
    ASSERT_TRUE(fine(producer.send("letters", value)));
    ASSERT_TRUE(fine(producer.flush()));
    ASSERT_TRUE(fine(value[0] == 'b' ? producer.abort() : producer.commit()));
  }

  EXPECT_EQ(read_all(broker, "letters", 2), (Values{"a", "c"}));
  EXPECT_EQ(read_all(broker, "letters", 3, "read_uncommitted"), (Values{"a", "b", "c"}));
}

TEST(RdKafka, ASecondInstanceFencesTheFirst) {
  const RunningBroker broker;
  RdProducer first(broker.address(), {{"transactional.id", "tx"}});
  ASSERT_TRUE(fine(first.init()));
  ASSERT_TRUE(fine(first.begin()));
  ASSERT_TRUE(fine(first.send("letters", "old")));
  ASSERT_TRUE(fine(first.flush()));

  RdProducer second(broker.address(), {{"transactional.id", "tx"}});
  ASSERT_TRUE(fine(second.init()));
  const Outcome late = first.commit();
  ASSERT_TRUE(fine(second.begin()));
  ASSERT_TRUE(fine(second.send("letters", "new")));
  ASSERT_TRUE(fine(second.commit()));

  EXPECT_FALSE(late.ok);
  EXPECT_TRUE(late.fatal) << late.text;
  EXPECT_EQ(read_all(broker, "letters", 1), Values{"new"});
}

/// Copies what the group has not read yet, `count` records; commits or aborts.
void transform(const RunningBroker& broker, std::size_t count, bool commit) {
  RdConsumer consumer(broker.address(), {{"group.id", "copiers"}});
  consumer.subscribe("from");
  RdProducer producer(broker.address(), {{"transactional.id", "copier"}});
  ASSERT_TRUE(fine(producer.init()));
  const std::vector<Message> read = consumer.read(count, test::kHangMs);
  ASSERT_EQ(read.size(), count);
  ASSERT_TRUE(fine(producer.begin()));
  for (const Message& message : read)
    ASSERT_TRUE(fine(producer.send("to", "copy of " + message.value)));
  ASSERT_TRUE(fine(producer.send_offsets(consumer, read)));
  ASSERT_TRUE(fine(commit ? producer.commit() : producer.abort()));
}

TEST(RdKafka, WhatAGroupHasReadCountsWithWhatItMadeOfIt) {
  const RunningBroker broker;
  RdProducer producer(broker.address(), {});
  for (const char* const value : {"1", "2", "3", "4"})
    ASSERT_TRUE(fine(producer.send("from", value, 0)));
  ASSERT_TRUE(fine(producer.flush()));

  transform(broker, 2, true);
  transform(broker, 1, false);
  transform(broker, 2, true);

  EXPECT_EQ(read_all(broker, "to", 4),
            (Values{"copy of 1", "copy of 2", "copy of 3", "copy of 4"}));
}

TEST(RdKafka, MembersOfAGroupShareThePartitions) {
  const RunningBroker broker("--partitions 4");
  RdProducer producer(broker.address(), {});
  for (int i = 0; i < 4; ++i)
    ASSERT_TRUE(fine(producer.send("shared", "x", i)));
  ASSERT_TRUE(fine(producer.flush()));
  RdConsumer one(broker.address(), {});
  one.subscribe("shared");
  EXPECT_EQ(one.read(4, test::kHangMs).size(), 4U);
  {
    RdConsumer two(broker.address(), {});
    two.subscribe("shared");
    EXPECT_TRUE(test::eventually([&] {
      one.read(1, 50);
      two.read(1, 50);
      return one.assigned() == 2 && two.assigned() == 2;
    }));
  }
  EXPECT_TRUE(test::eventually([&] {
    one.read(1, 50);
    return one.assigned() == 4;
  })) << "the second has left";
}

TEST(RdKafka, AGroupGoesOnOverTheEndOfTheBroker) {
  RunningBroker broker;
  RdProducer producer(broker.address(), {{"enable.idempotence", "true"}});
  RdConsumer consumer(broker.address(), {});
  consumer.subscribe("letters");
  ASSERT_TRUE(fine(producer.send("letters", "a")));
  EXPECT_EQ(values_of(consumer.read(1, test::kHangMs)), Values{"a"});
  ASSERT_TRUE(fine(Outcome(consumer.handle().commitSync())));

  broker.kill();
  broker.start();
  ASSERT_TRUE(fine(producer.send("letters", "b")));

  EXPECT_EQ(values_of(consumer.read(1, test::kHangMs)), Values{"b"});
  ASSERT_TRUE(fine(Outcome(consumer.handle().commitSync())));
}

TEST(RdKafka, ReadsWhatKafkajsWroteAndTheOtherWayRound) {
  if (!has_kafkajs()) GTEST_SKIP() << kNoKafkajs;
  const RunningBroker broker;
  const std::string& at = broker.address();
  ASSERT_EQ(run_kafkajs("transact " + at + " mixed js commit j1 j2").exit_code, 0);
  ASSERT_EQ(run_kafkajs("transact " + at + " mixed js abort lost").exit_code, 0);
  RdProducer producer(at, {{"transactional.id", "rd"}, {"compression.type", "gzip"}});
  ASSERT_TRUE(fine(producer.init()));
  for (const char* const value : {"r1", "lost", "r2"}) {
    ASSERT_TRUE(fine(producer.begin()));
    ASSERT_TRUE(fine(producer.send("mixed", value)));
    ASSERT_TRUE(fine(producer.flush()));
    ASSERT_TRUE(fine(value[0] == 'l' ? producer.abort() : producer.commit()));
  }
  ASSERT_EQ(run_kafkajs("end " + at + " mixed END").exit_code, 0);

  EXPECT_EQ(run_kafkajs("consume " + at + " mixed committed END").text, "j1\nj2\nr1\nr2\n");
  EXPECT_EQ(run_kafkajs("consume " + at + " mixed all END").text, "j1\nj2\nlost\nr1\nlost\nr2\n");
  EXPECT_EQ(read_all(broker, "mixed", 5), (Values{"j1", "j2", "r1", "r2", "END"}));
}

}  // namespace
}  // namespace oncelog::tools
