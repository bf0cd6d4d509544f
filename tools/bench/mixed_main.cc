// The program of `./run bench mixed`, which builds without the broker and the other commands.
#include "tools/bench/commands.h"
#include "tools/common/cli.h"
#include "tools/common/scratch_cleanup.h"
#include "tools/common/standard_streams.h"

int main(int argc, char** argv) {
  oncelog::tools::guard_standard_streams();
  oncelog::tools::Cli cli;
  oncelog::tools::Command bench =
      cli.add("bench", "Measure the engine and the disk under it.", "oncelog bench mixed --dir .");
  add_bench_mixed(bench);
  add_scratch_cleanup(cli);
  return cli.run(argc, argv);
}
