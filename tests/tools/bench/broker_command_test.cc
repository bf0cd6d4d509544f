// The benchmarks that are pointed at a user's broker or store, and what they leave there.
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/partition_directory.h"

#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/support/waiting.h"
#include "tests/tools/run_program.h"
#include "tools/bench/workloads/broker_topic.h"
#include "tools/bench/workloads/crashed_logs.h"
#include "tools/common/child_process.h"
#include "tools/common/io_files.h"
#include "tools/common/json.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

class BenchOnBroker : public ::testing::Test {
 protected:
  void SetUp() override {
    const std::string log = folder_.path() / "serve.log";
    std::ofstream(log).flush();
    const std::string command =
        text("exec {} serve {} --listen 127.0.0.1:0 >>{} 2>&1", ONCELOG_PROGRAM, data(), log);
    const Result<pid_t> started = start_child(ChildLifetime::kDiesWithParent, [&] {
      ::execl("/bin/sh", "sh", "-c", command.c_str(), static_cast<char*>(nullptr));
      return kExecFailedExitCode;
    });
    ASSERT_OK(started);
    broker_ = *started;
    ASSERT_TRUE(test::eventually([&] {
      constexpr std::string_view kServing = "event=serving about=127.0.0.1:";
      const std::string lines = read_text_file(log).value();
      const std::size_t at = lines.find(kServing);
      if (at == std::string::npos || !lines.ends_with('\n')) return false;
      port_ = std::stoi(lines.substr(at + kServing.size()));
      return true;
    }));
  }
  void TearDown() override {
    if (broker_ < 0) return;
    ::kill(broker_, SIGKILL);
    wait_for_child(broker_);
  }

  ProgramRun measure(const std::string& arguments, const std::string& prefix = "") const {
    return run_program(
        text("bench broker --port {} --seconds 0.02 --warm-up 0 {}", port_, arguments), prefix);
  }
  std::string data() const { return folder_.path() / "data"; }
  /// Without those that are being deleted, and the internal ones.
  std::set<std::string> partitions() const {
    std::set<std::string> names;
    for (const auto& entry : std::filesystem::directory_iterator(data())) {
      const std::string name = entry.path().filename();
      if (parse_partition_name(name) && !name.starts_with("__")) names.insert(name);
    }
    return names;
  }
  static void expect_trouble(const ProgramRun& run, const std::string& part) {
    EXPECT_EQ(run.exit_code, 2) << run.errors;
    EXPECT_NE(run.errors.find(part), std::string::npos) << run.errors;
  }

  test::TempDirectory folder_;
  pid_t broker_ = -1;
  int port_ = 0;
};

TEST_F(BenchOnBroker, DeletesOnlyTheTopicThatItNamed) {
  for (const char* arguments : {"", "--partitions 3 --sweep 100,200 --rounds 2", "--topic bench"}) {
    const ProgramRun run = measure(arguments);
    EXPECT_EQ(run.exit_code, 0) << run.errors;
    EXPECT_EQ(run.errors, "");
  }

  EXPECT_EQ(partitions(), std::set<std::string>{"bench-0"});
}

TEST_F(BenchOnBroker, FillsItsOwnTopicForAFetchRun) {
  EXPECT_TRUE(test::with_growing_window(20, [&](std::int64_t ms) {
    const ProgramRun run = run_program(
        text("bench broker --port {} --load fetch --partitions 2 --record-bytes 500000 --json "
             "--warm-up 0 --seconds {:g}",
             port_, static_cast<double>(ms) / 1000));
    EXPECT_EQ(run.exit_code, 0) << run.errors;
    if (HasFailure()) return true;
    return parse_json(run.out).value()["options"]["read"].as_string().contains(
        ", 100");  // two batches in every response
  }));
  EXPECT_TRUE(partitions().empty());
}

TEST_F(BenchOnBroker, NeitherCreatesNorFillsAGivenTopicForAFetchRun) {
  expect_trouble(measure("--load fetch --topic orders"), "topic orders does not exist");
  EXPECT_TRUE(partitions().empty());

  broker::Client client = broker::Client::connect("127.0.0.1", port_).value();
  ASSERT_OK(bench::BrokerTopic{"orders"}.create(client, {}));

  expect_trouble(measure("--load fetch --topic orders"), "topic orders has no records");
}

TEST_F(BenchOnBroker, ExplainsWhyAGivenTopicDoesNotFit) {
  ASSERT_EQ(measure("--topic orders").exit_code, 0);

  expect_trouble(measure("--topic orders --partitions 8"), "has only 1 partition");
  // A short run can end before it has built its first batch. The error ends this one at once.
  expect_trouble(run_program(text("bench broker --port {} --seconds 60 --warm-up 0 --topic orders "
                                  "--records 2 --record-bytes 1000000",
                                  port_)),
                 "MESSAGE_TOO_LARGE");
}

TEST(BenchVersions, AreTheCommonOnesClosestToThePreferred) {
  const auto choose = [](broker::ApiVersionsResponse::Api offered) {
    return bench::BrokerVersions{{offered}}.choose({1, 4, 11, 12});
  };

  EXPECT_EQ(choose({1, 0, 17}).value(), 11);
  EXPECT_EQ(choose({1, 4, 4}).value(), 4);
  EXPECT_EQ(choose({1, 12, 17}).value(), 12);
  EXPECT_EQ(choose({1, 0, 3}).error().message,
            "the broker supports versions 0 to 3 of Fetch, but the benchmark needs one of 4 to 12");
  EXPECT_ERROR(ErrorCode::kUnsupported, choose({0, 0, 12}));
}

/// Uses librdkafka, which is not instrumented for sanitizers.
class BenchEndToEndBrokerTopic : public BenchOnBroker {};

TEST_F(BenchEndToEndBrokerTopic, MustExistAndBeEmptyAndIsKept) {
  const auto run = [this](const char* arguments, std::int64_t ms = 20) {
    return run_program(
        text("bench e2e --broker 127.0.0.1:{} --topic scratch --seconds {:g} --warm-up 0 {}", port_,
             static_cast<double>(ms) / 1000, arguments));
  };
  expect_trouble(run(""), "topic scratch does not exist");
  broker::Client client = broker::Client::connect("127.0.0.1", port_).value();
  ASSERT_OK(bench::BrokerTopic{"scratch"}.create(client, {}));
  expect_trouble(run("--partitions 2"), "has only 1 partition");
  expect_trouble(run("--topic-config retention.ms=1"), "cannot change");

  ASSERT_TRUE(test::with_growing_window(20, [&](std::int64_t ms) {
    const ProgramRun first = run("--isolation committed", ms);
    EXPECT_EQ(first.exit_code, 0) << first.errors;
    return HasFailure() ||
           bench::BrokerTopic{"scratch"}.list_ranges(client, 1, test::kHangMs).value().at(0).end >
               0;
  }));

  expect_trouble(run(""), "must be empty");
  EXPECT_EQ(partitions(), std::set<std::string>{"scratch-0"});
}

TEST_F(BenchOnBroker, RaisesTheSoftLimitOnOpenFilesAndNamesTheHardOne) {
  EXPECT_EQ(measure("--idle 100", "ulimit -Sn 64; ").exit_code, 0);
  expect_trouble(measure("--idle 100", "ulimit -n 64; "), "ulimit -n");
}

TEST_F(BenchOnBroker, GivesUpOnAStoppedBroker) {
  ASSERT_EQ(::kill(broker_, SIGSTOP), 0);

  expect_trouble(measure("--timeout 0.1"), "did not respond");
}

TEST_F(BenchOnBroker, RecoverChangesNothingInARunningStore) {
  ASSERT_EQ(measure("--topic orders").exit_code, 0);
  ASSERT_EQ(::kill(broker_, SIGSTOP), 0);
  const std::string sidecar = data() + "/orders-0/oncelog.sidecar";
  std::ofstream(sidecar, std::ios::app).flush();

  expect_trouble(run_program("bench recover --no-sidecar --existing " + data()), "locked");
  EXPECT_FALSE(
      bench::open_crashed_logs(data(), CommitStrategy::kPerLog, bench::Sidecars::kRemove).ok());

  EXPECT_TRUE(std::filesystem::exists(sidecar));
}

}  // namespace
}  // namespace oncelog::tools
