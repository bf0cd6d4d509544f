// Taking a log back: truncate, truncate_fully, delete_records, and what reopening finds then.
#include <span>
#include <string>

#include <gtest/gtest.h>

#include "index/sidecar.h"
#include "index/text_files.h"
#include "tests/support/assert_ok.h"
#include "tests/support/sim_machine.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

/// Ten batches of ten records in segments of three.
LogOptions segments_of_three() {
  LogOptions options;
  options.segment_bytes = 3 * static_cast<std::int64_t>(make_batch({.count = 10}).size());
  return options;
}

void fill(Log& log, int batches = 10) {
  for (int i = 0; i < batches; ++i)
    must_append(log, make_batch({.count = 10}));
}

TEST(LogTruncate, APowerLossThatKeepsSomeRemovedPagesIsNotCorruption) {
  LogOptions options;
  options.unsynced_bytes_max = 4096;
  SimMachine machine;
  ASSERT_OK(machine.start({"/data"}));
  const std::shared_ptr<Log> log = machine.store().open_log({"t", 0}, options).value();
  for (int i = 0; i < 60; ++i)
    must_append(*log, make_batch({.value = std::string(1000, 'x')}));
  std::shared_ptr<SimDisk> unsynced;
  machine.on_operation([&](const SimOperation&) {
    const auto segment = machine.disk().read_file("/data/t-0/00000000000000000000.log");
    if (!unsynced && segment.value().size() < 4096) unsynced = machine.disk().clone();
  });

  const Status truncated = log->truncate(2);

  machine.on_operation(nullptr);
  ASSERT_OK(truncated);
  ASSERT_TRUE(unsynced);
  int holed = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    SimMachine crashed(unsynced->clone());
    crashed.lose_power(PowerCut::kSubset, seed);
    ASSERT_OK(crashed.start({"/data"}));
    const auto reopened = crashed.store().open_log({"t", 0}, options);
    ASSERT_OK(reopened);
    EXPECT_GE((*reopened)->offsets().log_end, 2);
    if ((*reopened)->recovery_report().verdict == Verdict::kHoledTail) ++holed;
  }
  EXPECT_GT(holed, 0);
  const auto sidecar = machine.disk().read_file("/data/t-0/oncelog.sidecar").value();
  EXPECT_EQ(decode_sidecar(sidecar).value().active.unsynced_bytes_max, 4096);
}

TEST(LogTruncate, CutsAtEveryKindOfPlaceAndGoesOn) {
  for (const Offset to : {0, 10, 25, 30, 31, 59, 60, 61, 95, 99}) {
    for (const Restart how : kRestarts) {
      SCOPED_TRACE(std::to_string(to) + " restart " + std::to_string(static_cast<int>(how)));
      SimStore store;
      std::shared_ptr<Log> log = store.open_log(segments_of_three());
      fill(*log);

      ASSERT_TRUE(log->truncate(to).ok());
      EXPECT_EQ(log->offsets().log_end, to);
      restart(store, log, how, segments_of_three());

      ASSERT_TRUE(log);
      const Offset kept = to / 10 * 10;
      EXPECT_EQ(read_offsets(*log, Isolation::kLogEnd).size(), static_cast<std::size_t>(kept));
      const Offset next = must_append(*log, make_batch({.count = 3}));
      EXPECT_GE(next, kept);
      EXPECT_LE(next, to);
      restart(store, log, how, segments_of_three());
      ASSERT_TRUE(log);
      EXPECT_EQ(read_offsets(*log, Isolation::kLogEnd).size(), static_cast<std::size_t>(kept + 3));
      EXPECT_EQ(log->offsets().log_end, next + 3);
    }
  }
}

TEST(LogTruncate, ARollBehindACutInsideABatchLeavesNoGap) {
  enum class Then { kRoll, kRollAndAppend, kAppendThatRolls };
  for (const Then then : {Then::kRoll, Then::kRollAndAppend, Then::kAppendThatRolls}) {
    for (const bool sidecar : {true, false}) {
      for (const Restart how : kRestarts) {
        SCOPED_TRACE("then " + std::to_string(static_cast<int>(then)) + " restart " +
                     std::to_string(static_cast<int>(how)) + (sidecar ? "" : " no sidecar"));
        SimStore store;
        std::shared_ptr<Log> log = store.open_log(segments_of_three());
        fill(*log, 3);

        ASSERT_TRUE(log->truncate(25).ok());
        if (then != Then::kAppendThatRolls) {
          EXPECT_EQ(log->roll().value(), 20);  // where the data ends
          EXPECT_EQ(log->roll().value(), 20);  // an empty one stays
        }
        std::size_t count = 20;
        if (then == Then::kRollAndAppend) {
          EXPECT_EQ(must_append(*log, make_batch({.count = 3})), 25);
          count += 3;
        } else if (then == Then::kAppendThatRolls) {
          EXPECT_EQ(must_append(*log, make_batch({.count = 20})), 25);
          count += 20;
        }
        EXPECT_EQ(read_offsets(*log, Isolation::kLogEnd).size(), count);
        if (!sidecar && how == Restart::kClean) {
          ASSERT_TRUE(store.store().close().ok());
          ASSERT_TRUE(store.io().files().unlink("data/t-0/oncelog.sidecar").ok());
        }
        restart(store, log, how, segments_of_three());

        ASSERT_TRUE(log);
        EXPECT_TRUE(log->recovery_report().gaps.empty());
        EXPECT_EQ(read_offsets(*log, Isolation::kLogEnd).size(), count);
        must_append(*log, make_batch({}));
        EXPECT_EQ(read_offsets(*log, Isolation::kLogEnd).size(), count + 1);
      }
    }
  }
}

TEST(LogTruncate, BelowTheFirstSegmentStartsAnewThere) {
  for (const Restart how : kRestarts) {
    SimStore store;
    std::shared_ptr<Log> log = store.open_log(segments_of_three());
    fill(*log);
    ASSERT_EQ(log->delete_records(60).value(), 60);
    EXPECT_EQ(log->apply_retention().value(), 2U);
    ASSERT_TRUE(log->truncate(25).ok());
    restart(store, log, how, segments_of_three());
    EXPECT_EQ(log->offsets().log_start, 25);
    EXPECT_EQ(log->offsets().log_end, 25);
    EXPECT_EQ(must_append(*log, make_batch({})), 25);
    EXPECT_EQ(read_offsets(*log, Isolation::kLogEnd), (Offsets{25}));
  }
}

TEST(LogTruncate, BelowTheLogStartLowersIt) {
  for (const Restart how : kRestarts) {
    SimStore store;
    std::shared_ptr<Log> log = store.open_log(segments_of_three());
    fill(*log);
    ASSERT_EQ(log->delete_records(25).value(), 25);
    ASSERT_TRUE(log->truncate(20).ok());
    restart(store, log, how, segments_of_three());
    EXPECT_EQ(log->offsets().log_start, 20);
    EXPECT_EQ(log->offsets().log_end, 20);
    EXPECT_EQ(must_append(*log, make_batch({})), 20);
  }
}

TEST(LogTruncate, FullyStartsAtTheOffsetGiven) {
  for (const Offset at : {Offset{0}, Offset{25}, Offset{500}, Offset{5'000'000'000}}) {
    for (const Restart how : kRestarts) {
      SimStore store;
      std::shared_ptr<Log> log = store.open_log(segments_of_three());
      ASSERT_TRUE(log->assign_leader_epoch(1).ok());
      must_append(*log, make_batch({.producer_id = 7, .epoch = 0, .sequence = 0}));
      fill(*log);
      ASSERT_TRUE(log->truncate_fully(at).ok());
      restart(store, log, how, segments_of_three());
      ASSERT_TRUE(log);
      EXPECT_EQ(log->offsets().log_start, at);
      EXPECT_EQ(log->offsets().log_end, at);
      EXPECT_EQ(log->offsets().high_watermark, at);
      EXPECT_TRUE(log->state()->producers.empty());
      EXPECT_TRUE(log->state()->leader_epochs.empty());
      EXPECT_EQ(must_append(*log, make_batch({})), at);
      restart(store, log, how, segments_of_three());
      EXPECT_EQ(read_offsets(*log, Isolation::kReadCommitted), (Offsets{at}));
    }
  }
}

TEST(LogTruncate, AboveTheEndIsNothing) {
  SimStore store;
  const std::shared_ptr<Log> log = store.open_log();
  fill(*log, 1);
  EXPECT_TRUE(log->truncate(11).ok());
  EXPECT_EQ(log->truncate(-1).error().code, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(log->truncate_fully(-1).error().code, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(log->offsets().log_end, 10);
}

TEST(LogTruncate, H113ToTheEndRemovesAnEpochWithoutData) {
  for (const Restart how : kRestarts) {
    SimStore store;
    std::shared_ptr<Log> log = store.open_log();
    ASSERT_TRUE(log->assign_leader_epoch(0).ok());
    fill(*log, 1);
    ASSERT_TRUE(log->assign_leader_epoch(3).ok());
    ASSERT_TRUE(log->truncate(10).ok());
    restart(store, log, how);
    EXPECT_EQ(log->leader_epoch(), 0);
    ASSERT_EQ(log->state()->leader_epochs.size(), 1U);
  }
}

TEST(LogTruncate, RemovesEpochsAboveTheCut) {
  SimStore store;
  std::shared_ptr<Log> log = store.open_log();
  for (const LeaderEpoch epoch : {0, 1, 3}) {
    ASSERT_TRUE(log->assign_leader_epoch(epoch).ok());
    fill(*log, 1);
  }
  ASSERT_TRUE(log->truncate(15).ok());
  EXPECT_EQ(log->leader_epoch(), 1);
  EXPECT_EQ(log->end_offset_for_epoch(0)->end_offset, 10);
  store.kill_and_reopen(log);
  EXPECT_EQ(log->leader_epoch(), 0) << "its only batch was cut";
}

TEST(LogTruncate, PagesStayReadableWhatsoeverIsCut) {
  for (const Offset to : {0, 15, 30, 50}) {
    SimStore store;
    std::shared_ptr<Log> log = store.open_log(segments_of_three());
    fill(*log);
    FetchBuffer buffer;
    FetchRequest request;
    request.file_ranges_only = true;
    const FetchPage page = log->fetch(request, buffer).value();
    const auto read = [&page] {
      std::vector<std::byte> all;
      for (const FileRange& range : page.file_ranges()) {
        std::vector<std::byte> part(static_cast<std::size_t>(range.bytes));
        EXPECT_EQ(range.file->read_at(range.position, part).value(), part.size());
        all.insert(all.end(), part.begin(), part.end());
      }
      return all;
    };
    const std::vector<std::byte> before = read();
    ASSERT_FALSE(before.empty());

    ASSERT_TRUE(log->truncate(to).ok());
    must_append(*log, make_batch({.count = 10, .value = "other"}));

    EXPECT_EQ(read(), before) << to;
    store.kill_and_reopen(log, segments_of_three());
    EXPECT_EQ(log->offsets().log_end, (to == 15 ? 15 : to) + 10);
  }
}

TEST(LogTruncate, ACrashAtAnyPointLeavesTheOldOrTheNewEnd) {
  for (std::uint64_t at = 0;; ++at) {
    SimStore store(nullptr, at + 1);
    std::shared_ptr<Log> log = store.open_log(segments_of_three());
    fill(*log);
    store.io().crash_at(store.io().operation_count() + at);
    const bool done = log->truncate(40).ok();
    log.reset();
    store.power_cut(at % 2 == 0 ? PowerCut::kNoneKept : PowerCut::kSubset, at);
    store.open();
    log = store.open_log(segments_of_three());
    ASSERT_TRUE(log) << at;
    const Offset end = log->offsets().log_end;
    EXPECT_GE(end, 40) << at;
    EXPECT_EQ(end % 10, 0) << at;
    if (done) {
      EXPECT_EQ(end, 40);
      break;
    }
    EXPECT_EQ(must_append(*log, make_batch({})), end);
    ASSERT_LT(at, 500U);
  }
}

// A replica that began its log anew behind the end had its new recovery point on the disk before
// the new log start: a crash in between left a log that ends below what the recovery point vouches
// for, and it was refused as damaged. One that began anew below its start had that on the disk
// before the old files were gone, and deleted records came back.
TEST(LogTruncate, ACrashAtAnyPointOfANewBeginningLeavesTheOldLogOrTheNewOne) {
  for (const Offset start : {Offset{200}, Offset{30}, Offset{0}}) {
    for (std::uint64_t at = 0;; ++at) {
      SCOPED_TRACE(std::to_string(start) + ", operation " + std::to_string(at));
      SimStore store(nullptr, at + 1);
      std::shared_ptr<Log> log = store.open_log(segments_of_three());
      fill(*log);
      constexpr Offset kDeletedEnd = 45;
      ASSERT_TRUE(log->delete_records(kDeletedEnd).ok());
      const Offset old_end = log->offsets().log_end;
      store.io().crash_at(store.io().operation_count() + at);
      const bool done = log->truncate_fully(start).ok();
      log.reset();
      store.power_cut(at % 2 == 0 ? PowerCut::kNoneKept : PowerCut::kSubset, at);
      store.open();
      log = store.open_log(segments_of_three());
      ASSERT_TRUE(log);
      const Offset end = log->offsets().log_end;
      EXPECT_TRUE(end == start || (!done && end <= old_end)) << end;
      const Offsets left = read_offsets(*log, Isolation::kLogEnd);
      EXPECT_TRUE(left.empty() || left.front() >= kDeletedEnd) << left.front();
      EXPECT_EQ(must_append(*log, make_batch({})), end);
      if (done) break;
      ASSERT_LT(at, 500U);
    }
  }
}

// The high watermark that was saved outlived a truncation below it: after a crash it let readers
// see what was appended behind the cut and never let through.
TEST(LogTruncate, ASavedHighWatermarkAboveTheCutLetsNothingNewThrough) {
  LogOptions options;
  options.visibility = Visibility::kEmbedder;
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(options);
  fill(*log, 2);
  ASSERT_EQ(log->set_high_watermark(20).value(), 20);
  log = store.reopen(log, options);
  ASSERT_TRUE(log->truncate(10).ok());
  EXPECT_EQ(must_append(*log, make_batch({})), 10);
  log = store.kill_and_reopen(log, options);

  EXPECT_EQ(log->offsets().log_end, 11);
  EXPECT_EQ(log->offsets().high_watermark, 10);
}

// The same where a power cut took the end of the log.
TEST(LogTruncate, ASavedHighWatermarkAboveWhatACrashLeftLetsNothingNewThrough) {
  LogOptions options;
  options.visibility = Visibility::kEmbedder;
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(options);
  fill(*log, 1);
  log = store.reopen(log, options);
  options.durability = Durability::kWritten;
  ASSERT_TRUE(log->set_options(options).ok());
  fill(*log, 1);
  ASSERT_EQ(log->set_high_watermark(20).value(), 20);
  const std::string path = "data/" + std::string(kHighWatermarkFile);
  const std::string saved = "0\n1\nt 0 20\n";  // as by the timer
  ASSERT_TRUE(store.disk().write_file(path, std::as_bytes(std::span(saved))).ok());
  log.reset();
  store.power_cut(PowerCut::kNoneKept, 1);
  store.open();
  log = store.open_log(options);
  ASSERT_EQ(log->offsets().log_end, 10);
  EXPECT_EQ(must_append(*log, make_batch({})), 10);
  log = store.kill_and_reopen(log, options);

  EXPECT_EQ(log->offsets().log_end, 11);
  EXPECT_EQ(log->offsets().high_watermark, 10);
}

// An aborted index was lost, so everything was read, and what the sidecar knew of a transaction
// that had begun below the first segment was not used: the entry of its abort came only with the
// opening after that, which began at the sidecar's checkpoint again (`torture sim`).
TEST(LogDeleteRecords, ALostAbortedIndexIsMadeTheSameByEveryRecovery) {
  SimStore store;
  std::shared_ptr<Log> log = store.open_log();
  must_append(*log,
              make_batch({.producer_id = 1, .epoch = 0, .sequence = 0, .transactional = true}));
  const Offset second = log->roll().value();
  must_append(*log,
              make_batch({.producer_id = 2, .epoch = 0, .sequence = 0, .transactional = true}));
  must_append(*log, make_marker(2, 0, ControlType::kAbort), as_coordinator());
  log = store.reopen(log);  // a sidecar whose checkpoint is here
  must_append(*log, make_marker(1, 0, ControlType::kAbort), as_coordinator());
  ASSERT_TRUE(log->roll().ok());
  must_append(*log, make_batch({}));
  ASSERT_TRUE(log->delete_records(second).ok());
  ASSERT_EQ(log->apply_retention().value(), 1U);
  log.reset();
  store.kill();
  ASSERT_TRUE(store.disk().remove_file(store.file(second, ".txnindex")).ok());
  (void)store.disk().remove_file(store.file(second, ".snapshot"));
  store.open();
  log = store.open_log();
  const std::size_t aborted = log->state()->aborted_txns.size();

  log = store.kill_and_reopen(log);

  EXPECT_EQ(aborted, 2U);
  EXPECT_EQ(log->state()->aborted_txns.size(), aborted);
}

TEST(LogDeleteRecords, H044TheStartMayLieInsideABatch) {
  for (const Restart how : kRestarts) {
    SimStore store;
    std::shared_ptr<Log> log = store.open_log();
    fill(*log, 3);
    EXPECT_EQ(log->delete_records(15).value(), 15);
    restart(store, log, how);
    EXPECT_EQ(log->offsets().log_start, 15);
    FetchBuffer buffer;
    FetchRequest request;
    request.offset = 10;
    EXPECT_EQ(log->fetch(request, buffer).error().code, ErrorCode::kOffsetOutOfRange);
    const Offsets offsets = read_offsets(*log, Isolation::kReadUncommitted);
    ASSERT_EQ(offsets.size(), 15U);
    EXPECT_EQ(offsets.front(), 15);
    EXPECT_EQ(log->offset_for_timestamp(0, Isolation::kReadUncommitted)->offset, 15);
    EXPECT_EQ(log->offset_for_timestamp(kEarliestTimestamp, Isolation::kLogEnd)->offset, 15);
  }
}

TEST(LogDeleteRecords, IsBoundedByTheHighWatermarkAndNeverGoesBack) {
  LogOptions options;
  options.visibility = Visibility::kEmbedder;
  SimStore store;
  const std::shared_ptr<Log> log = store.open_log(options);
  fill(*log, 3);
  log->set_high_watermark(20).value();
  EXPECT_EQ(log->delete_records(21).error().code, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(log->delete_records(-2).error().code, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(log->delete_records(-1).value(), 20);
  EXPECT_EQ(log->delete_records(5).value(), 20);
  EXPECT_EQ(log->offsets().log_start, 20);
}

TEST(LogDeleteRecords, TheStableOffsetIsNotBelowTheStart) {
  for (const Restart how : kRestarts) {
    SimStore store;
    std::shared_ptr<Log> log = store.open_log();
    must_append(
        *log,
        make_batch(
            {.producer_id = 7, .epoch = 0, .sequence = 0, .count = 10, .transactional = true}));
    fill(*log, 2);
    ASSERT_EQ(log->delete_records(15).value(), 15);
    restart(store, log, how);
    EXPECT_EQ(log->offsets().last_stable, 15);
    EXPECT_EQ(log->state()->first_unstable_offset, 15);
    must_append(*log, make_marker(7, 0, ControlType::kAbort), as_coordinator());
    EXPECT_EQ(log->offsets().last_stable, 31);
  }
}

}  // namespace
}  // namespace oncelog::testing
