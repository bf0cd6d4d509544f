// oncelog-baseline MODE [--name value]...: measures the machine without an engine.
#include "bench/baseline/baseline.h"

int main(int argc, char** argv) {
  using namespace oncelog::baseline;  // NOLINT(google-build-using-namespace)
  std::vector<Mode> modes;
  for (auto* area : {append_modes, append_threads_modes, disk_modes, fetch_modes, journal_modes,
                     journal_limit_modes, open_modes}) {
    for (const Mode& mode : area())
      modes.push_back(mode);
  }
  return run_mode(modes, argc, argv);
}
