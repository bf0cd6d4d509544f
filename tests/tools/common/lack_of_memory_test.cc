// How a program ends when one of its threads runs out of memory.
#include <array>
#include <new>
#include <thread>

#include <gtest/gtest.h>

#include "tools/common/cli.h"

namespace oncelog::tools::lack_of_memory_test {
namespace {

void fail_to_allocate_in_a_thread() {
  const std::array arguments{"oncelog", "--version"};
  if (Cli().run(2, arguments.data()) == kExitFine)
    std::thread([] { throw std::bad_alloc(); }).join();
}

TEST(LackOfMemory, EndsTheProgramWithAMessage) {
  EXPECT_EXIT(fail_to_allocate_in_a_thread(), ::testing::ExitedWithCode(kExitTrouble),
              "out of memory");
}

}  // namespace
}  // namespace oncelog::tools::lack_of_memory_test
