// `oncelog verify`: checks partitions against themselves without changing anything.
#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdio>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "oncelog/inspect.h"
#include "oncelog/partition_files.h"
#include "oncelog/read_only_store.h"
#include "oncelog/recorded_loss.h"
#include "oncelog/verify.h"

#include "storage/internal/own_files.h"
#include "tools/common/commands.h"
#include "tools/common/document.h"
#include "tools/common/json.h"
#include "tools/common/metadata/restore_marker.h"
#include "tools/common/metadata/security_file.h"
#include "tools/common/metadata/topic_file.h"
#include "tools/common/partition/each_partition.h"
#include "tools/common/partition/partition.h"
#include "tools/common/partition/reader_io.h"
#include "tools/common/partition/remote_part.h"
#include "tools/common/partition/report_json.h"
#include "tools/common/partition/verify_json.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct VerifyArguments {
  std::vector<std::string> paths;
  std::int64_t jobs = 2;
  bool deep = false;
  bool json = false;
};

struct Totals {
  std::int64_t files = 0, partitions = 0, segments = 0, batches = 0, records = 0, bytes = 0;
  std::int64_t errors = 0, notes = 0;
};

std::int64_t count(const VerifyReport& report, Severity severity) {
  return std::count_if(report.findings.begin(), report.findings.end(),
                       [&](const VerifyFinding& finding) { return finding.severity == severity; });
}

int verify_exit_code(const VerifyReport& report) {
  if (report.has_errors()) return kExitDamaged;
  return report.batches_over_limit > 0 ? kExitTrouble : kExitFine;
}

std::string verified_contents_text(const VerifyReport& report, bool is_file) {
  if (is_file && report.segments == 0)
    return report.snapshots > 0 ? "producer snapshot" : count_text(report.index_entries, "entry");
  const std::string range = is_file ? offset_range_text(report.log_start, report.log_end - 1)
                                    : log_range_text(report.log_start, report.log_end) + ", " +
                                          count_text(report.segments, "segment");
  return text("{}, {}, {}, {}", range, count_text(report.batches, "batch"),
              count_text(report.records, "record"), count_text(report.bytes, "byte"));
}

Json partition_json(const PartitionDirectory& partition, const VerifyReport& report) {
  Json::Array findings;
  for (const VerifyFinding& finding : report.findings)
    findings.push_back(finding_json(finding));
  return Json::object({{"directory", partition.path},
                       {"ok", verify_exit_code(report) == kExitFine},
                       {"inUse", partition.in_use},
                       {"fromDataDirectory", checkpoints_json(partition.checkpoints)},
                       {"logStartOffset", report.log_start},
                       {"logEndOffset", report.log_end},
                       {"segments", report.segments},
                       {"batches", report.batches},
                       {"records", report.records},
                       {"bytes", report.bytes},
                       {"affectedRecords", report.affected_records},
                       {"compressedBatchesSkipped", report.compressed_batches_skipped},
                       {"batchesOverLimit", report.batches_over_limit},
                       {"verdict", to_string(report.recovery.verdict)},
                       {"findings", std::move(findings)},
                       {"findingsDropped", report.errors_dropped + report.notes_dropped},
                       {"notes", Json::array_of(partition.notes)}});
}

struct VerifyTarget {
  std::string path;
  bool is_file = false;
  bool is_first = false;  ///< of its data directory
};

class Verification {
 public:
  explicit Verification(const VerifyArguments& options) : options_(options) {}

  int run(FileSystem& files) {
    for (const std::string& path : options_.paths)
      add_targets(files, path);
    if (options_.json) json_.begin_list("partitions", "partition");
    verify_targets(files);
    print_summary();
    return code_;
  }

 private:
  /// I/O trouble outranks damage: then the check did not see everything.
  void raise(int code) { code_ = std::max(code_, code); }

  void add_targets(FileSystem& files, const std::string& path) {
    if (const auto stat = files.stat(path); stat.ok() && stat->type == FileType::kRegular) {
      targets_.push_back({path, true});
      total_bytes_ += stat->size;
      return;
    }
    auto listing = list_partitions(files, path);
    if (!listing.ok()) return raise(fail(listing.error()));
    if (listing->metadata_log) {
      std::erase_if(listing->skipped,
                    [&](const auto& one) { return one.path == *listing->metadata_log; });
      listing->partitions.push_back(*listing->metadata_log);
    }
    if (listing->is_data_dir) verify_data_dir(files, *listing);
    for (const std::string& partition : listing->partitions) {
      targets_.push_back({partition, false, partition == listing->partitions.front()});
      total_bytes_ += segment_bytes(files, partition);
    }
  }

  void report_absent_partitions(FileSystem& files, const PartitionListing& listing) {
    const std::string& data_dir = listing.data_dir;
    // Otherwise the log may be in another data directory, or Kafka may have deleted it.
    const bool is_whole_store =
        !listing.metadata_log && !files.stat(text("{}/{}", data_dir, kCatalogFile)).ok();
    for (const TopicPartition& name : find_absent_partitions(files, data_dir)) {
      const std::string path = text("{}/{}", data_dir, to_string(name));
      const auto is_renamed = [&path](const PartitionListing::Skipped& other) {
        return other.path.starts_with(path + '.') &&
               (other.path.ends_with("-delete") || other.path.ends_with("-stray") ||
                other.path.ends_with("-future"));
      };
      absent_.push(path);
      if (is_whole_store && std::ranges::count(listing.partitions, path) == 0 &&
          std::ranges::none_of(listing.skipped, is_renamed)) {
        ++totals_.errors;
        raise(fail(
            make_error(ErrorCode::kDamaged, text("has a checkpoint entry but no directory; restore "
                                                 "it, or run `oncelog recover {} --accept-loss`",
                                                 as_shell_argument(data_dir)))
                .at(path)));
        continue;
      }
      ++totals_.notes;
      if (!options_.json)
        print_line(
            "note: {}: has a checkpoint entry but no directory; it was deleted, moved or lost",
            path);
    }
  }

  void verify_data_dir(FileSystem& files, const PartitionListing& listing) {
    totals_.notes += std::ssize(listing.skipped) - std::ssize(listing.journal_guards);
    raise(report_skipped(listing, options_.json ? &skipped_ : nullptr));
    report_absent_partitions(files, listing);
    verify_security_file(files, listing.data_dir);
    const Result<std::vector<RecordedLoss>> losses = list_recorded_losses(files, listing.data_dir);
    if (!losses.ok()) return raise(fail(losses.error()));
    for (const RecordedLoss& loss : *losses) {
      ++totals_.errors;
      raise(fail(make_error(ErrorCode::kDamaged, to_string(loss)).at(listing.data_dir)));
    }
    for (const Status& file :
         {load_topics(files, listing.data_dir).status(),
          verify_meta_properties(files, listing.data_dir), verify_catalog(listing.data_dir),
          verify_copy_is_finished(files, listing.data_dir)}) {
      if (file.ok()) continue;
      if (file.error().code == ErrorCode::kDamaged) ++totals_.errors;
      raise(fail(file.error()));
    }
  }

  /// The store's other data directories are not given, so only corruption counts.
  static Status verify_catalog(const std::string& data_dir) {
    const auto store = ReadOnlyStore::open({{data_dir}});
    const Status listed = store.ok() ? (*store)->logs().status() : Status();
    return !listed.ok() && listed.error().code == ErrorCode::kDamaged ? listed : Status();
  }

  static Status verify_copy_is_finished(FileSystem& files, const std::string& data_dir) {
    const Status finished = refuse_unfinished_restore(files, data_dir);
    if (finished.ok()) return {};
    return make_error(ErrorCode::kDamaged, finished.error().message)
        .with_cause_of(finished.error())
        .at(data_dir);
  }

  void verify_security_file(FileSystem& files, const std::string& data_dir) {
    const bool is_expected = has_security_marker(files, data_dir);
    const Result<std::optional<SecurityFile>> contents = load_security_file(files, data_dir);
    if (contents.ok() && (contents->has_value() || !is_expected)) return;
    Error error = contents.ok() ? lost_security_file(data_dir) : contents.error();
    // Only its owner can read the file, and other users may still verify the partitions.
    if (error.sys_errno == EACCES) {
      ++totals_.notes;
      if (!options_.json) print_line("note: not checked: {}", to_string(error));
      return;
    }
    if (contents.ok()) error.code = ErrorCode::kDamaged;
    if (error.code == ErrorCode::kDamaged) ++totals_.errors;
    raise(fail(error));
  }

  static Result<VerifyReport> verify_with_settings(FileSystem& files, const std::string& path,
                                                   VerifyOptions how) {
    const Result<std::optional<LogOptions>> stored = read_stored_options(files, path);
    if (const std::optional<LogOptions> log = stored.ok() ? *stored : std::nullopt) {
      how.index_interval_bytes = log->index_interval_bytes;
      how.segment_index_bytes = log->segment_index_bytes;
    }
    ONCELOG_TRY_ASSIGN(VerifyReport report, verify_partition(files, path, how));
    const RemotePart remote = RemotePart::read(files, path, report.log_start);
    for (const Status& status : {stored.status(), remote.status}) {
      if (status.ok()) continue;
      const Error& error = status.error();
      if (error.code != ErrorCode::kDamaged) return error;
      report.findings.push_back({error.path.substr(error.path.rfind('/') + 1), error.position,
                                 kNoOffset, Severity::kError, error.message});
    }
    if (std::ranges::any_of(report.findings,
                            [&](const auto& one) { return remote.copy_for(one) != nullptr; })) {
      report.findings.push_back({"", -1, kNoOffset, Severity::kNote,
                                 "the bucket has a copy of damaged segments; `oncelog repair` "
                                 "without --cut switches to it and keeps all later records"});
    }
    if (std::optional<VerifyFinding> gap = remote.gap()) {
      report.affected_records += report.log_start - gap->offset;
      report.findings.push_back(*std::move(gap));
    }
    if (remote.status.ok() && remote.has_history()) {
      report.findings.push_back({"", -1, kNoOffset, Severity::kNote,
                                 remote.note() + ", which `oncelog remote verify` checks"});
    }
    return report;
  }

  /// Workers verify; this thread prints their reports in the order of `targets_`.
  void verify_targets(FileSystem& files) {
    constexpr std::size_t kDescriptorsPerJob = 300;
    Progress progress("verifying", total_bytes_,
                      options_.json ? Progress::Output::kStream : Progress::Output::kMessages);
    const VerifyOptions how{.deep = options_.deep,
                            .on_progress = [&](std::int64_t bytes) { progress.advance(bytes); }};
    std::vector<std::promise<Result<VerifyReport>>> promises(targets_.size());
    std::vector<std::future<Result<VerifyReport>>> reports;
    reports.reserve(promises.size());
    for (auto& promise : promises)
      reports.push_back(promise.get_future());
    std::atomic<std::size_t> next{0};
    const auto work = [&] {
      for (std::size_t i = next++; i < targets_.size(); i = next++) {
        const std::string& path = targets_[i].path;
        promises[i].set_value(targets_[i].is_file ? verify_file(files, path, how)
                                                  : verify_with_settings(files, path, how));
      }
    };
    std::vector<std::jthread> workers(std::clamp<std::size_t>(
        files.descriptor_limit() / kDescriptorsPerJob, 1, static_cast<std::size_t>(options_.jobs)));
    for (std::jthread& worker : workers)
      worker = std::jthread(work);
    for (std::size_t i = 0; i < targets_.size(); ++i)
      add_report(targets_[i], reports[i].get());
  }

  void add_report(const VerifyTarget& target, Result<VerifyReport> report) {
    if (!report.ok()) return raise(fail(report.error()));
    PartitionDirectory& partition = report->directory;
    if (target.is_first) partition.notes = notes_of(partition);  // warns once about a journal
    ++(target.is_file ? totals_.files : totals_.partitions);
    totals_.segments += report->segments;
    totals_.batches += report->batches;
    totals_.records += report->records;
    totals_.bytes += report->bytes;
    totals_.errors +=
        count(*report, Severity::kError) + static_cast<std::int64_t>(report->errors_dropped);
    totals_.notes +=
        count(*report, Severity::kNote) + static_cast<std::int64_t>(report->notes_dropped);
    raise(verify_exit_code(*report));
    print_findings(partition, *report);
    if (!options_.json) return print_verdict(target, *report);
    Json item = partition_json(partition, *report);
    if (target.is_file) item.set("file", target.path);
    json_.item(item);
  }

  void print_findings(const PartitionDirectory& partition, const VerifyReport& report) const {
    for (const VerifyFinding& finding : report.findings) {
      const std::string line =
          partition.path + (finding.file.empty() ? ": " : "/") + to_string(finding);
      if (finding.severity == Severity::kError) {
        print_error(line);
      } else if (!options_.json) {
        print_line("note: {}", line);
      }
    }
    if (report.errors_dropped != 0)
      print_error(text("{}: {}", partition.path, count_text(report.errors_dropped, "more error")));
    if (report.batches_over_limit != 0)
      print_error(text("{}: {} too large to decode", partition.path,
                       count_text(report.batches_over_limit, "batch")));
    if (report.notes_dropped != 0 && !options_.json)
      print_line("note: {}: {}", partition.path, count_text(report.notes_dropped, "more note"));
  }

  static void print_verdict(const VerifyTarget& target, const VerifyReport& report) {
    const int code = verify_exit_code(report);
    print_line("{}: {}: {}{}", target.path,
               code == kExitFine      ? "ok"
               : code == kExitDamaged ? "DAMAGED"
                                      : "INCOMPLETE",
               verified_contents_text(report, target.is_file),
               report.directory.in_use ? "; in use" : "");
    if (report.affected_records > 0)
      print_line("  up to {} affected", count_text(report.affected_records, "record"));
    if (report.compressed_batches_skipped > 0)
      print_line("  {} checked by CRC only; --deep also decodes the records",
                 count_text(report.compressed_batches_skipped, "compressed batch"));
    if (!target.is_file)
      print_line("  checkpoints found: {}", checkpoints_text(report.directory.checkpoints));
    for (const std::string& note : report.directory.notes)
      print_line("note: {}", note);
  }

  void print_summary() {
    if (options_.json) {
      json_.member("ok", code_ == kExitFine);
      json_.member("segments", totals_.segments);
      json_.member("batches", totals_.batches);
      json_.member("records", totals_.records);
      json_.member("bytes", totals_.bytes);
      json_.member("errors", totals_.errors);
      json_.member("noteCount", totals_.notes);
      json_.member("skipped", skipped_);
      json_.member("absent", absent_);
      json_.finish();
    } else if (totals_.partitions + totals_.files != 1) {
      print_line("{}{}, {}, {}, {}",
                 totals_.files > 0 ? count_text(totals_.files, "file") + ", " : "",
                 count_text(totals_.partitions, "partition"), count_text(totals_.batches, "batch"),
                 count_text(totals_.errors, "error"), count_text(totals_.notes, "note"));
    }
  }

  const VerifyArguments& options_;
  std::vector<VerifyTarget> targets_;
  std::int64_t total_bytes_ = 0;
  Totals totals_;
  DocumentWriter json_{OutputForm::kJson, stdout};
  Json skipped_ = Json::array();
  Json absent_ = Json::array();
  int code_ = kExitFine;
};

int run(const VerifyArguments& options) {
  const auto io = reader_io();
  if (!io.ok()) return fail(io.error());
  return Verification(options).run(*io->files);
}

}  // namespace

void add_verify(Cli& cli) {
  const auto options = std::make_shared<VerifyArguments>();
  cli.add("verify",
          "Check partitions for corruption.\n"
          "Checks every batch, and checks the indexes, producer snapshots and leader epoch\n"
          "checkpoint against the log. Invalid or missing data below the checkpointed high\n"
          "watermark is an error; a torn write above it is a note.\n"
          "Errors are printed to stderr, one per line, with exit code 1. Read-only.\n"
          "\n"
          "The verdict for each partition is one of these:\n"
          "  ok          No error was found. Without --deep, compressed batches are checked\n"
          "              only by their CRC.\n"
          "  DAMAGED     Data below the recovery point or the high watermark is invalid or\n"
          "              missing, or an index, snapshot or epoch file is wrong. The count\n"
          "              of affected records is an upper bound.\n"
          "  INCOMPLETE  An intact batch exceeds a decoding limit. The exit code is 2, and\n"
          "              `repair` keeps the batch.\n"
          "\n"
          "These are errors too:\n"
          "  * A recorded loss, or an unfinished backup.\n"
          "  * A corrupt oncelog.topics or oncelog.catalog.\n"
          "  * A corrupt or lost oncelog.security.\n"
          "  * A partition that has had records and has no directory. That is only a note\n"
          "    in Kafka's directory, or if the store has several data directories.\n"
          "  * A record of an internal topic that its coordinator cannot decode. A\n"
          "    transaction state that Kafka never stores is only a note.\n"
          "  * Without offset checkpoints, an invalid batch that valid batches follow.\n"
          "\n"
          "A gap that compaction can explain is not an error, and a missing first segment\n"
          "cannot be distinguished from retention. If segments overlap, indexes and\n"
          "snapshots are not checked.\n"
          "\n"
          "A single file can be a segment, an index, a producer snapshot or a KRaft\n"
          "snapshot. An index is compared with its segment if that is next to it.",
          "oncelog verify /var/lib/kafka/data --deep")
      .paths("PATH", options->paths, "data directories, partition directories, or single files")
      .number("--jobs", options->jobs, "partitions to check concurrently", 1, 64)
      .flag("--deep", options->deep, "decompress batches and check their records")
      .flag("--json", options->json, "print a JSON object")
      .action([options] { return run(*options); });
}

}  // namespace oncelog::tools
