// `oncelog serve`: a Kafka broker on one or more data directories.
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tools/broker/broker.h"
#include "tools/broker/cluster/member.h"
#include "tools/broker/commands/given_settings.h"
#include "tools/broker/commands/listener_report.h"
#include "tools/broker/commands/listeners.h"
#include "tools/broker/commands/serve_arguments.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/net/event_loop.h"
#include "tools/broker/net/line_writer.h"
#include "tools/broker/net/network_threads.h"
#include "tools/broker/net/progress_watch.h"
#include "tools/broker/server/server.h"
#include "tools/broker/settings/directory_settings.h"
#include "tools/broker/settings/replica_config.h"
#include "tools/broker/settings/settings_reader.h"
#include "tools/broker/status/status_page.h"
#include "tools/common/allocator.h"
#include "tools/common/commands.h"
#include "tools/common/partition/partition.h"
#include "tools/common/partition/partition_writer.h"
#include "tools/common/properties.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"
#include "tools/version.h"
#include "txn/internal/startup.h"

namespace oncelog::tools {
namespace {

using broker::Level;
using broker::log_event;

/// What is under way when the broker is asked to stop gets this long.
constexpr std::int64_t kPatienceMs = 2'000;
/// A stop is abandoned if it closes no log for this long.
constexpr std::int64_t kStalledSeconds = 25;
/// Logs share their flushes, so one step takes longer with many.
constexpr std::int64_t kLogsPerExtraSecond = 25;

/// A descriptor that is readable when the process is asked to stop. Threads that begin later do not
/// take these signals either.
Result<broker::Descriptor> catch_signals() {
  sigset_t signals;
  ::sigemptyset(&signals);
  ::sigaddset(&signals, SIGTERM);
  ::sigaddset(&signals, SIGINT);
  struct sigaction inherited {};
  ::sigaction(SIGHUP, nullptr, &inherited);
  if (inherited.sa_handler != SIG_IGN) ::sigaddset(&signals, SIGHUP);  // nohup ignores it
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  broker::Descriptor caught(::signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK));
  if (!caught.is_open()) return broker::system_error("cannot watch for signals");
  return caught;
}

/// Nothing is lost: the next start recovers everything that was acknowledged, as after a crash.
void abandon_stop() {
  constexpr std::string_view kLate =
      "oncelog: shutdown timed out; unclosed logs are recovered at the next start\n";
  static_cast<void>(!::write(STDERR_FILENO, kLate.data(), kLate.size()));
  ::_exit(kExitTrouble);
}

/// Lets us open as many files as the system allows, and says how many that are: half for logs, a
/// third for connections, and the rest for what both of them do.
Result<std::int32_t> raise_file_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0)
    return broker::system_error("cannot read the open file limit");
  limit.rlim_cur = limit.rlim_max;
  if (::setrlimit(RLIMIT_NOFILE, &limit) != 0)
    return broker::system_error("cannot raise the open file limit");
  return static_cast<std::int32_t>(std::min<rlim_t>(limit.rlim_cur, INT32_MAX));
}

/// A list or a variable would start an empty broker beside the real data.
Status check_new_directories(const std::vector<std::string>& paths) {
  for (const std::string& path : paths) {
    if (std::ranges::count(paths, path) > 1)
      return make_error(ErrorCode::kInvalidArgument, "the data directory is listed twice").at(path);
    std::error_code error;
    for (std::filesystem::path part = path;
         part.has_relative_path() && !std::filesystem::exists(part, error);
         part = part.parent_path()) {
      const std::string name = part.filename().string();
      if (!name.contains(',') && !name.contains("${")) continue;
      return make_error(ErrorCode::kInvalidArgument,
                        "this looks like a list or a variable; give each directory as its own "
                        "argument, or create this one first")
          .at(path);
    }
  }
  return {};
}

Result<broker::BrokerOptions> broker_options(const ServeArguments& arguments,
                                             const GivenSettings& settings) {
  broker::BrokerOptions options;
  ONCELOG_TRY(settings.apply(options));
  if (const Status moved = apply_listener_flags(arguments, options); !moved.ok())
    return settings.locate(moved.error());
  if (options.cluster && arguments.durability == "written") {
    return make_error(ErrorCode::kInvalidArgument,
                      "--durability written does not apply with process.roles=broker: replicas "
                      "acknowledge only flushed records");
  }
  if (!arguments.data_dirs.empty()) {
    if (!options.data_dirs.empty() && options.data_dirs != arguments.data_dirs) {
      log_event(Level::kWarn, "setting_ignored", "broker",
                "the directories on the command line take precedence over log.dirs");
    }
    options.data_dirs = arguments.data_dirs;
  }
  if (options.data_dirs.empty()) {
    return make_error(ErrorCode::kInvalidArgument,
                      "DIR is required unless log.dirs is set with --config or --override");
  }
  ONCELOG_TRY(check_new_directories(options.data_dirs));
  if (const Status valid =
          broker::check_cordoned_directories(options.data_dirs, options.cordoned_dirs);
      !valid.ok())
    return settings.locate(broker::setting_error(broker::kCordonedLogDirs, valid.error().message));
  if (arguments.commit == "journal") options.commit = CommitStrategy::kSharedJournal;
  if (arguments.commit == "per-log") options.commit = CommitStrategy::kPerLog;
  if (arguments.shards) options.shards = static_cast<std::int32_t>(*arguments.shards);
  if (arguments.no_auto_create) options.auto_create = false;
  if (arguments.partitions) options.partitions = static_cast<std::int32_t>(*arguments.partitions);
  if (arguments.partitions && options.cluster) options.cluster->partitions = options.partitions;
  if (arguments.durability == "written") options.log.durability = Durability::kWritten;
  return options;
}

/// Starts a broker on a copy-on-write view of the disk, so that a start which is refused, for
/// whatever reason, has changed nothing.
Status try_start(broker::BrokerOptions options) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<PreviewIo> view, preview_io());
  for (std::string& data_dir : options.data_dirs)
    data_dir = absolute_path(data_dir);
  std::vector<std::string> directories = options.data_dirs;
  if (!options.metadata_dir.empty()) {
    options.metadata_dir = absolute_path(options.metadata_dir);
    directories.push_back(options.metadata_dir);
  }
  options.io = view;
  options.driver = Driver::kCaller;
  options.is_trial = true;
  const broker::MutedEventLog muted;
  ONCELOG_TRY_ASSIGN(const std::unique_ptr<broker::EventLoop> loop, broker::EventLoop::make());
  Status started = broker::Broker::open(*loop, std::move(options)).status();
  if (started.ok()) return started;
  // The view keeps large writes in $TMPDIR, which the real start does not need.
  const Error& error = started.error();
  const bool is_unrelated =
      error.sys_errno != 0 && std::ranges::none_of(directories, [&error](const std::string& path) {
        return error.path.starts_with(path);
      });
  return is_unrelated ? Status() : started;
}

/// The trial has one thread, so it reads from the page cache, and replays only what it opens. A
/// refusal is confirmed with the whole journal.
Status check_start(const broker::BrokerOptions& options) {
  // Only reads through io_uring are merged.
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Io> io, make_system_io({.executor_threads = 1}));
  prefetch_data_dirs(*io, options.data_dirs);
  broker::BrokerOptions quick = options;
  quick.replays_partly = true;
  return try_start(std::move(quick)).ok() ? Status() : try_start(options);
}

broker::Server::Limits server_limits(const ServeArguments& arguments,
                                     const broker::BrokerOptions& options, std::int32_t files_max) {
  broker::Server::Limits limits;
  limits.connections_max = static_cast<std::size_t>(
      std::min<std::int64_t>({arguments.connections_max, options.connections_max, files_max / 3}));
  limits.broker_connections_min = static_cast<std::size_t>(std::clamp(files_max / 48, 8, 1'000));
  // By default, requests and journals have 64 MiB together.
  const std::int64_t mib = arguments.request_memory_mib.value_or(
      options.commit == CommitStrategy::kSharedJournal ? 32 : 64);
  limits.memory_bytes_max = static_cast<std::size_t>(mib) << 20;
  return limits;
}

void log_default_retention(const broker::Broker& node) {
  const broker::BrokerOptions& options = node.options();
  const broker::DynamicDefaults dynamic =
      options.cluster ? broker::dynamic_defaults_of(node.image(), options.node_id)
                      : broker::DynamicDefaults();
  Properties defaults;
  for (const auto& config : broker::describe_topic_config(options, {}, dynamic))
    defaults[config.name] = config.value.value_or("");
  const bool deletes =
      has_cleanup_policy(defaults, "delete") && (integer_of(defaults, "retention.ms", -1) >= 0 ||
                                                 integer_of(defaults, "retention.bytes", -1) >= 0);
  log_event(
      Level::kInfo, "default_retention", "broker",
      text("{} in topics without settings of their own: retention.ms={}, retention.bytes={}, "
           "cleanup.policy={}",
           deletes ? "old records are deleted" : "no record expires", defaults["retention.ms"],
           defaults["retention.bytes"], defaults["cleanup.policy"]));
}

void log_start(broker::Broker& node, const ServeArguments& arguments) {
  const broker::BrokerOptions& options = node.options();
  const broker::Listener& first =
      options.cluster ? options.cluster->listeners.front() : options.listeners.front();
  const std::string address = options.cluster || first.bound.host.empty()
                                  ? format_endpoint(first.advertised)
                                  : text("{}:{}", first.bound.host, first.bound.port);
  std::string commit = "per-log: each partition syncs its own segment";
  if (options.commit == CommitStrategy::kSharedJournal) {
    const auto size = [](std::int64_t bytes) {
      return bytes == 0 ? std::string("automatic") : text("{} bytes", bytes);
    };
    commit = text("journal: each shard has a journal (size: {}, memory: {})",
                  size(options.journal_bytes_max), size(options.journal_memory_bytes));
  } else if (arguments.commit == "auto") {
    commit += text(", because {} has Kafka's metadata log", options.metadata_dir);
  }
  warn_of_missing_users(node);
  log_event(Level::kInfo, "commit_strategy", "broker", commit);
  log_default_retention(node);
  std::string directories;
  for (const std::string& data_dir : options.data_dirs)
    directories += data_dir + ", ";
  log_event(Level::kInfo, "serving", address,
            text("{} topics in {}{}", node.topics().all().size(), directories,
                 node.store().io_description()));
}

/// Serves until a signal arrives or the cluster refuses the broker.
Status run_broker(broker::EventLoop& loop, broker::NetworkThreads& threads, broker::Broker& node,
                  broker::Server& server, const broker::Descriptor& signals,
                  const std::function<void()>& announce) {
  Status outcome;
  broker::ClusterMember* const member = node.cluster();
  const auto close_server = [&] { server.close(kPatienceMs, [&loop] { loop.stop(); }); };
  const auto stop = [&] { member != nullptr ? member->shut_down(close_server) : close_server(); };
  const auto start = [&] {
    outcome = server.start(threads.loops());
    outcome.ok() ? announce() : stop();
  };
  ONCELOG_TRY(loop.watch(signals.get(), EPOLLIN, [&](std::uint32_t) {
    log_event(Level::kInfo, "stopping", "broker", "");
    stop();
  }));
  if (member != nullptr) {
    member->when_serving(start);
    member->when_failed([&](const Error& error) {
      outcome = error;
      close_server();
    });
  } else {
    start();
  }
  ONCELOG_TRY(threads.start());
  loop.run();
  threads.stop();
  return outcome;
}

void connect_loops(broker::EventLoop& main, const std::vector<broker::EventLoop*>& loops,
                   const broker::TlsContexts& tls, broker::BrokerOptions& options) {
  options.network_loops.assign(loops.begin(), loops.end());
  // A single loop also drives the store, which saves two handoffs for each request.
  options.driver = loops.empty() ? Driver::kCaller : Driver::kOwnThread;
  if (!options.cluster) return;
  std::random_device random;
  broker::ClusterOptions& cluster = *options.cluster;
  cluster.seed = std::uint64_t{random()} << 32 | random();
  cluster.network = network_for(main, cluster.inter_broker_listener, options.security, tls);
  cluster.controller_network =
      network_for(main, cluster.controller_listener, options.security, tls);
  for (broker::EventLoop* const loop : loops)
    cluster.loop_networks.push_back(
        network_for(*loop, cluster.inter_broker_listener, options.security, tls));
}

Status serve(const ServeArguments& arguments) {
  ONCELOG_TRY_ASSIGN(const broker::Descriptor signals, catch_signals());
  const auto lines = std::make_shared<broker::LineWriter>(STDERR_FILENO);
  broker::set_line_writer(lines);
  std::optional<broker::ProgressWatch> progress;  // also covers the destructors of a stop
  ONCELOG_TRY_ASSIGN(const GivenSettings settings,
                     GivenSettings::load(arguments.config_file, arguments.overrides));
  ONCELOG_TRY_ASSIGN(broker::BrokerOptions options, broker_options(arguments, settings));
  ONCELOG_TRY_ASSIGN(const std::int32_t files_max, raise_file_limit());
  // Or each large request, and each one with many partitions, would fault its pages in again.
  keep_freed_memory(broker::RequestMemory::kOrdinaryBytesMax);
  ONCELOG_TRY_ASSIGN(const broker::TlsContexts tls, load_tls_contexts(options, settings));
  ONCELOG_TRY_ASSIGN(std::vector<broker::Server::Socket> sockets, bind_listeners(options, tls));
  warn_of_weak_security(options, sockets);
  broker::StatusService status;
  ONCELOG_TRY_ASSIGN(const StatusAddresses http, start_status_service(arguments, status));
  if (!http.monitoring.empty())
    log_event(Level::kInfo, "monitoring", http.monitoring, "/metrics, /livez and /readyz");
  ONCELOG_TRY_ASSIGN(const std::unique_ptr<broker::EventLoop> loop, broker::EventLoop::make());
  if (options.network_threads == 0)
    options.network_threads =
        std::clamp(files_max / 256, 1, broker::NetworkThreads::default_count());
  ONCELOG_TRY_ASSIGN(const auto threads,
                     broker::NetworkThreads::make(*loop, options.network_threads));
  options.logs_max = files_max / 2;
  connect_loops(*loop, threads->loops(), tls, options);
  progress.emplace(broker::ProgressReport("starting", kStalledSeconds));
  ONCELOG_TRY(check_start(options));
  log_event(Level::kInfo, "starting", "broker", text("oncelog {}", kVersion));
  ONCELOG_TRY_ASSIGN(const std::unique_ptr<broker::Broker> node,
                     broker::Broker::open(*loop, std::move(options)));
  if (node->options().driver == Driver::kCaller)
    ONCELOG_TRY(loop->drive(node->store().native_handle(), [&node] { node->store().poll(); }));

  broker::Server server(*loop, *node, std::move(sockets),
                        server_limits(arguments, node->options(), files_max));
  status.forward_to(loop.get(), broker::status_pages(*node, tls));
  if (!http.page.empty())
    log_event(Level::kInfo, "status_page", http.page, text("http://{}/", http.page));
  report_listeners(node->options());
  const Status outcome = run_broker(*loop, *threads, *node, server, signals, [&] {
    progress.reset();
    log_start(*node, arguments);
    broker::notify_ready();
  });
  status.forward_to(nullptr);
  const std::int64_t patience = kStalledSeconds + node->topics().log_count() / kLogsPerExtraSecond;
  progress.emplace(broker::ProgressReport("stopping", patience), abandon_stop);
  const Status closed = node->close();
  if (closed.ok() && outcome.ok()) log_event(Level::kInfo, "stopped", "broker", "");
  return outcome.ok() ? closed : outcome;
}

int check_serve_config(const ServeArguments& arguments) {
  ConfigCheck check;
  const bool is_valid = check.run([&]() -> Status {
    ONCELOG_TRY_ASSIGN(const GivenSettings settings,
                       GivenSettings::load(arguments.config_file, arguments.overrides, &check));
    ServeArguments completed = arguments;
    if (completed.data_dirs.empty() && check.refused().contains("log.dirs"))
      completed.data_dirs = {"."};
    ONCELOG_TRY_ASSIGN(const broker::BrokerOptions options, broker_options(completed, settings));
    ONCELOG_TRY(load_tls_contexts(options, settings));
    return monitoring_address(arguments).status();
  });
  return is_valid ? kExitFine : kExitTrouble;
}

}  // namespace

void add_serve(Cli& cli) {
  const auto arguments = std::make_shared<ServeArguments>();
  cli.add("serve",
          "Run a Kafka broker on one or more data directories, alone or in a cluster.\n"
          "With process.roles=broker in --config it joins a KRaft cluster. TLS, SASL and ACLs\n"
          "are off unless Kafka's settings (listeners, ssl.*, sasl.*, ...) turn them on.\n"
          "By default, records are synced to disk before they are acknowledged. A single node\n"
          "keeps them until a retention is set, and a broker in a cluster for seven days.\n"
          "Options take precedence over --config. In a cluster, listeners and\n"
          "advertised.listeners replace --listen, --port and --advertise.\n"
          "SIGTERM, SIGINT and SIGHUP shut it down cleanly.",
          "oncelog serve data & echo hello | kcat -b 127.0.0.1 -t greetings -P")
      .texts("DIR,--data", arguments->data_dirs,
             "data directories, one per disk; created if new (default: log.dirs)")
      .text("--listen", arguments->address,
            "HOST or HOST:PORT to listen on (default 127.0.0.1); moves the first of listeners")
      .number("--port", arguments->port, "port to listen on (default 9092); 0: any", 0, 65535)
      .text("--advertise", arguments->advertised,
            "HOST or HOST:PORT advertised to clients (default: the listen address)")
      .text("--config", arguments->config_file,
            "file of broker settings, such as Kafka's server.properties")
      .texts("--override", arguments->overrides,
             "NAME=VALUE of a broker setting, such as log.retention.hours=24; repeatable; an "
             "unsupported name is an error")
      .number("--status-port", arguments->status_port,
              "port of a status page on 127.0.0.1, with /metrics for Prometheus; 0: any", 0, 65535)
      .text("--monitoring", arguments->monitoring_address,
            "HOST:PORT for /metrics, /livez and /readyz only, without authentication")
      .flag("--check-config", arguments->check_config,
            "list all problems of the settings, and exit with 2 if one is an error; loads the "
            "certificates, but opens no port, data directory or bucket")
      .number("--partitions", arguments->partitions, "partition count of new topics (default 1)", 1,
              10'000)
      .flag("--no-auto-create", arguments->no_auto_create, "disable automatic topic creation")
      .choice("--durability", arguments->durability, {"durable", "written"},
              "written: acks=1 returns before the fsync, on a single node only; acks=all always "
              "waits for it")
      .choice("--commit", arguments->commit, {"auto", "journal", "per-log"},
              "sync one shared journal, or each partition's segment; auto: per-log only with "
              "Kafka's metadata log on a single node")
      .number("--shards", arguments->shards,
              "shards per data directory, each with its own thread and journal (default 1)", 1, 64)
      .number("--connections", arguments->connections_max,
              "maximum connections, capped at a third of the open file limit", 1, 1'000'000)
      .number("--request-memory", arguments->request_memory_mib,
              "memory for in-flight requests, in MiB (default 32; 64 with per-log syncs)", 1,
              1 << 20)
      .action([arguments] {
        if (arguments->check_config) return check_serve_config(*arguments);
        const Status served = serve(*arguments);
        return served.ok() ? kExitFine : fail(served.error());
      });
}

}  // namespace oncelog::tools
