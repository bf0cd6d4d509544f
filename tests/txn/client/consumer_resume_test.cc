// A group resumes where it stopped, or learns that the log no longer continues there.
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/consumer.h"
#include "oncelog/producer.h"

#include "tests/support/sim_machine.h"
#include "tests/txn/client/clients_support.h"
#include "txn/records/fingerprint.h"
#include "txn/records/offset_records.h"

namespace oncelog::testing {
namespace {

class ConsumerResume : public ::testing::Test {
 protected:
  void SetUp() override { start(); }

  void start() {
    drop_handles();
    ASSERT_OK(machine_.start({"data"}));
    backend_.store = machine_.shared_store();
    backend_.offsets = OffsetStore::open(backend_.store).value();
    backend_.coordinator = TransactionCoordinator::open(backend_.store).value();
    open_log();
  }
  void drop_handles() {
    consumer_.reset();
    log_.reset();
    backend_ = {};
  }
  void open_log() {
    log_ = backend_.store
               ->open_log_with(kA, {.durability = Durability::kWritten,
                                    .config = {{"cleanup.policy", "compact,delete"}}})
               .value();
  }
  void open_consumer(ConsumerOptions options = {}) {
    options.group = "g";
    consumer_ = Consumer::open(backend_, {kA}, options).value();
  }
  void append_batch(const std::vector<std::string>& keys, const std::string& value) {
    RecordBatchBuilder batch;
    for (const std::string& key : keys)
      batch.add({.timestamp_ms = kNow, .key = key, .value = value});
    must_append(*log_, std::move(batch).finish());
  }
  void append(int count, const std::string& value) {
    for (int i = 0; i < count; ++i)
      append_batch({"k"}, value);
  }
  Offsets drain() {
    Offsets offsets;
    for (bool has_more = true; has_more;) {
      const auto records = consumer_->poll();
      EXPECT_OK(records);
      has_more = records.ok() && !records->empty();
      for (std::size_t i = 0; has_more && i < records->size(); ++i)
        offsets.push_back((*records)[i].record.offset);
    }
    return offsets;
  }
  void consume_and_commit(int count) {
    append(count, "old");
    open_consumer();
    drain();
    ASSERT_OK(consumer_->commit());
    consumer_.reset();
  }
  void expect_loss(const std::string& cause, Offset resume_at = 0) {
    for (int attempt = 0; attempt < 2; ++attempt) {
      const auto records = consumer_->poll();
      ASSERT_FALSE(records.ok());
      EXPECT_EQ(records.error().code, ErrorCode::kOffsetOutOfRange);
      EXPECT_EQ(records.error().offset, resume_at);
      EXPECT_NE(records.error().message.find(cause), std::string::npos) << records.error().message;
    }
  }
  void recreate_log() {
    ASSERT_OK(backend_.store->delete_log(kA));
    open_log();
  }
  void replace_from(Offset offset, int count) {
    ASSERT_OK(log_->truncate(offset));
    append(count, "new");
  }

  SimMachine machine_;
  Backend backend_;
  std::shared_ptr<Log> log_;
  std::unique_ptr<Consumer> consumer_;
};

TEST_F(ConsumerResume, ReportsARecreatedLogAlthoughItsRecordsAreEqual) {
  consume_and_commit(2);
  recreate_log();
  append(3, "old");

  open_consumer();

  expect_loss("recreated");
  ASSERT_OK(consumer_->seek(kA, 0));
  EXPECT_EQ(drain(), (Offsets{0, 1, 2}));
}

TEST_F(ConsumerResume, ReportsATruncationWhileItWasClosed) {
  consume_and_commit(3);
  replace_from(1, 4);

  open_consumer();

  expect_loss("has grown again");
}

TEST_F(ConsumerResume, DoesNotResumePastRecordsThatAShorterLogHasGained) {
  consume_and_commit(5);
  replace_from(1, 2);

  open_consumer();

  expect_loss("ends at offset 3");
}

TEST_F(ConsumerResume, ReportsATailThatAPowerLossTook) {
  consume_and_commit(2);
  machine_.disk().power_cut(PowerCut::kNoneKept, 1);
  start();
  ASSERT_EQ(log_->offsets().log_end, 0);
  append(3, "new");

  open_consumer();

  expect_loss("has grown again");
}

TEST_F(ConsumerResume, ReportsTheLossOfAbortedRecordsBelowItsPosition) {
  append(1, "old");
  const auto producer = Producer::open(backend_, {.transactional_id = "p"}).value();
  ASSERT_OK(producer->begin());
  ASSERT_OK(producer->send(kA, {.key = "k"}));
  ASSERT_OK(producer->flush());
  ASSERT_OK(producer->abort());
  consume_and_commit(0);
  replace_from(1, 3);

  open_consumer();

  expect_loss("has grown again");
}

TEST_F(ConsumerResume, KeepsReportingALossAfterItCommitsAgain) {
  consume_and_commit(2);
  replace_from(0, 3);
  open_consumer();
  ASSERT_OK(consumer_->commit());

  open_consumer();

  expect_loss("has grown again");
}

TEST_F(ConsumerResume, ReportsALossBelowAPositionThatItNeverReadUpTo) {
  append(2, "old");
  open_consumer({.reset = OffsetReset::kLatest});
  ASSERT_OK(consumer_->commit());
  replace_from(0, 3);

  open_consumer();

  expect_loss("has grown again");
}

TEST_F(ConsumerResume, UsesItsResetPolicyIfItIsNotToFail) {
  consume_and_commit(2);
  recreate_log();
  append(3, "new");

  open_consumer({.fail_on_data_loss = false});

  EXPECT_EQ(drain(), (Offsets{0, 1, 2}));
}

TEST_F(ConsumerResume, ContinuesAtATruncationThatItSeesIfItIsNotToFail) {
  append(3, "old");
  open_consumer({.fail_on_data_loss = false});
  drain();

  replace_from(1, 3);

  EXPECT_EQ(drain(), (Offsets{1, 2, 3}));
}

TEST_F(ConsumerResume, AcceptsOffsetsWithoutAFingerprint) {
  append(3, "old");
  for (const char* const fingerprint : {"", "unknown"}) {
    ASSERT_OK(backend_.offsets->commit(
        "g", {{.partition = kA, .offset = 2, .fingerprint = fingerprint}}));
    open_consumer();
    EXPECT_EQ(drain(), Offsets{2});
  }
}

TEST_F(ConsumerResume, AcceptsAPositionThatTheCallerHasChanged) {
  append(3, "old");
  open_consumer();
  drain();
  std::vector<GroupOffset> positions = consumer_->positions();
  positions.at(0).offset = 1;
  ASSERT_OK(backend_.offsets->commit("g", positions));

  open_consumer();

  EXPECT_EQ(drain(), (Offsets{1, 2}));
}

TEST_F(ConsumerResume, ContinuesAfterItsLastBatchWasDeleted) {
  consume_and_commit(2);
  append(1, "new");
  ASSERT_OK(log_->delete_records(2));

  open_consumer();

  EXPECT_EQ(drain(), Offsets{2});
}

TEST_F(ConsumerResume, ContinuesAfterCompactionHasChangedOrRemovedItsLastBatch) {
  append_batch({"a", "b"}, "old");
  consume_and_commit(0);
  for (const char* const key : {"b", "a"}) {
    append_batch({key}, "new");
    ASSERT_OK(log_->roll());
    const CompactionResult pass = log_->compact().value();
    ASSERT_LT(pass.records_written, pass.records_read);

    open_consumer();

    EXPECT_EQ(drain().at(0), 2);
  }
}

TEST_F(ConsumerResume, RewindsToTheCommittedOffsetAfterAnAbort) {
  consume_and_commit(1);
  append(2, "new");
  open_consumer();
  const auto producer = Producer::open(backend_, {.transactional_id = "p"}).value();
  ASSERT_EQ(drain(), (Offsets{1, 2}));
  ASSERT_OK(producer->begin());
  ASSERT_OK(producer->send_offsets("g", consumer_->positions()));
  EXPECT_EQ(code_of(consumer_->rewind()), ErrorCode::kUnstableOffsetCommit);
  ASSERT_OK(producer->abort());

  ASSERT_OK(consumer_->rewind());

  EXPECT_EQ(drain(), (Offsets{1, 2}));
}

TEST_F(ConsumerResume, RewindsToItsFirstPositionWithoutACommit) {
  append(1, "old");
  open_consumer({.reset = OffsetReset::kLatest, .records_max = 1});
  append(2, "new");
  ASSERT_EQ(consumer_->poll().value().size(), 1U);

  ASSERT_OK(consumer_->rewind());

  EXPECT_EQ(drain(), (Offsets{1, 2}));
}

TEST_F(ConsumerResume, RewindingBelowATruncationEndsItsReport) {
  consume_and_commit(1);
  append(3, "old");
  open_consumer();
  drain();
  replace_from(2, 1);
  expect_loss("truncated", 2);

  ASSERT_OK(consumer_->rewind());

  EXPECT_EQ(drain(), (Offsets{1, 2}));
}

TEST_F(ConsumerResume, CommitsAGivenOffsetWithItsFingerprint) {
  append(4, "old");
  open_consumer();
  drain();

  ASSERT_OK(consumer_->commit(kA, 2));

  EXPECT_EQ(consumer_->positions().at(0).offset, 4);
  replace_from(2, 1);
  open_consumer();
  EXPECT_EQ(drain(), Offsets{2});
  replace_from(1, 3);
  open_consumer();
  expect_loss("has grown again");
}

TEST_F(ConsumerResume, RefusesToCommitAnOffsetWhoseRecordsWereReplaced) {
  append(4, "old");
  open_consumer();
  drain();
  replace_from(1, 4);

  EXPECT_EQ(code_of(consumer_->commit(kA, 2)), ErrorCode::kOffsetOutOfRange);
  EXPECT_OK(consumer_->commit(kA, 1));
}

TEST_F(ConsumerResume, RejectsInvalidCommitsAndRewinds) {
  open_consumer();
  const auto without_group = Consumer::open(backend_, {kA}).value();
  const GroupOffset oversized{.partition = kA, .offset = 0, .fingerprint = std::string(256, 'x')};

  EXPECT_EQ(code_of(consumer_->commit(kA, -1)), ErrorCode::kInvalidArgument);
  EXPECT_EQ(code_of(consumer_->commit(kB, 0)), ErrorCode::kNotFound);
  EXPECT_EQ(code_of(without_group->commit(kA, 0)), ErrorCode::kInvalidArgument);
  EXPECT_EQ(code_of(without_group->rewind()), ErrorCode::kInvalidArgument);
  EXPECT_EQ(code_of(backend_.offsets->commit("g", {oversized})), ErrorCode::kInvalidArgument);
}

TEST(Fingerprint, IsStoredInATaggedFieldOfTheOffsetValue) {
  using std::string_literals::operator""s;
  const std::string fingerprint = encode_fingerprint({"id", {1, 2, 0xa1b2c3d4}});

  const std::string value = encode_offset_log_value(
      {.version = 4, .offset = 3, .commit_ms = 5, .fingerprint = fingerprint});

  EXPECT_EQ(value,
            "\0\4"
            "\0\0\0\0\0\0\0\3"
            "\xff\xff\xff\xff"
            "\1"
            "\0\0\0\0\0\0\0\5"
            "\1\x80\x7d\x18"
            "\0\0\0\0\0\0\0\1"
            "\0\0\0\0\0\0\0\2"
            "\xa1\xb2\xc3\xd4"
            "\0\2id"s);
}

}  // namespace
}  // namespace oncelog::testing
