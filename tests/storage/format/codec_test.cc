// Codecs: round trips, the framings that readers must accept, broken input, and bombs (H063).
#include "storage/format/codec.h"

#include <array>
#include <cstdint>
#include <random>
#include <string>
#include <thread>

#include <gtest/gtest.h>
#include <lz4frame.h>
#include <malloc.h>
#include <snappy.h>
#include <zstd.h>

#include "tests/storage/format/hex.h"

namespace oncelog {
namespace {

using test::from_hex;
using test::text_of;
using test::to_hex;
using test::view_of;

constexpr std::array<Codec, 4> kCodecs{Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd};
constexpr std::int64_t kMany = 64LL << 20;

std::vector<std::byte> noise(std::size_t size, unsigned distinct) {
  std::mt19937 random(7);
  std::vector<std::byte> out(size);
  for (std::byte& b : out)
    b = static_cast<std::byte>(random() % distinct);
  return out;
}

void append(std::vector<std::byte>& to, std::span<const std::byte> bytes) {
  to.insert(to.end(), bytes.begin(), bytes.end());
}

TEST(Codec, RoundTripsAtEveryLevelAndSize) {
  for (const Codec codec : kCodecs) {
    for (const std::size_t size : {1U, 17U, 32768U, 32769U, 65536U, 65537U, 300000U}) {
      for (const unsigned distinct : {1U, 4U, 256U}) {
        const auto plain = noise(size, distinct);
        for (const int level : {0, 1, 9, 17}) {
          const auto packed = compress(codec, plain, level);
          auto unpacked = decompress(codec, packed, {.bytes_max = kMany});
          ASSERT_TRUE(unpacked.ok()) << to_string(codec) << ' ' << size << ' ' << level << ' '
                                     << to_string(unpacked.error());
          EXPECT_TRUE(unpacked.value() == plain) << to_string(codec) << ' ' << size;
        }
      }
    }
  }
}

TEST(Codec, ReturnsLargeOutputWithLittleSpareCapacity) {
  std::vector<std::byte> plain((9 << 20) + 5);
  for (std::size_t at = 0; at < plain.size(); at += 1000)
    plain[at] = static_cast<std::byte>(at % 251);
  for (const Codec codec : kCodecs) {
    SCOPED_TRACE(to_string(codec));
    const auto packed = compress(codec, plain, 1);
    for (const std::int64_t limit : {std::ssize(plain), INT64_MAX}) {
      const auto out = decompress(codec, packed, {.bytes_max = limit});
      ASSERT_TRUE(out.ok());
      EXPECT_TRUE(text_of(*out) == text_of(plain));
      EXPECT_LE(out->capacity(), plain.size() + 64);
    }
    EXPECT_FALSE(decompress(codec, packed, {.bytes_max = std::ssize(plain) - 1}).ok());
  }
}

TEST(Codec, ReturnsOtherOutputWithoutSpareCapacity) {
  for (const Codec codec : kCodecs) {
    for (const std::size_t size : {200U, 20'000U, 700'000U}) {
      const auto plain = noise(size, 4);
      const auto out = decompress(codec, compress(codec, plain, 1), {.bytes_max = kMany});
      ASSERT_TRUE(out.ok());
      EXPECT_TRUE(*out == plain) << to_string(codec);
      EXPECT_EQ(out->capacity(), size) << to_string(codec);
    }
  }
}

std::int64_t allocated_bytes() {
  const struct mallinfo2 heap = ::mallinfo2();
  return static_cast<std::int64_t>(heap.uordblks + heap.hblkhd);
}

bool round_trips(Codec codec, std::span<const std::byte> plain, int level) {
  const auto out = decompress(codec, compress(codec, plain, level), {.bytes_max = kMany});
  return out.ok() && text_of(*out) == text_of(plain);
}

TEST(Codec, KeepsAtMostTwoMebibytesUntilTheThreadEnds) {
  const auto plain = noise(3 << 20, 256);
  const std::int64_t before = allocated_bytes();
  std::thread([&] {
    for (const std::size_t size : {1000U, 100'000U, 3U << 20}) {
      for (const int level : {0, 12}) {
        for (const Codec codec : kCodecs) {
          EXPECT_TRUE(round_trips(codec, std::span(plain).first(size), level));
          EXPECT_LE(allocated_bytes() - before, 2 << 20) << to_string(codec) << ' ' << size;
        }
      }
    }
  }).join();
  EXPECT_LE(allocated_bytes() - before, 32 << 10);
}

TEST(Codec, WorksAfterTheThreadHasFreedItsMemory) {
  struct LateUser {
    ~LateUser() {
      for (const Codec codec : kCodecs)
        *successes += round_trips(codec, noise(5000, 4), 0) ? 1 : 0;
    }
    int* successes;
  };
  int successes = 0;
  std::thread([&] {
    thread_local const LateUser destroyed_last{&successes};
    const LateUser destroyed_first{&successes};
  }).join();
  EXPECT_EQ(successes, 8);
}

TEST(Codec, IsNotAffectedByEarlierCalls) {
  const auto plain = noise(200'000, 4);
  for (const Codec codec : kCodecs) {
    const auto packed = compress(codec, plain, 1);
    const auto other = compress(codec, noise(3000, 30), 5);
    EXPECT_FALSE(decompress(codec, std::span(other).first(100), {.bytes_max = kMany}).ok());

    EXPECT_TRUE(compress(codec, plain, 1) == packed) << to_string(codec);
    EXPECT_TRUE(decompress(codec, packed, {.bytes_max = kMany}).value() == plain);
  }
}

TEST(Codec, AcceptsExactlyTheLimit) {
  const auto plain = noise(100000, 3);
  for (const Codec codec : kCodecs) {
    const auto packed = compress(codec, plain, 0);
    EXPECT_TRUE(decompress(codec, packed, {.bytes_max = 100000}).ok()) << to_string(codec);
    const auto refused = decompress(codec, packed, {.bytes_max = 99999});
    ASSERT_FALSE(refused.ok()) << to_string(codec);
    EXPECT_EQ(refused.error().code, ErrorCode::kCorruptBatch);
  }
}

TEST(Codec, H063StopsABombAtItsLimit) {
  const std::vector<std::byte> zeros(std::size_t{64} << 20);
  for (const Codec codec : kCodecs) {
    const auto bomb = compress(codec, zeros, 0);
    const auto refused = decompress(codec, bomb, {.bytes_max = 1 << 20});
    ASSERT_FALSE(refused.ok()) << to_string(codec);
    EXPECT_NE(refused.error().message.find("decompressed size exceeds"), std::string::npos);
  }
}

TEST(Codec, RefusesInputCutAtAnyByte) {
  const auto plain = noise(2000, 30);
  for (const Codec codec : kCodecs) {
    const auto packed = compress(codec, plain, 0);
    for (std::size_t size = 0; size < packed.size(); ++size) {
      auto out = decompress(codec, std::span(packed).first(size), {.bytes_max = kMany});
      // A snappy stream has no end mark: cut between blocks it is only shorter.
      const bool block_border = codec == Codec::kSnappy && size >= 16 && size < 20;
      if (!block_border) {
        EXPECT_FALSE(out.ok()) << to_string(codec) << ' ' << size;
      }
    }
  }
}

// Kafka 4.4 stores such batches, except with zstd.
TEST(Codec, IgnoresTrailingBytesWhereKafkaDoes) {
  const auto plain = noise(2000, 30);
  for (const Codec codec : kCodecs) {
    auto packed = compress(codec, plain, 0);
    packed.push_back(std::byte{0});
    const auto out = decompress(codec, packed, {.bytes_max = kMany});
    EXPECT_EQ(out.ok() && *out == plain, codec != Codec::kZstd) << to_string(codec);
  }
}

TEST(Codec, Lz4EndsAtAnEmptyUncompressedBlock) {
  for (const std::string rest : {"", "01000080 62 00000000"}) {
    const auto out = decompress(
        Codec::kLz4, from_hex("04224d18 604082 01000080 61 00000080" + rest), {.bytes_max = kMany});
    ASSERT_TRUE(out.ok());
    EXPECT_EQ(to_hex(*out), "61");
  }
}

TEST(Codec, SurvivesChangedBytes) {
  const auto plain = noise(3000, 30);
  for (const Codec codec : kCodecs) {
    const auto packed = compress(codec, plain, 0);
    for (std::size_t at = 0; at < packed.size(); ++at) {
      auto changed = packed;
      changed[at] ^= std::byte{0x55};
      auto out = decompress(codec, changed, {.bytes_max = 100000});
      if (!out.ok()) {
        EXPECT_EQ(out.error().code, ErrorCode::kCorruptBatch);
      }
    }
  }
}

TEST(Gzip, WritesTheHeaderOfKafkasWriter) {
  EXPECT_EQ(to_hex(compress(Codec::kGzip, view_of("x"), 0)).substr(0, 20), "1f8b0800000000000000");
}

TEST(Gzip, ReadsConcatenatedMembers) {
  auto packed = compress(Codec::kGzip, view_of("one "), 0);
  append(packed, compress(Codec::kGzip, view_of("two"), 9));
  auto out = decompress(Codec::kGzip, packed, {.bytes_max = kMany});
  ASSERT_TRUE(out.ok());
  EXPECT_EQ(text_of(*out), "one two");
}

TEST(Snappy, ReadsABareBlock) {
  std::string packed;
  snappy::Compress("hello hello hello", 17, &packed);
  auto out = decompress(Codec::kSnappy, view_of(packed), {.bytes_max = kMany});
  ASSERT_TRUE(out.ok());
  EXPECT_EQ(text_of(*out), "hello hello hello");
}

TEST(Snappy, SkipsARepeatedHeader) {
  auto packed = compress(Codec::kSnappy, view_of("one "), 0);
  append(packed, compress(Codec::kSnappy, view_of("two"), 0));
  auto out = decompress(Codec::kSnappy, packed, {.bytes_max = kMany});
  ASSERT_TRUE(out.ok());
  EXPECT_EQ(text_of(*out), "one two");
}

TEST(Snappy, RefusesVersionZeroAndClaimedSizes) {
  EXPECT_FALSE(decompress(Codec::kSnappy, from_hex("82534e4150505900 00000000 00000001"),
                          {.bytes_max = kMany})
                   .ok());
  // A bare block that claims 2^32-1 bytes: refused before anything is allocated.
  EXPECT_FALSE(decompress(Codec::kSnappy, from_hex("ffffffff0f 00"), {.bytes_max = kMany}).ok());
}

std::vector<std::byte> lz4_frame(const LZ4F_preferences_t& preferences,
                                 std::span<const std::byte> plain) {
  std::vector<std::byte> out(LZ4F_compressFrameBound(plain.size(), &preferences));
  out.resize(LZ4F_compressFrame(out.data(), out.size(), plain.data(), plain.size(), &preferences));
  return out;
}

TEST(Lz4, ReadsEveryOptionOfAFrame) {
  const auto plain = noise(500000, 20);
  for (const auto size_id : {LZ4F_max64KB, LZ4F_max256KB, LZ4F_max1MB, LZ4F_max4MB}) {
    LZ4F_preferences_t preferences{};
    preferences.frameInfo.blockSizeID = size_id;
    preferences.frameInfo.blockMode = LZ4F_blockIndependent;
    preferences.frameInfo.contentChecksumFlag = LZ4F_contentChecksumEnabled;
    preferences.frameInfo.blockChecksumFlag = LZ4F_blockChecksumEnabled;
    preferences.frameInfo.contentSize = plain.size();
    const auto packed = lz4_frame(preferences, plain);

    auto out = decompress(Codec::kLz4, packed, {.bytes_max = kMany});

    ASSERT_TRUE(out.ok()) << to_string(out.error());
    EXPECT_TRUE(out.value() == plain);
    auto bad_block = packed;
    bad_block[100] ^= std::byte{1};
    EXPECT_FALSE(decompress(Codec::kLz4, bad_block, {.bytes_max = kMany}).ok());
    auto bad_content_checksum = packed;
    bad_content_checksum.back() ^= std::byte{1};
    EXPECT_TRUE(decompress(Codec::kLz4, bad_content_checksum, {.bytes_max = kMany}).ok());
  }
}

TEST(Lz4, RefusesLinkedBlocks) {
  LZ4F_preferences_t preferences{};
  preferences.frameInfo.blockMode = LZ4F_blockLinked;
  const auto packed = lz4_frame(preferences, noise(200000, 20));
  auto out = decompress(Codec::kLz4, packed, {.bytes_max = kMany});
  ASSERT_FALSE(out.ok());
  EXPECT_NE(out.error().message.find("linked"), std::string::npos);
}

TEST(Lz4, ChecksTheHeaderChecksumExceptForMagic0) {
  auto packed = compress(Codec::kLz4, view_of("hello"), 0);
  packed[6] = std::byte{0x1a};
  EXPECT_FALSE(decompress(Codec::kLz4, packed, {.bytes_max = kMany}).ok());
  EXPECT_TRUE(
      decompress(Codec::kLz4, packed, {.bytes_max = kMany, .ignore_lz4_header_checksum = true})
          .ok());
}

TEST(Zstd, WritesNoContentSizeAndNoChecksum) {
  const auto packed = compress(Codec::kZstd, noise(5000, 9), 0);
  EXPECT_EQ(ZSTD_getFrameContentSize(packed.data(), packed.size()), ZSTD_CONTENTSIZE_UNKNOWN);
  EXPECT_EQ(packed[4] & std::byte{0x04}, std::byte{0});
}

TEST(Zstd, ReadsConcatenatedAndSkippableFrames) {
  auto packed = compress(Codec::kZstd, view_of("one "), 0);
  append(packed, from_hex("502a4d18 03000000 aabbcc"));
  append(packed, compress(Codec::kZstd, view_of("two"), -5));
  auto out = decompress(Codec::kZstd, packed, {.bytes_max = kMany});
  ASSERT_TRUE(out.ok());
  EXPECT_EQ(text_of(*out), "one two");
}

// Levels 20 to 22 claim windows of 32 to 128 MiB, whatever the size of the batch.
TEST(Zstd, AcceptsWindowsUpTo128MebibytesUnderAnyLimit) {
  for (const std::string blocks : {"190000 616263", "080000 61 080000 62 090000 63"}) {
    const auto decode = [&](const std::string& window) {
      return decompress(Codec::kZstd, from_hex("28b52ffd 00" + window + blocks), {.bytes_max = 3});
    };
    for (const std::string window : {"78", "80", "88"})
      EXPECT_EQ(text_of(decode(window).value()), "abc") << window;
    for (const std::string window : {"89", "90"})
      EXPECT_FALSE(decode(window).ok()) << window;
  }
}

// libzstd accepts these in one call, but not as a stream, which is how consumers read.
TEST(Zstd, RefusesABlockThatExceedsItsWindow) {
  const auto decode = [](const std::string& hex) {
    return decompress(Codec::kZstd, from_hex("28b52ffd 00 00" + hex), {.bytes_max = kMany});
  };
  EXPECT_TRUE(decode("012000" + std::string(2048, '6')).ok());
  EXPECT_FALSE(decode("092000" + std::string(2050, '6')).ok());
  EXPECT_TRUE(decode("032000 61").ok());
  EXPECT_FALSE(decode("0b2000 61").ok());

  auto packed = compress(Codec::kZstd, noise(2000, 2), 0);
  packed.at(5) = std::byte{0};  // a window of 1 KiB
  EXPECT_FALSE(decompress(Codec::kZstd, packed, {.bytes_max = kMany}).ok());
}

TEST(Zstd, JudgesAFrameIndependentlyOfEarlierWindows) {
  // Blocks of 1,000 bytes, the last of which repeats the first.
  auto plain = noise(30'000, 256);
  append(plain, noise(1000, 256));
  std::vector<std::byte> packed(40'000);
  ZSTD_CCtx* const encoder = ZSTD_createCCtx();
  ZSTD_outBuffer to{packed.data(), packed.size(), 0};
  for (std::size_t at = 0; at < plain.size(); at += 1000) {
    ZSTD_inBuffer in{&plain[at], 1000, 0};
    ZSTD_compressStream2(encoder, &to, &in, at == 30'000 ? ZSTD_e_end : ZSTD_e_flush);
  }
  ZSTD_freeCCtx(encoder);
  packed.resize(to.pos);

  packed.at(5) = std::byte{0x28};  // a window of 32 KiB
  EXPECT_TRUE(decompress(Codec::kZstd, packed, {.bytes_max = kMany}).ok());
  packed.at(5) = std::byte{0};  // 1 KiB
  EXPECT_FALSE(decompress(Codec::kZstd, packed, {.bytes_max = kMany}).ok());
}

TEST(Codec, ComesFromBitsOrNot) {
  EXPECT_EQ(codec_from_bits(4), Codec::kZstd);
  EXPECT_FALSE(codec_from_bits(5).has_value());
  EXPECT_FALSE(codec_from_bits(-1).has_value());
}

}  // namespace
}  // namespace oncelog
