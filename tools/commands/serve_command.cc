// `oncelog serve`: a Kafka broker on one data directory.
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <csignal>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "tools/broker/broker.h"
#include "tools/broker/event_log.h"
#include "tools/broker/net/event_loop.h"
#include "tools/broker/server.h"
#include "tools/broker/status/status_page.h"
#include "tools/commands/commands.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

using broker::Level;
using broker::log_event;

/// What is under way when the broker is asked to stop gets this long.
constexpr std::int64_t kPatienceMs = 2'000;
/// And closing the logs this long: what looks after services kills them after half a minute.
constexpr unsigned kCloseSecondsMax = 25;

struct ServeArguments {
  std::string data_dir;
  std::string address;
  std::int64_t port = 9092;
  std::string advertised;
  std::optional<std::int64_t> status_port;
  std::int64_t partitions = 1;
  std::int64_t connections_max = 10'000;
  std::int64_t request_memory_mib = 64;
  std::string durability;
  bool no_auto_create = false;
};

/// A descriptor that is readable when the process is asked to stop. Threads that begin later do not
/// take these signals either.
Result<broker::Descriptor> catch_signals() {
  sigset_t signals;
  ::sigemptyset(&signals);
  ::sigaddset(&signals, SIGTERM);
  ::sigaddset(&signals, SIGINT);
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  broker::Descriptor caught(::signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK));
  if (!caught.is_open()) return broker::system_error("cannot watch for signals");
  return caught;
}

/// Ends the process when closing takes too long. Nothing is lost then: the next start finds all
/// that was acknowledged, as after any other death.
void limit_closing() {
  std::signal(SIGALRM, [](int) {
    constexpr std::string_view kLate =
        "oncelog: shutdown timed out; unclosed logs are recovered at the next start\n";
    static_cast<void>(!::write(STDERR_FILENO, kLate.data(), kLate.size()));
    ::_exit(kExitTrouble);
  });
  ::alarm(kCloseSecondsMax);
}

/// What clients are told to connect to: HOST, HOST:PORT or, by default, where we listen. An address
/// with colons in it stands in brackets when a port follows.
Status set_advertised(broker::BrokerOptions& options, const std::string& advertised) {
  constexpr std::int32_t kPortMax = 65'535;
  const std::size_t colon = advertised.rfind(':');
  const bool is_bare_address = advertised.find(':') != colon && advertised.front() != '[';
  options.host = is_bare_address ? advertised : advertised.substr(0, colon);
  if (options.host.size() > 2 && options.host.front() == '[' && options.host.back() == ']')
    options.host = options.host.substr(1, options.host.size() - 2);
  if (colon == std::string::npos || is_bare_address) return {};
  const char* const end = advertised.data() + advertised.size();
  const auto parsed = std::from_chars(advertised.data() + colon + 1, end, options.port);
  const bool is_port =
      parsed.ec == std::errc{} && parsed.ptr == end && options.port > 0 && options.port <= kPortMax;
  if (is_port && !options.host.empty()) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    text("--advertise must be HOST or HOST:PORT, got \"{}\"", advertised));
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

Result<broker::BrokerOptions> broker_options(const ServeArguments& arguments, std::int32_t port) {
  broker::BrokerOptions options;
  options.data_dir = arguments.data_dir;
  options.host = arguments.address;
  options.port = port;
  if (!arguments.advertised.empty()) {
    ONCELOG_TRY(set_advertised(options, arguments.advertised));
  } else if (arguments.address == "0.0.0.0" || arguments.address == "::") {
    return make_error(ErrorCode::kInvalidArgument,
                      "--advertise is required when listening on a wildcard address");
  }
  options.auto_create = !arguments.no_auto_create;
  options.partitions = static_cast<std::int32_t>(arguments.partitions);
  if (arguments.durability == "written") options.log.durability = Durability::kWritten;
  return options;
}

/// On this machine only: the page asks nobody who he is.
Result<std::unique_ptr<broker::HttpServer>> serve_status(broker::EventLoop& loop,
                                                         broker::Broker& node, std::int64_t port) {
  ONCELOG_TRY_ASSIGN(broker::Descriptor socket,
                     broker::listen_on("127.0.0.1", static_cast<std::int32_t>(port)));
  const std::string address = text("127.0.0.1:{}", broker::port_of(socket));
  auto server =
      std::make_unique<broker::HttpServer>(loop, std::move(socket), broker::status_pages(node));
  ONCELOG_TRY(server->start());
  log_event(Level::kInfo, "status_page", address, text("http://{}/", address));
  return server;
}

Status serve(const ServeArguments& arguments) {
  ONCELOG_TRY_ASSIGN(const broker::Descriptor signals, catch_signals());
  ONCELOG_TRY_ASSIGN(const std::int32_t files_max, raise_file_limit());
  ONCELOG_TRY_ASSIGN(
      broker::Descriptor socket,
      broker::listen_on(arguments.address, static_cast<std::int32_t>(arguments.port)));
  const std::int32_t port = broker::port_of(socket);
  ONCELOG_TRY_ASSIGN(const std::unique_ptr<broker::EventLoop> loop, broker::EventLoop::make());
  // Clients that connect while logs are opened wait in the socket's queue.
  ONCELOG_TRY_ASSIGN(broker::BrokerOptions options, broker_options(arguments, port));
  options.logs_max = files_max / 2;
  ONCELOG_TRY_ASSIGN(const std::unique_ptr<broker::Broker> node,
                     broker::Broker::open(*loop, std::move(options)));

  broker::Server::Limits limits;
  limits.connections_max =
      static_cast<std::size_t>(std::min<std::int64_t>(arguments.connections_max, files_max / 3));
  limits.memory_bytes_max = static_cast<std::size_t>(arguments.request_memory_mib) << 20;
  broker::Server server(*loop, *node, std::move(socket), limits);
  ONCELOG_TRY(server.start());
  std::unique_ptr<broker::HttpServer> status;
  if (arguments.status_port) {
    ONCELOG_TRY_ASSIGN(status, serve_status(*loop, *node, *arguments.status_port));
  }
  ONCELOG_TRY(loop->watch(signals.get(), EPOLLIN, [&](std::uint32_t) {
    log_event(Level::kInfo, "stopping", "broker", "");
    server.close(kPatienceMs, [&] { loop->stop(); });
  }));
  log_event(Level::kInfo, "serving", text("{}:{}", arguments.address, port),
            text("{} topics in {}, {}", node->topics().all().size(), arguments.data_dir,
                 node->store().io_description()));
  loop->run();
  limit_closing();
  Status closed = node->close();
  if (closed.ok()) log_event(Level::kInfo, "stopped", "broker", "");
  return closed;
}

}  // namespace

void add_serve(Cli& cli) {
  const auto arguments = std::make_shared<ServeArguments>();
  cli.add("serve",
          "Run a single-node Kafka broker on a data directory.\n"
          "For development, tests and small deployments; no replication, TLS or SASL.\n"
          "By default, records are synced to disk before they are acknowledged. Existing topics\n"
          "of unknown configuration get retention.ms=-1. SIGTERM shuts down cleanly.",
          "oncelog serve data & echo hello | kcat -b 127.0.0.1 -t greetings -P")
      .path("DIR,--data", arguments->data_dir, "data directory; created if missing")
      .text("--listen", arguments->address, "address to listen on (default 127.0.0.1)")
      .number("--port", arguments->port, "port to listen on; 0: any", 0, 65535)
      .text("--advertise", arguments->advertised,
            "HOST or HOST:PORT advertised to clients (default: the listen address)")
      .number("--status-port", arguments->status_port,
              "port of a status page on 127.0.0.1, with /metrics for Prometheus; 0: any", 0, 65535)
      .number("--partitions", arguments->partitions, "default partition count of new topics", 1,
              10'000)
      .flag("--no-auto-create", arguments->no_auto_create, "disable automatic topic creation")
      .choice("--durability", arguments->durability, {"durable", "written"},
              "durability of acks=1; acks=all always waits for fsync")
      .number("--connections", arguments->connections_max,
              "maximum connections, capped at a third of the open file limit", 1, 1'000'000)
      .number("--request-memory", arguments->request_memory_mib,
              "memory for in-flight requests, in MiB", 1, 1 << 20)
      .action([arguments] {
        if (arguments->address.empty()) arguments->address = "127.0.0.1";
        const Status served = serve(*arguments);
        return served.ok() ? kExitFine : fail(served.error());
      });
}

}  // namespace oncelog::tools
