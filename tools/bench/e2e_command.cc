// `oncelog bench e2e`: the latency from a producer to a tailing consumer.
#include <algorithm>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "tools/bench/commands.h"
#include "tools/bench/e2e/endpoint_choice.h"
#include "tools/bench/e2e/pipeline.h"
#include "tools/bench/report/sweep.h"
#include "tools/common/interrupt.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

constexpr std::int64_t kEndToEndRateDefault = 1000;

struct EndToEndArguments {
  bench::EndpointArguments endpoints;
  bench::PipelineWork work;
  std::string isolation;
  std::optional<std::int64_t> rate;
  std::int64_t partitions = 1;
  bench::LoadArguments load;
};

/// The pipelines of all endpoints, and what the report says about them.
class EndToEndRun {
 public:
  EndToEndRun(const EndToEndArguments& arguments, const bench::Endpoints& endpoints)
      : arguments_(arguments), endpoints_(endpoints) {}

  Result<bench::SweepResult> measure() {
    std::vector<std::string> names;
    for (const bench::NamedEndpoint& named : endpoints_.all) {
      const Progress progress(text("preparing {}", named.name));
      auto pipeline = bench::EndToEndPipeline::open(*named.endpoint, arguments_.work);
      if (!pipeline.ok()) return bench::endpoint_error(named.name, pipeline.error());
      pipelines_.push_back(std::move(pipeline).value());
      names.push_back(named.name);
    }
    describe_options();
    describe_endpoints();
    backlog_rates_.resize(pipelines_.size());
    return run_sweep(
        {.operations = "records",
         .targets = std::move(names),
         .run = [this](std::size_t index,
                       const bench::LoadTimes& times) { return run_round(index, times); },
         .describe = [this](const bench::LoadResult& total) { return describe_rate(total.rate); },
         .lists_runs = false},
        arguments_.load);
  }

 private:
  void describe_options() {
    const bench::PipelineWork& work = arguments_.work;
    const std::string transactions =
        work.transaction_ms > 0 ? text("a commit every {} ms", work.transaction_ms)
                                : "each transaction has the records that are due at its start";
    report_.title = "oncelog bench e2e";
    bench::Facts& options = report_.options;
    options = {
        {"records", text("{} bytes; partitions: {}", work.record_bytes, work.topic.partitions)},
        {"isolation", work.topic.transactional ? "read_committed; " + transactions
                                               : "read_uncommitted; no transactions"}};
    if (work.backlog_mib > 0)
      options.emplace_back("backlog", text("{} MiB, read by a second consumer", work.backlog_mib));
    if (!endpoints_.client_settings.empty())
      options.emplace_back("client", endpoints_.client_settings);
    std::string topic_config;
    for (const std::string& setting : arguments_.endpoints.topic_config)
      topic_config += text("{}{}", topic_config.empty() ? "" : ", ", setting);
    if (!topic_config.empty()) options.emplace_back("topic config", topic_config);
  }

  void describe_endpoints() {
    bench::Environment& environment = report_.environment;
    environment = std::ranges::any_of(endpoints_.all, &bench::NamedEndpoint::is_temporary)
                      ? bench::Environment::of_directory(arguments_.load.directory)
                      : bench::Environment::of_machine();
    for (std::size_t i = 0; i < pipelines_.size(); ++i) {
      const bench::NamedEndpoint& named = endpoints_.all[i];
      std::string description = named.endpoint->describe(arguments_.work.topic);
      if (named.is_temporary) {
        description += text("; commit: {}; durability: {}", arguments_.endpoints.commit,
                            arguments_.endpoints.durability);
      } else if (pipelines_[i]->data_directory().empty()) {
        environment.add_unknown_storage(named.name);
      } else {
        environment.add_storage(named.name, pipelines_[i]->data_directory());
      }
      report_.options.emplace_back(text("target {}", named.name), description);
      if (arguments_.work.backlog_mib > 0 && !pipelines_[i]->evicts_backlog()) {
        environment.warnings.push_back(
            text("{}: the backlog cannot be evicted from here, so it is cold only if it exceeds "
                 "the broker's page cache.",
                 named.name));
      }
    }
  }

  Result<bench::LoadResult> run_round(std::size_t index, const bench::LoadTimes& times) {
    Result<bench::PipelineRun> run = pipelines_[index]->run(times);
    if (!run.ok()) return bench::endpoint_error(endpoints_.all[index].name, run.error());
    backlog_rates_[index] +=
        run->backlog_mb_per_second / static_cast<double>(arguments_.load.rounds);
    return std::move(run->result);
  }

  bench::RateOutput describe_rate(std::int64_t rate) {
    const bench::PipelineWork& work = arguments_.work;
    for (std::size_t i = 0; i < pipelines_.size() && work.backlog_mib > 0; ++i) {
      const std::string& name = endpoints_.all[i].name;
      const double mb_per_second = std::exchange(backlog_rates_[i], 0);
      report_.options.emplace_back(text("backlog of {} at {}/s", name, rate),
                                   text("read at {:.0f} MB/s", mb_per_second));
      backlog_reads_.push(
          Json::object({{"name", name}, {"rate", rate}, {"mb_per_second", mb_per_second}}));
    }
    return {report_, Json::object({{"command", "e2e"},
                                   {"isolation", arguments_.isolation},
                                   {"partitions", arguments_.partitions},
                                   {"record_bytes", work.record_bytes},
                                   {"transaction_ms", work.transaction_ms},
                                   {"run_ms", arguments_.load.times.run_ms},
                                   {"backlog_mib", work.backlog_mib},
                                   {"backlog_reads", backlog_reads_}})};
  }

  const EndToEndArguments& arguments_;
  const bench::Endpoints& endpoints_;
  std::vector<std::unique_ptr<bench::EndToEndPipeline>> pipelines_;
  Json backlog_reads_ = Json::array();
  std::vector<double> backlog_rates_;  // in MB/s by endpoint: the mean of the present rate's rounds
  bench::Report report_;
};

Result<bench::SweepResult> measure_end_to_end(EndToEndArguments& arguments) {
  std::random_device random;
  arguments.work.topic = {text("oncelog-bench-{:08x}{:08x}", random(), random()),
                          static_cast<std::int32_t>(arguments.partitions),
                          arguments.isolation == "committed"};
  if (!arguments.endpoints.topic.empty()) {
    if (arguments.work.backlog_mib > 0) {
      return make_error(ErrorCode::kInvalidArgument,
                        "--backlog-mib creates a second topic, so it cannot be used with --topic");
    }
    arguments.work.topic.name = arguments.endpoints.topic;
  }
  if (arguments.work.transaction_ms > 0 && !arguments.work.topic.transactional)
    return make_error(ErrorCode::kInvalidArgument, "--transaction-ms needs --isolation committed");
  arguments.load.times.rate =
      arguments.rate.value_or(arguments.load.sweep.empty() ? kEndToEndRateDefault : 0);
  ONCELOG_TRY(rates_of(arguments.load));
  ONCELOG_TRY_ASSIGN(const bench::Endpoints endpoints,
                     open_endpoints(arguments.endpoints, arguments.load.directory,
                                    static_cast<int>(arguments.work.timeout_ms)));
  if (endpoints.all.size() > 1 && !arguments.load.hdr_path.empty())
    return make_error(ErrorCode::kInvalidArgument, "--hdr needs a single target");
  Result<bench::SweepResult> result = EndToEndRun(arguments, endpoints).measure();
  for (const bench::NamedEndpoint& named : endpoints.all) {
    // A topic that is left behind does not invalidate the results.
    if (const Status closed = named.endpoint->close(); !closed.ok())
      print_error(bench::endpoint_error(named.name, closed.error()));
  }
  return result;
}

int run_end_to_end(EndToEndArguments& arguments) {
  defer_interrupts();  // so that Ctrl-C deletes the topics
  const Result<bench::SweepResult> result = measure_end_to_end(arguments);
  return report_sweep(result.ok() ? *result : bench::SweepResult{{}, result.error()},
                      arguments.load);
}

}  // namespace

void add_bench_e2e(Command& bench) {
  const auto arguments = std::make_shared<EndToEndArguments>();
  bench::PipelineWork& work = arguments->work;
  Command command = bench.add(
      "e2e",
      "Measure the latency from a producer to a tailing consumer.\n"
      "Records are sent at a fixed rate, and a delayed record counts from its scheduled\n"
      "time, which avoids coordinated omission. Several targets run interleaved. On a\n"
      "broker, topics named oncelog-bench-* are created and deleted, unless you name a --topic.\n"
      "Measuring a broker needs librdkafka.\n"
      "That client has acks=all, linger.ms=0 and fetch.min.bytes=1, and verifies CRCs only with\n"
      "-X check.crcs=true. The library's producer sends all due records together.\n"
      "New topics have the broker's default replication factor. With --topic, no setting is\n"
      "changed, and the transactional id is random.",
      "oncelog bench e2e --library --serve --sweep 1000,10000,100000 --html e2e.html");
  bench::add_endpoint_options(command, arguments->endpoints);
  command.number("--rate", arguments->rate, "records per second (default 1000)", 1, 10'000'000);
  add_sweep_options(command, arguments->load);
  command
      .choice("--isolation", arguments->isolation, {"uncommitted", "committed"},
              "isolation level of the consumer; with committed, the producer uses transactions")
      .number("--transaction-ms", work.transaction_ms,
              "commit interval; 0 commits the records that are due at once", 0, 10'000)
      .number("--partitions", arguments->partitions, "partitions, used round-robin", 1, 10'000)
      .number("--record-bytes", work.record_bytes, "size of each record value",
              bench::kStreamRecordBytesMin, 900'000)
      .number("--backlog-mib", work.backlog_mib,
              "size of a cold backlog that a second consumer reads meanwhile", 0, 1 << 24)
      .seconds("--timeout", work.timeout_ms, "how long to wait for a broker or a record", 1000,
               600'000);
  add_load_options(command, arguments->load,
                   "directory for the data of the library and of --serve");
  command.action([arguments] { return run_end_to_end(*arguments); });
}

}  // namespace oncelog::tools
