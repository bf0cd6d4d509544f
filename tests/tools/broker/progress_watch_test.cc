// When a stop counts as stalled, and what it reports.
#include "tools/broker/net/progress_watch.h"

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

}  // namespace
}  // namespace oncelog::tools::broker
