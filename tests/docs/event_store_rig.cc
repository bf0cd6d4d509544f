// Every append has an expected version, so the offset of an event is known before it is sent. The
// event of an atomic append is "ID,STREAM,OFFSET,STREAM,OFFSET", and so names its other half.
#include "tests/docs/event_store_rig.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <sstream>
#include <utility>

namespace oncelog::test::docs::event_store {
namespace {

constexpr std::array kStreams{"orders", "invoices", "payments", "refunds",
                              "users",  "visits",   "audit",    "mail/inbox"};

struct StreamState {
  std::map<std::int64_t, std::string> stored;  // by offset
  std::map<std::int64_t, std::string> acknowledged;
  std::int64_t trim_sent = 0;
  std::int64_t trim_acknowledged = 0;

  bool has_lost(std::int64_t offset, const std::string& event) const {
    return stored.contains(offset) ? stored.at(offset) != event : offset >= trim_sent;
  }
};
using StreamStates = std::map<std::string, StreamState>;

std::map<std::int64_t, std::string> read_stream(Connection& connection, const std::string& name) {
  std::map<std::int64_t, std::string> events;
  for (std::string from = "any";;) {
    const std::string reply = connection.ask("READ " + name + ' ' + from + " 1000");
    if (reply.starts_with("ERR")) throw std::runtime_error(reply);
    if (reply.starts_with("OK")) return events;
    std::istringstream words(reply);
    for (std::string offset; words >> offset && offset != "OK";)
      words >> events[std::stoll(offset)];
    words >> from;
  }
}

/// Returns the refused events.
std::set<std::string> apply_lines(const std::string& lines, StreamStates& streams) {
  std::set<std::string> refused;
  std::istringstream words(lines);
  for (std::string kind, name; words >> kind >> name;) {
    if (kind == "refused") {
      refused.insert(name);
      continue;
    }
    StreamState& stream = streams.at(name);
    std::int64_t offset = 0;
    words >> offset;
    if (kind == "trimming") {
      stream.trim_sent = std::max(stream.trim_sent, offset);
    } else if (kind == "trimmed") {
      stream.trim_acknowledged = std::max(stream.trim_acknowledged, offset);
    } else {
      std::string event;
      words >> event;
      if (!stream.acknowledged.emplace(offset, event).second)
        throw std::runtime_error("two appends expected the same version, and succeeded: " + event);
    }
  }
  return refused;
}

bool lacks_a_half(const std::string& event, const StreamStates& streams) {
  std::istringstream fields(event);
  std::string id;
  std::getline(fields, id, ',');
  for (std::string name, offset;
       std::getline(fields, name, ',') && std::getline(fields, offset, ',');) {
    if (streams.at(name).has_lost(std::stoll(offset), event)) return true;
  }
  return false;
}

}  // namespace

Server::Server(const std::string& directory) {
  std::array<int, 2> output{};
  if (::pipe2(output.data(), O_CLOEXEC) != 0) throw std::runtime_error("cannot create a pipe");
  pid_ = ::fork();
  if (pid_ == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::chdir(directory.c_str()) == 0 && ::dup2(output[1], STDOUT_FILENO) >= 0)
      ::execl(ONCELOG_EVENT_STORE, "event_store", nullptr);
    ::_exit(127);
  }
  ::close(output[1]);
  std::array<char, 100> line{};
  const bool is_listening = ::read(output[0], line.data(), line.size()) > 0;
  ::close(output[0]);
  if (is_listening) return;
  stop(SIGKILL);
  throw std::runtime_error("the server did not start");
}

int Server::stop(int signal) {
  int status = -1;
  if (pid_ > 0 && ::kill(pid_, signal) == 0) ::waitpid(pid_, &status, 0);
  pid_ = -1;
  return status;
}

Connection::Connection(const std::string& directory)
    : socket_(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
  sockaddr_un address{AF_UNIX, {}};
  (directory + "/socket").copy(address.sun_path, sizeof address.sun_path - 1);
  if (::connect(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) return;
  ::close(socket_);
  throw Disconnected();
}

Connection::~Connection() {
  ::close(socket_);
}

void Connection::send(const std::string& request) const {
  const std::string line = request + '\n';
  if (::send(socket_, line.data(), line.size(), MSG_NOSIGNAL) != std::ssize(line))
    throw Disconnected();
}

std::string Connection::receive() {
  for (std::string reply;;) {
    while (!input_.contains('\n')) {
      std::array<char, 4096> chunk{};
      const ssize_t bytes = ::recv(socket_, chunk.data(), chunk.size(), 0);
      if (bytes <= 0) throw Disconnected();
      input_.append(chunk.data(), static_cast<std::size_t>(bytes));
    }
    const std::string line = input_.substr(0, input_.find('\n'));
    input_.erase(0, line.size() + 1);
    reply += line;
    if (line.starts_with("OK") || line.starts_with("ERR")) return reply;
    reply += '\n';
  }
}

std::string Connection::ask(const std::string& request) {
  send(request);
  return receive();
}

Writer::Writer(const std::string& directory, std::string name, Report report)
    : connection_(directory), name_(std::move(name)), report_(std::move(report)) {}

std::string Writer::version_of(const std::string& stream) {
  const std::string reply = connection_.ask("LAST " + stream + " any 1");
  if (reply.starts_with("ERR")) throw std::runtime_error(reply);
  return reply.substr(reply.rfind(' ') + 1);
}

bool Writer::append(const std::string& request, const std::string& event) {
  const std::string reply = connection_.ask("APPEND " + request);
  if (reply.starts_with("OK")) return true;
  if (!reply.starts_with("ERR OFFSET_CONFLICT") && !reply.starts_with("ERR BUSY"))
    throw std::runtime_error(request + ": " + reply);
  report_("refused " + event);
  return false;
}

void Writer::run_step(int step) {
  const auto place = static_cast<std::size_t>(step % kStepsPerLap);
  std::string event = name_ + '.' + std::to_string(step);
  const std::string stream = kStreams.at(place < 8    ? place
                                         : place < 12 ? 2 * (place - 8)
                                                      : place - 12);
  const std::string version = version_of(stream);
  const std::string position = stream + ' ' + version + ' ';
  if (place < 8) {
    if (append(position + event, event)) report_("appended " + position + event);
  } else if (place < 12) {
    const std::string other = kStreams.at(2 * (place - 8) + 1);
    const std::string other_version = version_of(other);
    const std::string other_position = other + ' ' + other_version + ' ';
    event += ',' + stream + ',' + version + ',' + other + ',' + other_version;
    if (append(position + event + ' ' + other_position + event, event))
      report_("paired " + position + event + " paired " + other_position + event);
  } else if (const std::int64_t start = std::stoll(version) / 2; start > 0) {
    const std::string trim = stream + ' ' + std::to_string(start);
    report_("trimming " + trim);
    const std::string reply = connection_.ask("TRIM " + trim);
    if (!reply.starts_with("OK")) throw std::runtime_error(trim + ": " + reply);
    report_("trimmed " + trim);
  }
}

std::string check(const std::string& directory, const std::string& lines) {
  Connection connection(directory);
  StreamStates streams;
  for (const char* const name : kStreams)
    streams[name].stored = read_stream(connection, name);
  const std::set<std::string> refused = apply_lines(lines, streams);
  for (const auto& [name, stream] : streams) {
    for (const auto& [offset, event] : stream.acknowledged) {
      if (stream.has_lost(offset, event)) return name + " has lost " + event;
    }
    for (const auto& [offset, event] : stream.stored) {
      if (offset < stream.trim_acknowledged) return name + " has the trimmed " + event;
      if (refused.contains(event)) return name + " has the refused " + event;
      if (lacks_a_half(event, streams)) return name + " has one half of " + event;
    }
  }
  return {};
}

}  // namespace oncelog::test::docs::event_store
