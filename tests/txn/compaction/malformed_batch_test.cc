// Compaction of a log that holds a malformed batch with a valid CRC.
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "storage/format/batch_header.h"
#include "storage/format/record.h"
#include "tests/support/assert_ok.h"
#include "tests/txn/compaction/compaction_support.h"

namespace oncelog::testing {
namespace {

/// A batch of the offsets 1 and 2 with the keys "a" and "b". It is compressed, because a replica
/// append checks only uncompressed records.
Buffer make_malformed(std::int32_t delta_a, std::int32_t delta_b, std::size_t trailing_bytes) {
  std::vector<std::byte> records;
  const auto add = [&](std::string_view key, std::int32_t delta) {
    const std::span<const std::byte> bytes = std::as_bytes(std::span(key));
    append_record(records, {.offset_delta = delta, .key = bytes, .value = bytes}, {});
  };
  add("a", delta_a);
  add("b", delta_b);
  records.resize(records.size() + trailing_bytes);
  const Buffer valid = numbered(make_keyed({{"a", "a"}, {"b", "b"}}), 1);
  return assemble_batch(decode_header(valid.bytes()).value(), records, Codec::kZstd);
}

/// Compacts the batch between an older record of "a" and a newer one of "b". Both must remain.
void expect_no_record_is_removed(Buffer malformed) {
  SimStore store;
  const std::shared_ptr<Log> log = store.open_log(compacted_options());
  put(*log, "a", "older");
  must_append(*log, std::move(malformed), as_replica());
  put(*log, "b", "newer");
  put(*log, "c", "last");
  ASSERT_OK(log->roll());

  const CompactionResult result = must_compact(*log);

  Offsets bases;
  for (const BatchHeader& header : headers_of(*log))
    bases.push_back(header.base_offset);
  EXPECT_EQ(bases, (Offsets{0, 1, 3, 4}));
  EXPECT_EQ(result.skipped.size(), 1U);
}

TEST(MalformedBatch, WithAnOffsetPastItsEndRemovesNoRecord) {
  expect_no_record_is_removed(make_malformed(0, 50, 0));
}

TEST(MalformedBatch, WithOffsetsOutOfOrderRemovesNoRecord) {
  expect_no_record_is_removed(make_malformed(1, 0, 0));
}

TEST(MalformedBatch, WithTrailingBytesRemovesNoRecord) {
  expect_no_record_is_removed(make_malformed(0, 1, 3));
}

}  // namespace
}  // namespace oncelog::testing
