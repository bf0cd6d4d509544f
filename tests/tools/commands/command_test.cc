// The program as its users meet it: exit codes, one-line errors, JSON summaries.
#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/run_program.h"
#include "tools/common/io_files.h"
#include "tools/common/json.h"

namespace oncelog::tools {
namespace {

namespace fs = std::filesystem;

/// One line that begins with the program's name.
bool is_one_error_line(const std::string& text) {
  return text.starts_with("oncelog: ") && std::count(text.begin(), text.end(), '\n') == 1;
}

Json last_line(const std::string& out) {
  const std::string text = out.substr(0, out.find_last_not_of('\n') + 1);
  const auto parsed = parse_json(std::string_view(text).substr(text.rfind('\n') + 1));
  EXPECT_TRUE(parsed.ok()) << out;
  return parsed.ok() ? *parsed : Json();
}

void write_file(const std::string& path, const std::string& content) {
  std::ofstream(path, std::ios::binary) << content;
}

class Commands : public ::testing::Test {
 protected:
  std::string at(const std::string& name) const { return root_.path() + "/" + name; }
  /// A data directory with 30 records in demo-0, 20 of them in an aborted transaction.
  std::string make_partition() const {
    EXPECT_EQ(run_program("produce " + at("demo-0") + " --batch-records 5 <" + lines(10)).exit_code,
              0);
    EXPECT_EQ(run_program("produce " + at("demo-0") +
                          " --transaction --abort --producer-id 7 --batch-records 5 <" + lines(20))
                  .exit_code,
              0);
    return at("demo-0");
  }
  std::string lines(int count) const {
    std::string text;
    for (int i = 0; i < count; ++i)
      text += "k" + std::to_string(i) + ":line " + std::to_string(i) + "\n";
    write_file(at("lines.txt"), text);
    return at("lines.txt");
  }
  std::string first_log() const { return at("demo-0/00000000000000000000.log"); }
  void flip(const std::string& path, std::streamoff position) const {
    std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
    file.seekg(position);
    const int byte = file.get();
    file.seekp(position);
    file.put(static_cast<char>(byte ^ 1));
  }

  TemporaryDirectory root_ = TemporaryDirectory::make("oncelog-commands").value();
};

TEST_F(Commands, AnswerHelpAndVersion) {
  EXPECT_EQ(run_program("--version").out.substr(0, 8), "oncelog ");
  EXPECT_EQ(run_program("--help").exit_code, 0);
  for (const std::string command :
       {"verify", "dump", "state", "recover", "compact", "produce", "consume", "script", "demo",
        "torture", "torture sim", "torture replay", "torture shrink"}) {
    const ProgramRun run = run_program(command + " --help");

    EXPECT_EQ(run.exit_code, 0) << command;
    EXPECT_NE(run.out.find("Example: "), std::string::npos) << command;
  }
}

TEST_F(Commands, RefuseWrongUsageWithOneLine) {
  for (const std::string arguments :
       {"", "fly", "verify", "dump", "dump a b", "verify --nothing x", "dump x --from -5",
        "dump x --from a", "recover x --on-damage maybe", "script", "demo --seconds 0", "torture",
        "torture sim --seeds 9..3", "torture replay", "produce x-0 --codec rar",
        "script x --sim 1 --dir y"}) {
    const ProgramRun run = run_program(arguments);

    EXPECT_EQ(run.exit_code, 2) << arguments;
    EXPECT_TRUE(is_one_error_line(run.errors)) << arguments << ": " << run.errors;
  }
}

TEST_F(Commands, RefuseAnUnknownIoWithOneLine) {
  write_file(at("s.jsonl"), "{\"op\":\"open\"}\n");
  ::setenv("ONCELOG_IO", "tape", 1);  // NOLINT(concurrency-mt-unsafe)
  const ProgramRun demo = run_program("demo --seconds 1");
  const ProgramRun script = run_program("script " + at("s.jsonl"));
  ::unsetenv("ONCELOG_IO");  // NOLINT(concurrency-mt-unsafe)

  for (const ProgramRun& run : {demo, script}) {
    EXPECT_EQ(run.exit_code, 2);
    EXPECT_TRUE(is_one_error_line(run.errors)) << run.errors;
    EXPECT_NE(run.errors.find("tape"), std::string::npos) << run.errors;
  }
}

// A program that was run twice leaves two snapshots; the note about the first must not alarm.
TEST_F(Commands, VerifyNamesTheReasonWhyASnapshotGoes) {
  const ProgramRun run = run_program("verify " + make_partition());

  EXPECT_EQ(run.exit_code, 0) << run.errors;
  EXPECT_EQ(run.out.find("stray"), std::string::npos) << run.out;
  EXPECT_EQ(run.out.find("damaged"), std::string::npos) << run.out;
  EXPECT_NE(run.out.find("neither the newest nor at a segment's base"), std::string::npos)
      << run.out;
}

TEST_F(Commands, NameThePathThatCannotBeRead) {
  write_file(at("file"), "x");
  write_file(at("empty"), "");
  fs::create_directory(at("nothing"));
  for (const std::string command : {"verify ", "dump ", "state ", "recover ", "consume "}) {
    for (const std::string& path : {at("missing"), at("file"), at("empty"), at("nothing")}) {
      const ProgramRun run = run_program(command + path);

      EXPECT_EQ(run.exit_code, 2) << command << path;
      EXPECT_TRUE(is_one_error_line(run.errors)) << run.errors;
      EXPECT_NE(run.errors.find(path), std::string::npos) << run.errors;
    }
  }
}

TEST_F(Commands, ServeTakesItsDirectoryByPlaceOrByName) {
  write_file(at("file"), "x");
  for (const std::string option : {"", "--data "}) {
    const ProgramRun run = run_program("serve --port 0 " + option + at("file/below"));

    EXPECT_EQ(run.exit_code, 2) << option;
    EXPECT_TRUE(is_one_error_line(run.errors)) << run.errors;
    EXPECT_NE(run.errors.find(at("file/below") + ": "), std::string::npos) << run.errors;
  }
}

TEST_F(Commands, NameADirectoryThatIsCalledLikeASegment) {
  fs::create_directories(at("t-0/00000000000000000000.log"));

  const ProgramRun verify = run_program("verify " + at("t-0"));

  // A directory of that name is foreign: the partition has no segment, and that is no damage.
  EXPECT_EQ(verify.exit_code, 0) << verify.errors;
}

// `recover /etc` once took /etc/dbus-1 for an empty partition and put files of a log there.
TEST_F(Commands, TakeNoFolderForADataDirectoryBecauseOfItsFoldersNames) {
  fs::create_directories(at("etc/dbus-1/session.d"));

  for (const std::string command : {"verify ", "recover "}) {
    const ProgramRun run = run_program(command + at("etc"));

    EXPECT_EQ(run.exit_code, 2) << command;
    EXPECT_TRUE(is_one_error_line(run.errors)) << run.errors;
  }
  EXPECT_EQ(std::distance(fs::directory_iterator(at("etc")), {}), 1);
  EXPECT_EQ(std::distance(fs::directory_iterator(at("etc/dbus-1")), {}), 1);
}

TEST_F(Commands, CallGarbageInASegmentATornTail) {
  fs::create_directory(at("t-0"));
  write_file(at("t-0/00000000000000000000.log"), std::string(1000, 'x'));

  const ProgramRun run = run_program("verify " + at("t-0"));

  EXPECT_EQ(run.exit_code, 0) << run.errors;
  EXPECT_NE(run.out.find("00000000000000000000.log at byte 0"), std::string::npos) << run.out;
}

TEST_F(Commands, VerifyFindsNothingInWhatProduceWrote) {
  const std::string partition = make_partition();

  const ProgramRun one = run_program("verify --deep --json " + partition);
  const ProgramRun all = run_program("verify --json " + root_.path());

  EXPECT_EQ(one.exit_code, 0) << one.errors;
  EXPECT_EQ(last_line(one.out)["partitions"].items().size(), 1U);
  EXPECT_EQ(last_line(one.out)["records"].as_integer(), 31);
  EXPECT_EQ(all.exit_code, 0);
  EXPECT_TRUE(last_line(all.out)["ok"].as_bool());
}

TEST_F(Commands, VerifyNamesTheFileAndThePlaceOfDamage) {
  const std::string partition = make_partition();
  flip(first_log(), 100);

  const ProgramRun text = run_program("verify " + partition);
  const ProgramRun json = run_program("verify --json " + partition);

  EXPECT_EQ(text.exit_code, 1);
  EXPECT_NE(text.errors.find("00000000000000000000.log at byte 0"), std::string::npos)
      << text.errors;
  EXPECT_EQ(json.exit_code, 1);
  const Json summary = last_line(json.out);
  EXPECT_FALSE(summary["ok"].as_bool(true));
  EXPECT_GE(summary["errors"].as_integer(), 1);
}

TEST_F(Commands, DumpPrintsWhatIsReadableOfADamagedLog) {
  const std::string partition = make_partition();
  const auto size = static_cast<std::streamoff>(fs::file_size(first_log()));
  flip(first_log(), size - 90);

  const ProgramRun run = run_program("dump --json --records " + partition);

  EXPECT_EQ(run.exit_code, 1);
  EXPECT_NE(run.errors.find("00000000000000000000.log"), std::string::npos) << run.errors;
  const Json document = last_line(run.out);
  EXPECT_GE(document["batches"].items().size(), 4U);
  EXPECT_FALSE(document["findings"].items().empty());
}

TEST_F(Commands, DumpFiltersByProducerAndOffset) {
  const std::string partition = make_partition();

  const Json producer = last_line(run_program("dump --json --producer-id 7 " + partition).out);
  const Json range =
      last_line(run_program("dump --json --records --from 7 --to 12 " + partition).out);

  EXPECT_EQ(producer["batches"].items().size(), 5U);
  ASSERT_EQ(range["records"].items().size(), 5U);
  EXPECT_EQ(range["records"].items()[0]["offset"].as_integer(), 7);
}

TEST_F(Commands, DumpStreamsJsonLinesThatEndInASummary) {
  const ProgramRun run = run_program("dump --jsonl --records " + make_partition());

  const Json summary = last_line(run.out);
  EXPECT_EQ(summary["kind"].as_string(), "summary");
  EXPECT_EQ(summary["logEndOffset"].as_integer(), 31);
  // Records, batches, time index entries; one each of aborted index entry, snapshot, aborted
  // transaction, producer, summary.
  EXPECT_EQ(std::count(run.out.begin(), run.out.end(), '\n'), 31 + 7 + 2 + 5);
}

TEST_F(Commands, ConsumeShowsWhatProduceTook) {
  const std::string partition = make_partition();

  const ProgramRun all = run_program("consume --read-uncommitted " + partition);
  const ProgramRun committed = run_program("consume " + partition);
  const ProgramRun part = run_program("consume --from 3 --max 2 --offsets --keys " + partition);

  EXPECT_EQ(std::count(all.out.begin(), all.out.end(), '\n'), 30);
  EXPECT_EQ(std::count(committed.out.begin(), committed.out.end(), '\n'), 10);
  EXPECT_EQ(part.out, "3\tnull\tk3:line 3\n4\tnull\tk4:line 4\n");
  EXPECT_EQ(committed.errors, "");
  EXPECT_EQ(run_program("consume --read-committed " + partition).out, committed.out);
  EXPECT_EQ(run_program("consume --from 99 " + partition).exit_code, 2);
  EXPECT_EQ(run_program("consume --read-committed --read-uncommitted " + partition).exit_code, 2);
}

TEST_F(Commands, ConsumeFailsBehindTheLastRecordWhenDurableOnesAreLost) {
  const std::string partition = make_partition();
  const auto size = fs::file_size(first_log());
  const auto expect_loss = [&](const std::string& arguments, const std::string& offset) {
    SCOPED_TRACE(arguments);
    const ProgramRun run = run_program("consume " + arguments + partition);
    EXPECT_EQ(run.exit_code, 1);
    EXPECT_TRUE(is_one_error_line(run.errors)) << run.errors;
    EXPECT_NE(run.errors.find("offset " + offset), std::string::npos) << run.errors;
    return run;
  };

  fs::resize_file(first_log(), size - 1);
  const ProgramRun cut = expect_loss("--read-uncommitted ", "30");
  expect_loss("", "30");
  const ProgramRun not_shown =
      run_program("consume --read-uncommitted --high-watermark 20 " + partition);
  write_file(first_log(), std::string(500, 'x'));
  expect_loss("", "0");
  expect_loss("--from 3 ", "0");
  write_file(first_log(), "");
  expect_loss("", "0");
  fs::remove(first_log());
  const ProgramRun removed = expect_loss("", "0");
  const ProgramRun removed_state = run_program("state " + partition);
  fs::create_directory(first_log());
  expect_loss("", "0");

  EXPECT_EQ(std::count(cut.out.begin(), cut.out.end(), '\n'), 30);
  EXPECT_NE(cut.errors.find("00000000000000000000.log"), std::string::npos) << cut.errors;
  EXPECT_NE(cut.errors.find(", byte "), std::string::npos) << cut.errors;
  EXPECT_EQ(not_shown.exit_code, 0) << not_shown.errors;
  EXPECT_EQ(std::count(not_shown.out.begin(), not_shown.out.end(), '\n'), 20);
  EXPECT_NE(removed.errors.find("there is no .log file"), std::string::npos) << removed.errors;
  EXPECT_EQ(removed_state.errors.find("byte"), std::string::npos) << removed_state.errors;
}

TEST_F(Commands, ProduceSplitsKeysAndCompresses) {
  EXPECT_EQ(
      run_program("produce " + at("c-0") + " --key-separator : --codec zstd --json <" + lines(3))
          .exit_code,
      0);

  EXPECT_EQ(run_program("consume --keys " + at("c-0")).out, "k0\tline 0\nk1\tline 1\nk2\tline 2\n");
}

TEST_F(Commands, StateGoesBackToAnEarlierOffset) {
  const std::string partition = make_partition();

  const Json now = last_line(run_program("state --json " + partition).out);
  const Json before = last_line(run_program("state --json --at 20 " + partition).out);

  EXPECT_EQ(now["lastStableOffset"].as_integer(), 31);
  EXPECT_EQ(now["abortedTransactions"].items().size(), 1U);
  EXPECT_EQ(before["logEndOffset"].as_integer(), 20);
  EXPECT_EQ(before["lastStableOffset"].as_integer(), 10);
  ASSERT_EQ(before["openTransactions"].items().size(), 1U);
  EXPECT_EQ(before["openTransactions"].items()[0]["producerId"].as_integer(), 7);
  EXPECT_EQ(before["producers"].items()[0]["lastSeq"].as_integer(), 9);
  EXPECT_TRUE(before["abortedTransactions"].items().empty());
  EXPECT_EQ(run_program("state --at 99 " + partition).exit_code, 2);
}

TEST_F(Commands, RecoverCutsDamageOnlyWhenTold) {
  const std::string partition = make_partition();
  const auto size = static_cast<std::streamoff>(fs::file_size(first_log()));
  flip(first_log(), size - 90);
  // Without them opening reads every batch above the last snapshot, and finds it.
  fs::remove(at(".kafka_cleanshutdown"));
  fs::remove(at("demo-0/oncelog.sidecar"));

  const ProgramRun refused = run_program("recover --json " + partition);
  const ProgramRun cut = run_program("recover --json --on-damage cut " + partition);
  const ProgramRun verified = run_program("verify " + partition);

  EXPECT_EQ(refused.exit_code, 1);
  EXPECT_NE(refused.errors.find("00000000000000000000.log"), std::string::npos) << refused.errors;
  EXPECT_EQ(cut.exit_code, 0) << cut.errors;
  const Json report = last_line(cut.out)["logs"].items()[0]["report"];
  EXPECT_EQ(report["verdict"].as_string(), "damage");
  EXPECT_GT(report["keptBytes"].as_integer(), 0);
  EXPECT_EQ(verified.exit_code, 0) << verified.errors;
}

TEST_F(Commands, RecoverBuildsDerivedFilesAgainThatAreTooLarge) {
  for (const bool sidecar : {true, false}) {
    for (const std::string name : {"00000000000000000000.index", "00000000000000000000.timeindex",
                                   "00000000000000000000.txnindex"}) {
      SCOPED_TRACE(name + (sidecar ? " with a sidecar" : ""));
      fs::remove_all(at("demo-0"));
      fs::remove(at(".kafka_cleanshutdown"));
      fs::remove(at("recovery-point-offset-checkpoint"));
      const std::string partition = make_partition();
      if (!sidecar) fs::remove(partition + "/oncelog.sidecar");
      fs::resize_file(partition + "/" + name, 24ULL << 30);

      const ProgramRun verified = run_program("verify " + partition);
      const ProgramRun consumed = run_program("consume --read-committed " + partition);
      const ProgramRun recovered = run_program("recover --json " + partition);
      const ProgramRun again = run_program("verify " + partition);

      EXPECT_EQ(verified.exit_code, 1) << verified.out;
      EXPECT_NE(verified.errors.find(name), std::string::npos) << verified.errors;
      EXPECT_EQ(std::count(consumed.out.begin(), consumed.out.end(), '\n'), 10);
      EXPECT_EQ(recovered.exit_code, 0) << recovered.errors;
      const Json rebuilt = last_line(recovered.out)["logs"].items()[0]["report"]["rebuilt"];
      ASSERT_EQ(rebuilt.items().size(), 1U) << recovered.out;
      EXPECT_EQ(rebuilt.items()[0].as_string(), name);
      EXPECT_EQ(again.exit_code, 0) << again.errors;
    }
  }
}

TEST_F(Commands, ScriptsTellWhyTheyCannotRun) {
  write_file(at("bad.jsonl"), "{\"op\":\"open\"}\n{\"op\":\"fly\"}\n");
  write_file(at("cut.jsonl"), "{\"op\":\"power_cut\",\"mode\":\"torn\"}\n");
  write_file(at("wrong.jsonl"), "{\"op\":\"open\",\"expect\":{\"logEndOffset\":7}}\n");

  const ProgramRun bad = run_program("script " + at("bad.jsonl"));
  const ProgramRun cut = run_program("script " + at("cut.jsonl"));
  const ProgramRun wrong = run_program("script " + at("wrong.jsonl"));

  EXPECT_EQ(bad.exit_code, 2);
  EXPECT_EQ(bad.out, "");
  EXPECT_NE(bad.errors.find("line 2"), std::string::npos);
  EXPECT_EQ(cut.exit_code, 2);
  EXPECT_EQ(wrong.exit_code, 1);
  EXPECT_EQ(wrong.errors, "line 1: logEndOffset: wanted 7, got 0\n");
  EXPECT_EQ(run_program("script " + at("missing.jsonl")).exit_code, 2);
}

TEST_F(Commands, ScriptsOnADirectoryLeaveItBehind) {
  write_file(at("s.jsonl"), "{\"op\":\"open\"}\n{\"op\":\"append\",\"count\":3}\n");

  EXPECT_EQ(run_program("script --dir " + at("data") + " " + at("s.jsonl")).exit_code, 0);

  const ProgramRun consumed = run_program("consume " + at("data/t-0"));
  EXPECT_EQ(consumed.out, "v0\nv1\nv2\n");
}

TEST_F(Commands, DemoKeepsItsPromises) {
  const ProgramRun run = run_program("demo --seconds 1 --json");

  EXPECT_EQ(run.exit_code, 0) << run.errors;
  const Json report = last_line(run.out);
  EXPECT_GT(report["acknowledgedRecords"].as_integer(), 0);
  EXPECT_EQ(report["acknowledgedRecords"].as_integer(), report["foundRecords"].as_integer());
  EXPECT_TRUE(report["broken"].items().empty());
  const std::string io(report["io"].as_string());
  EXPECT_TRUE(io.starts_with("io_uring") || io.starts_with("posix")) << io;
}

}  // namespace
}  // namespace oncelog::tools
