// The sub-commands of the program; each is declared by one file.
#pragma once

#include "tools/common/cli.h"

namespace oncelog::tools {

void add_verify(Cli& cli);
void add_dump(Cli& cli);
void add_state(Cli& cli);
void add_explain_lso(Cli& cli);
void add_abort_txn(Cli& cli);
void add_recover(Cli& cli);
void add_repair(Cli& cli);
void add_compare(Cli& cli);
void add_delete_records(Cli& cli);
void add_checkpoint(Cli& cli);
void add_scrub(Cli& cli);
void add_move(Cli& cli);
void add_retire_dir(Cli& cli);
void add_scram_user(Cli& cli);
void add_migrate(Cli& cli);
void add_remote(Cli& cli);
void add_view(Cli& cli);
void add_compact(Cli& cli);
void add_produce(Cli& cli);
void add_consume(Cli& cli);
void add_groups(Cli& cli);
void add_script(Cli& cli);
void add_demo(Cli& cli);
void add_demo_pipeline(Command& demo);
void add_torture(Cli& cli);
void add_bench(Cli& cli);
void add_serve(Cli& cli);
void add_write_manual(Cli& cli);

}  // namespace oncelog::tools
