// The steps of docs/guides/replication.md#turning-tiering-off, on real files.
#include <memory>
#include <utility>

#include <gtest/gtest.h>

#include "tests/tools/remote/tiered_node.h"

namespace oncelog::tools {
namespace {

class ReplicaSwitch : public TieredNode {
 protected:
  static void catch_up(Log& follower, Log& leader) {
    FetchBuffer buffer;
    while (follower.offsets().log_end < leader.offsets().log_end) {
      const auto page = leader.fetch({.offset = follower.offsets().log_end}, buffer);
      ASSERT_OK(page);
      ASSERT_OK(follower.append(Buffer::copy_of(page->batches().front().bytes()),
                                {.origin = AppendOrigin::kReplica}));
    }
    commit(follower);
  }
  static void commit(Log& log) {
    ASSERT_OK(log.flush());
    ASSERT_OK(log.set_high_watermark(log.offsets().log_end));
  }
  static int count_records(const Log& log) {
    FetchBuffer buffer;
    int count = 0;
    for (Offset offset = 0; offset < log.offsets().log_end; ++offset) {
      const auto page = log.fetch({.offset = offset}, buffer);
      count += page.ok() && !page->batches().empty() ? 1 : 0;
    }
    return count;
  }
};

TEST_F(ReplicaSwitch, TheGuidesStepsKeepTheSixOfTenRecordsThatADiskHas) {
  const NewLog wanted{{"orders", 0},
                      {.visibility = Visibility::kEmbedder,
                       .remote_storage_enable = true,
                       .local_retention_bytes = 0},
                      kId};
  const auto first_store = open_with_bucket("first");
  const auto second_store = open_with_bucket("second");
  const auto first = first_store->create_logs({wanted}).front().log.value();
  const auto second = second_store->create_logs({wanted}).front().log.value();
  ASSERT_OK(first->assign_leader_epoch(1));
  for (Offset end = 1; end <= 10; ++end) {
    RecordBatchBuilder builder;
    builder.add({.value = "v"});
    ASSERT_OK(first->append(std::move(builder).finish()));
    commit(*first);
    catch_up(*second, *first);
    if (end % 4 != 0) continue;
    ASSERT_OK((end == 4 ? second : first)->roll());
  }
  for (const auto& log : {first, second}) {
    log->set_tiering_consent({});
    ASSERT_OK(log->sync_remote());
    ASSERT_OK(log->apply_retention());
    ASSERT_EQ(count_records(*log), 10);
  }
  ASSERT_EQ(first->offsets().local_start, 8);

  for (const auto& log : {first, second}) {
    ASSERT_OK(log->configure(
        {{"remote.log.copy.disable", "true"}, {"remote.log.delete.on.disable", "true"}}));
  }
  first->set_tiering_consent({.log_start = second->offsets().local_start});
  ASSERT_OK(first->sync_remote());
  ASSERT_OK(second->delete_records(first->offsets().log_start));
  ASSERT_OK(first->resign_leadership());
  first->set_tiering_consent({});
  ASSERT_OK(second->assign_leader_epoch(2));
  ASSERT_OK(first->truncate_fully(second->offsets().log_start));
  catch_up(*first, *second);
  for (const auto& log : {first, second}) {
    ASSERT_OK(log->configure({{"remote.storage.enable", "false"}}));
  }
  ASSERT_OK(second->sync_remote());
  EXPECT_NE(object("orders-0", ".log"), "");
  second->set_tiering_consent({.switch_serial = second->remote_state().switch_serial});
  ASSERT_OK(second->sync_remote());

  EXPECT_EQ(object("orders-0", ".log"), "");
  EXPECT_EQ(count_records(*first), 6);
  EXPECT_EQ(count_records(*second), 6);
}

}  // namespace
}  // namespace oncelog::tools
