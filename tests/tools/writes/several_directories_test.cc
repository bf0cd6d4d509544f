// explain-lso on a broker whose __transaction_state is spread over two data directories.
#include <filesystem>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/producer.h"

#include "tests/tools/writes/broker_directory.h"

namespace oncelog::tools {
namespace {

class TwoDataDirectories : public BrokerDirectory {
 protected:
  void SetUp() override {
    BrokerDirectory::SetUp();
    run("move data/__transaction_state-1 'disk 2'");
  }
};

TEST_F(TwoDataDirectories, ExplainLsoFindsTheCoordinatorInAnyOfThem) {
  EXPECT_TRUE(mentions(run("explain-lso data"), "open transactions: 1 unknown"));

  for (const char* const paths :
       {"data 'disk 2'", "'disk 2' data ./data/", "data --log-dirs 'data,disk 2'"})
    EXPECT_TRUE(mentions(run(text("explain-lso {}", paths)), "open transactions: 1 running"));
}

TEST_F(TwoDataDirectories, ExplainLsoSuggestsACommandThatNamesTheOthers) {
  std::filesystem::create_directory("disk 3");
  const std::string report = run("explain-lso data/hanging-0 --log-dirs 'disk 3,data'");
  const std::string here = std::filesystem::current_path();
  const std::string command = text("abort-txn {0}/data/hanging-0 1 --log-dirs '{0}/disk 3'", here);

  EXPECT_TRUE(mentions(report, "oncelog " + command + '\n'));
  run(command);
}

TEST_F(TwoDataDirectories, ExplainLsoEndsItsJsonWithTheResultOfAllPaths) {
  const ProgramRun result = run_program("explain-lso missing data/hanging-0 --json");

  EXPECT_EQ(result.exit_code, 2);
  EXPECT_TRUE(mentions(result.out, R"("status":"unknown")"));
  EXPECT_TRUE(result.out.ends_with("{\"ok\":false,\"partitions\":1}\n")) << result.out;
}

TEST_F(TwoDataDirectories, AbortTxnFindsTheCoordinatorThroughTheCatalog) {
  {
    const auto store = Store::open({.data_dirs = {"one", "two"}, .background = false}).value();
    const auto coordinator = TransactionCoordinator::open(store).value();
    ASSERT_TRUE(store->open_log({"t", 0}).value()->directory().ends_with("two/t-0"));
    const auto producer = Producer::open({store, coordinator}, {.transactional_id = "p"}).value();
    ASSERT_TRUE(producer->begin().ok());
    ASSERT_TRUE(producer->send({"t", 0}, {.value = "v"}).ok() && producer->flush().ok());
    ASSERT_TRUE(coordinator->close().ok() && store->close().ok());
  }

  const ProgramRun refused = run_program("abort-txn two/t-0 0");
  std::filesystem::rename("one", "unmounted");
  const ProgramRun unknown = run_program("abort-txn two/t-0 0");

  EXPECT_EQ(refused.exit_code, 2);
  EXPECT_TRUE(mentions(refused.errors, "could split it"));
  EXPECT_EQ(unknown.exit_code, 2);
  EXPECT_TRUE(mentions(unknown.errors, "--log-dirs"));
}

class PreparedOffline : public TwoDataDirectories {
 protected:
  static Status with_producer(const std::function<Status(Producer&)>& work) {
    const auto store = Store::open({.data_dirs = {"one", "two"}, .background = false}).value();
    const auto coordinator = TransactionCoordinator::open(store).value();
    for (const std::int32_t partition : {0, 1})
      ONCELOG_TRY(store->open_log({"t", partition}).status());
    const Backend backend{store, coordinator, OffsetStore::open(store).value()};
    Status worked =
        work(*Producer::open(backend, {.transactional_id = "p", .two_phase = true}).value());
    ONCELOG_TRY(coordinator->close());
    ONCELOG_TRY(store->close());
    return worked;
  }
  Status leave_open(bool prepares) {
    return with_producer([&](Producer& producer) -> Status {
      ONCELOG_TRY(producer.begin());
      for (const std::int32_t partition : {0, 1})
        ONCELOG_TRY(producer.send({"t", partition}, {.value = "v"}));
      ONCELOG_TRY(producer.send_offsets("g", {{{"t", 0}, 1}}));
      if (!prepares) return producer.flush();
      ONCELOG_TRY_ASSIGN(token_, producer.prepare());
      return {};
    });
  }
  Status complete() const {
    return with_producer([&](Producer& producer) { return producer.complete(token_); });
  }
  static void expect_ended(const std::string& values) {
    EXPECT_TRUE(mentions(run_program("explain-lso one two").out, "open transactions: none"));
    EXPECT_EQ(run_program("consume one/t-1 --read-committed").out, values);
  }

  PreparedToken token_;
};

TEST_F(PreparedOffline, IsNamedAndCommittedInAllPartitions) {
  ASSERT_TRUE(leave_open(true).ok());
  EXPECT_TRUE(mentions(run_program("abort-txn two/t-0 0").errors, "--two-phase"));
  run("abort-txn two/t-0 0 --two-phase --dry-run");
  EXPECT_TRUE(mentions(run_program("explain-lso one two").out,
                       text("prepared with token {}:{}", token_.id, token_.epoch)));

  run("abort-txn two/t-0 0 --two-phase --commit");

  expect_ended("v\n");
  EXPECT_TRUE(complete().ok());
}

TEST_F(PreparedOffline, AnAbortIsReportedToTheApplication) {
  ASSERT_TRUE(leave_open(true).ok());

  run("abort-txn two/t-0 0 --two-phase");

  expect_ended("");
  EXPECT_EQ(complete().error().code, ErrorCode::kInvalidTxnState);
}

TEST_F(PreparedOffline, AnUnpreparedTransactionCanOnlyBeAborted) {
  ASSERT_TRUE(leave_open(false).ok());

  EXPECT_EQ(run_program("abort-txn two/t-0 0 --two-phase --commit").exit_code, 2);
  run("abort-txn two/t-0 0 --two-phase");

  expect_ended("");
}

}  // namespace
}  // namespace oncelog::tools
