// `oncelog scrub`: reads segments again, slowly, and repairs what is derived from them.
#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "tools/common/commands.h"
#include "tools/common/json.h"
#include "tools/common/partition/each_partition.h"
#include "tools/common/partition/partition.h"
#include "tools/common/partition/partition_writer.h"
#include "tools/common/partition/remote_part.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct ScrubArguments {
  std::string directory;
  std::string from_partition;
  std::int64_t from = 0;
  std::int64_t rate_mib = 0;
  std::int64_t budget_ms = 0;
  bool json = false;
};

/// Keeps the rate by sleeping behind each piece, and ends the scrub when its time is over.
class Pace {
 public:
  Pace(const ScrubArguments& arguments, Clock& clock)
      : arguments_(arguments), clock_(clock), begun_ns_(clock.monotonic_ns()) {}

  bool expired() const {
    return arguments_.budget_ms > 0 &&
           (clock_.monotonic_ns() - begun_ns_) / 1'000'000 >= arguments_.budget_ms;
  }

  bool operator()(std::int64_t bytes) {
    constexpr std::int64_t kNsPerSecond = 1'000'000'000;
    bytes_ += bytes;
    const std::int64_t elapsed_ns = clock_.monotonic_ns() - begun_ns_;
    if (expired()) return false;
    if (arguments_.rate_mib == 0) return true;
    const double due_s =
        static_cast<double>(bytes_) / static_cast<double>(arguments_.rate_mib << 20);
    const auto due_ns = static_cast<std::int64_t>(due_s * static_cast<double>(kNsPerSecond));
    if (due_ns > elapsed_ns)
      std::this_thread::sleep_for(std::chrono::nanoseconds(due_ns - elapsed_ns));
    return true;
  }

 private:
  const ScrubArguments& arguments_;
  Clock& clock_;
  const std::int64_t begun_ns_;
  std::int64_t bytes_ = 0;
};

void print(const ScrubArguments& arguments, const std::string& directory,
           const ScrubReport& report) {
  Json::Array findings;
  for (const ScrubFinding& finding : report.findings) {
    findings.push_back(Json::object({{"file", finding.file},
                                     {"position", finding.position},
                                     {"offset", finding.offset},
                                     {"what", finding.what},
                                     {"repaired", finding.repaired}}));
    const std::string line = directory + '/' + to_string(finding);
    if (!finding.repaired) {
      print_error(line);
    } else if (!arguments.json) {
      print_line("repaired: {}", line);
    }
  }
  if (arguments.json) {
    print_line("{}", to_text(Json::object({{"directory", directory},
                                           {"segments", report.segments},
                                           {"batches", report.batches},
                                           {"bytes", report.bytes},
                                           {"finished", report.finished},
                                           {"nextOffset", report.next_offset},
                                           {"findings", std::move(findings)}})));
    return;
  }
  print_line("{}: {}, {}, {} read", directory, count_text(report.segments, "sealed segment"),
             count_text(report.batches, "batch"), count_text(report.bytes, "byte"));
}

/// Scrubs partitions under one rate limit and one time limit.
class ScrubRun {
 public:
  ScrubRun(Io& io, const ScrubArguments& arguments, const PartitionListing& listing)
      : files_(io.files()),
        arguments_(arguments),
        listing_(listing),
        pace_(arguments, io.clock()) {}

  int scrub_next(const std::string& path) {
    if (stopped_) return kExitFine;
    Progress progress(text("scrubbing {}", path), segment_bytes(files_, path));
    const auto before = PartitionInspector::open(files_, path);
    const bool corrupt = before.ok() && !before->directory().has_journal &&
                         !before->recovery_report().damage.empty();
    // Opening and closing this log could record the loss of committed records as its normal state.
    if (corrupt && before->recovery_report().verdict != Verdict::kDamage)
      return report_problems(*before);
    const auto report = scrub(path, progress);
    if (!report.ok()) {
      stopped_ = report.error().code == ErrorCode::kLocked;
      return fail(report.error());
    }
    print(arguments_, path, *report);
    if (before.ok()) RemotePart::read(files_, *before).warn();
    stopped_ = !report->finished;
    if (stopped_ && !arguments_.json) {
      print_line("resume with {}--from {}",
                 listing_.is_data_dir
                     ? text("--from-partition {} ", path.substr(path.rfind('/') + 1))
                     : "",
                 report->next_offset);
    }
    if (!std::ranges::all_of(report->findings, &ScrubFinding::repaired)) return kExitDamaged;
    return corrupt ? report_problems(*before) : kExitFine;
  }

 private:
  Result<ScrubReport> scrub(const std::string& path, Progress& progress) {
    const bool is_first = path == listing_.partitions.front();
    if (!is_first && pace_.expired()) return ScrubReport{.findings = {}, .finished = false};
    ScrubOptions how;
    how.from = is_first ? arguments_.from : 0;
    how.on_read = [&](std::int64_t bytes) {
      progress.advance(bytes);
      return pace_(bytes);
    };
    return in_store_of(path, [&](Store& store, const TopicPartition& name) -> Result<ScrubReport> {
      LogOptions options = settings_of(store, name);
      options.on_damage = OnDamage::kReadOnly;  // to look at all of it
      ONCELOG_TRY_ASSIGN(const auto log,
                         open_for_maintenance(store, files_, {listing_.data_dir, name}, options));
      return log->scrub(how);
    });
  }

  FileSystem& files_;
  const ScrubArguments& arguments_;
  const PartitionListing& listing_;
  Pace pace_;
  bool stopped_ = false;
};

int run(const ScrubArguments& arguments) {
  const auto io = system_io();
  if (!io.ok()) return fail(io.error());
  auto listing = list_partitions((*io)->files(), arguments.directory);
  if (!listing.ok()) return fail(listing.error());
  if (!arguments.from_partition.empty()) {
    const auto first = std::ranges::find(
        listing->partitions, text("{}/{}", listing->data_dir, arguments.from_partition));
    if (first == listing->partitions.end()) {
      print_error(text("--from-partition: {} has no partition {}", arguments.directory,
                       arguments.from_partition));
      return kExitTrouble;
    }
    listing->partitions.erase(listing->partitions.begin(), first);
  } else if (listing->is_data_dir && arguments.from != 0) {
    return refuse_for_data_dir("--from without --from-partition", *listing);
  }
  ScrubRun scrubs(**io, arguments, *listing);
  return for_each_partition(*listing, arguments.json,
                            [&](const std::string& path) { return scrubs.scrub_next(path); });
}

}  // namespace

void add_scrub(Cli& cli) {
  const auto arguments = std::make_shared<ScrubArguments>();
  cli.add("scrub",
          "Check segments at a limited read rate.\n"
          "Verifies CRCs, compares each segment with the metadata recorded when it was\n"
          "written, and rebuilds incorrect indexes. Exits with 1 if a batch is corrupt.\n"
          "Locks the data directory, so the broker must be stopped. To scrub a log that is\n"
          "in use, call Log::scrub.",
          "oncelog scrub /var/lib/kafka/data/orders-0 --rate 50 --seconds 600")
      .path("DIR", arguments->directory, "partition directory or data directory")
      .number("--from", arguments->from, "offset at which to resume an earlier scrub", 0)
      .text("--from-partition", arguments->from_partition,
            "partition at which to resume in a data directory")
      .number("--rate", arguments->rate_mib, "maximum read rate in MiB/s; 0 is unlimited", 0,
              1 << 20)
      .seconds("--seconds", arguments->budget_ms, "time limit; 0 is unlimited", 0, INT32_MAX)
      .flag("--json", arguments->json, "print a JSON object per partition")
      .action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
