// Power losses that undo chosen changes, and syncs of a range.
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "storage/sim/disk_state.h"

namespace oncelog::sim {
namespace {

/// A disk with the empty, durable file "file". Each change returns its sequence number.
struct OneFileDisk {
  explicit OneFileDisk(MetadataMode metadata = MetadataMode::kStrict) : disk(metadata) {
    disk.create(disk.find("file"), 0, file);
    disk.sync_file_system(0);
  }
  std::uint64_t write(std::int64_t position, std::size_t bytes, char letter) {
    const std::string data(bytes, letter);
    disk.write(file, position, std::as_bytes(std::span(data)), 0);
    return disk.last_sequence();
  }
  std::uint64_t make_directory(const std::string& path) {
    disk.make_directory(disk.find(path));
    return disk.last_sequence();
  }
  /// The first byte of each sector, with '.' for zero.
  std::string sectors_after(std::vector<LostChange> lost) const {
    DiskState crashed(disk);
    crashed.lose_changes(std::move(lost));
    std::string letters;
    char letter = 0;
    for (std::int64_t at = 0;
         crashed.file(file).read(at, std::as_writable_bytes(std::span(&letter, 1))) == 1;
         at += kSectorBytes)
      letters += letter == 0 ? '.' : letter;
    return letters;
  }
  bool has(const std::string& path) const { return disk.find(path).inode != kNoInode; }

  DiskState disk;
  InodeId file = kNoInode;
};

TEST(ChosenLoss, UndoesAWriteOrAPartOfIt) {
  OneFileDisk one;
  const std::uint64_t write = one.write(0, 2048, 'a');

  EXPECT_EQ(one.sectors_after({}), "aaaa");
  EXPECT_EQ(one.sectors_after({{write}}), "");
  EXPECT_EQ(one.sectors_after({{.sequence = write, .keeps_size = true}}), "....");
  EXPECT_EQ(one.sectors_after({{write, 1024}}), "aa");
  EXPECT_EQ(one.sectors_after({{write, 0, 512, true}}), ".aaa");
}

TEST(ChosenLoss, TakesLaterWritesOfTheSamePageOnly) {
  OneFileDisk one;
  one.write(0, 4096 + 512, 'a');
  one.disk.sync_file_system(0);
  const std::uint64_t first = one.write(0, 512, 'b');
  one.write(512, 512, 'c');
  one.write(4096, 512, 'd');

  EXPECT_EQ(one.sectors_after({{first}}), "aaaaaaaad");
}

TEST(ChosenLoss, TakesLaterChangesOfTheSameNameOnly) {
  OneFileDisk one;
  const std::uint64_t first = one.make_directory("old");
  one.disk.rename(one.disk.find("old"), one.disk.find("new"));
  one.make_directory("other");

  one.disk.lose_changes({{first}});

  EXPECT_FALSE(one.has("old") || one.has("new"));
  EXPECT_TRUE(one.has("other"));
}

TEST(ChosenLoss, TakesTheRestOfAJournal) {
  OneFileDisk one(MetadataMode::kJournalled);
  one.write(0, 512, 'a');
  one.make_directory("before");
  const std::uint64_t lost = one.make_directory("lost");
  one.disk.truncate(one.file, 0, 0);
  one.make_directory("after");

  EXPECT_EQ(one.sectors_after({{lost}}), "a");
  one.disk.lose_changes({{lost}});
  EXPECT_TRUE(one.has("before"));
  EXPECT_FALSE(one.has("after"));
}

TEST(ChosenLoss, KeepsACommittedTruncation) {
  OneFileDisk one(MetadataMode::kJournalled);
  const std::uint64_t write = one.write(0, 1024, 'a');
  one.disk.truncate(one.file, 0, 0);
  one.write(0, 512, 'b');

  EXPECT_EQ(one.sectors_after({{write}}), "b");
}

TEST(RangeSync, CoversItsPagesAndTheirSizeOnly) {
  OneFileDisk one;
  const std::uint64_t write = one.write(0, 3 * std::size_t{4096}, 'a');

  one.disk.sync_range(one.file, 4096, 4097);

  EXPECT_EQ(one.sectors_after({{write}}), "........aaaaaaaa");
}

TEST(RangeSync, IncludesAnEarlierTruncation) {
  OneFileDisk one;
  one.write(0, 2048, 'a');
  one.disk.sync_file_system(0);
  one.disk.truncate(one.file, 0, 0);
  one.write(0, 512, 'b');

  one.disk.sync_range(one.file, 0, 512);

  EXPECT_EQ(one.disk.unsynced_changes(), 0U);
  EXPECT_EQ(one.disk.file(one.file).durable().size, 512);
}

}  // namespace
}  // namespace oncelog::sim
