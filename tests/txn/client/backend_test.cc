// Backend::open, and the producers of such a backend.
#include <cerrno>
#include <stdexcept>

#include "tests/txn/client/backend_fixture.h"
#include "txn/log/settings/settings_file.h"

namespace oncelog::testing {
namespace {

class OpenedBackend : public BackendFixture {
 protected:
  std::size_t output_batches() const {
    FetchBuffer buffer;
    return log({"out", 0})->fetch({.isolation = Isolation::kLogEnd}, buffer)->batches().size();
  }
};

TEST_F(OpenedBackend, AddsPartitionsAndChangesOnlyTheNamedSettings) {
  feed({{.value = "a"}});
  ASSERT_OK(reopen({{"in", 3, {{"retention.ms", "-1"}}}}));
  ASSERT_OK(reopen({{"in", 1, {{"segment.ms", "77"}}}}));

  EXPECT_EQ(committed(backend_, "in"), "a");
  EXPECT_EQ(log({"in", 2})->options().retention_ms, -1);
  EXPECT_EQ(log({"in", 2})->options().segment_ms, 77);
  EXPECT_EQ(log({"out", 0})->options().segment_ms, LogOptions().segment_ms);
}

TEST_F(OpenedBackend, LeavesAnUnlistedLogWithoutSettingsClosed) {
  ASSERT_OK(backend_.close());
  ASSERT_OK(machine_.io().files().unlink("/data/out-0/" + std::string(kSettingsFile)));

  ASSERT_OK(reopen({{"in"}}));

  EXPECT_ERROR(ErrorCode::kNotOpen, backend_.store->find_log({"out", 0}));
}

TEST_F(OpenedBackend, KeepsTheRecordsOfAListedLogWithoutSettingsUnlessARetentionIsNamed) {
  ASSERT_OK(backend_.close());
  for (const std::string name : {"in", "out"})
    ASSERT_OK(machine_.io().files().unlink("/data/" + name + "-0/" + std::string(kSettingsFile)));
  ASSERT_OK(reopen({{"in", 2, {{"segment.ms", "77"}}}, {"out", 1, {{"retention.ms", "5"}}}}));
  ASSERT_OK(reopen());

  EXPECT_EQ(log({"in", 0})->options().retention_ms, -1);
  EXPECT_EQ(log({"in", 1})->options().retention_ms, -1);
  EXPECT_EQ(log({"out", 0})->options().retention_ms, 5);
}

TEST_F(OpenedBackend, NamesAnInvalidTopicAndReleasesTheDirectory) {
  const std::vector<TopicOptions> invalid{{"a/b"},
                                          {"none", 0},
                                          {"many", 100'001},
                                          {"in"},
                                          {"__consumer_offsets"},
                                          {"typo", 1, {{"retension.ms", "1"}}}};
  for (const TopicOptions& topic : invalid) {
    const Status opened = reopen({{"in"}, topic});
    EXPECT_ERROR(ErrorCode::kInvalidArgument, opened);
    EXPECT_TRUE(opened.error().path.starts_with(topic.name)) << to_string(opened.error());
  }
  EXPECT_ERROR(
      ErrorCode::kInvalidArgument,
      Backend::open(options_on(machine_), {}, {.offsets = {.replication = OffsetReplication()}}));
  EXPECT_OK(reopen());
}

TEST_F(OpenedBackend, OpensAfterACrashAtAnyPointOfItsCreation) {
  const auto open = [](SimMachine& machine) {
    const auto backend = Backend::open(options_on(machine), {{"t", 2, {{"retention.ms", "-1"}}}});
    ASSERT_OK(backend);
    EXPECT_EQ(backend->store->logs().size(), 4U);
    EXPECT_EQ(backend->store->find_log({"t", 1}).value()->options().retention_ms, -1);
  };
  SimMachine empty;
  empty.for_each_crash_state([&] { open(empty); }, open);
}

TEST_F(OpenedBackend, BatchesATransactionHoweverLongItTakes) {
  ASSERT_OK(producer_->begin());
  for (const char* const value : {"a", "b", "c"}) {
    ASSERT_OK(producer_->send({"out", 0}, {.value = value}));
    machine_.io().clock().advance_ms(5000);
  }
  ASSERT_OK(producer_->commit());

  EXPECT_EQ(committed(backend_, "out"), "abc");
  EXPECT_EQ(output_batches(), 2U);  // with the marker
}

TEST_F(OpenedBackend, StoresARecordOutsideATransactionAtOnce) {
  ASSERT_OK(open_producer("")->send({"out", 0}, {.value = "a"}));

  EXPECT_EQ(committed(backend_, "out"), "a");
}

TEST_F(OpenedBackend, CallsEveryCallbackOfADestroyedProducer) {
  std::vector<std::string> failed_logs;
  const auto done = [&failed_logs, &producer = *producer_](const Result<Offset>& offset) {
    EXPECT_ERROR(ErrorCode::kNotOpen, offset);
    EXPECT_ERROR(ErrorCode::kNotOpen, producer.commit());
    failed_logs.push_back(offset.error().path);
    throw std::runtime_error("from a callback");
  };
  ASSERT_OK(producer_->begin());
  ASSERT_OK(producer_->send({"in", 0}, {.value = "a"}, done));
  ASSERT_OK(producer_->send({"out", 0}, {.value = "b"}, done));

  producer_.reset();

  EXPECT_EQ(failed_logs, (std::vector<std::string>{"in-0", "out-0"}));
}

// Such a program may destroy the callback's variables before the producer.
TEST_F(OpenedBackend, NamesTheFullDiskOnWhichATransactionTimedOut) {
  const auto faults = std::make_shared<FaultPlan>();
  StoreOptions options = options_on(machine_);
  options.commit = CommitStrategy::kPerLog;  // a journal would take the batch
  options.io = std::make_shared<FaultIo>(options.io, faults);
  ASSERT_OK(backend_.close());
  backend_ = Backend::open(options, {{"out"}}).value();
  const auto time_out = [&](const Error&) -> Result<Backend> {
    faults->clear();
    machine_.io().clock().advance_ms(60'001);
    ONCELOG_TRY(backend_.coordinator->abort_timed_out().status());
    return backend_;
  };
  producer_ = Producer::open(backend_, {.transactional_id = "p", .reopen = time_out}).value();
  ASSERT_OK(producer_->begin());
  ASSERT_OK(producer_->send({"out", 0}, {.value = "a"}));
  ASSERT_OK(producer_->flush());
  ASSERT_OK(producer_->send({"out", 0}, {.value = "b"}));
  ASSERT_OK(faults->add({.file = "*.log", .times = -1, .sys_errno = ENOSPC}));

  const Status flushed = producer_->flush();

  ASSERT_FALSE(flushed.ok());
  EXPECT_EQ(flushed.error().code, ErrorCode::kProducerFenced) << to_string(flushed.error());
  EXPECT_NE(flushed.error().message.find("No space left"), std::string::npos)
      << to_string(flushed.error());
}

TEST_F(OpenedBackend, ReportsItsLastRecordsAsAnAssembledOneDoes) {
  bool was_called = false;
  producer_ = Producer::open({backend_.store, backend_.coordinator}, {.linger_ms = 100}).value();
  ASSERT_OK(producer_->send({"out", 0}, {}, [&](const Result<Offset>&) { was_called = true; }));

  producer_.reset();

  EXPECT_TRUE(was_called);
}

TEST_F(OpenedBackend, ForwardsARecordWithItsNullsAndHeaders) {
  const std::string binary("a\0b", 3);
  feed({{.timestamp_ms = 7, .key = "", .headers = {{"set", binary}, {"null"}}}});

  ASSERT_OK(open_producer("")->send({"out", 0}, consumer_->poll()->front().record.to_input()));

  const auto reader = Consumer::open(backend_, {{"out", 0}}).value();
  const RecordView copy = reader->poll()->front().record;
  EXPECT_EQ(copy.timestamp, 7);
  EXPECT_TRUE(copy.key && copy.key_string().empty());
  EXPECT_TRUE(!copy.value && copy.value_string().empty());
  EXPECT_EQ(copy.headers.at(0).value_string(), binary);
  EXPECT_FALSE(copy.headers.at(1).value);
}

}  // namespace
}  // namespace oncelog::testing
