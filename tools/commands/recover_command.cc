// `oncelog recover`: opens logs as a writer would, reports what recovery did, closes them cleanly.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/recovery_report.h"

#include "tools/commands/commands.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"
#include "tools/partition/partition.h"
#include "tools/partition/partition_writer.h"
#include "tools/partition/report_json.h"

namespace oncelog::tools {
namespace {

struct RecoverArguments {
  std::string path;
  std::string on_damage;
  std::string on_holed_tail;
  bool json = false;
};

LogOptions log_options(const RecoverArguments& options) {
  LogOptions out;
  if (options.on_damage == "cut") out.on_damage = OnDamage::kCut;
  if (options.on_damage == "read_only") out.on_damage = OnDamage::kReadOnly;
  if (options.on_holed_tail == "fail") out.on_holed_tail = OnHoledTail::kFail;
  return out;
}

/// Opens one log and describes it.
Result<Json> recover_one(Store& store, const std::string& directory,
                         const RecoverArguments& options) {
  ONCELOG_TRY_ASSIGN(const PartitionPlace place, partition_place(directory));
  ONCELOG_TRY_ASSIGN(const auto log, store.open_log(place.name, log_options(options)));
  const RecoveryReport& report = log->recovery_report();
  const LogOffsets offsets = log->offsets();
  if (!options.json) {
    print_line("{}: offsets {} to {}", directory, offsets.log_start, offsets.log_end);
    print_lines(to_string(report));
  }
  ONCELOG_TRY(log->close());
  return Json::object({{"directory", directory},
                       {"logStartOffset", offsets.log_start},
                       {"logEndOffset", offsets.log_end},
                       {"highWatermark", offsets.high_watermark},
                       {"lastStableOffset", offsets.last_stable},
                       {"report", report_json(report)}});
}

int recover_all(Store& store, const std::vector<std::string>& partitions,
                const RecoverArguments& options) {
  int code = kExitFine;
  Json::Array logs;
  for (const std::string& directory : partitions) {
    auto recovered = recover_one(store, directory, options);
    if (recovered.ok()) {
      logs.push_back(std::move(recovered).value());
      continue;
    }
    code = std::max(code, fail(recovered.error()));
    logs.push_back(Json::object({{"directory", directory},
                                 {"error", to_string(recovered.error().code)},
                                 {"message", to_string(recovered.error())}}));
  }
  if (options.json)
    print_line("{}", to_text(Json::object({{"ok", code == kExitFine}, {"logs", std::move(logs)}})));
  return code;
}

int run(const RecoverArguments& options) {
  const auto io = system_io();
  if (!io.ok()) return fail(io.error());
  const auto listing = list_partitions((*io)->files(), options.path);
  if (!listing.ok()) return fail(listing.error());
  if (listing->partitions.empty()) {
    print_line("{}", options.json ? R"({"ok":true,"logs":[]})" : options.path + ": no partitions");
    return kExitFine;
  }
  const auto place = partition_place(listing->partitions.front());
  if (!place.ok()) return fail(place.error());
  const auto store = open_store(place->root);
  if (!store.ok()) return fail(store.error());
  const int code = recover_all(**store, listing->partitions, options);
  // With one log that did not open the store must not be called clean: it is let go instead.
  if (code != kExitFine) return code;
  const Status closed = (*store)->close();
  return closed.ok() ? kExitFine : fail(closed.error());
}

}  // namespace

void add_recover(Cli& cli) {
  const auto options = std::make_shared<RecoverArguments>();
  cli.add("recover",
          "Run crash recovery and close the logs cleanly.\n"
          "Opens one partition, or every partition of a data directory, prints the recovery\n"
          "report and updates the data directory's checkpoints. Corrupt data is not\n"
          "modified unless --on-damage says so. Data covered by oncelog.sidecar is not read\n"
          "again; use `verify` to check every batch. Locks the data directory, so the\n"
          "broker must be stopped.",
          "oncelog recover /var/lib/kafka/data/orders-0")
      .path("PATH", options->path, "partition directory or data directory")
      .choice("--on-damage", options->on_damage, {"fail", "read_only", "cut"},
              "on corrupt durable data: fail, leave it in place, or truncate and keep a copy")
      .choice("--on-holed-tail", options->on_holed_tail, {"cut", "fail"},
              "on a hole in unacknowledged data: truncate and keep a copy, or fail")
      .flag("--json", options->json, "print a JSON object")
      .action([options] { return run(*options); });
}

}  // namespace oncelog::tools
