// Tells how long the oracle's parts take per crash state. Prints, asserts nothing.
//
// Three logs; the argument is how many steps each of them went (default 45).
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string>

#include "tests/tools/torture/torture_world.h"

namespace oncelog::torture {
namespace {

template <class Call>
void measure(const char* what, int times, const Call& call) {
  const auto begin = std::chrono::steady_clock::now();
  for (int i = 0; i < times; ++i)
    call();
  const std::chrono::duration<double, std::micro> spent = std::chrono::steady_clock::now() - begin;
  std::printf("%-44s %8.1f us\n", what, spent.count() / times);
}

void measure_all(int steps) {
  constexpr int kTimes = 2000;
  TortureWorld world(3);
  world.run(7, steps);
  const History history = world.history();
  world.crash(Crash::kPower);
  for (std::size_t n = 0; n < history.logs(); ++n) {
    std::printf("t-%zu: %zu batches\n", n, history.log(static_cast<LogNumber>(n)).batches.size());
  }
  BrokerOptions options;
  options.configs.front().index_interval_bytes = 200;
  options.configs.front().segment_index_bytes = 4096;
  SimIo reader(world.clone());
  BrokerCheck fresh;
  measure("broker check", kTimes, [&] {
    fresh.forget();
    (void)fresh.run(reader.files(), {"data"}, history, options);
  });
  BrokerCheck broker;
  measure("broker check, directories seen before", kTimes,
          [&] { (void)broker.run(reader.files(), {"data"}, history, options); });
  world.reopen();
  RecoveryCheck recovery;
  std::size_t violations = 0;
  measure("recovery check", kTimes, [&] {
    violations += recovery.run(world.logs(), {}, history, {Crash::kPower}).violations.size();
  });
  measure("state() of each log", kTimes, [&] {
    for (const auto& log : world.logs())
      violations += log->state().ok() ? 0U : 1U;
  });
  measure("fold of all events", kTimes,
          [&] { violations += world.fold(world.events).broken().size(); });
  std::printf("%zu events, %zu violations\n", world.events.size(), violations);
}

}  // namespace
}  // namespace oncelog::torture

int main(int argc, char** argv) {
  oncelog::torture::measure_all(argc > 1 ? std::atoi(argv[1]) : 45);
  return 0;
}
