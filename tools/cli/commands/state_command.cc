// `oncelog state`: producers and transactions of a partition at its end or at an earlier offset.
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/inspect.h"

#include "tools/common/commands.h"
#include "tools/common/document.h"
#include "tools/common/partition/each_partition.h"
#include "tools/common/partition/partition.h"
#include "tools/common/partition/reader_io.h"
#include "tools/common/partition/remote_part.h"
#include "tools/common/partition/state_json.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct StateArguments {
  std::string directory;
  std::optional<std::int64_t> at;
  std::optional<std::int64_t> high_watermark;
  bool json = false;
};

/// Converts one element at a time, because its JSON is many times larger. `json` is null for text.
template <class Item, class Convert>
void print_state_list(DocumentWriter* json, const std::array<const char*, 3>& key_title_kind,
                      const std::vector<Item>& items, const Convert& convert) {
  const auto& [key, title, kind] = key_title_kind;
  if (json != nullptr) {
    json->begin_list(key, kind);
  } else {
    print_line("{}: {}", title, items.size());
  }
  for (const Item& item : items) {
    if (std::ferror(stdout) != 0) return;
    Json shown = convert(item);
    if (json != nullptr) {
      json->item(shown);
    } else {
      shown.erase("batches");
      print_line("  {} {}", kind, plain_text(shown));
    }
  }
}

void print_state_lists(DocumentWriter* json, const LogState& state) {
  const auto singly = [](auto convert_list) {
    return [convert_list](const auto& item) { return convert_list({&item, 1}).items().at(0); };
  };
  print_state_list(json, {"producers", "producers", "producer"}, state.producers, producer_json);
  print_state_list(json, {"openTransactions", "open transactions", "open"}, state.open_txns,
                   singly(open_txns_json));
  print_state_list(json, {"abortedTransactions", "aborted transactions", "aborted"},
                   state.aborted_txns, singly(aborted_txns_json));
  print_state_list(json, {"leaderEpochs", "leader epochs", "epoch"}, state.leader_epochs,
                   singly(leader_epochs_json));
}

void print_text(const PartitionInspector& loaded, const LogState& state) {
  print_line("{}", loaded.directory().path);
  print_line("{}, high watermark {}, last stable offset {}",
             log_range_text(state.log_start, state.log_end), state.high_watermark,
             state.last_stable_offset);
  print_state_lists(nullptr, state);
  print_line("{}", describe_facts(loaded));
}

void print_json(const PartitionInspector& loaded, const LogState& state, const Json& remote) {
  DocumentWriter json(OutputForm::kJson, stdout);
  print_state_lists(&json, state);
  json.member("logStartOffset", state.log_start);
  json.member("logEndOffset", state.log_end);
  json.member("highWatermark", state.high_watermark);
  json.member("lastStableOffset", state.last_stable_offset);
  json.member("firstUnstableOffset", state.first_unstable_offset);
  json.member("directory", loaded.directory().path);
  json.member("facts", facts_json(loaded));
  if (!remote.is_null()) json.member("remote", remote);
  json.member("damage", Json::array_of(damage_lines(loaded.recovery_report())));
  json.finish();
}

int print_state_of(FileSystem& files, const std::string& path, const StateArguments& options) {
  std::optional<Progress> progress(std::in_place, text("loading {}", path));
  const auto loaded = PartitionInspector::open(
      files, path, {.high_watermark = options.high_watermark, .trusts_sealed_segments = true});
  if (!loaded.ok()) return fail(loaded.error());
  const RemotePart remote = RemotePart::read(files, *loaded);
  remote.warn();
  const auto state = options.at ? loaded->state_at(*options.at) : loaded->state();
  if (!state.ok()) return fail(state.error());
  progress.reset();
  if (options.json) {
    print_json(*loaded, *state, remote.json());
  } else {
    print_text(*loaded, *state);
  }
  return report_problems(*loaded);
}

int run(const StateArguments& options) {
  const auto io = reader_io();
  if (!io.ok()) return fail(io.error());
  const auto listing = list_partitions(*io->files, options.directory);
  if (!listing.ok()) return fail(listing.error());
  if (listing->is_data_dir && (options.at || options.high_watermark))
    return refuse_for_data_dir(options.at ? "--at" : "--high-watermark", *listing);
  return for_each_partition(*listing, options.json, [&](const std::string& path) {
    return std::ferror(stdout) != 0 ? int{kExitFine} : print_state_of(*io->files, path, options);
  });
}

}  // namespace

void add_state(Cli& cli) {
  const auto options = std::make_shared<StateArguments>();
  cli.add("state",
          "Print a partition's producer and transaction state.\n"
          "Shows producers, open and aborted transactions, leader epochs and the last\n"
          "stable offset, at the log end or at an earlier offset. Read-only.\n"
          "\n"
          "Like Kafka's DescribeProducers, it omits expired producers. It lists a\n"
          "producer's cached batches only from its last expiry or sequence 0 on.\n"
          "\n"
          "In a partition that Kafka wrote, only the unsynced segments and those with\n"
          "aborted transactions are scanned, so use `verify` to find corruption.\n"
          "If a skipped segment has lost its .txnindex, its aborted transactions are\n"
          "omitted. All segments are scanned if compaction may have removed one of an idle\n"
          "producer's last five batches.",
          "oncelog state /var/lib/kafka/data/orders-0 --at 1200")
      .path("DIR", options->directory, "partition directory or data directory")
      .number("--at", options->at, "show the state just before this offset", 0)
      .number("--high-watermark", options->high_watermark,
              "override the checkpointed high watermark", 0)
      .flag("--json", options->json, "print a JSON object per partition")
      .action([options] { return run(*options); });
}

}  // namespace oncelog::tools
