// `oncelog bench fetch`: reads a log in order or anywhere, from one or several threads.
#include <algorithm>
#include <filesystem>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/store.h"

#include "tools/bench/commands.h"
#include "tools/bench/measure/commit_option.h"
#include "tools/bench/measure/load.h"
#include "tools/bench/report/load_arguments.h"
#include "tools/bench/report/report.h"
#include "tools/bench/workloads/fetch_load.h"
#include "tools/common/cli.h"
#include "tools/common/io_files.h"
#include "tools/common/text.h"
#include "tools/partition/partition_writer.h"

namespace oncelog::tools {
namespace {

struct FetchArguments {
  std::string log;  // empty: one is made
  std::int64_t log_mib = 1024;
  bench::FillShape shape;
  std::string order;
  std::string isolation;
  std::int64_t page_bytes = 1 << 20;
  std::int64_t threads = 1;
  bool verify_crc = false;
  bool no_verify_crc = false;
  std::string commit;
  bench::LoadArguments load;
};

/// The log that is read. One of our own goes with its directory.
struct LogToRead {
  std::optional<TemporaryDirectory> scratch;
  std::shared_ptr<Store> store;
  std::shared_ptr<Log> log;
};

Result<LogToRead> open_log_to_read(const FetchArguments& arguments) {
  LogToRead opened;
  if (!arguments.log.empty()) {
    ONCELOG_TRY_ASSIGN(const PartitionPlace place, partition_place(arguments.log));
    if (!std::filesystem::is_directory(arguments.log)) {
      return make_error(ErrorCode::kNotFound, "no such directory").at(arguments.log);
    }
    ONCELOG_TRY_ASSIGN(opened.store, open_store(place.root));
    ONCELOG_TRY_ASSIGN(opened.log, opened.store->open_log(place.name, {}));
    return opened;
  }
  ONCELOG_TRY_ASSIGN(TemporaryDirectory scratch,
                     TemporaryDirectory::make_in(arguments.load.directory, "oncelog-bench"));
  ONCELOG_TRY_ASSIGN(opened.store,
                     Store::open({.data_dirs = {scratch.path()},
                                  .driver = Driver::kCaller,
                                  .background = false,
                                  .commit = bench::strategy_named(arguments.commit)}));
  opened.scratch.emplace(std::move(scratch));
  LogOptions options;
  options.durability = Durability::kWritten;
  ONCELOG_TRY_ASSIGN(opened.log,
                     opened.store->open_log({.topic = "fetch", .partition = 0}, options));
  bench::FillShape shape = arguments.shape;
  shape.bytes = arguments.log_mib << 20;
  ONCELOG_TRY(fill_log(*opened.log, shape));
  ONCELOG_TRY(opened.log->flush());
  return opened;
}

/// One thread that reads.
class FetchCaller {
 public:
  FetchCaller(const Log& log, const FetchArguments& arguments, std::uint64_t seed)
      : log_(log), random_(seed), anywhere_(arguments.order == "random") {
    request_.bytes_max = arguments.page_bytes;
    request_.verify_crc = !arguments.no_verify_crc;
    const bool committed = arguments.isolation == "committed";
    request_.isolation = committed ? Isolation::kReadCommitted : Isolation::kReadUncommitted;
    const LogOffsets offsets = log.offsets();
    begin_ = offsets.log_start;
    end_ = committed ? offsets.last_stable : offsets.high_watermark;
    request_.offset = drawn();  // in order, too: readers would otherwise follow one another
  }

  void prepare() {
    if (anywhere_ || request_.offset >= end_) request_.offset = anywhere_ ? drawn() : begin_;
  }
  Status run() {
    ONCELOG_TRY_ASSIGN(const FetchPage page, log_.fetch(request_, buffer_));
    request_.offset = page.next_offset;
    bytes_ += page.bytes;
    ++fetches_;
    return {};
  }
  std::int64_t bytes() const { return bytes_; }
  std::int64_t fetches() const { return fetches_; }

 private:
  Offset drawn() { return std::uniform_int_distribution<Offset>(begin_, end_ - 1)(random_); }

  const Log& log_;
  std::mt19937_64 random_;
  const bool anywhere_;
  Offset begin_ = 0;
  Offset end_ = 0;
  FetchRequest request_;
  FetchBuffer buffer_;
  std::int64_t bytes_ = 0;
  std::int64_t fetches_ = 0;
};

struct FetchRun {
  bench::LoadResult result;
  double page_bytes = 0;  ///< mean

  double mb_per_second() const { return result.per_second() * page_bytes / 1e6; }
};

Result<FetchRun> measure_fetches(const FetchArguments& arguments) {
  ONCELOG_TRY_ASSIGN(const LogToRead opened, open_log_to_read(arguments));
  const LogOffsets offsets = opened.log->offsets();
  const bool committed = arguments.isolation == "committed";
  if ((committed ? offsets.last_stable : offsets.high_watermark) <= offsets.log_start) {
    return make_error(ErrorCode::kInvalidArgument,
                      "the log has no records visible at this isolation level")
        .at(opened.log->directory());
  }
  std::vector<std::unique_ptr<FetchCaller>> readers;
  std::vector<bench::BlockingOperation> callers;
  for (std::int64_t i = 0; i < arguments.threads; ++i) {
    readers.push_back(
        std::make_unique<FetchCaller>(*opened.log, arguments, static_cast<std::uint64_t>(i)));
    FetchCaller* const reader = readers.back().get();
    callers.push_back({[reader] { reader->prepare(); }, [reader] { return reader->run(); }});
  }
  bench::Load load(bench::real_clock(), arguments.load.times);
  FetchRun run;
  run.result = run_blocking(load, callers);
  ONCELOG_TRY(run.result.status);
  std::int64_t bytes = 0;
  std::int64_t fetches = 0;
  for (const std::unique_ptr<FetchCaller>& reader : readers) {
    bytes += reader->bytes();
    fetches += reader->fetches();
  }
  run.page_bytes = static_cast<double>(bytes) / static_cast<double>(std::max(fetches, {1}));
  ONCELOG_TRY(opened.store->close());
  return run;
}

bench::Report report_of(const FetchArguments& arguments, const FetchRun& run) {
  const bench::FillShape& shape = arguments.shape;
  bench::Report report;
  report.title = "oncelog bench fetch";
  report.options = {
      {"log", arguments.log.empty() ? text("{} MiB, batches of {} x {} bytes", arguments.log_mib,
                                           shape.records, shape.value_bytes)
                                    : arguments.log},
      {"fetches", text("{}, read-{}, up to {} bytes, {} on average{}",
                       arguments.order == "random" ? "random" : "sequential", arguments.isolation,
                       arguments.page_bytes, static_cast<std::int64_t>(run.page_bytes),
                       arguments.no_verify_crc ? "" : ", CRCs checked")},
      {"threads", text("{}", arguments.threads)},
      {"read", text("{:.1f} MB/s", run.mb_per_second())},
      {"time", times_text(arguments.load.times)}};
  if (arguments.log.empty()) report.options.emplace_back("commit", arguments.commit);
  report.environment = bench::Environment::of_directory(
      arguments.log.empty() ? arguments.load.directory : arguments.log);
  report.series = {bench::summarize("fetches", run.result)};
  return report;
}

Json json_of(const FetchArguments& arguments, const FetchRun& run) {
  return Json::object({{"command", "fetch"},
                       {"order", arguments.order},
                       {"isolation", arguments.isolation},
                       {"page_bytes_max", arguments.page_bytes},
                       {"page_bytes", run.page_bytes},
                       {"verify_crc", !arguments.no_verify_crc},
                       {"threads", arguments.threads},
                       {"commit", arguments.log.empty() ? Json(arguments.commit) : Json()},
                       {"run_ms", arguments.load.times.run_ms},
                       {"fetches_per_second", run.result.per_second()},
                       {"mb_per_second", run.mb_per_second()},
                       {"latency_us", latency_json(run.result.latency)}});
}

int run_fetch(const FetchArguments& arguments) {
  if (arguments.verify_crc && arguments.no_verify_crc) {
    return fail(make_error(ErrorCode::kInvalidArgument,
                           "--verify-crc and --no-verify-crc are mutually exclusive"));
  }
  const Result<FetchRun> run = measure_fetches(arguments);
  if (!run.ok()) return fail(run.error());
  return give_report({report_of(arguments, *run), json_of(arguments, *run), run->result.latency},
                     arguments.load);
}

}  // namespace

void add_bench_fetch(Command& bench) {
  const auto arguments = std::make_shared<FetchArguments>();
  Command command =
      bench.add("fetch",
                "Measure fetch throughput and latency.\n"
                "Reads a generated log from the page cache, or an existing log given with --log.\n"
                "An existing log is opened for writing, so recovery may modify it.",
                "oncelog bench fetch --order random --page-bytes 4096 --threads 2");
  command.text("--log", arguments->log, "partition directory to read (default: generate a log)")
      .number("--log-mib", arguments->log_mib, "size of the generated log", 1, 1 << 20)
      .number("--records", arguments->shape.records, "records per generated batch", 1, 100'000)
      .number("--record-bytes", arguments->shape.value_bytes, "size of each record value", 0,
              1 << 20)
      .choice("--order", arguments->order, {"sequential", "random"},
              "read sequentially from a random start, or at random offsets")
      .choice("--isolation", arguments->isolation, {"committed", "uncommitted"}, "isolation level")
      .number("--page-bytes", arguments->page_bytes, "maximum bytes per fetch", 1, 1 << 30)
      .flag("--verify-crc", arguments->verify_crc, "verify batch CRCs (the default)")
      .flag("--no-verify-crc", arguments->no_verify_crc, "skip CRC verification")
      .number("--threads", arguments->threads, "reader threads", 1, 4096);
  bench::add_commit_option(command, arguments->commit);
  add_load_options(command, arguments->load, "directory for the generated log");
  command.action([arguments] { return run_fetch(*arguments); });
}

}  // namespace oncelog::tools
