// The hash of a batch's content, which hashes a log keeps, and their place in the sidecar.
#include "index/recent_batches.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include <gtest/gtest.h>

#include "index/producer_state.h"
#include "index/sidecar.h"
#include "storage/base/endian.h"
#include "storage/format/record.h"

namespace oncelog {
namespace {

/// One record of producer 7, in epoch 1 and with sequence 2.
ContentHash hash_with_timestamp(TimestampMs base, std::int64_t delta) {
  std::vector<std::byte> records;
  append_record(records, {.timestamp_delta = delta}, {});
  return hash_content({.base_timestamp = base,
                       .producer_id = 7,
                       .producer_epoch = 1,
                       .base_sequence = 2,
                       .record_count = 1},
                      records);
}

TEST(ContentHashes, MatchTheDocumentedFormat) {
  EXPECT_EQ(hash_with_timestamp(1000, 0), 0x5a8c6aebbccaccb3U);
}

TEST(ContentHashes, DependOnTimestampsAndNotOnTheirEncoding) {
  EXPECT_EQ(hash_with_timestamp(1000, 0), hash_with_timestamp(400, 600));
  EXPECT_NE(hash_with_timestamp(1000, 0), hash_with_timestamp(1000, 1));
}

/// The hash of a batch is its offset plus one.
class KeptHashes : public ::testing::Test {
 protected:
  void add(ProducerId producer, LeaderEpoch epoch, int count) {
    for (int i = 0; i < count; ++i) {
      const Offset offset = recent_.end();
      recent_.add({.base_offset = offset, .leader_epoch = epoch, .producer_id = producer},
                  static_cast<ContentHash>(offset) + 1);
    }
  }
  bool knows(ProducerId producer, Offset offset) const {
    return recent_.find(producer, static_cast<ContentHash>(offset) + 1).has_value();
  }

  RecentBatches recent_;
};

TEST_F(KeptHashes, AreTheNewestAndAProducersLastFiveOfEachLeaderEpoch) {
  add(1, 0, 10);
  add(2, 0, 10);

  add(1, 1, 5'000);

  EXPECT_TRUE(knows(1, 5) && knows(1, 9) && knows(2, 15) && knows(1, 5'020 - 512));
  EXPECT_FALSE(knows(1, 4) || knows(2, 14) || knows(1, 4'000));
}

TEST_F(KeptHashes, CoverEightLeaderEpochs) {
  for (LeaderEpoch epoch = 0; epoch < 9; ++epoch)
    add(1, epoch, 1'000);

  EXPECT_FALSE(knows(1, 999));
  EXPECT_TRUE(knows(1, 1'999));
}

TEST_F(KeptHashes, AreBoundedForAnyNumberOfProducers) {
  std::size_t most = 0;
  for (ProducerId producer = 0; producer < 120'000; ++producer) {
    add(producer, 0, 1);
    most = std::max(most, recent_.all().capacity());
  }

  EXPECT_LE(most, 81'920U);
  EXPECT_TRUE(knows(60'000, 60'000));
}

TEST_F(KeptHashes, ExpireWithTheirProducer) {
  add(1, 0, 1);
  add(2, 0, 1);
  ProducerState state({.expiration_ms = 10});
  state.restore(1, {.last_timestamp = 0});
  state.restore(2, {.last_timestamp = 100});
  state.recent_batches() = recent_;

  state.expire(100);

  EXPECT_EQ(state.recent_batches().all(), std::vector{recent_.all().back()});
}

TEST_F(KeptHashes, ExpireWithTheirBucketOfProducers) {
  constexpr ProducerId kCount = 140'000;
  add(1, 0, 1);
  ProducerState state({.expiration_ms = 10});
  for (ProducerId id = 0; id < kCount; ++id)
    state.restore(id, {.last_timestamp = id == 2 ? 100 : 0});
  state.recent_batches() = recent_;

  for (std::size_t bucket = 0; bucket <= state.producers().bucket_count(); ++bucket) {
    EXPECT_LT(state.expire(100, bucket), 100'000U);
    EXPECT_EQ(state.recent_batches().all().empty(), !state.find(1).has_value());
  }

  EXPECT_EQ(state.producers().size(), 1U);
}

TEST_F(KeptHashes, EndTheSidecar) {
  add(7, 3, 2);
  Sidecar sidecar;
  sidecar.active.offset = 2;
  const std::vector<std::byte> without = encode_sidecar(sidecar);
  sidecar.recent_batches = recent_;

  const std::vector<std::byte> with = encode_sidecar(sidecar);

  EXPECT_EQ(load_be<std::int32_t>(with, 8), 6);
  ASSERT_EQ(with.size(), without.size() + 72);
  const std::size_t last = with.size() - 36;
  EXPECT_EQ(
      (RecentBatch{load_be<ProducerId>(with, last), load_be<Offset>(with, last + 8),
                   load_be<TimestampMs>(with, last + 16), load_be<ContentHash>(with, last + 24),
                   load_be<LeaderEpoch>(with, last + 32)}),
      (RecentBatch{7, 1, kNoTimestamp, 2, 3}));
  EXPECT_TRUE(decode_sidecar(with).value() == sidecar);
}

TEST_F(KeptHashes, MakeASidecarInvalidIfTheyPassItsCheckpoint) {
  add(7, 0, 2);
  Sidecar sidecar;
  sidecar.active.offset = 1;
  sidecar.recent_batches = recent_;

  EXPECT_FALSE(decode_sidecar(encode_sidecar(sidecar)).ok());
}

}  // namespace
}  // namespace oncelog
