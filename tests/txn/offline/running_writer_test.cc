// Readers in another process return a state that the log had, and raise no false alarm.
#include <cerrno>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/io.h"
#include "oncelog/read_only_store.h"
#include "oncelog/verify.h"

#include "recovery/inspect/segment_watch.h"
#include "tests/support/sim_machine.h"
#include "tests/support/temp_directory.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

Buffer batch_with_key(char key, const RecordBatchOptions& options = {}, std::size_t bytes = 1) {
  RecordBatchBuilder builder(options);
  builder.add({.timestamp_ms = kNow, .key = std::string(1, key), .value = std::string(bytes, 'v')});
  return std::move(builder).finish();
}

/// The committed keys, followed by any error.
template <class View>
std::string committed_keys(View& view) {
  std::string keys;
  const auto read = view.read({.isolation = Isolation::kReadCommitted}, [&](const RecordView& one) {
    keys += static_cast<char>(one.key->front());
    return true;
  });
  return read.ok() ? keys : keys + ' ' + to_string(read.error());
}

std::string verify_errors(FileSystem& files) {
  const Result<VerifyReport> report = verify_partition(files, "/a/t-0");
  if (!report.ok()) return to_string(report.error());
  std::string errors;
  for (const VerifyFinding& finding : report->findings)
    errors += finding.severity == Severity::kError ? to_string(finding) + '\n' : "";
  return errors;
}

struct WriterAndReader {
  WriterAndReader(CommitStrategy commit, const std::string& keys) {
    machine.options().commit = commit;
    machine.options().journal_bytes_max = 64 << 10;
    start();
    write(keys);
  }
  void start() {
    EXPECT_OK(machine.start({"/a", "/b"}));
    reader = std::make_shared<SimIo>(disk);
    open();
  }
  void open() {
    LogOptions options;
    options.file_delete_delay_ms = 0;
    options.cleanup_compact = true;
    options.cleaner_memory_bytes_max = 16 << 10;
    log = machine.store().open_log({"t", 0}, options).value();
  }
  /// Appends a record for each key. '|' rolls, and '!' is an aborted transaction.
  void write(const std::string& keys) {
    for (const char key : keys) {
      if (key == '|') {
        EXPECT_OK(log->roll());
      } else if (key == '!') {
        must_append(
            *log,
            batch_with_key(key, {.producer = {7, 0}, .base_sequence = 0, .transactional = true}));
        must_append(*log, make_marker(7, 0, ControlType::kAbort), as_coordinator());
      } else {
        must_append(*log, batch_with_key(key));
      }
    }
    machine.run_until_idle();
  }
  std::shared_ptr<ReadOnlyStore> store() const {
    return ReadOnlyStore::open({.data_dirs = {"/a", "/b"}, .io = reader}).value();
  }
  std::unique_ptr<ReadOnlyLog> view() const { return store()->open_log({"t", 0}).value(); }

  std::shared_ptr<SimDisk> disk = std::make_shared<SimDisk>(MetadataMode::kStrict);
  SimMachine machine{disk};
  std::shared_ptr<SimIo> reader;
  std::shared_ptr<Log> log;
};

class RunningWriter : public ::testing::TestWithParam<CommitStrategy> {
 protected:
  using Results = std::set<std::string>;
  /// The results of `read` if `change` runs before each of its operations in the partition in turn.
  static Results race(const std::string& keys, const std::function<void(WriterAndReader&)>& change,
                      const std::function<std::string(WriterAndReader&)>& read = read_view) {
    Results results;
    for (int step = 0, steps = 0; step <= steps; ++step) {
      WriterAndReader pair(GetParam(), keys);
      steps = 0;
      pair.reader->on_operation([&](const SimOperation& operation) {
        if (operation.path.starts_with("/a/t-0") && steps++ == step) change(pair);
      });
      results.insert(read(pair));
    }
    return results;
  }
  static std::string read_view(WriterAndReader& pair) { return committed_keys(*pair.view()); }
};

TEST_P(RunningWriter, AnAbortedRecordInPlaceOfATruncatedOneIsNotRead) {
  const Results results = race("ab", [](WriterAndReader& pair) {
    ASSERT_OK(pair.log->truncate(1));
    pair.write("!");
  });
  EXPECT_EQ(results, (Results{"ab", "a"}));
}

TEST_P(RunningWriter, ALogThatMovesAwayAndBackKeepsItsStartOffset) {
  WriterAndReader pair(GetParam(), "ab");
  ASSERT_OK(pair.log->delete_records(1));
  int moves = 0;
  pair.reader->on_operation([&](const SimOperation& operation) {
    const bool is_due = moves == 0 ? operation.path == "/a/log-start-offset-checkpoint"
                                   : moves == 1 && operation.path.starts_with("/a/t-0");
    if (!is_due) return;
    ASSERT_OK(pair.machine.store().move_log({"t", 0}, ++moves == 1 ? "/b" : "/a"));
  });

  EXPECT_EQ(read_view(pair), "b");
  EXPECT_EQ(moves, 2);
}

TEST_P(RunningWriter, ACompactionLosesNoKey) {
  const Results results = race("ab", [](WriterAndReader& pair) {
    pair.write("a|");
    ASSERT_OK(pair.log->compact());
  });
  EXPECT_EQ(results, (Results{"ab", "ba"}));
}

std::string inspected_keys(WriterAndReader& pair) {
  const auto view =
      PartitionInspector::open(pair.reader->files(), "/a/t-0", {.high_watermark = kUnlimited});
  pair.reader->on_operation(nullptr);
  return view.ok() ? committed_keys(*view) : to_string(view.error());
}

/// Rewrites the key 'a' in the second of two new segments, before the same operation of each of the
/// first attempts. Every segment keeps a large record, so that compaction changes no file name.
std::string inspect_during_compactions(CommitStrategy commit, int step, int attempts) {
  WriterAndReader pair(commit, "");
  LogOptions options = pair.log->options();
  options.segment_bytes = 1024;
  EXPECT_OK(pair.log->set_options(options));
  char unique_key = 'A';
  const auto rewrite = [&] {
    for (const std::string rest : {"|", "a|"}) {
      must_append(*pair.log, batch_with_key(unique_key++, {}, 600));
      pair.write(rest);
    }
    EXPECT_OK(pair.log->compact());
  };
  rewrite();
  int steps = 0;
  pair.reader->on_operation([&](const SimOperation& operation) {
    if (operation.kind == SimOperationKind::kStat && operation.path == "/a/t-0") steps = 0;
    if (operation.path.starts_with("/a/t-0") && steps++ == step && attempts-- > 0) rewrite();
  });
  return inspected_keys(pair);
}

TEST_P(RunningWriter, AnInspectorLosesNoKeyToSegmentsThatItDidNotList) {
  for (const int attempts : {1, 8}) {
    for (int step = 0; step < 40; ++step) {
      const std::string keys = inspect_during_compactions(GetParam(), step, attempts);

      EXPECT_TRUE(keys.ends_with('a')) << attempts << " attempts, step " << step << ": " << keys;
    }
  }
}

/// Rolls before each listing, and rewrites a key of the last one's newest sealed segment just
/// before its inode is taken.
Status confirm_listing_of_rolling_log(bool compacts) {
  WriterAndReader pair(CommitStrategy::kPerLog, "");
  LogOptions options = pair.log->options();
  options.segment_bytes = 1024;
  EXPECT_OK(pair.log->set_options(options));
  char unique_key = 'A';
  const auto append_segment = [&](const std::string& keys) {
    must_append(*pair.log, batch_with_key(unique_key++, {}, 600));
    pair.write(keys + '|');
  };
  int listings = 0;
  pair.reader->on_operation([&](const SimOperation& operation) {
    if (operation.kind == SimOperationKind::kList && ++listings <= 3) {
      append_segment("");
      append_segment(listings == 3 ? "a" : "");
    } else if (listings == 3) {
      ++listings;
      append_segment("");
      append_segment("a");
      EXPECT_TRUE(!compacts || pair.log->compact().ok());
    }
  });
  SegmentWatch watch(pair.reader->files(), "/a/t-0");
  EXPECT_OK(watch.list("/a/t-0"));
  pair.reader->on_operation(nullptr);
  return watch.confirm(false);
}

TEST(SegmentWatchOfRollingLog, NoticesACompactionOfASegmentThatIsNewInTheListing) {
  EXPECT_OK(confirm_listing_of_rolling_log(false));
  EXPECT_ERROR(ErrorCode::kNotFound, confirm_listing_of_rolling_log(true));
}

TEST_P(RunningWriter, ALogThatIsRecreatedInOnePassAndGrowsInTheNextIsHealthy) {
  WriterAndReader pair(GetParam(), "abc|");
  ASSERT_OK(pair.machine.store().checkpoint());
  int passes = 0;
  pair.reader->on_operation([&](const SimOperation& operation) {
    if (operation.kind != SimOperationKind::kOpen) return;
    if (operation.path == "/a/.lock") ++passes;
    const bool is_empty = pair.log->offsets().log_end == 0;
    if (operation.path == "/a/t-0/oncelog.settings" && passes == 1 && !is_empty) {
      ASSERT_OK(pair.machine.store().delete_log({"t", 0}));
      pair.open();
    }
    if (operation.path == "/a/t-0/oncelog.sidecar" && passes == 2 && is_empty) {
      pair.write("xyz|");
      ASSERT_OK(pair.log->compact());  // saves the sidecar
    }
  });

  EXPECT_EQ(inspected_keys(pair), "xyz");
}

TEST_P(RunningWriter, RollsDoNotStarveAnInspector) {
  WriterAndReader pair(GetParam(), "a|b");
  int rolls = 0;
  pair.reader->on_operation([&](const SimOperation& operation) {
    if (operation.kind != SimOperationKind::kOpen ||
        operation.path != "/a/t-0/00000000000000000000.log")
      return;
    pair.write("x|y|");
    rolls += 2;
  });

  EXPECT_TRUE(inspected_keys(pair).starts_with("ab"));
  EXPECT_GT(rolls, 0);
}

TEST_P(RunningWriter, AMissingTransactionIndexDoesNotCommitItsRecords) {
  WriterAndReader pair(GetParam(), "a!|b");
  const auto view = pair.view();
  ASSERT_OK(pair.disk->remove_file("/a/t-0/00000000000000000000.txnindex"));

  EXPECT_EQ(committed_keys(*view), "ab");
}

TEST_P(RunningWriter, ARewriteInPlaceIsNoticedBetweenTwoReadsOfOneFile) {
  constexpr std::size_t kValueBytes = 1 << 19;
  WriterAndReader pair(GetParam(), "");
  for (const char key : {'a', 'b', 'c'})
    must_append(*pair.log, batch_with_key(key, {}, kValueBytes));
  const auto view = PartitionInspector::open(pair.reader->files(), "/a/t-0").value();
  const auto file =
      pair.reader->files().open("/a/t-0/00000000000000000000.log", OpenMode::kReadWrite).value();
  const Buffer other = numbered(batch_with_key('x', {}, kValueBytes), 2);

  const auto read = view.read({}, [&](const RecordView&) {
    return file->write_at(2 * std::ssize(other.bytes()), other.bytes()).ok();
  });

  EXPECT_ERROR(ErrorCode::kNotFound, read);
}

TEST_P(RunningWriter, AReadDoesNotContinueAfterARecordThatWasReplaced) {
  WriterAndReader pair(GetParam(), "a|b|");

  const auto read = pair.view()->read({}, [&](const RecordView& record) {
    EXPECT_OK(pair.log->truncate(0));
    pair.write("xy");
    return record.offset == 0;
  });

  EXPECT_ERROR(ErrorCode::kOffsetOutOfRange, read);
}

TEST_P(RunningWriter, ALogThatReplacesOneWithTheSameFirstBatchIsHealthy) {
  WriterAndReader pair(GetParam(), "a");
  ASSERT_OK(pair.machine.store().close());
  pair.start();
  pair.write("b");
  ASSERT_OK(pair.machine.store().delete_log({"t", 0}));
  pair.open();
  pair.write("a");
  ASSERT_OK(pair.log->flush());

  EXPECT_EQ(read_view(pair), "a");
}

TEST_P(RunningWriter, AMissingDiskIsAnErrorOnlyForWhatItMayHold) {
  WriterAndReader pair(GetParam(), "a");
  ASSERT_EQ(pair.machine.store().open_log({"t", 1}).value()->directory(), "/b/t-1");
  ASSERT_OK(pair.machine.store().close());
  pair.machine.rename("/b", "/unmounted");
  ASSERT_OK(pair.reader->files().make_directory("/b"));

  EXPECT_ERROR(ErrorCode::kIo, pair.store()->logs());
  EXPECT_ERROR(ErrorCode::kIo, pair.store()->open_log({"t", 1}));
  EXPECT_ERROR(ErrorCode::kIo,
               ReadOnlyStore::open({{"/a"}, pair.reader}).value()->open_log({"t", 1}));
  EXPECT_EQ(read_view(pair), "a");
}

TEST_P(RunningWriter, ALogIsReadableAtEveryRenameOfItsMove) {
  WriterAndReader pair(GetParam(), "ab");
  Results results;
  pair.machine.io().on_operation([&](const SimOperation& operation) {
    if (operation.kind == SimOperationKind::kRename) results.insert(read_view(pair));
  });

  EXPECT_OK(pair.machine.store().move_log({"t", 0}, "/b"));

  pair.machine.io().on_operation(nullptr);
  EXPECT_EQ(results, Results{"ab"});
}

TEST_P(RunningWriter, VerifyDoesNotTakeATruncationForCorruption) {
  const Results results = race(
      "ab|c",
      [](WriterAndReader& pair) {
        ASSERT_OK(pair.log->truncate(1));
        pair.write("!|x");
      },
      [](WriterAndReader& pair) { return verify_errors(pair.reader->files()); });
  EXPECT_EQ(results, Results{""});
}

TEST_P(RunningWriter, VerifyAcceptsEveryCrashStateOfRetention) {
  WriterAndReader pair(GetParam(), "a|!|b|c");
  ASSERT_OK(pair.log->delete_records(4));

  pair.machine.for_each_crash_state([&] { EXPECT_EQ(pair.log->apply_retention().value(), 3U); },
                                    [](SimMachine& crashed) {
                                      EXPECT_EQ(
                                          verify_errors(SimIo(crashed.disk().clone()).files()), "");
                                    });
}

TEST_P(RunningWriter, VerifyAcceptsARollThatLacksDescriptors) {
  for (const bool is_truncated : {false, true}) {
    for (std::int64_t nth = 1;; ++nth) {
      WriterAndReader pair(GetParam(), is_truncated ? "a!|b|" : "a!");
      ASSERT_OK(pair.machine.store().close());
      pair.start();
      ASSERT_OK(pair.log->truncate(3));
      ASSERT_OK(pair.machine.faults().add(
          {.on = FaultPoint::kCreate, .nth = nth, .times = -1, .sys_errno = EMFILE}));
      Results results{""};
      pair.machine.io().on_operation([&](const SimOperation& operation) {
        if (operation.kind == SimOperationKind::kSyncDirectory)
          results.insert(verify_errors(pair.reader->files()));
      });

      static_cast<void>(pair.log->roll());
      results.insert(verify_errors(pair.reader->files()));
      pair.machine.faults().clear();
      static_cast<void>(pair.log->roll());

      pair.machine.io().on_operation(nullptr);
      EXPECT_EQ(results, Results{""}) << nth << ' ' << is_truncated;
      if (pair.machine.faults().hits() == 0) break;
    }
  }
}

TEST_P(RunningWriter, AFullTruncationThatFailsOnAFullDiskIsNotCorruption) {
  for (const Offset offset : {1, 9}) {
    for (std::int64_t nth = 1;; ++nth) {
      WriterAndReader pair(GetParam(), "ab");
      ASSERT_OK(pair.machine.store().close());
      pair.start();
      pair.write("c");
      ASSERT_OK(pair.machine.faults().add({.on = FaultPoint::kWrite,
                                           .file = "*checkpoint*",
                                           .nth = nth,
                                           .times = -1,
                                           .sys_errno = ENOSPC}));
      if (pair.log->truncate_fully(offset).ok()) break;
      static_cast<void>(pair.log->close());
      pair.machine.faults().clear();
      pair.open();
      pair.write("d");
      ASSERT_OK(pair.machine.store().checkpoint());

      const std::string keys = read_view(pair);
      EXPECT_TRUE(std::string("abcd").ends_with(keys) && !keys.empty())
          << offset << ", " << nth << ": " << keys;
    }
  }
}

TEST_P(RunningWriter, ACheckpointOfTheStoreShowsItsHighWatermark) {
  WriterAndReader pair(GetParam(), "");
  ASSERT_OK(pair.log->set_high_watermark(0));
  pair.write("abc");
  ASSERT_OK(pair.log->set_high_watermark(2));

  ASSERT_OK(pair.machine.store().checkpoint());

  EXPECT_EQ(find_partition(pair.reader->files(), "/a/t-0")->checkpoints.high_watermark, 2);
}

TEST(RealFiles, AnInodeDistinguishesAReplacementFromAnAppend) {
  const test::TempDirectory folder;
  const std::shared_ptr<Io> io = make_system_io().value();
  FileSystem& files = io->files();
  const std::string path = folder.string() + "/segment";
  const auto file = files.open(path, OpenMode::kCreate).value();
  const auto listed = files.stat(path).value().inode;

  ASSERT_OK(file->write_at(0, batch_with_key('a').bytes()));
  EXPECT_EQ(files.stat(path).value().inode, listed);
  ASSERT_OK(files.open(path + ".swap", OpenMode::kCreate));
  ASSERT_OK(files.rename(path + ".swap", path));
  EXPECT_NE(files.stat(path).value().inode, listed);
}

INSTANTIATE_TEST_SUITE_P(Commit, RunningWriter,
                         ::testing::Values(CommitStrategy::kPerLog, CommitStrategy::kSharedJournal),
                         [](const auto& run) { return run.index == 0 ? "PerLog" : "Journal"; });

}  // namespace
}  // namespace oncelog::testing
