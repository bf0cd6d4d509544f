// The program of `./run torture run`, which builds without the engine and the broker.
#include "tools/common/cli.h"
#include "tools/common/scratch_cleanup.h"
#include "tools/common/standard_streams.h"
#include "tools/torture/commands/torture_parts.h"

int main(int argc, char** argv) {
  oncelog::tools::guard_standard_streams();
  oncelog::tools::Cli cli;
  oncelog::tools::Command torture =
      cli.add("torture", "Run crash tests.", "oncelog torture run --help");
  add_torture_run(torture);
  add_scratch_cleanup(cli);
  return cli.run(argc, argv);
}
