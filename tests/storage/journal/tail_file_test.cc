// Reads across a segment's file and its tail in memory.
#include "storage/writer/tail_file.h"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "storage/io/memory_file.h"
#include "storage/sim/random.h"
#include "tests/support/assert_ok.h"

namespace oncelog {
namespace {

/// The content of the segment. Its period is not a multiple of the block size.
std::vector<std::byte> segment_part(std::int64_t begin, std::int64_t end) {
  std::vector<std::byte> bytes;
  for (std::int64_t at = begin; at < end; ++at)
    bytes.push_back(static_cast<std::byte>(at % 251));
  return bytes;
}

std::vector<std::byte> read_part(TailFile& tail, std::int64_t begin, std::int64_t end) {
  std::vector<std::byte> bytes(static_cast<std::size_t>(end - begin));
  bytes.resize(tail.read_at(begin, bytes).value());
  return bytes;
}

/// Appends from a chunk of its own.
std::weak_ptr<const ReadMemory> append_part(TailFile& tail, std::int64_t begin, std::int64_t end) {
  const FrameChunk chunk = std::make_shared<ReadMemory>(static_cast<std::size_t>(end - begin));
  std::ranges::copy(segment_part(begin, end), chunk->bytes().begin());
  tail.append(begin, chunk->bytes(), chunk);
  return chunk;
}

void store_front(TailFile& tail, std::int64_t bytes) {
  ASSERT_OK(tail.file()->write_parts_at(tail.stored_end(), tail.front(bytes)));
  tail.drop_front(bytes);
}

/// A file of 5,000 bytes, followed by 10,000 in memory.
class TailFileTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(file_->write_at(0, segment_part(0, 5000)));
    append_part(tail_, 5000, 8192);
    append_part(tail_, 8192, 15'000);
  }
  void expect_every_read_to_match() {
    const std::vector<std::int64_t> edges{0, 4999, 5000, 5001, 8191, 8192, 12'288, 14'999, 15'000};
    for (const std::int64_t begin : edges) {
      for (const std::int64_t end : edges) {
        if (begin > end) continue;
        EXPECT_EQ(read_part(tail_, begin, end), segment_part(begin, end)) << begin << ' ' << end;
      }
      EXPECT_EQ(read_part(tail_, begin, 20'000), segment_part(begin, 15'000)) << begin;
    }
    EXPECT_TRUE(read_part(tail_, 16'000, 17'000).empty());
    EXPECT_EQ(tail_.stat()->size, 15'000);
  }

  const std::shared_ptr<File> file_ = make_memory_file("0.log").value();
  TailFile tail_{"0.log", file_};
};

TEST_F(TailFileTest, ReadsTheSameBytesWhileTheyMoveToTheFile) {
  expect_every_read_to_match();
  for (const std::int64_t bytes : {1, 3191, 4097, 2711}) {
    store_front(tail_, bytes);
    expect_every_read_to_match();
  }
  EXPECT_EQ(tail_.stored_end(), TailFile::kAllStored);
}

TEST_F(TailFileTest, CountsEachBlockUntilItsLastByteIsStored) {
  EXPECT_EQ(tail_.memory_bytes(), 3 * TailFile::kBlockBytes);
  store_front(tail_, 3191);
  EXPECT_EQ(tail_.memory_bytes(), 3 * TailFile::kBlockBytes);
  store_front(tail_, 1);
  EXPECT_EQ(tail_.memory_bytes(), 2 * TailFile::kBlockBytes);
  EXPECT_EQ(tail_.stored_end(), 8192);
  store_front(tail_, 15'000 - 8192);
  EXPECT_EQ(tail_.memory_bytes(), 0);
}

TEST_F(TailFileTest, HidesWhatTheFileHasPastTheStoredEnd) {
  ASSERT_OK(file_->write_at(5000, std::vector<std::byte>(2000, std::byte{0xff})));

  expect_every_read_to_match();
}

TEST_F(TailFileTest, ContinuesAfterBytesThatBypassedIt) {
  store_front(tail_, 10'000);
  ASSERT_OK(file_->write_at(15'000, segment_part(15'000, 30'000)));

  append_part(tail_, 30'000, 31'000);

  EXPECT_EQ(tail_.stored_end(), 30'000);
  EXPECT_EQ(read_part(tail_, 0, 40'000), segment_part(0, 31'000));
}

TEST_F(TailFileTest, RefersToAChunkUntilItsLastByteIsStored) {
  const auto chunk = append_part(tail_, 15'000, 16'000);
  const auto next = append_part(tail_, 16'000, 17'000);
  EXPECT_EQ(tail_.front(12'000).back().data(), next.lock()->bytes().data());

  store_front(tail_, 10'999);
  EXPECT_FALSE(chunk.expired());
  store_front(tail_, 1);
  EXPECT_TRUE(chunk.expired());
  EXPECT_FALSE(next.expired());
}

TEST_F(TailFileTest, RefersToAChunkWithSeveralExtentsUntilTheLastIsStored) {
  FrameChunk chunk = std::make_shared<ReadMemory>(std::size_t{3000});
  std::ranges::copy(segment_part(15'000, 18'000), chunk->bytes().begin());
  for (std::size_t at = 0; at < 3000; at += 1000)
    tail_.append(15'000 + static_cast<std::int64_t>(at), chunk->bytes().subspan(at, 1000), chunk);
  const std::weak_ptr<const ReadMemory> weak = std::exchange(chunk, nullptr);

  for (const std::int64_t bytes : {11'000, 1000, 999}) {
    store_front(tail_, bytes);
    ASSERT_FALSE(weak.expired());
    EXPECT_EQ(read_part(tail_, 0, 20'000), segment_part(0, 18'000));
  }
  store_front(tail_, 1);
  EXPECT_TRUE(weak.expired());
}

TEST_F(TailFileTest, StaysReadableWithoutItsChunksOnceDetached) {
  const auto chunk = append_part(tail_, 15'000, 16'000);
  store_front(tail_, 100);

  tail_.detach();

  EXPECT_TRUE(chunk.expired());
  EXPECT_EQ(read_part(tail_, 0, 20'000), segment_part(0, 16'000));
}

TEST_F(TailFileTest, RefusesChanges) {
  EXPECT_ERROR(ErrorCode::kUnsupported, tail_.write_at(0, segment_part(1, 2)));
  EXPECT_ERROR(ErrorCode::kUnsupported, tail_.truncate(0));
  EXPECT_ERROR(ErrorCode::kUnsupported, tail_.sync());
  expect_every_read_to_match();
}

TEST(TailFile, IsReadableBeforeItHasAFile) {
  TailFile tail("9.log", nullptr);
  EXPECT_TRUE(read_part(tail, 0, 10).empty());
  append_part(tail, 0, 5000);
  EXPECT_EQ(tail.stat()->size, 5000);
  EXPECT_EQ(read_part(tail, 0, 6000), segment_part(0, 5000));

  tail.set_file(make_memory_file("9.log").value());
  store_front(tail, 4500);

  EXPECT_EQ(read_part(tail, 0, 6000), segment_part(0, 5000));
}

TEST(TailFile, GivesAnotherThreadEveryPublishedByte) {
  constexpr int kReads = 5000;
  TailFile tail("0.log", make_memory_file("0.log").value());
  std::atomic<std::int64_t> published{0};
  std::atomic<int> reads{0};
  std::atomic<bool> is_done{false};
  int wrong = 0;
  std::thread reader([&] {
    sim::Random random(1);
    while (!is_done) {
      const std::int64_t end = published.load();
      const std::int64_t begin = end - std::min(end, static_cast<std::int64_t>(random.below(9000)));
      if (read_part(tail, begin, end) != segment_part(begin, end)) ++wrong;
      ++reads;
    }
  });

  sim::Random random(2);
  for (int round = 0; round < kReads; ++round) {
    const std::int64_t end = published + 1 + static_cast<std::int64_t>(random.below(3000));
    append_part(tail, published, end);
    published = end;
    const auto in_memory = static_cast<std::uint64_t>(end - tail.stored_end());
    const std::uint64_t stored = random.percent(30) ? in_memory : random.below(in_memory);
    if (random.percent(50)) store_front(tail, static_cast<std::int64_t>(stored));
    while (reads < round - 500)  // keeps the reader from starving
      std::this_thread::yield();
  }
  is_done = true;
  reader.join();

  EXPECT_EQ(wrong, 0);
}

}  // namespace
}  // namespace oncelog
