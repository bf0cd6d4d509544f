// The sub-commands of `oncelog bench`, one file each.
#pragma once

#include "tools/common/cli.h"

namespace oncelog::tools {

void add_bench_append(Command& bench);
void add_bench_fetch(Command& bench);
void add_bench_mixed(Command& bench);
void add_bench_txn(Command& bench);
void add_bench_coordinator(Command& bench);
void add_bench_recover(Command& bench);
void add_bench_disk(Command& bench);
void add_bench_slow_disk(Command& bench);
void add_bench_compare(Command& bench);
void add_bench_targets(Command& bench);
void add_bench_broker(Command& bench);
void add_bench_e2e(Command& bench);
void add_bench_report(Command& bench);
void add_bench_values(Command& bench);

}  // namespace oncelog::tools
