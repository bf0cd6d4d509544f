// A replica reads the bucket while its leader deletes the objects.
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/bucket_history.h"

#include "tests/txn/remote/tiered_node.h"

namespace oncelog::testing {
namespace {

LogOptions embedder_options() {
  LogOptions options = tiered_options();
  options.visibility = Visibility::kEmbedder;
  return options;
}

/// The bucket has offsets 0 to 5, in three segments. The follower has those up to 2.
struct TwoReplicas {
  /// With `is_forked`, the follower has other committed records, of the same leader epoch.
  explicit TwoReplicas(bool is_forked = false) {
    EXPECT_OK(leader.log->assign_leader_epoch(1));
    for (Sequence sequence = 0; sequence < 6; ++sequence) {
      EXPECT_OK(leader.log->append(batch_of("v", {{9, 0}, sequence})));
      if (sequence % 2 == 1) leader.roll();
    }
    TieredNode other(std::make_shared<SimBucket>(), embedder_options());
    EXPECT_OK(other.log->assign_leader_epoch(1));
    other.append_segments(2);
    follower.follow(is_forked ? other : leader, 2);
    follower.roll();
    follower.follow(is_forked ? other : leader, 3);
    EXPECT_OK(leader.log->set_high_watermark(6));
    EXPECT_OK(leader.log->sync_remote());
  }

  /// The leader deletes the records below `start` just before the `nth` request from now.
  void delete_before_request(int nth, Offset start) {
    requests_left = nth;
    bucket->on_request([this, start](const BucketRequest&) {
      if (--requests_left == 0) {
        EXPECT_OK(leader.log->delete_records(start));
        EXPECT_OK(leader.log->sync_remote());
      }
      return BucketFault::kNone;
    });
  }

  bool has_set_aside() const { return !follower.machine.paths_with("-stray").empty(); }

  std::shared_ptr<SimBucket> bucket = std::make_shared<SimBucket>();
  TieredNode leader{bucket, embedder_options()};
  TieredNode follower{bucket, embedder_options()};
  int requests_left = 0;
};

void race_with_deletion(Offset start, const std::function<void(Log&)>& call) {
  for (int nth = 1;; ++nth) {
    SCOPED_TRACE(nth);
    TwoReplicas replicas;
    replicas.delete_before_request(nth, start);

    call(*replicas.follower.log);

    EXPECT_EQ(replicas.follower.count_events(StoreEvent::Kind::kRemoteDiverged), 0U);
    EXPECT_EQ(replicas.follower.count_events(StoreEvent::Kind::kWarning), 0U);
    EXPECT_FALSE(replicas.has_set_aside());
    if (replicas.requests_left <= 0) continue;
    EXPECT_GT(nth, 2);  // the call reads more than the manifest
    break;
  }
}

TEST(ConcurrentExpiry, ALaggingFollowerReportsNoCorruption) {
  race_with_deletion(4, [](Log& log) { EXPECT_OK(log.sync_remote()); });
}

TEST(ConcurrentExpiry, AFollowerRestartsAtTheEndOfTheBucket) {
  for (const Offset start : {2, 4, 6}) {
    SCOPED_TRACE(start);
    race_with_deletion(start, [](Log& log) {
      EXPECT_OK(log.restart_from_remote(kNoLeaderEpoch));
      EXPECT_EQ(log.offsets().log_end, 6);
    });
  }
}

TEST(ConcurrentExpiry, AFollowerKeepsAForkThatItHasSeen) {
  // The first three requests read the manifest, a block table and the batch that differs.
  for (int nth = 4;; ++nth) {
    SCOPED_TRACE(nth);
    TwoReplicas replicas(true);
    replicas.delete_before_request(nth, 4);

    EXPECT_OK(replicas.follower.log->restart_from_remote(kNoLeaderEpoch));

    EXPECT_TRUE(replicas.has_set_aside());
    if (replicas.requests_left <= 0) continue;
    EXPECT_GT(nth, 4);
    break;
  }
}

TEST(ConcurrentExpiry, AFollowerKeepsAForkThatAnEarlierCallHasSeen) {
  TwoReplicas replicas(true);
  ASSERT_OK(replicas.follower.log->sync_remote());
  replicas.delete_before_request(1, 4);

  EXPECT_OK(replicas.follower.log->restart_from_remote(kNoLeaderEpoch));

  EXPECT_TRUE(replicas.has_set_aside());
}

TEST(ConcurrentExpiry, AFollowerKeepsAForkThatAroseAfterItHadAgreed) {
  const auto bucket = std::make_shared<SimBucket>();
  TieredNode leader(bucket, embedder_options());
  TieredNode follower(bucket, embedder_options());
  TieredNode other(std::make_shared<SimBucket>(), embedder_options());
  ASSERT_OK(other.log->assign_leader_epoch(1));
  other.append_segments(1);
  follower.follow(other, 2);
  ASSERT_OK(follower.log->sync_remote());
  ASSERT_OK(leader.log->assign_leader_epoch(2));
  leader.append_segments(3);
  ASSERT_OK(leader.log->set_high_watermark(6));
  ASSERT_OK(leader.log->sync_remote());
  ASSERT_OK(follower.log->sync_remote());
  ASSERT_EQ(bucket_history(follower.machine.store(), kTieredLog.name), BucketHistory::kChanged);
  ASSERT_OK(leader.log->delete_records(4));
  ASSERT_OK(leader.log->sync_remote());

  EXPECT_OK(follower.log->restart_from_remote(kNoLeaderEpoch));

  EXPECT_NE(follower.machine.paths_with("-stray/00000000000000000000.log"), Values{});
}

TEST(ConcurrentExpiry, AFollowerKeepsTheRecordsOfALostObjectAfterADeletedOne) {
  for (int nth = 1;; ++nth) {
    SCOPED_TRACE(nth);
    TwoReplicas replicas;
    replicas.leader.tier();  // or it would upload its segment again
    const std::string name = replicas.leader.log->remote_state().manifest->segments.at(1).name;
    replicas.bucket->write(kTieredPrefix + name + ".log", std::nullopt);
    replicas.delete_before_request(nth, 2);

    EXPECT_OK(replicas.follower.log->restart_from_remote(kNoLeaderEpoch));

    EXPECT_TRUE(replicas.has_set_aside());
    if (replicas.requests_left > 0) break;
  }
}

TEST(ConcurrentExpiry, AMissingObjectThatIsStillListedIsCorruption) {
  TwoReplicas replicas;
  replicas.leader.tier();  // or it would upload its segment again
  const std::string name = replicas.leader.log->remote_state().manifest->segments.front().name;
  replicas.bucket->write(kTieredPrefix + name + ".blocks", std::nullopt);
  replicas.delete_before_request(2, 1);  // a new manifest, with the same segments

  EXPECT_ERROR(ErrorCode::kRemoteCorrupt, replicas.follower.log->sync_remote());

  EXPECT_EQ(replicas.follower.count_events(StoreEvent::Kind::kRemoteDiverged), 1U);
}

}  // namespace
}  // namespace oncelog::testing
