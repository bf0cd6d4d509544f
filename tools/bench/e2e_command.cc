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
#include "tools/bench/measure/rounds.h"
#include "tools/bench/report/load_arguments.h"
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
  std::int64_t rounds = 1;
  bench::LoadArguments load;
};

/// Measures all endpoints at each rate and collects the report.
class EndToEndRun {
 public:
  EndToEndRun(const EndToEndArguments& arguments, const bench::Endpoints& endpoints)
      : arguments_(arguments), endpoints_(endpoints) {}

  Result<bench::LoadOutput> measure(const std::vector<std::int64_t>& rates) {
    for (const bench::NamedEndpoint& named : endpoints_.all) {
      const Progress progress(text("preparing {}", named.name));
      auto pipeline = bench::EndToEndPipeline::open(*named.endpoint, arguments_.work);
      if (!pipeline.ok()) return bench::endpoint_error(named.name, pipeline.error());
      pipelines_.push_back(std::move(pipeline).value());
    }
    describe_options(rates);
    describe_endpoints();
    for (const std::int64_t rate : rates)
      ONCELOG_TRY(measure_rate(rate));
    const bench::PipelineWork& work = arguments_.work;
    output_.summary = Json::object({{"command", "e2e"},
                                    {"isolation", arguments_.isolation},
                                    {"partitions", arguments_.partitions},
                                    {"record_bytes", work.record_bytes},
                                    {"transaction_ms", work.transaction_ms},
                                    {"run_ms", arguments_.load.times.run_ms},
                                    {"backlog_mib", work.backlog_mib},
                                    {"backlog_reads", backlog_reads_}});
    return std::move(output_);
  }

 private:
  void describe_options(const std::vector<std::int64_t>& rates) {
    const bench::PipelineWork& work = arguments_.work;
    const std::string transactions =
        work.transaction_ms > 0 ? text("a commit every {} ms", work.transaction_ms)
                                : "each transaction has the records that are due at its start";
    output_.report.title = "oncelog bench e2e";
    bench::Facts& options = output_.report.options;
    options = {
        {"load", bench::load_text(rates, "records")},
        {"records", text("{} bytes; partitions: {}", work.record_bytes, work.topic.partitions)},
        {"isolation", work.topic.transactional ? "read_committed; " + transactions
                                               : "read_uncommitted; no transactions"},
        {"time", text("{}; rounds: {}", times_text(arguments_.load.times), arguments_.rounds)}};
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
    bench::Environment& environment = output_.report.environment;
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
      output_.report.options.emplace_back(text("target {}", named.name), description);
      if (arguments_.work.backlog_mib > 0 && !pipelines_[i]->evicts_backlog()) {
        environment.warnings.push_back(
            text("{}: the backlog cannot be evicted from here, so it is cold only if it exceeds "
                 "the broker's page cache.",
                 named.name));
      }
    }
  }

  Status measure_rate(std::int64_t rate) {
    bench::LoadTimes times = arguments_.load.times;
    times.rate = rate;
    const std::size_t count = pipelines_.size();
    std::vector<double> backlog_rates(count);
    const auto measure = [&](std::size_t index, std::size_t round) -> Result<bench::LoadResult> {
      const std::string& name = endpoints_.all[index].name;
      const Progress progress(text("{} at {} per second, round {}", name, rate, round + 1));
      Result<bench::PipelineRun> run = pipelines_[index]->run(times);
      if (!run.ok()) return bench::endpoint_error(name, run.error());
      backlog_rates[index] += run->backlog_mb_per_second / static_cast<double>(arguments_.rounds);
      return std::move(run->result);
    };
    ONCELOG_TRY_ASSIGN(const auto results, bench::run_interleaved<bench::LoadResult>(
                                               count, arguments_.rounds, measure));
    for (const bench::LoadResult& result : results.front())
      output_.latency.merge(result.latency);
    for (std::size_t i = 0; i < count; ++i) {
      const std::string& name = endpoints_.all[i].name;
      output_.report.series.push_back(bench::summarize(name, results[i]));
      if (arguments_.work.backlog_mib == 0) continue;
      output_.report.options.emplace_back(text("backlog of {} at {}/s", name, rate),
                                          text("read at {:.0f} MB/s", backlog_rates[i]));
      backlog_reads_.push(
          Json::object({{"name", name}, {"rate", rate}, {"mb_per_second", backlog_rates[i]}}));
    }
    return {};
  }

  const EndToEndArguments& arguments_;
  const bench::Endpoints& endpoints_;
  std::vector<std::unique_ptr<bench::EndToEndPipeline>> pipelines_;
  Json backlog_reads_ = Json::array();
  bench::LoadOutput output_;
};

Result<bench::LoadOutput> measure_end_to_end(EndToEndArguments& arguments) {
  std::random_device random;
  arguments.work.topic = {text("oncelog-bench-{:08x}{:08x}", random(), random()),
                          static_cast<std::int32_t>(arguments.partitions),
                          arguments.isolation == "committed"};
  if (arguments.work.transaction_ms > 0 && !arguments.work.topic.transactional)
    return make_error(ErrorCode::kInvalidArgument, "--transaction-ms needs --isolation committed");
  arguments.load.times.rate =
      arguments.rate.value_or(arguments.load.sweep.empty() ? kEndToEndRateDefault : 0);
  ONCELOG_TRY_ASSIGN(const std::vector<std::int64_t> rates, rates_of(arguments.load));
  ONCELOG_TRY_ASSIGN(const bench::Endpoints endpoints,
                     open_endpoints(arguments.endpoints, arguments.load.directory,
                                    static_cast<int>(arguments.work.timeout_ms)));
  if (endpoints.all.size() > 1 && !arguments.load.hdr_path.empty())
    return make_error(ErrorCode::kInvalidArgument, "--hdr needs a single target");
  Result<bench::LoadOutput> output = EndToEndRun(arguments, endpoints).measure(rates);
  for (const bench::NamedEndpoint& named : endpoints.all) {
    // A topic that is left behind does not invalidate the results.
    if (const Status closed = named.endpoint->close(); !closed.ok())
      print_error(bench::endpoint_error(named.name, closed.error()));
  }
  return output;
}

int run_end_to_end(EndToEndArguments& arguments) {
  defer_interrupts();  // so that Ctrl-C deletes the topics
  const Result<bench::LoadOutput> output = measure_end_to_end(arguments);
  if (pending_interrupt() != 0) exit_by_signal(pending_interrupt());
  return output.ok() ? give_report(*output, arguments.load) : fail(output.error());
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
      "broker, topics named oncelog-bench-* are created and deleted; this needs librdkafka.",
      "oncelog bench e2e --library --serve --sweep 1000,10000,100000 --html e2e.html");
  bench::add_endpoint_options(command, arguments->endpoints);
  command.number("--rate", arguments->rate, "records per second (default 1000)", 1, 10'000'000);
  add_sweep_option(command, arguments->load);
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
      .number("--rounds", arguments->rounds, "runs of each target at each rate", 1, 1000)
      .seconds("--timeout", work.timeout_ms, "how long to wait for a broker or a record", 1000,
               600'000);
  add_load_options(command, arguments->load,
                   "directory for the data of the library and of --serve");
  command.action([arguments] { return run_end_to_end(*arguments); });
}

}  // namespace oncelog::tools
