// Rare combinations of events in which a tiered log must not lose any of its history.
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/remote/tiered_node.h"

namespace oncelog::testing {
namespace {

class RemoteHistory : public ::testing::Test {
 protected:
  std::shared_ptr<SimBucket> bucket_ = std::make_shared<SimBucket>();
  TieredNode node_{bucket_};
};

TEST_F(RemoteHistory, ANewReplicaDoesNotReplaceALostManifest) {
  node_.append_segments(1);
  node_.tier();
  bucket_->write(kManifestKey, std::nullopt);
  const Values objects = bucket_->keys();
  const TieredNode empty(bucket_);

  EXPECT_ERROR(ErrorCode::kRemoteCorrupt, empty.log->restart_from_remote(1));
  EXPECT_ERROR(ErrorCode::kRemoteCorrupt, empty.log->sync_remote());

  EXPECT_EQ(bucket_->keys(), objects);
}

}  // namespace
}  // namespace oncelog::testing
