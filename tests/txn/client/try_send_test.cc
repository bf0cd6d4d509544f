// Sends that never wait.
#include "txn/client/try_send.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/support/assert_ok.h"
#include "tests/txn/client/backend_fixture.h"
#include "txn/client/partitioner.h"

namespace oncelog::testing::try_send_test {
namespace {

class TrySend : public BackendFixture {
 protected:
  void SetUp() override { ASSERT_OK(reopen({{"out", 3}})); }
  void open(ProducerOptions options) {
    producer_ = Producer::open(backend_, std::move(options)).value();
  }
  bool try_value(const std::string& value) {
    return try_send(*producer_, {"out", 0}, {.value = value});
  }
};

TEST_F(TrySend, DeclinesEveryRecordThatMustBeStoredAtOnce) {
  open({});
  ASSERT_OK(producer_->send({"out", 0}, {.value = "a"}));

  EXPECT_FALSE(try_value("b"));

  EXPECT_EQ(committed(backend_, "out"), "a");
}

TEST_F(TrySend, DeclinesOnceABatchOfAnyPartitionHasLingered) {
  open({.linger_ms = 10});
  ASSERT_OK(producer_->send({"out", 1}, {.value = "a"}));
  ASSERT_TRUE(try_value("b"));

  machine_.io().clock().advance_ms(10);

  EXPECT_FALSE(try_value("c"));
}

TEST_F(TrySend, DeclinesIfThePartitionNeedsANewProducerId) {
  open({.linger_ms = 1000});
  EXPECT_ERROR(ErrorCode::kMessageTooLarge,
               producer_->send({"out", 0}, {.value = std::string(2 << 20, 'x')}));

  EXPECT_FALSE(try_value("a"));

  ASSERT_OK(producer_->send({"out", 0}, {.value = "a"}));
  EXPECT_TRUE(try_value("b"));
}

TEST_F(TrySend, LeavesErrorsToSend) {
  open({.transactional_id = "p"});
  EXPECT_FALSE(try_value("a"));
  ASSERT_OK(producer_->begin());

  EXPECT_FALSE(try_send_to(*producer_, "missing", {.value = "b"}));
  EXPECT_FALSE(try_send(*producer_, {"__consumer_offsets", 0}, {.value = "c"}));
  EXPECT_TRUE(try_value("d"));

  EXPECT_ERROR(ErrorCode::kNotFound, producer_->send_to("missing", {.value = "e"}));
  EXPECT_FALSE(try_value("f"));
}

TEST_F(TrySend, DoesNotSearchForALostPartition) {
  ASSERT_OK(log({"out", 2})->append_record({.value = "a"}));
  ASSERT_OK(backend_.close());
  machine_.rename("/data/out-2", "/lost");
  ASSERT_OK(reopen({{"in"}}));
  open({.transactional_id = "p"});
  ASSERT_OK(producer_->begin());
  int operations = 0;
  machine_.io().on_operation([&operations](const SimOperation&) { ++operations; });

  EXPECT_FALSE(try_send_to(*producer_, "out", {.value = "b"}));
  EXPECT_TRUE(try_send_to(*producer_, "in", {.value = "c"}));

  machine_.io().on_operation(nullptr);
  EXPECT_EQ(operations, 0);
  EXPECT_ERROR(ErrorCode::kDamaged, producer_->send_to("out", {.value = "b"}));
}

TEST_F(TrySend, CountsItsRecordAsUnsentAtTheClose) {
  open({.linger_ms = 1000});
  ASSERT_OK(producer_->send({"out", 0}, {.value = "a"}));
  ASSERT_OK(producer_->flush());
  ASSERT_TRUE(try_value("b"));

  EXPECT_ERROR(ErrorCode::kNotOpen, backend_.close());
}

/// Sends the same records of random sizes on a new machine while time passes.
class RandomJob {
 public:
  RandomJob(const ProducerOptions& options, bool tries) : tries_(tries) {
    StoreOptions store = machine_.options();
    store.data_dirs = {"/data"};
    store.reserve_bytes = 0;
    store.io = std::shared_ptr<Io>(&machine_.io(), [](Io*) {});
    backend_ = Backend::open(store, {{"out", 3}}).value();
    producer_ = Producer::open(backend_, options).value();
    machine_.io().on_operation([this](const SimOperation&) { EXPECT_FALSE(is_trying_); });
  }

  Status run(bool is_transactional) {
    if (is_transactional) ONCELOG_TRY(producer_->begin());
    for (std::uint32_t i = 0; i < 1000; ++i) {
      const std::string key = std::to_string(i);
      const std::uint32_t drawn = kafka_key_hash(key);
      const std::string value = key + std::string(drawn % 50 == 0 ? 1200 : drawn % 100, '.');
      RecordInput record{.value = value};
      if (drawn % 7 == 0) record.key = key;
      if (drawn % 11 == 0) machine_.io().clock().advance_ms(3);
      ONCELOG_TRY(send(record));
    }
    return is_transactional ? producer_->commit() : producer_->flush();
  }
  std::vector<std::string> values_by_partition() const {
    std::vector<std::string> all(3);
    for (std::int32_t i = 0; i < 3; ++i) {
      const auto consumer = Consumer::open(backend_, {{"out", i}}, {.records_max = 1000}).value();
      for (const ConsumedRecord& consumed : consumer->poll().value())
        all.at(static_cast<std::size_t>(i)) += consumed.record.value_string();
    }
    return all;
  }
  int taken() const { return taken_; }

 private:
  Status send(const RecordInput& record) {
    is_trying_ = true;
    const bool is_sent = tries_ && try_send_to(*producer_, "out", record);
    is_trying_ = false;
    taken_ += is_sent ? 1 : 0;
    return is_sent ? Status() : producer_->send_to("out", record);
  }

  const bool tries_;
  bool is_trying_ = false;
  int taken_ = 0;
  SimMachine machine_;
  Backend backend_;
  std::unique_ptr<Producer> producer_;
};

TEST(TrySendAndSend, StoreTheSameAsSendAloneAndOnlySendDoesIo) {
  for (const bool is_transactional : {false, true}) {
    const ProducerOptions options{
        .transactional_id = is_transactional ? "p" : "", .batch_bytes = 1000, .linger_ms = 10};
    RandomJob blocking(options, false);
    RandomJob trying(options, true);

    ASSERT_OK(blocking.run(is_transactional));
    ASSERT_OK(trying.run(is_transactional));

    EXPECT_EQ(trying.values_by_partition(), blocking.values_by_partition());
    EXPECT_GT(trying.taken(), 700);
    EXPECT_LT(trying.taken(), 950);
  }
}

}  // namespace
}  // namespace oncelog::testing::try_send_test
