// Giving space back without being felt: files go piece by piece, on the real machine, and in turns.
#include "txn/datadir/file_removal.h"

#include <cstddef>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/io.h"

#include "storage/io/disk_share.h"
#include "tests/support/golden.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

constexpr std::int64_t kPieces = 4;
const std::int64_t kRemovalPieceBytes = removal_piece_bytes();
const std::int64_t kFileBytes = kPieces * kRemovalPieceBytes;

class FileRemovalTest : public ::testing::Test {
 protected:
  void SetUp() override {
    io_ = make_system_io().value();
    path_ = directory_.string() + "/00000000000000000000.log.deleted";
    const std::shared_ptr<File> file = files().open(path_, OpenMode::kCreate).value();
    const std::vector<std::byte> bytes(static_cast<std::size_t>(kFileBytes), std::byte{'x'});
    ASSERT_TRUE(file->write_at(0, bytes).ok());
  }
  FileSystem& files() { return io_->files(); }
  std::vector<DirEntry> entries() { return files().list(directory_.string()).value(); }

  test::TempDirectory directory_;
  std::shared_ptr<Io> io_;
  std::string path_;
};

TEST_F(FileRemovalTest, ALargeFileIsShortenedUnderANameThatAnyOpeningRemoves) {
  FileRemoval removal(files());
  removal.add({path_});

  EXPECT_EQ(removal.step().value(), kRemovalPieceBytes);

  ASSERT_EQ(entries().size(), 1U);
  const std::string name = entries().front().name;
  EXPECT_TRUE(name.starts_with("oncelog.tmp."));  // ours looks for that
  EXPECT_TRUE(name.ends_with(".deleted"));        // a broker's for this
  EXPECT_EQ(files().stat(directory_.string() + '/' + name)->size, kFileBytes - kRemovalPieceBytes);
  for (int i = 1; i < kPieces; ++i)
    ASSERT_TRUE(removal.step().ok());
  EXPECT_TRUE(removal.empty());
  EXPECT_TRUE(entries().empty());
}

// The lease is refused here, as it is for every file on NFS.
TEST_F(FileRemovalTest, AFileThatMayBeOpenIsUnlinkedAtOnceAndStaysReadable) {
  const std::shared_ptr<File> reader = files().open(path_, OpenMode::kRead).value();
  FileRemoval removal(files());
  removal.add({path_});

  ASSERT_TRUE(removal.step().ok());

  EXPECT_TRUE(entries().empty());
  EXPECT_EQ(reader->stat()->size, kFileBytes);
}

TEST_F(FileRemovalTest, AFileIsShrunkOnlyToMultiplesOfTheLargestFolio) {
  ASSERT_TRUE(files().open(path_, OpenMode::kReadWrite).value()->truncate(kFileBytes - 7).ok());

  EXPECT_EQ(remove_piece(files(), path_)->bytes, kRemovalPieceBytes - 7);

  EXPECT_EQ(files().stat(path_)->size, kFileBytes - kRemovalPieceBytes);
}

TEST_F(FileRemovalTest, OfAFileWithASecondNameOnlyTheFirstGoes) {
  const std::string copy = directory_.string() + "/copy";
  ASSERT_TRUE(files().link(path_, copy).ok());
  FileRemoval removal(files());
  removal.add({path_});

  EXPECT_EQ(removal.step().value(), 0);

  ASSERT_EQ(entries().size(), 1U);
  EXPECT_EQ(files().stat(copy)->size, kFileBytes);
}

TEST_F(FileRemovalTest, AnotherFileOfTheSameNameFindsItsOwn) {
  FileRemoval first(files());
  first.add({path_});
  ASSERT_TRUE(first.step().ok());
  SetUp();  // compaction has replaced the segment again
  FileRemoval second(files());
  second.add({path_});

  EXPECT_EQ(second.step().value(), kRemovalPieceBytes);

  EXPECT_EQ(entries().size(), 2U) << "else the first one's blocks went all at once";
}

TEST_F(FileRemovalTest, WhatIsTooLargeForAQuickEndStays) {
  const std::string small = directory_.string() + "/small";
  ASSERT_TRUE(files().open(small, OpenMode::kCreate).ok());

  ASSERT_TRUE(remove_small_files(files(), {path_, small}, kFileBytes - 1).ok());

  ASSERT_EQ(entries().size(), 1U);
  EXPECT_EQ(files().stat(path_)->size, kFileBytes);
}

}  // namespace
}  // namespace oncelog::testing
