// The example event store and its guide: the protocol, kills and power losses.
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <mutex>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/io.h"

#include "recovery/inspect/partition_directory.h"
#include "tests/docs/event_store_rig.h"
#include "tests/docs/pages.h"
#include "tests/support/temp_directory.h"
#include "tests/support/waiting.h"

namespace oncelog::test::docs::event_store {
namespace {

constexpr const char* kGuide = "docs/guides/event-store.md";

/// Without blank lines and indentation.
std::string code_lines(const std::string& text) {
  std::string code;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines >> std::ws, line);)
    code += line + '\n';
  return code;
}

class EventStoreExample : public ::testing::Test {
 protected:
  /// Runs a command in the test's directory, and returns its exit code.
  int shell(const std::string& command) const {
    const std::string line = "cd '" + directory_ + "' && " + command + " >output 2>&1";
    std::FILE* const child = ::popen(line.c_str(), "r");
    const int status = child != nullptr ? ::pclose(child) : -1;
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
  }
  std::string output() const { return text_of(temp_.path("output")); }

  void kill(Server& server) const {
    const int status = server.stop(SIGKILL);
    EXPECT_TRUE(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL) << status;
    // io_uring releases the files of a killed process a little later.
    const std::shared_ptr<Io> io = make_system_io().value();
    EXPECT_TRUE(eventually([&] { return !is_data_dir_in_use(io->files(), temp_.path("data")); }));
  }

  /// Kills the server while four writers run, after `count` lines of one kind. Returns all lines.
  std::string write_until_killed(Server& server, const std::string& name, const std::string& kind,
                                 int count) const {
    std::mutex mutex;
    std::string lines;
    std::atomic<int> missing = count;
    const auto report = [&](const std::string& line) {
      const std::scoped_lock lock(mutex);
      lines += line + '\n';
      if (line.starts_with(kind)) --missing;
    };
    const auto write = [&](int first_step) {
      try {
        Writer writer(directory_, name + '.' + std::to_string(first_step), report);
        for (int step = first_step;; ++step)
          writer.run_step(step);
      } catch (const Disconnected&) {
        EXPECT_LE(missing.exchange(0), 0) << "a writer was disconnected before its goal";
      } catch (const std::runtime_error& error) {
        ADD_FAILURE() << error.what();
        missing = 0;
      }
    };
    std::vector<std::jthread> writers;
    for (const int first_step : {0, 6, 8, 12})
      writers.emplace_back(write, first_step);
    EXPECT_TRUE(eventually([&] { return missing <= 0; }));
    kill(server);
    writers.clear();
    return lines;
  }

  TempDirectory temp_;
  const std::string directory_ = temp_.string();
};

TEST_F(EventStoreExample, IsShortAndQuotedAsCompiled) {
  std::string compiled;
  for (const auto& file :
       std::filesystem::directory_iterator(repository() / "docs/examples/event_store"))
    compiled += text_of(file.path());
  const auto snippets = all_between(text_of(kGuide), "```cpp\n", "```");

  EXPECT_LE(std::ranges::count(compiled, '\n'), 300);
  ASSERT_GT(snippets.size(), 1U);
  EXPECT_LE(std::ranges::count(snippets[0], '\n'), 8);
  EXPECT_EQ(code_lines(snippets[0]), code_lines(text_of("docs/examples/hello.cc")));
  for (std::size_t i = 1; i < snippets.size(); ++i)
    EXPECT_TRUE(code_lines(compiled).contains(code_lines(snippets[i]))) << snippets[i];
}

TEST_F(EventStoreExample, FirstProgramPrintsOneMoreLineInEachRun) {
  for (const char* const expected : {"hello\n", "hello\nhello\n"}) {
    EXPECT_EQ(shell("'" ONCELOG_README_HELLO "'"), 0);
    EXPECT_EQ(output(), expected);
  }
}

TEST_F(EventStoreExample, RepliesAsTheGuideShows) {
  Server server(directory_);
  Connection connection(directory_);
  const std::string shown = between(text_of(kGuide), "```text\n", "```");

  std::string session;
  for (const std::string& request : all_between('\n' + shown, "\n> ", "\n")) {
    const std::string reply = connection.ask(request);
    const bool is_error = reply.starts_with("ERR");
    session += "> " + request + '\n' +
               (is_error ? reply.substr(0, reply.find(' ', 4)) + " ..." : reply) + '\n';
  }

  ASSERT_FALSE(shown.empty());
  EXPECT_EQ(session, shown);
  EXPECT_EQ(server.stop(SIGTERM), 0);
}

TEST_F(EventStoreExample, WakesTheReadersOfANewAndOfAnExistingStream) {
  const Server server(directory_);
  Connection reader(directory_);
  Connection writer(directory_);

  for (const std::string offset : {"0", "1"}) {
    reader.send("WAIT news " + offset + " 10");
    // The loop handles the reader first, so it is waiting once this reply arrives.
    EXPECT_EQ(writer.ask("READ news " + offset + " 10"), "OK " + offset);
    const std::string appended = writer.ask("APPEND news any item");
    EXPECT_EQ(reader.receive(), offset + " item\n" + appended);
  }
}

TEST_F(EventStoreExample, KeepsNamesThatAreNotTopicNames) {
  const std::array<std::string, 5> names{"a/b", "a:b", "..", "caf\xC3\xA9", std::string(1000, 'n')};
  Server first(directory_);
  for (const std::string& name : names)
    EXPECT_EQ(Connection(directory_).ask("APPEND " + name + " 0 " + name), "OK 1");
  kill(first);

  const Server second(directory_);
  for (const std::string& name : names)
    EXPECT_EQ(Connection(directory_).ask("READ " + name + " 0 9"), "0 " + name + "\nOK 1");
}

TEST_F(EventStoreExample, RefusesInvalidRequestsAndContinues) {
  const Server server(directory_);
  Connection connection(directory_);
  ASSERT_EQ(connection.ask("APPEND a 0 x"), "OK 1");

  for (const char* const request :
       {"", "DROP a", "APPEND a 1", "APPEND a -1 x", "APPEND a 1x x", "APPEND a 1 x a 1 y",
        "READ a 99999999999999999999 1", "READ a 0 1001", "LAST a 0 any", "TRIM a any", "TRIM b 0"})
    EXPECT_TRUE(connection.ask(request).starts_with("ERR INVALID_REQUEST ")) << request;
  EXPECT_TRUE(connection.ask("TRIM a 2").starts_with("ERR OFFSET_OUT_OF_RANGE "));
  EXPECT_EQ(Connection(directory_).ask(std::string(5000, 'x')), "ERR the line is too long");
  EXPECT_EQ(connection.ask("READ a any 9"), "0 x\nOK 1");
}

TEST_F(EventStoreExample, DoesNotStartWithoutTheDirectoryOfAStream) {
  Server server(directory_);
  ASSERT_EQ(Connection(directory_).ask("APPEND orders 0 tea"), "OK 1");
  ASSERT_EQ(server.stop(SIGTERM), 0);
  ASSERT_EQ(shell("rm -r data/s.orders.*"), 0);

  EXPECT_THROW(Server{directory_}, std::runtime_error);
}

TEST_F(EventStoreExample, HasACheckThatDetectsEachViolation) {
  const Server server(directory_);
  Connection connection(directory_);
  ASSERT_EQ(connection.ask("APPEND orders 0 tea"), "OK 1");

  EXPECT_EQ(check(directory_, "appended orders 0 tea\n"), "");
  EXPECT_EQ(check(directory_, "appended orders 1 cake\n"), "orders has lost cake");
  EXPECT_EQ(check(directory_, "trimmed orders 1\n"), "orders has the trimmed tea");
  EXPECT_EQ(check(directory_, "refused tea\n"), "orders has the refused tea");
  ASSERT_EQ(connection.ask("APPEND users 0 e,users,0,audit,0"), "OK 1");
  EXPECT_EQ(check(directory_, ""), "users has one half of e,users,0,audit,0");
}

TEST_F(EventStoreExample, KeepsItsGuaranteesUnderKills) {
  constexpr std::array kKinds{"appended", "paired", "trimmed"};
  std::string lines;
  for (std::size_t round = 0; round < 18 && !HasFailure(); ++round) {
    Server server(directory_);
    ASSERT_EQ(check(directory_, lines), "") << "before round " << round;
    lines += write_until_killed(server, std::to_string(round), kKinds.at(round % kKinds.size()),
                                1 + static_cast<int>(round));
  }
  const Server server(directory_);
  EXPECT_EQ(check(directory_, lines), "");
}

#if defined(ONCELOG_PROGRAM) && defined(ONCELOG_EVENT_STORE_DRIVER)
TEST_F(EventStoreExample, PassesACompleteSearchOfPowerLosses) {
  constexpr int kStates = 700;
  const auto torture = [&](int states) {
    return shell("'" ONCELOG_PROGRAM "' torture run --strict --jobs 2 --keep . --states " +
                 std::to_string(states) +
                 " --workload-seconds 600 --check-seconds 600"
                 " --workload \"'" ONCELOG_EVENT_STORE_DRIVER
                 "' write\""
                 " --check \"'" ONCELOG_EVENT_STORE_DRIVER "' check\"");
  };
  // A slow machine also records periodic work, whose call sites need more states.
  int status = torture(kStates);
  for (int factor = 2; factor <= 8 && status == 2 && output().contains("raise --states");
       factor *= 2)
    status = torture(factor * kStates);

  EXPECT_EQ(status, 0) << output();
  EXPECT_TRUE(output().contains("\npassed (power loss")) << output();
}
#endif

}  // namespace
}  // namespace oncelog::test::docs::event_store
