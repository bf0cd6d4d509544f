// `oncelog repair`: makes derived files right again, and on request takes damage out.
//
// The plan of each partition is computed once; `--dry-run` prints it, else it is also carried out.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "index/derived_file.h"
#include "recovery/inspect/repair.h"
#include "storage/journal/journal_format.h"
#include "tools/commands/commands.h"
#include "tools/common/json.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"
#include "tools/partition/partition.h"
#include "tools/partition/partition_writer.h"
#include "tools/partition/verify_json.h"
#include "txn/datadir/data_dir.h"

namespace oncelog::tools {
namespace {

constexpr std::int64_t kMarkerBytesMax = 1 << 20;

struct RepairArguments {
  std::string path;
  std::string topic_id;
  bool cut = false;
  bool dry_run = false;
  bool json = false;
};

/// What became of one partition.
struct Outcome {
  Partition partition;
  std::size_t errors_found = 0;
  std::vector<std::string> actions;
  std::vector<VerifyFinding> left;
  bool needs_cut = false;
  bool done = false;  ///< the plan was carried out
};

/// The data directory's own files: its lock, its checkpoints, and the mark of a clean shutdown,
/// which is away while a log is changed.
class Root {
 public:
  Root(FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {}

  Status lock() {
    std::vector<std::string> notes;
    ONCELOG_TRY_ASSIGN(directory_, DataDir::open(files_, {path_}, notes));
    return {};
  }

  /// Before the first change.
  Status begin() {
    if (begun_) return {};
    begun_ = true;
    auto marker = read_whole_file(files_, marker_path(), kMarkerBytesMax);
    if (!marker.ok() && marker.error().code == ErrorCode::kNotFound) return {};
    ONCELOG_TRY_ASSIGN(clean_marker_, std::move(marker));
    was_clean_ = true;
    ONCELOG_TRY(files_.unlink(marker_path()));
    return files_.sync_directory(path_);
  }

  Status carry_out(const TopicPartition& name, RecoveryPlanPtr plan) {
    RecoveryEffects effects;
    effects.before_cut = [&](Offset recovery_point) -> Status {
      directory_->set_recovery_point(name, recovery_point);
      return directory_->write();
    };
    ONCELOG_TRY_ASSIGN(const LoadedLog log, apply(files_, std::move(plan), effects));
    directory_->lower_high_watermark(name, log.log_end);
    // As a clean close leaves it: everything is durable, derived files too.
    if (was_clean_) directory_->set_recovery_point(name, log.log_end);
    return {};
  }

  /// After the last change, when none has failed. A broker that finds the mark gone would cut and
  /// delete what is still damaged in other logs.
  Status finish() {
    ONCELOG_TRY(directory_->write());
    if (!was_clean_) return {};
    return replace_file(files_, path_, std::string(kCleanShutdownFile), clean_marker_);
  }

 private:
  std::string marker_path() const { return path_ + '/' + std::string(kCleanShutdownFile); }

  FileSystem& files_;
  const std::string path_;
  std::unique_ptr<DataDir> directory_;
  std::vector<std::byte> clean_marker_;
  bool begun_ = false;
  bool was_clean_ = false;
};

class RepairRun {
 public:
  RepairRun(FileSystem& files, const RepairArguments& arguments, const RepairOptions& options)
      : files_(files), arguments_(arguments), options_(options) {}

  int run(const std::vector<Partition>& partitions) {
    Root root(files_, partitions.front().root);
    Status status = arguments_.dry_run ? Status{} : root.lock();
    for (std::size_t i = 0; i < partitions.size() && status.ok(); ++i)
      status = repair_one(root, partitions[i]);
    if (status.ok() && !arguments_.dry_run) status = root.finish();
    if (status.ok()) status = look_again_at_changed();
    if (!status.ok()) return fail(status.error());
    return report();
  }

 private:
  Status repair_one(Root& root, const Partition& partition) {
    ONCELOG_TRY_ASSIGN(Repair repair,
                       plan_repair(files_, partition.directory, partition.facts, options_));
    Outcome outcome{partition,        0,    std::move(repair.actions), std::move(repair.left),
                    repair.needs_cut, false};
    const auto& findings = repair.found.findings;
    outcome.errors_found = static_cast<std::size_t>(std::count_if(
        findings.begin(), findings.end(),
        [](const VerifyFinding& finding) { return finding.severity == Severity::kError; }));
    if (!arguments_.dry_run && !outcome.actions.empty()) {
      ONCELOG_TRY(root.begin());
      ONCELOG_TRY(root.carry_out(*partition.name, std::move(repair.plan)));
      outcome.done = true;
    }
    outcomes_.push_back(std::move(outcome));
    return {};
  }

  /// What is left is what a second look finds, not what the plan hoped for.
  Status look_again_at_changed() {
    for (Outcome& outcome : outcomes_) {
      if (!outcome.done) continue;
      ONCELOG_TRY_ASSIGN(outcome.partition, find_partition(files_, outcome.partition.directory));
      ONCELOG_TRY_ASSIGN(
          const VerifyReport report,
          verify_partition(files_, outcome.partition.directory, outcome.partition.facts));
      outcome.left.clear();
      for (const VerifyFinding& finding : report.findings) {
        if (finding.severity == Severity::kError) outcome.left.push_back(finding);
      }
    }
    return {};
  }

  int report() const {
    Json::Array partitions;
    bool all_right = true;
    for (const Outcome& outcome : outcomes_) {
      all_right = all_right && outcome.left.empty();
      if (arguments_.json) {
        partitions.push_back(outcome_json(outcome));
      } else {
        print(outcome);
      }
      for (const VerifyFinding& finding : outcome.left)
        print_error(outcome.partition.directory + (finding.file.empty() ? ": " : "/") +
                    to_string(finding));
    }
    if (arguments_.json) {
      print_line("{}", to_text(Json::object({{"ok", all_right},
                                             {"dryRun", arguments_.dry_run},
                                             {"partitions", std::move(partitions)}})));
    }
    return all_right ? kExitFine : kExitDamaged;
  }

  static Json outcome_json(const Outcome& outcome) {
    Json::Array left;
    for (const VerifyFinding& finding : outcome.left)
      left.push_back(finding_json(finding));
    return Json::object({{"directory", outcome.partition.directory},
                         {"errorsFound", outcome.errors_found},
                         {"actions", Json::array_of(outcome.actions)},
                         {"done", outcome.done},
                         {"left", std::move(left)},
                         {"needsCut", outcome.needs_cut}});
  }

  void print(const Outcome& outcome) const {
    const std::string& directory = outcome.partition.directory;
    if (outcome.actions.empty() && outcome.left.empty()) {
      print_line("{}: nothing to repair", directory);
      return;
    }
    print_line("{}: {} errors found", directory, outcome.errors_found);
    for (const std::string& action : outcome.actions)
      print_line("  {}{}", arguments_.dry_run ? "would " : "", action);
    if (outcome.left.empty()) {
      print_line("  {}",
                 arguments_.dry_run ? "that leaves no error" : "verified: no error is left");
    } else {
      print_line("  {} errors {}left", outcome.left.size(), arguments_.dry_run ? "would be " : "");
    }
    if (outcome.needs_cut) {
      print_line(
          "  bytes that were durable are bad: --cut takes them out with all that follows "
          "them,");
      print_line("  keeping a copy; a good replica, where there is one, loses less");
    }
  }

  FileSystem& files_;
  const RepairArguments& arguments_;
  const RepairOptions& options_;
  std::vector<Outcome> outcomes_;
};

/// A journal that a crash has left holds batches that the partitions may lack: it comes first.
/// Returns whether there was one.
Result<bool> apply_journal(FileSystem& files, const RepairArguments& arguments) {
  ONCELOG_TRY_ASSIGN(const std::vector<Partition> partitions,
                     find_partitions(files, arguments.path));
  const std::string root =
      partitions.empty() ? absolute_path(arguments.path) : partitions.front().root;
  if (!files.stat(root + '/' + std::string(kJournalFile)).ok()) return false;
  if (!arguments.dry_run) {
    ONCELOG_TRY_ASSIGN(const auto store, open_store(root));  // replays it before it opens a log
    ONCELOG_TRY(store->close());
  }
  if (!arguments.json) {
    print_line("{}: {}", root,
               arguments.dry_run ? "would apply the journal before anything else"
                                 : "the journal is applied and removed");
  }
  return true;
}

int run(const RepairArguments& arguments) {
  RepairOptions options;
  options.cut = arguments.cut;
  if (!arguments.topic_id.empty()) {
    const auto id = parse_uuid(arguments.topic_id);
    if (!id.ok()) return fail(id.error());
    options.topic_id = *id;
  }
  const auto io = system_io();
  if (!io.ok()) return fail(io.error());
  const Result<bool> journal = apply_journal((*io)->files(), arguments);
  if (!journal.ok()) return fail(journal.error());
  const auto partitions = find_partitions((*io)->files(), arguments.path);
  if (!partitions.ok()) return fail(partitions.error());
  if (options.topic_id && partitions->size() != 1) {
    print_error("--topic-id is for one partition");
    return kExitTrouble;
  }
  if (partitions->empty()) {
    print_line("{}", arguments.json ? R"({"ok":true,"partitions":[]})"
                                    : arguments.path + ": no partitions");
    return kExitFine;
  }
  if (!partitions->front().name) {
    print_error(partitions->front().directory +
                ": a partition directory is called <topic>-<partition>");
    return kExitTrouble;
  }
  return RepairRun((*io)->files(), arguments, options).run(*partitions);
}

}  // namespace

void add_repair(Cli& cli) {
  const auto arguments = std::make_shared<RepairArguments>();
  cli.add(
         "repair",
         "Make derived files right again (indexes, transaction indexes, snapshots, epochs) from\n"
         "the batches of a partition, or of all partitions of a data directory. Damaged batches\n"
         "are left as they are, unless --cut takes them out with all that follows them; what goes\n"
         "is kept in oncelog-damaged-* files. Takes the lock of the data directory. What is then\n"
         "still wrong is printed, with exit code 1. --dry-run prints the same plan and changes\n"
         "nothing. A shared journal that a crash has left is applied first: a directory that was\n"
         "written with one and lost power needs that before a broker opens it.",
         "oncelog repair /var/lib/kafka/data/orders-0 --dry-run")
      .path("PATH", arguments->path, "partition directory or data directory")
      .flag("--cut", arguments->cut, "take out batches that are damaged, keeping a copy")
      .flag("--dry-run", arguments->dry_run, "print the plan only")
      .text("--topic-id", arguments->topic_id,
            "write this topic id (22 characters) into partition.metadata")
      .flag("--json", arguments->json, "print a JSON object")
      .action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
