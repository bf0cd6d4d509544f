// Two copies of a node with one bucket: which of them may change it, and when.
#include "oncelog/bucket_ownership.h"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/state_file.h"

#include "tests/txn/remote/tiered_node.h"
#include "txn/log/remote/bucket.h"

namespace oncelog::testing {
namespace {

/// One to read the heartbeat, and five seconds.
constexpr int kBeatsOfWatch = 6;

class BeatingNode {
 public:
  BeatingNode(const std::shared_ptr<SimBucket>& bucket, std::shared_ptr<SimDisk> disk,
              std::string name)
      : machine(std::move(disk)), name_(std::move(name)) {
    machine.options().remote = {.store = bucket, .upload_wait_ms_max = -1};
    machine.options().reserve_bytes = 0;
    start();
  }

  /// Kills the running process. Without ownership, a store writes the heartbeat as 0.1.5 does.
  void start(bool needs_ownership = true) {
    ASSERT_OK(machine.start({"/a", "/b"}));
    if (needs_ownership) require_bucket_ownership(machine.store());
    log = machine.store().open_log(kTieredLog.name, tiered_options()).value();
  }
  void stop() { ASSERT_OK(machine.store().close()); }
  void wait(std::int64_t seconds) { machine.io().clock().sleep_ns(seconds * 1'000'000'000); }
  BucketOwnership beat() {
    wait(1);
    bool is_done = false;
    machine.store().renew_remote_heartbeat({name_, 1000}, [&](const Status&) { is_done = true; });
    while (!is_done)
      machine.store().poll(1'000'000);
    machine.run_until_idle();
    return bucket_ownership(machine.store());
  }
  /// -1 if it does not become the owner.
  int beats_until_owner() {
    for (int count = 1; count <= 40; ++count) {
      if (beat() == BucketOwnership::kOwner) return count;
    }
    return -1;
  }
  Status upload() const {
    EXPECT_OK(log->append(batch_of(name_)));
    EXPECT_OK(log->roll());
    return log->sync_remote();
  }

  SimMachine machine;
  std::shared_ptr<Log> log;

 private:
  std::string name_;
};

class BucketOwner : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(source_.beats_until_owner(), 1);
    ASSERT_OK(source_.upload());
  }
  BeatingNode make_clone() { return {bucket_, source_.machine.disk().clone(), "clone"}; }
  void expect_barred(BeatingNode& clone) {
    for (int i = 0; i < 3; ++i) {
      EXPECT_NE(clone.beat(), BucketOwnership::kOwner);
      EXPECT_EQ(source_.beat(), BucketOwnership::kOwner);
    }
    EXPECT_EQ(bucket_ownership(clone.machine.store()), BucketOwnership::kBarred);
  }
  void fail(BucketRequest::Kind kind, BucketFault fault = BucketFault::kOutage) {
    fail_requests(*bucket_, kind, "heartbeat", fault);
  }
  void forbid_changes() {
    bucket_->on_request([](const BucketRequest& request) {
      EXPECT_NE(request.kind, BucketRequest::Kind::kPut) << request.key;
      EXPECT_NE(request.kind, BucketRequest::Kind::kRemove) << request.key;
      return BucketFault::kNone;
    });
  }

  const std::shared_ptr<SimBucket> bucket_ = std::make_shared<SimBucket>();
  BeatingNode source_{bucket_, std::make_shared<SimDisk>(), "source"};
};

TEST_F(BucketOwner, DoesNotWatchAfterCleanStopsEvenWithAnOutageBetweenThem) {
  source_.stop();
  fail(BucketRequest::Kind::kGet);
  source_.start();
  EXPECT_EQ(source_.beat(), BucketOwnership::kStarting);
  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, source_.upload());
  source_.stop();
  bucket_->on_request(nullptr);
  source_.start();
  EXPECT_EQ(source_.beats_until_owner(), 1);
}

TEST_F(BucketOwner, WatchesAfterACrashWithoutAnErrorAndThenUploads) {
  source_.start();
  EXPECT_ERROR(ErrorCode::kBusy, source_.upload());
  EXPECT_EQ(source_.beats_until_owner(), kBeatsOfWatch);
  source_.beat();
  EXPECT_EQ(count_objects(*bucket_, ".log"), 2U);
  EXPECT_EQ(source_.machine.store().metrics().remote.errors, 0U);
}

TEST_F(BucketOwner, WatchesAgainAfterACleanStopDuringTheWatch) {
  source_.start();
  source_.beat();
  source_.stop();
  source_.start();
  EXPECT_EQ(source_.beats_until_owner(), kBeatsOfWatch);
}

TEST_F(BucketOwner, WatchesIfOneCopyOfItsTokenIsCorrupt) {
  source_.stop();
  std::vector<std::byte> bytes = source_.machine.disk().read_file("/b/oncelog.run").value();
  bytes.at(bytes.size() - 2) ^= std::byte{1};
  ASSERT_OK(source_.machine.disk().write_file("/b/oncelog.run", bytes));
  source_.start();
  EXPECT_EQ(source_.beats_until_owner(), kBeatsOfWatch);
}

TEST_F(BucketOwner, WatchesAfterARunWithoutAToken) {
  source_.stop();
  source_.start(false);
  source_.beat();
  source_.stop();
  source_.start();
  EXPECT_EQ(source_.beats_until_owner(), kBeatsOfWatch);
}

TEST_F(BucketOwner, KeepsTheFirstLineOfTheHeartbeatAsEarlierReleasesReadIt) {
  const std::vector<std::byte> bytes = bucket_->read("oncelog.heartbeat").value();
  const StateText run = StateFile{"oncelog.run"}.load(source_.machine.io().files(), "/a").value();
  EXPECT_EQ(std::string(reinterpret_cast<const char*>(bytes.data()), bytes.size()),
            StateFile().encode("1 1000 source\n" + run.lines.substr(sizeof("running"))));
}

TEST_F(BucketOwner, IsNotBarredByALateWriteOfItsKilledRun) {
  fail(BucketRequest::Kind::kPut, BucketFault::kLateWrite);
  source_.beat();
  bucket_->on_request(nullptr);
  source_.start();
  source_.beat();
  bucket_->deliver_late_writes();
  EXPECT_EQ(source_.beats_until_owner(), kBeatsOfWatch);
}

TEST_F(BucketOwner, ReplacesACorruptHeartbeatAfterTheLongestWatch) {
  bucket_->write("oncelog.heartbeat", std::vector<std::byte>(9));
  EXPECT_EQ(source_.beats_until_owner(), 33);
}

TEST_F(BucketOwner, KeepsItsLeaseWhileItCanOnlyReadTheHeartbeat) {
  fail(BucketRequest::Kind::kPut);
  for (int i = 0; i < 2 * kBeatsOfWatch; ++i)
    source_.beat();
  EXPECT_OK(source_.upload());
}

TEST_F(BucketOwner, UploadsFromAFullDisk) {
  source_.stop();
  source_.start();
  EXPECT_ERROR(ErrorCode::kBusy, source_.upload());
  source_.machine.disk().set_capacity(source_.machine.disk().used_bytes());
  EXPECT_EQ(source_.beats_until_owner(), 1);
  source_.beat();
  EXPECT_EQ(count_objects(*bucket_, ".log"), 2U);
}

TEST_F(BucketOwner, ChangesNothingAfterAPauseInWhichACloneTookOver) {
  BeatingNode clone = make_clone();
  source_.wait(clone.beats_until_owner());
  forbid_changes();
  EXPECT_ERROR(ErrorCode::kBusy, source_.upload());
  EXPECT_EQ(source_.beat(), BucketOwnership::kWatching);
}

TEST_F(BucketOwner, BarsACloneFromEveryChange) {
  BeatingNode clone = make_clone();
  expect_barred(clone);
  forbid_changes();
  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, clone.upload());
  ASSERT_OK(clone.log->delete_records(-1));
  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, clone.log->sync_remote());
  const RemoteLogId id{kTieredLog.name, clone.log->topic_id()};
  ASSERT_OK(clone.machine.store().delete_log(id.name));
  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, clone.machine.store().delete_remote(id));
  EXPECT_EQ(clone.beats_until_owner(), -1);
  bucket_->on_request(nullptr);
  EXPECT_OK(source_.upload());
}

TEST_F(BucketOwner, BarsACloneOfItsStoppedDisk) {
  source_.stop();
  BeatingNode clone = make_clone();
  source_.start();
  source_.beat();
  expect_barred(clone);
}

TEST_F(BucketOwner, BarsACloneThatStartedDuringAnOutage) {
  for (const auto kind : {BucketRequest::Kind::kGet, BucketRequest::Kind::kPut}) {
    for (int beats = kBeatsOfWatch; beats < 2 * kBeatsOfWatch; ++beats) {
      BeatingNode clone = make_clone();
      fail(kind);
      for (int i = 0; i < beats; ++i) {
        clone.beat();
        source_.beat();
      }
      bucket_->on_request(nullptr);
      expect_barred(clone);
    }
  }
}

TEST_F(BucketOwner, ABarOnAFullDiskSurvivesAPowerLossAndBindsEveryProgram) {
  BeatingNode clone = make_clone();
  clone.machine.disk().set_capacity(clone.machine.disk().used_bytes());
  expect_barred(clone);
  clone.machine.lose_power();
  clone.machine.disk().set_capacity(-1);
  forbid_changes();
  clone.start(false);
  EXPECT_EQ(clone.beat(), BucketOwnership::kBarred);
  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, clone.upload());
}

TEST_F(BucketOwner, ABackupOfABarredNodeIsBarred) {
  BeatingNode clone = make_clone();
  expect_barred(clone);
  ASSERT_OK(clone.machine.store().delete_log(kTieredLog.name));  // `back_up` refuses tiered logs
  ASSERT_OK(clone.machine.store().back_up("/backup"));
  ASSERT_OK(clone.machine.start({"/backup"}));
  EXPECT_EQ(bucket_ownership(clone.machine.store()), BucketOwnership::kBarred);
}

TEST(OwnershipWait, IsRecognisedByItsCauseAndNotByItsMessage) {
  const SimBucket bucket;
  Error wait = ownership_wait_error();
  const Error lookalike = make_error(wait.code, wait.message);
  wait.message = "cannot upload: " + wait.message;

  EXPECT_EQ(request_failure(bucket, "key", wait, {}).code, ErrorCode::kBusy);
  EXPECT_EQ(request_failure(bucket, "key", lookalike, {}).code, ErrorCode::kRemoteUnavailable);
}

}  // namespace
}  // namespace oncelog::testing
