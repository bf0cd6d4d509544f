// A store does not depend on the working directory or the locale of its process.
#include <clocale>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "tests/support/temp_directory.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

// NOLINTBEGIN(concurrency-mt-unsafe): no other thread runs while the locale changes
class ProcessState : public ::testing::Test {
 protected:
  void SetUp() override { std::filesystem::current_path(scratch_.path()); }
  void TearDown() override {
    std::filesystem::current_path(original_);
    EXPECT_NE(std::setlocale(LC_NUMERIC, "C"), nullptr);
  }
  /// Compiles a minimal locale, so that none has to be installed.
  void use_decimal_comma() {
    std::ofstream("charmap")
        << "<code_set_name> ASCII\nCHARMAP\n<U0000>..<U007F> \\x00\nEND CHARMAP\n";
    std::ofstream("source") << "LC_NUMERIC\ndecimal_point \"<U002C>\"\nthousands_sep \"\"\n"
                               "grouping -1\nEND LC_NUMERIC\n";
    // The exit status is 1 because the other categories are missing.
    ASSERT_NE(std::system("localedef -c -f ./charmap -i ./source ./comma >/dev/null 2>&1"), -1);
    ::setenv("LOCPATH", scratch_.path().c_str(), 1);
    EXPECT_NE(std::setlocale(LC_NUMERIC, "comma"), nullptr);
    ::unsetenv("LOCPATH");
    ASSERT_EQ(std::to_string(0.5), "0,500000");
  }

  const std::filesystem::path original_ = std::filesystem::current_path();
  const test::TempDirectory scratch_;
};
// NOLINTEND(concurrency-mt-unsafe)

TEST_F(ProcessState, RelativeDataDirectoriesSurviveAChangeOfTheWorkingDirectory) {
  const std::shared_ptr<Store> store = Store::open({.data_dirs = {"one", "./two"}}).value();
  const std::shared_ptr<Log> log = store->open_log({"t", 0}, {}).value();
  must_append(*log, make_batch({}));
  std::filesystem::create_directory("elsewhere");

  std::filesystem::current_path("elsewhere");

  EXPECT_TRUE(log->roll().ok());
  EXPECT_TRUE(store->move_log({"t", 0}, "./two").ok());
  EXPECT_EQ(log->directory(), "./two/t-0");
  EXPECT_EQ(read_offsets(*log, Isolation::kReadUncommitted), Offsets{0});
  EXPECT_TRUE(store->open_log({"u", 0}, {}).ok());
  EXPECT_TRUE(store->delete_log({"u", 0}).ok());
  EXPECT_TRUE(store->close().ok());
  EXPECT_TRUE(std::filesystem::is_empty("."));
  EXPECT_TRUE(std::filesystem::exists("../two/.kafka_cleanshutdown"));
}

TEST_F(ProcessState, MetricsUseADecimalPointInEveryLocale) {
  SimStore store;
  must_append(*store.open_log(), make_batch({}));
  const std::string expected = store.store().metrics_text().value();
  ASSERT_NE(expected.find("le=\"1.024e-06\""), std::string::npos);

  use_decimal_comma();

  EXPECT_EQ(store.store().metrics_text().value(), expected);
}

}  // namespace
}  // namespace oncelog::testing
