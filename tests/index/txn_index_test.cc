// Search in the aborted-transaction index, its bytes, and what is refused when it is read.
#include "index/txn_index.h"

#include <algorithm>
#include <random>
#include <vector>

#include <gtest/gtest.h>

#include "tests/index/bytes.h"

namespace oncelog {
namespace {

using Firsts = std::vector<Offset>;

Firsts overlaps(const TxnIndex& index, Offset from, Offset to) {
  Firsts firsts;
  index.for_each_overlap(from, to,
                         [&](const AbortedTxn& txn) { firsts.push_back(txn.first_offset); });
  return firsts;
}

void expect_damaged_txn_index(std::string_view hex, std::int64_t position) {
  const auto index = TxnIndex::decode(from_hex(hex), 50);
  ASSERT_FALSE(index.ok()) << hex;
  EXPECT_EQ(index.error().code, ErrorCode::kDamaged);
  EXPECT_EQ(index.error().position, position) << index.error().message;
}

constexpr std::string_view kVector =
    "0000 0000000000000fa0 0000000000000064 0000000000000066 0000000000000067";

TEST(TxnIndex, EncodesTheVectorOfTheFormat) {
  TxnIndex index(50);

  index.append({4000, 100, 102, 103});

  EXPECT_EQ(index.encode(), from_hex(kVector));
  const auto read = TxnIndex::decode(from_hex(kVector), 50);
  ASSERT_TRUE(read.ok());
  EXPECT_EQ((*read)->entry(0), (AbortedTxn{4000, 100, 102, 103}));
}

TEST(TxnIndex, FindsWhatOverlaps) {
  TxnIndex index(0);
  index.append({0, 0, 10, 11});
  index.append({1, 5, 15, 13});
  index.append({2, 18, 35, 25});
  index.append({3, 32, 50, 40});

  EXPECT_EQ(overlaps(index, 0, 100), (Firsts{0, 5, 18, 32}));
  EXPECT_EQ(overlaps(index, 0, 32), (Firsts{0, 5, 18}));
  EXPECT_EQ(overlaps(index, 0, 33), (Firsts{0, 5, 18, 32}));
  EXPECT_EQ(overlaps(index, 10, 33), (Firsts{0, 5, 18, 32}));
  EXPECT_EQ(overlaps(index, 11, 33), (Firsts{5, 18, 32}));
  EXPECT_EQ(overlaps(index, 20, 41), (Firsts{18, 32}));
  EXPECT_EQ(overlaps(index, 51, 100), (Firsts{}));
}

// PRODUCER_STATE 12
TEST(TxnIndex, FindsWhatTheWorkedScenarioSays) {
  TxnIndex index(0);
  index.append({1, 0, 5, 3});
  index.append({1, 6, 8, 9});

  EXPECT_EQ(overlaps(index, 0, 6), (Firsts{0}));
  EXPECT_EQ(overlaps(index, 0, 3), (Firsts{0}));
  EXPECT_EQ(overlaps(index, 2, 5), (Firsts{0}));
  EXPECT_EQ(overlaps(index, 6, 10), (Firsts{6}));
  EXPECT_EQ(overlaps(index, 0, 10), (Firsts{0, 6}));
  EXPECT_EQ(overlaps(index, 9, 10), (Firsts{}));
}

// Transactions of every length, so that groups of entries are passed and others are not.
TEST(TxnIndex, FindsTheSameAsALookAtEveryEntry) {
  const std::uint64_t seed = test_seed();
  SCOPED_TRACE(::testing::Message() << "ONCELOG_SEED=" << seed);
  std::mt19937_64 random(seed);
  for (int round = 0; round < 50; ++round) {
    TxnIndex index(0);
    std::vector<AbortedTxn> all;
    Offset end = 0;
    for (std::uint64_t n = random() % 1000; n > 0; --n) {
      end += 1 + static_cast<Offset>(random() % 5);
      const bool long_open = random() % 100 == 0;
      const auto length = static_cast<Offset>(random() % (long_open ? 5000 : 20));
      all.push_back({1, std::max<Offset>(end - length, 0), end, 0});
      index.append(all.back());
    }
    for (int query = 0; query < 50; ++query) {
      const auto from = static_cast<Offset>(random() % static_cast<std::uint64_t>(end + 2));
      const auto to = from + static_cast<Offset>(random() % 100);
      Firsts expected;
      for (const AbortedTxn& txn : all) {
        if (txn.last_offset >= from && txn.first_offset < to) expected.push_back(txn.first_offset);
      }
      ASSERT_EQ(overlaps(index, from, to), expected) << from << ".." << to;
    }
  }
}

TEST(TxnIndex, CopiesWhatATruncationLeaves) {
  TxnIndex index(0);
  index.append({0, 0, 10, 11});
  index.append({3, 32, 50, 40});

  EXPECT_EQ(index.copy_below(51)->size(), 2U);
  EXPECT_EQ(index.copy_below(50)->size(), 1U);
  EXPECT_TRUE(index.copy_below(0)->empty());
}

TEST(TxnIndex, RefusesWhatCannotBeAnIndexAndNamesTheByte) {
  const std::string vector(kVector);
  expect_damaged_txn_index(vector + "00", 34);
  expect_damaged_txn_index(vector.substr(0, vector.size() - 2), 0);
  expect_damaged_txn_index(vector + vector, 34 + 18);
  // SEEN 10: a broker does not notice version 1.
  expect_damaged_txn_index("0001" + vector.substr(4), 0);
  expect_damaged_txn_index("0100" + vector.substr(4), 0);
  // ends below its segment
  expect_damaged_txn_index(
      "0000 0000000000000fa0 0000000000000000 0000000000000031 0000000000000032", 18);
  // begins behind its end, or at a negative offset
  expect_damaged_txn_index(
      "0000 0000000000000fa0 0000000000000067 0000000000000066 0000000000000067", 10);
  expect_damaged_txn_index(
      "0000 0000000000000fa0 ffffffffffffffff 0000000000000066 0000000000000067", 10);
}

TEST(TxnIndexDeathTest, AbortsOnMarkersThatDoNotRise) {
  TxnIndex index(10);
  index.append({1, 5, 20, 21});

  EXPECT_DEATH(index.append({1, 6, 20, 21}), "invariant broken");
  EXPECT_DEATH(TxnIndex(10).append({1, 5, 9, 10}), "invariant broken");
}

TEST(TxnIndex, ReadsWhatABrokerWrote) {
  const auto files = golden_files(".txnindex");
  ASSERT_FALSE(files.empty());
  for (const auto& file : files) {
    const auto bytes = read_bytes(file);
    const auto index = TxnIndex::decode(bytes, std::stoll(file.stem().string()));
    ASSERT_TRUE(index.ok()) << file << ": " << to_string(index.error());
    EXPECT_EQ((*index)->encode(), bytes) << file;
  }
}

}  // namespace
}  // namespace oncelog
