// `oncelog script`: runs a scenario from a file; the language is described in
// tools/cli/script/README.md.
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "tools/cli/script/host.h"
#include "tools/cli/script/parser.h"
#include "tools/cli/script/runner.h"
#include "tools/common/commands.h"
#include "tools/common/io_files.h"
#include "tools/common/json.h"
#include "tools/common/metadata/member_marker.h"
#include "tools/common/system_files.h"

namespace oncelog::tools {
namespace {

struct ScriptArguments {
  std::string file;
  std::string directory;
  std::optional<std::int64_t> seed;
  bool json = false;
};

int run_on(script::Host& host, const std::vector<script::Step>& steps, bool json) {
  script::Runner runner(host, stdout, stderr);
  const int code = runner.run(steps);
  if (json) {
    const std::string summary = to_text(Json::object({{"ok", code == kExitFine},
                                                      {"operations", steps.size()},
                                                      {"held", runner.expectations_held()},
                                                      {"failed", runner.expectations_failed()}}));
    std::fwrite(summary.data(), 1, summary.size(), stdout);
    std::fputc('\n', stdout);
  }
  return code;
}

int run(const ScriptArguments& options) {
  if (options.seed && !options.directory.empty()) {
    print_error("--dir and --sim are mutually exclusive");
    return kExitTrouble;
  }
  const auto text = read_text_file(options.file);
  if (!text.ok()) return fail(text.error());
  const auto steps = script::parse_script(*text);
  if (!steps.ok()) {
    print_error(options.file + ": " + steps.error().message);
    return kExitTrouble;
  }
  if (options.seed) {
    const auto host = script::make_simulated_host(static_cast<std::uint64_t>(*options.seed));
    return run_on(*host, *steps, options.json);
  }
  std::optional<TemporaryDirectory> temporary;
  std::string directory = options.directory;
  if (directory.empty()) {
    auto made = TemporaryDirectory::make("oncelog-script");
    if (!made.ok()) return fail(made.error());
    temporary.emplace(std::move(made).value());
    directory = temporary->path();
  }
  const auto io = system_io();
  if (!io.ok()) return fail(io.error());
  const Status allowed =
      refuse_member_directory((*io)->files(), directory, "give --dir another directory");
  if (!allowed.ok()) return fail(allowed.error());
  const auto host = script::make_directory_host(directory);
  if (!host.ok()) return fail(host.error());
  return run_on(**host, *steps, options.json);
}

}  // namespace

void add_script(Cli& cli) {
  const auto options = std::make_shared<ScriptArguments>();
  cli.add(
         "script",
         "Run a scenario of operations and expectations.\n"
         "Reads JSON lines and runs them on a data directory (a temporary one by default) or on a\n"
         "simulated disk. Prints one JSON line per operation and exits with 1 if an expectation\n"
         "fails. tools/cli/script/README.md in the source tree lists the operations.\n"
         "A script may have up to 256 MiB.",
         "oncelog script scenario.jsonl --sim 7")
      .path("FILE", options->file, "the script")
      .text("--dir", options->directory,
            "data directory to use; created if missing and kept afterwards")
      .number("--sim", options->seed, "run on the simulated disk with this seed", 0)
      .flag("--json", options->json, "end with a JSON summary line")
      .action([options] { return run(*options); });

  const auto worker_directory = std::make_shared<std::string>();
  cli.add_hidden("script-worker")
      .path("DIR", *worker_directory, "data directory")
      .action([worker_directory] { return script::run_worker(3, *worker_directory); });
}

}  // namespace oncelog::tools
