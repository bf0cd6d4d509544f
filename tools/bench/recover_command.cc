// `oncelog bench recover`: times each phase of the recovery of crashed logs.
#include <algorithm>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>

#include "oncelog/partition_directory.h"

#include "recovery/inspect/partition_directory.h"
#include "tools/bench/commands.h"
#include "tools/bench/measure/commit_option.h"
#include "tools/bench/measure/default_directory.h"
#include "tools/bench/report/environment.h"
#include "tools/bench/workloads/crashed_logs.h"
#include "tools/common/io_files.h"
#include "tools/common/json.h"
#include "tools/common/links.h"
#include "tools/common/open_file_limit.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct RecoverArguments {
  std::string directory = bench::default_directory();
  std::string existing;
  std::string commit;
  std::int64_t logs = 1;
  std::int64_t saved_mib = 1024;
  std::int64_t tail_kib = 65536;
  std::int64_t batch_bytes = 10240;
  std::int64_t segment_mib = 1024;
  std::int64_t rounds = 3;
  bool cold = false;
  bool no_sidecar = false;
  bool json = false;
};

/// Sidecars are renamed and deleted without the I/O interface, also in linked partitions.
Status check_partition_links(const std::string& data_dir) {
  ONCELOG_TRY(check_links_into(data_dir));
  std::error_code error;
  for (std::filesystem::directory_iterator entry(data_dir, error), end; !error && entry != end;
       entry.increment(error)) {
    if (std::error_code ignored; entry->is_directory(ignored))
      ONCELOG_TRY(check_links_into(entry->path()));
  }
  return {};
}

/// `Store::open` would create a missing directory, and format an unrelated one. It also takes the
/// lock, but --cold evicts the files before that, which would slow down a running broker.
Status check_existing(const std::string& data_dir) {
  ONCELOG_TRY(check_partition_links(data_dir));
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Io> io, system_io());
  ONCELOG_TRY_ASSIGN(const PartitionListing listing, list_partitions(io->files(), data_dir));
  if (!listing.is_data_dir || listing.partitions.empty()) {
    return make_error(ErrorCode::kInvalidArgument,
                      "--existing needs a data directory with at least one partition")
        .at(data_dir);
  }
  if (!is_data_dir_in_use(io->files(), data_dir)) return {};
  return make_error(ErrorCode::kLocked, "locked by another process or store").at(data_dir);
}

Json json_of(const bench::OpenFigures& opened) {
  Json::Array phases;
  for (const RecoveryPhase& phase : opened.phases) {
    phases.push_back(Json::object({{"name", phase.name},
                                   {"files", phase.files},
                                   {"bytes", phase.bytes},
                                   {"ms", static_cast<double>(phase.duration_ns) / 1e6}}));
  }
  return Json::object({{"ms", opened.seconds * 1e3},
                       {"logs", opened.logs},
                       {"bytesScanned", opened.bytes_scanned},
                       {"descriptors", opened.descriptors},
                       {"residentBytes", opened.resident_bytes},
                       {"phases", std::move(phases)}});
}

void print(const bench::OpenFigures& opened) {
  print_line("{} logs opened in {:.1f} ms, {:.1f} MiB scanned; {} descriptors, {:.1f} MiB resident",
             opened.logs, opened.seconds * 1e3,
             static_cast<double>(opened.bytes_scanned) / (1 << 20), opened.descriptors,
             static_cast<double>(opened.resident_bytes) / (1 << 20));
  for (const RecoveryPhase& phase : opened.phases) {
    print_line("  {:<10} {:>9.1f} ms  {} files, {} bytes", phase.name,
               static_cast<double>(phase.duration_ns) / 1e6, phase.files, phase.bytes);
  }
}

Status replace_crashed_logs(const RecoverArguments& arguments, const std::string& data_dir) {
  std::error_code error;
  std::filesystem::remove_all(data_dir, error);
  if (error) return make_error(ErrorCode::kIo, error.message()).at(data_dir);
  return bench::write_crashed_logs({.data_dir = data_dir,
                                    .logs = static_cast<int>(arguments.logs),
                                    .saved_bytes = arguments.saved_mib << 20,
                                    .tail_bytes = arguments.tail_kib << 10,
                                    .batch_bytes = arguments.batch_bytes,
                                    .segment_bytes = arguments.segment_mib << 20,
                                    .commit = bench::strategy_named(arguments.commit)});
}

Status measure(const RecoverArguments& arguments, const std::string& data_dir) {
  // The store is never closed, so it must not start a journal in an existing directory.
  const std::string strategy =
      arguments.existing.empty() ? arguments.commit : bench::kPerLogStrategy;
  const CommitStrategy commit = bench::strategy_named(strategy);
  const auto environment = bench::Environment::of_directory(
      arguments.existing.empty() ? arguments.directory : arguments.existing);
  if (!arguments.json) {
    environment.print();
    print_line("commit: {}", strategy);
  }
  Json::Array rounds;
  for (std::int64_t round = 0; round < arguments.rounds; ++round) {
    // Opening replays and removes the journal, so each round needs a new one.
    const bool needs_logs = round == 0 || commit == CommitStrategy::kSharedJournal;
    if (arguments.existing.empty() && needs_logs)
      ONCELOG_TRY(replace_crashed_logs(arguments, data_dir));
    if (arguments.cold) ONCELOG_TRY(bench::drop_cached(data_dir));
    ONCELOG_TRY_ASSIGN(const bench::OpenFigures opened,
                       bench::open_crashed_logs(data_dir, commit,
                                                arguments.no_sidecar ? bench::Sidecars::kRemove
                                                                     : bench::Sidecars::kKeep));
    if (!arguments.json) print(opened);
    rounds.push_back(json_of(opened));
  }
  const Json summary = Json::object({{"commit", strategy}, {"rounds", std::move(rounds)}});
  if (arguments.json) print_line("{}", to_text(environment.added_to(summary)));
  return {};
}

int run(const RecoverArguments& arguments) {
  raise_open_file_limit();
  Status measured;
  if (arguments.existing.empty()) {
    const Result<TemporaryDirectory> scratch =
        TemporaryDirectory::make_in(arguments.directory, "oncelog-bench");
    measured = scratch.ok() ? measure(arguments, scratch->path() + "/data") : scratch.status();
  } else {
    measured = check_existing(arguments.existing);
    if (measured.ok()) measured = measure(arguments, arguments.existing);
  }
  return measured.ok() ? kExitFine : fail(measured.error());
}

}  // namespace

void add_bench_recover(Command& bench) {
  const auto arguments = std::make_shared<RecoverArguments>();
  Command command = bench.add(
      "recover",
      "Measure each phase of crash recovery.\n"
      "Writes logs, abandons them as a killed process would, and reopens them. The time\n"
      "includes replaying the journal. Every round starts from the same state.\n"
      "--existing changes the store, so give it a copy: it recovers the logs, replays the\n"
      "journal in the first round, and leaves the store as after a crash. It refuses a\n"
      "store that is in use.",
      "oncelog bench recover --saved-mib 10240 --tail-kib 65536 --cold");
  bench::add_commit_option(command, arguments->commit);
  command
      .text("--dir", arguments->directory, "directory for temporary files, on the disk to measure")
      .text("--existing", arguments->existing,
            "recover this stopped data directory instead, which changes it")
      .number("--logs", arguments->logs, "number of logs", 1, 1'000'000)
      .number("--saved-mib", arguments->saved_mib,
              "data per log before the last save of its sidecar", 0)
      .number("--tail-kib", arguments->tail_kib, "data per log after that save", 0)
      .number("--batch-bytes", arguments->batch_bytes, "size of a batch", 100, 1 << 20)
      .number("--segment-mib", arguments->segment_mib, "size of a segment", 1, 2047)
      .number("--rounds", arguments->rounds, "number of recoveries to measure", 1)
      .flag("--cold", arguments->cold, "evict the logs from the page cache before each round")
      .flag("--no-sidecar", arguments->no_sidecar,
            "delete the logs' sidecars before each round, also with --existing")
      .flag("--json", arguments->json, "print a JSON object")
      .action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
