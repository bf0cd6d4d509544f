// The parts of `oncelog torture` that have files of their own.
#pragma once

#include "tools/common/cli.h"

namespace oncelog::tools {

void add_torture_cluster(Command& torture);
void add_torture_disk(Command& torture);
void add_torture_full(Command& torture);
void add_torture_kill(Command& torture);
void add_torture_power(Command& torture);
void add_torture_run(Command& torture);
void add_torture_self_test(Command& torture);
void add_torture_txn(Command& torture);

}  // namespace oncelog::tools
