// The offline API on batches that only a journal has, after a crash and next to a running store.
#include "oncelog/journal_view.h"

#include <functional>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/inspect.h"
#include "oncelog/partition_copy.h"
#include "oncelog/repair.h"

#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"
#include "tests/support/assert_ok.h"
#include "tests/txn/offline/journal_image.h"

namespace oncelog::testing {
namespace {

constexpr const char* kViewedLog = "data/t-0";
constexpr const char* kViewedJournal = "data/oncelog.journal";

Offsets offsets_below(Offset end) {
  Offsets offsets(static_cast<std::size_t>(end));
  std::iota(offsets.begin(), offsets.end(), 0);
  return offsets;
}

Result<Offsets> records_in(const PartitionInspector& log) {
  Offsets offsets;
  ONCELOG_TRY(log.read({}, [&](const RecordView& record) {
    offsets.push_back(record.offset);
    return true;
  }));
  return offsets;
}

Result<Offsets> inspected_offsets(FileSystem& files, const std::string& path = kViewedLog) {
  ONCELOG_TRY_ASSIGN(const PartitionInspector log, PartitionInspector::open(files, path));
  return records_in(log);
}

Result<Offsets> scanned_offsets(FileSystem& files) {
  ONCELOG_TRY_ASSIGN(const auto segments,
                     list_partition_files(files, kViewedLog, PartitionFileKind::kLog));
  Offsets offsets;
  for (const PartitionFile& segment : segments) {
    ONCELOG_TRY_ASSIGN(BatchScanner scanner, BatchScanner::open(files, segment));
    for (;;) {
      ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
      if (!batch) break;
      offsets.push_back(batch->header.base_offset);
    }
  }
  return offsets;
}

void expect_readers_see(FileSystem& files, Offset end) {
  for (const Result<Offsets>& seen : {inspected_offsets(files), scanned_offsets(files)}) {
    ASSERT_OK(seen);
    EXPECT_EQ(*seen, offsets_below(end));
  }
  const Result<VerifyReport> report = verify_partition(files, kViewedLog);
  ASSERT_OK(report);
  EXPECT_EQ(report->log_end, end);
  for (const VerifyFinding& finding : report->findings)
    EXPECT_EQ(finding.severity, Severity::kNote) << to_string(finding);
}

/// Segment 0 has offsets 0 to 2, but its file only offset 0. Segment 3, with 3 and 4, has no file.
class JournaledPartition : public ::testing::Test {
 protected:
  using Bytes = JournalImage::Bytes;

  void SetUp() override {
    ASSERT_OK(files().make_directory("data"));
    ASSERT_OK(files().make_directory(kViewedLog));
    const std::string id = image_.partition_metadata();
    ASSERT_OK(write_file(files(), "data/t-0/partition.metadata", std::as_bytes(std::span(id))));
    for (int offset = 0; offset < 5; ++offset) {
      if (offset == 3) image_.roll();
      batches_.push_back(image_.append());
    }
    write_segment(0, 1);
    put(kViewedJournal, image_.file());
  }

  FileSystem& files() { return io_->files(); }
  static std::string segment(Offset base) { return "data/t-0/" + file_name(FileKind::kLog, base); }
  /// Overwrites a file in place, as a running store does.
  void put(const std::string& path, const Bytes& bytes) {
    const std::shared_ptr<File> file = files().open(path, OpenMode::kCreate).value();
    ASSERT_OK(file->write_at(0, bytes));
    ASSERT_OK(file->truncate(std::ssize(bytes)));
  }
  void write_segment(Offset base, Offset end) {
    Bytes bytes;
    for (auto batch = batches_.begin() + base; batch != batches_.begin() + end; ++batch)
      bytes.insert(bytes.end(), batch->begin(), batch->end());
    put(segment(base), bytes);
  }
  void corrupt_frame(std::uint64_t sequence) {
    Bytes journal = image_.file();
    journal.at(JournalImage::position_in_frame(sequence)) ^= std::byte{1};
    put(kViewedJournal, journal);
  }

  std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  std::shared_ptr<SimIo> io_ = std::make_shared<SimIo>(disk_);
  JournalImage image_;
  std::vector<Bytes> batches_;
};

TEST_F(JournaledPartition, EveryReaderSeesItsBatchesAndWritesNothing) {
  const auto paths = disk_->paths();

  expect_readers_see(files(), 5);
  expect_readers_see(*with_journal_cache(files()), 5);

  EXPECT_EQ(plan_repair(files(), kViewedLog).value().report().partitions.at(0).before.log_end, 5);
  EXPECT_EQ(disk_->paths(), paths);
  EXPECT_EQ(files().stat(segment(0)).value().size, std::ssize(batches_[0]));
}

TEST_F(JournaledPartition, ASegmentWithoutAFileCanBeListedAndVerified) {
  const std::int64_t bytes = std::ssize(batches_[3]) + std::ssize(batches_[4]);

  const auto segments = list_partition_files(files(), kViewedLog, PartitionFileKind::kLog).value();

  ASSERT_EQ(segments.size(), 2U);
  EXPECT_EQ(segments[1].path, segment(3));
  EXPECT_EQ(segments[1].size, bytes);
  EXPECT_EQ(identify_file(files(), segment(3)).value().file.size, bytes);
  EXPECT_EQ(verify_file(files(), segment(3)).value().batches, 2);
  EXPECT_EQ(verify_file(files(), segment(0)).value().batches, 3);
}

TEST_F(JournaledPartition, ACopyIsCompleteWithoutTheJournal) {
  const Result<DataDirectoryCopy> copy = back_up_data_directory(*io_, "data", "copy");

  ASSERT_OK(copy);
  ASSERT_EQ(copy->partitions.size(), 1U);
  EXPECT_FALSE(copy->partitions[0].corruption.has_value());
  EXPECT_FALSE(list_partitions(files(), "copy").value().has_journal);
  EXPECT_EQ(inspected_offsets(files(), "copy/t-0").value(), offsets_below(5));
}

TEST_F(JournaledPartition, AViewOfTheDataDirectoryHasTheNewSegmentAndNoJournal) {
  const std::string data_dir = list_partitions(files(), "data").value().data_dir;
  const auto scratch = files().open("scratch", OpenMode::kCreate).value();

  const Result<JournalView> view = view_with_journal(files(), data_dir, scratch);

  ASSERT_OK(view);
  EXPECT_EQ(view->durable_ends.at({"t", 0}), 5);
  EXPECT_FALSE(find_partition(*view->files, kViewedLog).value().has_journal);
  expect_readers_see(*view->files, 5);
  EXPECT_ERROR(ErrorCode::kPolicyViolation, view->files->open(segment(9), OpenMode::kCreate));
}

TEST_F(JournaledPartition, VoidedBatchesAreNotShown) {
  image_.void_all();
  put(kViewedJournal, image_.file());

  expect_readers_see(files(), 1);
}

TEST_F(JournaledPartition, ATornLastFrameIsNotCorruption) {
  corrupt_frame(5);

  expect_readers_see(files(), 4);
}

TEST_F(JournaledPartition, ACorruptFrameIsReportedByEveryReader) {
  corrupt_frame(3);

  EXPECT_ERROR(ErrorCode::kDamaged, inspected_offsets(files()));
  EXPECT_ERROR(ErrorCode::kDamaged, scanned_offsets(files()));
  const VerifyReport report = verify_partition(files(), kViewedLog).value();
  ASSERT_TRUE(report.has_errors());
  EXPECT_EQ(report.findings.back().what,
            "oncelog.journal: corrupt journal: 1 invalid frame from sequence number 3; logs may "
            "have lost acknowledged batches");
  EXPECT_TRUE(copy_partition_directory(*io_, kViewedLog, "copy").value().corruption.has_value());
}

TEST_F(JournaledPartition, AnInvalidHeaderIsReportedAfterTheStoredRecords) {
  put(kViewedJournal, Bytes(static_cast<std::size_t>(kJournalDataBegin)));

  const PartitionInspector log = PartitionInspector::open(files(), kViewedLog).value();

  EXPECT_EQ(log.offsets().log_end, 1);
  EXPECT_ERROR(ErrorCode::kDamaged, records_in(log));
}

TEST_F(JournaledPartition, ASegmentThatLostThePrecedingBatchIsReported) {
  put(kViewedJournal, image_.file(2));
  write_segment(0, 0);

  EXPECT_ERROR(ErrorCode::kDamaged, inspected_offsets(files()));
  EXPECT_TRUE(verify_partition(files(), kViewedLog).value().has_errors());
}

TEST_F(JournaledPartition, AnUnreadableJournalIsAnError) {
  const auto plan = std::make_shared<FaultPlan>();
  ASSERT_OK(plan->add({.on = FaultPoint::kRead, .file = "oncelog.journal", .times = -1}));
  FaultIo io(io_, plan);

  EXPECT_ERROR(ErrorCode::kIo, inspected_offsets(io.files()));
  EXPECT_ERROR(ErrorCode::kIo, scanned_offsets(io.files()));
  EXPECT_ERROR(ErrorCode::kIo, verify_partition(io.files(), kViewedLog));
}

TEST_F(JournaledPartition, AnInspectorContinuesWhenTheSegmentsAreWritten) {
  const PartitionInspector log = PartitionInspector::open(files(), kViewedLog).value();
  write_segment(0, 3);
  write_segment(3, 4);

  EXPECT_EQ(records_in(log).value(), offsets_below(5));
}

TEST_F(JournaledPartition, AnInspectorMustBeReopenedWhenASegmentIsReplaced) {
  const PartitionInspector log = PartitionInspector::open(files(), kViewedLog).value();
  Bytes compacted = batches_[1];
  compacted.insert(compacted.end(), batches_[2].begin(), batches_[2].end());
  put(segment(0), compacted);

  EXPECT_ERROR(ErrorCode::kNotFound, records_in(log));
}

TEST_F(JournaledPartition, ACacheFollowsNewFramesAroundTheRing) {
  const std::shared_ptr<FileSystem> cached = with_journal_cache(files());
  write_segment(0, 3);
  for (Offset end = 6; end < 50; ++end) {
    batches_.push_back(image_.append());
    write_segment(3, end - 2);
    put(kViewedJournal, image_.file(static_cast<std::uint64_t>(end - 1)));
    // The longer pause lets the writer overtake the cache.
    if (end < 25 || end > 45) expect_readers_see(*cached, end);
  }
}

/// Lets a writer act at each of the reader's operations in turn.
class JournalWriterRace : public JournaledPartition {
 protected:
  void at_every_operation(const std::function<void()>& before, const std::function<void()>& write,
                          const std::function<void(const Offsets&)>& check) {
    const std::shared_ptr<File> lock = files().open("data/.lock", OpenMode::kCreate).value();
    ASSERT_OK(lock->lock());
    SimIo reader(disk_);
    for (int turn = 1;; ++turn) {
      before();
      int operations = 0;
      reader.on_operation([&](const SimOperation&) {
        if (++operations == turn) write();
      });
      const Result<Offsets> seen = inspected_offsets(reader.files());
      reader.on_operation(nullptr);
      if (operations < turn) {
        EXPECT_GT(turn, 20);
        return;
      }
      ASSERT_OK(seen) << "at operation " << turn;
      check(*seen);
    }
  }

  void restore(const Bytes& journal) {
    write_segment(0, 1);
    static_cast<void>(files().unlink(segment(3)));
    put(kViewedJournal, journal);
  }
};

TEST_F(JournalWriterRace, AFrameThatIsBeingWrittenIsNotCorruption) {
  Bytes torn = image_.file();
  const auto middle = static_cast<std::ptrdiff_t>(JournalImage::position_in_frame(4));
  std::fill(torn.begin() + middle, torn.end(), std::byte{0});

  at_every_operation([&] { restore(torn); }, [&] { put(kViewedJournal, image_.file()); },
                     [](const Offsets& seen) {
                       EXPECT_GE(seen.size(), 3U);
                       EXPECT_EQ(seen, offsets_below(std::ssize(seen)));
                     });
}

TEST_F(JournalWriterRace, OverwrittenFramesLoseNoRecord) {
  const Bytes first_lap = image_.file(1, 8);
  while (batches_.size() < 12)
    batches_.push_back(image_.append());
  const auto next_lap = [&] {
    write_segment(0, 3);
    write_segment(3, 4);
    put(kViewedJournal, image_.file(5, 8));
  };

  at_every_operation([&] { restore(first_lap); }, next_lap,
                     [](const Offsets& seen) {
                       EXPECT_GE(seen.size(), 5U);
                       EXPECT_EQ(seen, offsets_below(std::ssize(seen)));
                     });
}

TEST_F(JournalWriterRace, ACleanCloseLosesNoRecord) {
  const auto close = [&] {
    write_segment(0, 3);
    write_segment(3, 5);
    EXPECT_OK(files().unlink(kViewedJournal));
  };

  at_every_operation([&] { restore(image_.file()); }, close,
                     [](const Offsets& seen) { EXPECT_EQ(seen, offsets_below(5)); });
}

TEST_F(JournalWriterRace, ATruncationIsNotCorruption) {
  const Bytes before = image_.file();
  image_.void_all();
  const auto written = [&] {
    restore(before);
    write_segment(0, 3);
    write_segment(3, 5);
  };
  const auto truncate = [&] {
    put(kViewedJournal, image_.file());
    write_segment(3, 4);
  };
  const std::shared_ptr<File> lock = files().open("data/.lock", OpenMode::kCreate).value();
  ASSERT_OK(lock->lock());
  SimIo reader(disk_);
  for (int turn = 1, operations = 1; operations >= turn - 1; ++turn) {
    written();
    operations = 0;
    reader.on_operation([&](const SimOperation&) {
      if (++operations == turn) truncate();
    });
    const Result<VerifyReport> report = verify_partition(reader.files(), kViewedLog);
    ASSERT_OK(report);
    EXPECT_FALSE(report->has_errors()) << "at operation " << turn;
    written();
    operations = 0;
    const Result<PartitionInspector> log = PartitionInspector::open(reader.files(), kViewedLog);
    reader.on_operation(nullptr);
    ASSERT_OK(log);
    EXPECT_TRUE(log->recovery_report().damage.empty()) << "at operation " << turn;
  }
}

TEST(JournalOfAStore, ReadersSeeEachAcknowledgedRecordWhileItRunsAndAfterAKill) {
  const auto disk = std::make_shared<SimDisk>();
  SimStore sim(disk);
  sim.use_journal();
  sim.open();
  std::shared_ptr<Log> log = sim.open_log({.segment_bytes = 4 * batch_bytes()});
  SimIo reader(disk);
  const std::shared_ptr<FileSystem> cached = with_journal_cache(reader.files());
  for (Offset end = 1; end <= 14; ++end) {
    must_append(*log, make_batch({}));
    expect_readers_see(reader.files(), end);
    expect_readers_see(*cached, end);
    const std::string backup = "backup" + std::to_string(end);
    const Result<PartitionCopy> copy = copy_partition_directory(reader, kViewedLog, backup);
    ASSERT_OK(copy);
    EXPECT_FALSE(copy->corruption.has_value());
    EXPECT_EQ(inspected_offsets(reader.files(), copy->path).value(), offsets_below(end));
    if (end == 1) sim.io().executor().run_pending();  // creates the journal
  }
  log.reset();
  sim.kill();

  SimIo later(disk);
  ASSERT_TRUE(list_partitions(later.files(), "data").value().has_journal);
  expect_readers_see(later.files(), 14);
}

}  // namespace
}  // namespace oncelog::testing
