// Consumers on an event loop: prefetching, waiting and committing with callbacks.
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "tests/txn/c/fixture.h"

namespace oncelog::test::c {
namespace {

class CConsumerAsync : public CApi {
 protected:
  void SetUp() override {
    CApi::SetUp();
    open_producer();
    open_consumer({{"group.id", "g"}});
  }

  bool prefetch() {
    std::int32_t ready = 0;
    ONCELOG_EXPECT_OK(oncelog_consumer_prefetch(consumer_, &ready));
    return ready != 0;
  }
  Values poll() {
    std::size_t count = 0;
    ONCELOG_EXPECT_OK(oncelog_consumer_poll(consumer_, 0, &count));
    Values values;
    auto record = sized<oncelog_record>();
    for (std::size_t i = 0; i < count; ++i) {
      ONCELOG_EXPECT_OK(oncelog_consumer_record(consumer_, i, &record, nullptr));
      values.push_back(string_of(record.value));
    }
    return values;
  }
  std::int64_t position() {
    std::int64_t offset = -1;
    ONCELOG_EXPECT_OK(oncelog_consumer_position(consumer_, "t", 0, &offset));
    return offset;
  }
  void start_wait() {
    ONCELOG_EXPECT_OK(oncelog_consumer_wait_async(consumer_, Completions::on_status, &done_));
  }
  /// The codes of the callbacks that have run when the store has no more work.
  std::vector<int> completions() {
    ONCELOG_EXPECT_OK(oncelog_log_flush(log_));
    ONCELOG_EXPECT_OK(oncelog_store_poll(store_, 0));
    return done_.codes;
  }
};

TEST_F(CConsumerAsync, PrefetchedRecordsAreNotCommittedUntilTheyArePolled) {
  ASSERT_EQ(append(batch_of({"a", "b"})), ONCELOG_OK);
  ASSERT_TRUE(prefetch());
  ASSERT_TRUE(prefetch());
  ONCELOG_EXPECT_OK(oncelog_consumer_commit(consumer_));

  EXPECT_EQ(position(), 0);
  EXPECT_EQ(poll(), (Values{"a", "b"}));
  EXPECT_EQ(position(), 2);
  EXPECT_FALSE(prefetch());
  ONCELOG_EXPECT_OK(oncelog_consumer_rewind(consumer_));
  EXPECT_EQ(position(), 0);
}

TEST_F(CConsumerAsync, ASeekKeepsThePrefetchedRecordsOfOtherPartitions) {
  oncelog_log* other = nullptr;
  ONCELOG_EXPECT_OK(oncelog_store_open_log(store_, "u", 0, nullptr, &other));
  ONCELOG_EXPECT_OK(oncelog_log_append(other, batch_of({"other"}), nullptr, nullptr));
  oncelog_log_free(other);
  ASSERT_EQ(append(batch_of({"skipped"})), ONCELOG_OK);
  const std::vector<oncelog_partition> names{{"t", 0}, {"u", 0}};
  oncelog_consumer_free(consumer_);
  ONCELOG_EXPECT_OK(oncelog_consumer_open(store_, nullptr, names.data(), 2, nullptr, &consumer_));
  ASSERT_TRUE(prefetch());

  ONCELOG_EXPECT_OK(oncelog_consumer_seek(consumer_, "t", 0, 1));

  EXPECT_EQ(poll(), Values{"other"});
}

TEST_F(CConsumerAsync, ARewindDiscardsPrefetchedRecords) {
  ASSERT_EQ(append(batch_of({"a"})), ONCELOG_OK);
  ASSERT_EQ(poll(), Values{"a"});
  ASSERT_EQ(append(batch_of({"b"})), ONCELOG_OK);
  ASSERT_TRUE(prefetch());

  ONCELOG_EXPECT_OK(oncelog_consumer_rewind(consumer_));

  EXPECT_EQ(poll(), (Values{"a", "b"}));
}

TEST_F(CConsumerAsync, ATruncationDiscardsPrefetchedRecords) {
  ASSERT_EQ(append(batch_of({"old"})), ONCELOG_OK);
  ASSERT_TRUE(prefetch());

  ONCELOG_EXPECT_OK(oncelog_log_truncate(log_, 0));
  ASSERT_EQ(append(batch_of({"new"})), ONCELOG_OK);

  EXPECT_EQ(poll(), Values{"new"});
}

TEST_F(CConsumerAsync, AWaitEndsWithEachNewRecordAndNotBefore) {
  for (std::size_t count = 0; count < 3; ++count) {
    ASSERT_FALSE(prefetch());
    start_wait();
    EXPECT_EQ(completions().size(), count);

    ASSERT_EQ(append(batch_of({"a"})), ONCELOG_OK);
    poll_for_completions(count + 1);
    EXPECT_EQ(poll(), Values{"a"});
  }
  EXPECT_EQ(done_.codes, std::vector<int>(3, ONCELOG_OK));
}

TEST_F(CConsumerAsync, AWaitEndsAtOnceWithPrefetchedRecords) {
  ASSERT_EQ(append(batch_of({"a"})), ONCELOG_OK);
  ASSERT_TRUE(prefetch());
  start_wait();

  EXPECT_EQ(completions(), std::vector<int>{ONCELOG_OK});
}

TEST_F(CConsumerAsync, AnAbandonedWaitDoesNotHideATruncationFromTheNext) {
  ASSERT_EQ(append(batch_of({"a"})), ONCELOG_OK);
  ASSERT_EQ(poll(), Values{"a"});
  start_wait();
  ASSERT_FALSE(prefetch());
  ONCELOG_EXPECT_OK(oncelog_log_truncate(log_, 0));
  poll_for_completions(1);

  start_wait();

  EXPECT_EQ(completions().size(), 2U);
  std::int32_t ready = 0;
  EXPECT_EQ(code_of(oncelog_consumer_prefetch(consumer_, &ready)), ONCELOG_ERR_OFFSET_OUT_OF_RANGE);
}

TEST_F(CConsumerAsync, EveryWaitCompletesOnce) {
  start_wait();
  start_wait();
  EXPECT_EQ(completions().size(), 1U);

  oncelog_consumer_free(std::exchange(consumer_, nullptr));

  EXPECT_EQ(completions().size(), 2U);
}

TEST_F(CConsumerAsync, AWaitReportsAClosedLog) {
  start_wait();
  ONCELOG_EXPECT_OK(oncelog_log_close(log_));
  poll_for_completions(1);

  EXPECT_EQ(done_.codes, std::vector<int>{ONCELOG_ERR_NOT_OPEN});
}

TEST_F(CConsumerAsync, ACommitReportsItsErrorsToTheCallback) {
  ONCELOG_EXPECT_OK(
      oncelog_consumer_commit_offset_async(consumer_, "u", 0, 0, Completions::on_status, &done_));
  open_consumer();
  ONCELOG_EXPECT_OK(oncelog_consumer_commit_async(consumer_, Completions::on_status, &done_));
  ONCELOG_EXPECT_INVALID(oncelog_consumer_commit_async(consumer_, nullptr, nullptr));

  EXPECT_TRUE(done_.codes.empty());
  EXPECT_EQ(completions(), (std::vector<int>{ONCELOG_ERR_NOT_FOUND, ONCELOG_ERR_INVALID_ARGUMENT}));
}

}  // namespace
}  // namespace oncelog::test::c
