// A store without a listener prints a warning when a `LogOptions` shortens a stored retention.
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/store.h"

#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"

namespace oncelog::testing {
namespace {

class RetentionWarning : public ::testing::Test {
 protected:
  static constexpr const char* kReplaced = "retention.ms=-1 with 604800000";

  void SetUp() override {
    const auto keep_forever = [this](Store& store) {
      return store.open_log_with(name_, {.config = {{"retention.ms", "-1"}}}).status();
    };
    ASSERT_EQ(stderr_of(keep_forever), "");
  }
  /// Opens the store, makes the call, and closes the store.
  std::string stderr_of(const std::function<Status(Store&)>& call) const {
    const auto store = Store::open(options_).value();
    ::testing::internal::CaptureStderr();
    EXPECT_OK(call(*store));
    EXPECT_OK(store->close());
    return ::testing::internal::GetCapturedStderr();
  }
  std::string open_with_log_options() const {
    return stderr_of([this](Store& store) {
      return store.open_log(name_, {.retention_ms = 604'800'000}).status();
    });
  }
  static void expect_one_warning(const std::string& printed) {
    EXPECT_EQ(std::ranges::count(printed, '\n'), 1) << printed;
    EXPECT_NE(printed.find("log=orders-0"), std::string::npos) << printed;
    EXPECT_NE(printed.find(kReplaced), std::string::npos) << printed;
  }

  test::TempDirectory temp_;
  TopicPartition name_{"orders", 0};
  StoreOptions options_{.data_dirs = {temp_.string()}, .background = false};
};

TEST_F(RetentionWarning, IsPrintedOnceByTheOpenThatReplacesTheSetting) {
  expect_one_warning(open_with_log_options());
  EXPECT_EQ(open_with_log_options(), "");
}

TEST_F(RetentionWarning, IsPrintedOnceBySetOptions) {
  expect_one_warning(stderr_of([this](Store& store) {
    return store.open_log(name_).value()->set_options({.retention_ms = 604'800'000});
  }));
}

TEST_F(RetentionWarning, GoesOnlyToAListenerIfThereIsOne) {
  int warnings = 0;
  options_.listener = [&warnings](const StoreEvent& event) {
    if (event.message.contains(kReplaced)) ++warnings;
  };

  EXPECT_EQ(open_with_log_options(), "");
  EXPECT_EQ(warnings, 1);
}

TEST_F(RetentionWarning, IsNotPrintedForAChangeByName) {
  const auto shorten = [this](Store& store) {
    return store.open_log_with(name_, {.config = {{"retention.ms", "1000"}}}).status();
  };

  EXPECT_EQ(stderr_of(shorten), "");
}

class WarningToBrokenPipe : public RetentionWarning {
 protected:
  /// Replaces standard error, so call it only in a death test.
  void warn() {
    std::array<int, 2> ends{};
    if (::pipe(ends.data()) != 0 || ::dup2(ends[1], STDERR_FILENO) < 0) std::_Exit(1);
    ::close(ends[0]);
    static_cast<void>(std::signal(SIGPIPE, SIG_DFL));
    const auto store = Store::open(options_).value();
    if (!store->open_log(name_, {.durability = Durability::kWritten}).ok()) std::_Exit(2);
  }
};

TEST_F(WarningToBrokenPipe, DoesNotKillTheProgramOrChangeItsSignalMask) {
  const auto program = [this] {
    warn();
    sigset_t blocked{};
    ::pthread_sigmask(SIG_BLOCK, nullptr, &blocked);
    std::_Exit(sigismember(&blocked, SIGPIPE) == 0 ? 0 : 3);
  };

  EXPECT_EXIT(program(), ::testing::ExitedWithCode(0), "");
}

TEST_F(WarningToBrokenPipe, DoesNotKillTheProgramWhenItFlushesABufferedStream) {
  const auto program = [this] {
    std::array<char, 4096> buffer{};
    if (std::setvbuf(stderr, buffer.data(), _IOFBF, buffer.size()) != 0) std::_Exit(3);
    warn();
    static_cast<void>(std::fflush(stderr));
    std::_Exit(0);
  };

  EXPECT_EXIT(program(), ::testing::ExitedWithCode(0), "");
}

TEST_F(WarningToBrokenPipe, KeepsASignalThatWasAlreadyPending) {
  const auto program = [this] {
    sigset_t signals{};
    sigemptyset(&signals);
    sigaddset(&signals, SIGPIPE);
    ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
    static_cast<void>(std::raise(SIGPIPE));
    warn();
    std::_Exit(::sigpending(&signals) == 0 && sigismember(&signals, SIGPIPE) == 1 ? 0 : 3);
  };

  EXPECT_EXIT(program(), ::testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace oncelog::testing
