// The fast path of `verify` must never accept records that a reader rejects.
#include "storage/format/record_skim.h"

#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/record_batch.h"

namespace oncelog {
namespace {

bool decodes_in_order(const RecordBatchView& batch) {
  const auto decoded = read_records(batch);
  if (!decoded.ok()) return false;
  Offset previous = -1;
  for (const RecordView& record : decoded->records) {
    if (record.offset <= previous) return false;
    previous = record.offset;
  }
  return previous <= batch.header().last_offset();
}

TEST(RecordSkim, AcceptsNoChangedByteThatTheReaderRejects) {
  RecordBatchBuilder builder;
  builder.add({.timestamp_ms = 1'700'000'000'000, .key = "k", .value = std::string(64, '\2')});
  builder.add({.timestamp_ms = 0, .headers = {{"a", "b"}, {"", std::nullopt}}});
  builder.add_at(200, {.timestamp_ms = 5, .key = ""});
  const Buffer intact = std::move(builder).finish();
  const RecordBatchView original = RecordBatchView::parse(intact.bytes()).value();
  ASSERT_TRUE(skim_records(original.payload(), original.header()));

  // Starts in the record count, which is the header's last field.
  for (std::size_t at = kBatchHeaderBytes - 4; at < intact.size(); ++at) {
    std::vector<std::byte> bytes(intact.bytes().begin(), intact.bytes().end());
    for (int value = 0; value < 256; ++value) {
      bytes.at(at) = static_cast<std::byte>(value);
      const RecordBatchView batch = RecordBatchView::parse(bytes).value();
      ASSERT_TRUE(!skim_records(batch.payload(), batch.header()) || decodes_in_order(batch))
          << "byte " << at << " = " << value;
    }
  }
}

}  // namespace
}  // namespace oncelog
