// The recorded disks: what they hold, what is left of them, and that a saved recording is the same.
#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "tools/common/io_files.h"
#include "tools/torture/disk/protocol.h"
#include "tools/torture/disk/recorder.h"

namespace oncelog::torture::disk {
namespace {

constexpr std::uint64_t kDiskBytes = 1 << 20;
constexpr std::size_t kPage = SparseDisk::kPageBytes;

std::vector<std::byte> filled(std::size_t count, int value) {
  return std::vector<std::byte>(count, static_cast<std::byte>(value));
}

int first_byte(Recorder& recorder, Which which, std::uint64_t offset) {
  std::vector<std::byte> into(1);
  recorder.read(which, offset, into);
  return std::to_integer<int>(into[0]);
}

TEST(DiskSparse, ReadsZerosWhereNothingWasWritten) {
  SparseDisk disk(kDiskBytes);
  disk.write(kPage - 2, filled(4, 7));
  std::vector<std::byte> into(8, std::byte{1});

  EXPECT_EQ(disk.read(kPage - 4, into), 8U);

  EXPECT_EQ(into[1], std::byte{0});
  EXPECT_EQ(into[2], std::byte{7});
  EXPECT_EQ(into[5], std::byte{7});
  EXPECT_EQ(into[6], std::byte{0});
  EXPECT_EQ(disk.pages(), 2U);
}

TEST(DiskSparse, StopsAtItsEnd) {
  SparseDisk disk(kPage);

  EXPECT_EQ(disk.write(kPage - 1, filled(2, 7)), 1U);
  EXPECT_EQ(disk.write(kPage, filled(2, 7)), 0U);
}

TEST(DiskSparse, ALayerKeepsWhatIsBelowAsItWas) {
  SparseDisk below(kDiskBytes);
  below.write(0, filled(kPage, 1));
  SparseDisk above = SparseDisk::over(below);

  above.write(10, filled(1, 2));

  std::vector<std::byte> into(1);
  above.read(9, into);
  EXPECT_EQ(into[0], std::byte{1});
  above.read(10, into);
  EXPECT_EQ(into[0], std::byte{2});
  below.read(10, into);
  EXPECT_EQ(into[0], std::byte{1});
}

class DiskRecorder : public ::testing::Test {
 protected:
  DiskRecorder() {
    recorder_.reset(kDiskBytes, kSectorBytesMin);
    recorder_.write(Which::kLive, 0, filled(512, 1));  // before the recording: always there
    recorder_.record();
    recorder_.write(Which::kLive, 4096, filled(512, 2));
    recorder_.flush(Which::kLive);
    recorder_.mark(Which::kLive, filled(5, 9));
    recorder_.write(Which::kLive, 8192, filled(512, 3));
    recorder_.write(Which::kLive, 4096, filled(512, 4));
  }
  Recorder recorder_;
};

TEST_F(DiskRecorder, MakesEachStateOfItsLog) {
  recorder_.crash({5, PowerLossMode::kDrop, 0, 0});
  EXPECT_EQ(first_byte(recorder_, Which::kState, 0), 1);
  EXPECT_EQ(first_byte(recorder_, Which::kState, 4096), 2);
  EXPECT_EQ(first_byte(recorder_, Which::kState, 8192), 0);

  recorder_.crash({5, PowerLossMode::kPrefix, 0, 0});
  EXPECT_EQ(first_byte(recorder_, Which::kState, 4096), 4);
  EXPECT_EQ(first_byte(recorder_, Which::kState, 8192), 3);

  recorder_.crash({1, PowerLossMode::kDrop, 0, 0});  // back to before the flush
  EXPECT_EQ(first_byte(recorder_, Which::kState, 0), 1);
  EXPECT_EQ(first_byte(recorder_, Which::kState, 4096), 0);
}

TEST_F(DiskRecorder, KeepsTheLiveDiskApartFromItsStates) {
  recorder_.crash({5, PowerLossMode::kDrop, 0, 0});

  recorder_.write(Which::kState, 0, filled(512, 8));

  EXPECT_EQ(first_byte(recorder_, Which::kLive, 0), 1);
  EXPECT_EQ(first_byte(recorder_, Which::kLive, 8192), 3);
  recorder_.crash({5, PowerLossMode::kDrop, 0, 0});
  EXPECT_EQ(first_byte(recorder_, Which::kState, 0), 1) << "a state starts without the last one";
}

TEST_F(DiskRecorder, CutsWhatWasWrittenToAState) {
  recorder_.crash({5, PowerLossMode::kDrop, 0, 0});
  recorder_.write(Which::kState, 12288, filled(512, 5));
  recorder_.flush(Which::kState);
  recorder_.write(Which::kState, 16384, filled(512, 6));
  EXPECT_EQ(recorder_.log_size(Which::kState), 3U);

  recorder_.crash_again({3, PowerLossMode::kDrop, 0, 0});

  EXPECT_EQ(first_byte(recorder_, Which::kState, 4096), 2);
  EXPECT_EQ(first_byte(recorder_, Which::kState, 12288), 5);
  EXPECT_EQ(first_byte(recorder_, Which::kState, 16384), 0);
  EXPECT_EQ(recorder_.log_size(Which::kState), 0U);
}

TEST_F(DiskRecorder, CutsAStateOtherwise) {
  recorder_.crash({5, PowerLossMode::kDrop, 0, 0});
  recorder_.write(Which::kState, 12288, filled(512, 5));
  recorder_.crash_again({1, PowerLossMode::kPrefix, 0, 0});
  EXPECT_EQ(first_byte(recorder_, Which::kState, 12288), 5);

  recorder_.redo_crash_again({1, PowerLossMode::kDrop, 0, 0});

  EXPECT_EQ(first_byte(recorder_, Which::kState, 12288), 0);
  EXPECT_EQ(first_byte(recorder_, Which::kState, 4096), 2);
}

TEST_F(DiskRecorder, RecordsNothingMoreOnceItIsStopped) {
  recorder_.stop();

  recorder_.write(Which::kLive, 0, filled(512, 8));

  EXPECT_EQ(recorder_.log_size(Which::kLive), 5U);
}

TEST_F(DiskRecorder, IsTheSameFromAFile) {
  const auto directory = tools::TemporaryDirectory::make("oncelog-disk-test");
  ASSERT_TRUE(directory.ok());
  const std::string path = directory->path() + "/disk.blocks";
  ASSERT_TRUE(recorder_.save(path, "ext4 17").ok());
  Recorder loaded;

  const Result<std::string> note = loaded.load(path);

  ASSERT_TRUE(note.ok()) << to_string(note.error());
  EXPECT_EQ(*note, "ext4 17");
  EXPECT_EQ(loaded.log_size(Which::kLive), 5U);
  EXPECT_EQ(loaded.outline(Which::kLive, 2, 1).entries.at(0).mark, filled(5, 9));
  loaded.crash({5, PowerLossMode::kPrefix, 0, 0});
  EXPECT_EQ(first_byte(loaded, Which::kState, 0), 1);
  EXPECT_EQ(first_byte(loaded, Which::kState, 8192), 3);
}

TEST_F(DiskRecorder, RefusesAFileThatIsNotWhole) {
  const auto directory = tools::TemporaryDirectory::make("oncelog-disk-test");
  ASSERT_TRUE(directory.ok());
  const std::string path = directory->path() + "/disk.blocks";
  ASSERT_TRUE(recorder_.save(path, "ext4 17").ok());
  ASSERT_EQ(::truncate(path.c_str(), 1000), 0);
  Recorder loaded;

  EXPECT_FALSE(loaded.load(path).ok());
}

TEST_F(DiskRecorder, IsAskedOverAChannelAsDirectly) {
  auto channel = Channel::make_pair();
  ASSERT_TRUE(channel.ok());
  std::vector<Channel> served;
  served.push_back(std::move(channel->second));
  std::thread server([&] { serve_channels(recorder_, std::move(served)); });
  {
    DiskClient client(std::move(channel->first));

    EXPECT_TRUE(client.mark(Which::kLive, filled(200, 6)).ok());
    EXPECT_TRUE(client.crash({5, PowerLossMode::kPrefix, 0, 0}).ok());
    const Result<LogOutline> outline = client.outline(Which::kLive);

    ASSERT_TRUE(outline.ok());
    ASSERT_EQ(outline->entries.size(), 6U);
    EXPECT_EQ(outline->entries[0].bytes, 512U);
    EXPECT_EQ(outline->entries[5].mark, filled(200, 6));
    EXPECT_FALSE(client.load("/no/such/file").ok());
  }
  server.join();
  EXPECT_EQ(first_byte(recorder_, Which::kState, 8192), 3);
}

}  // namespace
}  // namespace oncelog::torture::disk
