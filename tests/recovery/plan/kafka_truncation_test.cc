// Telling a truncation by Kafka from a lost segment, by the snapshots that the sidecar omits.
#include <gtest/gtest.h>

#include "index/producer_snapshot.h"
#include "tests/recovery/log_image.h"
#include "tests/support/assert_ok.h"

namespace oncelog::test {
namespace {

/// Segments with the offsets 0 to 1 and 2 to 3, and a sidecar that covers both and lists no
/// snapshot.
class KafkaTruncation : public ::testing::Test {
 protected:
  KafkaTruncation() {
    image_.add();
    second_ = image_.add();
    image_.roll();
    image_.add();
    image_.add();
    Sidecar sidecar = image_.sidecar(kWindow);
    sidecar.snapshots.clear();
    image_.file(std::string(kSidecarFile)) = encode_sidecar(sidecar);
  }

  void add_snapshot(Offset offset) {
    image_.file(file_name(FileKind::kSnapshot, offset)) =
        encode_producer_snapshot(ProducerState(ProducerStateOptions{}));
  }
  void truncate_to_second_batch() {
    image_.remove(2);
    image_.log(0).resize(static_cast<std::size_t>(second_.position));
  }
  Result<LoadedLog> recover() const { return recover_on(image_, {}); }

  LogImage image_;
  Placed second_;
};

TEST_F(KafkaTruncation, IsRecognisedByASnapshotAtTheNewEndInAnEarlierSegment) {
  truncate_to_second_batch();
  add_snapshot(1);

  const Result<LoadedLog> log = recover();

  ASSERT_OK(log);
  EXPECT_EQ(log->log_end, 1);
}

TEST_F(KafkaTruncation, IsNotAssumedWithoutASnapshot) {
  truncate_to_second_batch();

  EXPECT_ERROR(ErrorCode::kDamaged, recover());
}

TEST_F(KafkaTruncation, IsNotAssumedFromASnapshotAtOffsetZero) {
  image_.remove(2);
  add_snapshot(0);

  EXPECT_ERROR(ErrorCode::kDamaged, recover());
}

TEST_F(KafkaTruncation, IsNotAssumedFromTheRollSnapshotOfALostSegment) {
  image_.remove(2);
  add_snapshot(2);

  EXPECT_ERROR(ErrorCode::kDamaged, recover());
}

TEST_F(KafkaTruncation, IsNotAssumedFromTheRollSnapshotOfAnEmptiedSegment) {
  image_.log(2).clear();
  add_snapshot(2);

  EXPECT_ERROR(ErrorCode::kDamaged, recover());
}

TEST_F(KafkaTruncation, IsNotAssumedFromASnapshotAfterTheLostSegment) {
  image_.add();  // an unlisted segment that starts at the checkpoint would suggest another writer
  image_.roll();
  image_.add();
  image_.remove(2);
  add_snapshot(6);

  EXPECT_ERROR(ErrorCode::kDamaged, recover());
}

}  // namespace
}  // namespace oncelog::test
