// gzip with ISA-L must accept the same streams as zlib alone, which Kafka's consumers use.
#include <array>
#include <cstdint>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <zlib.h>

#include "storage/format/codec.h"
#include "storage/format/codec_streams.h"
#include "tests/storage/format/hex.h"

namespace oncelog::gzip {
namespace {

using Bytes = std::vector<std::byte>;

constexpr int kRawDeflate = -MAX_WBITS;
constexpr int kGzipMember = MAX_WBITS + 16;
constexpr std::size_t kOutputBytesMax = 400'000;

Bytef* zlib_bytes(Bytes& bytes) {
  return reinterpret_cast<Bytef*>(bytes.data());
}

/// Has literals of skewed frequencies, and repetitions at all distances.
Bytes draw_text(std::mt19937& random, std::size_t size) {
  const auto alphabet = 1 + random() % 256;
  Bytes text;
  while (text.size() < size) {
    text.push_back(static_cast<std::byte>(random() % (1 + random() % alphabet)));
    if (random() % 8 != 0) continue;
    const std::size_t distance = 1 + random() % text.size();
    for (auto left = random() % (random() % 16 == 0 ? 300 : 12); left > 0; --left)
      text.push_back(text[text.size() - distance]);
  }
  text.resize(size);
  return text;
}

/// Compresses in two parts with random settings, so that blocks of all types start at all bits.
Bytes draw_stream(std::mt19937& random, Bytes text, int format) {
  constexpr std::array kStrategies{Z_DEFAULT_STRATEGY, Z_DEFAULT_STRATEGY, Z_HUFFMAN_ONLY, Z_RLE,
                                   Z_FIXED};
  constexpr std::array kFlushes{Z_NO_FLUSH, Z_BLOCK, Z_PARTIAL_FLUSH, Z_SYNC_FLUSH};
  const auto level = static_cast<int>(random() % 10);
  z_stream z{};
  deflateInit2(&z, level, Z_DEFLATED, format, 8, kStrategies.at(random() % kStrategies.size()));
  Bytes out(2 * text.size() + 100);
  z.next_out = zlib_bytes(out);
  z.avail_out = static_cast<uInt>(out.size());
  z.next_in = zlib_bytes(text);
  z.avail_in = static_cast<uInt>(random() % (text.size() + 1));
  deflate(&z, kFlushes.at(random() % kFlushes.size()));
  z.avail_in = static_cast<uInt>(text.size() - z.total_in);
  EXPECT_EQ(deflate(&z, Z_FINISH), Z_STREAM_END);
  out.resize(z.total_out);
  deflateEnd(&z);
  return out;
}

/// Prefers the first bytes, which describe the Huffman codes, and the last, which end a member.
Bytes draw_mutation(std::mt19937& random, Bytes bytes) {
  for (auto left = 1 + random() % 3; left > 0; --left) {
    std::size_t at = random() % (random() % 2 == 0 ? 64 : bytes.size()) % bytes.size();
    if (random() % 4 == 0) at = bytes.size() - 1 - at;
    bytes[at] ^= static_cast<std::byte>(random() % 4 == 0 ? random() : 1U << random() % 8);
  }
  if (random() % 16 == 0) bytes.resize(1 + random() % (bytes.size() + 8));
  return bytes;
}

std::optional<Inflated> inflate_with_zlib(Bytes bytes, int format, Bytes& out) {
  z_stream z{};
  inflateInit2(&z, format);
  z.next_in = zlib_bytes(bytes);
  z.avail_in = static_cast<uInt>(bytes.size());
  z.next_out = zlib_bytes(out);
  z.avail_out = static_cast<uInt>(out.size());
  const bool has_ended = inflate(&z, Z_FINISH) == Z_STREAM_END;
  const Inflated result{z.total_in, z.total_out};
  inflateEnd(&z);
  return has_ended ? std::optional(result) : std::nullopt;
}

std::string text_in(const Bytes& out, const Inflated& inflated) {
  return test::text_of(std::span(out).first(inflated.written_bytes));
}

/// `--gtest_shuffle --gtest_repeat=N` tries further inputs.
std::mt19937 seeded_random() {
  const int seed = GTEST_FLAG_GET(shuffle) ? ::testing::UnitTest::GetInstance()->random_seed() : 0;
  return std::mt19937(static_cast<unsigned>(seed));
}

TEST(Inflate, DecodesOrdinaryStreamsWithoutZlib) {
  std::mt19937 random = seeded_random();
  for (int round = 0; round < 200; ++round) {
    const Bytes text = draw_text(random, 1 + random() % (round % 20 == 0 ? 300'000 : 3000));
    const Bytes stream = draw_stream(random, text, kRawDeflate);
    Bytes out(text.size());

    const std::optional<Inflated> inflated = try_inflate(stream, out);

    ASSERT_TRUE(inflated.has_value()) << round;
    EXPECT_EQ(inflated->read_bytes, stream.size());
    EXPECT_TRUE(text_in(out, *inflated) == test::text_of(text)) << round;
  }
}

// Without the gzip framing, whose CRC would hide a difference unless a producer had adjusted it.
TEST(Inflate, AcceptsNoMutatedStreamThatZlibDecodesDifferently) {
  std::mt19937 random = seeded_random();
  Bytes out(kOutputBytesMax);
  Bytes expected_out(kOutputBytesMax);
  int accepted = 0;
  for (int round = 0; round < 300; ++round) {
    const std::size_t size = random() % (round % 100 == 0 ? 100'000 : 1000);
    const Bytes intact = draw_stream(random, draw_text(random, size), kRawDeflate);
    for (int i = 0; i < 100; ++i) {
      const Bytes stream = draw_mutation(random, intact);
      const auto expected = inflate_with_zlib(stream, kRawDeflate, expected_out);

      const std::optional<Inflated> inflated = try_inflate(stream, out);

      if (!inflated) continue;
      ++accepted;
      ASSERT_TRUE(expected && inflated->read_bytes == expected->read_bytes &&
                  text_in(out, *inflated) == text_in(expected_out, *expected))
          << test::to_hex(stream);
    }
  }
  EXPECT_GT(accepted, 1000);
}

TEST(Gzip, AcceptsTheSameMutatedMembersAsZlib) {
  std::mt19937 random = seeded_random();
  Bytes expected_out(kOutputBytesMax);
  for (int round = 0; round < 100; ++round) {
    const Bytes intact = draw_stream(random, draw_text(random, random() % 5000), kGzipMember);
    for (int i = 0; i < 100; ++i) {
      const Bytes member = draw_mutation(random, intact);
      const auto expected = inflate_with_zlib(member, kGzipMember, expected_out);

      const auto out = oncelog::decompress(Codec::kGzip, member, {.bytes_max = kOutputBytesMax});

      ASSERT_EQ(out.ok(), expected.has_value()) << test::to_hex(member);
      ASSERT_TRUE(!expected || test::text_of(*out) == text_in(expected_out, *expected));
    }
  }
}

TEST(Inflate, RefusesAnIncompleteHuffmanCodeInAnyBlock) {
  // Both decode to "a". The code for the end of the block has one bit, or two.
  const std::string complete = "05c0010900000080a0adfe3f2102";
  const std::string incomplete = "05c0010900000080a0adfe3f1102";
  for (const std::string earlier_block : {"", "00 0000 ffff"}) {
    Bytes out(1);
    EXPECT_TRUE(try_inflate(test::from_hex(earlier_block + complete), out).has_value());
    EXPECT_EQ(test::text_of(out), "a");
    EXPECT_FALSE(try_inflate(test::from_hex(earlier_block + incomplete), out).has_value());
  }
}

}  // namespace
}  // namespace oncelog::gzip
