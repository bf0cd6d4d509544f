// Opens the store, accepts connections on the loopback address, and passes requests to handlers.
//
//   single_broker DATA_DIR PORT TOPIC[:PARTITIONS]...
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <thread>

#include <netinet/in.h>
#include <netinet/tcp.h>

#include "broker.h"

namespace example {
namespace {

constexpr std::int32_t kNodeId = 1;
constexpr std::string_view kHost = "127.0.0.1";

void metadata(Call& call) {
  const auto& known = call.broker.partition_counts;
  const std::int64_t asked = call.in.length();
  const bool wants_all = asked == (call.version == 0 ? 0 : -1);
  auto topics = wants_all ? known : std::map<std::string, std::int32_t>();
  for (std::int64_t i = 0; i < asked; ++i) {
    const std::string name = call.in.string();
    topics[name] = known.contains(name) ? known.at(name) : 0;
  }
  if (call.version >= 4) call.in.flag();  // whether to create missing topics
  Writer& out = call.throttle_time(3);
  out.length(1).int32(kNodeId).string(kHost).int32(call.broker.port);
  if (call.version >= 1) out.null_string();              // the rack
  if (call.version >= 2) out.string("oncelog-example");  // the cluster
  if (call.version >= 1) out.int32(kNodeId);             // the controller
  out.length(std::ssize(topics));
  for (const auto& [name, count] : topics) {
    out.int16(count > 0 ? 0 : kafka_error_of(oncelog::ErrorCode::kNotFound)).string(name);
    if (call.version >= 1) out.flag(false);  // not internal
    out.length(count);
    for (std::int32_t partition = 0; partition < count; ++partition) {
      out.int16(0).int32(partition).int32(kNodeId);           // the leader
      if (call.version >= 7) out.int32(-1);                   // no leader epoch
      out.length(1).int32(kNodeId).length(1).int32(kNodeId);  // the replicas and the ISR
      if (call.version >= 5) out.length(0);                   // the offline replicas
    }
  }
}

void find_coordinator(Call& call) {
  call.in.string();                       // this broker coordinates every key
  if (call.version >= 1) call.in.flag();  // a group or a transactional id
  call.version >= 1 ? call.out.int32(0).int16(0).null_string() : call.out.int16(0);
  call.out.int32(kNodeId).string(kHost).int32(call.broker.port);
}

void api_versions(Call& call);

struct Api {
  std::int16_t key, first_version, last_version, first_flexible_version;
  void (*handle)(Call&);
};
/// To serve another request, add a row. librdkafka disables features unless Produce,
/// FindCoordinator and InitProducerId start at version 0.
constexpr auto kApis = std::to_array<Api>({
    {0, 0, 7, 9, produce},
    {1, 4, 10, 12, fetch},
    {2, 1, 5, 6, list_offsets},
    {3, 0, 7, 9, metadata},
    {8, 2, 7, 8, offset_commit},
    {9, 1, 7, 6, offset_fetch},
    {10, 0, 2, 3, find_coordinator},
    {18, 0, 2, 3, api_versions},
    {22, 0, 4, 2, init_producer_id},
    {24, 0, 2, 3, add_partitions_to_txn},
    {25, 0, 2, 3, add_offsets_to_txn},
    {26, 0, 2, 3, end_txn},
    {28, 0, 3, 3, txn_offset_commit},
});

/// A client starts with its newest version, and learns ours from a response of version 0.
void api_versions(Call& call) {
  const bool is_known = call.version <= 2;
  if (!is_known) call.in.rest = {};
  call.out.int16(is_known ? 0 : kafka_error_of(oncelog::ErrorCode::kUnsupported));
  call.out.length(std::ssize(kApis));
  for (const Api& api : kApis)
    call.out.int16(api.key).int16(api.first_version).int16(api.last_version);
  if (is_known && call.version >= 1) call.out.int32(0);
}

void handle_request(Call& call) {
  call.key = call.in.int16();
  call.version = call.in.int16();
  call.out.int32(call.in.int32());  // the correlation id
  call.in.nullable_string();        // the client id
  const auto* const api = std::ranges::find(kApis, call.key, &Api::key);
  if (api != kApis.end() && api->handle == api_versions) return api_versions(call);
  if (api == kApis.end() || call.version < api->first_version || call.version > api->last_version)
    throw BadRequest("no version " + std::to_string(call.version) + " of API " +
                     std::to_string(call.key));
  call.in.flexible = call.out.flexible = call.version >= api->first_flexible_version;
  call.in.tags();
  call.out.tags();
  api->handle(call);
  call.in.tags();
  call.out.tags();
  if (!call.in.rest.empty()) throw BadRequest("the request continues after its last field");
}

/// Calls `transfer`, which is `recv` or `send`, until it has moved all bytes.
template <class Transfer>
bool transfer_all(Transfer transfer, int socket, std::span<std::byte> bytes, int flags = 0) {
  while (!bytes.empty()) {
    const ssize_t moved = transfer(socket, bytes.data(), bytes.size(), flags | MSG_NOSIGNAL);
    if (moved == 0 || (moved < 0 && errno != EINTR)) return false;
    if (moved > 0) bytes = bytes.subspan(static_cast<std::size_t>(moved));
  }
  return true;
}

/// Runs a connection's requests one at a time, so that its responses are in order. The number of
/// connections therefore bounds the requests in flight. A request that is malformed or too large
/// closes the connection.
void serve(const Broker& broker, int socket) {
  try {
    for (std::array<std::byte, 4> prefix{}; transfer_all(::recv, socket, prefix);) {
      const std::uint64_t size = Reader{prefix}.integer(4);
      if (size > kRequestBytesMax) throw BadRequest(std::to_string(size) + " bytes are too many");
      const auto memory = std::make_shared<std::vector<std::byte>>(size);
      if (!transfer_all(::recv, socket, *memory)) break;
      Call call{broker, memory, {*memory}};
      handle_request(call);
      if (!call.responds) continue;
      if (!transfer_all(::send, socket, Writer().int32(std::ssize(call.out.bytes)).bytes,
                        MSG_MORE) ||
          !transfer_all(::send, socket, call.out.bytes))
        break;
    }
  } catch (const BadRequest& error) {
    std::fprintf(stderr, "closing a connection: %s\n", error.what());
  }
  ::close(socket);
}

/// Returns the socket. With port 0, the system chooses a port.
Result<int> listen_on(std::int32_t& port) {
  sockaddr_in address{
      AF_INET, htons(static_cast<std::uint16_t>(port)), {htonl(INADDR_LOOPBACK)}, {}};
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof(address);
  const int on = 1;
  const int listener = ::socket(AF_INET, SOCK_STREAM, 0);
  if (::setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) != 0 ||
      ::setsockopt(listener, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) != 0 ||
      ::bind(listener, generic, size) != 0 || ::listen(listener, SOMAXCONN) != 0 ||
      ::getsockname(listener, generic, &size) != 0) {
    oncelog::Error error = make_error(oncelog::ErrorCode::kIo, "cannot listen");
    error.sys_errno = errno;
    return std::move(error).at("port " + std::to_string(port));
  }
  port = ntohs(address.sin_port);
  return listener;
}

Result<oncelog::Backend> open_backend(const std::string& data_dir,
                                      const std::vector<oncelog::TopicOptions>& topics) {
  oncelog::StoreOptions options = oncelog::broker_preset({data_dir});
  options.listener = oncelog::application_preset(data_dir).listener;  // prints warnings and errors
  return oncelog::Backend::open(options, topics, {.coordinator = {.resume_after_timeout = true}});
}

/// Serves until SIGINT or SIGTERM.
Status run(Broker& broker, const std::vector<std::string>& arguments) {
  const auto number = [](const std::string& text) {
    const bool is_valid = !text.empty() && text.size() <= 5 && std::ranges::all_of(text, ::isdigit);
    return is_valid ? std::stoi(text) : -1;
  };
  broker.port = arguments.size() >= 4 ? number(arguments[2]) : -1;
  if (broker.port < 0 || broker.port > 65535) {
    return make_error(oncelog::ErrorCode::kInvalidArgument,
                      "usage: single_broker DATA_DIR PORT TOPIC[:PARTITIONS]...");
  }
  std::vector<oncelog::TopicOptions> topics;
  for (const std::string& topic : std::span(arguments).subspan(3)) {
    const std::size_t colon = topic.find(':');
    const int partitions = colon == std::string::npos ? 1 : number(topic.substr(colon + 1));
    if (topic.starts_with('-') || partitions < 0)
      return make_error(oncelog::ErrorCode::kInvalidArgument, "not TOPIC[:PARTITIONS]: " + topic);
    topics.push_back({topic.substr(0, colon), partitions});
  }
  sigset_t stops;  // blocked before any thread starts, so that only `sigwait` receives them
  ::sigemptyset(&stops);
  ::sigaddset(&stops, SIGINT);
  ::sigaddset(&stops, SIGTERM);
  ::pthread_sigmask(SIG_BLOCK, &stops, nullptr);

  ONCELOG_TRY_ASSIGN(const int listener, listen_on(broker.port));
  ONCELOG_TRY_ASSIGN(broker.backend, open_backend(arguments[1], topics));
  for (const oncelog::LogSummary& log : broker.backend.store->logs()) {
    if (std::ranges::count(topics, log.name.topic, &oncelog::TopicOptions::name) > 0)
      broker.partition_counts[log.name.topic] = log.name.partition + 1;
  }
  std::thread([&broker, listener] {
    for (;;) {
      const int socket = ::accept(listener, nullptr, nullptr);
      socket >= 0 ? std::thread(serve, std::cref(broker), socket).detach()
                  : std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
  }).detach();
  std::printf("listening on %s:%d\n", kHost.data(), broker.port);
  std::fflush(stdout);
  int signal = 0;
  ::sigwait(&stops, &signal);
  return broker.backend.close();  // ends the calls of all connections
}

}  // namespace
}  // namespace example

int main(int count, char** arguments) {
  example::Broker broker;
  const oncelog::Status status = example::run(broker, {arguments, arguments + count});
  if (!status.ok()) std::fprintf(stderr, "%s\n", to_string(status.error()).c_str());
  std::_Exit(status.ok() ? 0 : 1);  // the threads of the connections still refer to `broker`
}
