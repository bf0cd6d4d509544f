// The shares of request memory, descriptors and standard error.
#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <list>
#include <string>

#include <gtest/gtest.h>

#include "tests/support/waiting.h"
#include "tests/tools/broker/requests.h"
#include "tools/broker/net/descriptor.h"
#include "tools/broker/net/line_writer.h"
#include "tools/broker/requests/disk_backlog.h"
#include "tools/broker/requests/request_memory.h"

namespace oncelog::tools::broker {

namespace {

class RequestShares : public ::testing::Test {
 protected:
  static constexpr std::size_t kMiB = 1 << 20;

  using Account = std::shared_ptr<RequestMemory::Account>;

  static Account new_account() { return std::make_shared<RequestMemory::Account>(); }

  /// Receives as much of a request as the memory allows, up to `sent` bytes.
  std::size_t upload(std::size_t size, std::size_t sent, const Account& account = new_account(),
                     bool is_produce = true) {
    RequestMemory::Charge& charge = charges_.emplace_back(*memory_, account, size, is_produce);
    std::size_t received = 0;
    while (received < sent) {
      const std::size_t allowed = charge.extend(received);
      if (std::exchange(received, allowed) == allowed) break;
    }
    return received;
  }

  /// Lets the last request wait. `granted` returns `name` once it may continue.
  void wait(char name) {
    charges_.back().wait(loop_, [this, name] { granted_ += name; });
  }
  void grow(char name, std::size_t bytes) {
    ASSERT_EQ(upload(100, 100), 100U);
    charges_.back().grow(bytes, true, loop_, [this, name] { granted_ += name; });
  }
  std::string granted() {
    while (loop_.run_one()) {
    }
    return std::exchange(granted_, {});
  }
  /// Uses exactly the limit, so the overdraft stays free.
  void fill() {
    while (memory_->used() < 16 * kMiB) {
      const std::size_t size = std::min(kMiB, 16 * kMiB - memory_->used());
      ASSERT_EQ(upload(size, size), size);
    }
  }

  std::string granted_;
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
  const Account account = new_account();
  for (int i = 0; i < 20; ++i)
    upload(kMiB, kMiB, account);
  EXPECT_EQ(memory_->used(), 5 * kMiB);
  EXPECT_EQ(upload(100, 100, account), 0U);
  wait('a');
  EXPECT_FALSE(memory_->is_short(100));
  charges_.pop_front();
  EXPECT_EQ(granted(), "a");
}

TEST_F(RequestShares, ASmallRequestWaitsOnlyForTheEarlierOnesOfItsConnection) {
  const Account account = new_account();
  upload(100, 100, account);
  fill();
  EXPECT_EQ(upload(kMiB, kMiB), kMiB);
  EXPECT_EQ(upload(kMiB, kMiB), 0U);
  wait('a');
  EXPECT_EQ(upload(100, 100), 100U);
  EXPECT_EQ(upload(100, 100, account), 0U);
  wait('b');
  EXPECT_EQ(granted(), "");

  charges_.pop_front();

  EXPECT_EQ(granted(), "b");
}

// It may then wait for a Produce, and that for a follower's large fetch.
TEST_F(RequestShares, ASmallRequestLeavesTheOverdraftToOthers) {
  const Account account = new_account();
  upload(100, 100, account);
  fill();

  EXPECT_EQ(upload(100, 100, account, false), 0U);
  EXPECT_EQ(upload(kMiB, kMiB, new_account(), false), kMiB);
}

TEST_F(RequestShares, WaitingRequestsContinueInTheirOrderUnlessTheyAreGone) {
  upload(kMiB, kMiB);
  const std::array accounts{new_account(), new_account(), new_account()};
  for (const Account& account : accounts)
    upload(100, 100, account);
  fill();
  char name = 'a';
  for (const Account& account : accounts) {
    EXPECT_EQ(upload(100, 100, account), 0U);
    wait(name++);
  }
  charges_.erase(std::prev(charges_.end(), 2));

  charges_.pop_front();

  EXPECT_EQ(granted(), "ac");
}

TEST_F(RequestShares, TheRequestsOfClosedConnectionsStopOnlyProducers) {
  for (int i = 0; i < 9; ++i) {
    const Account account = new_account();
    upload(kMiB, kMiB, account);
    memory_->abandon(*account);
  }
  EXPECT_EQ(upload(100, 100, new_account(), false), 100U);
  EXPECT_EQ(upload(100, 100), 0U);
  wait('a');
  EXPECT_EQ(upload(kMiB, kMiB), 0U);
  wait('b');
  EXPECT_EQ(granted(), "");

  charges_.pop_front();

  EXPECT_EQ(granted(), "ab");
}

TEST_F(RequestShares, TheGrowthOfClosedConnectionsStopsNoOtherProducer) {
  for (const char name : {'a', 'b'}) {  // 'a' grows before its connection closes, and 'b' after
    const Account account = new_account();
    upload(100, 100, account);
    charges_.back().grow(9 * kMiB, false, loop_, [this, name] { granted_ += name; });
    memory_->abandon(*account);
  }
  for (const std::string name : {"a", "b", ""}) {
    EXPECT_EQ(granted(), name);
    EXPECT_EQ(upload(100, 100), 100U) << name;
    charges_.pop_front();
  }
}

TEST_F(RequestShares, ARequestThatItsClientRetriesStopsWaitingWhenItsConnectionCloses) {
  grow('a', 9 * kMiB);
  for (const bool is_retried : {false, true}) {
    const Account account = new_account();
    upload(100, 100, account);
    charges_.back().grow(kMiB, is_retried, loop_, [this] { granted_ += 'b'; });
    granted();

    memory_->abandon(*account);

    EXPECT_EQ(granted(), is_retried ? "b" : "");
    EXPECT_FALSE(charges_.back().has_grown());
  }
  EXPECT_TRUE(charges_.front().has_grown());
  EXPECT_EQ(memory_->used(), 9 * kMiB + 300);
}

TEST_F(RequestShares, GrowthIsChargedAtTheLimitAndWaitsOnlyForEarlierGrowth) {
  fill();
  grow('a', 20 * kMiB);
  EXPECT_EQ(granted(), "a");
  EXPECT_EQ(memory_->used(), 36 * kMiB + 100);
  grow('b', kMiB);
  EXPECT_EQ(granted(), "");

  charges_.erase(std::prev(charges_.end(), 2));

  EXPECT_EQ(granted(), "b");
  charges_.clear();
  EXPECT_EQ(memory_->used(), 0U);
}

TEST_F(RequestShares, TheGrowthOnAStalledDiskDoesNotCount) {
  grow('a', 20 * kMiB);
  grow('b', kMiB);
  EXPECT_EQ(granted(), "a");

  memory_->excuse(20 * kMiB);

  EXPECT_EQ(granted(), "b");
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
