// Records of the two internal logs: the vectors of TXN_COORDINATOR.md 4 and 5, unknown fields and
// versions, and bytes that nobody should have written.
#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/storage/format/hex.h"
#include "txn/records/group_records.h"
#include "txn/records/offset_records.h"
#include "txn/records/txn_log_records.h"

namespace oncelog {
namespace {

using test::from_hex;
using test::to_hex;
using test::view_of;

std::string hex_of(const std::string& encoded) {
  return to_hex(view_of(encoded));
}

constexpr TimestampMs kUpdated = 1'700'000'000'050;
constexpr TimestampMs kStarted = 1'700'000'000'000;

/// A vector with its spaces and bars taken out.
std::string plain(const char* text) {
  return to_hex(from_hex(text));
}

const GroupMetadata kGroup{.group = "g",
                           .protocol_type = "consumer",
                           .generation = 7,
                           .protocol = "range",
                           .leader = "m1",
                           .state_ms = kUpdated,
                           .members = {{.id = "m1",
                                        .instance_id = "i",
                                        .client_id = "c",
                                        .client_host = "/1",
                                        .rebalance_timeout_ms = 300'000,
                                        .session_timeout_ms = 45'000,
                                        .subscription = "s",
                                        .assignment = "ab"}}};

TEST(GroupRecords, EncodeAGroupAsABrokerDoes) {
  const std::string bytes = plain(
      "00 03 | 00 08 63 6f 6e 73 75 6d 65 72 | 00 00 00 07 | 00 05 72 61 6e 67 65 | 00 02 6d 31"
      "00 00 01 8b cf e5 68 32 | 00 00 00 01 | 00 02 6d 31 | 00 01 69 | 00 01 63 | 00 02 2f 31"
      "00 04 93 e0 | 00 00 af c8 | 00 00 00 01 73 | 00 00 00 02 61 62");

  EXPECT_EQ(hex_of(encode_group_value(kGroup)), bytes);
  EXPECT_EQ(*decode_group_value("g", from_hex(bytes)), kGroup);
}

TEST(GroupRecords, ReadTheFlexibleVersionAndTheFirst) {
  const std::string flexible = plain(
      "00 04 | 09 63 6f 6e 73 75 6d 65 72 | 00 00 00 07 | 06 72 61 6e 67 65 | 03 6d 31"
      "00 00 01 8b cf e5 68 32 | 02 | 03 6d 31 | 02 69 | 02 63 | 03 2f 31"
      "00 04 93 e0 | 00 00 af c8 | 02 73 | 03 61 62 | 00 | 01 05 01 ff");
  const std::string first = plain(
      "00 00 | 00 08 63 6f 6e 73 75 6d 65 72 | 00 00 00 07 | ff ff | ff ff | 00 00 00 01"
      "00 02 6d 31 | 00 01 63 | 00 02 2f 31 | 00 00 af c8 | 00 00 00 00 | 00 00 00 00");

  EXPECT_EQ(*decode_group_value("g", from_hex(flexible)), kGroup);
  const auto old = decode_group_value("g", from_hex(first));
  ASSERT_TRUE(old.ok());
  EXPECT_EQ(old->leader, std::nullopt);
  EXPECT_EQ(old->state_ms, kNoTimestamp);
  EXPECT_EQ(old->members.at(0).rebalance_timeout_ms, 45'000);
}

TEST(GroupRecords, RefuseWhatIsCutShortAndWhatIsNewer) {
  const std::string value = encode_group_value(kGroup);
  const auto bytes = view_of(value);

  for (std::size_t size = 0; size < value.size(); ++size)
    EXPECT_FALSE(decode_group_value("g", bytes.subspan(0, size)).ok()) << size;
  EXPECT_EQ(decode_group_value("g", from_hex("00 05")).error().code, ErrorCode::kUnsupportedFormat);
}

TEST(TxnLogRecords, EncodeTheKeyOfTheSpecification) {
  EXPECT_EQ(hex_of(encode_txn_log_key("tx-1")), plain("00 00 00 04 74 78 2d 31"));
  EXPECT_EQ(*decode_txn_log_key(from_hex("00 00 00 04 74 78 2d 31")), "tx-1");
}

TEST(TxnLogRecords, EncodeAPlainValue) {
  const TxnLogValue value{.version = 0,
                          .producer_id = 4000,
                          .producer_epoch = 3,
                          .timeout_ms = 60000,
                          .state = TransactionState::kOngoing,
                          .topics = {{{"orders", {0, 4}}}},
                          .last_update_ms = kUpdated,
                          .start_ms = kStarted};
  const std::string bytes = plain(
      "00 00 | 00 00 00 00 00 00 0f a0 | 00 03 | 00 00 ea 60 | 01 | 00 00 00 01"
      "00 06 6f 72 64 65 72 73 | 00 00 00 02 00 00 00 00 00 00 00 04"
      "00 00 01 8b cf e5 68 32 | 00 00 01 8b cf e5 68 00");

  EXPECT_EQ(hex_of(encode_txn_log_value(value)), bytes);
  EXPECT_EQ(*decode_txn_log_value(from_hex(bytes)), value);
}

TEST(TxnLogRecords, EncodeAFlexibleValueWithItsTaggedFields) {
  const TxnLogValue value{.producer_id = 4000,
                          .producer_epoch = 32767,
                          .timeout_ms = 60000,
                          .state = TransactionState::kPrepareCommit,
                          .topics = {{{"orders", {0, 4}}}},
                          .last_update_ms = kUpdated,
                          .start_ms = kStarted,
                          .previous_producer_id = 3999,
                          .next_producer_id = 4002,
                          .client_transaction_version = 2};
  const std::string bytes = plain(
      "00 01 | 00 00 00 00 00 00 0f a0 | 7f ff | 00 00 ea 60 | 02 | 02"
      "07 6f 72 64 65 72 73 | 03 00 00 00 00 00 00 00 04 | 00"
      "00 00 01 8b cf e5 68 32 | 00 00 01 8b cf e5 68 00 | 03"
      "00 08 00 00 00 00 00 00 0f 9f | 01 08 00 00 00 00 00 00 0f a2 | 02 02 00 02");

  EXPECT_EQ(hex_of(encode_txn_log_value(value)), bytes);
  EXPECT_EQ(*decode_txn_log_value(from_hex(bytes)), value);
}

TEST(TxnLogRecords, TellNullPartitionsFromNone) {
  const TxnLogValue value{.producer_id = 4000,
                          .producer_epoch = 0,
                          .timeout_ms = 60000,
                          .topics = std::nullopt,
                          .last_update_ms = kUpdated};
  const std::string bytes = plain(
      "00 01 | 00 00 00 00 00 00 0f a0 | 00 00 | 00 00 ea 60 | 00 | 00"
      "00 00 01 8b cf e5 68 32 | ff ff ff ff ff ff ff ff | 00");
  TxnLogValue none = value;
  none.topics.emplace();

  EXPECT_EQ(hex_of(encode_txn_log_value(value)), bytes);
  EXPECT_EQ(*decode_txn_log_value(from_hex(bytes)), value);
  EXPECT_NE(hex_of(encode_txn_log_value(none)), bytes);
}

TEST(TxnLogRecords, KeepFieldsThatANewerVersionAdded) {
  // Tag 8 of the value and tag 9 of its partitions are known to nobody here.
  const std::string bytes = plain(
      "00 01 | 00 00 00 00 00 00 0f a0 | 00 03 | 00 00 ea 60 | 01 | 02"
      "02 74 | 02 00 00 00 07 | 01 09 02 ab cd"
      "00 00 01 8b cf e5 68 32 | 00 00 01 8b cf e5 68 00 | 02 02 02 00 02 | 08 01 ff");

  const auto value = decode_txn_log_value(from_hex(bytes));

  ASSERT_TRUE(value.ok()) << to_string(value.error());
  EXPECT_EQ(value->client_transaction_version, 2);
  EXPECT_EQ(hex_of(encode_txn_log_value(*value)), bytes);
}

TEST(OffsetRecords, EncodeTheVectorsOfTheSpecification) {
  const OffsetLogKey key{.group = "g1", .partition = {"orders", 4}};
  const OffsetLogValue value{
      .offset = 1234, .leader_epoch = 7, .metadata = {}, .commit_ms = kUpdated};
  const std::string key_bytes = plain("00 01 00 02 67 31 00 06 6f 72 64 65 72 73 00 00 00 04");
  const std::string value_bytes =
      plain("00 03 | 00 00 00 00 00 00 04 d2 | 00 00 00 07 | 00 00 | 00 00 01 8b cf e5 68 32");

  EXPECT_EQ(hex_of(encode_offset_log_key(key)), key_bytes);
  EXPECT_EQ(*decode_offset_log_key(from_hex(key_bytes)), key);
  EXPECT_EQ(hex_of(encode_offset_log_value(value)), value_bytes);
  EXPECT_EQ(*decode_offset_log_value(from_hex(value_bytes)), value);
}

TEST(OffsetRecords, ReadEveryVersionOfAValue) {
  for (std::int16_t version = 0; version <= 4; ++version) {
    OffsetLogValue value{
        .version = version, .offset = 77, .metadata = "note", .commit_ms = kUpdated};
    if (version == 1) value.expire_ms = kUpdated + 1;
    if (version >= 3) value.leader_epoch = 5;
    if (version == 4) value.topic_id.bytes.back() = 9;

    const auto again = decode_offset_log_value(view_of(encode_offset_log_value(value)));

    ASSERT_TRUE(again.ok()) << "version " << version << ": " << to_string(again.error());
    EXPECT_EQ(*again, value) << "version " << version;
  }
}

// Kafka skips keys of unknown versions; a value of an unknown version it logs, and goes on serving
// without what it could not read (TXN_COORDINATOR.md 3). Readers here can tell the two apart.
TEST(InternalRecords, TellUnknownVersionsFromBrokenBytes) {
  const auto code_of = [](const auto& result) {
    return result.ok() ? ErrorCode::kIo : result.error().code;
  };
  EXPECT_EQ(code_of(decode_txn_log_key(from_hex("0001 0001 61"))), ErrorCode::kUnsupportedFormat);
  EXPECT_EQ(code_of(decode_txn_log_key(from_hex("0000 0009 61"))), ErrorCode::kInvalidRecord);
  EXPECT_EQ(code_of(decode_txn_log_value(from_hex("0002"))), ErrorCode::kUnsupportedFormat);
  EXPECT_EQ(code_of(decode_txn_log_value({})), ErrorCode::kInvalidRecord);
  EXPECT_EQ(code_of(decode_offset_log_key(from_hex("0003 0001 61"))),
            ErrorCode::kUnsupportedFormat);
  EXPECT_EQ(code_of(decode_offset_log_value(from_hex("0005"))), ErrorCode::kUnsupportedFormat);
  EXPECT_EQ(code_of(decode_offset_log_value(from_hex("0003 00"))), ErrorCode::kInvalidRecord);
}

TEST(InternalRecords, RefuseBytesThatAreCutShortAtAnyPlaceOrGoOn) {
  const std::string value = encode_txn_log_value({.producer_id = 1,
                                                  .state = TransactionState::kOngoing,
                                                  .topics = {{{"orders", {0, 4}}}},
                                                  .client_transaction_version = 2});
  for (std::size_t size = 0; size < value.size(); ++size)
    EXPECT_FALSE(decode_txn_log_value(view_of(value).first(size)).ok()) << size;
  EXPECT_FALSE(decode_txn_log_value(view_of(value + 'x')).ok());
}

TEST(InternalRecords, BelieveNoCountThatTheBytesCannotHold) {
  // Two billion topics, in both forms.
  EXPECT_FALSE(decode_txn_log_value(
                   from_hex("0000 0000000000000fa0 0003 0000ea60 01 7fffffff 0006 6f7264657273"))
                   .ok());
  EXPECT_FALSE(
      decode_txn_log_value(from_hex("0001 0000000000000fa0 0003 0000ea60 01 ffffffff0f 02 74"))
          .ok());
  // A state that no coordinator has.
  TxnLogValue value;
  std::string bytes = encode_txn_log_value(value);
  constexpr std::size_t kStatePosition = 16;
  bytes[kStatePosition] = 8;
  EXPECT_FALSE(decode_txn_log_value(view_of(bytes)).ok());
}

}  // namespace
}  // namespace oncelog
