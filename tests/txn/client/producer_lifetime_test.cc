// A producer's id, transaction and records when it idles, times out or ends.
#include "tests/txn/client/backend_fixture.h"
#include "txn/log/settings/settings_file.h"
#include "txn/store/store_core.h"

namespace oncelog::testing::producer_lifetime_test {
namespace {

class ProducerLifetime : public BackendFixture {
 protected:
  void SetUp() override {
    machine_.options().listener = [warnings = warnings_](const StoreEvent& event) {
      if (event.kind == StoreEvent::Kind::kWarning) *warnings += event.message;
    };
    BackendFixture::SetUp();
  }
  void leave_open(const ProducerOptions& options) {
    producer_ = Producer::open(backend_, options).value();
    ASSERT_OK(producer_->begin());
    ASSERT_OK(producer_->send_to("out", {.value = "open"}));
    ASSERT_OK(producer_->flush());
  }
  TransactionState state_of(const std::string& id) const {
    return backend_.coordinator->describe(id).value().state;
  }
  bool has_warned(const std::string& text) const {
    backend_.store->poll();
    return warnings_->contains(text);
  }

  const std::shared_ptr<std::string> warnings_ = std::make_shared<std::string>();
};

TEST_F(ProducerLifetime, ItsIdExpiresOnlyAfterItIsDestroyed) {
  machine_.io().clock().advance_ms(8 * 86'400'000LL);

  EXPECT_EQ(backend_.coordinator->expire_idle().value(), 0U);
  producer_.reset();
  EXPECT_EQ(backend_.coordinator->expire_idle().value(), 1U);
}

TEST_F(ProducerLifetime, ATimeoutNamesTheOptionsThatAvoidIt) {
  for (const char* const topic : {"in", "out"}) {
    leave_open({.transactional_id = "p"});
    machine_.io().clock().advance_ms(60'001);
    ASSERT_OK(backend_.coordinator->abort_timed_out());
    ASSERT_OK(producer_->send_to(topic, {}));

    const std::string message = producer_->commit().error().message;

    for (const char* const part :
         {"timed out after 60000 ms", "transaction_timeout_ms", "records_max"})
      EXPECT_NE(message.find(part), std::string::npos) << message;
  }
}

TEST_F(ProducerLifetime, TheNextBackendAbortsItsTransaction) {
  leave_open({.transactional_id = "deferring"});
  leave_open({.transactional_id = "syncing", .defer_sync = false});
  leave_open({.transactional_id = "unprepared", .two_phase = true});
  ASSERT_OK(open_producer("")->send_to("out", {.value = "later"}));

  ASSERT_OK(reopen());

  EXPECT_EQ(committed(backend_, "out"), "later");
}

TEST_F(ProducerLifetime, NoCrashLeavesItsTransactionOpen) {
  const auto action = [this] {
    leave_open({.transactional_id = "p"});
    ASSERT_OK(reopen());
  };
  machine_.for_each_crash_state(action, [](SimMachine& crashed) {
    const Backend backend = Backend::open(options_on(crashed)).value();
    const LogOffsets offsets = backend.store->find_log({"out", 0}).value()->offsets();
    EXPECT_EQ(offsets.last_stable, offsets.log_end);
    EXPECT_EQ(committed(backend, "out"), "");
  });
}

TEST_F(ProducerLifetime, TheNextBackendKeepsTransactionsThatCanContinue) {
  const ProducerIdentity client =
      backend_.coordinator->init_producer({.transactional_id = "p"}).value();
  ASSERT_OK(backend_.coordinator->add_partitions({"p", client}, {{"in", 0}}));
  leave_open({.transactional_id = "prepared", .two_phase = true});
  ASSERT_OK(producer_->prepare());
  leave_open(
      {.transactional_id = "reopening", .reopen = [this](const Error&) { return backend_; }});

  ASSERT_OK(reopen());

  EXPECT_EQ(state_of("p"), TransactionState::kOngoing);
  EXPECT_EQ(state_of("prepared"), TransactionState::kOngoing);
  EXPECT_OK(producer_->commit());
}

TEST_F(ProducerLifetime, AMarkerThatCannotBeWrittenIsReportedAndRetried) {
  leave_open({.transactional_id = "p"});
  ASSERT_OK(backend_.close());
  ASSERT_OK(machine_.io().files().unlink("/data/out-0/" + std::string(kSettingsFile)));

  ASSERT_OK(reopen({{"in"}}));

  EXPECT_TRUE(has_warned("out-0 is not open")) << *warnings_;
  ASSERT_OK(backend_.store->open_log({"out", 0}));
  for (int round = 0; round < 50; ++round)
    backend_.store->poll();
  EXPECT_EQ(state_of("p"), TransactionState::kCompleteAbort);
}

TEST_F(ProducerLifetime, ItsDestructorFlushes) {
  producer_ = Producer::open(backend_, {.linger_ms = kUnlimited}).value();
  Offset reported = kNoOffset;
  ASSERT_OK(producer_->send_to("in", {.value = "a"}));
  ASSERT_OK(producer_->send_to("out", {.value = "b"},
                               [&](const Result<Offset>& offset) { reported = offset.value(); }));

  producer_.reset();

  EXPECT_EQ(reported, 0);
  ASSERT_OK(reopen());
  EXPECT_EQ(committed(backend_, "in") + committed(backend_, "out"), "ab");
}

TEST_F(ProducerLifetime, AFailedFlushOfItsDestructorFailsTheClose) {
  producer_ = Producer::open(backend_, {.linger_ms = kUnlimited}).value();
  ASSERT_OK(producer_->send_to("out", {}));
  ASSERT_OK(log({"out", 0})->close());

  producer_.reset();

  EXPECT_TRUE(has_warned("dropped 1 unsent record"));
  EXPECT_ERROR(ErrorCode::kNotOpen, backend_.close());
}

TEST_F(ProducerLifetime, ItsDestructorInsideACallbackFailsTheClose) {
  producer_ = Producer::open(backend_, {.linger_ms = kUnlimited}).value();
  ASSERT_OK(producer_->send_to("out", {}));

  consumer_->commit([this](const Status&) { producer_.reset(); });
  while (producer_ != nullptr)
    backend_.store->poll(1'000'000);

  EXPECT_ERROR(ErrorCode::kNotOpen, backend_.close());
}

TEST_F(ProducerLifetime, ItsUnflushedRecordsFailTheCloseButNotTheShutdown) {
  producer_ = Producer::open(backend_, {.linger_ms = kUnlimited}).value();
  ASSERT_OK(producer_->send_to("in", {}));
  ASSERT_OK(producer_->send_to("out", {}));

  EXPECT_ERROR(ErrorCode::kNotOpen, backend_.close());

  EXPECT_TRUE(has_warned("dropped 2 unsent records: the store was closed"));
  EXPECT_OK(Backend::open(options_on(machine_)));
}

TEST_F(ProducerLifetime, ABatchWhoseOutcomeItHasNotSeenFailsTheClose) {
  producer_ = Producer::open(backend_, {.batch_bytes = 1, .linger_ms = kUnlimited}).value();
  ASSERT_OK(producer_->send_to("out", {}));  // waits, because it is the partition's first
  ASSERT_OK(producer_->send_to("out", {}));

  EXPECT_ERROR(ErrorCode::kNotOpen, backend_.close());
}

TEST_F(ProducerLifetime, AFailureThatItHasReturnedDoesNotFailTheClose) {
  producer_ = Producer::open(backend_, {.linger_ms = kUnlimited}).value();
  ASSERT_OK(producer_->send({"absent", 0}, {}));
  ASSERT_FALSE(producer_->flush().ok());

  EXPECT_OK(backend_.close());
}

TEST_F(ProducerLifetime, DiscardingItsTransactionIsOnlyAWarning) {
  const auto other = open_producer("other");
  for (Producer* const producer : {producer_.get(), other.get()}) {
    ASSERT_OK(producer->begin());
    ASSERT_OK(producer->send_to("out", {}));
  }

  producer_.reset();

  EXPECT_TRUE(has_warned("dropped 1 unsent record"));
  EXPECT_OK(backend_.close());
}

TEST(LogOwnership, ALogThatOutlivesItsStoreKeepsTheIoForItsDestructor) {
  auto io = std::make_shared<SimIo>(std::make_shared<SimDisk>());
  const std::weak_ptr<Io> weak_io = io;
  auto store = Store::open({.data_dirs = {"data"}, .io = io, .driver = Driver::kCaller}).value();
  ASSERT_OK(store->open_log({"t", 0}));
  std::shared_ptr<LogCore> log = StoreCore::of(*store)->find({"t", 0}).open;
  const std::weak_ptr<StoreCore> weak_store = StoreCore::of(*store);

  store.reset();
  io.reset();

  ASSERT_TRUE(weak_store.expired());
  EXPECT_FALSE(weak_io.expired());
  log.reset();
  EXPECT_TRUE(weak_io.expired());
}

}  // namespace
}  // namespace oncelog::testing::producer_lifetime_test
