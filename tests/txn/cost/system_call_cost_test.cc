// System calls on real files, including those that bypass the I/O interface and so the simulator.
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>

#include <gtest/gtest.h>

#include "oncelog/store.h"

#include "tests/support/temp_directory.h"
#include "tests/txn/cost/call_counter.h"

namespace oncelog::testing::system_call_cost_test {
namespace {

constexpr rlim_t kDescriptors = 16384;
constexpr std::array kSteps = {"create", "close", "open", "delete"};

bool create_topic(Store& store, const std::string& topic, std::int32_t partitions) {
  std::vector<NewLog> logs;
  logs.reserve(static_cast<std::size_t>(partitions));
  for (std::int32_t partition = 0; partition < partitions; ++partition)
    logs.push_back({.name = {topic, partition}});
  return std::ranges::all_of(store.create_logs(logs),
                             [](const OpenOutcome& outcome) { return outcome.log.ok(); });
}

bool run_steps(Store& store) {
  const std::vector<TopicPartition> names = {{"t", 0}, {"t", 1}};
  begin_count();
  if (!create_topic(store, "t", 2)) return false;
  begin_count();
  for (const TopicPartition& name : names) {
    if (!store.find_log(name).value()->close().ok()) return false;
  }
  begin_count();
  for (const TopicPartition& name : names) {
    if (!store.open_log(name).ok()) return false;
  }
  begin_count();
  return std::ranges::all_of(store.delete_logs(names), &Status::ok);
}

/// The calls of each of `kSteps`, for a topic of two partitions.
std::optional<std::vector<std::size_t>> topic_calls_among(std::int32_t logs,
                                                          rlim_t descriptors = kDescriptors) {
  const test::TempDirectory directory;
  std::shared_ptr<Store> store;  // the child exits without closing it
  return count_file_calls([&] {
    const rlimit limit{descriptors, descriptors};
    if (::setrlimit(RLIMIT_NOFILE, &limit) != 0) return false;
    StoreOptions options;
    options.data_dirs = {directory.string()};
    options.io = make_system_io({.backend = IoBackend::kPosix}).value();
    options.driver = Driver::kCaller;
    options.background = false;
    store = Store::open(options).value();
    return create_topic(*store, "wide", logs) && run_steps(*store);
  });
}

TEST(SystemCallCost, OfATopicDoesNotGrowWithTheStore) {
  if (rlimit limit{}; ::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_max < kDescriptors)
    GTEST_SKIP() << "needs ulimit -Hn " << kDescriptors;

  const auto small = topic_calls_among(100);
  if (!small) GTEST_SKIP() << "cannot trace a child process";
  const std::vector<std::size_t> large =
      topic_calls_among(4000).value_or(std::vector<std::size_t>());

  ASSERT_EQ(small->size(), kSteps.size());
  ASSERT_EQ(large.size(), kSteps.size());
  for (std::size_t step = 0; step < kSteps.size(); ++step) {
    EXPECT_GT(small->at(step), 0U) << kSteps.at(step);
    EXPECT_EQ(large.at(step), small->at(step)) << kSteps.at(step);
  }
}

TEST(SystemCallCost, OfATopicStaysLowWhenTheLogsUseHalfOfTheLimit) {
  constexpr rlim_t kLimit = 8192;
  constexpr std::size_t kListingCallsMax = 20;
  if (rlimit limit{}; ::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_max < kLimit)
    GTEST_SKIP() << "needs ulimit -Hn " << kLimit;

  const auto small = topic_calls_among(100, kLimit);
  if (!small) GTEST_SKIP() << "cannot trace a child process";
  const std::vector<std::size_t> large =
      topic_calls_among(4100, kLimit).value_or(std::vector<std::size_t>());

  ASSERT_EQ(small->size(), kSteps.size());
  ASSERT_EQ(large.size(), kSteps.size());
  EXPECT_LE(large.front(), small->front() + kListingCallsMax);
}

TEST(SystemCallCost, OfRootsPathIsTwoForEachDirectoryOfAUser) {
  if (::geteuid() != 0) GTEST_SKIP() << "needs root";
  const test::TempDirectory directory;
  std::filesystem::create_directories(directory.path("a/b/c/d"));
  ASSERT_EQ(::chown(directory.path().c_str(), 4321, 4321), 0);
  std::shared_ptr<Io> io;

  const auto counts = count_file_calls([&] {
    io = make_system_io({.backend = IoBackend::kPosix}).value();
    begin_count();
    if (!io->files().open(directory.path("a/file"), OpenMode::kCreate).ok()) return false;
    begin_count();
    return io->files().open(directory.path("a/b/c/d/file"), OpenMode::kCreate).ok();
  });

  if (!counts) GTEST_SKIP() << "cannot trace a child process";
  ASSERT_EQ(counts->size(), 2U);
  EXPECT_EQ(counts->back() - counts->front(), 3U * 2);
}

TEST(SystemCallCost, OfAnOrdinaryUsersPathDoesNotIncludeItsDirectories) {
  constexpr uid_t kUser = 4321;
  const test::TempDirectory directory;
  std::filesystem::permissions(directory.path(), std::filesystem::perms::all);
  std::shared_ptr<Io> io;

  const auto counts = count_file_calls([&] {
    if (::geteuid() == 0 && ::setuid(kUser) != 0) return false;
    io = make_system_io({.backend = IoBackend::kPosix}).value();
    begin_count();
    if (!io->files().open(directory.path("a"), OpenMode::kCreate).ok()) return false;
    begin_count();
    return io->files().rename(directory.path("a"), directory.path("b")).ok();
  });

  if (!counts) GTEST_SKIP() << "cannot trace a child process";
  // The open is followed by fcntl and close.
  EXPECT_EQ(*counts, (std::vector<std::size_t>{3, 1}));
}

}  // namespace
}  // namespace oncelog::testing::system_call_cost_test
