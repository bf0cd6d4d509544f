// `oncelog bench`: declares its sub-commands.
#include "tools/bench/commands.h"
#include "tools/common/commands.h"

namespace oncelog::tools {

void add_bench(Cli& cli) {
  Command bench = cli.add("bench",
                          "Measure the engine and the disk under it.\n"
                          "Start with append, fetch and e2e. They share --rate, --sweep, --rounds "
                          "and one report.",
                          "oncelog bench append --rate 5000");
  add_bench_append(bench);
  add_bench_fetch(bench);
  add_bench_e2e(bench);
  bench.heading("Helpers for these");
  add_bench_disk(bench);
  add_bench_report(bench);
  add_bench_slow_disk(bench);
  add_bench_values(bench);
  bench.heading("Other workloads and comparisons");
  add_bench_mixed(bench);
  add_bench_txn(bench);
  add_bench_coordinator(bench);
  add_bench_recover(bench);
  add_bench_broker(bench);
  add_bench_compare(bench);
  add_bench_targets(bench);
}

}  // namespace oncelog::tools
