// The oncelog program: declares the sub-commands and runs the one that was asked for.
#include <fcntl.h>

#include <csignal>

#include "tools/common/cli.h"
#include "tools/common/commands.h"
#include "tools/common/scratch_cleanup.h"

namespace {

/// A standard stream that the caller closed would lend its number to whatever is opened next, and
/// reading lines would wait for an event of the engine. These refuse instead.
void fill_closed_streams() {
  for (int fd = 0; fd < 3; ++fd) {
    if (::fcntl(fd, F_GETFD) < 0) {
      static_cast<void>(::open("/dev/null", fd == 0 ? O_WRONLY : O_RDONLY));
    }
  }
}

}  // namespace

int main(int argc, char** argv) {
  // A closed pipe must not kill a command that is modifying files.
  std::signal(SIGPIPE, SIG_IGN);
  fill_closed_streams();
  using namespace oncelog::tools;  // NOLINT(google-build-using-namespace): the program is theirs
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
  add_script(cli);
  add_demo(cli);
  add_torture(cli);
  add_bench(cli);
  add_serve(cli);
  add_scratch_cleanup(cli);
  add_write_manual(cli);
  return cli.run(argc, argv);
}
