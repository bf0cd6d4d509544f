// A client's bytes to the broker, on the simulated machine: seeds are requests of real clients.
//
// The broker lives on from one input to the next (tests/tools/broker/fuzzed_broker.h). To see a
// finding again that needs those before it, give the seed that the run printed: -seed=N.
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "fuzz/require.h"
#include "tests/tools/broker/fuzzed_broker.h"

extern "C" int LLVMFuzzerInitialize(int* argc, char*** argv);
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);

/// What the broker keeps is no leak, and to look for some after each input takes most of the time.
/// The sanitizer still looks when the run ends.
int LLVMFuzzerInitialize(int* argc, char*** argv) {
  static std::string no_search = "-detect_leaks=0";
  static std::vector<char*> arguments(*argv, *argv + *argc);
  arguments.push_back(no_search.data());
  arguments.push_back(nullptr);
  *argv = arguments.data();
  ++*argc;
  return 0;
}

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static oncelog::tools::broker::FuzzedBroker broker;
  oncelog::require(broker.feed(std::as_bytes(std::span(data, size))).empty());
  return 0;
}
