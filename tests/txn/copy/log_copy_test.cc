// Backups, restores and moves: complete copies, and races with changes to the source.
#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/fault_io.h"
#include "oncelog/partition_copy.h"
#include "oncelog/verify.h"

#include "storage/segment/derived_file.h"
#include "tests/support/assert_ok.h"
#include "tests/txn/log_support.h"
#include "txn/datadir/catalog_file.h"

namespace oncelog::testing {
namespace {

enum class CopyKind : std::uint8_t { kOpenLog, kDirectory, kHardLinks, kMove };
constexpr std::array kBackupKinds{CopyKind::kOpenLog, CopyKind::kDirectory, CopyKind::kHardLinks};

LogOptions pairs_of_batches(bool compact = false) {
  LogOptions options;
  options.segment_bytes = 2 * batch_bytes() + 20;
  options.file_delete_delay_ms = 0;
  options.cleanup_compact = compact;
  return options;
}

Buffer keyed_batch(const std::string& key, const RecordBatchOptions& options = {}) {
  RecordBatchBuilder builder(options);
  builder.add({.timestamp_ms = kNow, .key = key, .value = "v"});
  return std::move(builder).finish();
}

/// A process with the log t-0 in "data", and a second data directory "other".
struct CopyMachine {
  explicit CopyMachine(const LogOptions& log_options = pairs_of_batches()) : options(log_options) {
    start({"data", "other"});
  }

  void start(std::vector<std::string> data_dirs) {
    if (io != nullptr) disk->kill(1);
    log = nullptr;
    store = nullptr;
    io = std::make_shared<SimIo>(disk);
    store = Store::open({.data_dirs = std::move(data_dirs),
                         .io = io,
                         .driver = Driver::kCaller,
                         .background = false})
                .value();
    log = store->open_log({"t", 0}, options).value();
  }

  void append(int count, const std::string& value = "v") const {
    for (int i = 0; i < count; ++i)
      must_append(*log, make_batch({.value = value}));
    io->executor().run_pending();
  }

  Status copy(CopyKind kind) const {
    if (kind == CopyKind::kMove) return store->move_log({"t", 0}, "other");
    if (kind == CopyKind::kOpenLog) return log->checkpoint_to("backup").status();
    const CopyOptions how{.hard_links = kind == CopyKind::kHardLinks};
    return copy_partition_directory(*io, "data/t-0", "backup", how).status();
  }

  /// Calls `change` before each operation on a segment file of the copy.
  void while_copying(const std::function<void()>& change) {
    io->on_operation([this, change](const SimOperation& operation) {
      const bool is_copy =
          operation.path.starts_with("backup/") || operation.path.starts_with("other/t-0.");
      if (!is_copy || !operation.path.ends_with(".log") || std::exchange(is_changing, true)) return;
      change();
      is_changing = false;
    });
  }

  /// Loses power, then opens the backup.
  void open_backup() {
    io->on_operation(nullptr);
    disk->power_cut(PowerCut::kNoneKept, 1);
    SimIo reader(disk);
    const VerifyReport report = verify_partition(reader.files(), "backup/t-0").value();
    for (const VerifyFinding& finding : report.findings)
      EXPECT_NE(finding.severity, Severity::kError) << to_string(finding);
    start({"backup"});
    EXPECT_TRUE(log->recovery_report().sidecar_used) << to_string(log->recovery_report());
    EXPECT_TRUE(log->recovery_report().rebuilt.empty()) << to_string(log->recovery_report());
  }

  Offsets offsets() const { return read_offsets(*log, Isolation::kLogEnd); }

  LogOptions options;
  std::shared_ptr<SimDisk> disk = std::make_shared<SimDisk>();
  std::shared_ptr<SimIo> io;
  std::shared_ptr<Store> store;
  std::shared_ptr<Log> log;
  bool is_changing = false;
};

std::string error_text(const Status& status) {
  return status.ok() ? "" : to_string(status.error());
}

TEST(LogCopy, ABackupOpensWithoutAScanAndKnowsItsProducers) {
  for (const CopyKind kind : kBackupKinds) {
    CopyMachine machine;
    must_append(*machine.log,
                make_batch({.producer_id = 9, .epoch = 0, .sequence = 0, .transactional = true}));
    machine.append(3);
    must_append(*machine.log, make_marker(9, 0, ControlType::kAbort), as_coordinator());
    must_append(*machine.log, make_batch({.producer_id = 7, .epoch = 0, .sequence = 0}));

    ASSERT_EQ(error_text(machine.copy(kind)), "");

    machine.open_backup();
    EXPECT_EQ(machine.log->recovery_report().batches_scanned, 0);
    EXPECT_EQ(read_offsets(*machine.log, Isolation::kReadCommitted), (Offsets{1, 2, 3, 5}));
    EXPECT_TRUE(
        machine.log->append(make_batch({.producer_id = 7, .epoch = 0, .sequence = 0}))->duplicate);
  }
}

TEST(LogCopy, ABackupOfAnEmptyLogOpens) {
  for (const CopyKind kind : kBackupKinds) {
    for (const int deleted : {0, 3}) {
      CopyMachine machine;
      machine.append(deleted);
      ASSERT_OK(machine.log->delete_records(deleted));

      ASSERT_EQ(error_text(machine.copy(kind)), "");

      machine.open_backup();
      EXPECT_EQ(machine.log->offsets().log_start, deleted);
      EXPECT_EQ(must_append(*machine.log, make_batch({})), deleted);
    }
  }
}

TEST(LogCopy, ABackupKeepsAnEmptySegmentAfterAnOffsetGap) {
  for (const CopyKind kind : kBackupKinds) {
    CopyMachine machine(pairs_of_batches(true));
    must_append(*machine.log, keyed_batch("a"));
    must_append(*machine.log, keyed_batch("b"));
    // The power fails after the roll to offset 9, before that segment is written.
    machine.io->on_operation([&](const SimOperation& operation) {
      if (operation.kind == SimOperationKind::kWrite && operation.path.ends_with("09.log"))
        machine.disk->power_cut(PowerCut::kNoneKept, 1);
    });
    ASSERT_FALSE(machine.log->append(numbered(keyed_batch("c"), 9), as_replica()).ok());
    machine.start({"data", "other"});
    const Offset end = machine.log->offsets().log_end;
    ASSERT_EQ(machine.log->state()->segments.back().base_offset, 9);

    ASSERT_EQ(error_text(machine.copy(kind)), "");

    machine.open_backup();
    EXPECT_EQ(machine.log->offsets().log_end, end);
    EXPECT_EQ(machine.offsets(), (Offsets{0, 1}));
  }
}

TEST(LogCopy, APowerLossLeavesAWholeBackupOrNone) {
  for (std::uint64_t step = 1;; ++step) {
    SCOPED_TRACE(step);
    CopyMachine machine;
    machine.append(3);
    ASSERT_OK(machine.log->delete_records(1));
    machine.io->crash_at(machine.io->operation_count() + step);

    const bool is_done = machine.copy(CopyKind::kOpenLog).ok();

    machine.disk->power_cut(PowerCut::kSubset, step);
    if (!is_done && !SimIo(machine.disk).files().stat("backup/t-0").ok()) continue;
    machine.open_backup();
    ASSERT_EQ(machine.offsets(), (Offsets{1, 2}));
    if (is_done) break;
  }
}

// The second error of each pair can hit the removal of the file that the first one spoiled.
TEST(LogCopy, ABackupThatSucceedsDespiteIoErrorsHasOnlyFinishedFiles) {
  const std::string snapshot = "/t-0/00000000000000000002.snapshot";
  for (std::int64_t nth = 1;; ++nth) {
    SCOPED_TRACE(nth);
    CopyMachine machine;
    machine.append(5);
    ASSERT_OK(machine.log->flush());
    ASSERT_OK(machine.disk->remove_file("data" + snapshot));  // so that the backup rebuilds it
    const auto faults = std::make_shared<FaultPlan>();
    ASSERT_OK(faults->add({.on = FaultPoint::kChange, .nth = nth, .times = 2}));
    FaultIo io(machine.io, faults);

    const bool is_done = copy_partition_directory(io, "data/t-0", "backup").ok();

    if (is_done) {
      for (const std::string& path : machine.disk->paths())
        EXPECT_FALSE(path.starts_with("backup/t-0/oncelog.tmp.")) << path;
      EXPECT_OK(machine.disk->read_file("backup" + snapshot));
    }
    if (faults->hits() > 0) continue;
    EXPECT_TRUE(is_done);
    EXPECT_GT(nth, 1);
    break;
  }
}

TEST(LogCopy, ABackupThatFillsTheDiskLeavesNoCopyBehind) {
  constexpr std::int64_t kPageBytes = 4096;
  for (std::int64_t pages = 0;; ++pages) {
    SCOPED_TRACE(pages);
    ASSERT_LT(pages, 100);
    CopyMachine machine;
    machine.append(3);
    ASSERT_OK(machine.log->delete_records(1));
    ASSERT_OK(machine.log->flush());
    machine.disk->set_capacity(machine.disk->used_bytes() + pages * kPageBytes);

    const Status copied = machine.copy(CopyKind::kDirectory);

    if (copied.ok()) {
      EXPECT_GT(pages, 0);
      break;
    }
    EXPECT_EQ(copied.error().code, ErrorCode::kDiskFull) << error_text(copied);
    for (const std::string& path : machine.disk->paths())
      EXPECT_FALSE(path.starts_with("backup/t-0")) << path;
  }
}

TEST(LogCopy, ABackupFinishesAlthoughRetentionRunsAtEveryStep) {
  for (const CopyKind kind : kBackupKinds) {
    CopyMachine machine;
    machine.append(60);
    int deletions = 0;
    machine.while_copying([&] {
      machine.append(2);
      EXPECT_OK(machine.log->delete_records(Offset{2} * ++deletions));
      EXPECT_OK(machine.log->apply_retention());
    });

    ASSERT_EQ(error_text(machine.copy(kind)), "");

    machine.open_backup();
    const Offsets copied = machine.offsets();
    ASSERT_FALSE(copied.empty());
    EXPECT_GT(copied.front(), 0);
    EXPECT_GE(copied.back(), 59);
    EXPECT_EQ(std::ssize(copied), copied.back() + 1 - copied.front());
  }
}

/// Runs `change` once, at each step of each kind of copy in turn, and then `check` on the copy.
void race_at_every_step(const std::function<void(CopyMachine&)>& change,
                        const std::function<void(CopyMachine&)>& check) {
  for (const CopyKind kind :
       {CopyKind::kOpenLog, CopyKind::kDirectory, CopyKind::kHardLinks, CopyKind::kMove}) {
    for (int step = 0;; ++step) {
      SCOPED_TRACE(std::to_string(static_cast<int>(kind)) + ", step " + std::to_string(step));
      CopyMachine machine(pairs_of_batches(true));
      for (const char* key : {"a", "a", "b", "a", "b", "c", "d"})
        must_append(*machine.log, keyed_batch(key));
      int steps = 0;
      machine.while_copying([&] {
        // The last pass of a move runs inside the shard, which then takes no blocking call.
        if (machine.log->state().ok() && steps++ == step) change(machine);
      });

      ASSERT_EQ(error_text(machine.copy(kind)), "");

      if (steps <= step) {
        ASSERT_GT(step, 3);
        break;
      }
      machine.io->on_operation(nullptr);
      if (kind != CopyKind::kMove) machine.open_backup();
      check(machine);
    }
  }
}

/// The keys in offset order.
std::string keys_of(const Log& log) {
  std::string keys;
  FetchBuffer buffer;
  for (const Offset offset : read_offsets(log, Isolation::kLogEnd)) {
    const FetchPage page = log.fetch({.offset = offset}, buffer).value();
    // The key precedes the value's length, the value and the header count.
    const auto batch = page.batches().front().bytes();
    keys += static_cast<char>(batch[batch.size() - 4]);
  }
  return keys;
}

TEST(LogCopy, ACopyThatRacesWithATruncationHasOneHistory) {
  race_at_every_step(
      [](CopyMachine& machine) {
        ASSERT_OK(machine.log->truncate(1));
        for (int i = 0; i < 6; ++i)
          must_append(*machine.log, keyed_batch("x"));
      },
      [](CopyMachine& machine) {
        const std::string keys = keys_of(*machine.log);
        EXPECT_TRUE(keys == "aababcd" || keys == "axxxxxx") << keys;
      });
}

TEST(LogCopy, ACopyThatRacesWithATruncationIsNotAnIoError) {
  race_at_every_step([](CopyMachine& machine) { ASSERT_OK(machine.log->truncate(3)); },
                     [](CopyMachine& machine) {
                       const std::string keys = keys_of(*machine.log);
                       EXPECT_TRUE(keys == "aababcd" || keys == "aab") << keys;
                     });
}

std::string range_of(const Log& log) {
  return std::to_string(log.offsets().log_start) + ".." + std::to_string(log.offsets().log_end);
}

TEST(LogCopy, AFullTruncationIsNotTakenForRetention) {
  race_at_every_step([](CopyMachine& machine) { ASSERT_OK(machine.log->truncate_fully(20)); },
                     [](CopyMachine& machine) {
                       const std::string range = range_of(*machine.log);
                       EXPECT_TRUE(range == "0..7" || range == "20..20") << range;
                     });
}

TEST(LogCopy, ACopyThatRetentionOvertakesHasARangeThatTheLogHad) {
  race_at_every_step(
      [](CopyMachine& machine) {
        must_append(*machine.log, keyed_batch("x"));
        ASSERT_OK(machine.log->delete_records(8));
        ASSERT_OK(machine.log->apply_retention());
      },
      [](CopyMachine& machine) {
        const std::string range = range_of(*machine.log);
        EXPECT_TRUE(range == "0..7" || range == "8..8") << range;
      });
}

TEST(LogCopy, ACopyThatRacesWithCompactionKeepsEveryKey) {
  race_at_every_step([](CopyMachine& machine) { ASSERT_OK(machine.log->compact()); },
                     [](CopyMachine& machine) {
                       const std::string keys = keys_of(*machine.log);
                       EXPECT_TRUE(keys == "aababcd" || keys == "abcd") << keys;
                     });
}

TEST(LogCopy, ZerosReadBetweenATruncationAndAnIdenticalRefetchAreNotKept) {
  for (const CopyKind kind : {CopyKind::kOpenLog, CopyKind::kDirectory, CopyKind::kMove}) {
    SCOPED_TRACE(static_cast<int>(kind));
    LogOptions options;
    options.zero_ahead_commits = 0;
    CopyMachine machine(options);
    machine.append(8);
    const std::string segment = "/00000000000000000000.log";
    int step = 0;
    machine.io->on_operation([&](const SimOperation& operation) {
      if (operation.path.starts_with("data/") || !operation.path.ends_with(segment)) return;
      if (step == 0 && operation.kind == SimOperationKind::kCreate) {
        ++step;
        ASSERT_OK(machine.log->truncate(2));
        machine.append(2);
        ASSERT_GE(std::ssize(*machine.disk->read_file("data/t-0" + segment)), 8 * batch_bytes());
      } else if (step == 1 && operation.kind == SimOperationKind::kWrite) {
        ++step;
        machine.append(4);
      }
    });

    ASSERT_OK(machine.copy(kind));

    machine.io->on_operation(nullptr);
    ASSERT_EQ(step, 2);
    if (kind != CopyKind::kMove) machine.open_backup();
    Offsets expected{0, 1, 2, 3, 4, 5, 6, 7};
    // It notices the truncation at the read, and describes the log again before the refetch ends.
    if (kind == CopyKind::kDirectory) expected.resize(4);
    EXPECT_EQ(machine.offsets(), expected);
  }
}

TEST(LogCopy, ABackupGivesUpWithBusyIfEveryAttemptIsTruncated) {
  CopyMachine machine;
  machine.append(4);
  int truncations = 0;
  machine.while_copying([&] {
    EXPECT_OK(machine.log->truncate(0));
    machine.append(4, std::to_string(++truncations));
  });

  const Status copied = machine.copy(CopyKind::kOpenLog);

  machine.io->on_operation(nullptr);
  ASSERT_FALSE(copied.ok());
  EXPECT_EQ(copied.error().code, ErrorCode::kBusy);
  for (const std::string& path : machine.disk->paths())
    EXPECT_FALSE(path.starts_with("backup/t-0")) << path;
}

TEST(LogCopy, ACorruptSourceIsCopiedUnchangedAndReported) {
  CopyMachine machine;
  machine.append(5);
  const std::string segment = "/t-0/00000000000000000000.log";
  std::vector<std::byte> bytes = machine.disk->read_file("data" + segment).value();
  bytes.at(30) ^= std::byte{1};
  ASSERT_OK(machine.disk->write_file("data" + segment, bytes));

  const PartitionCopy copy = copy_partition_directory(*machine.io, "data/t-0", "backup").value();

  EXPECT_EQ(copy.corruption.value_or(Error{}).path, "data" + segment);
  EXPECT_EQ(machine.disk->read_file("backup" + segment).value(), bytes);
  EXPECT_FALSE(machine.io->files().stat("backup/t-0/oncelog.sidecar").ok());
}

TEST(LogCopy, ARestoreReportsASegmentThatTheBackupHasLost) {
  CopyMachine machine;
  machine.append(7);
  ASSERT_EQ(error_text(machine.copy(CopyKind::kOpenLog)), "");
  ASSERT_OK(machine.io->files().unlink("backup/t-0/00000000000000000002.log"));

  const PartitionCopy copy = copy_partition_directory(*machine.io, "backup/t-0", "new").value();

  EXPECT_EQ(copy.corruption.value_or(Error{}).offset, 2);
}

TEST(LogCopy, AShortenedSegmentOfAnOpenLogIsCorruptionAndNotARace) {
  CopyMachine machine;
  machine.append(5);
  ASSERT_OK(machine.disk->write_file("data/t-0/00000000000000000002.log", {}));

  const Status copied = machine.copy(CopyKind::kOpenLog);

  ASSERT_FALSE(copied.ok());
  EXPECT_EQ(copied.error().code, ErrorCode::kDamaged);
}

TEST(LogCopy, ARestoreLeavesTheMarkersOfAMoveBehind) {
  CopyMachine machine;
  machine.append(1);
  for (const char* marker : {"data/t-0/oncelog.moved", "data/t-0/oncelog.moving"})
    ASSERT_OK(machine.disk->write_file(marker, {}));

  ASSERT_EQ(error_text(machine.copy(CopyKind::kDirectory)), "");

  for (const std::string& path : machine.disk->paths())
    EXPECT_FALSE(path.starts_with("backup/t-0/oncelog.mov")) << path;
}

TEST(LogCopy, ARestoreRefusesAFutureReplicaOfTheSameName) {
  CopyMachine machine;
  ASSERT_OK(machine.io->files().make_directory("backup"));
  const std::string future = "backup/t-0." + std::string(32, 'a') + "-future";
  ASSERT_OK(machine.io->files().make_directory(future));

  const Status copied = machine.copy(CopyKind::kDirectory);

  ASSERT_FALSE(copied.ok());
  EXPECT_EQ(copied.error().code, ErrorCode::kAlreadyExists);
  EXPECT_EQ(copied.error().path, future);
}

TEST(LogCopy, ARestoreRefusesADirectoryWhoseCatalogCallsTheNameObsolete) {
  CopyMachine machine;
  const DirectoryId self(22, 'A');
  CatalogContents contents{.generation = 1, .members = {{self, {1, "backup"}}}};
  contents.entries[{"t", 0}] = {.generation = 1, .obsolete = {{self}}};
  const std::string text = encode_catalog(self, contents);
  FileSystem& files = machine.io->files();
  ASSERT_OK(files.make_directory("backup"));
  ASSERT_OK(write_file(files, "backup/oncelog.catalog", std::as_bytes(std::span(text))));

  const Status copied = machine.copy(CopyKind::kDirectory);

  ASSERT_FALSE(copied.ok());
  EXPECT_EQ(copied.error().code, ErrorCode::kAlreadyExists) << to_string(copied.error());
}

std::string missing_names(const DataDirectoryCopy& copy) {
  std::string names;
  for (const MissingPartition& missing : copy.missing)
    names += to_string(missing.name) + ' ';
  return names;
}

TEST(DataDirectoryBackup, NamesLostPartitionsAndSoDoesItsRestore) {
  CopyMachine machine;
  machine.append(1);
  ASSERT_OK(machine.store->close());
  ASSERT_OK(machine.io->files().rename("data/t-0", "elsewhere"));

  const auto backup =
      back_up_data_directory(*machine.io, "data", "backup", {}, {{{"u", 1}, "a list"}}).value();

  EXPECT_EQ(missing_names(backup), "t-0 u-1 ");
  EXPECT_FALSE(machine.io->files().stat("backup/oncelog.catalog").ok());
  EXPECT_EQ(missing_names(back_up_data_directory(*machine.io, "backup", "r").value()), "t-0 u-1 ");
}

TEST(DataDirectoryBackup, DoesNotMissADeletedOrMovedLog) {
  for (const bool moves : {false, true}) {
    CopyMachine machine;
    machine.append(3);
    ASSERT_OK(machine.store->checkpoint());
    ASSERT_OK((moves ? machine.copy(CopyKind::kMove) : machine.store->delete_log({"t", 0})));

    EXPECT_EQ(missing_names(back_up_data_directory(*machine.io, "data", "backup").value()), "");
  }
}

}  // namespace
}  // namespace oncelog::testing
