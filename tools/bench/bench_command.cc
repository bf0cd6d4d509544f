// `oncelog bench`: declares its sub-commands.
#include "tools/bench/commands.h"
#include "tools/common/commands.h"

namespace oncelog::tools {

void add_bench(Cli& cli) {
  Command bench = cli.add(
      "bench",
      "Measure the engine and the disk under it.\n"
      "Start with append, fetch and e2e. They share --rate, --sweep, --rounds and one report.\n"
      "If a rate of a sweep fails, the finished ones are still reported, and the exit code is 2.\n"
      "\n"
      "With --json, the top-level latency_us has all percentiles, even those with too few\n"
      "samples. A comparison has verdicts. Each entry of series has its rounds in lists such as\n"
      "round_p99_us and round_per_second, and its slow operations in tail: slow_from_us, causes,\n"
      "cpu_wait_share, unobserved and limits_reached. Each of the last has a cause, the limit in\n"
      "words and its share from 0 to 1. tail_finding and tail_next_step are the closing\n"
      "sentences of the report. A cause is one of these:\n"
      "  throttled      a container's CPU limit\n"
      "  io_limit       a container's limit on IOPS or bandwidth\n"
      "  periodic       a machine that stalls every 100 ms, as under a host's CPU quota\n"
      "  steal          a hypervisor that withheld a CPU\n"
      "  paused         a stopped process or a paused machine\n"
      "  cpu_wait       a wait for a CPU\n"
      "  background_*   oncelog's background work, such as background_compaction\n"
      "  device         a slow device, or another process that uses it\n"
      "  unexplained    none of these",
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
