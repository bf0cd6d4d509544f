// `oncelog recover` ends a crashed job's transaction, but only if it has seen the whole store.
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "oncelog/producer.h"

#include "tests/support/sim_machine.h"
#include "tests/tools/metadata/metadata_log.h"
#include "tests/tools/run_program.h"
#include "tools/common/io_files.h"
#include "tools/common/system_files.h"

namespace oncelog::tools {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class RecoverJob : public ::testing::Test {
 protected:
  std::string at(const std::string& name) const { return root_.path() + "/" + name; }
  std::string segment(const std::string& log) const { return at(text("a/{}/{:020}.log", log, 0)); }

  /// One transaction has committed, and a second is open in t-0 and t-1. All records have expired.
  void crash(const std::vector<std::string>& data_dirs,
             CommitStrategy commit = CommitStrategy::kPerLog) const {
    oncelog::testing::SimMachine machine;
    machine.options().commit = commit;
    machine.options().reserve_bytes = 0;
    machine.options().journal_bytes_max = 256 << 10;
    ASSERT_OK(machine.start(data_dirs));
    Backend backend{machine.shared_store()};
    for (const std::int32_t partition : {0, 1, 2})
      ASSERT_OK(backend.store->open_log({"t", partition}, LogOptions{.retention_ms = 1}));
    backend.coordinator =
        TransactionCoordinator::open(backend.store, {.log_config = {{"segment.bytes", "2000000"}}})
            .value();
    const auto producer = Producer::open(backend, {.transactional_id = "job"}).value();
    for (const bool commits : {true, false}) {
      ASSERT_OK(producer->begin());
      for (const std::int32_t partition : {0, 1})
        ASSERT_OK(producer->send({"t", partition},
                                 {.timestamp_ms = 1, .value = commits ? "one" : "two"}));
      ASSERT_OK(commits ? producer->commit() : producer->flush());
    }
    ASSERT_OK(backend.store->checkpoint());
    machine.disk().kill(1);
    for (const std::string& path : machine.disk().paths()) {
      if (!path.ends_with('/'))
        save("/" + path, machine.disk().read_file("/" + path).value());
      else
        std::filesystem::create_directories("/" + path);
    }
  }

  static void save(const std::filesystem::path& path, const std::vector<std::byte>& bytes) {
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path).write(reinterpret_cast<const char*>(bytes.data()), std::ssize(bytes));
  }

  static void corrupt(const std::string& path) { std::fstream(path).seekp(64) << "bad"; }

  std::map<std::string, std::string> files_ending_in(const std::string& suffix) const {
    std::map<std::string, std::string> files;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(root_.path())) {
      const std::string path = entry.path();
      if (entry.is_regular_file() && path.ends_with(suffix))
        files[path] = read_text_file(path).value();
    }
    EXPECT_FALSE(files.empty());
    return files;
  }

  ProgramRun recover(const std::string& arguments) const {
    return run_program("recover " + at(arguments));
  }
  std::string explain() const { return run_program("explain-lso " + at("a/t-0")).out; }

  void expect_ended(const std::string& arguments) const {
    const ProgramRun run = recover(arguments);
    EXPECT_EQ(run.exit_code, 0) << run.errors;
    EXPECT_THAT(run.out, HasSubstr("aborted the interrupted transaction of transactional id job"));
    EXPECT_THAT(explain(), HasSubstr("high watermark 4, last stable offset 4"));
    EXPECT_EQ(run_program("consume --read-committed " + at("a/t-0")).out, "one\n");
  }

  void expect_kept(const std::string& arguments, int exit_code, const std::string& obstacle) const {
    const ProgramRun run = recover(arguments);
    EXPECT_EQ(run.exit_code, exit_code) << run.errors;
    EXPECT_THAT(run.out, HasSubstr(obstacle));
    EXPECT_THAT(run.out, HasSubstr("next: resolve this and run `oncelog recover " + at("a")));
    EXPECT_THAT(explain(), HasSubstr("open transaction"));
  }

  TemporaryDirectory root_ = TemporaryDirectory::make("oncelog-recover").value();
};

TEST_F(RecoverJob, AbortsOnceAndKeepsSettingsTopicsAndExpiredRecords) {
  crash({at("a")}, CommitStrategy::kSharedJournal);
  const auto settings = files_ending_in("oncelog.settings");
  const auto topics = files_ending_in("partition.metadata");
  EXPECT_THAT(explain(), HasSubstr("oncelog recover " + at("a")));
  EXPECT_THAT(explain(), Not(HasSubstr("running")));

  expect_ended("a");

  EXPECT_EQ(files_ending_in("oncelog.settings"), settings);
  EXPECT_EQ(files_ending_in("partition.metadata"), topics);
  EXPECT_EQ(run_program("verify --deep " + at("a")).exit_code, 0);
  const auto segments = files_ending_in(".log");
  EXPECT_THAT(recover("a").out, Not(HasSubstr("interrupted")));
  EXPECT_EQ(files_ending_in(".log"), segments);
}

TEST_F(RecoverJob, ADryRunReportsTheAbortAndChangesNothing) {
  crash({at("a")}, CommitStrategy::kSharedJournal);
  const auto before = files_ending_in("");

  EXPECT_THAT(recover("a --dry-run --json").out,
              HasSubstr(R"("marker":"ABORT","partitions":["t-0","t-1"])"));

  EXPECT_TRUE(files_ending_in("") == before);
}

TEST_F(RecoverJob, AcceptsCorruptSettingsAndAdvancesACheckpointedHighWatermark) {
  crash({at("a")});
  std::ofstream(at("a/t-1/oncelog.settings")) << "junk";
  std::ofstream(at("a/replication-offset-checkpoint")) << "0\n2\nt 0 3\n__transaction_state 0 0\n";

  expect_ended("a");

  EXPECT_THAT(read_text_file(at("a/replication-offset-checkpoint")).value(), HasSubstr("t 0 4"));
}

TEST_F(RecoverJob, RaisesItsLimitOfOpenFiles) {
  crash({at("a")});

  const ProgramRun run = run_program("recover " + at("a"), "prlimit --nofile=7: ");

  EXPECT_THAT(run.out, HasSubstr("aborted the interrupted transaction")) << run.errors;
}

TEST_F(RecoverJob, NeedsEveryPartitionAndDataDirectory) {
  crash({at("a"), at("b")});
  expect_kept("a/t-0", 0, "only one partition was given");
  expect_kept("a", 0, "--log-dirs OTHER_DATA_DIR`");
  EXPECT_THAT(recover("b").out, HasSubstr("none was ended"));
  EXPECT_EQ(recover("a/t-0 --log-dirs " + at("b")).exit_code, 2);
  EXPECT_EQ(recover("a --log-dirs " + at("absent")).exit_code, 2);
  expect_ended("a --log-dirs " + at("a") + "," + at("b"));
}

TEST_F(RecoverJob, KeepsKafkaOutUntilItHasSeenEveryDataDirectory) {
  const std::string guard = "/run_oncelog_recover_first.transactions";
  crash({at("a"), at("b")}, CommitStrategy::kSharedJournal);
  const std::string holder = std::filesystem::exists(at("a/__transaction_state-0")) ? "a" : "b";
  EXPECT_EQ(recover("a").exit_code, 0);
  EXPECT_EQ(recover("b").exit_code, 0);

  const ProgramRun verified = run_program("verify " + at(holder));
  EXPECT_EQ(verified.exit_code, 0);
  EXPECT_THAT(verified.out, HasSubstr(guard + ": skipped: prevents Kafka from starting"));
  const ProgramRun copied = run_program("checkpoint " + at(holder) + " " + at("copy"));
  EXPECT_THAT(copied.errors, Not(HasSubstr("not copied")));
  EXPECT_TRUE(std::filesystem::exists(at("copy") + guard));
  EXPECT_EQ(recover("a --dry-run --log-dirs " + at("b")).exit_code, 0);
  EXPECT_TRUE(std::filesystem::exists(at(holder) + guard));

  expect_ended("a --log-dirs " + at("b"));
  EXPECT_FALSE(std::filesystem::exists(at("a") + guard));
  EXPECT_FALSE(std::filesystem::exists(at("b") + guard));
}

TEST_F(RecoverJob, AdmitsKafkaToADataDirectoryWithoutPartitions) {
  crash({at("a"), at("b"), at("c"), at("d"), at("e")});
  const std::string guard = at("e/run_oncelog_recover_first.transactions");
  std::filesystem::create_directory(guard);

  const ProgramRun run =
      recover(text("a --log-dirs {},{},{},{}", at("b"), at("c"), at("d"), at("e")));

  EXPECT_THAT(run.out, HasSubstr(at("e") + ": no partitions"));
  EXPECT_FALSE(std::filesystem::exists(guard));
}

TEST_F(RecoverJob, DoesNotKeepKafkaOutOfAReplica) {
  crash({at("a")}, CommitStrategy::kSharedJournal);
  save(at("a/oncelog.member"), {});

  EXPECT_EQ(recover("a").exit_code, 0);

  EXPECT_FALSE(std::filesystem::exists(at("a/run_oncelog_recover_first.transactions")));
}

TEST_F(RecoverJob, WaitsForAMissingPartition) {
  crash({at("a")});
  for (const std::string log : {"t-1", "t-2", "__transaction_state-0"}) {
    std::filesystem::rename(at("a/" + log), at("moved"));
    expect_kept("a", 0, log + " is missing");
    ASSERT_FALSE(std::filesystem::exists(at("a/" + log)));
    std::filesystem::rename(at("moved"), at("a/" + log));
  }
  std::filesystem::remove_all(at("a/t-1"));
  for (const auto& [path, content] : files_ending_in("-offset-checkpoint"))
    std::filesystem::remove(path);
  expect_kept("a", 0, "t-1, a partition of transactional id job, is missing");
  expect_ended("a --accept-loss");
}

TEST_F(RecoverJob, WaitsForACorruptOrTruncatedLog) {
  crash({at("a")});
  corrupt(segment("t-1"));
  expect_kept("a", 1, "t-1 was not recovered");
  expect_kept("a --on-damage read_only", 0, "t-1 is corrupt or was truncated");
  expect_kept("a --on-damage cut", 0, "t-1 is corrupt or was truncated");
}

TEST_F(RecoverJob, NoticesCorruptionThatTheTransactionLogsSidecarCovers) {
  crash({at("a")});
  ASSERT_EQ(recover("a/__transaction_state-0").exit_code, 0);
  corrupt(segment("__transaction_state-0"));
  expect_kept("a", 0, "none was ended");
}

TEST_F(RecoverJob, WaitsUntilLossesAreAccepted) {
  crash({at("a")});
  save(at("a/t-1/oncelog-lost-3-4"), {});
  expect_kept("a", 0, "oncelog-lost-3-4 records an unaccepted loss");
  expect_ended("a --accept-loss");
}

class RecoverJobsJournal : public RecoverJob, public ::testing::WithParamInterface<int> {};

TEST_P(RecoverJobsJournal, WaitsUntilItsLossIsAccepted) {
  crash({at("a")}, CommitStrategy::kSharedJournal);
  // Replays a copy, so that the segments have the open transaction without the journal.
  std::filesystem::copy(at("a"), at("copy"), std::filesystem::copy_options::recursive);
  ASSERT_EQ(recover("copy/t-2").exit_code, 0);
  for (const auto& [path, content] : files_ending_in(".log")) {
    if (path.starts_with(at("copy/")))
      std::filesystem::rename(path, at("a") + path.substr(at("copy").size()));
  }
  const std::string journal = at("a/oncelog.journal");
  if (GetParam() == 0) std::filesystem::remove(journal);
  if (GetParam() == 1) std::filesystem::resize_file(journal, 3 << 12);
  if (GetParam() == 2) std::fstream(journal).seekp((2 << 12) + 64) << "bad";

  expect_kept("a", 1, "records an unaccepted loss");
  expect_kept("a", 1, "records an unaccepted loss");
  expect_ended("a --accept-loss");
}

INSTANTIATE_TEST_SUITE_P(MissingTruncatedCorrupt, RecoverJobsJournal, ::testing::Range(0, 3));

TEST_F(RecoverJob, LeavesReplicasAlone) {
  crash({at("a")});
  save(at("a/oncelog.member"), {});
  EXPECT_THAT(recover("a").out, Not(HasSubstr("interrupted")));
  std::filesystem::remove(at("a/oncelog.member"));
  MetadataLog metadata;
  metadata.create("t", TopicId{1});  // with two replicas
  save(segment("__cluster_metadata-0"), metadata.bytes);
  EXPECT_THAT(recover("a").out, Not(HasSubstr("interrupted")));
  EXPECT_THAT(explain(), HasSubstr("open transaction"));

  std::filesystem::remove_all(at("a/__cluster_metadata-0"));
  expect_ended("a");
}

}  // namespace
}  // namespace oncelog::tools
