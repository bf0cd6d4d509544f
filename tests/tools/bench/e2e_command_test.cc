// `bench e2e`, rate sweeps and `bench report` as commands. No test asserts a time.
#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>

#include <gtest/gtest.h>
#include <netinet/in.h>

#include "tests/support/temp_directory.h"
#include "tests/support/waiting.h"
#include "tests/tools/run_program.h"
#include "tools/bench/host/disk_facts.h"
#include "tools/common/io_files.h"
#include "tools/common/json.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

class BenchEndToEnd : public ::testing::Test {
 protected:
  /// Runs for as long as this machine needs to give every series a sample.
  Json measure(const std::string& arguments) const {
    Json summary;
    EXPECT_TRUE(test::with_growing_window(40, [&](std::int64_t ms) {
      const ProgramRun run =
          run_program(text("bench e2e {} --timeout 180 --warm-up 0 --seconds {:g} --json --dir {}",
                           arguments, static_cast<double>(ms) / 1000, directory_.path()));
      EXPECT_EQ(run.exit_code, 0) << run.errors;
      EXPECT_EQ(run.errors, "");
      if (HasFailure()) return true;
      summary = parse_json(run.out).value();
      return !to_text(summary).contains("\"samples\":0");
    }));
    return summary;
  }
  static std::string series_names(const Json& summary) {
    std::string names;
    for (const Json& series : summary["series"].items())
      names += text("{}@{} ", series["name"].as_string(), series["rate"].as_integer());
    return names;
  }
  std::string at(const std::string& name) const { return directory_.path() + "/" + name; }
  bool left_nothing() const { return std::filesystem::is_empty(directory_.path()); }

 private:
  TemporaryDirectory directory_ = TemporaryDirectory::make("oncelog-bench-test").value();
};

/// Uses librdkafka, which is not instrumented for sanitizers.
class BenchEndToEndBroker : public BenchEndToEnd {};

TEST_F(BenchEndToEnd, MeasuresTheLibraryAtBothIsolationLevels) {
  for (const std::string isolation : {"uncommitted", "committed"}) {
    const Json summary = measure("--partitions 3 --backlog-mib 1 --isolation " + isolation);

    EXPECT_EQ(series_names(summary), "library@1000 ");
    EXPECT_TRUE(summary["options"]["isolation"].as_string().starts_with("read_" + isolation));
    EXPECT_EQ(summary["backlog_reads"].items().size(), 1U);
    for (const char* fact : {"version", "kernel", "file system", "device"})
      EXPECT_FALSE(summary["environment"][fact].as_string().empty()) << fact;
    EXPECT_TRUE(left_nothing());
  }
}

TEST_F(BenchEndToEndBroker, SweepsItsOwnBrokerAndTheLibrary) {
  const Json summary = measure("--serve --library --sweep 2000,500 --partitions 2");

  EXPECT_EQ(series_names(summary), "serve@500 library@500 serve@2000 library@2000 ");
  EXPECT_TRUE(left_nothing());
}

TEST_F(BenchEndToEndBroker, UsesTransactionsEvictsTheBacklogAndHidesSecrets) {
  const Json summary =
      measure("--serve --isolation committed --rounds 2 --backlog-mib 1 -X sasl.password=secret");

  EXPECT_EQ(summary["series"].items().at(0)["rounds"].as_integer(), 2);
  EXPECT_EQ(to_text(summary).find("cannot be evicted"), std::string::npos);
  EXPECT_EQ(to_text(summary).find("secret"), std::string::npos);
}

TEST_F(BenchEndToEndBroker, NamesABrokerThatRefusesConnections) {
  const int reserved = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);  // never listens
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  ASSERT_EQ(::bind(reserved, reinterpret_cast<sockaddr*>(&address), size), 0);
  ASSERT_EQ(::getsockname(reserved, reinterpret_cast<sockaddr*>(&address), &size), 0);

  const ProgramRun run = run_program(
      text("bench e2e --timeout 1 --broker down=127.0.0.1:{}", ntohs(address.sin_port)));
  ::close(reserved);

  EXPECT_EQ(run.exit_code, 2);
  EXPECT_NE(run.errors.find("down: cannot reach the cluster"), std::string::npos) << run.errors;
}

TEST_F(BenchEndToEnd, OverlaysSavedRunsOfDifferentCommands) {
  measure("--save " + at("first.json"));
  ASSERT_EQ(run_program(text("bench append --sweep 500,1000 --seconds 0.02 --warm-up 0 --dir {} "
                             "--save {}",
                             at(""), at("second.json")))
                .exit_code,
            0);

  const ProgramRun run = run_program(
      text("bench report {} {} --html {}", at("first.json"), at("second.json"), at("page.html")));

  ASSERT_EQ(run.exit_code, 0) << run.errors;
  const std::string page = read_text_file(at("page.html")).value();
  for (const char* part : {"<td>first", "<td>second", "Rate sweep", "file system"})
    EXPECT_NE(page.find(part), std::string::npos) << part;
}

TEST_F(BenchEndToEnd, EveryFormOfAReportWarnsOfTmpfs) {
  if (bench::facts_of("/dev/shm").file_system != "tmpfs") GTEST_SKIP() << "/dev/shm is not a tmpfs";

  const ProgramRun run = run_program(
      text("bench append --commit per-log --seconds 0.01 --warm-up 0 --dir /dev/shm --html {} "
           "--save {}",
           at("page.html"), at("run.json")));

  ASSERT_EQ(run.exit_code, 0) << run.errors;
  for (const std::string& form :
       {run.out, read_text_file(at("page.html")).value(), read_text_file(at("run.json")).value()})
    EXPECT_NE(form.find("is not durable: it is on tmpfs"), std::string::npos) << form;
}

TEST_F(BenchEndToEnd, ExplainsWrongUsage) {
  std::ofstream(at("other.json")) << "{\"command\":\"append\"}";
  using Case = std::pair<std::string, std::string>;
  for (const Case& wrong :
       {Case{"e2e --broker name=", "HOST:PORT"}, Case{"e2e --sweep 10,,20", "--sweep"},
        Case{"e2e --sweep 10 --rate 10", "--rate"},
        Case{"e2e --transaction-ms 10", "--isolation committed"},
        Case{"e2e -X linger.ms=1", "--broker or --serve"},
        Case{"e2e -X isolation.level=read_committed", "isolation.level"},
        Case{"e2e --topic t", "--topic needs --broker"},
        Case{"e2e --topic t --backlog-mib 1", "second topic"},
        Case{"e2e --dir " + at("missing"), "missing"},
        Case{"report " + at("other.json"), "other.json"},
        Case{"report a b --label one", "one --label per file"}}) {
    const ProgramRun run = run_program("bench " + wrong.first);

    EXPECT_EQ(run.exit_code, 2) << wrong.first;
    EXPECT_NE(run.errors.find(wrong.second), std::string::npos) << run.errors;
  }
}

TEST(BenchRecordBytes, TheLargestValueIsAccepted) {
  const test::TempDirectory folder;
  for (const std::string command : {"append", "txn"}) {
    const ProgramRun run =
        run_program(text("bench {} --record-bytes 1048576 --seconds 0.01 --warm-up 0 --dir {}",
                         command, folder.string()));

    EXPECT_EQ(run.exit_code, 0) << command << ": " << run.errors;
  }
}

}  // namespace
}  // namespace oncelog::tools
