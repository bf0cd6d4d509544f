// The hash table of producers against a map.
#include "index/producer_table.h"

#include <map>
#include <random>

#include <gtest/gtest.h>

#include "tests/index/bytes.h"

namespace oncelog {
namespace {

using Model = std::map<ProducerId, ProducerEntry>;

Model all_of(const ProducerTable& table) {
  Model out;
  for (const auto& [id, entry] : table)
    EXPECT_TRUE(out.emplace(id, entry).second) << "listed twice: " << id;
  return out;
}

ProducerBatch batch_at(Offset offset) {
  return {static_cast<Sequence>(offset), offset, 0, offset};
}

TEST(ProducerTable, HoldsWhatAMapHolds) {
  const std::uint64_t seed = test_seed();
  SCOPED_TRACE(testing::Message() << "ONCELOG_SEED=" << seed);
  std::mt19937_64 random(seed);
  ProducerTable table;
  Model model;
  const auto random_id = [&] { return static_cast<ProducerId>(random() % 200'000 * 4096); };
  // Enough for several pieces.
  for (Offset offset = 0; offset < 400'000; ++offset) {
    const ProducerId id = random_id();
    if (random() % 8 == 0) {
      table.erase(id);
      model.erase(id);
    } else {
      table.insert(id).add(batch_at(offset));
      model[id].add(batch_at(offset));
    }
    ASSERT_EQ(table.size(), model.size());
    const ProducerId other = random_id();
    const KnownProducer* const found = table.find(other);
    ASSERT_EQ(found != nullptr, model.contains(other));
    if (found != nullptr) {
      ASSERT_EQ(found->entry(), model[other]);
    }
  }
  EXPECT_EQ(all_of(table), model);

  const auto goes = [](ProducerId id) { return id % 3 != 0; };
  const std::size_t gone =
      table.erase_if([&](const KnownProducer& known) { return goes(known.id); });

  EXPECT_EQ(gone, std::erase_if(model, [&](const auto& entry) { return goes(entry.first); }));
  EXPECT_EQ(all_of(table), model);
}

TEST(ProducerTable, SamplesVisitEachProducerOncePerRound) {
  ProducerTable table;
  for (ProducerId id = 0; id < 400'000; ++id)
    table.insert(id);
  std::map<ProducerId, int> visits;
  std::size_t turns = 0;
  while (visits.size() < table.size())
    table.visit_sample(turns++, [&](const KnownProducer& producer) { ++visits[producer.id]; });

  EXPECT_GT(turns, 5U);
  for (const auto& [id, count] : visits)
    ASSERT_EQ(count, 1) << id;
}

TEST(ProducerTable, FindsACachedBatchByItsSequencesOnly) {
  KnownProducer producer;
  for (Offset offset = 0; offset < 7; ++offset)
    producer.add(batch_at(offset));

  EXPECT_FALSE(producer.find_batch(1, 1));  // the sixth last
  EXPECT_EQ(producer.find_batch(2, 2), batch_at(2));
  EXPECT_EQ(producer.find_batch(6, 6), batch_at(6));
  EXPECT_FALSE(producer.find_batch(5, 6));
  producer.clear_batches();
  EXPECT_FALSE(producer.find_batch(6, 6));
}

}  // namespace
}  // namespace oncelog
