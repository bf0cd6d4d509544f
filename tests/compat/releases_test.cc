// Opens, checks and extends the stores that each release has written.
#include <filesystem>
#include <string>

#include <gtest/gtest.h>

#include "tests/compat/archive.h"
#include "tests/compat/stores.h"
#include "tests/support/assert_ok.h"
#include "tests/tools/run_program.h"

namespace oncelog::compat {
namespace {

namespace fs = std::filesystem;

/// The folders move-N each have a power loss at one stage of a move between two data directories.
void expect_moves_resolved(int stages, bool has_settings) {
  for (int stage = 0; stage < stages; ++stage) {
    const std::string folder = "move-" + std::to_string(stage);
    SCOPED_TRACE(folder);
    fs::current_path(folder);
    EXPECT_OK(check_partitions({.data_dirs = {"a", "b"}, .has_settings = has_settings}));
    fs::current_path("..");
  }
}

/// A tool has replayed the journal of this store, and left an interrupted transaction open.
void expect_transaction_guard_removed() {
  const fs::path guard = "guarded/run_oncelog_recover_first.transactions";
  EXPECT_TRUE(fs::exists(guard));
  EXPECT_OK(check_counting_job("guarded"));
  EXPECT_FALSE(fs::exists(guard));
}

/// The table's changelog has lost its directory in one store, and its first records in the other.
void expect_losses_of_tables_reported() {
  for (const std::string data_dir : {"recreated", "shortened"}) {
    EXPECT_ERROR(ErrorCode::kDamaged, open_counts(data_dir)) << data_dir;
    EXPECT_EQ(tools::run_program("verify " + data_dir).exit_code, 1) << data_dir;
    EXPECT_EQ(tools::run_program("recover --accept-loss " + data_dir).exit_code, 0) << data_dir;
    EXPECT_OK(open_counts(data_dir)) << data_dir;
  }
}

/// `serve` has adopted the topic orders, and has the SCRAM user alice.
void expect_broker_files_read() {
  EXPECT_EQ(tools::run_program("consume broker/orders-0").out, "0\n1\n2\n");
  const tools::ProgramRun refused =
      tools::run_program("produce broker/orders-0 --config retention.ms=1 </dev/null");
  EXPECT_NE(refused.errors.find("a broker configures"), std::string::npos) << refused.errors;
  EXPECT_EQ(tools::run_program("scram-user alice broker --delete").exit_code, 0);
}

TEST_F(Compatibility, ReadsRelease010) {
  unpack("0.1.0");
  for (const char* data_dir : {"clean", "killed", "journal"})
    EXPECT_OK(check_open_transaction(data_dir));
}

TEST_F(Compatibility, ReadsRelease011) {
  unpack("0.1.1");
  EXPECT_OK(check_partitions({.data_dirs = {"clean"}, .has_settings = false}));
  expect_moves_resolved(6, false);
}

TEST_F(Compatibility, ReadsRelease012) {
  unpack("0.1.2");
  EXPECT_OK(check_partitions({.data_dirs = {"clean"}}));
  // The journal also has two batches that were truncated before the last one.
  EXPECT_OK(check_partitions({.data_dirs = {"journal"}, .records = "0:k=v 4:k=v 6:k=v "}));
  expect_moves_resolved(9, true);
}

TEST_F(Compatibility, ReadsRelease013) {
  unpack("0.1.3");
  EXPECT_OK(check_prepared_store({.data_dir = "clean", .is_closed = true}));
  EXPECT_OK(check_prepared_store({.data_dir = "journal"}));
  EXPECT_OK(
      check_prepared_store({.data_dir = "member-clean", .is_closed = true, .is_member = true}));
  EXPECT_OK(check_prepared_store({.data_dir = "member-journal", .is_member = true}));
  EXPECT_OK(check_prepared_store(
      {.data_dir = "member-per-log", .commit = CommitStrategy::kPerLog, .is_member = true}));
}

TEST_F(Compatibility, ReadsRelease014) {
  unpack("0.1.4");
  // This release stored no hashes, so only a replay finds more than a producer's last five batches.
  EXPECT_OK(check_tiered_store("clean", 5));
  EXPECT_OK(check_tiered_store("journal", 8));
}

TEST_F(Compatibility, ReadsRelease015) {
  unpack("0.1.5");
  for (const char* data_dir : {"clean", "journal"})
    EXPECT_OK(check_copying_job(data_dir));
}

TEST_F(Compatibility, ReadsRelease016) {
  unpack("0.1.6");
  for (const char* data_dir : {"clean", "backup", "journal"})
    EXPECT_OK(check_keyed_job(data_dir));
}

TEST_F(Compatibility, ReadsRelease017) {
  unpack("0.1.7");
  for (const char* data_dir : {"clean", "backup", "journal"})
    EXPECT_OK(check_subscribed_job(data_dir));
}

TEST_F(Compatibility, ReadsRelease018) {
  unpack("0.1.8");
  for (const char* data_dir : {"clean", "backup", "journal"})
    EXPECT_OK(check_counting_job(data_dir));
}

TEST_F(Compatibility, ReadsRelease019) {
  unpack("0.1.9");
  for (const char* data_dir : {"clean", "backup", "journal"})
    EXPECT_OK(check_counting_job(data_dir));
  for (const char* data_dir : {"tiered-clean", "tiered-journal"})
    EXPECT_OK(check_tiered_store(data_dir, 12));
  expect_transaction_guard_removed();
  expect_losses_of_tables_reported();
  expect_broker_files_read();
  // A kill after a later checkpoint, and power losses in two truncations that have removed nothing.
  const std::string all = "0:null=0 1:null=1 2:null=2 3:null=3 ";
  EXPECT_OK(check_expired_producer("sidecar-records", all, {8}));
  EXPECT_OK(check_expired_producer("sidecar-second", all, {7, 8}));
  EXPECT_OK(check_expired_producer("sidecar-renamed", "3:null=3 ", {7, 8}));
}

}  // namespace
}  // namespace oncelog::compat
