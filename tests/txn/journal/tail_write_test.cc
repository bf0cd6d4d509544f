// When tails are written, when appends wait or bypass the journal, and what may cover them.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "index/sidecar_file.h"
#include "index/text_files.h"
#include "storage/base/endian.h"
#include "storage/format/batch_header.h"
#include "storage/segment/file_names.h"
#include "tests/txn/journal/journal_machine.h"

namespace oncelog::testing {
namespace {

TEST(TailWrite, IsOneWriteOnceTheTailHas256KiB) {
  JournalMachine machine;
  machine.options().journal_bytes_max = 4 << 20;
  machine.start();
  append_records(machine.log(), 25, 10'000);
  machine.settle();
  EXPECT_EQ(machine.log().file_end(), 0);

  append_records(machine.log(), 1, 10'000);
  machine.settle();

  EXPECT_GE(machine.log().file_end(), 25) << "the write need not wait for the last frame";
  EXPECT_EQ(machine.count(SimOperationKind::kWrite, ".log"), 1);
  EXPECT_EQ(machine.count(SimOperationKind::kSync, ".log"), 0);
}

TEST(TailWrite, WaitsUntilTheJournalIsIdleHoweverOldTheTailIs) {
  JournalMachine machine;
  machine.options().journal_bytes_max = 4 << 20;
  machine.options().background = true;
  machine.start(2);
  append_records(machine.log(), 3);
  const auto pass_ms = [&](int ms) {
    for (; ms > 0; ms -= 100) {
      append_records(machine.log(1), 1);
      machine.pass_ms(100);
    }
  };

  pass_ms(15'000);
  EXPECT_EQ(machine.log().file_end(), 0);
  machine.pass_ms(1200);
  EXPECT_EQ(machine.log().file_end(), 3);
}

TEST(TailWrite, FreesMemoryOldestFirst) {
  JournalMachine machine;
  machine.options().journal_memory_bytes = 32 << 10;  // eight blocks
  machine.start(8);
  for (std::size_t i = 0; i < 7; ++i)
    append_records(machine.log(i), 1);
  machine.settle();
  EXPECT_EQ(machine.count(SimOperationKind::kWrite, ".log"), 0);

  append_records(machine.log(7), 1);
  machine.settle();

  EXPECT_EQ(machine.log(0).file_end(), 1);
  EXPECT_EQ(machine.log(7).file_end(), 0);
}

TEST(TailWrite, FlushSyncsTheSegment) {
  JournalMachine machine;
  machine.start();
  append_records(machine.log(), 3);

  ASSERT_OK(machine.log().flush());

  machine.lose_power();
  EXPECT_EQ(machine.segment_bytes(), 3 * std::ssize(record_batch(0)));
}

/// Appends 20 batches of 3 KB while no tail can be written, and returns how many were acknowledged.
/// The others must follow through the journal afterwards.
std::int64_t count_appends_without_tail_writes(JournalMachine& machine) {
  machine.start();
  machine.hold_background();
  AsyncAppends appends;
  for (int i = 0; i < 20; ++i) {
    appends.start(machine.log(), 3000);
    machine.settle();
    if (appends.pending() == 3) break;  // a larger group would not fit into a small frame
  }
  const std::int64_t acknowledged = std::ssize(appends.acknowledged());
  EXPECT_EQ(appends.pending(), 3);
  EXPECT_EQ(numbers_in(machine.log()), numbers_below(acknowledged));

  machine.release_background();
  machine.settle();

  EXPECT_EQ(appends.acknowledged(), numbers_below(appends.started()));
  EXPECT_EQ(machine.bypassing_writes(), 0);
  machine.lose_power();
  machine.start();
  EXPECT_EQ(numbers_in(machine.log()), numbers_below(appends.started()));
  return acknowledged;
}

TEST(JournalBackpressure, AppendsWaitAtTheMemoryLimitAndResume) {
  JournalMachine machine;
  machine.options().journal_memory_bytes = 16 << 10;

  EXPECT_EQ(count_appends_without_tail_writes(machine), 5) << "the fifth starts the fourth block";
}

TEST(JournalBackpressure, AppendsWaitForAFullRingAndResume) {
  JournalMachine machine;
  machine.options().journal_bytes_max = 64 << 10;

  EXPECT_EQ(count_appends_without_tail_writes(machine), 10) << "14 blocks, of which 4 are reserved";
}

TEST(JournalBypass, BeginsAt256KiB) {
  JournalMachine machine;
  machine.options().journal_bytes_max = 4 << 20;
  machine.start();
  constexpr std::size_t kLimit = 256 << 10;
  const std::size_t overhead = record_batch(0, kLimit).size() - kLimit;

  append_records(machine.log(), 1, kLimit - overhead - 1);
  EXPECT_EQ(machine.bypassing_writes(), 0);
  machine.forget_operations();
  append_records(machine.log(), 1, kLimit - overhead);

  EXPECT_EQ(machine.bypassing_writes(), 1);
  EXPECT_EQ(machine.count(SimOperationKind::kWrite, "oncelog.journal"), 0);
  machine.lose_power();
  EXPECT_GE(machine.segment_bytes(), std::int64_t{2 * kLimit - 1});
}

TEST(JournalBypass, KeepsTheOrderOfSmallAndLargeGroupsInEveryCrashState) {
  for (std::uint64_t polls = 1; polls <= 4; ++polls) {
    JournalMachine machine(polls);
    machine.start();
    AsyncAppends appends;
    const auto append_all = [&] {
      for (const std::size_t padding : {10U, 300'000U, 10U, 10U, 300'000U, 10U}) {
        appends.start(machine.log(), padding);
        for (std::uint64_t i = 0; i < polls * polls; ++i)
          machine.store().poll();
      }
      machine.settle();
    };

    const auto moments =
        machine.record(append_all, [&] { return std::ssize(appends.acknowledged()); });

    ASSERT_EQ(appends.acknowledged(), numbers_below(6));
    EXPECT_GT(machine.bypassing_writes(), 0);
    machine.for_each_crash(moments, [](JournalMachine& crashed, std::int64_t acknowledged) {
      ASSERT_NO_FATAL_FAILURE(crashed.start());
      const Numbers found = numbers_in(crashed.log());
      EXPECT_EQ(found, numbers_below(std::max(acknowledged, std::ssize(found))));
    });
  }
}

/// The end offset of the batches of t-0 that survive a power loss without the journal.
Offset synced_end_on(const SimDisk& running) {
  const std::shared_ptr<SimDisk> disk = running.clone();
  disk->power_cut(PowerCut::kNoneKept, 1);
  for (Offset end = 0;;) {
    const auto segment = disk->read_file("data/t-0/" + file_name(FileKind::kLog, end));
    if (!segment.ok() || segment->empty()) return end;
    for (std::span<const std::byte> rest(*segment); !rest.empty();) {
      const BatchHeader header = decode_header(rest).value();
      end = header.last_offset() + 1;
      rest = rest.subspan(static_cast<std::size_t>(header.size_bytes()));
    }
  }
}

/// The end offset that a derived file of t-0 covers; 0 for any other file.
Offset covered_end_of(const std::string& path, std::span<const std::byte> bytes) {
  const std::string name = path.substr(path.rfind('/') + 1);
  if (name == kSidecarFile) return decode_sidecar_file(bytes).value().sidecar.active.offset;
  if (name == kRecoveryPointFile) {
    const std::string_view text(reinterpret_cast<const char*>(bytes.data()), bytes.size());
    OffsetCheckpoint offsets = decode_offset_checkpoint(text).value();
    return offsets[{"t", 0}];
  }
  const std::optional<PartitionFileName> parsed = parse_file_name(name);
  if (!parsed) return 0;
  if (parsed->kind == FileKind::kSnapshot) return std::stoll(name);
  const bool is_index =
      parsed->kind == FileKind::kOffsetIndex || parsed->kind == FileKind::kTimeIndex;
  if (!is_index || bytes.empty()) return 0;
  const std::size_t relative_offset_at =
      bytes.size() - (parsed->kind == FileKind::kTimeIndex ? 4 : 8);
  return std::stoll(name) + load_be<std::int32_t>(bytes, relative_offset_at) + 1;
}

TEST(DerivedFilesWithJournal, NeverCoverBatchesThatAreNotSyncedInSegments) {
  JournalMachine machine;
  machine.options().background = true;
  machine.log_options().segment_bytes = 8 << 10;
  machine.log_options().index_interval_bytes = 0;
  machine.start();
  const auto workload = [&] {
    for (Sequence i = 0; i < 40; ++i) {
      must_append(machine.log(), make_batch({.producer_id = 7,
                                             .epoch = 0,
                                             .sequence = i,
                                             .timestamp = kNow + i,
                                             .value = std::string(900, 'x')}));
      if (i % 10 == 3) {
        ASSERT_OK(machine.store().checkpoint());
      }
      machine.pass_ms(i == 20 ? 12'000 : 400);
    }
    ASSERT_OK(machine.store().close());
  };

  Offset covered_max = 0;
  for (const JournalMachine::Moment& moment : machine.record(workload, [] { return 0; })) {
    const Offset synced_end = synced_end_on(*moment.disk);
    for (const std::string& path : moment.disk->paths()) {
      if (path.ends_with('/')) continue;
      const Offset covered = covered_end_of(path, moment.disk->read_file(path).value());
      ASSERT_LE(covered, synced_end) << path;
      covered_max = std::max(covered_max, covered);
    }
  }
  EXPECT_EQ(covered_max, 40);
}

TEST(DerivedFilesWithJournal, AnAppendWaitsForTheRunningSaveOfItsLeaderEpoch) {
  JournalMachine machine;
  machine.options().cluster_id = "AAAAAAAAAAAAAAAAAAAAAg";
  machine.options().verify_identity = true;
  machine.start();
  machine.hold_background();
  AsyncAppends appends;

  machine.log().assign_leader_epoch(1, [](const Status& assigned) { EXPECT_OK(assigned); });
  appends.start(machine.log());
  machine.settle();
  EXPECT_EQ(appends.pending(), 1);

  machine.release_background();
  machine.settle();
  EXPECT_EQ(appends.acknowledged(), Numbers{0});
}

TEST(LinkedPartition, SurvivesAPowerLossAfterTheJournalsSharedSync) {
  constexpr int kPartitions = 10;
  JournalMachine machine;
  machine.options().background = true;
  machine.start(kPartitions);
  ASSERT_OK(machine.store().close());
  ASSERT_OK(machine.disk().split_file_system("data/t-0"));
  machine.start(kPartitions);
  machine.forget_operations();
  for (const auto& log : machine.logs())
    append_records(*log, 2);
  machine.pass_ms(2'000);
  ASSERT_GT(machine.count(SimOperationKind::kSyncFileSystem), 0);

  machine.lose_power();
  ASSERT_NO_FATAL_FAILURE(machine.start(kPartitions));

  for (const auto& log : machine.logs())
    EXPECT_EQ(numbers_in(*log), numbers_below(2));
}

}  // namespace
}  // namespace oncelog::testing
