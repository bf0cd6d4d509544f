// The settings and failures of tiered storage in the C API.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/c.h"

#include "tests/support/waiting.h"
#include "tests/txn/c/fixture.h"

namespace oncelog::test::c {
namespace {

class CRemote : public CApi {
 protected:
  /// Leaves offset 0 only in the bucket.
  void upload() {
    std::filesystem::create_directory(bucket_);
    reopen({{"remote.storage.url", "file://" + bucket_}, {"background", "false"}});
    ONCELOG_EXPECT_OK(oncelog_log_configure(log_, config({{"remote.storage.enable", "true"},
                                                          {"retention.ms", "-1"},
                                                          {"local.retention.bytes", "0"}})));
    append_segment();
    ONCELOG_EXPECT_OK(oncelog_log_sync_remote(log_));
    // A segment is kept until its indexes are written in the background.
    EXPECT_TRUE(eventually([this] {
      std::int64_t deleted = 0;
      ONCELOG_EXPECT_OK(oncelog_store_poll(store_, 0));
      ONCELOG_EXPECT_OK(oncelog_log_apply_retention(log_, &deleted));
      return deleted == 1;
    }));
  }

  void append_segment() {
    ONCELOG_EXPECT_OK(oncelog_log_append(log_, batch_of({"a"}), nullptr, nullptr));
    ONCELOG_EXPECT_OK(oncelog_log_roll(log_, nullptr));
  }

  std::string opening_error(Settings settings) {
    settings.emplace("log.dirs", temp_.path("other"));
    oncelog_store* store = nullptr;
    std::string message =
        message_of(oncelog_store_open(config(settings), nullptr, nullptr, &store));
    oncelog_store_free(store);
    return message;
  }

  const std::string bucket_ = temp_.path("bucket");
};

void note_remote_error(void* codes, const oncelog_remote_log* log) {
  static_cast<std::vector<int>*>(codes)->push_back(oncelog_error_code(log->error));
  EXPECT_EQ(log->settings == nullptr, log->error != nullptr);
}

TEST_F(CRemote, TheStructKeepsItsLayout) {
  using S = oncelog_remote_log;
  using Positions = std::vector<std::size_t>;
  EXPECT_EQ((Positions{offsetof(S, name), offsetof(S, topic_id), offsetof(S, error),
                       offsetof(S, settings), offsetof(S, writer_epoch), offsetof(S, log_start),
                       offsetof(S, log_end), offsetof(S, segments), offsetof(S, bytes), sizeof(S)}),
            (Positions{8, 24, 32, 40, 48, 56, 64, 72, 80, 88}));
  EXPECT_EQ(offsetof(oncelog_watermarks, local_start), 64U);
  EXPECT_EQ(offsetof(oncelog_watermarks, remote_end), 72U);
}

TEST_F(CRemote, AWrongSettingIsNamed) {
  const Settings wrong{{"remote.storage.url", "ftp://bucket"},
                       {"remote.storage.endpoint", "http://127.0.0.1:1"},
                       {"remote.storage.region", "eu-west-1"},
                       {"remote.storage.credentials", "role"},
                       {"remote.storage.cache.bytes", "-1"},
                       {"remote.storage.upload.wait.max.ms", "-2"},
                       {"remote.storage.block.bytes", "0"},
                       {"remote.log.manager.task.interval.ms", "soon"},
                       {"remote.log.manager.copier.thread.pool.size", "0"},
                       {"remote.log.reader.threads", "257"}};
  for (const auto& [name, value] : wrong) {
    const std::string message = opening_error({{name, value}});
    EXPECT_NE(message.find(name), std::string::npos) << name << ": " << message;
    EXPECT_EQ(message.find("is not a setting"), std::string::npos) << message;
  }
}

TEST_F(CRemote, AStoreWithoutABucketHasNoRemotePart) {
  auto offsets = sized<oncelog_watermarks>();
  ONCELOG_EXPECT_OK(oncelog_log_watermarks(log_, &offsets));
  EXPECT_EQ(offsets.local_start, 0);
  EXPECT_EQ(offsets.remote_end, -1);
  ONCELOG_EXPECT_INVALID(oncelog_store_list_remote(store_, note_remote_error, nullptr));
}

TEST_F(CRemote, RejectsInvalidArguments) {
  upload();
  ONCELOG_EXPECT_INVALID(oncelog_log_load_remote(log_, -1));
  ONCELOG_EXPECT_INVALID(oncelog_log_restart_from_remote(log_, -2));
  ONCELOG_EXPECT_INVALID(oncelog_log_set_tiering_consent(log_, -2, 0, 0));
  ONCELOG_EXPECT_INVALID(oncelog_log_set_tiering_consent(log_, -1, -1, 0));
  ONCELOG_EXPECT_INVALID(oncelog_store_delete_remote(store_, "t", 0, ".."));
}

TEST_F(CRemote, AReplicaDeletesItsObjectsOnlyWithTheConsent) {
  std::filesystem::create_directory(bucket_);
  reopen({{"remote.storage.url", "file://" + bucket_}, {"background", "false"}});
  oncelog_log* replica = nullptr;
  ONCELOG_EXPECT_OK(oncelog_store_open_log(
      store_, "replica", 0,
      config(
          {{"remote.storage.enable", "true"}, {"retention.ms", "-1"}, {"visibility", "embedder"}}),
      &replica));
  ONCELOG_EXPECT_OK(oncelog_log_set_tiering_consent(replica, -1, 0, 0));
  ONCELOG_EXPECT_OK(oncelog_log_assign_leader_epoch(replica, 1));
  ONCELOG_EXPECT_OK(oncelog_log_append(replica, batch_of({"a"}), nullptr, nullptr));
  ONCELOG_EXPECT_OK(oncelog_log_roll(replica, nullptr));
  ONCELOG_EXPECT_OK(oncelog_log_set_high_watermark(replica, 1, nullptr));
  ONCELOG_EXPECT_OK(oncelog_log_sync_remote(replica));
  ONCELOG_EXPECT_OK(oncelog_log_configure(
      replica,
      config({{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}})));
  const auto objects = [this] {
    return std::ranges::count_if(std::filesystem::recursive_directory_iterator(bucket_),
                                 [](const auto& it) { return it.path().extension() == ".log"; });
  };

  ONCELOG_EXPECT_OK(oncelog_log_sync_remote(replica));
  std::int32_t is_tiered = 1;
  std::int64_t serial = 0;
  ONCELOG_EXPECT_OK(oncelog_log_tiering_switch(replica, &is_tiered, &serial));
  EXPECT_EQ(is_tiered, 0);
  EXPECT_EQ(objects(), 1);

  ONCELOG_EXPECT_OK(oncelog_log_set_tiering_consent(replica, -1, serial, 0));
  ONCELOG_EXPECT_OK(oncelog_log_sync_remote(replica));
  EXPECT_EQ(objects(), 0);
  oncelog_log_free(replica);
}

TEST_F(CRemote, ReportsAnAbsentBucket) {
  upload();
  append_segment();
  std::filesystem::remove_all(bucket_);

  EXPECT_EQ(code_of(oncelog_log_load_remote(log_, 0)), ONCELOG_ERR_REMOTE_UNAVAILABLE);
  EXPECT_EQ(code_of(oncelog_log_sync_remote(log_)), ONCELOG_ERR_REMOTE_UNAVAILABLE);
  std::int32_t needs_restart = -1;
  oncelog_error* last_sync = nullptr;
  ONCELOG_EXPECT_OK(oncelog_log_remote_state(log_, &needs_restart, &last_sync));
  EXPECT_EQ(needs_restart, 0);
  EXPECT_EQ(code_of(last_sync), ONCELOG_ERR_REMOTE_UNAVAILABLE);
}

TEST_F(CRemote, ListsALogWhoseManifestIsCorrupt) {
  upload();
  const std::filesystem::directory_iterator ids(bucket_ + "/t-0");
  std::ofstream(ids->path() / "manifest") << "garbage";

  std::vector<int> codes;
  ONCELOG_EXPECT_OK(oncelog_store_list_remote(store_, note_remote_error, &codes));
  EXPECT_EQ(codes, std::vector<int>{ONCELOG_ERR_REMOTE_CORRUPT});
}

}  // namespace
}  // namespace oncelog::test::c
