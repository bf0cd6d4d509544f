// The oncelog program: declares the sub-commands and runs the one that was asked for.
#include "tools/common/cli.h"
#include "tools/common/commands.h"
#include "tools/common/scratch_cleanup.h"
#include "tools/common/standard_streams.h"

int main(int argc, char** argv) {
  using namespace oncelog::tools;  // NOLINT(google-build-using-namespace): the program is theirs
  guard_standard_streams();
  Cli cli;
  // The first group keeps the heading "Subcommands", which scripts search for.
  add_demo(cli);
  add_produce(cli);
  add_consume(cli);
  add_groups(cli);
  cli.heading("Run a broker");
  add_serve(cli);
  add_scram_user(cli);
  cli.heading("Inspect partitions without modifying them");
  add_verify(cli);
  add_dump(cli);
  add_state(cli);
  add_explain_lso(cli);
  add_view(cli);
  add_compare(cli);
  cli.heading("Recover and repair");
  add_recover(cli);
  add_repair(cli);
  add_scrub(cli);
  add_abort_txn(cli);
  add_retire_dir(cli);
  cli.heading("Manage stored data");
  add_checkpoint(cli);
  add_compact(cli);
  add_delete_records(cli);
  add_move(cli);
  add_migrate(cli);
  add_remote(cli);
  cli.heading("Test and measure");
  add_torture(cli);
  add_bench(cli);
  add_script(cli);
  add_scratch_cleanup(cli);
  add_write_manual(cli);
  return cli.run(argc, argv);
}
