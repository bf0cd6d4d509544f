// `oncelog torture power`: a test with a real power loss.
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <system_error>

#include "tools/common/io_files.h"
#include "tools/common/links.h"
#include "tools/common/text.h"
#include "tools/torture/check/history_writer.h"
#include "tools/torture/commands/guarantee_report.h"
#include "tools/torture/commands/history_option.h"
#include "tools/torture/commands/progress_line.h"
#include "tools/torture/commands/seed_range.h"
#include "tools/torture/commands/torture_parts.h"
#include "tools/torture/commands/torture_report.h"
#include "tools/torture/power/collector.h"
#include "tools/torture/power/power.h"
#include "tools/torture/power/shared_disk.h"

namespace oncelog::tools {
namespace {

using torture::PowerVerdict;

struct TorturePowerArguments {
  std::string write;
  std::string verify;
  std::optional<std::int64_t> collect;
  std::string ack;
  std::optional<std::int64_t> seconds;
  std::optional<std::int64_t> seed;
  std::string seeds;
  std::string history;
  bool allow_same_disk = false;
  bool json = false;
};

/// The writer must stop, because a further request could reach the disk without being recorded.
void stop_writing(const Error& error) {
  print_error(error);
  print_error("cannot record acknowledgements; stopped");
  std::fflush(nullptr);
  std::_Exit(kExitTrouble);
}

/// A disk that loses synced records would also lose their acknowledgements, and so pass the test.
Status check_ack_location(const TorturePowerArguments& options) {
  if (torture::AckLink::is_address(options.ack)) return {};
  const std::optional<std::string> shared = torture::shared_storage(options.ack, options.write);
  if (shared && !options.allow_same_disk) {
    return make_error(ErrorCode::kPolicyViolation,
                      text("--ack {} and --write {} are on {}, so lost writes could go unnoticed; "
                           "use a file on another disk or HOST:PORT, or --allow-same-disk to "
                           "rehearse with kill -9",
                           options.ack, options.write, *shared));
  }
  if (shared) {
    print_error(text("--ack and --write are on {}, so this run cannot test a power loss", *shared));
  } else if (torture::is_in_memory(options.ack)) {
    print_error(
        text("--ack {} is in memory and will be lost if this machine loses power", options.ack));
  }
  return {};
}

int run_write(const TorturePowerArguments& options) {
  if (const Status safe = check_ack_location(options); !safe.ok()) return fail(safe.error());
  const Result<SeedRange> range = choose_seeds(options.seeds, options.seed);
  if (!range.ok()) return fail(range.error());
  const std::uint64_t seed = range->first;
  auto acks = torture::AckLink::open(options.ack, seed, stop_writing);
  if (!acks.ok()) {
    print_error(acks.error());
    return kExitTrouble;
  }
  torture::PowerWriteOptions write;
  write.directory = options.write;
  write.seed = seed;
  if (options.seconds) write.seconds = static_cast<double>(*options.seconds);
  ProgressLine line;
  write.progress = [&](std::uint64_t events, double seconds) {
    line.show(text("{:.0f} s: {} events recorded; pull the plug", seconds, events));
  };
  if (!options.json) {
    print_line("writing to {}, recording in {}; pull the plug, then:", options.write, options.ack);
    print_line("  oncelog torture power --verify {} --ack FILE", options.write);
    std::fflush(stdout);
  }
  const Status written = write_for_power(write, **acks);
  line.show("");
  if (!written.ok()) return fail(written.error());
  print_line("closed cleanly after {} events", (*acks)->events());
  return kExitFine;
}

int run_collect(const TorturePowerArguments& options) {
  auto collector = torture::Collector::listen(static_cast<std::uint16_t>(*options.collect));
  if (!collector.ok()) return fail(collector.error());
  print_line("collecting on port {} into {}", collector->port(), options.ack);
  std::fflush(stdout);
  const Result<std::uint64_t> bytes = collector.value().collect(options.ack);
  if (!bytes.ok()) {
    print_error(bytes.error());
    return kExitTrouble;
  }
  print_line("the writer disconnected; {} bytes collected", *bytes);
  return kExitFine;
}

Json verdict_json(const PowerVerdict& verdict, const torture::AckRecord& record) {
  Json logs = Json::array();
  std::uint64_t lost = 0;
  for (const PowerVerdict::LogVerdict& log : verdict.logs) {
    lost += log.lost;
    logs.push(Json::object({{"submitted", log.submitted},
                            {"promised", log.guaranteed},
                            {"recovered", log.recovered.batches},
                            {"lost", log.lost},
                            {"log_start", log.recovered.log_start},
                            {"log_end", log.recovered.log_end}}));
  }
  return Json::object({{"mode", "power"},
                       {"seed", record.seed},
                       {"crash_states", 1},
                       {"recoveries", 1},
                       {"events", record.events.size()},
                       {"ignored_bytes", record.ignored_bytes},
                       {"acked_checked", verdict.acknowledged_checked},
                       {"lost", lost},
                       {"violations", verdict.violations.size()},
                       {"logs", logs},
                       {"guarantees", guarantees_json(verdict.checks)}});
}

void print_verdict(const PowerVerdict& verdict, const torture::AckRecord& record) {
  print_guarantees(verdict.checks);
  print_line("recorded:     {} events of seed {}", record.events.size(), record.seed);
  if (record.ignored_bytes > 0) {
    print_line("ignored:      the last {} bytes of the --ack file (an incomplete event)",
               record.ignored_bytes);
  }
  for (std::size_t n = 0; n < verdict.logs.size(); ++n) {
    const PowerVerdict::LogVerdict& log = verdict.logs[n];
    print_line(
        "t-{}:          {} batches sent, {} guaranteed durable, {} recovered, {} durable batches "
        "lost",
        n, log.submitted, log.guaranteed, log.recovered.batches, log.lost);
  }
  print_line("acknowledged: {} checked, same offset, same bytes", verdict.acknowledged_checked);
  print_line("violations:   {}", verdict.violations.size());
}

int run_verify(const TorturePowerArguments& options) {
  const Result<std::string> bytes = read_text_file(options.ack);
  if (!bytes.ok()) {
    print_error(bytes.error());
    return kExitTrouble;
  }
  const Result<torture::AckRecord> record = torture::parse_ack_record(*bytes);
  if (!record.ok()) {
    print_error(Error(record.error()).at(options.ack));
    return kExitTrouble;
  }
  if (const Status cleared = clear_history(options.history); !cleared.ok())
    return fail(cleared.error());
  const Result<PowerVerdict> verdict = verify_after_power(options.verify, *record);
  if (!verdict.ok()) {
    print_error(verdict.error());
    return kExitTrouble;
  }
  for (const torture::Violation& violation : verdict->violations)
    print_failure("power", {record->seed, 0, "recorded in " + options.ack, violation});
  if (options.json) {
    print_line("{}", to_text(verdict_json(*verdict, *record)));
  } else {
    print_verdict(*verdict, *record);
  }
  const Status exported = export_history(options.history, [&](std::ostream& out) {
    torture::HistoryWriter history(out, "power", record->seed);
    for (const torture::Event& event : record->events)
      history.event(event);
    for (const torture::Violation& violation : verdict->violations)
      history.violation(violation, "power loss");
  });
  if (!exported.ok()) return fail(exported.error());
  return verdict->violations.empty() ? kExitFine : kExitDamaged;
}

int run(const TorturePowerArguments& options) {
  const int parts = (options.write.empty() ? 0 : 1) + (options.verify.empty() ? 0 : 1) +
                    (options.collect ? 1 : 0);
  if (parts != 1) {
    print_error("one of --write, --verify and --collect is required");
    return kExitTrouble;
  }
  if (options.ack.empty()) {
    print_error("--ack is required: the file or HOST:PORT that records acknowledgements");
    return kExitTrouble;
  }
  if (!options.history.empty() && options.verify.empty()) {
    print_error("--history requires --verify");
    return kExitTrouble;
  }
  if (std::error_code missing; std::filesystem::equivalent(options.history, options.ack, missing)) {
    print_error("--history would overwrite the --ack file");
    return kExitTrouble;
  }
  for (const std::string& directory : {options.write, options.verify}) {
    if (const Status links = check_links_into(directory); !links.ok()) return fail(links.error());
  }
  if (options.collect) return run_collect(options);
  return options.write.empty() ? run_verify(options) : run_write(options);
}

}  // namespace

void add_torture_power(Command& torture) {
  const auto options = std::make_shared<TorturePowerArguments>();
  torture
      .add("power",
           "Test a real power loss.\n"
           "--write appends until power fails, and records requests and acknowledgements on "
           "another\n"
           "disk or machine (run --collect or `nc -l` there). After the reboot, --verify recovers\n"
           "the directory and reports lost data. Each run needs a new directory and --ack file.\n"
           "Exits with 1 on a violation.",
           "oncelog torture power --write /mnt/data/t --ack otherhost:7777")
      .text("--write", options->write, "the directory to write to, missing or empty")
      .text("--verify", options->verify, "the directory after the reboot")
      .number("--collect", options->collect, "TCP port: append what a writer sends to --ack", 0,
              65535)
      .text("--ack", options->ack,
            "acknowledgement log: a file on another disk, synced before each append, or HOST:PORT")
      .number("--seconds", options->seconds,
              "close cleanly after this many seconds (default: never)", 1)
      .text("--seeds", options->seeds,
            "as in other modes; a run uses the first seed (default: random)")
      .number("--seed", options->seed, "seed of the workload", 0)
      .text("--history", options->history, kHistoryHelp)
      .flag("--allow-same-disk", options->allow_same_disk,
            "accept an --ack file on the disk under test, to rehearse with kill -9")
      .flag("--json", options->json, "print the verdict as a JSON object")
      .action([options] { return run(*options); });
}

}  // namespace oncelog::tools
