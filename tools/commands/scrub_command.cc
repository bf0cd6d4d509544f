// `oncelog scrub`: reads sealed segments again, slowly, and repairs what is derived from them.
#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "tools/commands/commands.h"
#include "tools/common/json.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"
#include "tools/partition/partition.h"
#include "tools/partition/partition_writer.h"

namespace oncelog::tools {
namespace {

struct ScrubArguments {
  std::string directory;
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

  bool operator()(std::int64_t bytes) {
    constexpr std::int64_t kNsPerSecond = 1'000'000'000;
    bytes_ += bytes;
    const std::int64_t elapsed_ns = clock_.monotonic_ns() - begun_ns_;
    if (arguments_.budget_ms > 0 && elapsed_ns / 1'000'000 >= arguments_.budget_ms) return false;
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
  print_line("{}: {} sealed segments, {} batches, {} bytes read", directory, report.segments,
             report.batches, report.bytes);
  if (!report.finished) print_line("resume with --from {}", report.next_offset);
}

Result<ScrubReport> scrub(Store& store, const TopicPartition& name, const ScrubArguments& arguments,
                          Clock& clock) {
  LogOptions options;
  options.on_damage = OnDamage::kReadOnly;  // to look at all of it
  ONCELOG_TRY_ASSIGN(const auto log, store.open_log(name, options));
  ScrubOptions how;
  how.from = arguments.from;
  how.on_read = Pace(arguments, clock);
  return log->scrub(how);
}

int run(const ScrubArguments& arguments) {
  const auto io = system_io();
  if (!io.ok()) return fail(io.error());
  const auto report =
      in_store_of(arguments.directory, [&](Store& store, const TopicPartition& name) {
        return scrub(store, name, arguments, (*io)->clock());
      });
  if (!report.ok()) return fail(report.error());
  print(arguments, absolute_path(arguments.directory), *report);
  const bool all_right = std::all_of(report->findings.begin(), report->findings.end(),
                                     [](const ScrubFinding& finding) { return finding.repaired; });
  return all_right ? kExitFine : kExitDamaged;
}

}  // namespace

void add_scrub(Cli& cli) {
  const auto arguments = std::make_shared<ScrubArguments>();
  cli.add("scrub",
          "Check sealed segments at a limited read rate.\n"
          "Verifies CRCs, compares each segment with the metadata recorded when it was\n"
          "written, and rebuilds incorrect indexes. Exits with 1 if a batch is corrupt.\n"
          "Locks the data directory, so the broker must be stopped. To scrub a log that is\n"
          "in use, call Log::scrub.",
          "oncelog scrub /var/lib/kafka/data/orders-0 --rate 50 --seconds 600")
      .path("DIR", arguments->directory, "partition directory")
      .number("--from", arguments->from, "offset at which to resume an earlier scrub", 0)
      .number("--rate", arguments->rate_mib, "maximum read rate in MiB/s; 0 is unlimited", 0,
              1 << 20)
      .seconds("--seconds", arguments->budget_ms, "time limit; 0 is unlimited", 0, INT32_MAX)
      .flag("--json", arguments->json, "print a JSON object")
      .action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
