// Events as bytes: what a killed writer leaves is read back whole or not at all.
#include "tools/torture/check/event.h"

#include <cstddef>
#include <span>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/control_record.h"
#include "oncelog/record_batch.h"

namespace oncelog::torture {
namespace {

Event sample() {
  Event event;
  event.kind = Event::Kind::kAcknowledged;
  event.log = 3;
  event.batch_kind = BatchKind::kAbort;
  event.transactional = true;
  event.duplicate = true;
  event.durability = Durability::kWritten;
  event.visibility = Visibility::kEmbedder;
  event.epoch = 7;
  event.coordinator_epoch = 8;
  event.base_sequence = 2147483647;
  event.records = 9;
  event.bytes = 123456;
  event.batch = 1ULL << 40U;
  event.content = 0xfedcba9876543210;
  event.producer_id = 4000;
  event.offset = 1LL << 50;
  event.second = 11;
  event.third = 12;
  event.timestamp = 1'700'000'000'000;
  return event;
}

TEST(EventCodec, GivesBackEveryField) {
  const EncodedEvent bytes = encode(sample());

  EXPECT_EQ(decode(bytes), sample());
  EXPECT_EQ(decode(encode(Event{})), Event{});
}

TEST(EventCodec, TakesTheEventAtTheFrontOfMoreBytes) {
  const EncodedEvent bytes = encode(sample());
  std::vector<std::byte> more(bytes.begin(), bytes.end());
  more.resize(more.size() + 17);

  EXPECT_EQ(decode(more), sample());
}

TEST(EventCodec, GivesNothingForAnEventThatIsCutAnywhere) {
  const EncodedEvent bytes = encode(sample());

  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(decode(std::span(bytes).first(size))) << size;
  }
}

TEST(EventCodec, GivesNothingWhenAnyBitIsFlipped) {
  for (std::size_t bit = 0; bit < kEventBytes * 8; ++bit) {
    EncodedEvent bytes = encode(sample());
    bytes.at(bit / 8) ^= std::byte{1} << (bit % 8);

    EXPECT_FALSE(decode(bytes)) << "bit " << bit;
  }
}

TEST(EventCodec, GivesNothingForZerosAsAFileSystemLeavesThem) {
  const EncodedEvent zeros{};

  EXPECT_FALSE(decode(zeros));
}

TEST(EventContent, IsThatOfABatchWhereverItIsStored) {
  RecordBatchBuilder builder({.producer = {1, 2}, .base_sequence = 3, .transactional = true});
  builder.add({.timestamp_ms = 5, .key = "k", .value = "v"});
  builder.add({.timestamp_ms = 9, .key = "k", .value = "w"});
  const Buffer sent = std::move(builder).finish();
  std::vector<std::byte> stored(sent.bytes().begin(), sent.bytes().end());
  stored[7] = std::byte{42};  // base offset
  stored[15] = std::byte{6};  // leader epoch

  EXPECT_EQ(content_of(stored), content_of(sent.bytes()));
  EXPECT_NE(content_of(stored), 0U);
  stored.back() ^= std::byte{1};
  EXPECT_NE(content_of(stored), content_of(sent.bytes()));
  EXPECT_EQ(content_of(std::span(stored).first(60)), 0U);
}

TEST(EventContent, ASubmissionSaysWhatTheBatchSays) {
  RecordBatchBuilder builder({.producer = {1, 2}, .base_sequence = 3, .transactional = true});
  builder.add({.timestamp_ms = 5, .key = "k", .value = "v"});
  builder.add({.timestamp_ms = 9, .key = "k", .value = "w"});
  const Buffer data = std::move(builder).finish();
  const Buffer marker = make_end_txn_marker({1, 2}, {ControlType::kCommit, 4}, 10);

  const Event of_data = submission_of(data.bytes());
  const Event of_marker = submission_of(marker.bytes());

  EXPECT_EQ(of_data.kind, Event::Kind::kSubmitted);
  EXPECT_EQ(of_data.batch_kind, BatchKind::kData);
  EXPECT_TRUE(of_data.transactional);
  EXPECT_EQ(of_data.producer_id, 1);
  EXPECT_EQ(of_data.epoch, 2);
  EXPECT_EQ(of_data.base_sequence, 3);
  EXPECT_EQ(of_data.records, 2);
  EXPECT_EQ(of_data.timestamp, 9);
  EXPECT_EQ(of_data.bytes, data.bytes().size());
  EXPECT_EQ(of_marker.batch_kind, BatchKind::kCommit);
  EXPECT_EQ(of_marker.coordinator_epoch, 4);
  EXPECT_EQ(of_marker.records, 1);
}

}  // namespace
}  // namespace oncelog::torture
