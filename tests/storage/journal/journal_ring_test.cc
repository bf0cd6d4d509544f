// Where frames go.
#include "storage/journal/journal_ring.h"

#include <gtest/gtest.h>

namespace oncelog {
namespace {

constexpr std::int64_t kBlock = kJournalBlockBytes;
constexpr std::int64_t kBegin = kJournalDataBegin;

TEST(JournalRing, PutsFramesOneBehindTheOther) {
  JournalRing ring(kBegin + 10 * kBlock);

  ASSERT_EQ(ring.place(2 * kBlock, 0), kBegin);
  ring.take(kBegin, 2 * kBlock);

  EXPECT_EQ(ring.place(kBlock, 0), kBegin + 2 * kBlock);
  EXPECT_EQ(ring.used_bytes(), 2 * kBlock);
}

TEST(JournalRing, GivesNothingThatTheHeaderStillBeginsWith) {
  JournalRing ring(kBegin + 4 * kBlock);
  ring.take(kBegin, 4 * kBlock);

  EXPECT_FALSE(ring.place(kBlock, 0));
  ring.free_up_to(kBegin + kBlock);
  EXPECT_FALSE(ring.place(kBlock, 0));  // a full ring would look like an empty one
  ring.free_up_to(kBegin + 2 * kBlock);

  EXPECT_EQ(ring.place(kBlock, 0), kBegin);
}

TEST(JournalRing, GoesBackToTheBeginningWhenAFrameDoesNotFitBeforeTheEnd) {
  JournalRing ring(kBegin + 10 * kBlock);
  ring.take(kBegin, 8 * kBlock);
  ring.free_up_to(kBegin + 6 * kBlock);

  ASSERT_EQ(ring.place(3 * kBlock, 0), kBegin);
  ring.take(kBegin, 3 * kBlock);

  EXPECT_EQ(ring.place(2 * kBlock, 0), kBegin + 3 * kBlock);
  EXPECT_FALSE(ring.place(3 * kBlock, 0));
  EXPECT_EQ(ring.used_bytes(), 7 * kBlock);
}

TEST(JournalRing, LeavesTheReserveFree) {
  JournalRing ring(kBegin + 4 * kBlock);

  EXPECT_FALSE(ring.place(3 * kBlock, 2 * kBlock));
  EXPECT_TRUE(ring.place(2 * kBlock, 2 * kBlock));
}

TEST(JournalRing, GrowsAtItsEnd) {
  JournalRing ring(kBegin + 2 * kBlock);
  ring.take(kBegin, 2 * kBlock);
  ASSERT_FALSE(ring.place(kBlock, 0));

  ring.grow(kBegin + 4 * kBlock);

  EXPECT_EQ(ring.place(kBlock, 0), kBegin + 2 * kBlock);
}

}  // namespace
}  // namespace oncelog
