// Compaction neither spreads corruption nor removes its evidence.
#include "tests/txn/corruption/corrupt_log.h"

namespace oncelog::testing {
namespace {

using CompactionOfCorruptLog = CorruptLog;
class CompactionOfCorruptBit : public AnyCorruptBit {};
INSTANTIATE_TEST_SUITE_P(Bits, CompactionOfCorruptBit, kAnyBit);

TEST_P(CompactionOfCorruptBit, ReportsTheSegmentAndCleansOnlyBelowIt) {
  fill(3);
  flip(10, 19, GetParam());
  const auto corrupt = bytes_of(10);
  const auto later = bytes_of(20);

  for (int pass = 0; pass < 3; ++pass) {
    const CompactionResult result = must_compact(*log_);
    ASSERT_EQ(result.skipped.size(), 1U);
    EXPECT_LE(result.cleaned_to, 10);
  }

  EXPECT_TRUE(is_reported(10));
  EXPECT_EQ(damage_events(), 1);
  EXPECT_EQ(bytes_of(10), corrupt);
  EXPECT_EQ(bytes_of(20), later);
  EXPECT_EQ(fetch({.offset = 0}).value().batches().front().header().base_offset, 7);
  EXPECT_TRUE(machine_.paths_with(".cleaned").empty());
  EXPECT_EQ(log_->compact({.only_if_due = true}).value().bytes_read, 0);
}

TEST_P(CompactionOfCorruptBit, StopsAtASegmentThatAnEarlierPassCleaned) {
  fill();
  must_compact(*log_);
  put(*log_, "10", "newer");
  ASSERT_OK(log_->roll());
  flip(0, 4, GetParam());
  const auto corrupt = bytes_of(0);

  const CompactionResult result = must_compact(*log_);

  EXPECT_EQ(result.cleaned_to, result.cleaned_from);
  EXPECT_EQ(result.records_read, 0);
  EXPECT_TRUE(is_reported(0));
  EXPECT_EQ(bytes_of(0), corrupt);
  EXPECT_TRUE(machine_.paths_with(".cleaned").empty());
}

TEST_F(CompactionOfCorruptLog, KeepsLaterCommitsWhenAnAbortMarkerIsUnreadable) {
  create();
  const auto transact = [&](Sequence sequence, ControlType type) {
    const BatchSpec spec{.producer_id = 7, .epoch = 0, .sequence = sequence, .transactional = true};
    must_append(*log_, make_keyed({{"key" + std::to_string(sequence), "v"}}, spec));
    must_append(*log_, make_marker(7, 0, type), as_coordinator());
  };
  put(*log_, "first", "a value of some length");
  transact(0, ControlType::kAbort);
  const Offset intact = log_->roll().value();
  for (Sequence sequence = 1; sequence <= 5; ++sequence)
    transact(sequence, ControlType::kCommit);
  ASSERT_OK(log_->roll());
  const auto committed = bytes_of(intact);
  flip(0, 0, kValueBit);

  must_compact(*log_);
  must_compact(*log_);

  EXPECT_EQ(bytes_of(intact), committed);
}

TEST_F(CompactionOfCorruptLog, DoesNotMergeAwayASegmentThatLostItsBatches) {
  fill();
  ASSERT_OK(machine_.disk().write_file(path(10), {}));

  must_compact(*log_);

  EXPECT_TRUE(is_reported(10));
  EXPECT_ERROR(ErrorCode::kDamaged, fetch({.offset = 10}));
}

TEST_F(CompactionOfCorruptLog, ReportsAMissingSegment) {
  fill();
  stop();
  ASSERT_OK(start());
  remove(path(10));

  EXPECT_FALSE(log_->compact().ok());

  EXPECT_TRUE(is_reported(10));
}

TEST_F(CompactionOfCorruptLog, VerifiesTheRestOfASegmentWhenTheKeysFillTheMemory) {
  options_.cleaner_memory_bytes_max = 1024;
  create();
  put(*log_, "key", "old");
  ASSERT_OK(log_->roll());
  must_compact(*log_);
  put(*log_, "key", "new");
  for (int i = 0; i < 200; ++i)
    put(*log_, std::to_string(i), "v");
  ASSERT_OK(log_->roll());
  options_.segment_bytes = 1024;  // so that the segments are cleaned separately
  ASSERT_OK(log_->set_options(options_));
  flip(1, 1, kEpochBit);
  const auto first = bytes_of(0);

  must_compact(*log_);

  EXPECT_TRUE(is_reported(1));
  EXPECT_EQ(bytes_of(0), first);
}

TEST_F(CompactionOfCorruptLog, NoSingleWrongReadReachesANewSegment) {
  bool was_hit = true;
  for (std::int64_t nth = 1; was_hit; ++nth) {
    SCOPED_TRACE(nth);
    if (log_) {
      ASSERT_OK(machine_.store().delete_log(name_));
    }
    options_.segment_bytes = 1024;
    create();
    for (const char* key : {"a", "b", "c", "d", "c"})
      put(*log_, key, "v");
    ASSERT_OK(log_->roll());
    const Table before = table_of(contents_of(*log_));
    const std::int64_t hits = machine_.faults().hits();
    ASSERT_OK(machine_.faults().add(
        {.on = FaultPoint::kRead, .file = "*.log", .nth = nth, .flip_bit = true}));

    must_compact(*log_);

    was_hit = machine_.faults().hits() > hits;
    machine_.faults().clear();
    EXPECT_EQ(log_->integrity().ok(), !was_hit);
    EXPECT_TRUE(log_->scrub().value().findings.empty());
    stop();
    ASSERT_OK(start());
    ASSERT_EQ(table_of(contents_of(*log_)), before);
    EXPECT_TRUE(was_hit || nth > 3) << "keys, batches and the unchanged prefix are each read";
  }
}

TEST_F(CompactionOfCorruptLog, ResumesOnceATruncationHasRemovedTheCorruption) {
  fill(3);
  flip(10, 15, kValueBit);
  must_compact(*log_);

  ASSERT_OK(log_->truncate(15));
  ASSERT_OK(log_->roll());
  const CompactionResult result = must_compact(*log_);

  EXPECT_TRUE(result.skipped.empty());
  EXPECT_EQ(offsets_of(contents_of(*log_)), (Offsets{12, 13, 14}));
}

}  // namespace
}  // namespace oncelog::testing
