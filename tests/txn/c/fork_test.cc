// Handles that a forked child inherits.
#include <sys/wait.h>
#include <unistd.h>

#include <functional>

#include "tests/txn/c/fixture.h"

namespace oncelog::test::c {
namespace {

bool holds_in_child(const std::function<bool()>& condition) {
  const pid_t child = ::fork();
  if (child == 0) ::_exit(condition() ? 0 : 1);
  int status = -1;
  return ::waitpid(child, &status, 0) == child && status == 0;
}

TEST_F(CApi, FreeingHandlesInAForkedChildDoesNotAffectTheParent) {
  reopen({{"driver", "thread"}});
  open_producer();

  EXPECT_TRUE(holds_in_child([&] {
    free_handles();
    return true;
  }));

  oncelog_store* second = nullptr;
  EXPECT_EQ(code_of(oncelog_store_open(config({{"log.dirs", temp_.path("data")}}), nullptr, nullptr,
                                       &second)),
            ONCELOG_ERR_LOCKED);
  EXPECT_EQ(append(batch_of({"a"})), ONCELOG_OK);
}

TEST_F(CApi, AForkedChildCannotUseInheritedHandles) {
  open_producer();

  EXPECT_TRUE(holds_in_child([&] {
    return append(batch_of({"a"})) == ONCELOG_ERR_INVALID_ARGUMENT &&
           code_of(oncelog_producer_begin(producer_)) == ONCELOG_ERR_INVALID_ARGUMENT &&
           message_of(oncelog_store_close(store_)).contains("fork");
  }));

  EXPECT_EQ(read(), Values{});
}

}  // namespace
}  // namespace oncelog::test::c
