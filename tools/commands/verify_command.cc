// `oncelog verify`: checks partitions against themselves without changing anything.
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/verify.h"

#include "tools/commands/commands.h"
#include "tools/common/json.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"
#include "tools/partition/partition.h"
#include "tools/partition/report_json.h"
#include "tools/partition/verify_json.h"

namespace oncelog::tools {
namespace {

struct VerifyArguments {
  std::vector<std::string> paths;
  bool deep = false;
  bool json = false;
};

struct Totals {
  std::int64_t partitions = 0, segments = 0, batches = 0, records = 0, bytes = 0;
  std::int64_t errors = 0, notes = 0;
};

std::int64_t count(const VerifyReport& report, Severity severity) {
  return std::count_if(report.findings.begin(), report.findings.end(),
                       [&](const VerifyFinding& finding) { return finding.severity == severity; });
}

Json partition_json(const PartitionDirectory& partition, const VerifyReport& report) {
  Json::Array findings;
  for (const VerifyFinding& finding : report.findings)
    findings.push_back(finding_json(finding));
  return Json::object({{"directory", partition.path},
                       {"ok", !report.has_errors()},
                       {"inUse", partition.in_use},
                       {"fromDataDirectory", checkpoints_json(partition.checkpoints)},
                       {"logStartOffset", report.log_start},
                       {"logEndOffset", report.log_end},
                       {"segments", report.segments},
                       {"batches", report.batches},
                       {"records", report.records},
                       {"bytes", report.bytes},
                       {"verdict", to_string(report.recovery.verdict)},
                       {"findings", std::move(findings)},
                       {"findingsDropped", report.errors_dropped + report.notes_dropped},
                       {"notes", Json::array_of(partition.notes)}});
}

class Verification {
 public:
  explicit Verification(const VerifyArguments& options) : options_(options) {}

  int run(FileSystem& files) {
    for (const std::string& path : options_.paths) {
      const auto listing = list_partitions(files, path);
      if (!listing.ok()) {
        raise(fail(listing.error()));
        continue;
      }
      if (listing->is_data_dir) verify_data_dir(files, *listing);
      for (const std::string& partition : listing->partitions)
        verify_one(files, partition, partition == listing->partitions.front());
    }
    clear_progress();
    print_summary();
    return code_;
  }

 private:
  /// I/O trouble outranks damage: then the check did not see everything.
  void raise(int code) { code_ = std::max(code_, code); }

  void verify_data_dir(FileSystem& files, const PartitionListing& listing) {
    for (const PartitionListing::Skipped& skipped : listing.skipped) {
      ++totals_.notes;
      if (!options_.json) print_line("note: {}: skipped: {}", skipped.path, skipped.reason);
    }
    const Status meta = verify_meta_properties(files, listing.data_dir);
    if (meta.ok()) return;
    if (meta.error().code == ErrorCode::kDamaged) ++totals_.errors;
    raise(fail(meta.error()));
  }

  void verify_one(FileSystem& files, const std::string& path, bool is_first) {
    show_progress(path);
    auto report = verify_partition(files, path, {.deep = options_.deep});
    clear_progress();
    if (!report.ok()) {
      raise(fail(report.error()));
      return;
    }
    PartitionDirectory& partition = report->directory;
    if (is_first) partition.notes = notes_of(partition);  // one journal warning per data directory
    ++totals_.partitions;
    totals_.segments += report->segments;
    totals_.batches += report->batches;
    totals_.records += report->records;
    totals_.bytes += report->bytes;
    totals_.errors +=
        count(*report, Severity::kError) + static_cast<std::int64_t>(report->errors_dropped);
    totals_.notes +=
        count(*report, Severity::kNote) + static_cast<std::int64_t>(report->notes_dropped);
    if (report->has_errors()) raise(kExitDamaged);
    if (options_.json) json_.push_back(partition_json(partition, *report));
    print_findings(partition, *report);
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
      print_error(text("{}: {} more errors", partition.path, report.errors_dropped));
    if (options_.json) return;
    if (report.notes_dropped != 0)
      print_line("note: {}: {} more notes", partition.path, report.notes_dropped);
    print_line("{}: {}: offsets {} to {}, {} segments, {} batches, {} records, {} bytes{}",
               partition.path, report.has_errors() ? "DAMAGED" : "ok", report.log_start,
               report.log_end, report.segments, report.batches, report.records, report.bytes,
               partition.in_use ? "; in use" : "");
    print_line("  checkpoints found: {}", checkpoints_text(partition.checkpoints));
    for (const std::string& note : partition.notes)
      print_line("note: {}", note);
  }

  void print_summary() {
    if (options_.json) {
      print_line("{}", to_text(Json::object({{"ok", code_ == kExitFine},
                                             {"partitions", std::move(json_)},
                                             {"segments", totals_.segments},
                                             {"batches", totals_.batches},
                                             {"records", totals_.records},
                                             {"bytes", totals_.bytes},
                                             {"errors", totals_.errors},
                                             {"noteCount", totals_.notes}})));
    } else if (totals_.partitions != 1) {
      print_line("{} partitions, {} batches, {} errors, {} notes", totals_.partitions,
                 totals_.batches, totals_.errors, totals_.notes);
    }
  }

  void show_progress(const std::string& path) const {
    if (::isatty(STDERR_FILENO) == 0) return;
    std::fprintf(stderr, "\r\033[K%s ...", path.c_str());
  }
  static void clear_progress() {
    if (::isatty(STDERR_FILENO) != 0) std::fputs("\r\033[K", stderr);
  }

  const VerifyArguments& options_;
  Totals totals_;
  Json::Array json_;
  int code_ = kExitFine;
};

int run(const VerifyArguments& options) {
  const auto io = system_io();
  if (!io.ok()) return fail(io.error());
  return Verification(options).run((*io)->files());
}

}  // namespace

void add_verify(Cli& cli) {
  const auto options = std::make_shared<VerifyArguments>();
  cli.add("verify",
          "Check partitions for corruption.\n"
          "Checks every batch, and checks the indexes, producer snapshots and leader epoch\n"
          "checkpoint against the log. A torn write that recovery would truncate is a note.\n"
          "Errors are printed to stderr, one per line, with exit code 1. Read-only.",
          "oncelog verify /var/lib/kafka/data --deep")
      .paths("PATH", options->paths, "partition directories or data directories")
      .flag("--deep", options->deep, "decompress batches and check their records")
      .flag("--json", options->json, "print a JSON object")
      .action([options] { return run(*options); });
}

}  // namespace oncelog::tools
