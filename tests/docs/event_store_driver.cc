// The workload and the check of the example event store for `oncelog torture run`.
#include <exception>
#include <iostream>
#include <sstream>
#include <string>

#include "tests/docs/event_store_rig.h"

namespace oncelog::test::docs::event_store {
namespace {

/// Returns the problem, or "".
std::string drive(const std::string& mode) {
  if (mode != "write" && mode != "check") return "usage: event_store_driver write|check";
  const Server server(".");
  if (mode == "check") {
    std::ostringstream lines;
    lines << std::cin.rdbuf();
    return check(".", lines.str());
  }
  Writer writer(".", "event", [](const std::string& line) {
    std::cout << line + '\n' << std::flush;
  });
  for (int step = 0; step < kStepsPerLap; ++step)
    writer.run_step(step);
  return {};  // kills the server, because a close would triple the crash states
}

}  // namespace
}  // namespace oncelog::test::docs::event_store

int main(int argc, char** argv) {
  std::string problem;
  try {
    problem = oncelog::test::docs::event_store::drive(argc == 2 ? argv[1] : "");
  } catch (const std::exception& error) {
    problem = error.what();
  }
  if (!problem.empty()) std::cerr << problem << '\n';
  return problem.empty() ? 0 : 1;
}
