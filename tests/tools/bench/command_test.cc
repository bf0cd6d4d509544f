// `oncelog bench`: every command runs for a moment, and says in one line what it cannot do. No test
// asserts a time.
#include <sys/stat.h>
#include <sys/vfs.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string>

#include <gtest/gtest.h>
#include <linux/magic.h>

#include "tests/support/waiting.h"
#include "tests/tools/run_program.h"
#include "tools/common/io_files.h"
#include "tools/common/json.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

namespace fs = std::filesystem;

double number_at(const Json& value) {
  return value.visit([](const auto& held) -> double {
    if constexpr (std::is_arithmetic_v<std::decay_t<decltype(held)>>) {
      return static_cast<double>(held);
    }
    return -1;
  });
}

/// Whether a run was long enough to complete an operation and to sample each step of an append.
bool has_samples(const Json& summary) {
  for (const char* rate :
       {"appends_per_second", "commits_per_second", "fetches_per_second", "syncs_per_commit"}) {
    if (summary.find(rate) != nullptr && number_at(summary[rate]) <= 0) return false;
  }
  for (const char* step : {"validate", "queue", "write", "index", "sync", "wake-up"}) {
    // With the journal, segment writes can come after a short run.
    const bool expected = summary.find("steps") != nullptr && summary["callers"].as_integer() > 0 &&
                          summary["commit"].as_string() == "per-log";
    if (expected && number_at(summary["steps"][step]["samples"]) <= 0) return false;
  }
  return number_at(summary["latency_us"]["p50"]) > 0;
}

class BenchCommands : public ::testing::Test {
 protected:
  /// `oncelog bench <arguments> --dir <scratch>`; its last line as JSON when it went well.
  Json measure(const std::string& arguments) const {
    const ProgramRun run = run_program("bench " + arguments + " --json --dir " + directory_.path());
    EXPECT_EQ(run.exit_code, 0) << run.errors;
    const std::string text = run.out.substr(0, run.out.find_last_not_of('\n') + 1);
    const auto parsed = parse_json(std::string_view(text).substr(text.rfind('\n') + 1));
    EXPECT_TRUE(parsed.ok()) << run.out;
    return parsed.ok() ? *parsed : Json();
  }
  /// The same for a timed load, with as long a measurement as this machine needs to get samples.
  Json measure_load(const std::string& arguments) const {
    Json summary;
    EXPECT_TRUE(test::with_growing_window(50,
                                          [&](std::int64_t ms) {
                                            summary = measure(
                                                arguments + " --warm-up 0.01 --seconds " +
                                                text("{:g}", static_cast<double>(ms) / 1000));
                                            return HasFailure() || has_samples(summary);
                                          }))
        << arguments << ": " << to_text(summary);
    return summary;
  }
  std::string at(const std::string& name) const { return directory_.path() + "/" + name; }
  bool left_nothing() const { return fs::is_empty(directory_.path()); }

  TemporaryDirectory directory_ = TemporaryDirectory::make("oncelog-bench-test").value();
};

TEST_F(BenchCommands, AppendMeasuresBlockingCallers) {
  const Json summary =
      measure_load("append --callers 2 --partitions 3 --records 2 --shards 2 --commit per-log");

  EXPECT_EQ(summary["commit"].as_string(), "per-log");
  EXPECT_EQ(summary["shards"].as_integer(), 2);
  EXPECT_EQ(summary["command"].as_string(), "append");
  EXPECT_EQ(summary["callers"].as_integer(), 2);
  EXPECT_GT(number_at(summary["appends_per_second"]), 0);
  EXPECT_GT(number_at(summary["records_per_second"]), number_at(summary["appends_per_second"]));
  for (const char* part : {"min", "p50", "p90", "p99", "p99_9", "p99_99", "max", "mean"})
    EXPECT_GT(number_at(summary["latency_us"][part]), 0) << part;
  for (const char* step : {"validate", "queue", "write", "index", "sync", "wake-up"})
    EXPECT_GT(number_at(summary["steps"][step]["samples"]), 0) << step;
  EXPECT_TRUE(left_nothing());
}

TEST_F(BenchCommands, AppendMeasuresWhatIsInFlight) {
  for (const std::string options :
       {"--in-flight 16", "--rate 2000", "--rate 500 --callers 2", "--in-flight 4 --transactional",
        "--codec lz4 --durability written --in-flight 8"}) {
    const Json summary = measure_load("append " + options);

    EXPECT_EQ(summary["commit"].as_string(), "journal");
    EXPECT_GT(number_at(summary["appends_per_second"]), 0) << options;
  }
}

TEST_F(BenchCommands, AppendWritesACurveAndAPage) {
  measure_load("append --commit per-log --hdr " + at("x.hdr") + " --html " + at("x.html"));

  std::ifstream hdr(at("x.hdr"));
  std::string head;
  std::getline(hdr, head);
  EXPECT_NE(head.find("Value     Percentile"), std::string::npos);
  std::ifstream file(at("x.html"));
  const std::string page((std::istreambuf_iterator<char>(file)), {});
  for (const char* part : {"Latency by percentile", "Latency over time", "samples", "kernel"})
    EXPECT_NE(page.find(part), std::string::npos) << part;
}

TEST_F(BenchCommands, TxnMeasuresCommits) {
  const Json summary = measure_load("txn --batches 5 --partitions 2 --callers 2");

  EXPECT_EQ(summary["command"].as_string(), "txn");
  EXPECT_EQ(summary["commit"].as_string(), "journal");
  EXPECT_GT(number_at(summary["commits_per_second"]), 0);
  EXPECT_GT(number_at(summary["latency_us"]["p50"]), 0);
  EXPECT_TRUE(left_nothing());
}

TEST_F(BenchCommands, CoordinatorMeasuresCommitsAndItsState) {
  const Json summary =
      measure_load("coordinator --producers 20 --partitions 5 --per-txn 2 --ids 500");

  EXPECT_GT(number_at(summary["commits_per_second"]), 0);
  EXPECT_GT(number_at(summary["syncs_per_commit"]), 0);
  EXPECT_GT(number_at(summary["load_ms"]), 0);
  EXPECT_TRUE(left_nothing());
}

TEST_F(BenchCommands, FetchReadsALogThatItMakesInOrderAndAnywhere) {
  for (const std::string options :
       {"--verify-crc --threads 2",
        "--order random --page-bytes 100 --isolation uncommitted --no-verify-crc"}) {
    const Json summary = measure_load("fetch --log-mib 2 " + options);

    EXPECT_EQ(summary["command"].as_string(), "fetch");
    EXPECT_GT(number_at(summary["fetches_per_second"]), 0) << options;
    EXPECT_GT(number_at(summary["mb_per_second"]), 0) << options;
    EXPECT_GT(number_at(summary["latency_us"]["p50"]), 0) << options;
    EXPECT_TRUE(left_nothing());
  }
}

TEST_F(BenchCommands, ColdFetchesReadTheDiskUnlessTheLogIsInMemory) {
  struct statfs mounted {};
  ASSERT_EQ(::statfs(at(".").c_str(), &mounted), 0);
  for (const std::string options : {"", "--order random", "--file-ranges", "--as-broker"}) {
    const Json summary = measure_load("fetch --log-mib 1 --page-bytes 262144 --cold " + options);

    const bool from_disk =
        number_at(summary["disk_bytes_per_fetch"]) >= number_at(summary["page_bytes"]) / 2;
    EXPECT_EQ(from_disk, mounted.f_type != TMPFS_MAGIC) << options;
    EXPECT_EQ(from_disk, to_text(summary["warnings"]).find("not be cold") == std::string::npos);
  }
}

TEST_F(BenchCommands, FetchOfFileRangesChecksCrcsOnlyOnRequest) {
  const std::string command = "fetch --log-mib 1 --file-ranges";

  EXPECT_EQ(to_text(measure_load(command)["verify_crc"]), "false");
  EXPECT_EQ(to_text(measure_load(command + " --verify-crc")["verify_crc"]), "true");
}

TEST_F(BenchCommands, FetchKeepsToEachRateOfASweep) {
  const Json summary =
      measure("fetch --log-mib 1 --page-bytes 100 --sweep 50,100 --seconds 0.1 --warm-up 0");

  ASSERT_EQ(summary["runs"].items().size(), 2U);
  for (const Json& run : summary["runs"].items())
    EXPECT_LE(number_at(run["fetches_per_second"]), number_at(run["rate"]));
  EXPECT_EQ(run_program("bench fetch --rate 1 --sweep 2 --dir " + at(".")).exit_code, 2);
  EXPECT_TRUE(left_nothing());
}

TEST_F(BenchCommands, FetchReadsALogThatIsThere) {
  EXPECT_EQ(run_program("bench fetch --log " + at("t-0")).exit_code, 2);
  EXPECT_TRUE(left_nothing());
  std::ofstream(at("lines")) << "one\ntwo\n";
  ASSERT_EQ(run_program("produce " + at("t-0") + " <" + at("lines")).exit_code, 0);

  const Json summary = measure_load("fetch --log " + at("t-0"));

  EXPECT_GT(number_at(summary["fetches_per_second"]), 0);
  EXPECT_TRUE(fs::exists(at("t-0/00000000000000000000.log")));
}

TEST_F(BenchCommands, RecoverOpensTheLogsThatItLeft) {
  for (const char* commit : {"journal", "per-log"}) {
    const Json summary = measure(
        text("recover --logs 3 --saved-mib 1 --tail-kib 64 --rounds 2 --commit {}", commit));

    EXPECT_EQ(summary["commit"].as_string(), commit);
    ASSERT_EQ(summary["rounds"].items().size(), 2U);
    for (const Json& round : summary["rounds"].items()) {
      EXPECT_EQ(round["logs"].as_integer(), 3);
      EXPECT_GE(round["bytesScanned"].as_integer(), 3 * (64 << 10));
      EXPECT_GT(number_at(round["ms"]), 0);
    }
    EXPECT_TRUE(left_nothing());
  }
}

TEST_F(BenchCommands, RecoverRefusesAnythingButADataDirectory) {
  for (const std::string& path : {at("missing"), directory_.path()})
    EXPECT_EQ(run_program("bench recover --existing " + path).exit_code, 2) << path;

  EXPECT_TRUE(left_nothing());
}

TEST_F(BenchCommands, RecoverScansAStoppedStoreInEachRoundWithoutItsSidecars) {
  ASSERT_EQ(run_program("produce " + at("data/t-0"), "seq 100 | ").exit_code, 0);

  const Json summary = measure("recover --no-sidecar --rounds 2 --existing " + at("data"));

  ASSERT_EQ(summary["rounds"].items().size(), 2U);
  for (const Json& round : summary["rounds"].items())
    EXPECT_GT(round["bytesScanned"].as_integer(), 0);
}

TEST_F(BenchCommands, RunTheirRounds) {
  for (const std::string command : {"append", "txn", "fetch --log-mib 1"}) {
    const Json summary = measure(command + " --rounds 2 --seconds 0.01 --warm-up 0");

    EXPECT_EQ(summary["series"].items().at(0)["round_per_second"].items().size(), 2U) << command;
  }
}

TEST_F(BenchCommands, HelpListsTheThreeMainCommandsFirstAndAllInOneBlock) {
  const std::string help = run_program("bench --help").out;
  const std::size_t begin = help.find("Subcommands:");
  std::istringstream lines(help.substr(begin, help.find("\n\n", begin) - begin));

  std::string list;
  for (std::string line; std::getline(lines, line);)
    list += line.starts_with(' ') ? line.substr(1, line.find(' ', 2) - 1) : " |";

  EXPECT_EQ(
      list,
      " | append fetch e2e | disk report slow-disk values | mixed txn coordinator recover broker "
      "compare targets");
}

TEST_F(BenchCommands, TargetsAboutOneStrategyKeepIt) {
  const Json summary = measure("targets --smoke --commit per-log --only P1,P2b,P15,J1,J2,J3");

  std::string strategies;
  for (const Json& target : summary["targets"].items()) {
    strategies += text("{} ", target["commit"].as_string());
    EXPECT_GT(number_at(target["ratio"]), 0) << target["name"].as_string();
  }
  EXPECT_EQ(strategies, "per-log journal journal both both both ");
  EXPECT_TRUE(left_nothing());
}

TEST_F(BenchCommands, TargetsGiveBothFiguresAndWhatFollows) {
  const ProgramRun run =
      run_program("bench targets --only P1 --rounds 1 --json --dir " + directory_.path());

  ASSERT_LE(run.exit_code, 1) << run.errors;
  const Json summary = parse_json(run.out.substr(0, run.out.find('\n'))).value();
  ASSERT_EQ(summary["targets"].items().size(), 1U);
  const Json& target = summary["targets"].items().front();
  EXPECT_EQ(target["id"].as_string(), "P1");
  EXPECT_GT(number_at(target["ours"]), 0);
  EXPECT_DOUBLE_EQ(number_at(target["ratio"]),
                   number_at(target["ours"]) / number_at(target["baseline"]));
  EXPECT_EQ(target["holds"].as_bool(), number_at(target["ratio"]) <= number_at(target["target"]));
  EXPECT_EQ(run.exit_code, target["holds"].as_bool() ? 0 : 1);
  EXPECT_TRUE(left_nothing());
}

// recovery-full-scan reads a field of the cold-read baseline. fetch-with-aborts leaves transactions
// open, so it must not draw read_committed offsets past the last stable offset.
TEST_F(BenchCommands, TargetsAreSelectedByNameOrIdAndRunAtATinySize) {
  const Json summary = measure("targets --smoke --only recovery-full-scan,P12");

  const auto& targets = summary["targets"].items();
  ASSERT_EQ(targets.size(), 2U);
  EXPECT_EQ(targets[0]["id"].as_string(), "P9");
  EXPECT_GT(number_at(targets[0]["baseline"]), 0);
  EXPECT_EQ(targets[1]["name"].as_string(), "fetch-with-aborts");
  EXPECT_GT(number_at(targets[1]["ours"]), 0);
  EXPECT_TRUE(left_nothing());
}

TEST_F(BenchCommands, CompareNamesWhatItRanAndWhatIsMissing) {
  Json summary;
  ASSERT_TRUE(test::with_growing_window(50, [&](std::int64_t ms) {
    summary = measure("compare --threads 2 --rounds 1 --ms " + std::to_string(ms));
    return HasFailure() || number_at(summary["engines"].items()[1]["per_second"]) > 0;
  }));

  const auto& engines = summary["engines"].items();
  ASSERT_GE(engines.size(), 2U);
  EXPECT_EQ(engines[0]["name"].as_string(), "raw log");
  EXPECT_EQ(engines[1]["name"].as_string(), "oncelog");
  EXPECT_EQ(engines.size() + summary["missing"].items().size(), 5U);
  for (const Json& engine : engines)
    EXPECT_GT(number_at(engine["per_second"]), 0) << engine["name"].as_string();
  EXPECT_TRUE(left_nothing());
}

TEST_F(BenchCommands, CompareManyLogsRunsEachContenderOrSaysThatItIsMissing) {
  const Json summary =
      measure("compare --workload many-logs --logs 8 --journal-mib 1 --ms 20 --rounds 1");

  ASSERT_EQ(summary["results"].items().size(), 1U);
  const auto& engines = summary["results"].items()[0]["engines"].items();
  ASSERT_GE(engines.size(), 3U);
  EXPECT_EQ(engines.size() + summary["missing"].items().size(), 6U);
  EXPECT_DOUBLE_EQ(number_at(engines.back()["of_two_copy"]), 1);
  EXPECT_EQ(engines[0]["name"].as_string(), "limit");
  EXPECT_EQ(engines[1]["commit"].as_string(), "journal");
  EXPECT_EQ(engines[2]["commit"].as_string(), "per-log");
  for (const Json& engine : engines) {
    EXPECT_GT(number_at(engine["cpu_us"]), 0) << engine["name"].as_string();
    EXPECT_DOUBLE_EQ(number_at(engine["of_limit"]),
                     number_at(engine["per_second"]) / number_at(engines[0]["per_second"]));
  }
  EXPECT_TRUE(left_nothing());
}

TEST_F(BenchCommands, CompareManyLogsCountsLapsAndWarnsOfTooFew) {
  EXPECT_TRUE(test::with_growing_window(10, [&](std::int64_t ms) {
    const Json summary = measure(text(
        "compare --workload many-logs --only journal --logs 8 --journal-mib 1 --rounds 1 --ms {}",
        ms));
    const Json& result = summary["results"].items().at(0);
    const double laps = number_at(result["engines"].items().at(0)["journal_laps"]);
    const bool warns = to_text(result["warnings"]).find("laps") != std::string::npos;
    const double appended = number_at(result["engines"].items().at(0)["journals_appended"]);
    EXPECT_EQ(warns, laps < 2 && appended < 2) << to_text(result);
    return HasFailure() || laps >= 2;
  }));
}

TEST_F(BenchCommands, CompareManyLogsDoesNotWarnOfAppendsThatBypassTheJournal) {
  EXPECT_TRUE(test::with_growing_window(10, [&](std::int64_t ms) {
    const Json summary = measure(
        text("compare --workload many-logs --only journal --logs 1 --journal-mib 0 --warm-up-mib 1 "
             "--record-bytes 512000 --in-flight 4 --rounds 1 --ms {}",
             ms));
    const Json& result = summary["results"].items().at(0);
    EXPECT_LT(number_at(result["engines"].items().at(0)["journal_laps"]), 2);
    return HasFailure() || result["warnings"].items().empty();
  }));
}

TEST_F(BenchCommands, CompareKeepsAndRestoresTheCountsOfAJob) {
  const Json summary = measure("compare --workload job --keys 100 --log-mib 1 --rounds 1 --ms 20");

  EXPECT_EQ(summary["keys"].as_integer(), 100);
  EXPECT_GT(number_at(summary["restore_ms"]), 0);
}

TEST_F(BenchCommands, CompareRunsTheJobBesideSqlite) {
  const Json summary =
      measure("compare --workload job --records 500 --log-mib 1 --rounds 1 --ms 20");

  EXPECT_EQ(summary["log_mib"].as_integer(), 1);
  const auto& engines = summary["engines"].items();
  EXPECT_EQ(engines.at(0)["name"].as_string(), "oncelog");
  EXPECT_EQ(engines.size() + summary["missing"].items().size(), 2U);
  for (const Json& engine : engines)
    EXPECT_GT(number_at(engine["per_second"]), 0) << engine["name"].as_string();
  EXPECT_TRUE(left_nothing());
}

TEST_F(BenchCommands, CompareReadsWithoutKafka) {
  for (const char* workload : {"fetch", "recovery"}) {
    const Json summary =
        measure(text("compare --workload {} --log-mib 2 --rounds 1 --ms 10", workload));

    ASSERT_EQ(summary["engines"].items().size(), 1U);
    EXPECT_GT(number_at(summary["engines"].items()[0]["mb_per_second"]), 0);
    EXPECT_TRUE(summary["missing"].items().at(0).as_string().starts_with("Kafka"));
    EXPECT_TRUE(left_nothing());
  }
}

TEST_F(BenchCommands, DiskSaysWhatAWriteCostsAndWhetherFlushesLookReal) {
  const ProgramRun run = run_program("bench disk --ms 100 --json " + directory_.path());

  ASSERT_EQ(run.exit_code, 0) << run.errors;
  const Json summary = parse_json(run.out.substr(0, run.out.find('\n'))).value();
  EXPECT_GE(summary["ways"].items().size(), 3U);
  for (const Json& way : summary["ways"].items())
    EXPECT_GT(number_at(way["p50_us"]), 0) << way["layout"].as_string();
  EXPECT_FALSE(summary["flushes"].items().empty());
  EXPECT_FALSE(summary["settings"].items().empty());
  EXPECT_TRUE(left_nothing());
}

TEST_F(BenchCommands, RefuseWrongUsageWithOneLine) {
  for (const std::string arguments : {"",
                                      "fly",
                                      "append --callers 1 --in-flight 1",
                                      "append --in-flight 1000 --record-bytes 1000000",
                                      "append --seconds 0",
                                      "append --codec rar",
                                      "append --dir /nowhere",
                                      "txn --dir /nowhere",
                                      "fetch --dir /nowhere",
                                      "fetch --log /tmp",
                                      "fetch --verify-crc --no-verify-crc",
                                      "compare --dir /nowhere",
                                      "recover --dir /nowhere",
                                      "targets --dir /nowhere",
                                      "targets --only P1,P99",
                                      "disk",
                                      "disk /nowhere",
                                      "append --shards 0",
                                      "slow-disk",
                                      "slow-disk --size-mib 1000000000 -- true",
                                      "compare --workload fetch --threads 2",
                                      "compare --kafka-classpath /nowhere",
                                      "append --commit never",
                                      "compare --logs 4",
                                      "compare --cache-mib 4",
                                      "compare --workload many-logs --cache-mib 0",
                                      "compare --workload many-logs --cache-mib 4 --cold-read",
                                      "compare --workload job --threads 2",
                                      "compare --workload many-logs --threads 2",
                                      "compare --workload many-logs --only journal,sqlite",
                                      "compare --workload many-logs --raft-engine /nowhere",
                                      "compare --workload many-logs --record-bytes 1000000",
                                      "append --seconds 0.05 --warm-up 0 --html /nowhere/x.html"}) {
    const ProgramRun run = run_program("bench " + arguments);

    EXPECT_EQ(run.exit_code, 2) << arguments;
    EXPECT_TRUE(run.errors.starts_with("oncelog: ")) << arguments << ": " << run.errors;
    EXPECT_EQ(std::count(run.errors.begin(), run.errors.end(), '\n'), 1) << run.errors;
  }
}

// The programs of bare I/O lie beside ours; somebody may have taken ours alone.
TEST_F(BenchCommands, SayWhichProgramIsMissing) {
  fs::copy_file(ONCELOG_PROGRAM, at("oncelog"));

  const std::string command =
      at("oncelog") + " bench disk " + directory_.path() + " 2>" + at("errors");
  const int status = std::system(command.c_str());  // NOLINT(concurrency-mt-unsafe)

  ASSERT_TRUE(WIFEXITED(status));
  EXPECT_EQ(WEXITSTATUS(status), 2);
  std::ifstream file(at("errors"));
  const std::string errors((std::istreambuf_iterator<char>(file)), {});
  EXPECT_NE(errors.find("oncelog-baseline"), std::string::npos) << errors;
}

}  // namespace
}  // namespace oncelog::tools
