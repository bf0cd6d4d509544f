// `oncelog state`: producers and transactions of a partition at its end or at an earlier offset.
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "oncelog/inspect.h"

#include "tools/commands/commands.h"
#include "tools/common/document.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"
#include "tools/partition/partition.h"
#include "tools/partition/state_json.h"

namespace oncelog::tools {
namespace {

struct StateArguments {
  std::string directory;
  std::optional<std::int64_t> at;
  std::optional<std::int64_t> high_watermark;
  bool json = false;
};

void print_list(const char* title, const char* kind, const Json& list) {
  print_line("{}: {}", title, list.items().size());
  for (const Json& item : list.items()) {
    Json shown = item;
    shown.erase("batches");
    print_line("  {} {}", kind, plain_text(shown));
  }
}

void print_text(const PartitionInspector& loaded, const LogState& state) {
  const Json json = state_json(state);
  print_line("{}", loaded.directory().path);
  print_line("offsets {} to {}, high watermark {}, last stable offset {}", state.log_start,
             state.log_end, state.high_watermark, state.last_stable_offset);
  print_list("producers", "producer", json["producers"]);
  print_list("open transactions", "open", json["openTransactions"]);
  print_list("aborted transactions", "aborted", json["abortedTransactions"]);
  print_list("leader epochs", "epoch", json["leaderEpochs"]);
  print_line("{}", describe_facts(loaded));
}

int run(const StateArguments& options) {
  const auto io = system_io();
  if (!io.ok()) return fail(io.error());
  const auto loaded =
      PartitionInspector::open((*io)->files(), options.directory, {options.high_watermark});
  if (!loaded.ok()) return fail(loaded.error());
  const auto state = options.at ? loaded->state_at(*options.at) : loaded->state();
  if (!state.ok()) return fail(state.error());
  if (options.json) {
    Json out = state_json(*state);
    out.set("directory", loaded->directory().path);
    out.set("facts", facts_json(*loaded));
    out.set("damage", Json::array_of(damage_lines(loaded->recovery_report())));
    print_line("{}", to_text(out));
  } else {
    print_text(*loaded, *state);
  }
  return report_problems(*loaded);
}

}  // namespace

void add_state(Cli& cli) {
  const auto options = std::make_shared<StateArguments>();
  cli.add("state",
          "Print a partition's producer and transaction state.\n"
          "Shows producers, open and aborted transactions, leader epochs and the last\n"
          "stable offset, at the log end or at an earlier offset. Read-only.",
          "oncelog state /var/lib/kafka/data/orders-0 --at 1200")
      .path("DIR", options->directory, "partition directory")
      .number("--at", options->at, "show the state just before this offset", 0)
      .number("--high-watermark", options->high_watermark,
              "override the checkpointed high watermark", 0)
      .flag("--json", options->json, "print a JSON object")
      .action([options] { return run(*options); });
}

}  // namespace oncelog::tools
