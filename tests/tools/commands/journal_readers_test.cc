// The commands on records that only a journal has, after a crash and next to a running store.
#include <atomic>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <thread>

#include <gtest/gtest.h>

#include "oncelog/producer.h"
#include "oncelog/store.h"
#include "oncelog/transaction_coordinator.h"

#include "tests/support/assert_ok.h"
#include "tests/support/waiting.h"
#include "tests/tools/migrate/source_fixture.h"
#include "tests/txn/offline/journal_image.h"

namespace oncelog::tools {
namespace {

class JournalReaders : public SourceFixture {
 protected:
  void expect_output(const std::string& arguments, const std::string& part) const {
    const std::string out = run(arguments).out;
    EXPECT_NE(out.find(part), std::string::npos) << arguments << '\n' << out;
  }

  static std::string values_below(Offset end) {
    std::string lines;
    for (Offset offset = 0; offset < end; ++offset)
      lines += text("v{}-0\n", offset);
    return lines;
  }

  /// Runs each read-only command on data/t-0, whose records are `values_below(end)`.
  void expect_commands_see(Offset end) const {
    const std::string log_end = text("\"logEndOffset\":{}", end);
    EXPECT_EQ(run("consume @data/t-0").out, values_below(end));
    expect_output("consume @data/t-0 --last 1", text("v{}-0", end - 1));
    expect_output("verify @data --deep --json", log_end);
    expect_output("state @data --json", log_end);
    expect_output("explain-lso @data/t-0 --json", text("\"lastStableOffset\":{}", end));
    expect_output("dump @data/t-0 --text", text("v{}-0", end - 1));
    run("view @data/t-0 -o @page.html");
    const std::string page = read_text_file(at("page.html")).value();
    EXPECT_NE(page.find(text("log end offset {}", end)), std::string::npos);
    run("checkpoint @data @copy");
    EXPECT_FALSE(std::filesystem::exists(at("copy/oncelog.journal")));
    EXPECT_EQ(committed("copy/t-0"), values_below(end));
    expect_output("compare @data/t-0 @copy/t-0", text("both end at offset {}", end));
  }
};

/// Segment 0 has offsets 0 to 2, but its file only offset 0. Segment 3, with 3 and 4, has no file.
class CommandsAfterAKill : public JournalReaders {
 protected:
  void SetUp() override {
    append_bytes(segment("data/t-0"), image_.append());
    std::ofstream(at("data/t-0/partition.metadata")) << image_.partition_metadata();
    for (int offset = 1; offset < 5; ++offset) {
      if (offset == 3) image_.roll();
      image_.append();
    }
    write_journal(image_.file());
    std::filesystem::create_directory(at("data/run_oncelog_recover_first"));
  }

  void write_journal(const testing::JournalImage::Bytes& bytes) const {
    std::filesystem::remove(at("data/oncelog.journal"));
    append_bytes(at("data/oncelog.journal"), bytes);
  }

  void expect_replayed() const {
    EXPECT_FALSE(std::filesystem::exists(at("data/oncelog.journal")));
    EXPECT_FALSE(std::filesystem::exists(at("data/run_oncelog_recover_first")));
    expect_output("consume @data/t-0", "v3-0\nv4-0\n");
  }

  testing::JournalImage image_;
};

TEST_F(CommandsAfterAKill, ReadersSeeEveryRecordAndModifyNothing) {
  const auto before = contents("data");

  expect_commands_see(5);
  expect_output("dump --text " + segment("data/t-0"), "v2-0");
  expect_output("verify " + segment("data/t-0"), "3 batches");
  run("migrate @data --to-files @out");

  EXPECT_EQ(committed("out/data/t-0"), values_below(5));
  EXPECT_TRUE(contents("data") == before);
}

TEST_F(CommandsAfterAKill, ReadersReportACorruptJournal) {
  auto journal = image_.file();
  journal.at(testing::JournalImage::position_in_frame(3)) ^= std::byte{1};
  write_journal(journal);

  for (const char* command :
       {"verify @data", "consume @data/t-0", "dump @data/t-0", "state @data/t-0",
        "explain-lso @data/t-0", "compare @data/t-0 @data/t-0", "checkpoint @data/t-0 @copy",
        "migrate @data --to-files @out"}) {
    expect_failure(command, 1, "corrupt journal");
  }
}

TEST_F(CommandsAfterAKill, TheGuardIsDescribedAndIsNotAFinding) {
  expect_output("verify @data", "prevents Kafka from starting while oncelog.journal exists");
  EXPECT_EQ(run("checkpoint @data @copy").errors, "");
  const std::string with_guard = run("verify @data --json").out;
  std::filesystem::remove(at("data/run_oncelog_recover_first"));

  expect_output("verify @data --json", with_guard.substr(with_guard.find("\"noteCount\""), 14));
}

TEST_F(CommandsAfterAKill, ARemovedJournalIsAnErrorUntilTheLossIsAccepted) {
  std::filesystem::remove(at("data/oncelog.journal"));
  const char* const loss = "oncelog.journal was removed before its replay";

  expect_failure("consume @data/t-0", 1, loss);
  for (const char* command :
       {"verify @data", "recover @data", "verify @data", "checkpoint @data @copy"}) {
    expect_failure(command, 1, loss);
  }
  expect_output("recover @data --accept-loss --dry-run --json",
                R"("journalLosses":[{"file":"oncelog-lost-journal-0-0.missing","accepted":true}])");
  expect_output("recover @data --accept-loss", "the loss of journal records is acknowledged");

  run("verify @data");
  EXPECT_FALSE(std::filesystem::exists(at("data/run_oncelog_recover_first")));
}

TEST_F(CommandsAfterAKill, AnInvalidHeaderNamesTheWayOut) {
  write_journal({});

  expect_failure("recover @data", 1, "move it out of the data directory");
}

TEST_F(CommandsAfterAKill, CommandsThatWriteReplayFirst) {
  std::filesystem::copy(at("data"), at("crashed"), std::filesystem::copy_options::recursive);
  const auto before = contents("data");
  for (const std::string command : {"recover @data", "repair @data", "delete-records @data/t-0 3",
                                    "scrub @data", "produce @data/t-0 </dev/null"}) {
    SCOPED_TRACE(command);
    if (!command.starts_with("scrub") && !command.starts_with("produce"))
      run(command + " --dry-run");
    EXPECT_TRUE(contents("data") == before);
    run(command);
    expect_replayed();
    std::filesystem::remove_all(at("data"));
    std::filesystem::copy(at("crashed"), at("data"), std::filesystem::copy_options::recursive);
  }
}

class CommandsNextToAStore : public JournalReaders {
 protected:
  void start(StoreOptions options, const LogOptions& log_options) {
    options.data_dirs = {at("data")};
    options.commit = CommitStrategy::kSharedJournal;
    store_ = Store::open(options).value();
    log_ = store_->open_log({"t", 0}, log_options).value();
    ASSERT_TRUE(
        test::eventually([&] { return std::filesystem::exists(at("data/oncelog.journal")); }));
  }

  void append_next() {
    EXPECT_OK(log_->append(testing::make_batch({.value = text("v{}-", end_.load())})));
    ++end_;
  }

  std::shared_ptr<Store> store_;
  std::shared_ptr<Log> log_;
  std::atomic<Offset> end_{0};
};

TEST_F(CommandsNextToAStore, ReadersSeeEveryAcknowledgedRecord) {
  start({.background = false}, {.segment_bytes = 1000});
  while (end_ < 40)
    append_next();

  expect_commands_see(40);
}

TEST_F(CommandsNextToAStore, ExplainLsoFindsTheTransactionOfARunningAndOfAKilledStore) {
  start({.background = false}, {});
  const auto coordinator = TransactionCoordinator::open(store_, {.partitions = 1}).value();
  const auto producer = Producer::open({store_, coordinator}, {.transactional_id = "shop"}).value();
  ASSERT_OK(producer->begin());
  ASSERT_OK(producer->send({"t", 0}, {.key = "k", .value = "v"}));
  ASSERT_OK(producer->flush());
  // Nothing writes, so the copy is what a kill would leave.
  std::filesystem::copy(at("data"), at("killed"), std::filesystem::copy_options::recursive);

  expect_output("explain-lso @data/t-0", "shop");
  expect_output("explain-lso @killed/t-0", "shop");
}

TEST_F(CommandsNextToAStore, ConsumeFollowsNewRecords) {
  start({.background = false}, {.segment_bytes = 1000});
  append_next();
  const std::jthread writer([&] {
    test::eventually([&] {
      const auto seen = read_text_file(at("seen"));
      return seen.ok() && !seen->empty();
    });
    while (end_ < 30)
      append_next();
  });

  run("consume @data/t-0 --follow --max 30 | tee @seen");

  EXPECT_EQ(read_text_file(at("seen")).value(), values_below(30));
}

TEST_F(JournalReaders, ConsumeSaysWhichOpenTransactionItWaitsFor) {
  append(0,
         testing::make_batch({.producer_id = 1, .epoch = 0, .sequence = 0, .transactional = true}));
  const auto notice = [&] {
    const Result<std::string> errors = read_text_file(at("errors"));
    return errors.ok() ? *errors : "";
  };
  const std::jthread committer([&] {
    test::eventually([&] { return !notice().empty(); });
    append(1, testing::make_marker(1, 0, ControlType::kCommit));
  });

  run("consume @data/t-0 --follow --max 1 2>@errors | tee @seen");

  EXPECT_NE(notice().find("waiting at the last stable offset 0"), std::string::npos) << notice();
  EXPECT_EQ(read_text_file(at("seen")).value(), "v0\n");
}

// The journal is so small that the store overwrites its frames while they are read.
TEST_F(CommandsNextToAStore, ReadersMissNothingWhileTheJournalWrapsAndSegmentsRoll) {
  start({.journal_bytes_max = 256 << 10}, {.segment_bytes = 20'000});
  const std::jthread writer([&](const std::stop_token& stop) {
    while (!stop.stop_requested())
      append_next();
  });

  for (int round = 0; (round < 10 || end_ < 500) && !HasFailure(); ++round) {
    const std::string acknowledged = values_below(end_);
    run("verify @data");
    EXPECT_TRUE(run("consume @data/t-0").out.starts_with(acknowledged));
    run(text("checkpoint @data/t-0 @copy{}", round));
    EXPECT_TRUE(committed(text("copy{}/t-0", round)).starts_with(acknowledged));
  }
}

}  // namespace
}  // namespace oncelog::tools
