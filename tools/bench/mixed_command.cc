// `oncelog bench mixed`: append and fetch latency while the store does its usual maintenance.
#include <algorithm>
#include <memory>
#include <string>

#include "tools/bench/commands.h"
#include "tools/bench/measure/commit_option.h"
#include "tools/bench/report/device_usage.h"
#include "tools/bench/report/load_arguments.h"
#include "tools/bench/stalls/observer.h"
#include "tools/bench/workloads/crashed_logs.h"
#include "tools/bench/workloads/mixed_load.h"
#include "tools/common/open_file_limit.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct MixedArguments {
  std::int64_t mb_per_second = 5;
  std::int64_t partitions = 1'000;
  std::string commit;
  bench::LoadArguments load;
};

/// The highest latency in each of up to ten parts of the run.
std::string worst_over_time(const bench::Timeline& timeline) {
  const auto& intervals = timeline.intervals();
  const std::size_t parts = std::min<std::size_t>(intervals.size(), 10);
  std::vector<double> worst_us(parts, bench::kOmitted);
  for (std::size_t i = 0; i < intervals.size(); ++i) {
    if (intervals[i].count() == 0) continue;
    double& worst = worst_us[i * parts / intervals.size()];
    worst = std::max(worst, static_cast<double>(intervals[i].max()) / 1000);
  }
  std::string out;
  for (const double worst : worst_us)
    out += (out.empty() ? "" : ", ") + bench::duration_text(worst);
  return out;
}

bench::LoadOutput mixed_output(const MixedArguments& arguments, const bench::MixedResult& result,
                               const bench::DeviceUsage& usage) {
  bench::Report report;
  report.title = "oncelog bench mixed";
  report.options = {
      {"load", bench::load_text({arguments.load.times.rate}, "appends")},
      {"logs", text("{}, taking {} MB/s", arguments.partitions, arguments.mb_per_second)},
      {"commit", arguments.commit},
      {"time", times_text(arguments.load.times)}};
  report.environment = bench::Environment::of_directory(arguments.load.directory);
  report.compares_series = false;
  for (const auto& [name, part] : {std::pair("appends", &result.appends),
                                   std::pair("tailing fetches", &result.tailing_fetches),
                                   std::pair("cold fetches", &result.cold_fetches)}) {
    report.series.push_back(bench::summarize(name, *part));
    report.options.emplace_back(text("{}, max over time", name), worst_over_time(part->timeline));
  }
  report.options.emplace_back(bench::kDeviceUsageFact, device_usage_text(usage));
  report.steps = bench::steps_of(usage.metrics);
  const Json summary =
      Json::object({{"command", "mixed"},
                    {"rate", arguments.load.times.rate},
                    {"partitions", arguments.partitions},
                    {"commit", arguments.commit},
                    {"run_ms", arguments.load.times.run_ms},
                    {"appends_per_second", result.appends.per_second()},
                    {"latency_us", latency_json(result.appends.latency)},
                    {"tailing_fetch_us", latency_json(result.tailing_fetches.latency)},
                    {"cold_fetch_us", latency_json(result.cold_fetches.latency)},
                    {"device", device_usage_json(usage)}});
  return {report, summary, result.appends.latency};
}

Result<bench::LoadOutput> measure_mixed(const MixedArguments& arguments) {
  raise_open_file_limit();
  const Progress progress("mixed load");
  const std::string& parent = arguments.load.directory;
  ONCELOG_TRY_ASSIGN(const TemporaryDirectory directory,
                     TemporaryDirectory::make_in(parent, "oncelog-bench"));
  ONCELOG_TRY_ASSIGN(const bench::StoreLogs target,
                     bench::create_mixed_logs(directory.path(), arguments.partitions,
                                              bench::strategy_named(arguments.commit)));
  bench::MixedLoads loads(arguments.load.times);
  bench::StallObserver observer({&loads.appends, &loads.tailing_polls, &loads.cold_fetches}, parent,
                                target.store.get());
  auto before = usage_after_warm_up(loads.appends, *target.store, parent);
  ONCELOG_TRY_ASSIGN(bench::MixedResult result, bench::run_mixed_load(target, loads));
  const bench::DeviceUsage at_begin = before.get();
  const bench::DeviceUsage usage = bench::DeviceUsage::read(*target.store, parent).since(at_begin);
  observer.explain(result.appends, 0);
  observer.explain(result.tailing_fetches, 1);
  observer.explain(result.cold_fetches, 2);
  ONCELOG_TRY(target.store->close());
  return mixed_output(arguments, result, usage);
}

}  // namespace

void add_bench_mixed(Command& bench) {
  const auto arguments = std::make_shared<MixedArguments>();
  arguments->load.times = {.warm_up_ms = 20'000, .run_ms = 40'000};
  Command command = bench.add(
      "mixed",
      "Measure append and fetch latency over time, under a broker's ordinary traffic.\n"
      "Records of uneven size go to logs of uneven popularity, which roll, expire and are\n"
      "compacted. One consumer follows all appends, and another reads uncached segments.",
      "oncelog bench mixed --mb-per-second 25 --html mixed.html");
  command.number("--mb-per-second", arguments->mb_per_second, "rate of the appends", 1, 10'000)
      .number("--partitions", arguments->partitions, "number of logs", 1, 100'000);
  bench::add_commit_option(command, arguments->commit);
  add_load_options(command, arguments->load,
                   "directory for temporary files, on the disk to measure");
  command.action([arguments] {
    arguments->load.times.rate = arguments->mb_per_second * 1'000'000 / bench::kMixedRecordBytes;
    const Result<bench::LoadOutput> output = measure_mixed(*arguments);
    return output.ok() ? give_report(*output, arguments->load) : fail(output.error());
  });
}

}  // namespace oncelog::tools
