// Which writes of a block log survive a power cut.
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tools/torture/disk/block_log.h"
#include "tools/torture/disk/power_loss.h"
#include "tools/torture/disk/report.h"

namespace oncelog::torture::disk {
namespace {

using Piece = PowerLossPlan::Piece;

std::vector<std::byte> bytes(std::size_t count, int value) {
  return std::vector<std::byte>(count, static_cast<std::byte>(value));
}

/// Two writes, flush, mark, two writes of 4 KiB, flush, one write, mark, one write of 2 KiB.
BlockLog sample() {
  BlockLog log;
  log.add_write(0, bytes(512, 1));
  log.add_write(4096, bytes(512, 2));
  log.add_flush();
  log.add_mark(bytes(3, 3));
  log.add_write(8192, bytes(4096, 4));
  log.add_write(16384, bytes(4096, 5));
  log.add_flush();
  log.add_write(0, bytes(512, 6));
  log.add_mark(bytes(3, 7));
  log.add_write(20480, bytes(2048, 8));
  return log;
}

TEST(DiskBlockLog, IsDurableUpToTheLastFlush) {
  const BlockLog log = sample();

  EXPECT_EQ(log.durable_before(0), 0U);
  EXPECT_EQ(log.durable_before(2), 0U) << "the flush itself comes later";
  EXPECT_EQ(log.durable_before(3), 2U);
  EXPECT_EQ(log.durable_before(6), 2U);
  EXPECT_EQ(log.durable_before(10), 6U);
  EXPECT_EQ(log.durable_before(10, 1), 2U) << "the last flush did nothing";
  EXPECT_EQ(log.durable_before(10, 2), 0U);
}

TEST(DiskCut, DropKeepsNothingBehindTheLastFlush) {
  const PowerLossPlan plan = plan_power_loss(sample(), {6, PowerLossMode::kDrop, 1, 0});

  EXPECT_EQ(plan.durable, 2U);
  EXPECT_TRUE(plan.pieces.empty());
}

TEST(DiskCut, PrefixKeepsEveryWriteBeforeTheCutAndNoOther) {
  const PowerLossPlan plan = plan_power_loss(sample(), {6, PowerLossMode::kPrefix, 1, 0});

  EXPECT_EQ(plan.durable, 2U);
  EXPECT_EQ(plan.pieces, (std::vector<Piece>{{4, 0, 4096}, {5, 0, 4096}}));
}

TEST(DiskCut, CutsBehindTheEndAtTheEnd) {
  const BlockLog log = sample();

  EXPECT_EQ(plan_power_loss(log, {1000, PowerLossMode::kPrefix, 1, 0}).pieces,
            plan_power_loss(log, {log.size(), PowerLossMode::kPrefix, 1, 0}).pieces);
}

TEST(DiskCut, TornKeepsSomeSectorsOfTheLastWriteOnly) {
  const BlockLog log = sample();
  std::set<std::size_t> kept;
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    const PowerLossPlan plan = plan_power_loss(log, {10, PowerLossMode::kTorn, seed, 0});

    ASSERT_FALSE(plan.pieces.empty());
    EXPECT_EQ(plan.pieces.front(), (Piece{7, 0, 512})) << "whole, since it is not the last one";
    std::size_t last_bytes = 0;
    for (std::size_t i = 1; i < plan.pieces.size(); ++i) {
      EXPECT_EQ(plan.pieces[i].entry, 9U);
      EXPECT_EQ(plan.pieces[i].begin % 512, 0U);
      EXPECT_EQ(plan.pieces[i].bytes % 512, 0U);
      EXPECT_LE(plan.pieces[i].begin + plan.pieces[i].bytes, 2048U);
      last_bytes += plan.pieces[i].bytes;
    }
    kept.insert(last_bytes);
  }
  EXPECT_GE(kept.size(), 4U) << "seeds differ in how much is left";
}

TEST(DiskCut, NeverSplitsASector) {
  const BlockLog log = sample();
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    for (const Piece& piece :
         plan_power_loss(log, {6, PowerLossMode::kSubset, seed, 0}, 4096).pieces)
      EXPECT_EQ(piece.bytes, 4096U);
  }
}

TEST(DiskCut, SubsetKeepsLaterWritesWithoutEarlierOnesButNoneDurableLess) {
  const BlockLog log = sample();
  bool later_alone = false;
  bool torn = false;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    const PowerLossPlan plan = plan_power_loss(log, {6, PowerLossMode::kSubset, seed, 0});

    EXPECT_EQ(plan.durable, 2U);
    std::set<std::size_t> entries;
    for (const Piece& piece : plan.pieces) {
      EXPECT_TRUE(piece.entry == 4 || piece.entry == 5);
      entries.insert(piece.entry);
      torn = torn || piece.bytes < 4096;
    }
    later_alone = later_alone || entries == std::set<std::size_t>{5};
  }
  EXPECT_TRUE(later_alone);
  EXPECT_TRUE(torn);
}

TEST(DiskCut, ALyingDiskLosesWhatWasFlushed) {
  const BlockLog log = sample();
  for (std::uint64_t seed = 0; seed < 20; ++seed)
    EXPECT_LT(plan_power_loss(log, {10, PowerLossMode::kLie, seed, 0}).durable, 6U);
}

TEST(DiskCut, IsTheSameForTheSameSeed) {
  const BlockLog log = sample();
  for (const PowerLossMode mode :
       {PowerLossMode::kTorn, PowerLossMode::kSubset, PowerLossMode::kLie}) {
    const PowerLossPlan one = plan_power_loss(log, {10, mode, 42, 0});
    const PowerLossPlan two = plan_power_loss(log, {10, mode, 42, 0});

    EXPECT_EQ(one.durable, two.durable);
    EXPECT_EQ(one.pieces, two.pieces);
  }
}

TEST(DiskCut, StatesHaveNamesThatAreReadBack) {
  const std::vector<PowerLoss> cuts{{812, PowerLossMode::kSubset, 5512, 4096},
                                    {40, PowerLossMode::kDrop, 9, 0}};

  EXPECT_EQ(parse_power_losses("at 812 subset 5512 sectors 4096, then at 40 drop 9"), cuts);
  EXPECT_EQ(parse_power_losses("at 812 subset 5512 sectors"), std::nullopt);
  EXPECT_EQ(describe(cuts[0]), "at 812 subset 5512 sectors 4096");
  EXPECT_EQ(parse_power_losses(""), std::nullopt);
  EXPECT_EQ(parse_power_losses("at 812 gone 5512"), std::nullopt);
  EXPECT_EQ(parse_power_losses("at 812 subset"), std::nullopt);
}

}  // namespace
}  // namespace oncelog::torture::disk
