// The offsets that a consumer stores by itself: its start, and advances past markers.
#include "tests/txn/client/backend_fixture.h"

namespace oncelog::testing::stored_start_test {
namespace {

class StoredStart : public BackendFixture {
 protected:
  void SetUp() override {
    BackendFixture::SetUp();
    feed({{.value = "a"}, {.value = "b"}, {.value = "c"}, {.value = "d"}});
  }
  void subscribe(OffsetReset reset = OffsetReset::kEarliest) {
    consumer_ = Consumer::subscribe(backend_, {"in"}, {.group = "g", .reset = reset}).value();
  }
  Status seek(Offset offset) const { return consumer_->seek({"in", 0}, offset); }
  void look_at_last_record() {
    subscribe();
    ASSERT_OK(seek(3));
    ASSERT_EQ(poll(*consumer_), "d");
  }
  void commit_metadata_before_a_marker() const {
    ASSERT_OK(producer_->begin());
    ASSERT_OK(producer_->send_to("in", {.value = "e"}));
    ASSERT_OK(producer_->send_offsets("g", {{{"in", 0}, 5, 7, "total=5"}}));
    ASSERT_OK(producer_->commit());
  }
  GroupOffset stored() const { return backend_.offsets->offsets("g").value().at(0); }
};

TEST_F(StoredStart, IsLoweredByASeekAndNeverRaised) {
  look_at_last_record();
  ASSERT_EQ(stored().offset, 3);

  ASSERT_OK(seek(1));
  EXPECT_EQ(stored().offset, 1);
  ASSERT_OK(seek(2));
  ASSERT_EQ(poll(*consumer_), "cd");

  subscribe();
  EXPECT_EQ(poll(*consumer_), "bcd");
}

TEST_F(StoredStart, IsNotLoweredBelowWhereTheConsumerOpened) {
  subscribe(OffsetReset::kLatest);
  feed({{.value = "e"}, {.value = "f"}});
  ASSERT_OK(seek(5));
  ASSERT_EQ(poll(*consumer_), "f");

  ASSERT_OK(seek(0));

  subscribe();
  EXPECT_EQ(poll(*consumer_), "ef");
}

TEST_F(StoredStart, IsLoweredWhileItsFirstWriteIsQueued) {
  subscribe();
  ASSERT_OK(seek(3));
  consumer_->when([](const Status&) {});

  ASSERT_OK(seek(0));

  EXPECT_EQ(stored().offset, 0);
}

TEST_F(StoredStart, IsLoweredByTheNextPollIfTheSeekCouldNotWrite) {
  look_at_last_record();
  ASSERT_OK(producer_->begin());
  ASSERT_OK(producer_->send_offsets("g", consumer_->positions()));
  ASSERT_OK(seek(0));
  ASSERT_OK(producer_->abort());

  ASSERT_EQ(poll(*consumer_), "abcd");

  EXPECT_EQ(stored().offset, 0);
}

TEST_F(StoredStart, DoesNotReplaceAQueuedCommit) {
  look_at_last_record();
  consumer_->commit(nullptr);

  ASSERT_OK(seek(0));
  ASSERT_OK(log({"__consumer_offsets", 0})->flush());
  ASSERT_EQ(poll(*consumer_), "abcd");

  EXPECT_EQ(stored().offset, 4);
}

TEST_F(StoredStart, DoesNotReplaceAnotherWritersCommit) {
  look_at_last_record();
  ASSERT_OK(backend_.offsets->commit("g", {{{"in", 0}, 3}}));

  ASSERT_OK(seek(0));

  EXPECT_EQ(stored().offset, 3);
}

TEST_F(StoredStart, IsNeverNegative) {
  subscribe(OffsetReset::kLatest);
  ASSERT_OK(seek(-1));
  ASSERT_FALSE(consumer_->poll().ok());

  subscribe(OffsetReset::kLatest);
  EXPECT_EQ(consumer_->positions().at(0).offset, 4);
}

TEST_F(StoredStart, IsNotLoweredByASeekOutOfRange) {
  look_at_last_record();
  ASSERT_OK(log({"in", 0})->delete_records(2));

  ASSERT_OK(seek(1));
  ASSERT_OK(seek(-1));

  EXPECT_EQ(stored().offset, 3);
}

TEST_F(StoredStart, DoesNotUndoADeletion) {
  look_at_last_record();
  ASSERT_OK(backend_.offsets->remove("g"));

  ASSERT_OK(seek(0));

  EXPECT_TRUE(backend_.offsets->offsets("g").value().empty());
}

using StoredAdvance = StoredStart;

TEST_F(StoredAdvance, KeepsTheApplicationsFields) {
  commit_metadata_before_a_marker();
  subscribe();

  ASSERT_EQ(poll(*consumer_), "");

  EXPECT_EQ(stored().offset, 6);
  EXPECT_EQ(stored().metadata, "total=5");
  EXPECT_EQ(stored().leader_epoch, 7);
}

TEST_F(StoredAdvance, KeepsMetadataAboveALimitThatWasLowered) {
  commit_metadata_before_a_marker();
  ASSERT_OK(backend_.close());
  backend_ =
      Backend::open(options_on(machine_), {{"in"}}, {.offsets = {.metadata_bytes_max = 1}}).value();
  subscribe();

  ASSERT_EQ(poll(*consumer_), "");

  EXPECT_EQ(stored().offset, 6);
  EXPECT_EQ(stored().metadata, "total=5");
}

}  // namespace
}  // namespace oncelog::testing::stored_start_test
