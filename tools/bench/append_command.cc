// `oncelog bench append`: appends at a given rate, or as fast as they are acknowledged.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tools/bench/commands.h"
#include "tools/bench/measure/commit_option.h"
#include "tools/bench/measure/load.h"
#include "tools/bench/report/device_usage.h"
#include "tools/bench/report/load_arguments.h"
#include "tools/bench/report/report.h"
#include "tools/bench/report/sweep.h"
#include "tools/bench/stalls/observer.h"
#include "tools/bench/workloads/append_load.h"
#include "tools/bench/workloads/bare_device.h"
#include "tools/common/cli.h"
#include "tools/common/partition/partition_writer.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

using bench::AppendWork;
using bench::Concurrency;
using bench::LoadResult;

constexpr std::int64_t kInFlightMax = 65536;
constexpr std::int64_t kBytesInFlightMax = 32 << 20;  // half of a log's queue limit

struct AppendArguments {
  AppendWork work;
  std::string codec;
  std::string durability;
  std::optional<std::int64_t> callers;
  std::optional<std::int64_t> in_flight;
  std::string commit;
  bool with_device = false;
  bench::LoadArguments load;
};

Result<Concurrency> concurrency_of(const AppendArguments& arguments) {
  if (arguments.callers && arguments.in_flight) {
    return make_error(ErrorCode::kInvalidArgument,
                      "--callers and --in-flight are mutually exclusive");
  }
  constexpr std::int64_t kQueueOverheadBytes = 512;  // of each append
  const std::int64_t fitting =
      kBytesInFlightMax / std::max<std::int64_t>(arguments.work.batch_bytes(), kQueueOverheadBytes);
  if (arguments.in_flight) {
    if (*arguments.in_flight <= std::max<std::int64_t>(fitting, 1))
      return Concurrency{0, *arguments.in_flight};
    return make_error(ErrorCode::kInvalidArgument,
                      text("--in-flight: at most {} batches of this size", fitting));
  }
  if (arguments.callers) return Concurrency{*arguments.callers, 0};
  if (arguments.load.times.rate == 0 && arguments.load.sweep.empty()) return Concurrency{1, 0};
  return Concurrency{0, std::clamp<std::int64_t>(fitting, 1, 1024)};
}

/// Of the rounds of one rate.
struct AppendRounds {
  bench::DeviceUsage usage;  ///< of the measured time
  std::string io;
};

Result<LoadResult> measure_appends(const AppendArguments& arguments, const Concurrency& concurrency,
                                   const bench::LoadTimes& times, AppendRounds& rounds) {
  ONCELOG_TRY_ASSIGN(bench::ScratchStore scratch,
                     bench::ScratchStore::open(arguments.load.directory, arguments.work));
  bench::AppendLoad appends(scratch.opened(), arguments.work, concurrency);
  bench::Load load(bench::real_clock(), times);
  const std::string& directory = arguments.load.directory;
  auto before = usage_after_warm_up(load, scratch.store(), directory);
  bench::StallObserver observer({&load}, directory, &scratch.store());
  LoadResult result = appends.run(load);
  const bench::DeviceUsage at_begin = before.get();
  rounds.usage.add(bench::DeviceUsage::read(scratch.store(), directory).since(at_begin));
  observer.explain(result);
  rounds.io = scratch.store().io_description();
  ONCELOG_TRY(result.status);
  ONCELOG_TRY(scratch.close());
  return result;
}

Result<LoadResult> measure_bare_device(const AppendArguments& arguments,
                                       const bench::LoadTimes& times) {
  const std::string& directory = arguments.load.directory;
  ONCELOG_TRY_ASSIGN(bench::BareDevice device,
                     bench::BareDevice::prepare(directory, arguments.work.batch_bytes()));
  bench::Load load(bench::real_clock(), times);
  bench::StallObserver observer({&load}, directory, nullptr);
  LoadResult result = device.run(load);
  observer.explain(result);
  ONCELOG_TRY(result.status);
  return result;
}

bench::Report report_of(const AppendArguments& arguments, const Concurrency& concurrency,
                        const AppendRounds& run) {
  const AppendWork& work = arguments.work;
  bench::Report report;
  report.title = "oncelog bench append";
  report.options = {{"callers", concurrency.callers > 0
                                    ? text("{}, blocking", concurrency.callers)
                                    : text("up to {} appends in flight", concurrency.in_flight)},
                    {"batches", text("{} x {} bytes{}{}", work.records, work.record_bytes,
                                     work.codec == Codec::kNone ? "" : ", " + arguments.codec,
                                     work.transactional ? ", in transactions" : "")},
                    {"logs", text("{}, {}", work.partitions, arguments.durability)},
                    {"commit", arguments.commit},
                    {"shards", text("{}", work.shards)},
                    {"I/O", run.io}};
  report.environment = bench::Environment::of_directory(arguments.load.directory);
  report.steps = bench::steps_of(run.usage.metrics);
  return report;
}

Json json_of(const AppendArguments& arguments, const Concurrency& concurrency,
             const AppendRounds& run, const LoadResult& result) {
  const AppendWork& work = arguments.work;
  const double per_second = result.per_second();
  return Json::object(
      {{"command", "append"},
       {"rate", result.rate},
       {"callers", concurrency.callers},
       {"in_flight", concurrency.in_flight},
       {"partitions", work.partitions},
       {"shards", work.shards},
       {"record_bytes", work.record_bytes},
       {"records", work.records},
       {"codec", arguments.codec},
       {"durability", arguments.durability},
       {"commit", arguments.commit},
       {"transactional", work.transactional},
       {"run_ms", arguments.load.times.run_ms},
       {"appends_per_second", per_second},
       {"records_per_second", per_second * static_cast<double>(work.records)},
       {"mb_per_second", per_second * static_cast<double>(work.batch_bytes()) / 1e6},
       {"unbegun", result.unbegun},
       {"latency_us", latency_json(result.latency)},
       {"steps", steps_json(bench::steps_of(run.usage.metrics))},
       {"device", device_usage_json(run.usage)}});
}

int run_append(AppendArguments& arguments) {
  arguments.work.commit = bench::strategy_named(arguments.commit);
  arguments.work.codec = codec_of(arguments.codec);
  arguments.work.durability =
      arguments.durability == "durable" ? Durability::kDurable : Durability::kWritten;
  const Result<Concurrency> concurrency = concurrency_of(arguments);
  if (!concurrency.ok()) return fail(concurrency.error());
  std::vector<std::string> targets{"appends"};
  if (arguments.with_device) {
    if (arguments.load.times.rate == 0 && arguments.load.sweep.empty())
      return fail(make_error(ErrorCode::kInvalidArgument, "--with-device needs --rate or --sweep"));
    targets.emplace_back(bench::kBareDeviceName);
  }
  AppendRounds rounds;
  const auto run = [&](std::size_t target, const bench::LoadTimes& times) {
    return target == 0 ? measure_appends(arguments, *concurrency, times, rounds)
                       : measure_bare_device(arguments, times);
  };
  const auto describe = [&](const LoadResult& total) {
    const AppendRounds finished = std::exchange(rounds, {});
    return bench::RateOutput{report_of(arguments, *concurrency, finished),
                             json_of(arguments, *concurrency, finished, total),
                             {{bench::kDeviceUsageFact, device_usage_text(finished.usage)}}};
  };
  return report_sweep(run_sweep({"appends", targets, run, describe}, arguments.load),
                      arguments.load);
}

}  // namespace

void add_bench_append(Command& bench) {
  const auto arguments = std::make_shared<AppendArguments>();
  AppendWork& work = arguments->work;
  Command command = bench.add(
      "append",
      "Measure append throughput and latency.\n"
      "Without --rate, each caller appends again as soon as it is acknowledged. With\n"
      "--rate, latency counts from the scheduled time, which avoids coordinated omission.",
      "oncelog bench append --rate 20000 --partitions 16 --html append.html");
  command
      .number("--rate", arguments->load.times.rate, "appends per second; 0 for a closed loop", 0,
              10'000'000)
      .number("--callers", arguments->callers, "threads making blocking appends (default 1)", 1,
              4096)
      .number("--in-flight", arguments->in_flight,
              "concurrent asynchronous appends, submitted by one thread", 1, kInFlightMax)
      .number("--partitions", work.partitions, "partitions, used round-robin", 1, 100'000)
      .number("--shards", work.shards, "shards that the partitions are spread over", 1, 64)
      .number("--record-bytes", work.record_bytes, "size of each record value", 1, 1 << 20)
      .number("--records", work.records, "records per batch", 1, 100'000)
      .choice("--codec", arguments->codec, {"none", "gzip", "snappy", "lz4", "zstd"},
              "compression by the caller, outside the measured time")
      .choice("--durability", arguments->durability, {"durable", "written"},
              "acknowledge after fsync (durable) or after the write to the page cache (written)")
      .flag("--transactional", work.transactional,
            "use transactional producers, which commit every 100 batches")
      .flag("--with-device", arguments->with_device,
            "also measure bare durable writes at the same rate, in interleaved rounds");
  bench::add_commit_option(command, arguments->commit);
  add_sweep_options(command, arguments->load);
  add_load_options(command, arguments->load,
                   "directory for temporary files, on the disk to measure");
  command.action([arguments] { return run_append(*arguments); });
}

}  // namespace oncelog::tools
