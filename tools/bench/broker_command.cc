// `oncelog bench broker`: the latency of a broker's produce and fetch requests.
#include <algorithm>
#include <cerrno>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "tools/bench/commands.h"
#include "tools/bench/measure/load.h"
#include "tools/bench/report/sweep.h"
#include "tools/bench/workloads/broker_callers.h"
#include "tools/bench/workloads/broker_topic.h"
#include "tools/bench/workloads/crashed_logs.h"
#include "tools/common/cli.h"
#include "tools/common/interrupt.h"
#include "tools/common/open_file_limit.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct BrokerArguments {
  std::string host;
  std::int64_t port = 9092;
  std::string topic;  // empty: a temporary one
  std::string load_kind;
  std::int64_t callers = 1;
  std::int64_t idle = 0;
  std::int64_t timeout_ms = 30'000;
  bench::AppendWork work;
  bench::LoadArguments load;

  bool fetches() const { return load_kind == "fetch"; }
};

/// The connections and the topic, which all rates and rounds share.
class BrokerRun {
 public:
  explicit BrokerRun(const BrokerArguments& arguments)
      : arguments_(arguments), work_(arguments.work), topic_{arguments.topic} {}

  bench::SweepResult measure() {
    if (const Status prepared = prepare(); !prepared.ok()) return {{}, prepared};
    const auto run = [this](std::size_t /*target*/, const bench::LoadTimes& times) {
      return run_round(times);
    };
    const auto describe = [this](const bench::LoadResult& total) { return describe_rate(total); };
    return run_sweep({"requests", {arguments_.load_kind}, run, describe}, arguments_.load);
  }

  /// Uses a new connection, because the others may still wait for a response.
  void delete_temporary_topic() {
    constexpr std::int64_t kWaitMsMax = 5000;
    if (!has_temporary_topic_) return;
    clients_.clear();
    Result<broker::Client> client = connect(std::min(arguments_.timeout_ms, kWaitMsMax));
    const Status removed = client.ok() ? topic_.remove(*client) : client.status();
    if (removed.ok()) return;
    print_error(text("warning: topic {} may remain: {}", topic_.name, to_string(removed.error())));
  }

 private:
  Result<broker::Client> connect(std::int64_t timeout_ms) const {
    return broker::Client::connect(arguments_.host, static_cast<std::int32_t>(arguments_.port),
                                   timeout_ms);
  }

  Status prepare() {
    ONCELOG_TRY(rates_of(arguments_.load));
    const Progress progress("preparing the connections and the topic");
    raise_open_file_limit();
    const std::int64_t count = arguments_.callers + arguments_.idle;
    while (std::ssize(clients_) < count) {
      Result<broker::Client> client = connect(arguments_.timeout_ms);
      if (!client.ok() && client.error().sys_errno == EMFILE) {
        return make_error(ErrorCode::kIo,
                          text("the limit on open files allows only {} of {} connections; raise "
                               "it with ulimit -n",
                               clients_.size(), count));
      }
      ONCELOG_TRY_ASSIGN(broker::Client connected, std::move(client));
      clients_.push_back(std::move(connected));
    }
    ONCELOG_TRY_ASSIGN(topic_.versions, bench::BrokerVersions::ask(clients_.front()));
    defer_interrupts();  // so that Ctrl-C deletes the temporary topic
    ONCELOG_TRY(arguments_.topic.empty() ? create_temporary_topic() : open_given_topic());
    return arguments_.fetches() ? find_records() : Status();
  }

  Status await_leader() {
    return topic_.list_ranges(clients_.front(), work_.partitions, arguments_.timeout_ms).status();
  }

  Status create_temporary_topic() {
    ONCELOG_TRY(topic_.check_can_be_temporary());
    std::random_device random;
    topic_.name = text("oncelog-bench-{:08x}{:08x}", random(), random());
    ONCELOG_TRY(topic_.create(clients_.front(), work_));
    has_temporary_topic_ = true;
    ONCELOG_TRY(await_leader());
    return arguments_.fetches() ? fill_topic() : Status();
  }

  /// Gives each partition as much as one fetch returns, so that all responses have the same size.
  /// Writes less if that would take long, but at least one batch.
  Status fill_topic() {
    constexpr std::int64_t kBytesMax = 64 << 20;
    constexpr std::int64_t kBatchesMax = 4096;
    const std::int64_t batch_bytes = std::ssize(bench::BatchSource(work_, 0).next().bytes.bytes());
    const std::int64_t per_partition =
        std::min(bench::BrokerReader::kFetchBytes / batch_bytes,
                 std::min(kBytesMax / batch_bytes, kBatchesMax) / work_.partitions);
    const std::int64_t batches = std::max<std::int64_t>(per_partition, 1) * work_.partitions;
    bench::BrokerSender sender(clients_.front(), topic_, work_, 0);
    for (std::int64_t i = 0; i < batches; ++i) {
      sender.prepare();
      ONCELOG_TRY(sender.run());
    }
    return {};
  }

  Status open_given_topic() {
    ONCELOG_TRY_ASSIGN(const std::optional<std::int64_t> partitions,
                       topic_.count_partitions(clients_.front()));
    if (!partitions && arguments_.fetches())
      return nothing_to_fetch(text("topic {} does not exist", topic_.name));
    if (!partitions) {
      ONCELOG_TRY(topic_.create(clients_.front(), work_));
      return await_leader();
    }
    if (*partitions >= work_.partitions) return {};
    return make_error(ErrorCode::kInvalidArgument,
                      text("--partitions {}: topic {} has only {}", work_.partitions, topic_.name,
                           count_text(static_cast<std::size_t>(*partitions), "partition")));
  }

  /// An empty response is far faster than a fetch, so empty partitions are not read.
  Status find_records() {
    ONCELOG_TRY_ASSIGN(ranges_, topic_.list_ranges(clients_.front(), work_.partitions, 0));
    std::erase_if(ranges_,
                  [](const bench::PartitionRange& range) { return range.begin >= range.end; });
    if (!ranges_.empty()) return {};
    return nothing_to_fetch(text("topic {} has no records in the partitions of --partitions {}",
                                 topic_.name, work_.partitions));
  }

  static Error nothing_to_fetch(const std::string& reason) {
    return make_error(
        ErrorCode::kInvalidArgument,
        text("{}; produce to it first, or omit --topic to fetch generated records", reason));
  }

  Result<bench::LoadResult> run_round(const bench::LoadTimes& times) {
    std::vector<std::shared_ptr<bench::BrokerReader>> readers;
    std::vector<bench::BlockingOperation> operations;
    for (std::size_t i = 0; i < static_cast<std::size_t>(arguments_.callers); ++i) {
      if (arguments_.fetches()) {
        readers.push_back(std::make_shared<bench::BrokerReader>(clients_[i], topic_, ranges_, i));
        operations.push_back({[] {}, [reader = readers.back()] { return reader->run(); }});
      } else {
        const auto sender = std::make_shared<bench::BrokerSender>(clients_[i], topic_, work_, i);
        operations.push_back({[sender] { sender->prepare(); }, [sender] { return sender->run(); }});
      }
    }
    bench::Load load(bench::real_clock(), times);
    bench::LoadResult result = bench::run_blocking(load, operations);
    ONCELOG_TRY(result.status);
    for (const std::shared_ptr<bench::BrokerReader>& reader : readers) {
      fetches_ += reader->fetches();
      fetched_bytes_ += reader->bytes();
    }
    return result;
  }

  bench::Report describe_run() const {
    bench::Report report;
    report.title = "oncelog bench broker";
    const std::int64_t partitions = arguments_.fetches() ? std::ssize(ranges_) : work_.partitions;
    report.options = {
        {"broker", text("{}:{}", arguments_.host, arguments_.port)},
        {"connections",
         text("{} that {}, {} idle", arguments_.callers, arguments_.load_kind, arguments_.idle)},
        {"topic", text("{}; partitions in use: {}",
                       has_temporary_topic_ ? "temporary" : topic_.name, partitions)}};
    if (has_temporary_topic_ || !arguments_.fetches())
      report.options.emplace_back("batches",
                                  text("{} x {} bytes", work_.records, work_.record_bytes));
    report.environment = bench::Environment::of_machine();
    report.environment.add_unknown_storage("");
    return report;
  }

  bench::RateOutput describe_rate(const bench::LoadResult& total) {
    const double fetch_bytes =
        static_cast<double>(std::exchange(fetched_bytes_, 0)) /
        static_cast<double>(std::max<std::int64_t>(std::exchange(fetches_, 0), 1));
    const double read_mb_per_second = total.per_second() * fetch_bytes / 1e6;
    bench::RateOutput output{describe_run(),
                             Json::object({{"command", "broker"},
                                           {"load", arguments_.load_kind},
                                           {"rate", total.rate},
                                           {"callers", arguments_.callers},
                                           {"idle", arguments_.idle},
                                           {"partitions", work_.partitions},
                                           {"record_bytes", work_.record_bytes},
                                           {"records", work_.records},
                                           {"requests_per_second", total.per_second()},
                                           {"read_mb_per_second", read_mb_per_second},
                                           {"unbegun", total.unbegun},
                                           {"latency_us", latency_json(total.latency)}})};
    if (arguments_.fetches()) {
      output.figures = {
          {"read", text("{:.1f} MB/s, {:.0f} bytes per fetch", read_mb_per_second, fetch_bytes)}};
    }
    return output;
  }

  const BrokerArguments& arguments_;
  const bench::AppendWork& work_;
  std::vector<broker::Client> clients_;  // the callers', and then the idle ones
  bench::BrokerTopic topic_;
  bool has_temporary_topic_ = false;           // this run has both named and created it
  std::vector<bench::PartitionRange> ranges_;  // to fetch
  // Of the rounds of the present rate.
  std::int64_t fetches_ = 0;
  std::int64_t fetched_bytes_ = 0;
};

int run_broker(const BrokerArguments& arguments) {
  BrokerRun run(arguments);
  const bench::SweepResult result = run.measure();
  run.delete_temporary_topic();
  return report_sweep(result, arguments.load);
}

}  // namespace

void add_bench_broker(Command& bench) {
  const auto arguments = std::make_shared<BrokerArguments>();
  bench::AppendWork& work = arguments->work;
  Command command = bench.add(
      "broker",
      "Measure produce or fetch requests to a Kafka broker.\n"
      "Each connection has one request in flight; produce uses acks=all. Compare with\n"
      "`bench append` with the same number of callers. Without --rate, a stall of the broker\n"
      "shows in only one sample per caller.\n"
      "Without --topic, a topic named oncelog-bench-* is created, filled for a fetch run,\n"
      "and deleted. A produce run leaves its records in a --topic; a fetch run only reads it.\n"
      "New topics have one replica, and the broker must lead every partition. For a cluster,\n"
      "TLS or SASL, use `bench e2e --broker`.",
      "oncelog bench broker --callers 200 --idle 1000 --partitions 8");
  command.text("--host", arguments->host, "broker host (default 127.0.0.1)")
      .number("--port", arguments->port, "broker port", 1, 65535)
      .text("--topic", arguments->topic,
            "topic to use and keep; a produce run creates it if missing (default: a temporary one)")
      .choice("--load", arguments->load_kind, {"produce", "fetch"}, "request type")
      .number("--rate", arguments->load.times.rate, "requests per second; 0 for a closed loop", 0,
              10'000'000)
      .number("--callers", arguments->callers, "active connections", 1, 4096)
      .number("--idle", arguments->idle, "additional idle connections", 0, 100'000)
      .number("--partitions", work.partitions, "partitions, used round-robin", 1, 10'000)
      .number("--record-bytes", work.record_bytes, "size of each generated record value", 1,
              1 << 20)
      .number("--records", work.records, "records per generated batch", 1, 100'000)
      .seconds("--timeout", arguments->timeout_ms, "how long to wait for a response", 100, 600'000);
  add_sweep_options(command, arguments->load);
  add_load_options(command, arguments->load, "ignored: the broker stores the data");
  command.action([arguments] {
    if (arguments->host.empty()) arguments->host = "127.0.0.1";
    return run_broker(*arguments);
  });
}

}  // namespace oncelog::tools
