// Distinguishing a batch that is too large to decode from a corrupt one.
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "oncelog/record_batch.h"
#include "oncelog/verify.h"

#include "tests/support/assert_ok.h"

namespace oncelog {
namespace {

TEST(DecodeLimit, IsRecognisedWithoutTheMessage) {
  const std::string value(100'000, 'x');
  for (const Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    RecordBatchBuilder builder({.codec = codec});
    builder.add({.timestamp_ms = 0, .value = value});
    const Buffer bytes = std::move(builder).finish();
    const Result<RecordBatchView> batch = RecordBatchView::parse(bytes.bytes());
    ASSERT_OK(batch);

    const Result<Records> records = read_records(*batch, {.batch_bytes_max = 1000});

    ASSERT_FALSE(records.ok()) << to_string(codec);
    Error error = records.error();
    error.message.clear();
    EXPECT_EQ(error.code, ErrorCode::kCorruptBatch);
    EXPECT_TRUE(exceeds_decode_limit(error)) << to_string(codec);
  }
}

TEST(DecodeLimit, IsNotInferredFromTheMessage) {
  EXPECT_FALSE(
      exceeds_decode_limit(make_error(ErrorCode::kCorruptBatch, "decompressed size exceeds 1")));
}

}  // namespace
}  // namespace oncelog
