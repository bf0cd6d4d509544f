// Starts the Kafka peer's JVM and exchanges lines with it.
#include "tools/bench/peers/kafka_peer.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <fstream>
#include <vector>

#include <spawn.h>

#include "storage/io/os_error.h"
#include "tools/bench/measure/load.h"
#include "tools/bench/peers/argument_vector.h"
#include "tools/bench/peers/kafka_peer_source.h"
#include "tools/bench/workloads/value_lines.h"
#include "tools/common/child_process.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

/// The first compiler error or uncaught exception in a file, or else its last line.
std::string jvm_failure_in(const std::string& path) {
  std::ifstream file(path);
  std::string last = "java exited without a message";
  for (std::string line; std::getline(file, line);) {
    for (const char* marker : {"error: ", "Exception in thread"}) {
      if (const std::size_t at = line.find(marker); at != std::string::npos) return line.substr(at);
    }
    if (!line.empty()) last = line;
  }
  return last;
}

/// Whether the median of the last third of the rates is at most 3% above that of the third before.
bool is_steady(const std::vector<double>& rates) {
  constexpr std::ptrdiff_t kThirdMin = 5;
  const std::ptrdiff_t third = std::ssize(rates) / 3;
  if (third < kThirdMin) return false;
  const auto median_before = [third](std::vector<double>::const_iterator end) {
    std::vector<double> part(end - third, end);
    std::ranges::sort(part);
    return part[part.size() / 2];
  };
  return median_before(rates.end()) <= 1.03 * median_before(rates.end() - third);
}

}  // namespace

Status warm_up_jvm(std::int64_t minimum_ms, const std::function<Result<double>()>& run) {
  if (minimum_ms == 0) return {};
  const std::int64_t end_ns = real_clock().now_ns() + minimum_ms * 1'000'000;
  std::vector<double> rates;
  while (real_clock().now_ns() < end_ns || !is_steady(rates)) {
    ONCELOG_TRY_ASSIGN(const double rate, run());
    rates.push_back(rate);
  }
  return {};
}

Result<std::unique_ptr<KafkaPeer>> KafkaPeer::start(const std::string& class_path,
                                                    const std::string& scratch,
                                                    std::int64_t value_bytes) {
  const std::string source = scratch + "/LogPeer.java";
  if (!(std::ofstream(source) << kKafkaPeerSource << std::flush))
    return os_error(errno, "cannot write", source);
  const std::string values = scratch + "/values";
  ONCELOG_TRY(save_value_lines(values, value_bytes));
  std::unique_ptr<KafkaPeer> peer(new KafkaPeer);
  peer->errors_path_ = scratch + "/java.log";
  ONCELOG_TRY(peer->spawn(class_path, source, values));
  ONCELOG_TRY_ASSIGN(const Json greeting,
                     peer->read_response("--kafka-classpath needs JDK 25 or later, and the jars of "
                                         "kafka-storage 4.4 and its dependencies"));
  peer->version_ = greeting["version"].as_string();
  return peer;
}

Status KafkaPeer::spawn(const std::string& class_path, const std::string& source,
                        const std::string& values) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return os_error(errno, "cannot create a socket pair", {});
  channel_.reset(ends[0]);
  const UniqueFd remote(ends[1]);
  // Java encodes file names according to the locale. The heap size is a broker's default.
  std::vector<std::string> words{"env",
                                 "LC_ALL=C.UTF-8",
                                 "java",
                                 "-Xms1g",
                                 "-Xmx1g",
                                 "-XX:+AlwaysPreTouch",
                                 "-XX:-UsePerfData",
                                 "-cp",
                                 class_path,
                                 source,
                                 values};
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, remote.get(), STDIN_FILENO);
  ::posix_spawn_file_actions_adddup2(&actions, remote.get(), STDOUT_FILENO);
  ::posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, errors_path_.c_str(),
                                     O_WRONLY | O_CREAT, 0600);
  pid_t child = -1;
  const int failure = ::posix_spawn(&child, "/usr/bin/env", &actions, nullptr,
                                    argument_vector(words).data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  if (failure != 0) return os_error(failure, "cannot start java", {});
  process_ = child;
  return {};
}

KafkaPeer::~KafkaPeer() {
  if (process_ < 0) return;
  ::kill(process_, SIGKILL);
  wait_for_child(process_);
}

Result<Json> KafkaPeer::run(const std::string& request) {
  if (request.find_first_of("\r\n") != std::string::npos)
    return make_error(ErrorCode::kInvalidArgument, "--dir: Kafka needs a path without line breaks");
  const std::string line = request + '\n';
  if (::send(channel_.get(), line.data(), line.size(), MSG_NOSIGNAL) != std::ssize(line))
    return os_error(errno, "cannot send a request to Kafka's JVM", {});
  return read_response("Kafka's run failed");
}

Result<Json> KafkaPeer::read_response(std::string_view failure) {
  for (std::string line;;) {
    char next = 0;
    const ssize_t count = ::read(channel_.get(), &next, 1);
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0)
      return make_error(ErrorCode::kIo, text("{}: {}", failure, jvm_failure_in(errors_path_)));
    line += next;
    if (next != '\n') continue;
    if (line.starts_with('{')) return parse_json(line);
    line.clear();  // a warning of the JVM
  }
}

}  // namespace oncelog::tools::bench
