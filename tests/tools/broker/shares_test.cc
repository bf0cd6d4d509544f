// The shares of request memory, descriptors and standard error.
#include <fcntl.h>
#include <unistd.h>

#include <list>

#include <gtest/gtest.h>

#include "tests/support/waiting.h"
#include "tests/tools/broker/requests.h"
#include "tools/broker/net/descriptor.h"
#include "tools/broker/net/line_writer.h"
#include "tools/broker/requests/disk_backlog.h"
#include "tools/broker/server/request_memory.h"

namespace oncelog::tools::broker {

namespace {

class RequestShares : public ::testing::Test {
 protected:
  static constexpr std::size_t kMiB = 1 << 20;

  /// Receives as much of a request as the memory allows, up to `sent` bytes.
  std::size_t upload(std::size_t size, std::size_t sent,
                     const RequestMemory::Account& account = std::make_shared<std::size_t>()) {
    RequestMemory::Charge& charge = charges_.emplace_back(*memory_, account, size);
    std::size_t received = 0;
    while (received < sent) {
      const std::size_t allowed = charge.extend(received);
      if (std::exchange(received, allowed) == allowed) break;
    }
    return received;
  }

  SimClock clock_;
  SimLoop loop_{clock_};
  std::shared_ptr<RequestMemory> memory_ = std::make_shared<RequestMemory>(16 * kMiB);
  std::list<RequestMemory::Charge> charges_;
};

TEST_F(RequestShares, AClaimedLengthCostsOneStep) {
  upload(100 * kMiB, 1);
  EXPECT_EQ(memory_->used(), RequestMemory::kFirstStepBytes);
}

TEST_F(RequestShares, LargeUploadsLeaveHalfAndOneOfThemCanAlwaysFinish) {
  EXPECT_EQ(upload(50 * kMiB, 50 * kMiB), 50 * kMiB);
  EXPECT_EQ(upload(50 * kMiB, 50 * kMiB), 0U);
  bool is_granted = false;
  charges_.back().wait(loop_, [&] { is_granted = true; });
  EXPECT_TRUE(memory_->is_short(50 * kMiB));
  EXPECT_FALSE(memory_->is_short(kMiB));
  for (int i = 0; i < 8; ++i)
    EXPECT_EQ(upload(kMiB, kMiB), kMiB);
  EXPECT_FALSE(loop_.run_one());
  charges_.pop_front();
  EXPECT_TRUE(loop_.run_one() && is_granted);
}

TEST_F(RequestShares, OneConnectionStopsAtAQuarter) {
  const auto account = std::make_shared<std::size_t>();
  for (int i = 0; i < 20; ++i)
    upload(kMiB, kMiB, account);
  EXPECT_EQ(memory_->used(), 5 * kMiB);
  EXPECT_EQ(upload(100, 100, account), 100U);
}

TEST_F(RequestShares, TheMemoryOfAStalledDiskDoesNotCount) {
  DiskBacklog backlog({"/a", "/b"});
  while (upload(kMiB, kMiB) == kMiB)
    backlog.of("/b/t-0").add(kMiB, 0);
  EXPECT_EQ(memory_->used(), 17 * kMiB);
  EXPECT_EQ(upload(16'000, 16'000), 16'000U);
  EXPECT_EQ(backlog.stalled_bytes(1'000), 0);
  EXPECT_EQ(backlog.of("/a/t-1").stalled_bytes(3'000), 0);
  memory_->excuse(static_cast<std::size_t>(backlog.stalled_bytes(3'000)));
  for (int i = 0; i < 15; ++i)
    EXPECT_EQ(upload(kMiB, kMiB), kMiB);
  backlog.of("/b/t-0").remove(kMiB, 3'000);
  EXPECT_EQ(backlog.stalled_bytes(3'001), 0);
}

TEST(DescriptorShares, TheLastPartitionsOfTheWidestTopicStayOfflineUntilTheLimitIsRaised) {
  SimBroker sim;
  {
    SimClient client(sim);
    create_topic(client, "wide", 20);
    create_topic(client, "zeta", 2);
  }
  sim.options().logs_max = 8;
  sim.restart();
  EXPECT_EQ(sim.broker().topics().log_count(), 14);
  EXPECT_NE(sim.broker().topics().find("zeta", 1)->log, nullptr);
  EXPECT_NE(sim.broker().topics().find("wide", 19)->trouble.value().message.find("ulimit -n"),
            std::string::npos);
  sim.options().logs_max = 100;
  sim.restart();
  EXPECT_EQ(sim.broker().topics().log_count(), 24);
}

TEST(LineWriter, DropsAndCountsLinesWhileNobodyReads) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::pipe2(ends.data(), O_CLOEXEC), 0);
  const Descriptor input(ends[0]);
  const Descriptor output(ends[1]);
  std::string received;
  {
    LineWriter writer(output.get(), 4096);
    for (int i = 0; i < 20'000; ++i)
      writer.write(std::string(99, 'x') + '\n');
    std::array<char, 4096> piece{};
    ::fcntl(input.get(), F_SETFL, O_NONBLOCK);
    ASSERT_TRUE(test::eventually([&] {
      const ssize_t count = ::read(input.get(), piece.data(), piece.size());
      if (count > 0) received.append(piece.data(), static_cast<std::size_t>(count));
      if (count <= 0) writer.write("end\n");
      return received.ends_with("end\n");
    }));
  }
  EXPECT_NE(received.find("event=log_lines_dropped"), std::string::npos);
}

}  // namespace

}  // namespace oncelog::tools::broker
