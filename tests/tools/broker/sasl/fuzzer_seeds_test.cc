// The fuzzer's SASL seeds reach what their names say, and mutations of them find no fault.
#include <map>
#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/captured_requests.h"
#include "tests/tools/broker/fuzzed_broker.h"
#include "tools/broker/net/event_log.h"

namespace oncelog::tools::broker {
namespace {

class SaslSeeds : public ::testing::Test {
 protected:
  std::string feed(const std::string& bytes) {
    return broker_.feed(std::as_bytes(std::span(bytes)));
  }
  /// By name.
  static std::map<std::string, std::string> seeds(const std::string& prefix) {
    std::map<std::string, std::string> found;
    for (const std::filesystem::path& path : captured_files()) {
      if (path.filename().string().starts_with(prefix))
        found[path.filename()] = read_captured(path);
    }
    return found;
  }

  const MutedEventLog muted_;
  FuzzedBroker broker_;
};

TEST_F(SaslSeeds, LogInUnlessTheyAreMeantToFail) {
  const auto all = seeds("sasl_");
  ASSERT_GE(all.size(), 20U);
  for (const auto& [name, bytes] : all) {
    EXPECT_EQ(feed(bytes), "") << name;
    EXPECT_EQ(broker_.has_logged_in(), !name.contains("refused")) << name;
  }
  const AuthenticationLog::Counts& counts = broker_.sim().broker().authentication_log().counts();
  EXPECT_GE(counts.reauthentications, 3);
  EXPECT_GE(counts.expired_sessions, 1);
  EXPECT_GE(broker_.sim().broker().denials().count(), 1);
}

TEST_F(SaslSeeds, OfOtherApisAlsoRunWithoutALoginAndWithFewPermissions) {
  for (auto& [name, bytes] : seeds("java_")) {
    for (const FuzzedBroker::Route route : {FuzzedBroker::kRestricted, FuzzedBroker::kSasl}) {
      bytes.at(FuzzedBroker::kRoutePosition) = static_cast<char>(route);
      EXPECT_EQ(feed(bytes), "") << name;
    }
  }
}

TEST_F(SaslSeeds, FindNoFaultWhenMutated) {
  std::mt19937_64 random(1);
  for (const auto& [name, seed] : seeds("sasl_")) {
    for (int i = 0; i < 50; ++i) {
      std::string bytes = seed;
      bytes[random() % bytes.size()] = static_cast<char>(random());
      ASSERT_EQ(feed(bytes), "") << name << ' ' << i;
    }
  }
}

}  // namespace
}  // namespace oncelog::tools::broker
