// Copies of a log, scrubs, and what a store tells of itself.
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "index/text_files.h"
#include "recovery/inspect/verify.h"
#include "tests/txn/compaction/compaction_support.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

/// Two batches of one record to a segment.
LogOptions two_batch_segments() {
  LogOptions options;
  options.segment_bytes = 2 * batch_bytes();
  return options;
}

class Insight : public ::testing::Test {
 protected:
  std::shared_ptr<Log> log_with(int batches) {
    std::shared_ptr<Log> log = store_.open_log(two_batch_segments());
    for (int i = 0; i < batches; ++i)
      must_append(*log, make_batch({}));
    return log;
  }
  std::shared_ptr<Store> open_copy() const {
    StoreOptions options;
    options.data_dirs = {"copy"};
    options.io = std::make_shared<SimIo>(disk_);
    options.driver = Driver::kCaller;
    options.background = false;
    auto store = Store::open(options);
    EXPECT_TRUE(store.ok()) << to_string(store.error());
    return *store;
  }
  void flip(const std::string& path, std::size_t position) const {
    std::vector<std::byte> bytes = *disk_->read_file(path);
    bytes.at(position) ^= std::byte{1};
    ASSERT_TRUE(disk_->write_file(path, bytes).ok());
  }

  std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  SimStore store_{disk_};
};

TEST_F(Insight, ACheckpointIsALogOfItsOwn) {
  const std::shared_ptr<Log> log = log_with(5);

  const auto end = log->checkpoint_to("copy");
  must_append(*log, make_batch({}));
  ASSERT_TRUE(log->truncate(1).ok());

  ASSERT_TRUE(end.ok()) << to_string(end.error());
  EXPECT_EQ(*end, 5);
  const std::shared_ptr<Store> other = open_copy();
  const auto copy = other->open_log({"t", 0}, two_batch_segments());
  ASSERT_TRUE(copy.ok()) << to_string(copy.error());
  EXPECT_EQ(read_offsets(**copy, Isolation::kLogEnd), (Offsets{0, 1, 2, 3, 4}));
  EXPECT_EQ(must_append(**copy, make_batch({})), 5);
  ASSERT_TRUE((*copy)->truncate(3).ok());
  EXPECT_EQ(read_offsets(*log, Isolation::kLogEnd), (Offsets{0}));
}

TEST_F(Insight, ACheckpointKeepsWhatWasDeletedDeleted) {
  const std::shared_ptr<Log> log = log_with(5);
  ASSERT_TRUE(log->delete_records(3).ok());

  ASSERT_TRUE(log->checkpoint_to("copy").ok());

  const std::shared_ptr<Store> other = open_copy();
  const auto copy = other->open_log({"t", 0}, two_batch_segments());
  ASSERT_TRUE(copy.ok()) << to_string(copy.error());
  EXPECT_EQ((*copy)->offsets().log_start, 3);
}

TEST_F(Insight, ACheckpointReplacesNothing) {
  const std::shared_ptr<Log> log = log_with(1);
  ASSERT_TRUE(log->checkpoint_to("copy").ok());

  const auto again = log->checkpoint_to("copy");
  const auto into_itself = log->checkpoint_to("data");

  ASSERT_FALSE(again.ok());
  EXPECT_EQ(again.error().code, ErrorCode::kAlreadyExists);
  ASSERT_FALSE(into_itself.ok());
  EXPECT_EQ(into_itself.error().code, ErrorCode::kLocked);
}

TEST_F(Insight, ACheckpointSurvivesAPowerCutBehindIt) {
  const std::shared_ptr<Log> log = log_with(5);
  ASSERT_TRUE(log->checkpoint_to("copy").ok());

  disk_->power_cut(PowerCut::kNoneKept, 1);

  SimIo io(disk_);
  std::vector<std::string> notes;
  const CheckpointedState root = read_checkpointed_state(io.files(), "copy", {"t", 0}, notes);
  const auto report = verify_partition(io.files(), "copy/t-0", root);
  ASSERT_TRUE(report.ok()) << to_string(report.error());
  EXPECT_FALSE(report->has_errors());
  EXPECT_EQ(report->log_end, 5);
}

TEST_F(Insight, AScrubOfASoundLogFindsNothing) {
  const std::shared_ptr<Log> log = log_with(7);

  const auto report = log->scrub();

  ASSERT_TRUE(report.ok()) << to_string(report.error());
  EXPECT_TRUE(report->findings.empty()) << to_string(report->findings.front());
  EXPECT_EQ(report->segments, 3);  // the active one is left out
  EXPECT_EQ(report->batches, 6);
  EXPECT_EQ(report->next_offset, 6);
  EXPECT_TRUE(report->finished);
}

TEST_F(Insight, AScrubTellsOfBytesThatRotted) {
  const std::shared_ptr<Log> log = log_with(5);
  flip(store_.file(2, ".log"), 65);

  const auto report = log->scrub();

  ASSERT_TRUE(report.ok());
  ASSERT_EQ(report->findings.size(), 1U);
  EXPECT_EQ(report->findings[0].file, "00000000000000000002.log");
  EXPECT_EQ(report->findings[0].position, 0);
  EXPECT_EQ(report->findings[0].offset, 2);
  EXPECT_FALSE(report->findings[0].repaired);
}

// No CRC covers the leader epoch; the chain over the headers does.
TEST_F(Insight, AScrubTellsOfALeaderEpochThatChanged) {
  const std::shared_ptr<Log> log = log_with(5);
  flip(store_.file(0, ".log"), 15);

  const auto report = log->scrub();

  ASSERT_TRUE(report.ok());
  ASSERT_EQ(report->findings.size(), 1U);
  EXPECT_EQ(report->findings[0].file, "00000000000000000000.log");
}

TEST_F(Insight, AScrubMakesDerivedFilesRightAgain) {
  constexpr std::int64_t kMarkerBytes = 78;
  LogOptions options;
  options.segment_bytes = batch_bytes() + kMarkerBytes;
  std::shared_ptr<Log> log = store_.open_log(options);
  BatchSpec aborted;
  aborted.producer_id = 7;
  aborted.epoch = 0;
  aborted.sequence = 0;
  aborted.transactional = true;
  must_append(*log, make_batch(aborted));
  must_append(*log, make_marker(7, 0, ControlType::kAbort), as_coordinator());
  for (int i = 0; i < 4; ++i)
    must_append(*log, make_batch({}));
  store_.reopen(log, options);  // its files are written, and not kept in memory
  const std::string index = store_.file(0, ".txnindex");
  const std::vector<std::byte> before = *disk_->read_file(index);
  flip(index, 3);

  const auto repaired = log->scrub();
  const auto again = log->scrub();

  ASSERT_TRUE(repaired.ok()) << to_string(repaired.error());
  ASSERT_EQ(repaired->findings.size(), 1U);
  EXPECT_EQ(repaired->findings[0].file, "00000000000000000000.txnindex");
  EXPECT_TRUE(repaired->findings[0].repaired);
  EXPECT_EQ(*disk_->read_file(index), before);
  EXPECT_TRUE(again->findings.empty());
}

TEST_F(Insight, AScrubRebuildsTheOffsetAndTimeIndexes) {
  LogOptions options;
  options.segment_bytes = 4 * batch_bytes();
  options.index_interval_bytes = 1;
  std::shared_ptr<Log> log = store_.open_log(options);
  for (int i = 0; i < 9; ++i)
    must_append(*log, make_batch({}));
  store_.reopen(log, options);
  for (const char* const suffix : {".index", ".timeindex"}) {
    const std::string index = store_.file(0, suffix);
    const std::vector<std::byte> before = *disk_->read_file(index);
    flip(index, 6);

    const auto report = log->scrub();

    ASSERT_TRUE(report.ok()) << to_string(report.error());
    ASSERT_EQ(report->findings.size(), 1U) << suffix;
    EXPECT_TRUE(report->findings[0].repaired) << suffix;
    EXPECT_EQ(*disk_->read_file(index), before) << suffix;
  }
}

TEST_F(Insight, AScrubStopsWhenToldAndGoesOnThere) {
  const std::shared_ptr<Log> log = log_with(7);
  int pieces = 0;
  ScrubOptions two;
  two.on_read = [&](std::int64_t) { return ++pieces < 2; };

  const auto first = log->scrub(two);
  ScrubOptions rest;
  rest.from = first->next_offset;
  const auto second = log->scrub(rest);

  EXPECT_FALSE(first->finished);
  EXPECT_EQ(first->next_offset, 2);
  EXPECT_TRUE(second->finished);
  EXPECT_EQ(second->segments, 2);
}

TEST_F(Insight, MetricsTellOfAnOpenTransaction) {
  const std::shared_ptr<Log> log = log_with(2);
  BatchSpec open;
  open.producer_id = 7;
  open.epoch = 0;
  open.sequence = 0;
  open.transactional = true;
  open.timestamp = kNow - 86'400'000;
  must_append(*log, make_batch(open));
  store_.io().clock().advance_ms(60'000);
  open.sequence = 1;
  must_append(*log, make_batch(open));

  const auto text = store_.store().metrics_text();

  ASSERT_TRUE(text.ok()) << to_string(text.error());
  const auto has = [&](const std::string& line) {
    return text->find('\n' + line + '\n') != std::string::npos;
  };
  EXPECT_TRUE(has("oncelog_appends_total 4")) << *text;
  EXPECT_TRUE(has(R"(oncelog_log_last_stable_offset_lag{topic="t",partition="0"} 2)")) << *text;
  EXPECT_TRUE(has(R"(oncelog_log_open_transactions{topic="t",partition="0"} 1)"));
  EXPECT_TRUE(has(R"(oncelog_log_producers{topic="t",partition="0"} 1)"));
  EXPECT_TRUE(has(R"(oncelog_append_step_seconds_count{step="write"} 4)")) << *text;
  EXPECT_NE(
      text->find("oncelog_log_oldest_open_transaction_seconds{topic=\"t\",partition=\"0\"} 60"),
      std::string::npos)
      << *text;
  EXPECT_TRUE(has(R"(oncelog_events_total{event="recovered"} 1)")) << *text;
}

TEST_F(Insight, MetricsTellOfCompactionDebtAndOfDamage) {
  LogOptions compacted = compacted_options();
  std::shared_ptr<Log> log = store_.open_log(compacted);
  for (int i = 0; i < 40; ++i)
    put(*log, std::to_string(i / 2), std::string(200, 'x'));
  ASSERT_TRUE(log->roll().ok());
  while (store_.store().poll() > 0) {  // indexes are saved, and the recovery point follows
  }
  const auto has = [&](const std::string& text) {
    return store_.store().metrics_text()->find(text) != std::string::npos;
  };
  EXPECT_FALSE(has("oncelog_log_compaction_debt_bytes{topic=\"t\",partition=\"0\"} 0\n"));
  EXPECT_TRUE(has("\noncelog_damaged_logs 0\n"));
  must_compact(*log);
  EXPECT_TRUE(has("oncelog_log_compaction_debt_bytes{topic=\"t\",partition=\"0\"} 0\n"));

  log.reset();
  ASSERT_TRUE(store_.store().close().ok());
  flip(store_.file(0, ".log"), 65);
  ASSERT_TRUE(disk_->remove_file("data/t-0/oncelog.sidecar").ok());  // so that all is read
  store_.open();
  ASSERT_FALSE(store_.store().open_log({"t", 0}, compacted).ok());

  EXPECT_TRUE(has("\noncelog_damaged_logs 1\n"));
}

TEST(StoreEvent, IsOneLineOfOneForm) {
  const StoreEvent event{
      StoreEvent::Kind::kCut, {"orders", 3}, "a \"torn\" tail\nwas cut", 1700000000041};

  EXPECT_EQ(to_string(event),
            "time=2023-11-14T22:13:20.041Z level=warn event=cut log=orders-3 "
            R"(message="a \"torn\" tail\nwas cut")");
  EXPECT_EQ(to_string(StoreEvent{StoreEvent::Kind::kDirectoryFailed, {}, "/data", 1700000000041}),
            "time=2023-11-14T22:13:20.041Z level=error event=directory_failed log=- "
            R"(message="/data")");
}

}  // namespace
}  // namespace oncelog::testing
