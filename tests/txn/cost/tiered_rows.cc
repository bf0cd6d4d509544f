// The costs of tiered storage, with the requests to the bucket.
#include <gtest/gtest.h>

#include "oncelog/bucket_history.h"
#include "oncelog/bucket_ownership.h"
#include "oncelog/sim_bucket.h"

#include "storage/segment/file_names.h"
#include "tests/txn/cost/cost_row.h"
#include "txn/log/remote/manifest.h"

namespace oncelog::testing {
namespace {

LogOptions tiered_options() {
  return {.visibility = Visibility::kEmbedder,
          .remote_storage_enable = true,
          .local_retention_bytes = 0,
          .remote_delete_on_disable = true};
}

void lead_tiered(CostWorld& w) {
  ASSERT_OK(w.log().set_options(tiered_options()));
  ASSERT_OK(w.log().assign_leader_epoch(1));
  ASSERT_OK(w.log().set_high_watermark(w.end()));
  w.restart_count();
}

/// Leaves only the active segment on the disk.
void move_to_bucket(CostWorld& w) {
  lead_tiered(w);
  ASSERT_OK(w.log().sync_remote());
  EXPECT_GT(w.log().apply_retention().value(), 0U);
  w.restart_count();
}

void renew_and_wait(CostWorld& w) {
  std::optional<Status> renewed;
  w.store().renew_remote_heartbeat({}, [&](const Status& status) { renewed = status; });
  while (!renewed)
    w.store().poll(1'000'000);
  ASSERT_OK(*renewed);
}

constexpr std::array kTieredCalls{
    CostRow{"EnableTiering",
            {2, 2, 2, 2},
            {2, 2, 2, 2},
            {6, 6, 6, 6},
            [](CostWorld& w) { ASSERT_OK(w.log().set_options(tiered_options())); }},
    CostRow{"UploadAllSegments",
            {2100, 19000, 28000, 2100},
            {4, 4, 21, 4},
            {12, 12, 16, 12},
            [](CostWorld& w) {
              lead_tiered(w);
              ASSERT_OK(w.log().sync_remote());
            },
            {22, 22, 140, 22}},
    CostRow{"UploadOneSegment",
            {700, 6300, 700, 700},
            {3, 3, 8, 3},
            {2, 2, 2, 2},
            [](CostWorld& w) {
              move_to_bucket(w);
              ASSERT_OK(w.log().roll());
              w.restart_count();
              ASSERT_OK(w.log().sync_remote());
            },
            {8, 8, 8, 8}},
    CostRow{"SyncRemoteWithoutChange",
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              move_to_bucket(w);
              ASSERT_OK(w.log().sync_remote());
            },
            {1, 1, 1, 1}},
    CostRow{"ApplyLocalRetention",
            {0, 0, 0, 0},
            {1, 1, 1, 1},
            {5, 5, 5, 5},
            [](CostWorld& w) {
              lead_tiered(w);
              ASSERT_OK(w.log().sync_remote());
              w.restart_count();
              EXPECT_GT(w.log().apply_retention().value(), 0U);
            }},
    CostRow{"ConfirmAndApplyLocalRetention",
            {0, 0, 0, 0},
            {1, 1, 1, 1},
            {5, 5, 5, 5},
            [](CostWorld& w) {
              lead_tiered(w);
              ASSERT_OK(w.log().configure({{"local.retention.bytes", "-2"}}));
              ASSERT_OK(w.log().sync_remote());
              ASSERT_OK(w.log().set_options(tiered_options()));
              w.restart_count();
              EXPECT_GT(w.log().apply_retention().value(), 0U);
            },
            {2, 2, 2, 2}},
    CostRow{"LoadAndFetchRemote",
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              move_to_bucket(w);
              FetchBuffer buffer;
              ASSERT_OK(w.log().load_remote(w.end() / 2));
              ASSERT_OK(w.log().fetch(
                  {.offset = w.end() / 2, .isolation = Isolation::kReadCommitted}, buffer));
            },
            {2, 2, 2, 2}},
    CostRow{"OffsetForRemoteTimestamp",
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              move_to_bucket(w);
              ASSERT_OK(w.log().offset_for_timestamp(SimClock::kStartMs + w.end() / 2 + 1,
                                                     Isolation::kLogEnd));
            },
            {2, 2, 2, 2}},
    CostRow{"DeleteRemoteRecords",
            {0, 0, 0, 0},
            {4, 4, 10, 4},
            {4, 4, 4, 4},
            [](CostWorld& w) {
              move_to_bucket(w);
              ASSERT_OK(w.log().delete_records(w.end() / 2));
              ASSERT_OK(w.log().sync_remote());
            },
            {10, 10, 64, 10}},
    CostRow{"OpenTieredLog",
            {5, 6, 10, 5},
            {1, 1, 1, 1},
            {4, 4, 6, 4},
            [](CostWorld& w) {
              move_to_bucket(w);
              ASSERT_OK(w.log().close());
              w.restart_count();
              ASSERT_OK(w.store().open_log({"t", 0}));
            },
            {1, 1, 1, 1}},
    CostRow{"RestartFromRemote",
            {1, 1, 1, 1},
            {3, 3, 9, 3},
            {17, 17, 17, 17},
            [](CostWorld& w) {
              move_to_bucket(w);
              const NewLog replica{w.log().name(), tiered_options(), w.log().topic_id()};
              ASSERT_OK(w.store().delete_log(replica.name));
              const auto log = w.store().create_logs({replica}).front().log.value();
              w.restart_count();
              ASSERT_OK(log->restart_from_remote(2));
            },
            {10, 10, 20, 10}},
    CostRow{"RestartALaggingFollower",
            {1, 1, 1, 1},
            {3, 3, 9, 6},
            {17, 17, 17, 17},
            [](CostWorld& w) {
              lead_tiered(w);
              ASSERT_OK(w.log().sync_remote());
              const Offset uploaded_end = w.log().offsets().remote_end;
              ASSERT_OK(w.log().resign_leadership());
              ASSERT_OK(w.log().truncate(uploaded_end / 2));
              w.restart_count();
              ASSERT_OK(w.log().restart_from_remote());
              EXPECT_EQ(w.log().offsets().local_start, uploaded_end);
            },
            {9, 9, 19, 9}},
    CostRow{"SetRecordsAside",
            {700, 6300, 700, 700},
            {700, 6300, 700, 700},
            {11, 11, 11, 11},
            [](CostWorld& w) {
              lead_tiered(w);
              ASSERT_OK(w.log().sync_remote());
              RemoteManifest purged = *w.log().remote_state().manifest;
              reset_manifest(purged, w.end());
              std::static_pointer_cast<SimBucket>(w.machine().options().remote.store)
                  ->write("t-0/" + w.log().topic_id() + "/manifest", encode_manifest(purged));
              w.restart_count();
              ASSERT_OK(w.log().restart_from_remote(1));
            },
            {1, 1, 1, 1}},
    CostRow{"CompareAndAdoptBucketHistory",
            {2900, 26000, 29000, 2900},
            {0, 0, 0, 0},
            {1, 1, 1, 1},
            [](CostWorld& w) {
              lead_tiered(w);
              ASSERT_OK(w.log().sync_remote());
              ASSERT_OK(w.log().close());
              const std::string directory = w.log().directory();
              ASSERT_OK(w.machine().disk().remove_file(directory + "/oncelog.manifest"));
              FileSystem& files = w.machine().io().files();
              w.restart_count();
              ASSERT_OK(
                  find_bucket_contradiction(files, directory, *w.machine().options().remote.store));
              ASSERT_OK(adopt_bucket_history(files, directory));
            },
            {1, 1, 1, 1}},
    CostRow{"UploadAMissingObjectAgain",
            {700, 6300, 700, 700},
            {3, 3, 8, 3},
            {2, 2, 2, 2},
            [](CostWorld& w) {
              lead_tiered(w);
              ASSERT_OK(w.log().sync_remote());
              const std::string key = "t-0/" + w.log().topic_id() + '/' +
                                      w.log().remote_state().manifest->segments.front().name +
                                      ".log";
              ASSERT_OK(w.machine().options().remote.store->remove(key, {}));
              w.restart_count();
              ASSERT_OK(w.log().sync_remote());
            },
            {16, 16, 16, 16}},
    CostRow{
        "OpenWithoutAnUploadedSegment",
        {1500, 14000, 20000, 1500},  // as after any damage, recovery scans the local part
        {3, 3, 9, 3},
        {10, 10, 10, 10},
        [](CostWorld& w) {
          lead_tiered(w);
          ASSERT_OK(w.log().sync_remote());
          const RemoteSegment lost = w.log().remote_state().manifest->segments.at(1);
          ASSERT_OK(w.log().close());
          ASSERT_OK(w.machine().disk().remove_file(w.log().directory() + '/' +
                                                   file_name(FileKind::kLog, lost.base_offset)));
          w.restart_count();
          EXPECT_EQ(w.store().open_log({"t", 0}).value()->offsets().local_start, lost.end_offset);
        },
        {1, 1, 1, 1}},
    CostRow{"DisableTiering",
            {2, 2, 2, 2},
            {3, 3, 3, 3},
            {5, 5, 5, 5},
            [](CostWorld& w) {
              move_to_bucket(w);
              LogOptions options = tiered_options();
              options.remote_storage_enable = false;
              ASSERT_OK(w.log().set_options(options));
              ASSERT_OK(w.log().sync_remote());
            },
            {15, 15, 123, 15}},
    // Each of the two syncs reads the last uploaded batch, to compare it with the manifest.
    CostRow{"DisableTieringWithConsent",
            {140, 140, 140, 140},
            {6, 6, 12, 6},
            {11, 11, 11, 11},
            [](CostWorld& w) {
              lead_tiered(w);
              ASSERT_OK(w.log().sync_remote());
              w.restart_count();
              w.log().set_tiering_consent({});
              LogOptions options = tiered_options();
              options.remote_copy_disable = true;
              ASSERT_OK(w.log().set_options(options));
              options.remote_storage_enable = false;
              ASSERT_OK(w.log().set_options(options));
              ASSERT_OK(w.log().sync_remote());
              w.log().set_tiering_consent({.switch_serial = w.log().remote_state().switch_serial});
              ASSERT_OK(w.log().sync_remote());
            },
            {18, 18, 126, 18}},
    CostRow{"DeleteRemote",
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              move_to_bucket(w);
              const RemoteLogId id{w.log().name(), w.log().topic_id()};
              ASSERT_OK(w.store().delete_log(id.name));
              w.restart_count();
              ASSERT_OK(w.store().delete_remote(id));
            },
            {14, 14, 122, 14}},
    CostRow{"DeleteRemoteAsOwner",
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              move_to_bucket(w);
              const RemoteLogId id{w.log().name(), w.log().topic_id()};
              const RemoteOwner owner = w.log().remote_owner();
              ASSERT_OK(w.store().delete_log(id.name));
              w.restart_count();
              ASSERT_OK(w.store().delete_remote(id, owner));
            },
            {15, 15, 123, 15}},
    CostRow{"ClaimBucketAndRenewTwice",
            {0, 0, 0, 0},
            {1, 1, 1, 1},
            {4, 4, 4, 4},
            [](CostWorld& w) {
              move_to_bucket(w);
              require_bucket_ownership(w.store());
              for (int i = 0; i < 3; ++i)
                renew_and_wait(w);
            },
            {12, 12, 12, 12}},
    CostRow{"ClaimAsMemberAndRenewTwice",
            {0, 0, 0, 0},
            {1, 1, 1, 1},
            {4, 4, 4, 4},
            [](CostWorld& w) {
              move_to_bucket(w);
              require_bucket_ownership(w.store(), "member 1");
              for (int i = 0; i < 3; ++i)
                renew_and_wait(w);
            },
            {21, 21, 21, 21}},
    CostRow{"RenewHeartbeat",
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              move_to_bucket(w);
              renew_and_wait(w);
            },
            {4, 4, 4, 4}},
};

}  // namespace

std::vector<CostRow> tiered_rows() {
  return {kTieredCalls.begin(), kTieredCalls.end()};
}

}  // namespace oncelog::testing
