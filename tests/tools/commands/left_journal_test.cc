// A journal that a crash has left: who reads beside it is told, and so is who applies it.
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/record_batch.h"

#include "index/text_files.h"
#include "storage/journal/journal_frame.h"
#include "tests/tools/run_program.h"
#include "tools/common/io_files.h"

namespace oncelog::tools {
namespace {

class LeftJournal : public ::testing::Test {
 protected:
  std::string at(const std::string& name) const { return root_.path() + "/" + name; }
  void SetUp() override {
    std::ofstream(at("lines")) << "one\ntwo\n";
    ASSERT_EQ(run_program("produce " + at("data/t-0") + " <" + at("lines")).exit_code, 0);
    ASSERT_EQ(run_program("produce " + at("data/other-0") + " <" + at("lines")).exit_code, 0);
    std::ifstream metadata(at("data/t-0/partition.metadata"));
    const std::string text{std::istreambuf_iterator<char>(metadata), {}};
    leave_journal(decode_partition_metadata(text).value());
  }

  /// One entry of t-0, whose place in the log is not there.
  void leave_journal(const Uuid& topic_id) const {
    JournalEntry entry;
    entry.topic_id = topic_id.bytes;
    entry.topic = "t";
    entry.end_offset = 100;
    entry.position = 5000;
    entry.previous_position = 4900;
    std::vector<Buffer> batches;
    RecordBatchBuilder batch({.base_offset = 99});
    batch.add({.timestamp_ms = 1, .value = std::string(32, 'v')});  // 100 bytes
    batches.push_back(std::move(batch).finish());
    JournalFrame frame;
    frame.add(entry, batches);
    std::ofstream file(at("data/oncelog.journal"), std::ios::binary);
    const auto write = [&](std::span<const std::byte> bytes) {
      file.write(reinterpret_cast<const char*>(bytes.data()),
                 static_cast<std::streamsize>(bytes.size()));
    };
    write(encode_journal_header({.generation = 7}));
    write(encode_journal_header({.generation = 7}));
    write(frame.finish(7, 1).bytes());
  }

  TemporaryDirectory root_ = TemporaryDirectory::make("oncelog-journal").value();
};

TEST_F(LeftJournal, IsNamedOnceForAllPartitions) {
  for (const std::string command : {"explain-lso ", "state "}) {
    const std::string errors = run_program(command + at("data")).errors;

    const std::size_t first = errors.find("was left by a crash");
    EXPECT_NE(first, std::string::npos) << errors;
    EXPECT_EQ(errors.rfind("was left by a crash"), first) << errors;
  }
}

TEST_F(LeftJournal, ReadersReportBatchesThatDoNotContinueTheLog) {
  const std::string log = at("data/t-0");
  for (const std::string& command :
       {"state " + log, "explain-lso " + log, "consume " + log, "compare " + log + " " + log,
        "checkpoint " + log + " " + at("copy")}) {
    const ProgramRun run = run_program(command);
    EXPECT_EQ(run.exit_code, 1) << command << ": " << run.errors;
    EXPECT_NE(run.errors.find("do not continue this log"), std::string::npos) << command;
  }
}

TEST_F(LeftJournal, ReadersOfAnotherLogMentionIt) {
  const std::string log = at("data/other-0");
  for (const std::string& command :
       {"state " + log, "explain-lso " + log, "consume " + log, "compare " + log + " " + log,
        "view " + log + " -o " + at("page")}) {
    const ProgramRun run = run_program(command);
    EXPECT_EQ(run.exit_code, 0) << command << ": " << run.errors;
    EXPECT_NE(run.errors.find("oncelog.journal was left by a crash"), std::string::npos) << command;
  }
}

// Then the journal is gone: nobody else could tell that something of another log was in it.
TEST_F(LeftJournal, WhatDoesNotBelongToItsLogIsToldOfByWhoAppliesIt) {
  const ProgramRun run = run_program("recover " + at("data/other-0"));

  EXPECT_EQ(run.exit_code, 0) << run.errors;
  EXPECT_NE(run.errors.find("oncelog.journal: t-0: 100 bytes"), std::string::npos) << run.errors;
}

TEST_F(LeftJournal, RecoverUnblocksARestoreIntoADirectoryWithoutPartitions) {
  ASSERT_EQ(run_program("checkpoint " + at("data/t-0") + " " + at("backup")).exit_code, 1);
  ASSERT_EQ(run_program("recover --accept-loss " + at("backup")).exit_code, 0);
  std::filesystem::remove_all(at("data/t-0"));
  std::filesystem::remove_all(at("data/other-0"));
  const std::string restore = "checkpoint " + at("backup/t-0") + " " + at("data");
  ASSERT_NE(run_program(restore).errors.find("run `oncelog recover`"), std::string::npos);

  const ProgramRun recovered = run_program("recover " + at("data"));

  EXPECT_EQ(recovered.exit_code, 1);
  EXPECT_NE(recovered.errors.find("cannot restore the records of t-0"), std::string::npos);
  const ProgramRun restored = run_program(restore);
  EXPECT_EQ(restored.exit_code, 0) << restored.errors;
}

}  // namespace
}  // namespace oncelog::tools
