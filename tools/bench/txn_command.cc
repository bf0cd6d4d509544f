// `oncelog bench txn`: transactions over several logs, from their first batch to their last marker.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tools/bench/commands.h"
#include "tools/bench/measure/commit_option.h"
#include "tools/bench/measure/load.h"
#include "tools/bench/measure/pending_calls.h"
#include "tools/bench/report/device_usage.h"
#include "tools/bench/report/load_arguments.h"
#include "tools/bench/report/report.h"
#include "tools/bench/report/sweep.h"
#include "tools/bench/stalls/observer.h"
#include "tools/bench/workloads/append_work.h"
#include "tools/common/cli.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct TxnArguments {
  bench::AppendWork work;
  std::int64_t batches = 10;
  std::int64_t callers = 1;
  std::string commit;
  bench::LoadArguments load;
};

/// The callback of one of the appends that `calls` waits for.
AppendCallback expect(bench::PendingCalls& calls) {
  return [done = calls.expect()](const Result<AppendResult>& result) { done(result.status()); };
}

/// A producer that runs one transaction after the other.
class TxnCaller {
 public:
  TxnCaller(const TxnArguments& arguments, const bench::ScratchStore& scratch, std::size_t caller)
      : logs_(scratch.logs()),
        source_(arguments.work, caller),
        producer_(bench::producer_of(caller)),
        batches_(static_cast<std::size_t>(arguments.batches)) {}

  void prepare() {
    ready_.clear();
    for (std::size_t i = 0; i < batches_; ++i)
      ready_.push_back(source_.next());
  }

  /// Appends the markers only after all batches are acknowledged, as a coordinator does.
  Status run() {
    std::vector<bool> touched(logs_.size());
    bench::PendingCalls data;
    for (bench::ReadyBatch& batch : ready_) {
      touched[batch.log] = true;
      logs_[batch.log]->append(std::move(batch.bytes), batch.options, expect(data));
    }
    ONCELOG_TRY(data.wait());
    bench::PendingCalls markers;
    for (std::size_t log = 0; log < logs_.size(); ++log) {
      if (!touched[log]) continue;
      logs_[log]->append(bench::commit_marker(producer_), {.origin = AppendOrigin::kCoordinator},
                         expect(markers));
    }
    return markers.wait();
  }

 private:
  const std::vector<std::shared_ptr<Log>>& logs_;
  bench::BatchSource source_;
  const ProducerIdentity producer_;
  const std::size_t batches_;
  std::vector<bench::ReadyBatch> ready_;
};

Json txn_json(const TxnArguments& arguments, const bench::LoadResult& result,
              const bench::DeviceUsage& usage) {
  return Json::object({{"command", "txn"},
                       {"rate", result.rate},
                       {"callers", arguments.callers},
                       {"batches", arguments.batches},
                       {"partitions", arguments.work.partitions},
                       {"record_bytes", arguments.work.record_bytes},
                       {"records", arguments.work.records},
                       {"commit", arguments.commit},
                       {"run_ms", arguments.load.times.run_ms},
                       {"commits_per_second", result.per_second()},
                       {"unbegun", result.unbegun},
                       {"latency_us", latency_json(result.latency)},
                       {"device", device_usage_json(usage)}});
}

/// Of the rounds of one rate.
struct TxnRounds {
  bench::DeviceUsage usage;  ///< of the measured time
  std::string io;
};

Result<bench::LoadResult> measure_txns(const TxnArguments& arguments, const bench::LoadTimes& times,
                                       TxnRounds& rounds) {
  ONCELOG_TRY_ASSIGN(bench::ScratchStore scratch,
                     bench::ScratchStore::open(arguments.load.directory, arguments.work));
  std::vector<bench::BlockingOperation> operations;
  for (std::size_t i = 0; i < static_cast<std::size_t>(arguments.callers); ++i) {
    const auto caller = std::make_shared<TxnCaller>(arguments, scratch, i);
    operations.push_back({[caller] { caller->prepare(); }, [caller] { return caller->run(); }});
  }
  bench::Load load(bench::real_clock(), times);
  const std::string& directory = arguments.load.directory;
  auto before = usage_after_warm_up(load, scratch.store(), directory);
  bench::StallObserver observer({&load}, directory, &scratch.store());
  bench::LoadResult result = run_blocking(load, operations);
  const bench::DeviceUsage at_begin = before.get();
  rounds.usage.add(bench::DeviceUsage::read(scratch.store(), directory).since(at_begin));
  observer.explain(result);
  rounds.io = scratch.store().io_description();
  ONCELOG_TRY(result.status);
  ONCELOG_TRY(scratch.close());
  return result;
}

bench::RateOutput describe_txns(const TxnArguments& arguments, const TxnRounds& rounds,
                                const bench::LoadResult& total) {
  bench::Report report;
  report.title = "oncelog bench txn";
  report.options = {
      {"producers", text("{}", arguments.callers)},
      {"transaction", text("{} batches of {} x {} bytes over {} logs, then their markers",
                           arguments.batches, arguments.work.records, arguments.work.record_bytes,
                           std::min(arguments.batches, arguments.work.partitions))},
      {"commit", arguments.commit},
      {"I/O", rounds.io}};
  report.environment = bench::Environment::of_directory(arguments.load.directory);
  return {std::move(report),
          txn_json(arguments, total, rounds.usage),
          {{bench::kDeviceUsageFact, device_usage_text(rounds.usage)}}};
}

int run_txn(TxnArguments& arguments) {
  arguments.work.commit = bench::strategy_named(arguments.commit);
  TxnRounds rounds;
  const auto run = [&](std::size_t /*target*/, const bench::LoadTimes& times) {
    return measure_txns(arguments, times, rounds);
  };
  const auto describe = [&](const bench::LoadResult& total) {
    return describe_txns(arguments, std::exchange(rounds, {}), total);
  };
  return report_sweep(run_sweep({"transactions", {"commits"}, run, describe}, arguments.load),
                      arguments.load);
}

}  // namespace

void add_bench_txn(Command& bench) {
  const auto arguments = std::make_shared<TxnArguments>();
  arguments->work.transactional = true;
  arguments->work.batches_per_marker = 0;
  arguments->work.partitions = 4;
  Command command =
      bench.add("txn",
                "Measure transactional appends without a coordinator.\n"
                "Each transaction appends batches to several logs, then a commit marker to each.\n"
                "Latency ends when the last marker is acknowledged.",
                "oncelog bench txn --batches 20 --partitions 8 --callers 4");
  command.number("--batches", arguments->batches, "batches per transaction", 1, 10'000)
      .number("--partitions", arguments->work.partitions, "partitions, used round-robin", 1, 10'000)
      .number("--callers", arguments->callers, "concurrent producers", 1, 4096)
      .number("--rate", arguments->load.times.rate, "transactions per second; 0 for a closed loop",
              0, 1'000'000)
      .number("--record-bytes", arguments->work.record_bytes, "size of each record value", 1,
              1 << 20)
      .number("--records", arguments->work.records, "records per batch", 1, 100'000);
  bench::add_commit_option(command, arguments->commit);
  add_sweep_options(command, arguments->load);
  add_load_options(command, arguments->load,
                   "directory for temporary files, on the disk to measure");
  command.action([arguments] { return run_txn(*arguments); });
}

}  // namespace oncelog::tools
