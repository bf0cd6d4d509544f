// The oncelog program: declares the sub-commands and runs the one that was asked for.
#include "tools/common/cli.h"
#include "tools/common/commands.h"
#include "tools/common/scratch_cleanup.h"
#include "tools/common/standard_streams.h"

int main(int argc, char** argv) {
  using namespace oncelog::tools;  // NOLINT(google-build-using-namespace): the program is theirs
  guard_standard_streams();
  Cli cli;
  add_verify(cli);
  add_dump(cli);
  add_state(cli);
  add_explain_lso(cli);
  add_abort_txn(cli);
  add_recover(cli);
  add_repair(cli);
  add_compare(cli);
  add_delete_records(cli);
  add_checkpoint(cli);
  add_scrub(cli);
  add_move(cli);
  add_retire_dir(cli);
  add_scram_user(cli);
  add_migrate(cli);
  add_remote(cli);
  add_view(cli);
  add_compact(cli);
  add_produce(cli);
  add_consume(cli);
  add_groups(cli);
  add_script(cli);
  add_demo(cli);
  add_torture(cli);
  add_bench(cli);
  add_serve(cli);
  add_scratch_cleanup(cli);
  add_write_manual(cli);
  return cli.run(argc, argv);
}
