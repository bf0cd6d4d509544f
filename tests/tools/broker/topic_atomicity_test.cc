// Creating, extending and deleting a topic, with a power loss or an error at every operation.
#include <algorithm>
#include <cerrno>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/requests.h"
#include "tools/broker/topics/topic_changes.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

enum class TopicChange { kCreate, kExtend, kConfigureGroup, kDelete, kDeleteOnFullDisk };

/// The log end of each partition; -1 if it is offline or has a wrong topic id.
std::string served_state(SimBroker& sim) {
  std::string state;
  for (const auto& [name, topic] : sim.broker().topics().all()) {
    if (is_internal(name)) continue;
    for (const auto& partition : topic.partitions) {
      const bool is_whole =
          partition->log && partition->log->topic_id() == format_topic_id(topic.id);
      state += text("{}:{} ", name, is_whole ? partition->log->offsets().high_watermark : -1);
    }
  }
  return sim.broker().image().group_configs.empty() ? state : state + "configured";
}

bool has_deletion_marker(const SimDisk& disk) {
  return std::ranges::any_of(
      disk.paths(), [](const std::string& path) { return path.contains("oncelog.deleted."); });
}

/// Also checks that nothing is stored apart from the served topics.
std::string state_after_start(SimBroker& sim) {
  const Topics& topics = sim.broker().topics();
  for (const LogSummary& log : sim.broker().store().logs())
    EXPECT_NE(topics.find(log.name.topic, log.name.partition), nullptr) << log.directory;
  EXPECT_EQ(sim.broker().offsets()->offsets("g")->size(), topics.all().count("old"));
  EXPECT_FALSE(has_deletion_marker(sim.io().disk())) << "it would delete a restored backup";
  return served_state(sim);
}

class TopicAtomicity : public ::testing::TestWithParam<TopicChange> {
 protected:
  static constexpr const char* kBefore = "old:1 old:0 ";

  static std::string after() {
    if (GetParam() == TopicChange::kConfigureGroup) return text("{}configured", kBefore);
    if (GetParam() == TopicChange::kCreate) return "new:0 new:0 old:1 old:0 ";
    return GetParam() == TopicChange::kExtend ? "old:1 old:0 old:0 old:0 " : "";
  }

  static std::shared_ptr<SimDisk> prepare() {
    SimBroker sim;
    SimClient client(sim);
    create_topic(client, "old", 2);
    Buffer batch = batch_of({"v"});
    client.call<ProduceResponse>(kProduce, 7, produce_to("old", 0, batch));
    EXPECT_TRUE(sim.broker().offsets()->commit("g", {{{"old", 0}, 1}}).ok());
    EXPECT_TRUE(sim.broker().close().ok());
    return sim.io().disk().clone();
  }

  static Status change(SimBroker& sim) {
    std::optional<Status> outcome;
    const auto done = [&outcome](const Status& status) { outcome = status; };
    TopicChanges& topics = sim.broker().topic_changes();
    SimDisk& disk = sim.io().disk();
    if (GetParam() == TopicChange::kDeleteOnFullDisk) disk.set_capacity(disk.used_bytes());
    if (GetParam() == TopicChange::kCreate) topics.create("new", {2}, done);
    if (GetParam() == TopicChange::kExtend) topics.extend("old", 4, done);
    if (GetParam() == TopicChange::kConfigureGroup)
      topics.configure_group(
          "g",
          [](const TopicConfig&) {
            return TopicConfig{{"k", "v"}};
          },
          done);
    if (GetParam() >= TopicChange::kDelete) topics.remove("old", done);
    sim.run_until([&] { return outcome.has_value(); });
    disk.set_capacity(-1);
    return outcome.value();
  }

  /// Fails the operation `step` and, if `persistent`, all later ones. False if there was none.
  static bool check_failure(const SimDisk& disk, std::uint64_t step, int error, bool persistent) {
    SCOPED_TRACE(text("step {}, errno {}, persistent {}", step, error, persistent));
    SimBroker sim({}, disk.clone());
    const std::uint64_t failing = sim.io().operation_count() + step;
    sim.io().on_operation([&](const SimOperation& operation) {
      if (operation.index == failing || (persistent && operation.index > failing))
        sim.io().fail_at(operation.index, error);
    });
    const bool succeeded = change(sim).ok();
    sim.io().on_operation({});
    if (sim.io().operation_count() <= failing) return false;
    const std::string served = served_state(sim);
    sim.kill();
    const std::string stored = state_after_start(sim);

    if (succeeded || (!persistent && GetParam() != TopicChange::kDeleteOnFullDisk)) {
      EXPECT_EQ(served, succeeded ? after() : kBefore);
      EXPECT_EQ(stored, served);
    }
    // After two failures the outcome may be unknown, but no served partition is lost.
    EXPECT_TRUE(stored == kBefore || stored == after()) << stored;
    EXPECT_GE(stored.size(), served.size());
    return true;
  }
};

TEST_P(TopicAtomicity, HoldsAcrossAPowerLossAtEveryOperation) {
  SimBroker sim({}, prepare());
  std::vector<std::shared_ptr<SimDisk>> moments;
  sim.io().on_operation([&](const SimOperation&) { moments.push_back(sim.io().disk().clone()); });
  ASSERT_TRUE(change(sim).ok());
  sim.io().on_operation({});
  moments.push_back(sim.io().disk().clone());

  std::set<std::string> states;
  for (std::size_t i = 0; i < moments.size(); ++i) {
    for (const PowerCut mode : {PowerCut::kNoneKept, PowerCut::kAllKept, PowerCut::kSubset}) {
      SCOPED_TRACE(text("operation {}, {}", i, to_string(mode)));
      const std::shared_ptr<SimDisk> disk = moments[i]->clone();
      disk->power_cut(mode, i);
      disk->set_capacity(-1);
      SimBroker restarted({}, disk);
      const std::string state = state_after_start(restarted);
      states.insert(state);
      ASSERT_TRUE(state == after() || (state == kBefore && i + 1 < moments.size())) << state;
    }
  }
  EXPECT_EQ(states.size(), 2U);
}

TEST_P(TopicAtomicity, HoldsAcrossAnErrorAtEveryOperation) {
  const std::shared_ptr<SimDisk> disk = prepare();
  std::uint64_t step = 0;
  for (; check_failure(*disk, step, EIO, false) && !HasFailure(); ++step) {
    check_failure(*disk, step, ENOSPC, false);
    check_failure(*disk, step, EIO, true);
  }
  EXPECT_GT(step, GetParam() == TopicChange::kConfigureGroup ? 4U : 20U);
}

INSTANTIATE_TEST_SUITE_P(Changes, TopicAtomicity,
                         ::testing::Values(TopicChange::kCreate, TopicChange::kExtend,
                                           TopicChange::kConfigureGroup, TopicChange::kDelete,
                                           TopicChange::kDeleteOnFullDisk));

TEST(TopicConfiguration, AppliesAlthoughOneSettingHasToWaitForARestart) {
  SimBroker sim;
  SimClient client(sim);
  create_topic(client, "t");
  const auto options = [&] { return sim.broker().topics().find("t", 0)->log->options(); };
  AlterConfigsRequest request;
  request.resources = {{2, "t", {{"segment.index.bytes", "4096"}, {"retention.ms", "-1"}}}};

  const auto response = client.call<AlterConfigsResponse>(kAlterConfigs, 1, request);

  EXPECT_EQ(response.results.at(0).error, KafkaError::kNone);
  EXPECT_EQ(options().retention_ms, -1);
  sim.restart();
  EXPECT_EQ(options().segment_index_bytes, 4096);
}

TEST(TopicDeletion, LeavesNoMarkerIfPowerIsLostAfterSpaceHasReturned) {
  SimBroker sim;
  SimClient client(sim);
  create_topic(client, "old");
  ASSERT_TRUE(sim.broker().offsets()->commit("g", {{{"old", 0}, 0}}).ok());
  SimDisk& disk = sim.io().disk();
  disk.set_capacity(disk.used_bytes());
  std::vector<std::shared_ptr<SimDisk>> moments;
  sim.io().on_operation([&](const SimOperation&) {
    if (!has_deletion_marker(disk)) return;
    disk.set_capacity(-1);
    moments.push_back(disk.clone());
  });
  client.call<DeleteTopicsResponse>(kDeleteTopics, 3, DeleteTopicsRequest{{"old"}, 9});
  sim.io().on_operation({});
  ASSERT_FALSE(moments.empty());
  ASSERT_FALSE(has_deletion_marker(disk));

  for (const std::shared_ptr<SimDisk>& moment : moments) {
    moment->power_cut(PowerCut::kAllKept, 0);
    SimBroker restarted({}, moment);
    EXPECT_EQ(state_after_start(restarted), "");
  }
}

TEST(TopicDeletion, ThatCannotRemoveADirectoryDoesNotBlockTheStart) {
  SimBroker sim;
  SimClient client(sim);
  create_topic(client, "t");
  const auto forbid_renames = [](SimIo& io) {
    io.on_operation([&io](const SimOperation& operation) {
      if (operation.path.ends_with("-delete")) io.fail_at(operation.index, EXDEV);
    });
  };
  forbid_renames(sim.io());
  client.call<DeleteTopicsResponse>(kDeleteTopics, 3, DeleteTopicsRequest{{"t"}, 9});
  create_topic(client, "t");
  EXPECT_EQ(served_state(sim), "");

  const auto io = std::make_shared<SimIo>(sim.io().disk().clone());
  forbid_renames(*io);
  SimLoop loop(io->clock());
  const auto node =
      Broker::open(loop, {.data_dirs = {"/data"}, .io = io, .driver = Driver::kCaller}).value();
  EXPECT_EQ(node->topics().find("t"), nullptr);
  EXPECT_EQ(node->store().logs().size(), 3U);
}

}  // namespace
}  // namespace oncelog::tools::broker
