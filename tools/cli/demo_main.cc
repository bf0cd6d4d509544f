// The program of ./demo: `oncelog demo` without the other commands, which take long to compile.
#include "tools/common/cli.h"
#include "tools/common/commands.h"
#include "tools/common/scratch_cleanup.h"
#include "tools/common/standard_streams.h"

int main(int argc, char** argv) {
  oncelog::tools::guard_standard_streams();
  oncelog::tools::Cli cli;
  add_demo(cli);
  add_scratch_cleanup(cli);
  return cli.run(argc, argv);
}
