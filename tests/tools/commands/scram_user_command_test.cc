// scram-user, and the other offline commands on a directory that has users.
#include <filesystem>
#include <fstream>
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/run_program.h"
#include "tools/broker/sasl/scram.h"
#include "tools/common/io_files.h"
#include "tools/common/system_files.h"
#include "tools/metadata/security_file.h"

namespace oncelog::tools {
namespace {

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
  EXPECT_EQ(run_for_admin("--delete").out, "deleted the SCRAM-SHA-256 credential of admin\n");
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

}  // namespace
}  // namespace oncelog::tools
