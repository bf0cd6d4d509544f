// The parts that all torture modes share: channels, child processes, seeds and the machine.
#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tools/torture/check/tally.h"
#include "tools/torture/harness/machine.h"
#include "tools/torture/harness/processes.h"
#include "tools/torture/harness/seed_sequence.h"

namespace oncelog::torture {
namespace {

std::vector<std::uint64_t> seeds_of(SeedSequence sequence) {
  std::vector<std::uint64_t> seeds;
  while (const std::optional<std::uint64_t> seed = sequence.next())
    seeds.push_back(*seed);
  return seeds;
}

TEST(Channel, CarriesNestedValuesAndErrors) {
  using Message = std::variant<int, std::vector<std::optional<Failure>>>;
  const auto ends = Channel::make_pair();
  ASSERT_OK(ends);
  const Failure failure{7, 3, "kill", {Invariant::kLeak, 2, "one too many"}};
  ASSERT_TRUE(
      ends->first.send(Message(std::vector<std::optional<Failure>>{std::nullopt, failure})));
  ASSERT_TRUE(ends->first.send(Result<int>(make_error(ErrorCode::kBusy, "later").at("file", 9))));

  Message message;
  Result<int> result = 0;
  ASSERT_EQ(ends->second.receive(message), Received::kMessage);
  ASSERT_EQ(ends->second.receive(result), Received::kMessage);

  const auto& failures = std::get<1>(message);
  ASSERT_EQ(failures.size(), 2U);
  EXPECT_FALSE(failures[0].has_value());
  EXPECT_EQ(failures[1].value().violation.what, "one too many");
  ASSERT_FALSE(result.ok());
  EXPECT_EQ(to_string(result.error()),
            to_string(make_error(ErrorCode::kBusy, "later").at("file", 9)));
}

TEST(Channel, DistinguishesATimeoutFromAClosedPeer) {
  auto ends = Channel::make_pair();
  ASSERT_OK(ends);
  int message = 0;

  EXPECT_EQ(ends->first.receive(message, Channel::Clock::now()), Received::kTimeout);
  ends->second = {};
  EXPECT_EQ(ends->first.receive(message, Channel::Clock::now()), Received::kClosed);
  EXPECT_FALSE(ends->first.send(message));
}

TEST(Child, LeavesItsMessagesWhenItIsKilled) {
  auto child = Child::start([](const Channel& parent) {
    for (int number = 1; number <= 100; ++number)
      parent.send(number);
    return ::raise(SIGKILL);
  });
  ASSERT_OK(child);

  int count = 0;
  for (int number = 0; child->channel().receive(number) == Received::kMessage;)
    ASSERT_EQ(number, ++count);

  EXPECT_EQ(count, 100);
  EXPECT_EQ(child->wait().describe(), "was killed by signal 9");
}

TEST(Child, DropsAMessageThatTheKillInterrupted) {
  auto child = Child::start([](const Channel& parent) {
    const std::size_t announced_bytes = 100;
    static_cast<void>(::write(parent.descriptor(), &announced_bytes, sizeof announced_bytes) > 0);
    return ::raise(SIGKILL);
  });
  ASSERT_OK(child);

  std::string message;
  EXPECT_EQ(child->channel().receive(message), Received::kClosed);
}

TEST(WorkerPool, ReportsEachWorkersMessagesBeforeItsExit) {
  constexpr std::size_t kLargerThanTheSocket = 1 << 20;
  WorkerPool pool;
  for (const std::size_t worker : {3U, 5U}) {
    ASSERT_OK(pool.start(worker, [worker](const Channel& parent) {
      parent.send(std::string(kLargerThanTheSocket, 'x'));
      return static_cast<int>(worker);
    }));
  }

  std::map<std::size_t, std::string> seen;
  while (!pool.empty()) {
    pool.poll<std::string>(
        [&](std::size_t worker, const std::string& text) {
          seen[worker] += std::to_string(text.size());
        },
        [&](std::size_t worker, ExitStatus status) { seen[worker] += ' ' + status.describe(); });
  }

  EXPECT_EQ(seen, (std::map<std::size_t, std::string>{{3, "1048576 exited with 3"},
                                                      {5, "1048576 exited with 5"}}));
}

TEST(SeedSequence, EndsAtItsLastSeedWithoutWrapping) {
  using Seeds = std::vector<std::uint64_t>;
  constexpr double kNoLimit = SeedSequence::kNoTimeLimit;

  EXPECT_EQ(seeds_of({2, 8, kNoLimit, 3}), (Seeds{2, 5, 8}));
  EXPECT_EQ(seeds_of({9, 8, kNoLimit}), Seeds());
  EXPECT_EQ(seeds_of({UINT64_MAX - 1, UINT64_MAX, kNoLimit, 2}), Seeds{UINT64_MAX - 1});
  EXPECT_EQ(seeds_of(SeedSequence::of_count(UINT64_MAX, 5)), Seeds{UINT64_MAX});
}

TEST(SeedSequence, RunsOneSeedAfterTheTimeLimit) {
  EXPECT_EQ(seeds_of({4, 9, 0}), std::vector<std::uint64_t>{4});
}

TEST(Machine, AppliesAnOutageOnlyToItsProcess) {
  Machine machine;

  machine.start_process(1, "/data");
  EXPECT_FALSE(machine.io()->files().make_directory("/data").ok());
  machine.disk().kill(0);
  machine.start_process(2);
  EXPECT_OK(machine.io()->files().make_directory("/data"));
}

}  // namespace
}  // namespace oncelog::torture
