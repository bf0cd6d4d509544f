// `groups` and the lag metric, on the store of a job.
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "oncelog/consumer.h"
#include "oncelog/producer.h"

#include "tests/support/assert_ok.h"
#include "tests/tools/run_program.h"
#include "tools/common/io_files.h"
#include "tools/common/json.h"

namespace oncelog::tools::groups_command {
namespace {

/// orders-0 has offsets 2 to 9, one each second, and the group "billing" is at 4.
class GroupsCommand : public ::testing::Test {
 protected:
  void SetUp() override {
    open();
    const auto producer = Producer::open(backend_, {}).value();
    for (std::int64_t i = 0; i < 10; ++i)
      ASSERT_OK(producer->send(orders_, {.timestamp_ms = 1000 * i, .value = "v"}));
    ASSERT_OK(producer->flush());
    ASSERT_OK(backend_.store->find_log(orders_).value()->delete_records(2));
    const auto consumer = Consumer::open(backend_, {orders_}, {.group = "billing"}).value();
    ASSERT_OK(consumer->seek(orders_, 4));
    ASSERT_OK(consumer->commit());
  }
  void open() {
    backend_ =
        Backend::open(
            {.data_dirs = {data_}, .commit = CommitStrategy::kSharedJournal, .reserve_bytes = 0},
            {{"orders", 2}})
            .value();
  }
  std::string groups(const std::string& flags) const {
    const ProgramRun done = run_program("groups " + data_ + ' ' + flags);
    EXPECT_EQ(done.exit_code, 0) << flags << ": " << done.errors;
    return done.out;
  }
  Json listed(const std::string& flags = {}) const {
    return parse_json(groups(flags + " --json")).value()["offsets"];
  }
  void expect_refusal(const std::string& flags, const std::string& cause) const {
    const ProgramRun done = run_program("groups " + data_ + flags);
    EXPECT_EQ(done.exit_code, 2) << flags;
    EXPECT_NE(done.errors.find(cause), std::string::npos) << done.errors;
  }
  std::unique_ptr<Producer> start_commit(Offset offset) const {
    auto producer = Producer::open(backend_, {.transactional_id = "p", .two_phase = true}).value();
    EXPECT_OK(producer->begin());
    EXPECT_OK(producer->send_offsets("billing", {{orders_, offset}}));
    EXPECT_OK(producer->flush());
    return producer;
  }

  const TopicPartition orders_{"orders", 0};
  TemporaryDirectory directory_ = TemporaryDirectory::make("oncelog-groups").value();
  const std::string data_ = directory_.path() + "/data";
  Backend backend_;
};

TEST_F(GroupsCommand, ListsARunningStoreAlsoPastAnOpenTransaction) {
  ASSERT_OK(start_commit(8)->abort());
  const auto producer = start_commit(9);
  ASSERT_OK(backend_.offsets->commit("audit", {{orders_, 0}, {{"gone", 0}, 3}}));

  EXPECT_EQ(
      groups(""),
      "GROUP    TOPIC   PARTITION  CURRENT-OFFSET  LOG-END-OFFSET  LAG\n"
      "audit    gone    0          3               -               -    no such log\n"
      "audit    orders  0          0               10              8    offsets 0 to 1 deleted\n"
      "billing  orders  0          4               10              6    commit pending\n");
  EXPECT_EQ(listed("--group billing").items().at(0)["lag"], Json(6));
  EXPECT_EQ(listed("--topic gone").items().at(0)["lag"], Json());
}

TEST_F(GroupsCommand, TheStoreExportsTheSameLag) {
  ASSERT_OK(backend_.offsets->commit("a\"b", {{orders_, 0}, {{"gone", 0}, 3}}));

  const std::string metrics = backend_.store->metrics_text().value();

  EXPECT_NE(metrics.find(R"(gauge
oncelog_group_lag_records{group="a\"b",topic="orders",partition="0"} 8
oncelog_group_lag_records{group="billing",topic="orders",partition="0"} 6
#)"),
            std::string::npos);
}

TEST_F(GroupsCommand, ChangesNothingWithoutExecuteOrInARunningStore) {
  expect_refusal(" --group billing --to-latest --execute", "lock");
  ASSERT_OK(backend_.close());

  EXPECT_EQ(groups("--group billing --to-offset 7"),
            "GROUP    TOPIC   PARTITION  CURRENT-OFFSET  LOG-END-OFFSET  LAG  NEW-OFFSET  NEW-LAG\n"
            "billing  orders  0          4               10              6    7           3\n"
            "nothing was changed; add --execute to reset 1 offset\n");
  groups("--group billing --delete");

  EXPECT_EQ(listed().items().at(0)["offset"], Json(4));
}

TEST_F(GroupsCommand, AConsumerResumesAtEachKindOfTarget) {
  for (const auto& [flag, offset] : {std::pair{"--to-offset 7", 7},
                                     {"--to-earliest", 2},
                                     {"--to-latest", 10},
                                     {"--to-datetime 1970-01-01T00:00:04.500Z", 5},
                                     {"--to-datetime 2020-01-01T00:00:00+0000", 10}}) {
    backend_ = {};  // leaves the journal, as a crash does

    groups(std::string("--group billing --execute ") + flag);

    open();
    // It is what keeps `serve` from expiring the offset.
    EXPECT_NE(backend_.offsets->offsets("billing").value().at(0).fingerprint, "");
    const auto consumer = Consumer::open(backend_, {orders_}, {.group = "billing"}).value();
    EXPECT_EQ(std::ssize(consumer->poll(0).value()), 10 - offset) << flag;
  }
}

TEST_F(GroupsCommand, AResetOverridesAnEarlierTransactionThatCommitsLater) {
  const PreparedToken token = start_commit(9)->prepare().value();
  ASSERT_OK(backend_.close());

  groups("--group billing --to-offset 3 --execute");

  open();
  ASSERT_OK(Producer::open(backend_, {.transactional_id = "p", .two_phase = true})
                .value()
                ->complete(token));
  EXPECT_EQ(backend_.offsets->stable_offsets("billing").value().at(0).offset, 3);
}

TEST_F(GroupsCommand, ChangesOnlyTheNamedGroupAndPartitions) {
  ASSERT_OK(backend_.offsets->store_group({"billing", "consumer", 1}));
  ASSERT_OK(backend_.close());

  EXPECT_EQ(listed("--group new --topic orders --to-latest --execute").items().size(), 2U);
  groups("--group new --topic orders:1 --delete --execute");
  groups("--group billing --delete --execute");

  const Json left = listed();
  ASSERT_EQ(left.items().size(), 1U);
  EXPECT_EQ(left.items().at(0)["offset"], Json(10));
  open();
  EXPECT_TRUE(backend_.offsets->stored_groups().value().empty());
}

TEST_F(GroupsCommand, NamesTheCauseOfEachRefusal) {
  ASSERT_OK(backend_.close());
  const std::string reset = " --group billing --execute --to-latest";

  expect_refusal("/orders-0", "name its data directory");
  expect_refusal(" --to-latest", "needs --group");
  expect_refusal(" --execute", "--execute needs");
  expect_refusal(" --group biling --delete --execute", "\"biling\" has no committed offset");
  expect_refusal(" --group billing --to-offset 11 --execute", "starts at 2 and ends at 10");
  expect_refusal(" --group billing --to-datetime noon", "not noon");
  expect_refusal(" --group billing --to-datetime 20240501", "not 20240501");
  expect_refusal(" --group billing --to-datetime 1714521600", "not 1714521600");
  expect_refusal(reset + " --delete", "mutually exclusive");
  expect_refusal(reset + " --topic order", "no topic order");
  expect_refusal(reset + " --topic orders:0,2", "orders-2");
  for (const char* const topic : {"orders:", "orders:0,", "orders:-1", "orders:0x", ":0"})
    expect_refusal(reset + " --topic " + topic, "--topic must be");
  EXPECT_EQ(listed().items().at(0)["offset"], Json(4));
  std::filesystem::create_directory(data_ + "/__consumer_offsets-2");
  expect_refusal(reset, "__consumer_offsets-1 is missing");
  std::ofstream(data_ + "/oncelog.member").close();
  expect_refusal(reset, "cluster");
}

}  // namespace
}  // namespace oncelog::tools::groups_command
