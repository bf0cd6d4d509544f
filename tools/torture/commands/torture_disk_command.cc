// `oncelog torture disk`: power loss on real file systems.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tools/common/links.h"
#include "tools/common/text.h"
#include "tools/torture/commands/history_option.h"
#include "tools/torture/commands/progress_line.h"
#include "tools/torture/commands/seed_range.h"
#include "tools/torture/commands/torture_disk_report.h"
#include "tools/torture/commands/torture_parts.h"
#include "tools/torture/commands/torture_report.h"
#include "tools/torture/disk/run.h"
#include "tools/torture/report/html_report.h"

namespace oncelog::tools {
namespace {

namespace disk = torture::disk;
using disk::Counts;

struct TortureDiskArguments {
  std::string file_systems = "ext4,xfs,btrfs";
  std::optional<std::int64_t> seconds;
  std::optional<std::int64_t> seed;
  std::string seeds;
  std::int64_t workers = 4;
  bool lie = false;
  bool json = false;
  bool table = false;
  std::string keep;
  std::string replay;
  std::string state;
  std::string copy;
  std::string html;
  std::string history;
};

std::optional<DiskReport> plan_of(const std::string& names) {
  DiskReport plan;
  const auto no_disks = disk::why_no_disks();
  for (std::size_t begin = 0; begin <= names.size();) {
    const std::size_t end = std::min(names.find(',', begin), names.size());
    const auto kind = disk::file_system_of(std::string_view(names).substr(begin, end - begin));
    if (!kind) return std::nullopt;
    const auto why = no_disks ? no_disks : disk::why_unavailable(*kind);
    if (why) {
      plan.skipped.push_back({*kind, *why});
    } else {
      plan.file_systems.push_back(*kind);
    }
    begin = end + 1;
  }
  return plan;
}

int exit_code_of(const disk::RunResult& result) {
  if (!result.problem.empty()) {
    print_error(result.problem);
    return kExitTrouble;
  }
  const Counts total = result.total();
  if (total.violations + total.unmountable > 0) return kExitDamaged;
  if (result.interrupted) print_error("interrupted");
  return result.interrupted ? kExitTrouble : kExitFine;
}

Result<disk::RunResult> run_plan(const TortureDiskArguments& options, const SeedRange& range,
                                 DiskReport& plan) {
  ProgressLine line;
  disk::RunOptions run;
  run.file_systems = plan.file_systems;
  run.seconds = range.seconds(options.seconds);
  run.seed = range.first;
  run.last_seed = range.last.value_or(run.last_seed);
  run.workers = static_cast<std::size_t>(options.workers);
  run.lie = options.lie;
  run.table = options.table;
  run.keep = options.keep;
  run.replay = options.replay;
  run.state = options.state;
  run.copy = options.copy;
  run.history = options.history;
  plan.curves.resize(plan.file_systems.size());
  run.progress = [&](const disk::RunResult& now, double seconds) {
    const Counts total = now.total();
    line.show(options.table ? text("{:.0f} s: {} cells", seconds, now.cells.size())
                            : text("{:.0f} s: {} crash states, {} violations, {} not mountable",
                                   seconds, total.states, total.violations, total.unmountable));
    for (std::size_t n = 0; n < plan.curves.size(); ++n)
      plan.curves[n].emplace_back(seconds,
                                  static_cast<double>(now.of(plan.file_systems[n]).states));
  };
  return run_workers(run);
}

void print_report(const TortureDiskArguments& options, const DiskReport& report) {
  print_disk_failures(report);
  if (options.json) {
    print_line("{}", to_text(options.table ? disk_table_json(report) : disk_summary_json(report)));
  } else if (report.file_systems.empty()) {
    return;  // the skipped file systems were already reported
  } else if (options.table) {
    print_disk_table(report);
  } else {
    print_disk_summary(report);
  }
}

int run_disk(const TortureDiskArguments& options) {
  for (const std::string& directory : {options.keep, options.copy}) {
    if (const Status links = check_links_into(directory); !links.ok()) return fail(links.error());
  }
  std::optional<DiskReport> report = plan_of(options.file_systems);
  if (!report) {
    print_error("--fs takes a comma-separated subset of ext4,xfs,btrfs");
    return kExitTrouble;
  }
  // A table draws nothing, and a recorded disk carries its own seed.
  const bool seeded = !options.table && options.replay.empty();
  const Result<SeedRange> range = seeded ? choose_seeds(options.seeds, options.seed)
                                         : choose_seeds({}, options.seed.value_or(1));
  if (!range.ok()) return fail(range.error());
  if (const Status path = check_report_path(options.html); !path.ok()) return fail(path.error());
  if (const Status cleared = clear_history(options.history); !cleared.ok())
    return fail(cleared.error());
  report->seed = static_cast<std::int64_t>(range->first);
  report->lie = options.lie;
  for (const DiskReport::Skipped& skipped : report->skipped)
    print_error(std::string(to_string(skipped.kind)) + " is skipped: " + skipped.why);
  if (!report->file_systems.empty()) {
    Result<disk::RunResult> done = run_plan(options, *range, *report);
    if (!done.ok()) return fail(done.error());
    report->result = std::move(done).value();
  }
  print_report(options, *report);
  if (!options.html.empty()) {
    const Status written = write_html(disk_html(*report), options.html);
    if (!written.ok()) return fail(written.error());
  }
  return exit_code_of(report->result);
}

}  // namespace

void add_torture_disk(Command& torture) {
  const auto options = std::make_shared<TortureDiskArguments>();
  torture
      .add(
          "disk",
          "Simulate power loss on ext4, xfs and btrfs.\n"
          "Records the block writes of a workload, then mounts, recovers and checks crash states.\n"
          "Without root, /dev/fuse, loop devices or mkfs, it is skipped with a message and exit\n"
          "code 0. A violation is printed as one JSON line. Exits with 1 on a violation or an\n"
          "unmountable state, which is expected with --lie.\n"
          "A state has a prefix of the recording, with its unflushed writes lost, kept or torn.\n"
          "One that cannot be mounted when torn at 512 bytes is retried at 4 KiB, and counts\n"
          "as unmountable_if_torn_at_512.",
          "oncelog torture disk --fs ext4,xfs,btrfs --seconds 60")
      .text("--fs", options->file_systems,
            "comma-separated subset of ext4,xfs,btrfs (default: all)")
      .number("--seconds", options->seconds, kSecondsHelp, 1, 86400)
      .flag("--lie", options->lie,
            "make the disk ignore its last flushes; data loss must be detected")
      .text("--seeds", options->seeds, kSeedsHelp)
      .number("--seed", options->seed, "seed of the workload and the crash points", 0)
      .number("--lanes", options->workers, "number of file systems to test concurrently", 1, 16)
      .text("--keep", options->keep,
            "directory for recordings of failures (default: the temporary directory)")
      .text("--replay", options->replay, "check the crash states of a recorded disk")
      .text("--state", options->state,
            "with --replay: check only this state, as given in the failure's JSON line")
      .text("--copy", options->copy, "with --state: copy its files here before recovery")
      .flag("--table", options->table,
            "print a Markdown table of what survives a power loss on each file system")
      .text("--history", options->history, kFailingHistoryHelp)
      .text("--html", options->html, "write a report to this file")
      .flag("--json", options->json, "print the summary as a JSON object")
      .action([options] { return run_disk(*options); });
}

}  // namespace oncelog::tools
