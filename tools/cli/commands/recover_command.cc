// `oncelog recover`: opens logs as a writer would, reports what recovery did, closes them cleanly.
#include <algorithm>
#include <filesystem>
#include <functional>
#include <memory>
#include <set>
#include <span>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/recorded_loss.h"
#include "oncelog/recovery_report.h"

#include "storage/internal/own_files.h"
#include "tools/common/commands.h"
#include "tools/common/metadata/member_marker.h"
#include "tools/common/metadata/topic_file.h"
#include "tools/common/open_file_limit.h"
#include "tools/common/partition/each_partition.h"
#include "tools/common/partition/interrupted_transactions.h"
#include "tools/common/partition/log_edit.h"
#include "tools/common/partition/partition.h"
#include "tools/common/partition/partition_writer.h"
#include "tools/common/partition/repair_advice.h"
#include "tools/common/partition/report_json.h"
#include "tools/common/text.h"
#include "txn/internal/many_logs.h"

namespace oncelog::tools {
namespace {

struct RecoverArguments : WriteFlags {
  std::string path;
  std::string log_dirs;
  std::string on_damage;
  std::string on_holed_tail;
  bool accept_loss = false;
};

LogOptions log_options(const RecoverArguments& options, LogOptions out) {
  if (options.on_damage == "cut") out.on_damage = OnDamage::kCut;
  if (options.on_damage == "read_only") out.on_damage = OnDamage::kReadOnly;
  if (options.on_holed_tail == "fail") out.on_holed_tail = OnHoledTail::kFail;
  return out;
}

/// Truncating corrupt data may have removed the markers of transactions that had ended.
Result<std::vector<std::string>> steps_after_recovery(const Log& log, FileSystem& files,
                                                      const std::string& data_dir) {
  std::vector<TruncatedTxn> open;
  if (log.recovery_report().verdict == Verdict::kDamage &&
      log.options().on_damage == OnDamage::kCut) {
    if (is_member_directory(files, data_dir)) return std::vector<std::string>{kCatchUpReplica};
    ONCELOG_TRY_ASSIGN(const LogState state, log.state());
    open.reserve(state.open_txns.size());
    for (const OpenTxnInfo& txn : state.open_txns)
      open.push_back({txn.producer_id, txn.first_offset});
  }
  return steps_for_open_transactions(files, data_dir, log.directory(), open);
}

Json losses_json(const std::vector<RecordedLoss>& losses, bool accepted) {
  Json list = Json::array();
  for (const RecordedLoss& loss : losses) {
    list.push(Json::object({{"firstOffset", loss.first_offset},
                            {"lastOffset", loss.last_offset},
                            {"accepted", accepted}}));
  }
  return list;
}

/// The partitions that need attention, for the end of a long report.
struct RecoverSummary {
  void print(std::size_t partitions) const {
    print_line("summary: {} partitions, {} with a truncated tail, problems: {}", partitions,
               truncated, problems.size());
    for (const std::string& problem : problems)
      print_line("  {}", problem);
  }

  std::size_t truncated = 0;
  std::vector<std::string> problems;
};

/// The findings about one log, which are reported after its group has been closed.
struct RecoveredLog {
  RecoveryReport report;
  LogOffsets offsets;
  std::vector<RecordedLoss> losses;
  std::vector<std::string> steps;
};

/// Accepts the log's recorded losses if `options` say so.
Result<RecoveredLog> review_recovered(const Log& log, FileSystem& files,
                                      const std::string& directory, const std::string& data_dir,
                                      const RecoverArguments& options) {
  RecoveredLog found{log.recovery_report(), log.offsets(), {}, {}};
  ONCELOG_TRY_ASSIGN(found.steps, steps_after_recovery(log, files, data_dir));
  ONCELOG_TRY_ASSIGN(found.losses, options.accept_loss
                                       ? accept_recorded_losses(files, log.directory())
                                       : list_recorded_losses(files, log.directory()));
  if (!found.losses.empty() && !options.accept_loss) {
    found.steps.push_back(is_member_directory(files, data_dir) ? kCopyReplicaAgain
                                                               : step_for_recorded_loss(directory));
  }
  return found;
}

void print_recovered(const std::string& directory, const RecoveredLog& log, bool accepts_loss) {
  const LogOffsets& offsets = log.offsets;
  print_line("{}: {}", directory, log_range_text(offsets.log_start, offsets.log_end));
  if (offsets.local_start > offsets.log_start) {
    print_line("in the bucket, and not checked: {}",
               offset_range_text(offsets.log_start, offsets.local_start - 1));
  }
  print_lines(to_string(log.report));
  if (!log.losses.empty() && accepts_loss) print_line("the loss is acknowledged");
  for (const std::string& step : log.steps)
    print_line("next: {}", step);
}

Json recovered_json(const std::string& directory, const RecoveredLog& log, bool accepts_loss) {
  return Json::object({{"directory", directory},
                       {"logStartOffset", log.offsets.log_start},
                       {"logEndOffset", log.offsets.log_end},
                       {"highWatermark", log.offsets.high_watermark},
                       {"lastStableOffset", log.offsets.last_stable},
                       {"nextSteps", Json::Array(log.steps.begin(), log.steps.end())},
                       {"report", report_json(log.report)},
                       {"losses", losses_json(log.losses, accepts_loss)}});
}

/// The partitions that the offset checkpoints list but that have no directory. Unlike
/// `find_absent_partitions` it includes entries at offset 0, which also make a backup fail.
std::set<TopicPartition> find_missing_partitions(FileSystem& files,
                                                 const PartitionListing& listing) {
  std::set<TopicPartition> missing;
  if (!listing.is_data_dir) return missing;
  for (const char* const kind : {"recovery-point", "replication", "log-start"}) {
    const auto content = read_text(files, text("{}/{}-offset-checkpoint", listing.data_dir, kind));
    if (!content.ok()) continue;  // the store reports an unreadable file
    std::istringstream fields(*content);
    std::string topic;
    std::string partition;
    Offset number = 0;
    fields >> number >> number;  // the version and the number of entries
    while (fields >> topic >> partition >> number) {
      if (auto name = parse_partition_name(text("{}-{}", topic, partition)))
        missing.insert(*std::move(name));
    }
  }
  const std::set<std::string> present(listing.partitions.begin(), listing.partitions.end());
  std::erase_if(missing, [&](const TopicPartition& name) {
    const std::string path = text("{}/{}", listing.data_dir, to_string(name));
    // An unreadable directory, or one of an unfinished move or deletion, is not a loss.
    const auto is_its_directory = [&](const PartitionListing::Skipped& other) {
      return other.path == path ||
             (other.path.starts_with(path + ".") && !other.path.ends_with("-stray"));
    };
    return present.contains(path) || std::ranges::any_of(listing.skipped, is_its_directory);
  });
  return missing;
}

/// Warns of each missing partition, or forgets it with --accept-loss. Returns the exit code.
int recover_missing(Store& store, FileSystem& files, const PartitionListing& listing,
                    const RecoverArguments& options, Json::Array& reports,
                    TransactionRecovery* transactions) {
  int code = kExitFine;
  const std::vector<LogSummary> logs = store.logs();
  for (const TopicPartition& name : find_missing_partitions(files, listing)) {
    const std::string path = text("{}/{}", listing.data_dir, to_string(name));
    const auto known = std::ranges::lower_bound(logs, name, {}, &LogSummary::name);
    if (known != logs.end() && known->name == name) {
      if (known->directory != path)
        print_error(
            text("{}: has a checkpoint entry, but the log is in {}", path, known->directory));
      continue;
    }
    bool is_forgotten = false;
    if (options.accept_loss) {
      const Status forgotten = store.delete_log(name);
      is_forgotten = forgotten.ok() || forgotten.error().code == ErrorCode::kNotFound;
      if (!is_forgotten) code = std::max(code, fail(forgotten.error()));
    } else {
      print_error(
          text("{}: has a checkpoint entry but no directory; restore it from a replica or "
               "backup, or forget it with `oncelog recover {} --accept-loss`",
               path, as_shell_argument(listing.data_dir)));
    }
    if (is_forgotten && !options.json)
      print_line("{}: has no directory; its checkpoint entries are removed", path);
    if (!is_forgotten && transactions != nullptr) transactions->add_obstacle(path + " is missing");
    reports.push_back(Json::object({{"directory", path}, {"accepted", is_forgotten}}));
  }
  return code;
}

/// Returns the losses of the data directory's journals. Opening the store has printed them.
Result<std::vector<RecordedLoss>> recover_journal_losses(FileSystem& files,
                                                         const PartitionListing& listing,
                                                         bool accept, bool json) {
  ONCELOG_TRY_ASSIGN(std::vector<RecordedLoss> losses,
                     list_recorded_losses(files, listing.data_dir));
  if (accept && !losses.empty()) ONCELOG_TRY(accept_recorded_losses(files, listing.data_dir));
  if (losses.empty() || json) return losses;
  if (accept) {
    print_line("{}: the loss of journal records is acknowledged", listing.data_dir);
  } else {
    print_line("next: {}", step_for_recorded_loss(listing.data_dir));
  }
  return losses;
}

/// PATH, and then each further directory of --log-dirs.
Result<std::vector<PartitionListing>> list_recovered_paths(FileSystem& files,
                                                           const RecoverArguments& options) {
  std::vector<std::string> paths{options.path};
  std::istringstream others(options.log_dirs);
  for (std::string other; std::getline(others, other, ',');) {
    const auto is_same = [&other](const std::string& path) {
      std::error_code missing;
      return std::filesystem::equivalent(path, other, missing);
    };
    if (!other.empty() && std::ranges::none_of(paths, is_same)) paths.push_back(other);
  }
  std::vector<PartitionListing> listings;
  for (const std::string& path : paths) {
    ONCELOG_TRY_ASSIGN(PartitionListing listing, list_partitions(files, path));
    if (paths.size() > 1 && !listing.is_data_dir) {
      return make_error(
                 ErrorCode::kInvalidArgument,
                 "with --log-dirs, every path must be a data directory, but this is a partition")
          .at(path);
    }
    for (const std::string& directory : listing.partitions) {
      ONCELOG_TRY(partition_place(directory));
      ONCELOG_TRY(check_may_modify(directory));
    }
    listings.push_back(std::move(listing));
  }
  return listings;
}

class RecoverRun {
 public:
  RecoverRun(const RecoverArguments& options, std::shared_ptr<Io> io)
      : options_(options), io_(std::move(io)) {}

  /// Returns the exit code.
  Result<int> recover() {
    ONCELOG_TRY_ASSIGN(const auto listings, list_recovered_paths(io_->files(), options_));
    accepts_ = options_.accept_loss && listings.front().is_data_dir;
    ONCELOG_TRY(open(listings));
    for (const PartitionListing& listing : listings)
      ONCELOG_TRY(recover_logs(listing));
    if (transactions_) end_transactions(listings);
    if (const Status closed = store_ ? store_->close() : Status{}; !closed.ok())
      report(closed.error());
    for (const PartitionListing& listing : listings)
      ONCELOG_TRY(review_journal(listing));
    if (code_ != kExitFine && summary_.problems.empty())
      summary_.problems.push_back(listings.front().data_dir + ": see the errors above");
    if (!options_.json && logs_.size() > 1) summary_.print(logs_.size());
    if (options_.json) {
      options_.print_json(Json::object({{"ok", code_ == kExitFine},
                                        {"logs", std::move(logs_)},
                                        {"missing", std::move(missing_)},
                                        {"journalLosses", std::move(journal_losses_)},
                                        {"transactions", transactions_json(ended_, next_step_)}}));
    }
    return code_;
  }

 private:
  void report(const Error& error) { code_ = std::max(code_, fail(error)); }

  Status open(const std::vector<PartitionListing>& listings) {
    std::vector<std::string> data_dirs;
    for (const PartitionListing& listing : listings) {
      // A journal of deleted logs would prevent their restoration from a backup.
      if (!listing.partitions.empty() || listing.has_journal ||
          std::ranges::any_of(listing.skipped, is_transaction_guard) ||
          !find_missing_partitions(io_->files(), listing).empty())
        data_dirs.push_back(listing.data_dir);
    }
    if (data_dirs.empty()) return {};
    ONCELOG_TRY_ASSIGN(store_, open_store(data_dirs, io_));
    transactions_ = begin_transaction_recovery(store_, io_->files(), listings, accepts_);
    return {};
  }

  Status recover_logs(const PartitionListing& listing) {
    if (listing.partitions.empty() && !options_.json)
      print_line("{}: no partitions", listing.data_dir);
    code_ = std::max(code_, report_unreadable(listing));
    if (!store_) return {};
    const std::size_t size_max = group_size_max(io_->files());
    for (std::span<const std::string> rest = listing.partitions; !rest.empty();) {
      const std::size_t size = std::min(size_max, rest.size());
      ONCELOG_TRY(recover_group(rest.first(size)));
      rest = rest.subspan(size);
    }
    const std::size_t before = missing_.size();
    code_ = std::max(code_, recover_missing(*store_, io_->files(), listing, options_, missing_,
                                            transactions_.get()));
    if (missing_.size() > before && !accepts_)
      summary_.problems.push_back(listing.data_dir + ": missing partitions");
    return {};
  }

  /// Fails only for a name that `list_recovered_paths` would have refused.
  Status recover_group(std::span<const std::string> directories) {
    std::vector<PartitionPlace> places;
    std::vector<TopicPartition> names;
    for (const std::string& directory : directories) {
      ONCELOG_TRY_ASSIGN(PartitionPlace place, partition_place(directory));
      names.push_back(place.name);
      places.push_back(std::move(place));
    }
    const std::vector<MaintainedLog> opened = open_group_for_maintenance(
        *store_, io_->files(), places, std::bind_front(log_options, std::cref(options_)));
    std::vector<Result<RecoveredLog>> found;
    for (std::size_t i = 0; i < opened.size(); ++i) {
      const Result<std::shared_ptr<Log>>& log = opened[i].log;
      found.push_back(
          log.ok() ? review_recovered(**log, io_->files(), directories[i], places[i].root, options_)
                   : log.error());
      if (found.back().ok() && transactions_) transactions_->inspect(**log);
    }
    const std::vector<Status> closed = close_logs_together(*store_, names);
    for (std::size_t i = 0; i < opened.size(); ++i) {
      for (const std::string& warning : opened[i].warnings)
        print_error(warning);
      report_log(directories[i], found[i], closed[i]);
    }
    return {};
  }

  void report_log(const std::string& directory, const Result<RecoveredLog>& log,
                  const Status& closed) {
    if (log.ok() && !options_.json) print_recovered(directory, *log, options_.accept_loss);
    if (!log.ok() || !closed.ok()) {
      const Error& error = log.ok() ? closed.error() : log.error();
      report(error);
      summary_.problems.push_back(text("{}: not recovered: {}", directory, error.message));
      logs_.push_back(Json::object({{"directory", directory},
                                    {"error", to_string(error.code)},
                                    {"message", to_string(error)}}));
      return;
    }
    if (log->report.verdict == Verdict::kDamage) {
      summary_.problems.push_back(directory + ": corrupt");
    } else if (!log->losses.empty() && !options_.accept_loss) {
      summary_.problems.push_back(directory + ": lost records");
    } else if (log->report.verdict != Verdict::kNone) {
      ++summary_.truncated;
    }
    logs_.push_back(recovered_json(directory, *log, options_.accept_loss));
  }

  void end_transactions(const std::vector<PartitionListing>& listings) {
    const Result<TransactionRecoveryReport> finished =
        finish_transaction_recovery(*transactions_, *store_, io_->files(), listings);
    if (finished.ok()) {
      ended_ = *finished;
    } else {
      report(finished.error());
    }
    next_step_ = step_for_obstacles(*store_);
    if (!options_.json) print_transactions(ended_, next_step_);
    if (!finished.ok() || !ended_.obstacles.empty())
      summary_.problems.push_back(listings.front().data_dir +
                                  ": interrupted transactions may remain open");
  }

  Status review_journal(const PartitionListing& listing) {
    const std::string guard = text("{}/{}", listing.data_dir, kTransactionGuard);
    if (!options_.json && ended_.obstacles.empty() && io_->files().stat(guard).ok()) {
      print_line("{}: Kafka stays out until `oncelog recover` has recovered every partition",
                 listing.data_dir);
    }
    ONCELOG_TRY_ASSIGN(const std::vector<RecordedLoss> losses,
                       recover_journal_losses(io_->files(), listing, accepts_, options_.json));
    if (options_.accept_loss) ONCELOG_TRY(revoke_clean_shutdown(io_->files(), listing.data_dir));
    for (const RecordedLoss& loss : losses)
      journal_losses_.push_back(Json::object({{"file", loss.file}, {"accepted", accepts_}}));
    if (losses.empty() || accepts_) return {};
    code_ = std::max<int>(code_, kExitDamaged);
    summary_.problems.push_back(listing.data_dir + ": lost journal records");
    return {};
  }

  const RecoverArguments& options_;
  const std::shared_ptr<Io> io_;
  bool accepts_ = false;  // the losses of whole data directories
  std::shared_ptr<Store> store_;
  std::unique_ptr<TransactionRecovery> transactions_;
  int code_ = kExitFine;
  RecoverSummary summary_;
  Json::Array logs_;
  Json::Array missing_;
  Json::Array journal_losses_;
  TransactionRecoveryReport ended_;
  std::string next_step_;
};

int run(const RecoverArguments& options) {
  options.announce();
  raise_open_file_limit();  // the partitions of all interrupted transactions are open at once
  const auto io = writer_io(options.dry_run);
  if (!io.ok()) return fail(io.error());
  const Result<int> code = RecoverRun(options, *io).recover();
  return code.ok() ? *code : fail(code.error());
}

}  // namespace

void add_recover(Cli& cli) {
  const auto options = std::make_shared<RecoverArguments>();
  Command command =
      cli.add("recover",
              "Run crash recovery and close the logs cleanly.\n"
              "Opens one partition, or every partition of a data directory, prints the recovery\n"
              "report and updates the data directory's checkpoints. Corrupt data is not\n"
              "modified unless --on-damage says so. Data covered by oncelog.sidecar is not read\n"
              "again; use `verify` to check every batch. Locks the data directory, so the\n"
              "broker must be stopped. Given all data directories of an intact store, it also\n"
              "ends the transactions that a crash of the library's Producer interrupted.\n"
              "It does not change prepared transactions, those of Kafka's clients, or those in\n"
              "a cluster's replicas.\n"
              "\n"
              "These obstacles keep it from ending any transaction:\n"
              "  * It was given one partition, or not every data directory. Give one data\n"
              "    directory, and the others in --log-dirs. For a copy, use the copy's paths.\n"
              "  * A partition or a journal is missing, or a loss is recorded. Restore the\n"
              "    data, or add --accept-loss.\n"
              "  * A log is corrupt, or this run truncated it with --on-damage cut. Repair or\n"
              "    restore it, and run `recover` again.\n"
              "  * A producer's epochs show that a marker or a decision was lost. End that\n"
              "    transaction in EACH of its partitions with `abort-txn --force`, adding\n"
              "    --commit if it had committed. Then run `recover` again.\n"
              "\n"
              "An obstacle does not change the exit code. With --json, check that\n"
              "transactions.obstacles is empty. transactions.ended lists the ended\n"
              "transactions, whose markers the offsets in \"logs\" do not include.\n"
              "journalLosses lists the losses of journals that have not been accepted.\n"
              "\n"
              "--accept-loss does not repair a corrupt segment. Given a data directory, it\n"
              "accepts the losses of all its partitions, and missing ones count as deleted.",
              "oncelog recover /var/lib/kafka/data/orders-0");
  command.path("PATH", options->path, "partition directory or data directory")
      .text("--log-dirs", options->log_dirs,
            "the store's other data directories, separated by commas")
      .choice("--on-damage", options->on_damage, {"fail", "read_only", "cut"},
              "on corrupt durable data: fail, leave it in place, or truncate and keep a copy")
      .choice("--on-holed-tail", options->on_holed_tail, {"cut", "fail"},
              "on a hole in unacknowledged data: truncate and keep a copy, or fail")
      .flag("--accept-loss", options->accept_loss,
            "acknowledge recorded losses, and forget a data directory's missing partitions");
  options->declare(command).action([options] { return run(*options); });
}

}  // namespace oncelog::tools
