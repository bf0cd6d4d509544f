// After an invalid batch, a scan continues at the log's next valid batch and at no other.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/partition_files.h"

#include "storage/base/endian.h"
#include "storage/format/batch_header.h"
#include "tests/support/stored_batches.h"
#include "tests/txn/offline/reader_support.h"

namespace oncelog::testing {
namespace {

std::string finished_batch(RecordBatchBuilder&& builder) {
  const Buffer batch = std::move(builder).finish();
  return {reinterpret_cast<const char*>(batch.bytes().data()), batch.size()};
}

std::string stored_batch(Offset offset, const std::string& value = "v",
                         Codec codec = Codec::kNone) {
  RecordBatchBuilder builder({.codec = codec, .base_offset = offset});
  builder.add({.value = value});
  return finished_batch(std::move(builder));
}

/// Its value has a valid batch with offset 77.
std::string batch_with_inner(Offset offset, std::size_t padding = 100'000) {
  return stored_batch(offset, stored_batch(77) + std::string(padding, '\0') + "end");
}

std::string with_wrong_crc(std::string batch) {
  batch.at(batch.size() - 2) ^= 1;
  return batch;
}

std::string with_length(std::string batch, std::size_t batch_bytes) {
  store_be(std::as_writable_bytes(std::span(batch)), batch_field::kBatchLength.offset,
           static_cast<std::int32_t>(batch_bytes - kBatchLogOverheadBytes));
  return batch;
}

std::string with_wrong_magic(std::string batch) {
  batch.at(batch_field::kMagic.offset) = 9;
  return batch;
}

struct ScanPastCorruption {
  explicit ScanPastCorruption(const std::string& bytes, const BatchScanOptions& options = {}) {
    SimIo io(std::make_shared<SimDisk>());
    PartitionFile file;
    file.path = "/d/t-0/00000000000000000000.log";
    file.base_offset = 0;
    EXPECT_OK(io.disk().write_file(file.path, std::as_bytes(std::span(bytes))));
    io.on_operation([this](const SimOperation& operation) {
      if (operation.kind != SimOperationKind::kRead) return;
      ++reads;
      bytes_read += operation.bytes;
    });
    BatchScanner scanner = BatchScanner::open(io.files(), file, options).value();
    for (;;) {
      if (const auto batch = scanner.next().value()) {
        offsets.push_back(batch->header.base_offset);
      } else if (!scanner.invalid() || !scanner.skip_invalid().ok()) {
        return;
      }
    }
  }

  Offsets offsets;
  std::int64_t reads = 0;
  std::int64_t bytes_read = 0;
};

Offsets valid_offsets_in(const std::string& bytes) {
  return ScanPastCorruption(bytes).offsets;
}

TEST(NextBatch, IsNotInTheValueOfAnInvalidBatch) {
  const std::string outer = batch_with_inner(0);
  const std::string next = stored_batch(1);
  EXPECT_EQ(valid_offsets_in(with_wrong_crc(outer) + next), Offsets{1});
  EXPECT_EQ(valid_offsets_in(with_wrong_magic(outer) + next), Offsets{1});
  EXPECT_EQ(valid_offsets_in(with_wrong_crc(outer)), Offsets{});
  EXPECT_EQ(valid_offsets_in(outer.substr(0, outer.size() - 1)), Offsets{});
}

TEST(NextBatch, IsNotInTheValueOfALargeValidBatch) {
  const std::string first = stored_batch(0);
  for (const std::string& invalid : {with_wrong_crc(first), with_length(first, 20),
                                     with_length(first, 1 << 30), std::string(5000, 'x')}) {
    EXPECT_EQ(valid_offsets_in(invalid + batch_with_inner(1, 300'000) + stored_batch(2)),
              (Offsets{1, 2}));
  }
}

TEST(NextBatch, IsNotInTheValueOfASecondInvalidBatch) {
  EXPECT_EQ(valid_offsets_in(with_wrong_crc(stored_batch(0)) + with_wrong_crc(batch_with_inner(1)) +
                             stored_batch(2)),
            Offsets{2});
}

TEST(NextBatch, MayBeFollowedByMoreCorruption) {
  const std::string first = stored_batch(0);
  const std::string rest = stored_batch(1) + with_wrong_crc(stored_batch(2)) + stored_batch(3);
  for (const std::string& invalid :
       {with_wrong_crc(batch_with_inner(0)), with_length(first, 1 << 30),
        with_length(first, first.size() - 3), std::string(5000, 'x')})
    EXPECT_EQ(valid_offsets_in(invalid + rest), (Offsets{1, 3}));
}

TEST(NextBatch, IsNotInTheValueOfABatchWithoutHeader) {
  std::string headless = batch_with_inner(1);
  headless.replace(0, kBatchHeaderBytes, kBatchHeaderBytes, '\0');

  EXPECT_EQ(valid_offsets_in(stored_batch(0) + headless + stored_batch(2)), (Offsets{0, 2}));
}

// Without the lengths of the outer batch and its record, the batch in the value passes for the
// log's.
TEST(NextBatch, IsFoundAfterABatchFromAValueWithAHigherOffset) {
  std::string headless = stored_batch(1, std::string(100, 'v') + stored_batch(900'000) + "end");
  headless.replace(0, kBatchHeaderBytes + 8, kBatchHeaderBytes + 8, '\0');

  EXPECT_EQ(valid_offsets_in(stored_batch(0) + headless + stored_batch(2) + stored_batch(3)),
            (Offsets{0, 900'000, 2, 3}));
}

TEST(NextBatch, IsFoundWithinARaisedLength) {
  const std::string first = stored_batch(0);
  const std::string rest = stored_batch(1) + stored_batch(2);
  for (const std::string& invalid :
       {with_length(first, 2 * first.size()), with_length(first, 3 * first.size()),
        with_wrong_crc(with_length(first, 1 << 30))})
    EXPECT_EQ(valid_offsets_in(invalid + rest), (Offsets{1, 2}));
}

TEST(NextBatch, IsFoundWithinARaisedLengthWhateverElseIsCorrupt) {
  const std::string first = stored_batch(0);
  const std::string second = stored_batch(1);
  const std::string rest = stored_batch(2) + stored_batch(3) + stored_batch(4).substr(0, 65);
  for (const std::size_t length : {3 * first.size(), 3 * first.size() + 5, std::size_t{1} << 30}) {
    const std::string raised = with_length(first, length);
    EXPECT_EQ(valid_offsets_in(with_wrong_crc(raised) + second + rest), (Offsets{1, 2, 3}));
    EXPECT_EQ(valid_offsets_in(raised + with_wrong_crc(second) + rest), (Offsets{2, 3}));
  }
}

TEST(NextBatch, IsNotInAValueThatHasTheSameOffsets) {
  for (const Offset inner : {0, 1, 5}) {
    const std::string outer = with_wrong_crc(stored_batch(0, stored_batch(inner) + "end"));
    EXPECT_EQ(valid_offsets_in(outer + stored_batch(1)), Offsets{1});
    EXPECT_EQ(valid_offsets_in(outer), Offsets{});
    EXPECT_EQ(valid_offsets_in(outer + std::string(8192, '\0')), Offsets{});
  }
}

TEST(NextBatch, IsNotAValueThatSeemsToReachTheZeroFill) {
  std::string outer = stored_batch(0, stored_batch(9000));
  outer.at(batch_field::kCrc.offset) ^= 1;

  EXPECT_EQ(valid_offsets_in(outer + std::string(8192, '\0')), Offsets{});
}

TEST(NextBatch, IsFoundWithinALengthThatEndsInTheZeroFill) {
  const std::string invalid = with_wrong_crc(with_length(stored_batch(0), 4096));
  const std::string rest = stored_batch(1) + with_wrong_crc(stored_batch(2)) + stored_batch(3);

  EXPECT_EQ(valid_offsets_in(invalid + rest + std::string(8192, '\0')), (Offsets{1, 3}));
}

TEST(NextBatch, IsNotInTheValueOfATornRecordWithHeaders) {
  const std::string value = stored_batch(1) + "end";
  RecordBatchBuilder builder({.base_offset = 0});
  builder.add({.value = value, .headers = {{"trace", "0123456789"}}});
  const std::string outer = finished_batch(std::move(builder));

  for (std::size_t missing = 1; missing <= 20; ++missing) {
    const std::string torn = outer.substr(0, outer.size() - missing);
    EXPECT_EQ(valid_offsets_in(torn), Offsets{}) << missing;
    EXPECT_EQ(valid_offsets_in(torn + std::string(8192, '\0')), Offsets{}) << missing;
  }
}

TEST(NextBatch, IsNotInAValueAfterACorruptRecordLength) {
  std::string outer = batch_with_inner(0);
  outer.at(kBatchHeaderBytes) ^= 1;

  EXPECT_EQ(valid_offsets_in(outer + stored_batch(1)), Offsets{1});
}

// With this bit set, the fields shift, and add up to a record that ends in the next batch's header.
TEST(NextBatch, IsFoundIfACorruptRecordSeemsToReachIntoIt) {
  std::string first = stored_batch(0);
  first.at(kBatchHeaderBytes) ^= '\x80';

  EXPECT_EQ(
      valid_offsets_in(first + stored_batch(1) + with_wrong_crc(stored_batch(2)) + stored_batch(3)),
      (Offsets{1, 3}));
}

TEST(NextBatch, IsFoundWithinABatchThatLacksBytes) {
  for (const std::size_t value_bytes : {300U, 5000U, 100'000U}) {
    std::string bytes = stored_batch(0, std::string(value_bytes, 'v')).substr(0, 200);
    Offsets later;
    for (Offset offset = 1; offset <= 100; ++offset) {
      bytes += stored_batch(offset);
      later.push_back(offset);
    }
    EXPECT_EQ(valid_offsets_in(bytes), later) << value_bytes;
    EXPECT_EQ(valid_offsets_in(bytes + std::string(200'000, '\0')), later) << value_bytes;
  }
}

// A byte with the value 12 and the zeros of the next offset add up to a record.
TEST(NextBatch, FollowsAnInvalidMessageWithMagic1) {
  std::string bytes;
  for (Offset offset = 0; offset < 3; ++offset) {
    const std::vector<std::byte> message = stored_legacy_batch(offset, 28);
    bytes.append(reinterpret_cast<const char*>(message.data()), message.size());
  }
  bytes.at(kBatchHeaderBytes) = 12;  // the last byte of the first message

  EXPECT_EQ(valid_offsets_in(bytes), (Offsets{1, 2}));
}

TEST(NextBatch, IsFoundAfterARaisedLastOffsetDeltaInAScanOfHeaders) {
  std::string raised = stored_batch(1);
  raised.at(batch_field::kLastOffsetDelta.offset + 1) = 1;

  EXPECT_EQ(ScanPastCorruption(stored_batch(0) + raised + stored_batch(2) + stored_batch(3),
                               {.headers_only = true})
                .offsets,
            (Offsets{0, 1, 2, 3}));
}

TEST(NextBatch, TheRecordsOfAnInvalidBatchShareTheirReads) {
  RecordBatchBuilder builder;
  for (int i = 0; i < 10'000; ++i)
    builder.add({.value = "v"});

  const ScanPastCorruption scan(with_wrong_crc(finished_batch(std::move(builder))) +
                                stored_batch(10'000));

  EXPECT_EQ(scan.offsets, Offsets{10'000});
  EXPECT_LT(scan.reads, 100);
}

TEST(NextBatch, IsNotOneWhoseBaseOffsetWasLowered) {
  EXPECT_EQ(valid_offsets_in(stored_batch(0) + stored_batch(100) + stored_batch(200) +
                             stored_batch(44) + stored_batch(400)),
            (Offsets{0, 100, 200, 400}));
  EXPECT_EQ(valid_offsets_in(stored_batch(0) + stored_batch(1) + stored_batch(1) + stored_batch(3)),
            (Offsets{0, 1, 3}));
}

enum class BatchFault : std::uint8_t {
  kCrc,
  kMagic,
  kZeroHeader,
  kRecordLength,
  kRaisedOffset,
  kLoweredLength,
  kHugeLength,
  kLengthOfThree,
};

void apply_fault(BatchFault fault, std::string& batch) {
  switch (fault) {
    case BatchFault::kCrc:
      batch = with_wrong_crc(batch);
      break;
    case BatchFault::kMagic:
      batch = with_wrong_magic(batch);
      break;
    case BatchFault::kZeroHeader:
      batch.replace(0, kBatchHeaderBytes, kBatchHeaderBytes, '\0');
      break;
    case BatchFault::kRecordLength:
      batch.at(kBatchHeaderBytes) ^= '\x80';
      break;
    case BatchFault::kRaisedOffset:
      batch.at(5) = static_cast<char>(batch.at(7) + 1);  // further in a later batch
      break;
    case BatchFault::kLoweredLength:
      batch = with_length(batch, batch.size() - 3);
      break;
    case BatchFault::kHugeLength:
      batch = with_length(batch, 1 << 30);
      break;
    case BatchFault::kLengthOfThree:
      batch = with_length(batch, 3 * batch.size());
      break;
  }
}

/// Applies every pair of faults, the first to batch 1, and the second to that or a later batch.
void expect_no_intact_batch_is_hidden(const std::string& value, Codec codec) {
  constexpr int kFaults = static_cast<int>(BatchFault::kLengthOfThree) + 1;
  constexpr std::size_t kBatches = 7;
  std::vector<std::string> clean;
  for (std::size_t i = 0; i < kBatches; ++i)
    clean.push_back(stored_batch(static_cast<Offset>(i), value, codec));
  for (int pair = 0; pair < kFaults * kFaults; ++pair) {
    for (std::size_t second = 1; second < kBatches; ++second) {
      std::vector<std::string> batches = clean;
      apply_fault(static_cast<BatchFault>(pair / kFaults), batches[1]);
      apply_fault(static_cast<BatchFault>(pair % kFaults), batches[second]);
      const Offsets found =
          valid_offsets_in(std::ranges::fold_left(batches, std::string(), std::plus()));
      for (std::size_t i = 0; i < kBatches; ++i) {
        if (i == 1 || i == second) continue;
        EXPECT_TRUE(std::ranges::contains(found, static_cast<Offset>(i)))
            << "batch " << i << " after fault " << pair / kFaults << " in batch 1 and fault "
            << pair % kFaults << " in batch " << second;
      }
    }
  }
}

TEST(NextBatch, NoTwoFaultsHideAnIntactBatch) {
  expect_no_intact_batch_is_hidden("v", Codec::kNone);
}

TEST(NextBatch, NoTwoFaultsHideAnIntactCompressedBatch) {
  expect_no_intact_batch_is_hidden(std::string(1000, 'v'), Codec::kGzip);
}

TEST(NextBatch, NoTwoFaultsHideAnIntactBatchIfValuesHaveBatches) {
  expect_no_intact_batch_is_hidden(stored_batch(77), Codec::kNone);
}

TEST(NextBatch, BytesReadGrowLinearlyWithTheCorruptBatches) {
  for (const int batches : {100, 400}) {
    std::string bytes;
    for (int i = 0; i < batches; ++i) {
      const std::string batch = stored_batch(i, std::string(20'000, 'v'));
      bytes += i % 4 == 1 ? with_wrong_crc(batch) : batch;
    }
    const ScanPastCorruption scan(bytes);

    EXPECT_EQ(std::ssize(scan.offsets), batches * 3 / 4);
    EXPECT_LT(scan.bytes_read, 3 * std::ssize(bytes)) << batches;
  }
}

TEST(NextBatch, AHeaderWithAHugeLengthDoesNotCostTheRestOfTheSegment) {
  constexpr int kBatches = 60;
  std::string bytes;
  for (int i = 0; i < kBatches; ++i) {
    const std::string batch = stored_batch(i, std::string(500'000, 'v'));
    bytes += i % 2 == 0 ? std::string(kBatchHeaderBytes, 'x') : batch;
  }
  const ScanPastCorruption scan(bytes);

  EXPECT_EQ(std::ssize(scan.offsets), kBatches / 2);
  EXPECT_LT(scan.bytes_read, 8 * std::ssize(bytes));
}

}  // namespace
}  // namespace oncelog::testing
