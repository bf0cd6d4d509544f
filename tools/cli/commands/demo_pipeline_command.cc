// `oncelog demo pipeline`: read, process, write, exactly once, however often the process is killed.

#include <chrono>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <optional>
#include <random>
#include <string>

#include "tools/cli/demo/pipeline.h"
#include "tools/common/commands.h"
#include "tools/common/io_files.h"
#include "tools/common/json.h"
#include "tools/common/links.h"
#include "tools/common/process/child.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct PipelineArguments {
  std::string directory;
  std::int64_t kills = 20;
  std::optional<std::int64_t> seed;
  std::string commit;
  bool at_least_once = false;
  bool json = false;
};

struct PipelineReport {
  std::int64_t transactions = 0;
  std::int64_t fenced = 0;
  demo::PipelineCheck check;
};

class PipelineRun {
 public:
  PipelineRun(const PipelineArguments& options, std::string directory, std::uint64_t seed)
      : options_(options), directory_(std::move(directory)), random_(seed) {}

  Result<PipelineReport> run() {
    for (std::int64_t i = 0; i < options_.kills; ++i)
      ONCELOG_TRY(run_and_kill(i));
    ONCELOG_TRY(finish());
    ONCELOG_TRY_ASSIGN(Backend backend, demo::open_backend(directory_, commit()));
    ONCELOG_TRY_ASSIGN(report_.check, demo::check_pipeline(backend));
    ONCELOG_TRY(demo::close_backend(backend));
    return report_;
  }

 private:
  CommitStrategy commit() const {
    return options_.commit == "journal" ? CommitStrategy::kSharedJournal : CommitStrategy::kPerLog;
  }

  demo::WorkerOptions next_worker() {
    demo::WorkerOptions worker;
    worker.directory = directory_;
    worker.guarantee =
        options_.at_least_once ? demo::Guarantee::kAtLeastOnce : demo::Guarantee::kExactlyOnce;
    worker.commit = commit();
    worker.seed = random_();
    return worker;
  }

  std::chrono::milliseconds random_delay(std::uint32_t ms) {
    return std::chrono::milliseconds(random_() % ms);
  }

  static Result<Child> start(const demo::WorkerOptions& worker) {
    return Child::start([&worker](const Channel& parent) {
      return demo::run_worker(worker, [&parent](char event) { parent.send(event); });
    });
  }

  /// Every fourth worker is killed during startup, the others after their first transaction.
  Status run_and_kill(std::int64_t number) {
    demo::WorkerOptions worker = next_worker();
    worker.two_instances = !options_.at_least_once && number % 2 == 1;
    ONCELOG_TRY_ASSIGN(Child child, start(worker));
    constexpr std::chrono::seconds kStartTimeout{60};
    const bool early = number % 4 == 3;
    bool started = early;
    auto deadline = Channel::Clock::now() + (early ? random_delay(30) : kStartTimeout);
    while (true) {
      char event = 0;
      const Received received = child.channel().receive(event, deadline);
      if (received == Received::kClosed) {
        return make_error(ErrorCode::kIo, "the pipeline process exited unexpectedly");
      }
      if (received == Received::kTimeout) {
        if (started) return {};  // destroying `child` kills it
        return make_error(ErrorCode::kIo, "the pipeline made no progress for a minute");
      }
      count(event);
      if (started) continue;
      started = true;
      deadline = Channel::Clock::now() + random_delay(60);
    }
  }

  void count(char event) { ++(event == 'f' ? report_.fenced : report_.transactions); }

  Status finish() {
    demo::WorkerOptions worker = next_worker();
    worker.finish = true;
    ONCELOG_TRY_ASSIGN(Child child, start(worker));
    char event = 0;
    while (child.channel().receive(event, Channel::Clock::now() + std::chrono::minutes(5)) ==
           Received::kMessage)
      count(event);
    if (child.wait().ok()) return {};
    return make_error(ErrorCode::kIo, "the last pipeline did not reach the end of its input");
  }

  const PipelineArguments& options_;
  const std::string directory_;
  std::mt19937_64 random_;
  PipelineReport report_;
};

Json demo_json(const PipelineReport& report, const PipelineArguments& options, bool ok) {
  const demo::PipelineCheck& check = report.check;
  return Json::object({{"ok", ok},
                       {"kills", options.kills},
                       {"transactions", report.transactions},
                       {"fenced", report.fenced},
                       {"inputs", check.inputs},
                       {"countedAgain", check.repeated},
                       {"neverCounted", check.missing},
                       {"broken", Json::array_of(check.violations)}});
}

void print_report(const PipelineReport& report, const PipelineArguments& options) {
  const demo::PipelineCheck& check = report.check;
  print_line("killed {} times; {} {}, {} pipelines fenced by another", options.kills,
             report.transactions, options.at_least_once ? "rounds" : "transactions", report.fenced);
  print_line("{} input records: {} duplicated, {} lost", check.inputs, check.repeated,
             check.missing);
}

int run_in(const std::string& directory, const PipelineArguments& options) {
  const std::uint64_t seed =
      options.seed ? static_cast<std::uint64_t>(*options.seed) : std::random_device{}();
  if (!options.json) print_line("seed {}", seed);
  std::fflush(stdout);  // otherwise each child prints it too
  const auto report = PipelineRun(options, directory, seed).run();
  if (!report.ok()) {
    print_error(report.error());
    return kExitDamaged;
  }
  const demo::PipelineCheck& check = report->check;
  const bool once = check.repeated == 0 && check.violations.empty();
  const bool ok = check.missing == 0 && (once || options.at_least_once);
  if (options.json) {
    print_line("{}", to_text(demo_json(*report, options, ok)));
  } else {
    print_report(*report, options);
  }
  if (!options.at_least_once) {
    for (const std::string& what : check.violations)
      print_error(what);
  }
  if (ok && !options.json)
    print_line("{}",
               options.at_least_once
                   ? "nothing was lost; transactions would have prevented the duplicates"
                   : "each record was counted exactly once; counts, results and offsets agree");
  return ok ? kExitFine : kExitDamaged;
}

int run(const PipelineArguments& options) {
  if (!options.directory.empty()) {
    if (const Status allowed = check_links_into(options.directory); !allowed.ok())
      return fail(allowed.error());
    std::error_code error;
    if (std::filesystem::create_directories(options.directory, error)) {
      std::filesystem::permissions(options.directory, std::filesystem::perms::others_all,
                                   std::filesystem::perm_options::remove, error);
    }
    if (!error && std::filesystem::is_empty(options.directory, error) && !error)
      return run_in(options.directory, options);
    print_error(options.directory + ": the directory for the demo must exist and be empty");
    return kExitTrouble;
  }
  const auto temporary = TemporaryDirectory::make("oncelog-pipeline");
  return temporary.ok() ? run_in(temporary->path(), options) : fail(temporary.error());
}

}  // namespace

void add_demo_pipeline(Command& demo) {
  const auto options = std::make_shared<PipelineArguments>();
  demo.add("pipeline",
           "Check an exactly-once pipeline under repeated kills.\n"
           "Consumes, counts and produces in transactions while the process is repeatedly\n"
           "killed and instances fence each other. Then checks that every input record was\n"
           "counted exactly once.",
           "oncelog demo pipeline --kills 200")
      .number("--kills", options->kills, "number of times to kill the process", 0, 1'000'000)
      .flag("--at-least-once", options->at_least_once,
            "run without transactions, to show the resulting duplicates")
      .text("--dir", options->directory,
            "empty directory to write to and keep (default: a temporary one)")
      .choice("--commit", options->commit, {"journal", "per-log"},
              "sync one shared journal, or each partition's segment")
      .number("--seed", options->seed, "random seed for the input and the kill times", 0)
      .flag("--json", options->json, "print a JSON object")
      .action([options] { return run(*options); });
}

}  // namespace oncelog::tools
