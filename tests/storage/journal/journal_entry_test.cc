// Journal entries whose frame has a valid checksum, but which no writer produces.
#include <cstddef>
#include <span>
#include <vector>

#include <gtest/gtest.h>

#include "storage/journal/journal_format.h"

namespace oncelog {
namespace {

Status decode_with_topic_bytes(std::size_t topic_bytes) {
  std::vector<std::byte> frame(kJournalBlockBytes);
  const std::span<std::byte> entry = std::span(frame).subspan(kJournalFrameHeaderBytes);
  JournalEntry fields;
  fields.topic = "t";
  encode_journal_entry(fields, 0, entry);
  entry[1] = static_cast<std::byte>(topic_bytes);
  seal_journal_frame(frame, 1, 1, 1);
  return JournalEntryCursor(frame).next().status();
}

TEST(JournalEntryLimits, ATopicThatCannotBeEncodedAgainIsCorruption) {
  EXPECT_TRUE(decode_with_topic_bytes(kJournalTopicBytesMax).ok());

  const Status longer = decode_with_topic_bytes(kJournalTopicBytesMax + 1);
  ASSERT_FALSE(longer.ok());
  EXPECT_EQ(longer.error().code, ErrorCode::kDamaged);
}

}  // namespace
}  // namespace oncelog
