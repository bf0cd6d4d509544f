// Backend::delete_consumed.
#include "tests/txn/client/backend_fixture.h"

namespace oncelog::testing::consumed_input_test {
namespace {

class DeleteConsumed : public BackendFixture {
 protected:
  void add_segment(const char* value = "v") const {
    feed({{.value = value}});
    ASSERT_OK(log({"in", 0})->roll());
  }
  Status commit(const std::string& group, Offset offset) const {
    return backend_.offsets->commit(group, {{{"in", 0}, offset}}, {.allow_negative = true});
  }
  Offset start_after(const std::vector<std::string>& groups) const {
    EXPECT_OK(backend_.delete_consumed("in", groups));
    return log({"in", 0})->offsets().log_start;
  }
};

TEST_F(DeleteConsumed, NeedsACommitInRangeFromEveryGroup) {
  add_segment();
  add_segment();
  ASSERT_OK(commit("g", 2));
  EXPECT_EQ(start_after({"g", "h"}), 0);
  for (const Offset offset : {-1, 3, 1}) {
    ASSERT_OK(commit("h", offset));
    EXPECT_EQ(start_after({"g", "h"}), offset == 1 ? 1 : 0);
  }
}

TEST_F(DeleteConsumed, IgnoresPendingOffsetsAndStopsAtTheLastStableOffset) {
  add_segment();
  ASSERT_OK(producer_->begin());
  ASSERT_OK(producer_->send_to("in", {.value = "open"}));
  ASSERT_OK(producer_->send_offsets("g", {{{"in", 0}, 1}}));
  ASSERT_OK(producer_->flush());
  add_segment();
  EXPECT_EQ(start_after({"g"}), 0);
  ASSERT_OK(commit("h", 3));
  EXPECT_EQ(start_after({"h"}), 1);
}

TEST_F(DeleteConsumed, IgnoresACommitForOtherRecords) {
  add_segment();
  ASSERT_EQ(poll(*consumer_), "v");
  ASSERT_OK(consumer_->commit());
  ASSERT_OK(log({"in", 0})->truncate(0));
  add_segment("unread");
  EXPECT_EQ(start_after({"g"}), 0);
  ASSERT_OK(backend_.offsets->commit(
      "h", {{.partition = {"in", 0}, .offset = 1, .topic_id = "BBBBBBBBBBBBBBBBBBBBBA"}}));
  EXPECT_EQ(start_after({"h"}), 0);
}

TEST_F(DeleteConsumed, DeletesBelowAStoredStartOnlyUpToACommittedRecord) {
  ASSERT_OK(producer_->begin());
  ASSERT_OK(producer_->send_to("in", {.value = "aborted"}));
  ASSERT_OK(producer_->flush());
  ASSERT_OK(producer_->abort());
  ASSERT_OK(log({"in", 0})->roll());
  add_segment("skipped");
  const auto latest =
      Consumer::subscribe(backend_, {"in"}, {.group = "h", .reset = OffsetReset::kLatest}).value();
  EXPECT_EQ(start_after({"h"}), 0);  // the start is still provisional
  ASSERT_EQ(poll(*latest), "");
  EXPECT_EQ(start_after({"h"}), 2);
  EXPECT_EQ(start_after({"h"}), 2);
}

TEST_F(DeleteConsumed, WarnsOnceOfAGroupWithoutAnOffsetWhenADeletionIsDue) {
  const auto warnings = std::make_shared<int>(0);
  machine_.options().listener = [warnings](const StoreEvent& event) {
    if (event.message.contains("the group \"typo\"")) ++*warnings;
  };
  ASSERT_OK(reopen());
  const auto warnings_after_call = [&] {
    EXPECT_EQ(start_after({"g", "typo"}), 0);
    backend_.store->poll(0);
    return *warnings;
  };
  feed({{.value = "v"}});
  ASSERT_OK(commit("g", 1));
  EXPECT_EQ(warnings_after_call(), 0);
  ASSERT_OK(log({"in", 0})->roll());
  EXPECT_EQ(warnings_after_call(), 1);
  EXPECT_EQ(warnings_after_call(), 1);
}

TEST_F(DeleteConsumed, PostponesLessInEachOfManyPartitions) {
  feed({{.value = std::string(600'000, 'x')}});
  ASSERT_OK(commit("g", 1));
  EXPECT_EQ(start_after({"g"}), 0);
  ASSERT_OK(reopen({{"in", 32}}));
  EXPECT_EQ(start_after({"g"}), 1);
}

TEST_F(DeleteConsumed, RefusesNoGroupsAndTopicsWithState) {
  EXPECT_EQ(backend_.delete_consumed("in", {}).error().code, ErrorCode::kInvalidArgument);
  EXPECT_EQ(backend_.delete_consumed("__consumer_offsets", {"g"}).error().code,
            ErrorCode::kInvalidTopic);
  ASSERT_OK(log({"in", 0})->configure({{"cleanup.policy", "compact,delete"}}));
  EXPECT_EQ(backend_.delete_consumed("in", {"g"}).error().code, ErrorCode::kPolicyViolation);
}

class DeleteConsumedWhenFull : public DeleteConsumed,
                               public ::testing::WithParamInterface<std::string> {};
INSTANTIATE_TEST_SUITE_P(FailedLog, DeleteConsumedWhenFull, ::testing::Values("in", "out"));

TEST_P(DeleteConsumedWhenFull, FreesTheActiveSegment) {
  ASSERT_OK(backend_.close());
  StoreOptions options = options_on(machine_);
  options.background = true;
  options.reserve_bytes = 1 << 20;
  options.journal_bytes_max = 128 << 10;
  backend_ = Backend::open(options).value();
  machine_.disk().set_capacity(16 << 20);
  for (int i = 0; i < 200; ++i)
    backend_.store->poll(100'000'000);  // writes the reserve
  const std::string value(500'000, 'x');
  for (int i = 0; i < 6; ++i)
    feed({{.value = value}});
  ASSERT_OK(commit("g", 6));
  ASSERT_EQ(start_after({"g"}), 0);
  const auto filler = Producer::open(backend_, {.delivery_timeout_ms = 0}).value();
  const auto left = static_cast<std::size_t>(machine_.io().files().free_bytes("/data").value());
  ASSERT_OK(machine_.disk().write_file("/other", std::vector<std::byte>(left)));
  const Status sent = filler->send({GetParam(), 0}, {.value = std::string(1'000'000, 'x')});
  ASSERT_FALSE(sent.ok());

  EXPECT_EQ(start_after({"g"}), 6);

  EXPECT_EQ(machine_.paths_with("in-0/00000000000000000000"), std::vector<std::string>());
  EXPECT_GE(machine_.io().files().free_bytes("/data").value(), 2'000'000);
}

}  // namespace
}  // namespace oncelog::testing::consumed_input_test
