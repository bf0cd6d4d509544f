// Recovery keeps every CRC-valid batch, in the log or in a copy, and never acts on a failed read.
#include <cerrno>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "storage/base/endian.h"
#include "tests/recovery/log_image.h"

namespace oncelog::test {
namespace {

using FileBytes = std::vector<std::byte>;
constexpr Offset kFar = kRelativeOffsetMax + Offset{10};

Result<LoadedLog> recover_in_place(SimIo& io, const CheckpointedState& root = {}) {
  ONCELOG_TRY_ASSIGN(RecoveryPlanPtr plan,
                     analyse(io.files(), LogImage::kDirectory, root, small_options()));
  return apply(io.files(), std::move(plan));
}

/// The contents of all files with this suffix, in name order.
FileBytes concatenated(const SimDisk& disk, const char* suffix) {
  FileBytes out;
  for (const std::string& path : disk.paths()) {
    if (!path.ends_with(suffix)) continue;
    const FileBytes bytes = *disk.read_file(path);
    out.insert(out.end(), bytes.begin(), bytes.end());
  }
  return out;
}

/// One file that needs three segments, with a transaction across the first border.
LogImage overflowed_image(bool with_sidecar) {
  LogImage image;
  image.add({.producer_id = 7, .transactional = true});
  if (with_sidecar) image.checkpoint(kWindow);
  image.skip_to(kFar);
  image.add_marker(7, 0, false);
  image.add();
  image.skip_to(2 * kFar);
  image.add();
  return image;
}

void expect_split(const Result<LoadedLog>& log, const SimDisk& disk, const FileBytes& original) {
  ASSERT_TRUE(log.ok()) << to_string(log.error());
  ASSERT_EQ(log->segments.size(), 3U);
  EXPECT_EQ(log->segments[1].summary.base_offset, kFar);
  EXPECT_EQ(log->segments[1].summary.aborted_from, 0);
  EXPECT_EQ(log->log_end, 2 * kFar + 1);
  EXPECT_EQ(log->report.verdict, Verdict::kNone);
  EXPECT_TRUE(log->report.gaps.empty());
  EXPECT_EQ(concatenated(disk, ".log"), original);
  EXPECT_EQ(concatenated(disk, ".txnindex").size(), kTxnIndexEntryBytes);
}

TEST(OffsetOverflow, SplitsTheSegmentOnce) {
  LogImage image = overflowed_image(false);
  SimIo io(image.disk());

  expect_split(recover_in_place(io, root_at(2 * kFar + 1, true)), io.disk(), image.log(0));

  EXPECT_EQ(io.disk().unsynced_changes(), 0U);
  const std::uint64_t digest = io.disk().digest();
  expect_split(recover_in_place(io), io.disk(), image.log(0));
  EXPECT_EQ(io.disk().digest(), digest);
}

/// The disk after a power loss before each operation of a recovery that can change it.
std::vector<std::shared_ptr<SimDisk>> power_loss_states(const std::shared_ptr<SimDisk>& disk,
                                                        PowerCut cut) {
  std::vector<std::shared_ptr<SimDisk>> out;
  SimIo io(disk);
  io.on_operation([&](const SimOperation& operation) {
    using Kind = SimOperationKind;
    const Kind kind = operation.kind;
    if (kind == Kind::kOpen || kind == Kind::kRead || kind == Kind::kStat) return;
    out.push_back(disk->clone());
    out.back()->power_cut(cut, operation.index);
  });
  EXPECT_TRUE(recover_in_place(io).ok());
  return out;
}

TEST(OffsetOverflow, SurvivesTwoPowerLossesAtAnyOperations) {
  for (const PowerCut cut : {PowerCut::kNoneKept, PowerCut::kAllKept, PowerCut::kSubset}) {
    LogImage image = overflowed_image(true);
    for (const auto& first : power_loss_states(image.disk(), cut)) {
      for (const auto& second : power_loss_states(first, PowerCut::kSubset)) {
        SimIo io(second);
        expect_split(recover_in_place(io), *second, image.log(0));
        ASSERT_FALSE(HasFailure()) << to_string(cut);
      }
    }
  }
}

TEST(OffsetOverflow, SplitsASealedSegmentAtABatchThatCrossesTheLimit) {
  LogImage image;
  image.skip_to(kRelativeOffsetMax);
  image.add({.records = 2});
  image.roll();
  image.add();

  const auto log = recover_on(image, root_at(image.next_offset()));

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  ASSERT_EQ(log->segments.size(), 3U);
  EXPECT_EQ(log->segments[1].summary.base_offset, kRelativeOffsetMax);
  EXPECT_EQ(log->log_end, image.next_offset());
}

TEST(OffsetOverflow, TruncatesATornWriteInTheLastPiece) {
  LogImage image = overflowed_image(false);
  const FileBytes intact = image.log(0);
  const Placed torn = image.add();
  image.log(0).resize(static_cast<std::size_t>(torn.end - 5));
  SimIo io(image.disk());

  const auto log = recover_in_place(io);

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  EXPECT_EQ(log->report.verdict, Verdict::kTornTail);
  EXPECT_EQ(concatenated(io.disk(), ".log"), intact);
  EXPECT_TRUE(log->report.kept_files.empty());
}

TEST(OffsetOverflow, AReadOnlyLoadFailsInsteadOfOmittingBatches) {
  SimIo io(overflowed_image(false).disk());

  const auto log = load_read_only(io.files(), LogImage::kDirectory, {}, small_options());

  ASSERT_FALSE(log.ok());
  EXPECT_EQ(log.error().offset, kFar);
}

// After the sidecar's offset, Kafka has left an offset overflow or a gap between segments. Either
// makes recovery delete the sidecar, without which the first segment would seem to be torn.
TEST(DataPreservation, CorruptionIsReportedBeforeTheSidecarThatProvesItIsDeleted) {
  for (const bool overflows : {true, false}) {
    for (const bool is_corrupt : {false, true}) {
      SCOPED_TRACE(std::to_string(overflows) + " " + std::to_string(is_corrupt));
      LogImage image;
      const Placed first = image.add();
      image.add();
      image.roll();
      image.add();
      image.checkpoint(kWindow);
      image.add();
      image.skip_to(overflows ? kFar : 100);
      if (!overflows) image.roll();
      image.add();
      image.add();
      if (is_corrupt) flip(image.log(0), first.end - 2);
      SimIo io(image.disk());
      const std::string sidecar = LogImage::kDirectory + ('/' + std::string(kSidecarFile));

      const auto log = recover_in_place(io, root_at(0, true));

      ASSERT_EQ(log.ok(), !is_corrupt) << (log.ok() ? "" : to_string(log.error()));
      EXPECT_EQ(io.disk().read_file(sidecar).ok(), is_corrupt);
      if (is_corrupt) {
        EXPECT_EQ(log.error().code, ErrorCode::kDamaged);
      } else {
        EXPECT_EQ(log->log_end, image.next_offset());
      }
    }
  }
}

TEST(DataPreservation, ALastBatchWithACorruptFieldOutsideItsCrcIsCopied) {
  for (const std::int64_t byte : {0, 3, 7, 8, 11, 16}) {  // base offset, length, magic
    LogImage image;
    image.add({.records = 16});
    const Placed last = image.add();
    flip(image.log(0), last.position + byte);
    image.log(0).resize(4096);
    SimIo io(image.disk());

    const auto log = recover_in_place(io);

    ASSERT_TRUE(log.ok()) << byte;
    EXPECT_EQ(log->log_end, 16) << byte;
    EXPECT_EQ(concatenated(io.disk(), ".bin"),
              FileBytes(image.log(0).begin() + last.position, image.log(0).end()))
        << byte;
  }
}

TEST(DataPreservation, ABatchWithALowerEpochAfterATornWriteIsCopied) {
  LogImage image;
  image.add({.leader_epoch = 5});
  const Placed torn = image.add({.leader_epoch = 5});
  const Placed last = image.add({.leader_epoch = 1});
  flip(image.log(0), torn.end - 2);
  SimIo io(image.disk());

  ASSERT_TRUE(recover_in_place(io).ok());

  EXPECT_EQ(std::ssize(concatenated(io.disk(), ".bin")), last.end - torn.position);
}

TEST(DataPreservation, ALogThatEndsBelowItsStartOffsetIsSetAside) {
  LogImage image;
  image.add();
  CheckpointedState root;
  root.log_start = 100;
  SimIo io(image.disk());

  ASSERT_TRUE(recover_in_place(io, root).ok());

  EXPECT_EQ(concatenated(io.disk(), ".bin"), image.log(0));
}

TEST(DataPreservation, ACorruptSwapFileIsSetAside) {
  LogImage image;
  image.add();
  FileBytes& swap = image.file(log_name(0) + ".swap") = image.log(0);
  swap.push_back(std::byte{1});
  SimIo io(image.disk());

  ASSERT_TRUE(recover_in_place(io).ok());

  EXPECT_EQ(concatenated(io.disk(), ".bin"), swap);
}

TEST(DataPreservation, ASwapFileWithACorruptOffsetDoesNotEraseTheActiveSegment) {
  LogImage image;
  image.add();
  image.roll();
  image.add();
  FileBytes& swap = image.file(log_name(0) + ".swap") = image.log(0);
  store_be<Offset>(swap, 0, 4096);
  SimIo io(image.disk());

  ASSERT_TRUE(recover_in_place(io).ok());

  EXPECT_EQ(concatenated(io.disk(), ".bin"), image.log(1));
}

TEST(InterruptedSwap, AReadOnlyLoadHoldsTheReplacementsTransactionIndex) {
  LogImage image;
  image.add({.producer_id = 7, .transactional = true});
  image.add_marker(7, 0, false);
  image.roll();
  image.checkpoint(kWindow);
  image.add();
  const std::string index = file_name(FileKind::kTxnIndex, 0);
  image.file(index + ".swap").swap(image.file(index));
  SimIo io(image.disk());

  const auto log = load_read_only(io.files(), LogImage::kDirectory, {}, small_options());

  ASSERT_NE(log.value().segments[0].txn_index, nullptr);
  EXPECT_EQ(log->segments[0].txn_index->size(), 1U);
}

TEST(DataPreservation, EveryFailedReadFailsTheAnalysis) {
  LogImage image;
  for (Sequence i = 0; i < 10; ++i) {
    image.add({.producer_id = 7, .sequence = i, .transactional = true});
    image.add_marker(7, 0, false);
    image.roll();
  }
  image.checkpoint(kWindow);
  image.file(std::string(kPartitionMetadataFile)).resize(5);
  image.file(file_name(FileKind::kSnapshot, 20)).resize(5);
  flip(image.log(20), image.add().end - 2);
  const std::shared_ptr<SimDisk> disk = image.disk();
  SimIo whole(disk);
  ASSERT_TRUE(analyse(whole.files(), LogImage::kDirectory, {}, small_options()).ok());
  for (std::uint64_t index = 0; index < whole.operation_count(); ++index) {
    for (const int error : {EIO, EMFILE}) {
      SimIo io(disk);
      io.fail_at(index, error);

      const auto plan = analyse(io.files(), LogImage::kDirectory, {}, small_options());

      ASSERT_FALSE(plan.ok()) << index;
      EXPECT_EQ(plan.error().sys_errno, error) << index;
    }
  }
}

TEST(DataPreservation, NoFileOfOncelogEverHasASuffixThatKafkaLoads) {
  LogImage image = overflowed_image(false);
  flip(image.log(0), image.add().end - 2);
  image.add();
  SimIo io(image.disk());
  int own = 0;
  io.on_operation([&](const SimOperation& operation) {
    const std::string name = operation.path.substr(operation.path.rfind('/') + 1);
    if (!is_own_file_name(name)) return;
    ++own;
    EXPECT_FALSE(name.ends_with(".log") || name.ends_with("index")) << name;
  });

  EXPECT_EQ(recover_in_place(io).value().report.kept_files.size(), 1U);
  EXPECT_GT(own, 0);
}

}  // namespace
}  // namespace oncelog::test
