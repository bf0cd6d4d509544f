// The program in hands that mean no good: closed streams, odd numbers, files that cannot be read.
#include <filesystem>
#include <fstream>
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/run_program.h"
#include "tools/common/io_files.h"
#include "tools/common/json.h"

namespace oncelog::tools {
namespace {

namespace fs = std::filesystem;

class HostileUse : public ::testing::Test {
 protected:
  std::string at(const std::string& name) const { return root_.path() + "/" + name; }
  std::string file(const std::string& name, const std::string& content) const {
    std::ofstream(at(name), std::ios::binary) << content;
    return at(name);
  }
  /// A partition with so many records.
  std::string partition(int records) const {
    std::string text;
    for (int i = 0; i < records; ++i)
      text += std::to_string(i) + "\n";
    EXPECT_EQ(run_program("produce " + at("t-0") + " <" + file("lines", text)).exit_code, 0);
    return at("t-0");
  }

  TemporaryDirectory root_ = TemporaryDirectory::make("oncelog-hostile").value();
};

Json parsed(const ProgramRun& run) {
  const auto json = parse_json(run.out);
  EXPECT_TRUE(json.ok()) << run.out << run.errors;
  return json.ok() ? *json : Json();
}

// An eventfd took the number of the closed stream, and reading lines waited for it for ever.
TEST_F(HostileUse, AClosedStandardInputIsAnErrorAndNoEndlessWait) {
  const ProgramRun run = run_program("produce " + at("t-0") + " <&-");

  EXPECT_EQ(run.exit_code, 2);
  EXPECT_NE(run.errors.find("standard input"), std::string::npos) << run.errors;
}

// Clients were sent to a port that cannot be.
TEST_F(HostileUse, AnAddressThatNoClientCanConnectToIsRefused) {
  const std::string no_directory = file("file", "");
  for (const std::string address : {"a:70000", "a:0", "a:-1", ":9092", "a:b", "[::1]:70000"}) {
    const ProgramRun run =
        run_program("serve " + no_directory + " --port 0 --advertise " + address);
    EXPECT_EQ(run.exit_code, 2);
    EXPECT_NE(run.errors.find("--advertise"), std::string::npos) << run.errors;
  }
}

// What could not be read to its end was taken for all there is, and committed.
TEST_F(HostileUse, InputThatFailsIsNoEndOfInput) {
  const ProgramRun run = run_program("produce " + at("t-0") + " --transaction <" + root_.path());

  EXPECT_EQ(run.exit_code, 2);
  EXPECT_NE(run.errors.find("standard input"), std::string::npos) << run.errors;
}

// The transaction stayed open, and nobody could read committed records behind it.
TEST_F(HostileUse, ATransactionThatCannotBeFinishedIsAborted) {
  const std::string lines = file("lines", "a\nb\n" + std::string(2 << 20, 'x') + "\nc\n");

  const ProgramRun run = run_program("produce " + at("t-0") + " --transaction --json <" + lines);

  EXPECT_EQ(run.exit_code, 2);
  EXPECT_NE(run.errors.find("t-0"), std::string::npos) << run.errors;
  EXPECT_FALSE(parsed(run)["ok"].as_bool(true));
  EXPECT_EQ(parsed(run)["records"].as_integer(), 2);
  const Json state = parsed(run_program("state " + at("t-0") + " --json"));
  EXPECT_TRUE(state["openTransactions"].items().empty());
  EXPECT_EQ(state["abortedTransactions"].items().size(), 1U);
}

// A hundred lines were one batch, however long they were.
TEST_F(HostileUse, LongLinesMakeMoreBatchesAndNoError) {
  std::string text;
  for (int i = 0; i < 100; ++i)
    text += std::string(30'000, 'x') + "\n";

  const ProgramRun run = run_program("produce " + at("t-0") + " --json <" + file("lines", text));

  EXPECT_EQ(run.exit_code, 0) << run.errors;
  EXPECT_EQ(parsed(run)["records"].as_integer(), 100);
}

TEST_F(HostileUse, ATransactionFindsAProducerIdBesideTheLargest) {
  const std::string lines = file("lines", "a\n");
  ASSERT_EQ(run_program("produce " + at("t-0") + " --producer-id 9223372036854775807 <" + lines)
                .exit_code,
            0);

  const ProgramRun run = run_program("produce " + at("t-0") + " --transaction --json <" + lines);

  EXPECT_EQ(run.exit_code, 0) << run.errors;
  EXPECT_GT(parsed(run)["producerId"].as_integer(-1), 1LL << 52) << "a broker may assign this id";
  EXPECT_LT(parsed(run)["producerId"].as_integer(-1), 1LL << 53);
}

// Offsets are copied from file names, and leading zeros once made them octal.
TEST_F(HostileUse, NumbersAreDecimalAndFit64Bits) {
  const std::string directory = partition(100);

  const Json state =
      parsed(run_program("state " + directory + " --json --at 00000000000000000050"));

  EXPECT_EQ(state["logEndOffset"].as_integer(), 50);
  for (const std::string number : {"0x10", "9223372036854775808", "1e1", "+1", "' 1'", "''"}) {
    const ProgramRun run = run_program("state " + directory + " --at " + number);
    EXPECT_EQ(run.exit_code, 2) << number;
    EXPECT_NE(run.errors.find("--at"), std::string::npos) << run.errors;
  }
}

TEST_F(HostileUse, AnOffsetOutsideTheLogIsRefusedWithTheLogsName) {
  const ProgramRun run = run_program("state " + partition(3) + " --at 4");

  EXPECT_EQ(run.exit_code, 2);
  EXPECT_NE(run.errors.find("t-0"), std::string::npos) << run.errors;
}

// `dump --json` broke off in the middle of its document.
TEST_F(HostileUse, ADumpIsAWholeDocumentWhateverCannotBeRead) {
  const std::string directory = partition(3);
  std::ofstream(directory + "/00000000000000000000.timeindex").close();
  fs::resize_file(directory + "/00000000000000000000.timeindex", std::uintmax_t{5} << 30);

  const ProgramRun run = run_program("dump " + directory + " --json --records");

  EXPECT_EQ(run.exit_code, 1);
  EXPECT_NE(run.errors.find("00000000000000000000.timeindex"), std::string::npos) << run.errors;
  EXPECT_EQ(parsed(run)["records"].items().size(), 3U);
  EXPECT_EQ(parsed(run)["logEndOffset"].as_integer(), 3);
}

TEST_F(HostileUse, RecoverOfNoPartitionsSaysSoInJsonToo) {
  file("meta.properties", "");

  const ProgramRun run = run_program("recover " + root_.path() + " --json");

  EXPECT_EQ(run.exit_code, 0) << run.errors;
  EXPECT_TRUE(parsed(run)["logs"].items().empty());
}

// No store opens there, so it is not fine.
TEST_F(HostileUse, VerifyOfADataDirectoryLooksAtItsMetaProperties) {
  partition(3);
  EXPECT_EQ(run_program("verify " + root_.path()).exit_code, 0);
  file("meta.properties", "version=1\n");

  const ProgramRun run = run_program("verify " + root_.path());

  EXPECT_EQ(run.exit_code, 1);
  EXPECT_NE(run.errors.find("meta.properties"), std::string::npos) << run.errors;
}

TEST_F(HostileUse, ATopicIdThatCannotBeReadIsTroubleForVerifyOnly) {
  const std::string directory = partition(3);
  fs::remove(directory + "/partition.metadata");
  fs::create_directory(directory + "/partition.metadata");

  const ProgramRun verify = run_program("verify " + directory);

  EXPECT_EQ(verify.exit_code, 2);
  EXPECT_NE(verify.errors.find("partition.metadata"), std::string::npos) << verify.errors;
  EXPECT_EQ(run_program("consume " + directory).exit_code, 0);
}

// A directory there cannot be read as a file, by root neither.
TEST_F(HostileUse, VerifyIsNotFineWhenItCouldNotReadWhatItNeeds) {
  const std::string directory = partition(3);
  const std::string checkpoint = at("recovery-point-offset-checkpoint");
  fs::remove(checkpoint);
  fs::create_directory(checkpoint);

  const ProgramRun run = run_program("verify " + directory);

  EXPECT_EQ(run.exit_code, 2);
  EXPECT_NE(run.errors.find("recovery-point-offset-checkpoint"), std::string::npos) << run.errors;
}

// The log cannot be closed: its index has no place.
TEST_F(HostileUse, VerifyNamesADirectoryThatStandsInTheWay) {
  const std::string directory = partition(3);
  const std::string index = directory + "/00000000000000000000.index";
  fs::remove(index);
  fs::create_directory(index);

  const ProgramRun run = run_program("verify " + directory);

  EXPECT_EQ(run.exit_code, 1);
  EXPECT_NE(run.errors.find(".index: a directory"), std::string::npos) << run.errors;
}

TEST_F(HostileUse, AScriptWithoutEndIsRefused) {
  const ProgramRun run = run_program("script /dev/zero");

  EXPECT_EQ(run.exit_code, 2);
  EXPECT_NE(run.errors.find("/dev/zero"), std::string::npos) << run.errors;
}

// The simulated clock counts nanoseconds in 64 bits.
TEST_F(HostileUse, AScriptCannotMoveTheClockOutOfItsRange) {
  const std::string script = file("script",
                                  "{\"op\":\"advance\",\"ms\":9223372036854775807}\n"
                                  "{\"op\":\"advance\",\"ms\":-9223372036854775807}\n"
                                  "{\"op\":\"clock\",\"ms\":9223372036854775807}\n"
                                  "{\"op\":\"clock\",\"ms\":0,\"expect\":{\"ok\":true}}\n");

  const ProgramRun run = run_program("script " + script + " --sim 1");

  EXPECT_EQ(run.exit_code, 0) << run.errors;
  EXPECT_NE(run.out.find("the clock goes from 0"), std::string::npos) << run.out;
}

}  // namespace
}  // namespace oncelog::tools
