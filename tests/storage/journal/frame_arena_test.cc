// Frames in an arena: their batches stay intact while held, and their memory is reused afterwards.
#include "storage/journal/frame_arena.h"

#include <sys/mman.h>

#include <algorithm>
#include <set>
#include <vector>

#include <gtest/gtest.h>

#include "storage/journal/journal_frame.h"

namespace oncelog {

namespace {

struct HeldBatches {
  std::span<std::byte> bytes;
  FrameChunk chunk;
};

HeldBatches add_filled(JournalFrame& frame, std::size_t size, int value) {
  JournalEntry entry;
  entry.topic = "t";
  const std::span<std::byte> room = frame.add_room(entry, size);
  std::ranges::fill(room, static_cast<std::byte>(value));
  return {room, frame.chunk()};
}

HeldBatches commit_filled(FrameArena& arena, int value) {
  JournalFrame frame(arena);
  HeldBatches held = add_filled(frame, 10'000, value);
  frame.finish(1, 1);
  arena.collect();
  return held;
}

TEST(FrameArena, ReusesOnlyChunksThatNothingHolds) {
  FrameArena arena(1 << 20);
  const HeldBatches held = commit_filled(arena, 1);
  std::set<std::weak_ptr<const ReadMemory>, std::owner_less<>> chunks;

  for (int i = 0; i < 200; ++i)
    chunks.insert(commit_filled(arena, 2).chunk);

  EXPECT_EQ(std::ranges::count(held.bytes, std::byte{1}), 10'000);
  EXPECT_EQ(chunks.size(), 2U);
  EXPECT_EQ(arena.collect(), std::ssize(held.chunk->bytes()));
}

TEST(FrameArena, FreesChunksWhenItNeedsAnotherOne) {
  FrameArena arena(1 << 20);
  const HeldBatches held = commit_filled(arena, 1);

  for (int i = 0; i < 200; ++i) {
    arena.room(16 << 10);
    arena.take(16 << 10);
  }

  EXPECT_EQ(arena.held_bytes(), std::ssize(held.chunk->bytes()));
  EXPECT_EQ(std::ranges::count(held.bytes, std::byte{1}), 10'000);
}

TEST(FrameArena, KeepsTheBatchesOfAFrameThatOutgrowsItsChunk) {
  FrameArena arena(1 << 20);
  JournalFrame frame(arena);
  JournalFrame alone;
  const HeldBatches first = add_filled(frame, 40'000, 1);
  const HeldBatches second = add_filled(frame, 200'000, 2);
  add_filled(alone, 40'000, 1);
  add_filled(alone, 200'000, 2);

  EXPECT_NE(first.chunk, second.chunk);
  EXPECT_TRUE(std::ranges::equal(frame.finish(1, 1).bytes(), alone.finish(1, 1).bytes()));
  EXPECT_EQ(std::ranges::count(first.bytes, std::byte{1}), 40'000);
}

TEST(FrameArena, GrowsToHugePagesAndReleasesThem) {
  FrameArena arena(32 << 20);
  EXPECT_EQ(commit_filled(arena, 1).chunk->bytes().size(), 64U << 10U);
  std::vector<std::weak_ptr<const ReadMemory>> chunks(1000);
  for (auto& chunk : chunks)
    chunk = commit_filled(arena, 1).chunk;
  EXPECT_EQ(arena.chunk()->bytes().size(), kHugePageBytes);

  arena.release();

  EXPECT_TRUE(std::ranges::all_of(chunks, [](const auto& chunk) { return chunk.expired(); }));
}

TEST(FrameArena, ReplacesTheChunksOfALightLoadOnlyInBursts) {
  FrameArena arena(32 << 20);
  const auto last_chunk_of_load = [&arena](FrameArena::HugePages use) {
    arena.use_huge_pages(use);
    for (int i = 0; i < 200; ++i) {
      arena.room(64 << 10);
      arena.take(64 << 10);
      arena.collect();
    }
    return std::weak_ptr(arena.chunk());
  };
  const auto ordinary = last_chunk_of_load(FrameArena::HugePages::kNone);

  last_chunk_of_load(FrameArena::HugePages::kNewChunks);
  EXPECT_FALSE(ordinary.expired());
  const auto huge = last_chunk_of_load(FrameArena::HugePages::kAllChunks);
  EXPECT_TRUE(ordinary.expired());
  last_chunk_of_load(FrameArena::HugePages::kAllChunks);
  EXPECT_FALSE(huge.expired());
}

TEST(FrameArena, ASmallFrameDoesNotWaitForAWholeHugePage) {
  FrameArena arena(32 << 20);
  std::span<std::byte> chunk;
  while (chunk.size() < kHugePageBytes)
    chunk = commit_filled(arena, 1).chunk->bytes();

  std::vector<unsigned char> resident(kHugePageBytes / 4096);
  ASSERT_EQ(::mincore(chunk.data(), chunk.size(), resident.data()), 0);
  EXPECT_LE(std::ranges::count(resident, 1), 3);
}

}  // namespace

}  // namespace oncelog
