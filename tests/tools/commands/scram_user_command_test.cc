// scram-user, and the other offline commands on a directory that has users.
#include <filesystem>
#include <fstream>
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/run_program.h"
#include "tools/broker/sasl/scram.h"
#include "tools/common/io_files.h"
#include "tools/common/metadata/security_file.h"
#include "tools/common/partition/partition_writer.h"
#include "tools/common/system_files.h"

namespace oncelog::tools {
namespace {

void expect_scram_failure(const ProgramRun& run, int exit_code, const std::string& message) {
  EXPECT_EQ(run.exit_code, exit_code) << run.errors;
  EXPECT_NE(run.errors.find(message), std::string::npos) << run.errors;
  EXPECT_EQ((run.out + run.errors).find("hunter2"), std::string::npos) << run.errors;
}

class ScramUserCommand : public ::testing::Test {
 protected:
  std::string at(const std::string& name) const { return directory_.path() + "/" + name; }
  ProgramRun run_for_admin(const std::string& flags, const std::string& input = "secret") const {
    return run_program("scram-user admin " + at("data") + " " + flags, "echo " + input + " | ");
  }
  ScramCredentials stored_in(const std::string& name) const {
    return load_security_file(system_io().value()->files(), at(name))
        .value()
        .value_or(SecurityFile())
        .credentials;
  }
  bool is_private(const std::string& name) const {
    using std::filesystem::perms;
    return std::filesystem::status(at(name + "/oncelog.security")).permissions() ==
           (perms::owner_read | perms::owner_write);
  }

  TemporaryDirectory directory_ = TemporaryDirectory::make("oncelog-scram").value();
};

TEST_F(ScramUserCommand, StoresThePasswordsKeysInAPrivateFile) {
  const ProgramRun stored = run_for_admin("--iterations 5000");
  ASSERT_EQ(stored.exit_code, 0) << stored.errors;
  const ScramCredentials credentials = stored_in("data");
  ASSERT_EQ(credentials.size(), 2U);
  const ScramCredential& credential = credentials.at({"admin", ScramMechanism::kSha512});
  constexpr auto kMechanism = broker::SaslMechanism::kScramSha512;
  EXPECT_EQ(credential.stored_key,
            broker::derive_scram_keys(
                kMechanism, broker::salt_password(kMechanism, "secret", credential.salt, 5000))
                .stored_key);
  EXPECT_TRUE(is_private("data"));
}

TEST_F(ScramUserCommand, DeletesOnlyWhatExists) {
  ASSERT_EQ(run_for_admin("--mechanism SCRAM-SHA-256").exit_code, 0);
  EXPECT_EQ(run_for_admin("--delete").out,
            "deleted the SCRAM-SHA-256 credential of admin in " + at("data") + "\n");
  EXPECT_TRUE(stored_in("data").empty());
  EXPECT_EQ(run_for_admin("--delete").exit_code, 2);
}

TEST_F(ScramUserCommand, RefusesAnEmptyPasswordAndAMembersDirectory) {
  EXPECT_NE(run_for_admin("", "").errors.find("no password"), std::string::npos);
  EXPECT_FALSE(std::filesystem::exists(at("data")));
  std::filesystem::create_directory(at("data"));
  std::ofstream(at("data/oncelog.member")).close();
  EXPECT_NE(run_for_admin("").errors.find("--add-scram"), std::string::npos);
}

TEST_F(ScramUserCommand, LeavesADirectoryThatVerifiesAndWhoseCopyHasTheUser) {
  ASSERT_EQ(run_for_admin("").exit_code, 0);
  ASSERT_EQ(run_program("produce " + at("data/t-0"), "echo value | ").exit_code, 0);
  const ProgramRun verified = run_program("verify " + at("data"));
  EXPECT_EQ(verified.exit_code, 0);
  EXPECT_EQ((verified.out + verified.errors).find("secur"), std::string::npos);

  ASSERT_EQ(run_program("checkpoint " + at("data") + " " + at("copy")).exit_code, 0);

  EXPECT_EQ(stored_in("copy"), stored_in("data"));
  EXPECT_TRUE(is_private("copy"));
}

TEST_F(ScramUserCommand, SaysWhenItCreatesADirectory) {
  EXPECT_TRUE(run_for_admin("").out.starts_with("created the data directory " + at("data") + "\n"));
  EXPECT_TRUE(run_for_admin("").out.starts_with("stored "));
}

TEST_F(ScramUserCommand, RefusesAForeignDirectoryAndAPrincipal) {
  expect_scram_failure(run_program("scram-user User:admin " + at("data"), "echo x | "), 2,
                       "without User:");
  std::filesystem::create_directory(at("data"));
  std::ofstream(at("data/notes.txt")).close();
  expect_scram_failure(run_for_admin(""), 2, "not a data directory, and not empty");
  EXPECT_FALSE(std::filesystem::exists(at("data/meta.properties")));
}

TEST_F(ScramUserCommand, AddsADirectoryOnlyIfItExists) {
  ASSERT_EQ(run_for_admin("").exit_code, 0);
  expect_scram_failure(run_for_admin(at("hunter2")), 2, "DATA_DIR number 2 does not exist");
  EXPECT_FALSE(std::filesystem::exists(at("hunter2")));
  std::filesystem::create_directories(at("disk/lost+found"));
  EXPECT_EQ(run_for_admin(at("disk")).exit_code, 0);
  EXPECT_EQ(stored_in("disk").size(), 2U);
}

TEST_F(ScramUserCommand, NamesTheAlternativeWhileTheDirectoryIsLocked) {
  const auto store = open_store(at("data")).value();
  expect_scram_failure(run_for_admin(""), 2, "stop the broker, or use kafka-configs.sh");
}

TEST_F(ScramUserCommand, ACorruptOrLostFileIsReportedWithARemedy) {
  ASSERT_EQ(run_for_admin("").exit_code, 0);
  const auto expect_reports = [this](const std::string& problem, const std::string& copy) {
    expect_scram_failure(run_program("verify " + at("data")), 1, problem);
    expect_scram_failure(run_program("checkpoint " + at("data") + " " + at(copy)), 1,
                         "restore it from");
    expect_scram_failure(run_program("verify " + at(copy)), 1, problem);
  };
  std::filesystem::resize_file(at("data/oncelog.security"), 20);
  expect_reports("is corrupt", "first");
  std::filesystem::remove(at("data/oncelog.security"));
  expect_reports("is missing", "second");
  std::filesystem::remove(at("data/oncelog.secured"));
  EXPECT_EQ(run_program("verify " + at("data")).exit_code, 0);
}

}  // namespace
}  // namespace oncelog::tools
