// Recording elsewhere and verifying afterwards; a kill stands in for the plug.
#include "tools/torture/power/power.h"

#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <sstream>
#include <string>

#include <gtest/gtest.h>

#include "tests/support/golden.h"
#include "tests/support/waiting.h"
#include "tools/torture/power/collector.h"

namespace oncelog::torture {
namespace {

namespace fs = std::filesystem;

void die(const Error& /*error*/) {
  ::_exit(3);
}

/// Writes in a child until it is killed, once the record is long enough. False: it ended before.
bool write_until_killed(const std::string& directory, const std::string& where,
                        const std::string& record) {
  const pid_t child = ::fork();
  if (child == 0) {
    auto acks = AckLink::open(where, 7, die);
    PowerWriteOptions options;
    options.directory = directory;
    options.seed = 7;
    if (acks.ok()) static_cast<void>(write_for_power(options, **acks));
    ::_exit(1);
  }
  constexpr std::uintmax_t kEnough = 64 << 10;
  int status = 0;
  bool exited = false;
  EXPECT_TRUE(test::eventually([&] {
    exited = ::waitpid(child, &status, WNOHANG) == child;
    std::error_code error;
    const std::uintmax_t size = fs::file_size(record, error);
    return exited || (!error && size >= kEnough);
  }));
  if (exited) return false;
  ::kill(child, SIGKILL);
  ::waitpid(child, &status, 0);
  return WIFSIGNALED(status);
}

std::string bytes_of(const std::string& path) {
  std::ostringstream out;
  out << std::ifstream(path, std::ios::binary).rdbuf();
  return out.str();
}

std::string lines_of(const PowerVerdict& verdict) {
  std::string out;
  for (const Violation& violation : verdict.violations)
    out += std::string(to_string(violation.invariant)) + " t-" + std::to_string(violation.log) +
           ": " + violation.what + "\n";
  return out;
}

TEST(Power, VerifiesWhatAKillLeft) {
  const test::TempDirectory folder;
  const std::string record_path = folder.string() + "/acks";
  ASSERT_TRUE(write_until_killed(folder.string() + "/data", record_path, record_path));

  const Result<AckRecord> record = parse_ack_record(bytes_of(record_path));
  ASSERT_TRUE(record.ok()) << to_string(record.error());
  EXPECT_EQ(record->seed, 7U);
  for (int again = 0; again < 2; ++again) {
    const Result<PowerVerdict> verdict = verify_after_power(folder.string() + "/data", *record);

    ASSERT_TRUE(verdict.ok()) << to_string(verdict.error());
    EXPECT_TRUE(verdict->violations.empty()) << lines_of(*verdict);
    EXPECT_GT(verdict->acknowledged_checked, 0U);
  }
}

TEST(Power, VerifiesAgainstATornRecord) {
  const test::TempDirectory folder;
  const std::string record_path = folder.string() + "/acks";
  ASSERT_TRUE(write_until_killed(folder.string() + "/data", record_path, record_path));
  std::string bytes = bytes_of(record_path);
  // Behind the last question, which was safe before the log saw it, come only answers.
  const Result<AckRecord> whole = parse_ack_record(bytes);
  ASSERT_TRUE(whole.ok());

  bytes.resize(kAckHeaderBytes + whole->events.size() * kEventBytes);
  const Result<AckRecord> record = parse_ack_record(bytes + std::string(30, '\x5a'));

  ASSERT_TRUE(record.ok()) << to_string(record.error());
  EXPECT_EQ(record->events, whole->events);
  EXPECT_EQ(record->ignored_bytes, 30U);
  const Result<PowerVerdict> verdict = verify_after_power(folder.string() + "/data", *record);
  ASSERT_TRUE(verdict.ok()) << to_string(verdict.error());
  EXPECT_TRUE(verdict->violations.empty()) << lines_of(*verdict);
}

TEST(Power, SaysWhatWasLost) {
  const test::TempDirectory folder;
  const std::string record_path = folder.string() + "/acks";
  ASSERT_TRUE(write_until_killed(folder.string() + "/data", record_path, record_path));
  const Result<AckRecord> record = parse_ack_record(bytes_of(record_path));
  ASSERT_TRUE(record.ok());
  fs::remove_all(folder.string() + "/data");
  fs::create_directories(folder.string() + "/data");

  const Result<PowerVerdict> verdict = verify_after_power(folder.string() + "/data", *record);

  ASSERT_TRUE(verdict.ok()) << to_string(verdict.error());
  EXPECT_FALSE(verdict->violations.empty());
  std::size_t lost = 0;
  for (const PowerVerdict::LogVerdict& log : verdict->logs)
    lost += log.lost;
  EXPECT_GT(lost, 0U);
}

TEST(Power, CollectsOverTcp) {
  const test::TempDirectory folder;
  const std::string record_path = folder.string() + "/acks";
  Result<Collector> collector = Collector::listen(0);
  ASSERT_TRUE(collector.ok()) << to_string(collector.error());
  const pid_t child = ::fork();
  if (child == 0) ::_exit(collector.value().collect(record_path).ok() ? 0 : 1);

  const std::string where = "127.0.0.1:" + std::to_string(collector.value().port());
  EXPECT_TRUE(write_until_killed(folder.string() + "/data", where, record_path));
  int status = 0;
  ::waitpid(child, &status, 0);

  EXPECT_EQ(status, 0);
  const Result<AckRecord> record = parse_ack_record(bytes_of(record_path));
  ASSERT_TRUE(record.ok()) << to_string(record.error());
  const Result<PowerVerdict> verdict = verify_after_power(folder.string() + "/data", *record);
  ASSERT_TRUE(verdict.ok()) << to_string(verdict.error());
  EXPECT_TRUE(verdict->violations.empty()) << lines_of(*verdict);
  EXPECT_GT(verdict->acknowledged_checked, 0U);
}

TEST(Power, RefusesARecordThatIsNone) {
  const std::string header = ack_header(3);
  EXPECT_EQ(parse_ack_record(header)->seed, 3U);
  EXPECT_FALSE(parse_ack_record("").ok());
  EXPECT_FALSE(parse_ack_record(header.substr(0, 40)).ok());
  EXPECT_FALSE(parse_ack_record("something else altogether").ok());
  AckRecord record;
  EXPECT_EQ(verify_after_power("/nowhere/at/all", record).error().code, ErrorCode::kNotFound);
}

TEST(Power, RefusesToAppendToAnOlderRecord) {
  const test::TempDirectory folder;
  const std::string path = folder.string() + "/acks";
  { ASSERT_TRUE(AckLink::open(path, 1, die).ok()); }

  const auto again = AckLink::open(path, 1, die);

  ASSERT_FALSE(again.ok());
  EXPECT_EQ(again.error().code, ErrorCode::kAlreadyExists);
}

}  // namespace
}  // namespace oncelog::torture
