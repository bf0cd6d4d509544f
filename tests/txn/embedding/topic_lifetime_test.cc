// The creation of a topic's partitions, and the disk space of a deleted one.
#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/sim_machine.h"
#include "tests/support/temp_directory.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

constexpr std::int32_t kNewPartitions = 3;

std::vector<NewLog> two_new_topics() {
  std::vector<NewLog> logs;
  for (std::int32_t partition = 0; partition < kNewPartitions; ++partition) {
    logs.push_back({{"a", partition}});
    logs.push_back({{"b", partition}});
  }
  return logs;
}

/// Each topic is absent, or has its highest partition.
void expect_no_smaller_topic(const Store& store) {
  std::map<std::string, std::int32_t> counts;
  for (const LogSummary& log : store.logs())
    counts[log.name.topic] = log.name.partition + 1;
  for (const auto& [topic, count] : counts)
    ASSERT_EQ(count, kNewPartitions) << topic;
}

TEST(TopicCreation, ACrashLeavesAGapAndNotASmallerTopic) {
  SimMachine machine;
  ASSERT_OK(machine.start({"one", "two"}));
  machine.for_each_crash_state(
      [&] {
        machine.store().create_logs({{{"a", 0}}, {{"a", 1}}, {{"a", 2}}});
      },
      [&](SimMachine& crashed) {
        ASSERT_OK(crashed.start({"one", "two"}));
        expect_no_smaller_topic(crashed.store());
      });
}

TEST(TopicCreation, OnlyReplicasAreCreatedWithoutTheHighestPartition) {
  SimMachine machine;
  ASSERT_OK(machine.start({"data"}));
  ASSERT_OK(machine.io().files().make_directory("data/a-2"));
  ASSERT_OK(machine.io().files().make_directory("data/b-2"));
  std::vector<NewLog> logs = two_new_topics();
  for (NewLog& log : logs) {
    if (log.name.topic == "b") log.options.visibility = Visibility::kEmbedder;
  }

  for (const OpenOutcome& created : machine.store().create_logs(logs)) {
    EXPECT_EQ(created.log.ok(), created.name.topic == "b" && created.name.partition < 2)
        << to_string(created.name);
  }
}

int open_deleted_segments(const std::string& directory) {
  int count = 0;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code ignored;
    const std::string target = std::filesystem::read_symlink(entry, ignored);
    if (target.starts_with(directory) && target.ends_with(".log (deleted)")) ++count;
  }
  return count;
}

TEST(TopicDeletion, AHandleKeepsNoFileButAPageKeepsItsOwn) {
  for (const auto commit : {CommitStrategy::kPerLog, CommitStrategy::kSharedJournal}) {
    const test::TempDirectory temp;
    StoreOptions options{.data_dirs = {temp.string()}};
    options.commit = commit;
    const auto store = Store::open(options).value();
    const auto log = store->open_log({"t", 0}).value();
    FetchBuffer buffer;
    for (Offset offset = 0; offset < 3; ++offset) {
      ASSERT_OK(log->roll());
      must_append(*log, make_batch({}));
    }
    ASSERT_OK(log->flush());
    ASSERT_OK(log->fetch({}, buffer));
    FetchPage page = log->fetch({.bytes_max = 1, .file_ranges_only = true}, buffer).value();

    ASSERT_OK(store->delete_log({"t", 0}));

    EXPECT_EQ(open_deleted_segments(temp.string()), 1);
    std::vector<std::byte> bytes(static_cast<std::size_t>(batch_bytes()));
    ASSERT_OK(page.file_ranges()[0].file->read_at(0, bytes));
    EXPECT_TRUE(RecordBatchView::parse(bytes).value().crc_matches());
    page = {};
    EXPECT_EQ(open_deleted_segments(temp.string()), 0);
    EXPECT_ERROR(ErrorCode::kNotOpen, log->fetch({}, buffer));
  }
}

}  // namespace
}  // namespace oncelog::testing
