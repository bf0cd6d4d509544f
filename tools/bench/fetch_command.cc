// `oncelog bench fetch`: reads a log sequentially or at random, from one or several threads.
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/store.h"

#include "tools/bench/commands.h"
#include "tools/bench/measure/commit_option.h"
#include "tools/bench/measure/load.h"
#include "tools/bench/report/load_arguments.h"
#include "tools/bench/report/report.h"
#include "tools/bench/report/sweep.h"
#include "tools/bench/stalls/observer.h"
#include "tools/bench/workloads/fetch_caller.h"
#include "tools/bench/workloads/fill_log.h"
#include "tools/common/cli.h"
#include "tools/common/io_files.h"
#include "tools/common/partition/partition_writer.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct FetchArguments {
  std::string log;  // empty: a temporary one
  std::int64_t log_mib = 1024;
  bench::FillShape shape;
  std::string order;
  std::string isolation;
  std::int64_t page_bytes = 1 << 20;
  std::int64_t threads = 1;
  bool verify_crc = false;
  bool no_verify_crc = false;
  bool cold = false;
  bool file_ranges = false;
  bool as_broker = false;
  std::string commit;
  bench::LoadArguments load;

  bool checks_crc() const { return file_ranges ? verify_crc : !no_verify_crc; }
};

/// The log to read, and its directory if that is temporary.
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
  options.message_bytes_max = options.segment_bytes;
  ONCELOG_TRY_ASSIGN(opened.log,
                     opened.store->open_log({.topic = "fetch", .partition = 0}, options));
  bench::FillShape shape = arguments.shape;
  shape.bytes = arguments.log_mib << 20;
  const Progress progress("writing the log");
  ONCELOG_TRY(fill_log(*opened.log, shape));
  ONCELOG_TRY(opened.log->flush());
  return opened;
}

/// The sums over the rounds of one rate, with their warm-ups.
struct FetchCounts {
  std::int64_t fetches = 0;
  std::int64_t bytes = 0;
  std::int64_t disk_bytes = 0;

  double per_fetch(std::int64_t sum) const {
    return static_cast<double>(sum) / static_cast<double>(std::max<std::int64_t>(fetches, 1));
  }
};

struct FetchRun {
  const bench::LoadResult& result;
  double page_bytes = 0;  ///< mean
  double disk_bytes = 0;  ///< read from the device, mean per fetch

  double mb_per_second() const { return result.per_second() * page_bytes / 1e6; }
};

Result<bench::FetchPlan> plan_fetches(const FetchArguments& arguments, const Log& log) {
  const LogOffsets offsets = log.offsets();
  const bool committed = arguments.isolation == "committed";
  bench::FetchPlan plan;
  plan.begin = offsets.log_start;
  plan.end = committed ? offsets.last_stable : offsets.high_watermark;
  if (plan.end <= plan.begin) {
    return make_error(ErrorCode::kInvalidArgument,
                      "the log has no records visible at this isolation level")
        .at(log.directory());
  }
  plan.random = arguments.order == "random";
  plan.request.bytes_max = arguments.page_bytes;
  plan.request.isolation = committed ? Isolation::kReadCommitted : Isolation::kReadUncommitted;
  plan.request.verify_crc = arguments.checks_crc();
  plan.request.file_ranges_only = arguments.file_ranges;
  plan.renews_buffer = arguments.as_broker;
  if (!arguments.as_broker) plan.request.range_check = RangeCheck::kNever;
  if (arguments.file_ranges && arguments.verify_crc) plan.request.range_check = RangeCheck::kAlways;
  if (arguments.cold) {
    ONCELOG_TRY_ASSIGN(plan.evicted, bench::evict_partition(log.directory()));
  }
  return plan;
}

Result<bench::LoadResult> measure_fetches(const FetchArguments& arguments, const Log& log,
                                          const bench::LoadTimes& times, FetchCounts& counts) {
  ONCELOG_TRY_ASSIGN(bench::FetchPlan plan, plan_fetches(arguments, log));
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> sink(std::fopen("/dev/null", "r+e"),
                                                             &std::fclose);
  if (!sink) return make_error(ErrorCode::kIo, "cannot open for writing").at("/dev/null");
  plan.sink = ::fileno(sink.get());
  std::vector<std::unique_ptr<bench::FetchCaller>> readers;
  std::vector<bench::BlockingOperation> callers;
  for (std::int64_t i = 0; i < arguments.threads; ++i) {
    readers.push_back(std::make_unique<bench::FetchCaller>(log, plan, i, arguments.threads));
    bench::FetchCaller* const reader = readers.back().get();
    callers.push_back({[reader] { reader->prepare(); }, [reader] { return reader->run(); }});
  }
  const std::int64_t read_before = bench::device_bytes_read();
  bench::Load load(bench::real_clock(), times);
  // The store's only I/O is that of the fetches themselves.
  bench::StallObserver observer({&load}, log.directory(), nullptr);
  bench::LoadResult result = run_blocking(load, callers);
  observer.explain(result);
  ONCELOG_TRY(result.status);
  for (const std::unique_ptr<bench::FetchCaller>& reader : readers) {
    counts.bytes += reader->bytes();
    counts.fetches += reader->fetches();
  }
  counts.disk_bytes += bench::device_bytes_read() - read_before;
  return result;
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
                       arguments.checks_crc() ? ", CRCs checked" : "")},
      {"delivery", arguments.file_ranges ? "file ranges, with sendfile to /dev/null" : "copied"},
      {"page cache", text("{}; {:.0f} bytes per fetch came from the disk",
                          arguments.cold ? "evicted" : "kept", run.disk_bytes)},
      {"threads", text("{}", arguments.threads)}};
  if (arguments.as_broker)
    report.options.emplace_back("as a broker",
                                "offsets and bytes from the disk checked, a new buffer each time");
  if (arguments.log.empty()) report.options.emplace_back("commit", arguments.commit);
  report.environment = bench::Environment::of_directory(
      arguments.log.empty() ? arguments.load.directory : arguments.log);
  if (arguments.cold && run.disk_bytes < run.page_bytes / 2) {
    report.environment.warnings.push_back(text(
        "the cache may not be cold: a fetch returned {:.0f} bytes and read {:.0f} from the disk",
        run.page_bytes, run.disk_bytes));
  }
  return report;
}

Json json_of(const FetchArguments& arguments, const FetchRun& run) {
  return Json::object({{"command", "fetch"},
                       {"order", arguments.order},
                       {"isolation", arguments.isolation},
                       {"page_bytes_max", arguments.page_bytes},
                       {"page_bytes", run.page_bytes},
                       {"verify_crc", arguments.checks_crc()},
                       {"cold", arguments.cold},
                       {"file_ranges", arguments.file_ranges},
                       {"as_broker", arguments.as_broker},
                       {"disk_bytes_per_fetch", run.disk_bytes},
                       {"rate", run.result.rate},
                       {"unbegun", run.result.unbegun},
                       {"threads", arguments.threads},
                       {"commit", arguments.log.empty() ? Json(arguments.commit) : Json()},
                       {"run_ms", arguments.load.times.run_ms},
                       {"fetches_per_second", run.result.per_second()},
                       {"mb_per_second", run.mb_per_second()},
                       {"latency_us", latency_json(run.result.latency)}});
}

int run_fetch(FetchArguments& arguments) {
  if (arguments.verify_crc && arguments.no_verify_crc) {
    return fail(make_error(ErrorCode::kInvalidArgument,
                           "--verify-crc and --no-verify-crc are mutually exclusive"));
  }
  arguments.file_ranges = arguments.file_ranges || arguments.as_broker;
  if (const auto rates = rates_of(arguments.load); !rates.ok()) return fail(rates.error());
  const Result<LogToRead> opened = open_log_to_read(arguments);
  if (!opened.ok()) return fail(opened.error());
  FetchCounts counts;
  const auto measure = [&](std::size_t /*target*/, const bench::LoadTimes& times) {
    return measure_fetches(arguments, *opened->log, times, counts);
  };
  const auto describe = [&](const bench::LoadResult& total) {
    const FetchRun run{total, counts.per_fetch(counts.bytes), counts.per_fetch(counts.disk_bytes)};
    counts = {};
    return bench::RateOutput{report_of(arguments, run),
                             json_of(arguments, run),
                             {{"read", text("{:.1f} MB/s", run.mb_per_second())}}};
  };
  const int code = report_sweep(
      run_sweep({"fetches", {"fetches"}, measure, describe}, arguments.load), arguments.load);
  const Status closed = opened->store->close();
  return closed.ok() ? code : fail(closed.error());
}

}  // namespace

void add_bench_fetch(Command& bench) {
  const auto arguments = std::make_shared<FetchArguments>();
  Command command = bench.add(
      "fetch",
      "Measure fetch throughput and latency.\n"
      "Reads a generated log, or an existing log given with --log.\n"
      "An existing log is opened for writing, so recovery may modify it.\n"
      "--cold warns if under half of the fetched bytes came from the disk. --file-ranges\n"
      "sends to /dev/null, and checks the CRCs of the ranges that come from the disk.",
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
      .flag("--verify-crc", arguments->verify_crc,
            "verify batch CRCs (the default without --file-ranges)")
      .flag("--no-verify-crc", arguments->no_verify_crc, "skip CRC verification")
      .flag("--cold", arguments->cold,
            "evict the log from the page cache before each random fetch or sequential pass")
      .flag("--file-ranges", arguments->file_ranges, "fetch file ranges and pass them to sendfile")
      .flag("--as-broker", arguments->as_broker,
            "as --file-ranges, with the checks of `serve` and a new buffer for each fetch")
      .number("--rate", arguments->load.times.rate, "fetches per second; 0 for a closed loop", 0,
              10'000'000)
      .number("--threads", arguments->threads, "reader threads", 1, 4096);
  bench::add_commit_option(command, arguments->commit);
  add_sweep_options(command, arguments->load);
  add_load_options(command, arguments->load, "directory for the generated log");
  command.action([arguments] { return run_fetch(*arguments); });
}

}  // namespace oncelog::tools
