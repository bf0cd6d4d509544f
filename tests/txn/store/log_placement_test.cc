// The choice of data directories for new logs.
#include <gtest/gtest.h>

#include "tests/support/sim_machine.h"

namespace oncelog::testing {

namespace {

TEST(LogPlacement, NewLogsSpreadOverTheAllowedDirectories) {
  SimMachine machine;
  ASSERT_OK(machine.start({"/a", "/b", "/c"}));
  NewLog wanted{{"t", 0}};
  wanted.data_dirs = {"/b", "/c"};
  for (; wanted.name.partition < 4; ++wanted.name.partition)
    ASSERT_OK(machine.store().create_logs({wanted}).front().log);
  std::string places;
  for (const LogSummary& log : machine.store().logs())
    places += log.directory + ' ';
  EXPECT_EQ(places, "/b/t-0 /c/t-1 /b/t-2 /c/t-3 ");
  wanted.data_dirs = {"/a", "/unknown"};
  const Status refused = machine.store().create_logs({wanted}).front().log.status();
  ASSERT_FALSE(refused.ok());
  EXPECT_EQ(refused.error().code, ErrorCode::kInvalidArgument);
}

}  // namespace

}  // namespace oncelog::testing
