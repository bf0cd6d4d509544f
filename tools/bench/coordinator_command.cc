// `oncelog bench coordinator`: concurrent transactions, and the time to load the state.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <malloc.h>

#include "oncelog/transaction_coordinator.h"

#include "tools/bench/commands.h"
#include "tools/bench/measure/commit_option.h"
#include "tools/bench/measure/load.h"
#include "tools/bench/measure/pending_calls.h"
#include "tools/bench/report/device_usage.h"
#include "tools/bench/report/load_arguments.h"
#include "tools/bench/report/report.h"
#include "tools/bench/workloads/append_work.h"
#include "tools/bench/workloads/record_values.h"
#include "tools/common/cli.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct CoordinatorArguments {
  bench::AppendWork work;
  std::int64_t producers = 1;
  std::int64_t logs_per_txn = 3;
  std::int64_t state_logs = 1;
  std::int64_t ids = 0;
  std::string commit;
  bench::LoadArguments load;
};

Status make_ids(TransactionCoordinator& coordinator, const std::string& prefix, std::size_t count) {
  bench::PendingCalls calls;
  for (std::size_t i = 0; i < count; ++i) {
    InitProducer request;
    request.transactional_id = prefix + std::to_string(i);
    coordinator.init_producer(request,
                              [done = calls.expect()](const Result<ProducerIdentity>& identity) {
                                done(identity.status());
                              });
  }
  return calls.wait();
}

/// One producer: a batch to each of some logs, then the commit. Its steps follow one another in
/// callbacks, so that one thread keeps all producers busy.
class TxnProducer {
 public:
  using Done = std::function<void(Status)>;

  TxnProducer(const CoordinatorArguments& arguments, const std::vector<std::shared_ptr<Log>>& logs,
              TransactionCoordinator& coordinator, std::size_t number)
      : coordinator_(coordinator), values_(arguments.work.record_bytes, number) {
    who_.transactional_id = "producer-" + std::to_string(number);
    const auto count = std::min(static_cast<std::size_t>(arguments.logs_per_txn), logs.size());
    for (std::size_t i = 0; i < count; ++i) {
      logs_.push_back(logs[(number * count + i) % logs.size()]);
      partitions_.push_back(logs_.back()->name());
    }
  }

  Status init() {
    InitProducer request;
    request.transactional_id = who_.transactional_id;
    ONCELOG_TRY_ASSIGN(who_.identity, coordinator_.init_producer(request));
    return {};
  }

  void start(Done done) {
    done_ = std::move(done);
    status_ = {};
    coordinator_.add_partitions(who_, partitions_, [this](const Status& added) {
      if (!added.ok()) return finish(added);
      left_ = logs_.size();
      for (std::size_t i = 0; i < logs_.size(); ++i)
        write(i);
    });
  }

 private:
  void write(std::size_t i) {
    coordinator_.begin_write(
        who_, partitions_[i], 0, [this, i](const Result<VerificationToken>& guard) {
          if (!guard.ok()) return written(guard.status());
          RecordBatchBuilder batch(
              {.producer = who_.identity, .base_sequence = 0, .transactional = true});
          batch.add({.timestamp_ms = 0, .value = values_.next()});
          AppendOptions options;
          options.guard = *guard;
          logs_[i]->append(
              std::move(batch).finish(), options,
              [this](const Result<AppendResult>& appended) { written(appended.status()); });
        });
  }

  void written(const Status& status) {
    if (status_.ok()) status_ = status;
    if (--left_ > 0) return;
    if (!status_.ok()) return finish(status_);
    coordinator_.end(who_, {}, [this](const Result<TransactionEnd>& end) {
      if (end.ok()) who_.identity = end->next;
      finish(end.status());
    });
  }

  /// The next transaction may begin before this returns.
  void finish(const Status& status) {
    const Done done = std::move(done_);
    done(status);
  }

  TransactionCoordinator& coordinator_;
  bench::RecordValues values_;
  TransactionalProducer who_;
  std::vector<std::shared_ptr<Log>> logs_;
  std::vector<TopicPartition> partitions_;
  // The current transaction. Its callbacks never run concurrently.
  Done done_;
  Status status_;
  std::size_t left_ = 0;
};

/// The cost of many transactional ids.
struct StateCost {
  double load_ms = 0;
  double bytes_per_id = 0;
};

Result<StateCost> measure_state(const bench::ScratchStore& scratch,
                                const CoordinatorArguments& arguments,
                                const CoordinatorOptions& options) {
  const std::shared_ptr<Store> store(&scratch.store(), [](Store*) {});
  const std::size_t before = mallinfo2().uordblks;
  {
    ONCELOG_TRY_ASSIGN(const auto coordinator, TransactionCoordinator::open(store, options));
    ONCELOG_TRY(
        make_ids(*coordinator, "transactional-id-", static_cast<std::size_t>(arguments.ids)));
    ONCELOG_TRY(coordinator->close());
  }
  ONCELOG_TRY(scratch.logs().front()->flush());  // the shard has then released the coordinator
  const auto begin = std::chrono::steady_clock::now();
  ONCELOG_TRY_ASSIGN(const auto coordinator, TransactionCoordinator::open(store, options));
  const std::chrono::duration<double, std::milli> took = std::chrono::steady_clock::now() - begin;
  const double bytes = static_cast<double>(mallinfo2().uordblks) - static_cast<double>(before);
  ONCELOG_TRY(coordinator->close());
  return StateCost{took.count(), bytes / static_cast<double>(arguments.ids)};
}

struct Measured {
  bench::Report report;
  bench::LoadResult result;
  StateCost state;
  double syncs_per_commit = 0;
  Json device;
};

Result<Measured> measure(const CoordinatorArguments& arguments) {
  ONCELOG_TRY_ASSIGN(bench::ScratchStore scratch,
                     bench::ScratchStore::open(arguments.load.directory, arguments.work));
  CoordinatorOptions options;
  options.partitions = static_cast<std::int32_t>(arguments.state_logs);
  Measured measured;
  if (arguments.ids > 0) {
    ONCELOG_TRY_ASSIGN(measured.state, measure_state(scratch, arguments, options));
  }
  const std::shared_ptr<Store> store(&scratch.store(), [](Store*) {});
  ONCELOG_TRY_ASSIGN(const auto coordinator, TransactionCoordinator::open(store, options));
  std::vector<std::unique_ptr<TxnProducer>> producers;
  std::vector<bench::AsyncOperation> operations;
  for (std::size_t i = 0; i < static_cast<std::size_t>(arguments.producers); ++i) {
    producers.push_back(std::make_unique<TxnProducer>(arguments, scratch.logs(), *coordinator, i));
    ONCELOG_TRY(producers.back()->init());
    TxnProducer& producer = *producers.back();
    operations.push_back(
        {[] {},
         [&producer](std::function<void(Status)> done) { producer.start(std::move(done)); }});
  }
  const auto before = bench::DeviceUsage::read(*store, arguments.load.directory);
  std::atomic<std::uint64_t> commits{0};
  for (bench::AsyncOperation& operation : operations) {
    operation.start =
        [&commits, start = std::move(operation.start)](const std::function<void(Status)>& done) {
          start([&commits, done](const Status& status) {
            ++commits;
            done(status);
          });
        };
  }
  bench::Load load(bench::real_clock(), arguments.load.times);
  bench::LoadResult result = run_async(load, operations);
  ONCELOG_TRY(result.status);
  const auto usage = bench::DeviceUsage::read(*store, arguments.load.directory).since(before);
  measured.device = device_usage_json(usage);
  const StoreMetrics& during = usage.metrics;
  const std::uint64_t syncs = during.syncs.ring + during.syncs.worker + during.syncs.blocking;
  measured.syncs_per_commit =
      static_cast<double>(syncs) / static_cast<double>(std::max<std::uint64_t>(commits.load(), 1));
  measured.report.title = "oncelog bench coordinator";
  measured.report.options = {
      {"producers", text("{}, one transaction in flight each", arguments.producers)},
      {"transaction",
       text("a batch of {} bytes to each of {} of {} logs, then the commit",
            arguments.work.record_bytes, arguments.logs_per_txn, arguments.work.partitions)},
      {"state", text("in {} logs", arguments.state_logs)},
      {"commit", arguments.commit},
      {"syncs", text("{:.2f} for each commit", measured.syncs_per_commit)},
      {"time", times_text(arguments.load.times)},
      {"I/O", store->io_description()},
      {bench::kDeviceUsageFact, device_usage_text(usage)}};
  if (arguments.ids > 0) {
    measured.report.options.emplace_back(
        "ids", text("{} opened in {:.0f} ms, {:.0f} bytes each", arguments.ids,
                    measured.state.load_ms, measured.state.bytes_per_id));
  }
  measured.report.environment = bench::Environment::of_directory(arguments.load.directory);
  measured.report.series = {bench::summarize("commits", result)};
  measured.result = std::move(result);
  measured.report.steps = bench::steps_of(during);
  ONCELOG_TRY(coordinator->close());
  ONCELOG_TRY(scratch.close());
  return measured;
}

Json json_of(const CoordinatorArguments& arguments, const Measured& measured) {
  const bench::LoadResult& result = measured.result;
  return Json::object({{"command", "coordinator"},
                       {"producers", arguments.producers},
                       {"partitions", arguments.work.partitions},
                       {"partitions_per_transaction", arguments.logs_per_txn},
                       {"state_partitions", arguments.state_logs},
                       {"commit", arguments.commit},
                       {"run_ms", arguments.load.times.run_ms},
                       {"commits_per_second", result.per_second()},
                       {"syncs_per_commit", measured.syncs_per_commit},
                       {"latency_us", latency_json(result.latency)},
                       {"ids", arguments.ids},
                       {"load_ms", measured.state.load_ms},
                       {"bytes_per_id", measured.state.bytes_per_id},
                       {"device", measured.device}});
}

int run(CoordinatorArguments& arguments) {
  arguments.work.commit = bench::strategy_named(arguments.commit);
  const Result<Measured> measured = measure(arguments);
  if (!measured.ok()) return fail(measured.error());
  return give_report({measured->report, json_of(arguments, *measured), measured->result.latency},
                     arguments.load);
}

}  // namespace

void add_bench_coordinator(Command& bench) {
  const auto arguments = std::make_shared<CoordinatorArguments>();
  arguments->work.partitions = 3;
  Command command = bench.add(
      "coordinator",
      "Measure transactions through the transaction coordinator.\n"
      "Each transaction adds its partitions, writes one batch to each and commits. Latency\n"
      "ends when the commit decision is durable. Syncs are counted over all logs\n"
      "and the journal.",
      "oncelog bench coordinator --producers 1000 --partitions 100");
  command.number("--producers", arguments->producers, "transactions in flight", 1, 100'000)
      .number("--partitions", arguments->work.partitions, "data partitions", 1, 10'000)
      .number("--per-txn", arguments->logs_per_txn, "partitions per transaction", 1, 1000)
      .number("--state-partitions", arguments->state_logs, "partitions of __transaction_state", 1,
              1000)
      .number("--ids", arguments->ids,
              "create this many transactional ids first and measure the time to load them", 0,
              10'000'000)
      .number("--record-bytes", arguments->work.record_bytes, "size of each record value", 1,
              1 << 20);
  bench::add_commit_option(command, arguments->commit);
  add_load_options(command, arguments->load,
                   "directory for temporary files, on the disk to measure");
  command.action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
