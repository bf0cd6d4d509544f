// `oncelog recover`: opens logs as a writer would, reports what recovery did, closes them cleanly.
#include <algorithm>
#include <filesystem>
#include <memory>
#include <set>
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
#include "tools/common/partition/repair_advice.h"
#include "tools/common/partition/report_json.h"
#include "tools/common/text.h"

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

/// Opens one log and describes it.
Result<Json> recover_one(Store& store, FileSystem& files, const std::string& directory,
                         const RecoverArguments& options, RecoverSummary& summary,
                         TransactionRecovery* transactions) {
  ONCELOG_TRY_ASSIGN(const PartitionPlace place, partition_place(directory));
  ONCELOG_TRY_ASSIGN(const auto log,
                     open_for_maintenance(store, files, place,
                                          log_options(options, settings_of(store, place.name))));
  ONCELOG_TRY_ASSIGN(auto steps, steps_after_recovery(*log, files, place.root));
  ONCELOG_TRY_ASSIGN(const std::vector<RecordedLoss> losses,
                     options.accept_loss ? accept_recorded_losses(files, log->directory())
                                         : list_recorded_losses(files, log->directory()));
  if (!losses.empty() && !options.accept_loss) {
    steps.push_back(is_member_directory(files, place.root) ? kCopyReplicaAgain
                                                           : step_for_recorded_loss(directory));
  }
  const RecoveryReport& report = log->recovery_report();
  const LogOffsets offsets = log->offsets();
  if (!options.json) {
    print_line("{}: {}", directory, log_range_text(offsets.log_start, offsets.log_end));
    if (offsets.local_start > offsets.log_start) {
      print_line("in the bucket, and not checked: {}",
                 offset_range_text(offsets.log_start, offsets.local_start - 1));
    }
    print_lines(to_string(report));
    if (!losses.empty() && options.accept_loss) print_line("the loss is acknowledged");
    for (const std::string& step : steps)
      print_line("next: {}", step);
  }
  if (transactions != nullptr) transactions->inspect(*log);
  ONCELOG_TRY(log->close());
  if (report.verdict == Verdict::kDamage) {
    summary.problems.push_back(directory + ": corrupt");
  } else if (!losses.empty() && !options.accept_loss) {
    summary.problems.push_back(directory + ": lost records");
  } else if (report.verdict != Verdict::kNone) {
    ++summary.truncated;
  }
  return Json::object({{"directory", directory},
                       {"logStartOffset", offsets.log_start},
                       {"logEndOffset", offsets.log_end},
                       {"highWatermark", offsets.high_watermark},
                       {"lastStableOffset", offsets.last_stable},
                       {"nextSteps", Json::Array(steps.begin(), steps.end())},
                       {"report", report_json(report)},
                       {"losses", losses_json(losses, options.accept_loss)}});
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
  std::erase_if(missing, [&](const TopicPartition& name) {
    const std::string path = text("{}/{}", listing.data_dir, to_string(name));
    // An unreadable directory, or one of an unfinished move or deletion, is not a loss.
    const auto is_its_directory = [&](const PartitionListing::Skipped& other) {
      return other.path == path ||
             (other.path.starts_with(path + ".") && !other.path.ends_with("-stray"));
    };
    return std::ranges::count(listing.partitions, path) > 0 ||
           std::ranges::any_of(listing.skipped, is_its_directory);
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
    const auto known = std::ranges::find(logs, name, &LogSummary::name);
    if (known != logs.end()) {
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
      recover_logs(listing);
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

  void recover_logs(const PartitionListing& listing) {
    if (listing.partitions.empty() && !options_.json)
      print_line("{}: no partitions", listing.data_dir);
    code_ = std::max(code_, report_unreadable(listing));
    if (!store_) return;
    for (const std::string& directory : listing.partitions) {
      auto recovered =
          recover_one(*store_, io_->files(), directory, options_, summary_, transactions_.get());
      if (recovered.ok()) {
        logs_.push_back(std::move(recovered).value());
        continue;
      }
      report(recovered.error());
      summary_.problems.push_back(
          text("{}: not recovered: {}", directory, recovered.error().message));
      logs_.push_back(Json::object({{"directory", directory},
                                    {"error", to_string(recovered.error().code)},
                                    {"message", to_string(recovered.error())}}));
    }
    const std::size_t before = missing_.size();
    code_ = std::max(code_, recover_missing(*store_, io_->files(), listing, options_, missing_,
                                            transactions_.get()));
    if (missing_.size() > before && !accepts_)
      summary_.problems.push_back(listing.data_dir + ": missing partitions");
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
              "ends the transactions that a crash of the library's Producer interrupted.",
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
