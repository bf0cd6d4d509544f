// The cost of reading records, its errors, and changes of the log during a read.
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/read/record_read_support.h"

namespace oncelog::testing::record_read_test {
namespace {

constexpr std::int64_t kKiB = 1024;
/// A batch of one record from `fill` has a little less.
constexpr std::int64_t kBatchBytes = 280;

class RecordRead : public ::testing::Test {
 protected:
  Log& log() { return *world_.log; }

  /// Appends `count` batches of one record, `stride` offsets apart, after a gap.
  void fill(int count, Offset gap = 0, Offset stride = 1, ProducerId producer = kNoProducerId) {
    Offset offset = log().offsets().log_end + gap;
    std::vector<std::byte> bytes;
    for (int i = 0; i < count; ++i, offset += stride) {
      BatchSpec spec{.value = std::string(200, 'v')};
      if (producer != kNoProducerId) spec = {producer, 0, i, 1, true, kNow, spec.value};
      const Buffer batch = numbered(make_batch(spec), offset);
      bytes.insert(bytes.end(), batch.bytes().begin(), batch.bytes().end());
    }
    must_append(log(), Buffer(std::move(bytes)), as_replica());
  }

  void fill_segments(int count) {
    for (int i = 0; i < count; ++i) {
      fill(100);
      ASSERT_OK(log().roll());
    }
  }

  void delete_below(Offset offset) {
    ASSERT_OK(log().delete_records(offset));
    ASSERT_OK(log().apply_retention());
  }

  void expect_read(const RecordReadOptions& options, const Offsets& offsets,
                   std::int64_t bytes_max) {
    const std::unique_ptr<ReadOnlyLog> view = world_.view();
    const auto read_open = [&] { EXPECT_EQ(outcome_of_read(log(), options).offsets, offsets); };
    const auto read_view = [&] { EXPECT_EQ(outcome_of_read(*view, options).offsets, offsets); };
    const std::int64_t bytes = bytes_read_by(world_.machine.io(), read_open);
    EXPECT_GT(bytes, 0);
    EXPECT_LE(bytes, bytes_max);
    // A view also rereads the end of the segment after each read, to notice a truncation.
    EXPECT_LE(bytes_read_by(*world_.reader_io, read_view), bytes_max + 24 * kKiB);
  }

  ReadMachine world_{{.file_delete_delay_ms = 0, .cleanup_compact = true}};
};

TEST_F(RecordRead, AFewRecordsOfALargeLogCostAFewKilobytes) {
  fill(10'000);

  expect_read({.from = 5000, .count = 3}, {5000, 5001, 5002}, 12 * kKiB);
  expect_read({.from = 5000, .end = 5003}, {5000, 5001, 5002}, 12 * kKiB);
  expect_read({.last = 3}, {9997, 9998, 9999}, 12 * kKiB);
  expect_read({.end = 5000, .last = 3}, {4997, 4998, 4999}, 12 * kKiB);
}

TEST_F(RecordRead, TheLastRecordsAreReadAboutTwice) {
  fill(10'000);

  expect_read({.last = 1000}, offsets_between(9000, 10'000), 2200 * kBatchBytes);
}

TEST_F(RecordRead, ALongGapDoesNotMakeTheSearchReadTheRecordsBeforeIt) {
  fill(10'000);
  fill(1, 1'000'000);

  expect_read({.last = 3}, {9998, 9999, 1'010'000}, 600 * kKiB);
  expect_read({.count = 1, .last = 1001}, {9000}, 3500 * kBatchBytes);
}

TEST_F(RecordRead, TheLastOfSparseRecordsAreFoundInFewSteps) {
  fill(10'000, 0, 1000);

  expect_read({.count = 1, .last = 500}, {9'500'000}, 2000 * kBatchBytes);
}

TEST_F(RecordRead, AnAbortedTailDoesNotMakeTheSearchReadTheRecordsBeforeIt) {
  fill(10'000);
  RecordBatchBuilder aborted(
      {.producer = {7, 0}, .base_sequence = 0, .transactional = true, .codec = Codec::kZstd});
  for (int i = 0; i < 9000; ++i)
    aborted.add({.timestamp_ms = kNow, .key = "k"});
  must_append(log(), std::move(aborted).finish());
  must_append(log(), make_marker(7, 0, ControlType::kAbort), as_coordinator());

  expect_read({.last = 2}, {9998, 9999}, 200 * kKiB);
}

TEST_F(RecordRead, SkipsMarkersAndAbortedRecordsWithoutCountingThem) {
  fill(2);
  fill(2, 0, 1, 7);
  must_append(log(), make_marker(7, 0, ControlType::kAbort), as_coordinator());
  fill(1, 0, 1, 8);
  must_append(log(), make_marker(8, 0, ControlType::kCommit), as_coordinator());
  fill(1, 0, 1, 9);

  EXPECT_EQ(outcome_of_read(log(), {}), (ReadOutcome{{0, 1, 5}, 7}));
  EXPECT_EQ(outcome_of_read(log(), {.last = 2}), (ReadOutcome{{1, 5}, 7}));
  EXPECT_EQ(outcome_of_read(log(), {.from = 1, .count = 2}), (ReadOutcome{{1, 5}, 6}));
  EXPECT_EQ(outcome_of_read(log(), {.isolation = Isolation::kReadUncommitted, .last = 3}),
            (ReadOutcome{{3, 5, 7}, 8}));
}

TEST_F(RecordRead, RejectsNegativeLimitsAndANullVisitor) {
  fill(1);
  const std::unique_ptr<ReadOnlyLog> view = world_.view();
  const ReadOutcome invalid{.error = ErrorCode::kInvalidArgument};

  for (const RecordReadOptions& options :
       std::vector<RecordReadOptions>{{.end = -1}, {.count = -1}, {.last = -1}}) {
    EXPECT_EQ(outcome_of_read(log(), options), invalid);
    EXPECT_EQ(outcome_of_read(*view, options), invalid);
  }
  EXPECT_EQ(log().read({}, nullptr).error().code, ErrorCode::kInvalidArgument);
  EXPECT_EQ(view->read({}, nullptr).error().code, ErrorCode::kInvalidArgument);
}

TEST_F(RecordRead, AcceptsTheLargestLimits) {
  fill(2);
  const RecordReadOptions options{.end = kUnlimited, .count = kUnlimited, .last = kUnlimited};

  EXPECT_EQ(outcome_of_read(log(), options), (ReadOutcome{{0, 1}, 2}));
  EXPECT_EQ(outcome_of_read(*world_.view(), options), (ReadOutcome{{0, 1}, 2}));
}

TEST_F(RecordRead, FailsOnAClosedLogEvenIfItSelectsNothing) {
  ASSERT_OK(log().close());

  EXPECT_EQ(outcome_of_read(log(), {.count = 0}).error, ErrorCode::kNotOpen);
}

TEST_F(RecordRead, TheVisitorCanReadAndAppendAndDoesNotSeeItsAppends) {
  fill(40);

  const ReadOutcome outcome = outcome_of_read(log(), {}, [&](const RecordView& record) {
    const Offset copy = log().append_record({.key = "k", .value = "copy"}).value().first_offset;
    EXPECT_EQ(outcome_of_read(log(), {.last = 1}).offsets, Offsets{copy});
    return record.value_string().starts_with("vvv");
  });

  EXPECT_EQ(outcome, (ReadOutcome{offsets_between(0, 40), 40}));
}

TEST_F(RecordRead, IsAllowedInACallback) {
  ReadOutcome outcome;

  log().append_record({.key = "k"}, {},
                      [&](const Result<AppendResult>&) { outcome = outcome_of_read(log(), {}); });
  world_.machine.run_until_idle();

  EXPECT_EQ(outcome, (ReadOutcome{{0}, 1}));
}

TEST_F(RecordRead, ADeletionBeforeTheFirstVisitRestartsOnlyAReadWithoutAStart) {
  fill_segments(3);
  const auto read_during_deletion = [&](const RecordReadOptions& options, Offset start) {
    bool has_deleted = false;
    world_.machine.on_operation([&](const SimOperation& operation) {
      if (operation.kind == SimOperationKind::kRead && !std::exchange(has_deleted, true))
        delete_below(start);
    });
    const ReadOutcome outcome = outcome_of_read(log(), options);
    world_.machine.on_operation(nullptr);
    return outcome;
  };

  EXPECT_EQ(read_during_deletion({.count = 1}, 100), (ReadOutcome{{100}, 101}));
  EXPECT_EQ(read_during_deletion({.from = 100}, 200).error, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(read_during_deletion({.last = 50}, 298), (ReadOutcome{{298, 299}, 300}));
}

TEST_F(RecordRead, ADeletionAfterAVisitFailsTheReadInsteadOfSkippingRecords) {
  fill_segments(5);
  const auto expect_failure = [&](auto& reader, Offset first) {
    const ReadOutcome outcome = outcome_of_read(reader, {}, [&](const RecordView& record) {
      if (record.offset == first) delete_below(first + 200);
      return true;
    });
    EXPECT_EQ(outcome.error, ErrorCode::kOffsetOutOfRange);
    EXPECT_EQ(outcome.offsets, offsets_between(first, first + std::ssize(outcome.offsets)));
  };

  expect_failure(log(), 0);
  expect_failure(*world_.view(), 200);
}

TEST_F(RecordRead, AViewThatRefreshesBeforeTheFirstVisitSelectsAgain) {
  fill_segments(2);
  const std::unique_ptr<ReadOnlyLog> view = world_.view();
  fill(2);
  delete_below(200);

  EXPECT_EQ(outcome_of_read(*view, {.last = 5}), (ReadOutcome{{200, 201}, 202}));
}

TEST_F(RecordRead, ACompactionDuringTheReadHidesNoKey) {
  const std::string value(3000, 'v');
  const auto put = [&](const std::string& key) {
    ASSERT_OK(log().append_record({.key = key, .value = value}));
    ASSERT_OK(log().roll());
  };
  const std::set<std::string> keys{"a", "b", "c", "d", "e", "f"};
  const auto expect_all_keys = [&](auto& reader) {
    std::set<std::string> seen;
    ASSERT_OK(reader.read({}, [&](const RecordView& record) {
      if (seen.empty()) {
        put("f");
        EXPECT_OK(log().compact());
      }
      seen.emplace(record.key_string());
      return true;
    }));
    EXPECT_EQ(seen, keys);
  };
  for (const std::string& key : keys)
    put(key);

  expect_all_keys(log());
  expect_all_keys(*world_.view());
}

TEST(ReadOnlyRecordRead, ARefreshAfterAVisitContinuesTheSameSelection) {
  for (const auto& [options, expected] : std::vector<std::pair<RecordReadOptions, ReadOutcome>>{
           {{}, {offsets_between(0, 9), 9}},
           {{.count = 5}, {offsets_between(0, 5), 5}},
           {{.last = 7}, {offsets_between(1, 8), 8}},
           {{.end = 7, .count = 9, .last = 6}, {offsets_between(1, 7), 7}}}) {
    ReadMachine world({.file_delete_delay_ms = 0, .cleanup_compact = true});
    const auto append = [&world](int key) {
      ASSERT_OK(world.log->append_record({.key = std::to_string(key), .value = "v"}));
      if (key % 2 == 1) {
        ASSERT_OK(world.log->roll());
      }
    };
    for (int key = 0; key < 8; ++key)
      append(key);
    const std::unique_ptr<ReadOnlyLog> view = world.view();

    const ReadOutcome outcome = outcome_of_read(*view, options, [&](const RecordView& record) {
      if (record.offset != 1) return true;
      append(8);
      return world.log->compact().ok();  // merges the segments
    });

    EXPECT_EQ(outcome, expected);
    EXPECT_EQ(view->offsets().log_end, 9);
  }
}

TEST_F(RecordRead, ReportsCorruptionOnlyInsideTheRange) {
  fill_segments(1);
  fill(1);
  const std::unique_ptr<ReadOnlyLog> view = world_.view();
  const std::string path = "/data/t-0/00000000000000000000.log";
  const auto file = world_.machine.io().files().open(path, OpenMode::kReadWrite).value();
  ASSERT_OK(file->write_at(file->stat().value().size / 2 + 100, std::array{std::byte{'x'}}));

  for (const ReadOutcome& outcome :
       {outcome_of_read(*view, {.end = 50}), outcome_of_read(log(), {.end = 50})})
    EXPECT_EQ(outcome, (ReadOutcome{offsets_between(0, 50), 50}));
  for (const ReadOutcome& outcome : {outcome_of_read(*view, {}), outcome_of_read(log(), {})})
    EXPECT_EQ(outcome, (ReadOutcome{offsets_between(0, 50), kNoOffset, ErrorCode::kDamaged}));
  EXPECT_EQ(outcome_of_read(log(), {.last = 60}), ReadOutcome{.error = ErrorCode::kDamaged});
}

}  // namespace
}  // namespace oncelog::testing::record_read_test
