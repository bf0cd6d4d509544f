// The protocol's encoding: both directions by one description, and bytes that lie.
#include "tools/broker/protocol/wire.h"

#include <string>

#include <gtest/gtest.h>

#include "tests/tools/broker/bytes.h"

namespace oncelog::tools::broker {
namespace {

struct Part {
  std::int32_t number = 0;
  std::optional<std::string> note;
};
void describe(Wire& wire, Part& it) {
  wire.int32(it.number);
  wire.nullable_string(it.note);
  wire.tags();
}

struct Message {
  std::string name;
  std::vector<Part> parts;
  std::optional<std::vector<std::string>> words;
  std::int64_t last = 0;
};
void describe(Wire& wire, Message& it) {
  wire.string(it.name);
  wire.array(it.parts);
  wire.nullable_array(it.words);
  wire.int64(it.last);
  wire.tags();
}

constexpr WireFormat kPlain{0, false};
constexpr WireFormat kFlexible{1, true};

Message sample() {
  return {"orders", {{7, "x"}, {-2, {}}}, std::vector<std::string>{"a"}, -1};
}

TEST(Wire, WritesPlainMessagesWithFixedLengths) {
  EXPECT_EQ(to_hex(write_message(sample(), kPlain)),
            "00066f7264657273"  // name
            "00000002"          // two parts
            "00000007"
            "000178"  //
            "fffffffe"
            "ffff"  // a null note
            "00000001"
            "000161"  // one word
            "ffffffffffffffff");
}

TEST(Wire, WritesFlexibleMessagesWithVarintsAndTags) {
  EXPECT_EQ(to_hex(write_message(sample(), kFlexible)),
            "076f7264657273"
            "03"
            "00000007"
            "0278"
            "00"
            "fffffffe"
            "00"
            "00"
            "02"
            "0261"
            "ffffffffffffffff"
            "00");
}

TEST(Wire, ReadsWhatItWrites) {
  for (const WireFormat format : {kPlain, kFlexible}) {
    std::vector<std::byte> bytes = write_message(sample(), format);
    Wire wire(bytes, format);
    Message read;
    describe(wire, read);

    EXPECT_TRUE(wire.ok());
    EXPECT_EQ(write_message(read, format), bytes);
  }
}

TEST(Wire, FailsWhereverAMessageIsCut) {
  for (const WireFormat format : {kPlain, kFlexible}) {
    const std::vector<std::byte> whole = write_message(sample(), format);
    for (std::size_t size = 0; size < whole.size(); ++size) {
      std::vector<std::byte> cut(whole.begin(), whole.begin() + static_cast<std::ptrdiff_t>(size));
      Wire wire(cut, format);
      Message read;
      describe(wire, read);
      EXPECT_FALSE(wire.ok()) << size;
    }
  }
}

TEST(Wire, SkipsTaggedFieldsThatItDoesNotKnow) {
  std::vector<std::byte> bytes = from_hex("0000000a 00  02  05 02 aabb  06 00");
  Wire wire(bytes, kFlexible);
  Part read;
  describe(wire, read);

  EXPECT_TRUE(wire.ok());
  EXPECT_EQ(read.number, 10);
}

/// Reads one message from bytes that are wrong; returns what was wrong.
std::string fault_of(std::string_view hex, WireFormat format) {
  std::vector<std::byte> bytes = from_hex(hex);
  Wire wire(bytes, format);
  Message read;
  describe(wire, read);
  return wire.ok() ? "nothing" : wire.fault();
}

TEST(Wire, RefusesLengthsThatLie) {
  EXPECT_EQ(fault_of("7fff 61", kPlain), "truncated field");
  EXPECT_EQ(fault_of("ffff", kPlain), "non-nullable string is null");
  EXPECT_EQ(fault_of("fffe", kPlain), "negative length");
  EXPECT_EQ(fault_of("0000 7fffffff", kPlain), "array length exceeds the remaining bytes");
  EXPECT_EQ(fault_of("ffffffffff", kFlexible), "unterminated varint");
  EXPECT_EQ(fault_of("01 ffffffff0f", kFlexible), "array length exceeds the remaining bytes");
}

// Two bytes of a string take forty in memory: a request of the largest size must not take all.
TEST(Wire, ReadsALimitedNumberOfElements) {
  std::vector<std::string> many(Wire::kElementsMax + 1);
  Wire out(kPlain);
  out.array(many);
  std::vector<std::byte> bytes = std::move(out).take().bytes;

  Wire in(bytes, kPlain);
  std::vector<std::string> read;
  in.array(read);

  EXPECT_STREQ(in.fault(), "too many elements");
  EXPECT_TRUE(read.empty());
}

TEST(Wire, LeavesRecordsWhereTheyAre) {
  std::vector<std::byte> bytes = from_hex("00000003 010203 ff");
  Wire wire(bytes, kPlain);
  RecordSet records;
  wire.records(records);

  EXPECT_EQ(records.bytes.data(), bytes.data() + 4);
  EXPECT_EQ(records.size(), 3U);
}

TEST(Wire, PutsFileRangesBetweenItsBytes) {
  RecordSet records;
  records.files = {{nullptr, 100, 7}, {nullptr, 0, 5}};
  std::int32_t behind = 1;
  Wire wire(kPlain);
  wire.records(records);
  wire.int32(behind);
  const Encoded encoded = std::move(wire).take();

  EXPECT_EQ(to_hex(encoded.bytes), "0000000c00000001");
  ASSERT_EQ(encoded.inserts.size(), 2U);
  EXPECT_EQ(encoded.inserts[0].at, 4U);
  EXPECT_EQ(encoded.inserts[1].range.bytes, 5);
  EXPECT_EQ(encoded.size(), 20U);
}

}  // namespace
}  // namespace oncelog::tools::broker
