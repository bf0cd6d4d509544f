// `oncelog scrub`: reads segments again, slowly, and repairs what is derived from them.
#include <algorithm>
#include <chrono>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "oncelog/journal_view.h"

#include "tools/common/commands.h"
#include "tools/common/json.h"
#include "tools/common/open_file_limit.h"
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

/// A partition as it was before its store was opened, which removes the clean-shutdown marker.
struct CheckedPartition {
  Result<PartitionPlace> place;
  std::optional<Offset> log_start = {};            ///< unless the partition could not be read
  std::optional<PartitionInspector> corrupt = {};  ///< has the problems to report
  bool has_journal = false;                        ///< it is replayed before the scrub
  std::int64_t scanned_bytes = 0;

  /// Opening and closing this log could record the loss of committed records as its normal state.
  bool must_stay_closed() const {
    return corrupt && corrupt->recovery_report().verdict != Verdict::kDamage;
  }
};

CheckedPartition check_before_scrub(FileSystem& files, const std::string& path) {
  const Progress progress(text("checking {}", path));
  const auto log = PartitionInspector::open(files, path);
  if (!log.ok()) return {existing_place(path)};
  const Status allowed = check_may_modify(path);
  CheckedPartition checked{allowed.ok() ? partition_place(path) : allowed.error()};
  checked.log_start = log->offsets().log_start;
  checked.has_journal = log->directory().has_journal;
  checked.scanned_bytes = log->recovery_report().bytes_scanned;
  if (!checked.has_journal && !log->recovery_report().damage.empty()) checked.corrupt = *log;
  return checked;
}

/// Scrubs partitions under one rate limit and one time limit. It works in groups: all partitions of
/// a group are checked, and then share one store and its flushes.
class ScrubRun {
 public:
  ScrubRun(std::shared_ptr<Io> io, const ScrubArguments& arguments, const PartitionListing& listing)
      : io_(std::move(io)),
        arguments_(arguments),
        listing_(listing),
        pace_(arguments, io_->clock()) {}

  /// REQUIRES: it is called for the partitions of the listing in order.
  int scrub_next(const std::string& path) {
    if (stopped_) return kExitFine;
    if (group_.empty()) check_group();
    int code = scrub_and_report(path, group_.front());
    group_.pop_front();
    ++done_;
    if (group_.empty() || stopped_) code = std::max(code, close_group());
    return code;
  }

 private:
  void check_group() {
    // Opening a log repeats the scan of its check, which should still be in the page cache.
    constexpr std::int64_t kScannedBytesMax = 1 << 30;
    files_ = with_journal_cache(io_->files());
    std::size_t size = std::min(group_size_max(*files_), listing_.partitions.size() - done_);
    // Groups start small, so that a short time limit is not spent on logs that are never scrubbed.
    if (arguments_.budget_ms > 0) size = std::min(size, pace_.expired() ? 1 : done_ + 1);
    for (std::int64_t scanned = 0; group_.size() < size && scanned < kScannedBytesMax;) {
      group_.push_back(check_before_scrub(*files_, listing_.partitions[done_ + group_.size()]));
      scanned += group_.back().scanned_bytes;
      // The next check is valid only once the journal is replayed, and an inspector holds files.
      if (group_.back().has_journal || group_.back().corrupt) break;
    }
  }

  Status open_group() {
    ONCELOG_TRY_ASSIGN(store_, open_store({group_.front().place->root}, io_));
    std::vector<PartitionPlace> places;
    for (const CheckedPartition& partition : group_) {
      if (partition.place.ok() && !partition.must_stay_closed()) places.push_back(*partition.place);
    }
    const auto to_read_everything = [](LogOptions options) {
      options.on_damage = OnDamage::kReadOnly;
      return options;
    };
    for (MaintainedLog& log :
         open_group_for_maintenance(*store_, *files_, places, to_read_everything))
      logs_.push_back(std::move(log));
    return {};
  }

  int close_group() {
    logs_.clear();
    const Status closed = store_ ? std::exchange(store_, nullptr)->close() : Status();
    return closed.ok() ? kExitFine : fail(closed.error());
  }

  int scrub_and_report(const std::string& path, const CheckedPartition& before) {
    if (before.corrupt && before.must_stay_closed()) return report_problems(*before.corrupt);
    const auto report = scrub(path, before);
    if (!report.ok()) return fail(report.error());
    print(arguments_, path, *report);
    if (before.log_start) RemotePart::read(*files_, path, *before.log_start).warn();
    stopped_ = !report->finished;
    if (stopped_ && !arguments_.json) {
      print_line("resume with {}--from {}",
                 listing_.is_data_dir
                     ? text("--from-partition {} ", path.substr(path.rfind('/') + 1))
                     : "",
                 report->next_offset);
    }
    if (!std::ranges::all_of(report->findings, &ScrubFinding::repaired)) return kExitDamaged;
    return before.corrupt ? report_problems(*before.corrupt) : kExitFine;
  }

  Result<ScrubReport> scrub(const std::string& path, const CheckedPartition& before) {
    if (done_ > 0 && pace_.expired()) return ScrubReport{.findings = {}, .finished = false};
    ONCELOG_TRY(before.place.status());
    if (const Status opened = store_ ? Status() : open_group(); !opened.ok()) {
      stopped_ = opened.error().code == ErrorCode::kLocked;
      return opened.error();
    }
    const MaintainedLog next = std::move(logs_.front());
    logs_.pop_front();
    for (const std::string& warning : next.warnings)
      print_error(warning);
    ONCELOG_TRY(next.log.status());
    Progress progress(text("scrubbing {}", path), segment_bytes(*files_, path));
    ScrubOptions how;
    how.from = done_ == 0 ? arguments_.from : 0;
    how.on_read = [&](std::int64_t bytes) {
      progress.advance(bytes);
      return pace_(bytes);
    };
    return (*next.log)->scrub(how);
  }

  const std::shared_ptr<Io> io_;
  const ScrubArguments& arguments_;
  const PartitionListing& listing_;
  Pace pace_;
  std::shared_ptr<FileSystem> files_;   // with a cache for the group
  std::size_t done_ = 0;                // partitions of the listing
  std::deque<CheckedPartition> group_;  // the next ones
  std::shared_ptr<Store> store_;        // null until a log of the group is needed
  std::deque<MaintainedLog> logs_;      // of those in `group_` that may be opened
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
  raise_open_file_limit();  // for larger groups
  ScrubRun scrubs(*io, arguments, *listing);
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
