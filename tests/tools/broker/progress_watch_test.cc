// When a stop counts as stalled, and what the broker reports.
#include "tools/broker/net/progress_watch.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cstddef>
#include <cstdlib>
#include <string>

#include <gtest/gtest.h>

#include "tools/broker/net/event_log.h"

namespace oncelog::tools::broker {
namespace {

TEST(ProgressReport, StallsOnlyAfterItsPatienceSinceTheLastStep) {
  std::string last;
  const CapturedEventLog lines([&last](const std::string& line) { last = line; });
  ProgressReport stop("stopping", 25);
  EXPECT_TRUE(stop.report(24));

  note_progress({StoreProgress::Phase::kClosing, 3, 10});

  EXPECT_TRUE(stop.report(26));
  EXPECT_TRUE(stop.report(50));
  EXPECT_FALSE(stop.report(52));
  EXPECT_NE(last.find("stopping for 52 s: closed 3 of 10 logs"), std::string::npos) << last;
}

/// Expects the notification on an abstract socket, whose queue may be full at first.
void expect_readiness(bool is_queue_full) {
  const std::string name = "@oncelog-test-" + std::to_string(::getpid());
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  name.copy(&address.sun_path[1], name.size() - 1, 1);
  const int manager = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  const auto* const generic = reinterpret_cast<const sockaddr*>(&address);
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
  ASSERT_EQ(::bind(manager, generic, size), 0);
  int queued = 0;
  while (is_queue_full) {  // a new sender each time, because its own buffer is limited too
    const int other = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    is_queue_full = ::sendto(other, "x", 1, 0, generic, size) == 1;
    queued += is_queue_full ? 1 : 0;
    ::close(other);
  }
  ::setenv("NOTIFY_SOCKET", name.c_str(), 1);  // NOLINT(concurrency-mt-unsafe)

  notify_ready();

  ::unsetenv("NOTIFY_SOCKET");  // NOLINT(concurrency-mt-unsafe)
  std::array<char, 64> message{};
  for (int i = 0; i <= queued; ++i)
    EXPECT_GT(::recv(manager, message.data(), message.size() - 1, 0), 0);
  EXPECT_STREQ(message.data(), "READY=1");
  ::close(manager);
}

TEST(ServiceManager, IsNotifiedOfReadinessOnAnAbstractSocket) {
  expect_readiness(false);
}

TEST(ServiceManager, IsNotifiedOnceItsQueueHasRoom) {
  expect_readiness(true);
}

}  // namespace
}  // namespace oncelog::tools::broker
