// Metrics, status and startup events report only what the broker knows.
#include <cerrno>
#include <optional>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/tools/broker/requests.h"
#include "tests/tools/metadata/metadata_log.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/status/broker_status.h"
#include "tools/broker/status/request_text.h"

namespace oncelog::tools::broker {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class Monitoring : public ::testing::Test {
 protected:
  Monitoring() { create_topic(client_, "t"); }

  BrokerStatus status(StatusDetail detail = StatusDetail::kAll) {
    std::optional<BrokerStatus> found;
    collect_status(
        sim_.broker(), [&](const BrokerStatus& collected) { found = collected; }, detail);
    EXPECT_TRUE(sim_.run_until([&] { return found.has_value(); }));
    return found.value_or(BrokerStatus());
  }

  SimBroker sim_{[](BrokerOptions& options) {
    options.security.authorizer = {.enabled = true, .super_users = {kAnonymous}};
  }};
  SimClient client_{sim_};
  Buffer batch_ = batch_of({"a", "b", "c", "d", "e"});
};

TEST_F(Monitoring, AGroupsLagLeavesOutDeletedRecords) {
  client_.call<ProduceResponse>(kProduce, 7, produce_to("t", 0, batch_));
  ASSERT_OK(sim_.broker().offsets()->commit("g", {{{"t", 0}, 1}}));
  const auto expect_lag = [this](const std::string& lag) {
    const std::string sample = R"(group="g",topic="t",partition="0"} )" + lag + '\n';
    EXPECT_THAT(sim_.broker().store().metrics_text().value(), HasSubstr(sample));
    BrokerStatus of_member = status();
    of_member.member.emplace();
    EXPECT_THAT(metrics_text(of_member), HasSubstr(sample));
  };
  expect_lag("4");
  client_.call<DeleteRecordsResponse>(kDeleteRecords, 1, DeleteRecordsRequest{{{"t", {{0, 3}}}}});
  expect_lag("2");
}

TEST(BrokerLogLine, EscapesControlCharactersAndKeepsOtherUtf8) {
  std::string logged;
  const CapturedEventLog capture([&](std::string_view line) { logged = line; });
  log_event(Level::kWarn, "test", "x\n", "\xc2\x9b \xc3\x9b");
  EXPECT_TRUE(logged.ends_with("about=x\\n message=\"\\u009b \xc3\x9b\"")) << logged;
}

TEST_F(Monitoring, OnlyTheFullStatusCopiesFinishedTransactionalIds) {
  ASSERT_OK(sim_.broker().coordinator().init_producer({"finished"}));
  for (const auto detail : {StatusDetail::kMetrics, StatusDetail::kSummary, StatusDetail::kAll}) {
    const BrokerStatus known = status(detail);
    EXPECT_EQ(known.transactions.size(), detail == StatusDetail::kAll ? 1U : 0U);
    EXPECT_THAT(metrics_text(known), HasSubstr("transactional_ids{state=\"Empty\"} 1\n"));
    EXPECT_THAT(to_text(to_json(known)), HasSubstr(R"("transactionalIds":1,)"));
  }
}

TEST_F(Monitoring, AnUnknownLagHasNoSample) {
  ASSERT_OK(sim_.broker().offsets()->commit("g", {{{"elsewhere", 0}, 1}}));
  BrokerStatus known = status();
  known.member.emplace();
  known.partitions.at(0).replica = ReplicaStatus{.lag = kNoOffset};
  EXPECT_THAT(metrics_text(known), Not(HasSubstr("lag_records{")));
  EXPECT_THAT(to_text(to_json(known)), HasSubstr(R"("committed":1,"end":-1,"lag":-1)"));
}

TEST_F(Monitoring, UnknownFreeSpaceHasNoSample) {
  SimDisk& disk = sim_.io().disk();
  disk.set_capacity(disk.used_bytes() + (64 << 20));
  EXPECT_THAT(sim_.broker().store().metrics_text().value(), HasSubstr("directory_free_bytes{"));
  sim_.io().on_operation([this](const SimOperation& operation) {
    if (operation.kind == SimOperationKind::kFreeBytes) sim_.io().fail_at(operation.index, EIO);
  });
  EXPECT_THAT(sim_.broker().store().metrics_text().value(),
              Not(HasSubstr("directory_free_bytes{")));
  EXPECT_THAT(to_text(to_json(status())), HasSubstr(R"("freeBytes":-1)"));
  sim_.io().on_operation(nullptr);
}

TEST_F(Monitoring, RefusedWritesWithoutAcksAreCounted) {
  for (const std::string principal : {kAnonymous, "User:stranger"}) {
    ProduceRequest request = produce_to("t", 7, batch_);
    request.acks = 0;
    EXPECT_FALSE(SimClient(sim_, principal).try_call<ProduceResponse>(kProduce, 7, request));
  }
  const std::string metrics = request_metrics_text(sim_.broker().request_metrics());
  EXPECT_THAT(metrics, HasSubstr(R"({api="Produce",error="UNKNOWN_TOPIC_OR_PARTITION"} 1)"));
  EXPECT_THAT(metrics, HasSubstr(R"({api="Produce",error="TOPIC_AUTHORIZATION_FAILED"} 1)"));
}

TEST_F(Monitoring, AStalledDiskShowsUntilItCompletesAWrite) {
  constexpr const char* kSample = "directory_stalled_seconds{directory=\"/data\"} ";
  client_.send_request(kProduce, 7, produce_to("t", 0, batch_));
  // The store completes nothing while only the broker's loop runs.
  auto& loop = dynamic_cast<SimLoop&>(sim_.broker().loop());
  while (loop.run_one()) {
  }
  sim_.io().clock().advance_ms(12'000);
  EXPECT_THAT(metrics_text(status()), HasSubstr(kSample + std::string("12\n")));
  ASSERT_TRUE(sim_.run_until([this] { return client_.answer_count() == 1; }));
  sim_.run_for(2'000);
  EXPECT_THAT(metrics_text(status()), HasSubstr(kSample + std::string("0\n")));
}

TEST(StartupNotes, CallOnlyAMetadataLogIgnoredThatIsNotRead) {
  MetadataLog metadata;
  metadata.create("t", {1});
  put_partition(*metadata.disk, "t-0", {1});
  put_text(*metadata.disk, "/second/__cluster_metadata-0/stale", "");
  std::string lines;
  const CapturedEventLog captured([&](const std::string& line) { lines += line; });
  const SimBroker sim(
      [](BrokerOptions& options) {
        options.data_dirs = {"/data", "/second"};
        options.metadata_dir = "/data/";
      },
      metadata.disk);
  EXPECT_THAT(lines, Not(HasSubstr("/data/__cluster_metadata-0")));
  EXPECT_THAT(lines, HasSubstr("/second/__cluster_metadata-0: not a partition directory"));
}

}  // namespace
}  // namespace oncelog::tools::broker
