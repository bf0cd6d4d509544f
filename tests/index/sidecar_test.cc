// The sidecar's bytes, round trips, and what is refused.
#include "index/sidecar.h"

#include <algorithm>
#include <functional>

#include <gtest/gtest.h>

#include "index/sidecar_file.h"
#include "storage/base/endian.h"
#include "tests/index/bytes.h"
#include "tests/index/producer_inputs.h"

namespace oncelog {
namespace {

BatchHeaderBytes header_of(std::uint8_t fill) {
  BatchHeaderBytes header;
  header.fill(static_cast<std::byte>(fill));
  return header;
}

SidecarSegment segment(Offset base, std::int64_t size, Offset last) {
  SidecarSegment out;
  out.base_offset = base;
  out.size = size;
  out.last_offset = last;
  out.largest_timestamp = 1700000000000 + base;
  out.largest_timestamp_offset = last;
  out.first_batch_timestamp = 1700000000000;
  out.last_batch_position = last == kNoOffset ? -1 : size - 61;
  out.last_batch_header = header_of(static_cast<std::uint8_t>(base));
  out.headers_hash = chain_header({}, out.last_batch_header);
  out.aborted_count = 3;
  out.aborted_from = base / 2;
  return out;
}

/// Where the checkpoint stands in the bytes of `example`.
constexpr std::size_t kActiveAt = 32 + 3 * 145 + 4 + 145;

/// Five hashes, one leader epoch and no recent batch.
constexpr std::size_t kAfterVersion3Bytes = 5 * 8 + 4 + 12 + 4;

Sidecar example() {
  Sidecar sidecar;
  sidecar.log_start = 2;
  sidecar.sealed = {segment(0, 1000, 9), segment(10, 0, kNoOffset), segment(12, 500, 20)};
  sidecar.replaced = {segment(12, 800, 20)};
  sidecar.active.segment = segment(21, 700, 40);
  sidecar.active.offset = 41;
  sidecar.active.last_stable_offset = 39;
  sidecar.active.unsynced_bytes_max = 1 << 20;
  sidecar.active.recovery_point = 21;
  ProducerState state;
  for (Sequence i = 0; i < 7; ++i)
    state.replay(data_batch({.first = i, .offset = i}));
  state.replay(data_batch({.producer_id = 9, .offset = 39, .transactional = true}));
  state.replay(marker_batch({.producer_id = 8, .epoch = 2, .offset = 40}));
  sidecar.producers = list_producers(state);
  sidecar.producers[0].second.last_append_ms = 1700000000123;
  sidecar.producers[1].second.last_append_ms = 0;
  sidecar.snapshots = {21, 41};
  sidecar.sealed[2].aborted_hash = 77;
  sidecar.epochs.assign(3, 2);
  return sidecar;
}

void expect_refused(const std::function<void(Sidecar&)>& change) {
  Sidecar sidecar = example();
  change(sidecar);
  const auto decoded = decode_sidecar(encode_sidecar(sidecar));
  ASSERT_FALSE(decoded.ok());
  EXPECT_EQ(decoded.error().code, ErrorCode::kDamaged);
  EXPECT_GE(decoded.error().position, 20) << decoded.error().message;
}

std::vector<std::byte> sealed_sidecar(std::vector<std::byte> bytes) {
  store_be(std::span(bytes), 12, xxh3_64(std::span(bytes).subspan(20)));
  return bytes;
}

/// The bytes of `example` in a version whose producers have no append time.
std::vector<std::byte> example_of_version(std::int32_t version) {
  const Sidecar sidecar = example();
  auto bytes = encode_sidecar(sidecar);
  auto producer = static_cast<std::ptrdiff_t>(kActiveAt + 181);
  for (const auto& [id, entry] : sidecar.producers) {
    bytes.erase(bytes.begin() + producer + 30, bytes.begin() + producer + 38);
    producer += 31 + entry.batch_count * 24;
  }
  store_be(std::span(bytes), 8, version);
  return bytes;
}

/// The comparison of sidecars ignores these.
std::vector<TimestampMs> append_times_of(const Sidecar& sidecar) {
  std::vector<TimestampMs> times;
  times.reserve(sidecar.producers.size());
  for (const auto& [id, entry] : sidecar.producers)
    times.push_back(entry.last_append_ms);
  return times;
}

TEST(Sidecar, RoundTripsAllFields) {
  const Sidecar sidecar = example();

  const auto decoded = decode_sidecar(encode_sidecar(sidecar));

  ASSERT_TRUE(decoded.ok()) << to_string(decoded.error());
  EXPECT_EQ(*decoded, sidecar);
  EXPECT_EQ(decoded->producers[0].second.cached().size(), 5U);
  EXPECT_EQ(append_times_of(*decoded), (std::vector<TimestampMs>{1700000000123, 0, kNoTimestamp}));
}

TEST(Sidecar, AnAppendedCheckpointHasItsOwnAppendTimes) {
  Sidecar sidecar = example();
  StoredSidecar stored;
  std::vector<std::byte> bytes = encode_sidecar_write(sidecar, nullptr, nullptr, stored).bytes;
  sidecar.producers[0].second.last_append_ms += 1000;
  const SidecarWrite record = encode_sidecar_write(sidecar, nullptr, nullptr, stored);
  ASSERT_EQ(record.position, std::ssize(bytes));
  bytes.insert(bytes.end(), record.bytes.begin(), record.bytes.end());

  const SidecarFile whole = decode_sidecar_file(bytes).value();
  EXPECT_EQ(append_times_of(whole.sidecar), append_times_of(sidecar));
  EXPECT_FALSE(whole.has_invalid_end);
  bytes.pop_back();
  const SidecarFile torn = decode_sidecar_file(bytes).value();
  EXPECT_EQ(append_times_of(torn.sidecar), append_times_of(example()));
  EXPECT_TRUE(torn.has_invalid_end);
}

TEST(Sidecar, ReadsVersion3WithoutHashesAndEpochs) {
  Sidecar expected = example();
  auto bytes = example_of_version(3);
  bytes.resize(bytes.size() - kAfterVersion3Bytes);
  expected.sealed[2].aborted_hash = 0;
  expected.epochs.clear();

  EXPECT_EQ(decode_sidecar(sealed_sidecar(bytes)).value(), expected);
  add_aborted(expected.active.segment, {7, 30, 41, 42});
  EXPECT_EQ(expected.active.segment.aborted_hash, 0U) << "an unknown hash stays unknown";
}

TEST(Sidecar, ReadsVersion4WithoutRecentBatches) {
  auto bytes = example_of_version(4);
  bytes.resize(bytes.size() - 4);

  EXPECT_EQ(decode_sidecar(sealed_sidecar(bytes)).value(), example());
}

// tests/compat/sidecar_times_test.cc has the times that follow such a sidecar in its file.
TEST(Sidecar, ReadsVersion5WithoutAppendTimes) {
  const Sidecar decoded = decode_sidecar(sealed_sidecar(example_of_version(5))).value();

  EXPECT_EQ(decoded, example());
  EXPECT_EQ(append_times_of(decoded), std::vector<TimestampMs>(3, kNoTimestamp));
}

TEST(Sidecar, RoundTripsAnEmptyLog) {
  EXPECT_EQ(*decode_sidecar(encode_sidecar({})), Sidecar{});
}

// The places that docs/internals/file-formats.md gives.
TEST(Sidecar, HasTheBytesOfItsTable) {
  const Sidecar sidecar = example();
  const auto bytes = encode_sidecar(sidecar);

  EXPECT_EQ(bytes[0], std::byte{'O'});
  EXPECT_EQ(bytes[7], std::byte{'1'});
  EXPECT_EQ(load_be<std::int32_t>(bytes, 8), 6);
  EXPECT_EQ(load_be<std::uint64_t>(bytes, 12), xxh3_64(std::span(bytes).subspan(20)));
  EXPECT_EQ(load_be<Offset>(bytes, 20), 2);
  EXPECT_EQ(load_be<std::uint32_t>(bytes, 28), 3U);
  EXPECT_EQ(load_be<std::int64_t>(bytes, 32 + 8), 1000);
  const std::size_t replaced = 32 + 3 * 145;
  EXPECT_EQ(load_be<std::uint32_t>(bytes, replaced), 1U);
  EXPECT_EQ(load_be<std::int64_t>(bytes, replaced + 4 + 8), 800);
  const std::size_t active = replaced + 4 + 145;
  ASSERT_EQ(active, kActiveAt);
  EXPECT_EQ(load_be<Offset>(bytes, active), 21);
  EXPECT_EQ(load_be<std::uint64_t>(bytes, active + 117), sidecar.active.segment.headers_hash.high);
  EXPECT_EQ(load_be<std::uint32_t>(bytes, active + 133), 3U);
  EXPECT_EQ(load_be<Offset>(bytes, active + 137), 10);
  EXPECT_EQ(load_be<Offset>(bytes, active + 145), 41);
  EXPECT_EQ(load_be<Offset>(bytes, active + 169), 21);
  EXPECT_EQ(load_be<std::uint32_t>(bytes, active + 177), 3U);
  EXPECT_EQ(load_be<ProducerId>(bytes, active + 181), 7);
  EXPECT_EQ(load_be<TimestampMs>(bytes, active + 181 + 30), 1700000000123);
  EXPECT_EQ(bytes[active + 181 + 38], std::byte{5});
  EXPECT_EQ(bytes.size(), active + 181 + 3 * 39 + 6 * 24 + 4 + 2 * 8 + kAfterVersion3Bytes);
}

TEST(Sidecar, RefusesEveryCutAndEveryFlippedBit) {
  const auto bytes = encode_sidecar(example());
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    ASSERT_FALSE(decode_sidecar(std::span(bytes).first(size)).ok()) << size;
  }
  for (std::size_t bit = 0; bit < bytes.size() * 8; ++bit) {
    auto flipped = bytes;
    flipped[bit / 8] ^= static_cast<std::byte>(1U << (bit % 8));
    ASSERT_FALSE(decode_sidecar(flipped).ok()) << bit;
  }
}

TEST(Sidecar, NeverTrustsItsCounts) {
  const auto bytes = encode_sidecar(example());
  const std::size_t producers_at = kActiveAt + 177;
  const std::size_t snapshots_at = bytes.size() - kAfterVersion3Bytes - 20;
  for (const std::size_t at : {std::size_t{28}, producers_at, snapshots_at}) {
    for (const std::uint32_t count : {0xffffffffU, 0x7fffffffU, 1U, 0U}) {
      auto changed = bytes;
      store_be(std::span(changed), at, count);
      EXPECT_FALSE(decode_sidecar(sealed_sidecar(changed)).ok()) << at << ' ' << count;
    }
  }
  auto longer = bytes;
  longer.resize(bytes.size() + 1);
  EXPECT_FALSE(decode_sidecar(sealed_sidecar(longer)).ok());
}

TEST(Sidecar, RefusesNumbersThatCannotBe) {
  expect_refused([](Sidecar& s) { s.log_start = -1; });
  expect_refused([](Sidecar& s) { s.sealed[1].base_offset = 0; });
  expect_refused([](Sidecar& s) { s.sealed[0].base_offset = -1; });
  expect_refused([](Sidecar& s) { s.replaced.push_back(s.replaced[0]); });
  expect_refused([](Sidecar& s) { s.sealed[0].size = -1; });
  expect_refused([](Sidecar& s) { s.sealed[0].size = kSegmentBytesMax + 1; });
  expect_refused([](Sidecar& s) { s.sealed[2].last_offset = 11; });
  expect_refused([](Sidecar& s) { s.sealed[2].last_batch_position = 500; });
  expect_refused([](Sidecar& s) { s.sealed[2].last_batch_position = -1; });
  expect_refused([](Sidecar& s) { s.sealed[1].last_batch_position = 0; });
  expect_refused([](Sidecar& s) { s.sealed[0].aborted_from = -1; });
  expect_refused([](Sidecar& s) { s.sealed[0].aborted_count = 0; });
  expect_refused([](Sidecar& s) { s.active.segment.base_offset = 12; });
  expect_refused([](Sidecar& s) { s.active.offset = 40; });
  expect_refused([](Sidecar& s) { s.active.offset = 20; });
  expect_refused([](Sidecar& s) { s.active.unsynced_bytes_max = -2; });
  expect_refused([](Sidecar& s) { s.active.recovery_point = -1; });
  expect_refused([](Sidecar& s) { s.active.last_stable_offset = -1; });
  expect_refused([](Sidecar& s) { s.producers[1].first = 7; });
  expect_refused([](Sidecar& s) { s.producers[0].second.batches[4].last_offset = 41; });
  expect_refused([](Sidecar& s) { s.producers[0].second.txn_first_offset = 41; });
  expect_refused([](Sidecar& s) { s.snapshots[1] = 21; });
  expect_refused([](Sidecar& s) { s.snapshots[0] = -1; });
}

TEST(Sidecar, RefusesMoreBatchesThanAProducerKeeps) {
  auto bytes = encode_sidecar(example());
  bytes[kActiveAt + 181 + 38] = std::byte{6};
  EXPECT_FALSE(decode_sidecar(sealed_sidecar(bytes)).ok());
}

TEST(Sidecar, SurvivesRandomChangesUnderAGoodChecksum) {
  const std::uint64_t seed = test_seed();
  SCOPED_TRACE(testing::Message() << "ONCELOG_SEED=" << seed);
  std::mt19937_64 random(seed);
  const auto bytes = encode_sidecar(example());
  for (int round = 0; round < 20000; ++round) {
    auto changed = bytes;
    for (std::uint64_t n = random() % 4 + 1; n > 0; --n) {
      changed[20 + random() % (changed.size() - 20)] = static_cast<std::byte>(random());
    }
    if (random() % 4 == 0) changed.resize(20 + random() % (changed.size() - 20));

    const auto decoded = decode_sidecar(sealed_sidecar(changed));

    if (decoded.ok()) {
      ASSERT_EQ(encode_sidecar(*decoded), sealed_sidecar(changed));
    }
  }
}

TEST(HeaderChain, DependsOnEveryHeaderAndTheirOrder) {
  const BatchHeaderBytes a = header_of(1);
  const BatchHeaderBytes b = header_of(2);

  const Hash128 ab = chain_header(chain_header({}, a), b);

  EXPECT_EQ(ab, chain_header(chain_header({}, a), b));
  EXPECT_FALSE(ab == chain_header(chain_header({}, b), a));
  EXPECT_FALSE(ab == chain_header({}, b));
  std::vector<std::byte> bytes(16 + a.size());
  std::copy(a.begin(), a.end(), bytes.begin() + 16);
  EXPECT_EQ(chain_header({}, a), xxh3_128(bytes));
}

}  // namespace
}  // namespace oncelog
