// Runs programs on the simulator, and prints what they observe. It has no model of what is right.
//
// A program on standard input is a line with the seed of its schedule, one line for each step, and
// an empty line. The output has one line for each step, and an empty one after the program.
#include <cstdint>
#include <exception>
#include <iostream>
#include <stdexcept>
#include <string>
#include <vector>

#include "tests/previous/driver/calls.h"

namespace oncelog::driver {
namespace {

Calls all_calls() {
  Calls calls;
  add_consumer_calls(calls);
  add_log_calls(calls);
  add_offset_calls(calls);
  add_producer_calls(calls);
  add_record_calls(calls);
  add_store_calls(calls);
  add_table_calls(calls);
  add_world_calls(calls);
  return calls;
}

void run_step(const Calls& calls, Process& process, Step step) {
  if (!calls.contains(step.call())) throw std::invalid_argument("unknown call");
  // A flush between a producer's calls would keep its commits from ever syncing their batches.
  if (!step.call().starts_with("Producer.")) process.settle();
  try {
    calls.at(step.call())(process, step);
    step.check_all_read();
  } catch (const Skipped&) {
    process.out.add("result.status", std::string("skipped"));
  }
  process.drain();
}

bool run_program(const Calls& calls, std::uint64_t schedule,
                 const std::vector<std::string>& lines) {
  Machine machine(schedule);
  Observations out;
  Process process{machine, out};
  for (const std::string& line : lines) {
    try {
      run_step(calls, process, Step(line));
    } catch (const std::exception& error) {
      std::cerr << line << ": " << error.what() << '\n';
      return false;
    }
    std::cout << out.take() << '\n' << std::flush;  // a crash is attributed to the next step
    machine.advance(1);
  }
  process.kill();
  std::cout << '\n' << std::flush;
  return true;
}

}  // namespace
}  // namespace oncelog::driver

int main() {
  std::ios::sync_with_stdio(false);
  const oncelog::driver::Calls calls = oncelog::driver::all_calls();
  for (std::string schedule; std::getline(std::cin, schedule);) {
    std::vector<std::string> lines;
    for (std::string line; std::getline(std::cin, line) && !line.empty();)
      lines.push_back(line);
    if (!oncelog::driver::run_program(calls, std::stoull(schedule), lines)) return 2;
  }
}
