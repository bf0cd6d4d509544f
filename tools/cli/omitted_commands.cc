// Replaces the commands of the parts that this build omits with an explanation.
#include <string>

#include "tools/common/commands.h"

namespace oncelog::tools {
namespace {

[[maybe_unused]] void add_omitted(Cli& cli, const std::string& name, const std::string& option) {
  cli.add_unavailable(name, "this program was built with " + option + "=OFF and has no `" + name +
                                "`; in the source tree, `./run " + name + "` adds it");
}

}  // namespace

#ifndef ONCELOG_WITH_BROKER
void add_serve(Cli& cli) {
  add_omitted(cli, "serve", "ONCELOG_WITH_BROKER");
}

void add_scram_user(Cli& cli) {
  add_omitted(cli, "scram-user", "ONCELOG_WITH_BROKER");
}
#endif

#ifndef ONCELOG_WITH_TORTURE
void add_torture(Cli& cli) {
  add_omitted(cli, "torture", "ONCELOG_WITH_TORTURE");
}
#endif

#ifndef ONCELOG_WITH_BENCH
void add_bench(Cli& cli) {
  add_omitted(cli, "bench", "ONCELOG_WITH_BENCH");
}
#endif

}  // namespace oncelog::tools
