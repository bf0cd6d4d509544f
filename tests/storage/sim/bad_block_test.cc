// Blocks that go bad on the simulated disk, and pages whose data never came.
#include <algorithm>
#include <string>

#include <gtest/gtest.h>

#include "tests/storage/sim/sim_fixture.h"

namespace oncelog {
namespace {

TEST(BadBlock, ABitFlipChangesOneBitOfAFileThatMatches) {
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    SimMachine m;
    put(*m.disk, "d/a.log", page_of('A') + "tail");
    put(*m.disk, "d/a.index", "index");

    const auto bad = m.disk->damage(BlockFault::kBitFlip, seed, "*.log");

    ASSERT_TRUE(bad.has_value());
    EXPECT_EQ(bad->path, "d/a.log");
    EXPECT_EQ(bad->bytes, 1);
    std::string expected = page_of('A') + "tail";
    const std::string found = text_on(*m.disk, "d/a.log");
    ASSERT_EQ(found.size(), expected.size());
    const auto at = static_cast<std::size_t>(bad->position);
    EXPECT_EQ(__builtin_popcount(static_cast<unsigned char>(found[at] ^ expected[at])), 1);
    expected[at] = found[at];
    EXPECT_EQ(found, expected);
    EXPECT_EQ(text_on(*m.disk, "d/a.index"), "index");
  }
}

TEST(BadBlock, IsDrawnFromTheSeed) {
  std::set<std::int64_t> positions;
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    SimMachine m;
    put(*m.disk, "f", page_of('A') + page_of('B'));
    const auto copy = m.disk->clone();
    const auto bad = m.disk->damage(BlockFault::kBitFlip, seed);
    EXPECT_EQ(copy->damage(BlockFault::kBitFlip, seed)->position, bad->position);
    EXPECT_EQ(copy->digest(), m.disk->digest());
    positions.insert(bad->position);
  }
  EXPECT_GT(positions.size(), 10U);
}

TEST(BadBlock, AStaleOneHoldsWhatWasThereBeforeTheLastSync) {
  SimMachine m;
  put(*m.disk, "f", page_of('A'));
  EXPECT_FALSE(m.disk->damage(BlockFault::kStale, 1).has_value()) << "nothing was overwritten";
  const auto file = open(*m.io, "f");
  write(*file, 0, page_of('B'));
  ASSERT_TRUE(file->sync().ok());

  const auto bad = m.disk->damage(BlockFault::kStale, 1);

  ASSERT_TRUE(bad.has_value());
  EXPECT_EQ(bad->position, 0);
  EXPECT_EQ(bad->bytes, std::int64_t{kPage});
  EXPECT_EQ(text_on(*m.disk, "f"), page_of('A'));
}

TEST(BadBlock, AStaleOneBehindTheOldEndIsZeros) {
  SimMachine m;
  put(*m.disk, "f", page_of('A'));
  const auto file = open(*m.io, "f");
  write(*file, kPage, "new");
  ASSERT_TRUE(file->sync().ok());

  const auto bad = m.disk->damage(BlockFault::kStale, 1);

  ASSERT_TRUE(bad.has_value());
  EXPECT_EQ(bad->bytes, 3);
  EXPECT_EQ(text_on(*m.disk, "f"), page_of('A') + std::string(3, '\0'));
}

TEST(BadBlock, AMisdirectedOneHoldsWhatBelongsElsewhere) {
  SimMachine m;
  put(*m.disk, "a", page_of('A'));
  EXPECT_FALSE(m.disk->damage(BlockFault::kMisdirected, 1).has_value()) << "there is no other";
  put(*m.disk, "b", page_of('B') + "b");

  const auto bad = m.disk->damage(BlockFault::kMisdirected, 1, "a");

  ASSERT_TRUE(bad.has_value());
  const std::string found = text_on(*m.disk, "a");
  EXPECT_TRUE(found == page_of('B') || found == "b" + std::string(kPage - 1, '\0')) << found;
  EXPECT_EQ(text_on(*m.disk, "b"), page_of('B') + "b");
}

TEST(BadBlock, OneInTheLastPageStaysWithinTheFile) {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    SimMachine m;
    put(*m.disk, "a", "short");
    put(*m.disk, "b", page_of('B'));
    ASSERT_TRUE(m.disk->damage(BlockFault::kMisdirected, seed, "a").has_value());
    EXPECT_EQ(text_on(*m.disk, "a"), "BBBBB");
    write(*open(*m.io, "a"), 6, "x");
    EXPECT_EQ(text_on(*m.disk, "a"), std::string("BBBBB\0x", 7)) << "nothing hides behind the end";
  }
}

TEST(BadBlock, ADirtyPageIsWrittenOverIt) {
  SimMachine m;
  put(*m.disk, "f", page_of('A'));
  const auto file = open(*m.io, "f");
  write(*file, 0, "new");

  ASSERT_TRUE(m.disk->damage(BlockFault::kBitFlip, 1).has_value());

  EXPECT_EQ(text_on(*m.disk, "f"), "new" + std::string(kPage - 3, 'A')) << "in the page cache";
  ASSERT_TRUE(file->sync().ok());
  m.disk->power_cut(PowerCut::kNoneKept, 1);
  EXPECT_EQ(text_on(*m.disk, "f"), "new" + std::string(kPage - 3, 'A'));
}

TEST(BadBlock, IsListedWhileItsFileHasAName) {
  SimMachine m;
  put(*m.disk, "f", page_of('A'));
  const auto bad = m.disk->damage(BlockFault::kBitFlip, 1);
  ASSERT_EQ(m.disk->bad_blocks().size(), 1U);
  EXPECT_EQ(m.disk->bad_blocks().front().position, bad->position);

  ASSERT_TRUE(m.io->files().rename("f", "g").ok());
  EXPECT_EQ(m.disk->clone()->bad_blocks().at(0).path, "g");
  ASSERT_TRUE(m.io->files().unlink("g").ok());
  EXPECT_TRUE(m.disk->bad_blocks().empty());
}

TEST(BadBlock, HasAName) {
  EXPECT_EQ(to_string(BlockFault::kBitFlip), "bit_flip");
  EXPECT_EQ(to_string(BlockFault::kStale), "stale");
  EXPECT_EQ(to_string(BlockFault::kMisdirected), "misdirected");
}

/// One letter per page: 'A' for a page of A, '0' for zeros, '?' for anything else.
std::string letters_of(const std::string& text) {
  std::string letters;
  for (std::size_t at = 0; at < text.size(); at += kPage) {
    const std::string page = text.substr(at, kPage);
    const bool even = page.find_first_not_of(page[0]) == std::string::npos;
    letters += !even ? '?' : page[0] == '\0' ? '0' : page[0];
  }
  return letters;
}

Outcomes pages_after(const SimDisk& disk, PowerCut mode) {
  return outcomes(disk, mode, [](const SimDisk& cut) { return letters_of(text_on(cut, "f")); });
}

TEST(UnwrittenPages, AreZerosUnlessToldOtherwise) {
  SimMachine m;
  put(*m.disk, "f", page_of('A'));
  write(*open(*m.io, "f"), kPage, page_of('B'));

  EXPECT_EQ(pages_after(*m.disk, PowerCut::kSubset), (Outcomes{"A", "AB", "A0"}));
}

TEST(UnwrittenPages, HoldGarbageWhereOnlyTheSizeCame) {
  SimMachine m;
  m.disk->set_unwritten_pages(UnwrittenPages::kGarbage);
  put(*m.disk, "f", page_of('A'));
  write(*open(*m.io, "f"), kPage, page_of('B'));

  EXPECT_EQ(pages_after(*m.disk, PowerCut::kSubset), (Outcomes{"A", "AB", "A?"}));
  const auto one = m.disk->clone();
  const auto same = m.disk->clone();
  one->power_cut(PowerCut::kSubset, 3);
  same->power_cut(PowerCut::kSubset, 3);
  EXPECT_EQ(one->digest(), same->digest());
}

TEST(UnwrittenPages, HoldOldBytesOfTheDisk) {
  SimMachine m;
  m.disk->set_unwritten_pages(UnwrittenPages::kOldBytes);
  put(*m.disk, "f", page_of('A'));
  put(*m.disk, "other", page_of('C'));
  write(*open(*m.io, "f"), kPage, page_of('B'));

  EXPECT_EQ(pages_after(*m.disk, PowerCut::kSubset), (Outcomes{"A", "AB", "AA", "AC"}));
}

TEST(UnwrittenPages, StandBehindATornWriteToo) {
  SimMachine m;
  m.disk->set_unwritten_pages(UnwrittenPages::kOldBytes);
  put(*m.disk, "f", "");
  put(*m.disk, "other", page_of('C'));
  write(*open(*m.io, "f"), 0, page_of('B') + page_of('B'));

  const Outcomes seen = pages_after(*m.disk, PowerCut::kTorn);

  EXPECT_EQ(seen.count("BC"), 1U) << "the size came, and half of the data";
  EXPECT_EQ(seen.count("B0"), 0U);
}

TEST(UnwrittenPages, NeverReplaceWhatWasDurable) {
  for (const UnwrittenPages content : {UnwrittenPages::kGarbage, UnwrittenPages::kOldBytes}) {
    SimMachine m;
    m.disk->set_unwritten_pages(content);
    put(*m.disk, "f", page_of('A') + "tail");
    put(*m.disk, "other", page_of('C'));
    write(*open(*m.io, "f"), kPage, "TAIL" + std::string(100, 'B'));
    for (const PowerCut mode : {PowerCut::kSubset, PowerCut::kTorn}) {
      for (const std::string& text :
           outcomes(*m.disk, mode, [](const SimDisk& cut) { return text_on(cut, "f"); })) {
        EXPECT_EQ(text.substr(0, kPage), page_of('A'));
        const std::string tail = text.substr(kPage, 4);
        EXPECT_TRUE(tail == "tail" || tail == "TAIL") << tail;
      }
    }
  }
}

}  // namespace
}  // namespace oncelog
