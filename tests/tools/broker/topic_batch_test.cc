// Changes of topics that run as one batch still succeed and fail one by one.
#include <cerrno>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/tools/broker/requests.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/topics/topic_changes.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

class TopicBatch : public ::testing::Test {
 protected:
  using Counts = std::map<std::string, std::size_t>;

  /// The partitions of each topic. Also checks that they are served, and that no other is stored.
  static Counts served(SimBroker& sim) {
    Counts counts;
    for (const auto& [name, topic] : sim.broker().topics().all()) {
      if (!is_internal(name)) counts[name] = topic.partitions.size();
      for (const auto& partition : topic.partitions)
        EXPECT_NE(partition->log, nullptr) << name;
    }
    EXPECT_EQ(std::ssize(sim.broker().store().logs()), sim.broker().topics().log_count());
    return counts;
  }
  TopicChanges& changes() { return sim_.broker().topic_changes(); }
  TopicChanges::Done record() {
    outcomes_.emplace_back("pending");
    return [this, index = outcomes_.size() - 1](const Status& status) {
      outcomes_[index] = status.ok() ? "ok" : "failed";
    };
  }
  std::string outcomes() {
    sim_.run_for(100);
    std::string all;
    for (const std::string& outcome : std::exchange(outcomes_, {}))
      all += (all.empty() ? "" : " ") + outcome;
    return all;
  }
  void create_many() {
    for (int i = 0; i < kMany; ++i)
      changes().create(text("t{}", i), {2}, record());
  }
  /// Checks a power loss at every few operations of the changes that wait.
  void expect_whole_topics_after_power_loss() {
    std::vector<std::shared_ptr<SimDisk>> moments;
    sim_.io().on_operation([&](const SimOperation& operation) {
      if (operation.index % 7 == 0) moments.push_back(sim_.io().disk().clone());
    });
    EXPECT_EQ(outcomes().find("failed"), std::string::npos);
    sim_.io().on_operation(nullptr);
    ASSERT_GT(moments.size(), 10U);
    for (std::size_t i = 0; i < moments.size(); ++i) {
      moments[i]->power_cut(PowerCut::kSubset, i);
      SimBroker restarted({}, moments[i]);
      for (const auto& [name, partitions] : served(restarted))
        ASSERT_EQ(partitions, 2U) << name << " at moment " << i;
    }
    const std::shared_ptr<SimDisk> last = sim_.io().disk().clone();
    last->power_cut(PowerCut::kNoneKept, 0);
    SimBroker restarted({}, last);
    EXPECT_EQ(served(restarted), served(sim_));
  }

  static constexpr int kMany = 5;  // their logs are enough to share a syncfs
  const CapturedEventLog quiet_{[](const std::string&) {}};
  std::vector<std::string> outcomes_;
  SimBroker sim_{[](BrokerOptions& options) { options.logs_max = 2 + 2 * kMany; }};
};

TEST_F(TopicBatch, KeepsTheOrderOfOneNameAndOfNamesThatCollide) {
  changes().create("a.b", {1}, record());
  changes().create("a_b", {1}, record());
  changes().create("c", {1}, record());
  changes().create("c", {2}, record());
  changes().extend("c", 3, record());
  changes().extend("c", 2, record());
  EXPECT_EQ(outcomes(), "ok failed ok failed ok failed");
  changes().remove("c", record());
  changes().create("c", {2}, record());
  EXPECT_EQ(outcomes(), "ok ok");
  EXPECT_EQ(served(sim_), (Counts{{"a.b", 1}, {"c", 2}}));
}

TEST_F(TopicBatch, CountsItsOwnPartitionsTowardsTheLimit) {
  changes().create("a", {6}, record());
  changes().create("b", {6}, record());
  changes().create("c", {4}, record());
  EXPECT_EQ(outcomes(), "ok failed ok");
}

TEST_F(TopicBatch, UndoesOnlyTheTopicWhoseLogFails) {
  sim_.io().on_operation([this](const SimOperation& operation) {
    if (operation.kind == SimOperationKind::kRename && operation.path == "/data/t1-1")
      sim_.io().fail_at(operation.index, EXDEV);
  });
  create_many();
  EXPECT_EQ(outcomes(), "ok failed ok ok ok");
  const Counts others{{"t0", 2}, {"t2", 2}, {"t3", 2}, {"t4", 2}};
  EXPECT_EQ(served(sim_), others);
  EXPECT_OK(changes().check_room(2));
  sim_.kill();
  EXPECT_EQ(served(sim_), others);
}

TEST_F(TopicBatch, CreatesWholeTopicsAcrossAPowerLoss) {
  create_many();
  expect_whole_topics_after_power_loss();
  EXPECT_EQ(sim_.broker().topics().find("t4", 1)->log->leader_epoch(), 0);
}

TEST_F(TopicBatch, DeletesWholeTopicsAndTheirOffsetsAcrossAPowerLoss) {
  create_many();
  outcomes();
  for (int i = 0; i < kMany; ++i) {
    ASSERT_OK(sim_.broker().offsets()->commit("g", {{{text("t{}", i), 0}, 0}}));
    if (i > 0) changes().remove(text("t{}", i), record());
  }
  expect_whole_topics_after_power_loss();
  EXPECT_EQ(served(sim_), (Counts{{"t0", 2}}));
  EXPECT_EQ(sim_.broker().offsets()->offsets("g")->size(), 1U);
}

}  // namespace
}  // namespace oncelog::tools::broker
