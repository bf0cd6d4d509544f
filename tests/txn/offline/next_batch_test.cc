// After an invalid batch, a scan continues at the log's next valid batch and at no other.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/partition_files.h"

#include "storage/base/endian.h"
#include "storage/format/batch_header.h"
#include "tests/txn/offline/reader_support.h"

namespace oncelog::testing {
namespace {

std::string stored_batch(Offset offset, const std::string& value = "v") {
  RecordBatchBuilder builder({.base_offset = offset});
  builder.add({.value = value});
  const Buffer batch = std::move(builder).finish();
  return {reinterpret_cast<const char*>(batch.bytes().data()), batch.size()};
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
  explicit ScanPastCorruption(const std::string& bytes) {
    SimIo io(std::make_shared<SimDisk>());
    PartitionFile file;
    file.path = "/d/t-0/00000000000000000000.log";
    file.base_offset = 0;
    EXPECT_OK(io.disk().write_file(file.path, std::as_bytes(std::span(bytes))));
    io.on_operation([this](const SimOperation& operation) {
      if (operation.kind == SimOperationKind::kRead) bytes_read += operation.bytes;
    });
    BatchScanner scanner = BatchScanner::open(io.files(), file).value();
    for (;;) {
      if (const auto batch = scanner.next().value()) {
        offsets.push_back(batch->header.base_offset);
      } else if (!scanner.invalid() || !scanner.skip_invalid().ok()) {
        return;
      }
    }
  }

  Offsets offsets;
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

// Without the outer batch's header, nothing shows that the batch in its value is not the log's.
TEST(NextBatch, IsFoundAfterABatchFromAValueWithAHigherOffset) {
  std::string headless = stored_batch(1, std::string(100, 'v') + stored_batch(900'000) + "end");
  headless.replace(0, kBatchHeaderBytes, kBatchHeaderBytes, '\0');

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
