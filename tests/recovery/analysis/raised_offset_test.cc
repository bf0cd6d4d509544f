// A corrupt base offset is distinguished from an offset gap and from a torn write.
#include <cstddef>
#include <cstdint>
#include <string>

#include <gtest/gtest.h>

#include "storage/base/endian.h"
#include "tests/recovery/log_image.h"

namespace oncelog::test {
namespace {

/// Has the offsets 0 to 5. Returns the batch whose base offset 3 was replaced.
Placed add_with_raised_offset(LogImage& image, Offset raised) {
  image.add({.records = 3});
  const Placed moved = image.add();
  image.add();
  image.add();
  store_be<Offset>(image.log(0), static_cast<std::size_t>(moved.position), raised);
  return moved;
}

TEST(RaisedBaseOffset, IsCorruptionWhereverTheDurableFloorIs) {
  for (const Offset raised : {4, 5, 6, 259, 1 << 20}) {
    for (const Offset floor : {0, 3, 4, 6}) {
      SCOPED_TRACE(std::to_string(raised) + " with floor " + std::to_string(floor));
      LogImage image;
      const Placed moved = add_with_raised_offset(image, raised);

      const auto log = recover_on(image, root_at(floor, floor == 6));

      ASSERT_FALSE(log.ok());
      EXPECT_EQ(log.error().code, ErrorCode::kDamaged);
      EXPECT_EQ(log.error().position, moved.position);
      EXPECT_EQ(log.error().offset, 3);
    }
  }
}

TEST(RaisedBaseOffset, IsCorruptionInTheFirstBatchAfterTheSidecar) {
  LogImage image;
  image.add({.records = 3});
  image.checkpoint(kWindow, 3);
  const Placed moved = image.add();
  image.add();
  store_be<Offset>(image.log(0), static_cast<std::size_t>(moved.position), 259);

  const auto log = recover_on(image, root_at(3));

  ASSERT_FALSE(log.ok());
  EXPECT_EQ(log.error().position, moved.position);
}

TEST(RaisedBaseOffset, IsCorruptionInASegmentThatTheSidecarListsAsEmpty) {
  LogImage image;
  image.checkpoint(kWindow);
  const Placed moved = add_with_raised_offset(image, 259);

  const auto log = recover_on(image, root_at(0));

  ASSERT_FALSE(log.ok());
  EXPECT_EQ(log.error().position, moved.position);
}

TEST(RaisedBaseOffset, IsCorruptionAtASectorBoundaryIfNoTornWriteExplainsIt) {
  for (std::size_t value_bytes = 300; value_bytes < 400; ++value_bytes) {
    for (const bool clean : {false, true}) {
      LogImage image;
      image.add();
      const Placed moved = image.add({.value_bytes = value_bytes});
      image.add();
      store_be<Offset>(image.log(0), static_cast<std::size_t>(moved.position), 257);

      EXPECT_FALSE(recover_on(image, root_at(3, clean)).ok()) << moved.end << ' ' << clean;
    }
  }
}

TEST(RaisedBaseOffset, ALoweredOneAfterAGapIsNotServedEither) {
  LogImage image;
  image.add();
  image.skip_to(10);
  image.add();
  const Placed lowered = image.add();
  image.add();
  store_be<Offset>(image.log(0), static_cast<std::size_t>(lowered.position), 2);

  const auto log = recover_on(image, root_at(13, true), on_damage(OnDamage::kReadOnly));

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  ASSERT_EQ(log->report.damage.size(), 1U);
  EXPECT_EQ(log->report.damage[0].first_offset, 1);
  EXPECT_EQ(log->report.damage[0].last_offset, 11);
}

TEST(RaisedBaseOffset, IsRemovedByATruncationAtTheCorruption) {
  LogImage image;
  add_with_raised_offset(image, 259);

  const auto log = recover_on(image, root_at(6, true), on_damage(OnDamage::kCut));

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  EXPECT_EQ(log->log_end, 3);
}

TEST(RaisedBaseOffset, CostsAReadOnlyLogOnlyItsBatchAndTheNext) {
  LogImage image;
  add_with_raised_offset(image, 259);

  const auto log = recover_on(image, root_at(6, true), on_damage(OnDamage::kReadOnly));

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  EXPECT_EQ(log->log_end, 6);
  ASSERT_EQ(log->report.damage.size(), 1U);
  EXPECT_EQ(log->report.damage[0].first_offset, 3);
  EXPECT_EQ(log->report.damage[0].last_offset, 4);
}

TEST(RaisedBaseOffset, IsNotConfusedWithATornWriteAfterAGap) {
  constexpr std::int64_t kSector = 512;
  int torn_fields = 0;
  for (std::size_t value_bytes = 300; value_bytes < 400; ++value_bytes) {
    LogImage image;
    image.add();
    image.skip_to(0x10109);
    image.add({.value_bytes = value_bytes});
    const Placed torn = image.add();
    if (torn.position >= kSector || torn.position + 8 < kSector) continue;
    const auto before = image.log(0);
    zero(image.log(0), torn.position, kSector);
    if (image.log(0) == before) continue;
    ++torn_fields;

    const auto log = recover_on(image, root_at(torn.first_offset));

    ASSERT_TRUE(log.ok()) << to_string(log.error());
    EXPECT_EQ(log->report.verdict, Verdict::kTornTail);
    EXPECT_EQ(log->log_end, torn.first_offset);
  }
  EXPECT_EQ(torn_fields, 3);
}

}  // namespace
}  // namespace oncelog::test
