// A table's hash table and undo list, compared with a map.
#include "txn/client/table_entries.h"

#include <array>
#include <map>
#include <random>
#include <span>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <malloc.h>

#include "storage/base/xxh3.h"
#include "tests/txn/client/table_fixture.h"

namespace oncelog::testing::table_entries_test {
namespace {

using Map = std::map<std::string, std::string>;

void expect_equal(const TableEntries& entries, const Map& expected) {
  Map visited;
  entries.for_each([&](auto key, auto value) { return visited.emplace(key, value).second; });
  ASSERT_EQ(visited, expected);
  std::int64_t bytes = 0;
  for (const auto& [key, value] : expected) {
    ASSERT_EQ(entries.find(key), value);
    bytes += TableEntry::record_bytes(key, value);
  }
  ASSERT_EQ(entries.keys(), std::ssize(expected));
  ASSERT_EQ(entries.bytes(), bytes);
}

std::vector<std::string> keys_in_order(const TableEntries& entries, std::size_t count) {
  std::vector<std::string> keys;
  entries.for_each([&](auto key, auto) {
    keys.emplace_back(key);
    return keys.size() < count;
  });
  return keys;
}

TableEntries numbered_entries(int count) {
  TableEntries entries;
  for (int key = 0; key < count; ++key)
    entries.change(TableEntry(std::to_string(key), "v"));
  entries.end_transaction(true);
  return entries;
}

TEST(TableEntries, KeepTheirOrderWhileOthersAreErasedAndTheSlotsShrink) {
  TableEntries entries = numbered_entries(10'000);
  std::vector<std::string> kept;

  for (const std::string& key : keys_in_order(entries, 10'000)) {
    if (key.ends_with("00")) {
      kept.push_back(key);
    } else {
      entries.change(TableEntry(key, std::nullopt));
    }
  }

  EXPECT_EQ(keys_in_order(entries, 10'000), kept);
  entries.end_transaction(true);
  entries.free_slots();
  EXPECT_EQ(keys_in_order(entries, 10'000), kept);
}

/// If the order followed the hashes, a cache would keep only keys that compete for the same slots.
TEST(TableEntries, AreVisitedInTheOrderOfTheirInsertion) {
  TableEntries entries = numbered_entries(1000);

  for (int next = 1000; next < 3000; ++next) {
    const std::string oldest = keys_in_order(entries, 1).at(0);
    ASSERT_EQ(oldest, std::to_string(next - 1000));
    entries.change(TableEntry(oldest, std::nullopt));
    entries.change(TableEntry(std::to_string(next), "v"));
  }
}

TEST(TableEntries, SpreadKeysThatWereShardedByRangesOfXxh3) {
  std::array<int, 8> keys_per_eighth{};

  for (int number = 0; number < 64'000; ++number) {
    const std::string key = std::to_string(number);
    if (xxh3_64(std::as_bytes(std::span(key))) >> 61 == 0)
      ++keys_per_eighth.at(TableEntries::hash_of(key) >> 61);
  }

  for (const int keys : keys_per_eighth)
    EXPECT_NEAR(keys, 1000, 200);
}

TEST(TableEntries, KeepTheirOrderWhenValuesChange) {
  TableEntries entries = numbered_entries(1000);
  const std::vector<std::string> order = keys_in_order(entries, 1000);

  entries.change(TableEntry(order.at(0), "w"));
  entries.end_transaction(true);

  EXPECT_EQ(keys_in_order(entries, 1000), order);
}

TEST(TableEntries, AgreeWithAMapWhileTheyGrowAndShrink) {
  std::mt19937 random(1);
  TableEntries entries;
  Map committed;
  for (int transaction = 0; transaction < 400; ++transaction) {
    const bool grows = transaction / 50 % 2 == 0;
    Map next = committed;
    for (int change = 0; change < 200; ++change) {
      const std::string key = std::to_string(random() % 1000);
      const bool puts = grows && random() % 4 != 0;
      puts ? void(next[key] = std::string(random() % 3 * 15, 'v')) : void(next.erase(key));
      entries.change(TableEntry(key, puts ? TableEntry::Value(next[key]) : std::nullopt));
    }
    expect_equal(entries, next);
    const bool commits = random() % 4 != 0;
    entries.end_transaction(commits);
    if (random() % 2 == 0) entries.free_slots();
    if (commits) committed = next;
    ASSERT_NO_FATAL_FAILURE(expect_equal(entries, committed));
  }
}

TEST(TableEntries, RestoreTheLastRecordOfEachKey) {
  std::mt19937 random(1);
  std::vector<std::pair<std::string, std::string>> texts(20'000);
  std::vector<ConsumedRecord> records;
  Map expected;
  for (auto& [key, value] : texts) {
    key = std::to_string(random() % 3000);
    value = std::to_string(random() % 200) + std::string(random() % 2 * 14, 'v');
    RecordView& record = records.emplace_back().record;
    record.key = std::as_bytes(std::span(key));
    if (random() % 3 != 0) record.value = std::as_bytes(std::span(value));
    record.value ? void(expected[key] = value) : void(expected.erase(key));
  }
  TableEntries entries;
  entries.restore(records);
  expect_equal(entries, expected);
}

TEST(TableEntries, KeepOnlyTheCommittedValueOfAKeyThatChangesOften) {
  const auto heap_bytes = [] { return mallinfo2().uordblks + mallinfo2().hblkhd; };
  const std::string value(100'000, 'v');
  TableEntries entries;
  const std::size_t before = heap_bytes();
  for (int i = 0; i < 200; ++i)
    entries.change(TableEntry("k", i % 3 == 0 ? std::nullopt : TableEntry::Value(value)));
  EXPECT_LT(heap_bytes(), before + 3 * value.size());
}

using TableScan = TableFixture;

TEST_F(TableScan, ContinuesAfterItsVisitorHasCommittedErasures) {
  ASSERT_OK(write(0, 1000));
  ASSERT_OK(producer_->begin());
  for (int key = 100; key < 1000; ++key)
    ASSERT_OK(table_->erase(std::to_string(key)));
  Map visited;

  ASSERT_OK(table_->for_each([&](auto key, auto value) {
    return visited.emplace(key, value).second && producer_->commit().ok() &&
           producer_->begin().ok();
  }));

  EXPECT_EQ(visited.size(), 100U);
}

TEST_F(TableScan, ReturnsKeysThatOutliveTheirValues) {
  ASSERT_OK(write(0, 10));
  const auto addresses = [this] {
    std::map<std::string, const void*> found;
    EXPECT_OK(
        table_->for_each([&](auto key, auto) { return found.emplace(key, key.data()).second; }));
    return found;
  };
  const auto before = addresses();

  ASSERT_OK(write(0, 1000, 40));

  const auto after = addresses();
  for (const auto& [key, address] : before)
    EXPECT_EQ(after.at(key), address) << key;
}

}  // namespace
}  // namespace oncelog::testing::table_entries_test
