// Processes of the clients' tests.
#include "tests/tools/broker/clients/running_broker.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include <gtest/gtest.h>

#include "tests/source_dir.h"
#include "tests/support/waiting.h"

namespace oncelog::tools {
namespace {

/// The value behind `about=` in the line of an event; empty when it was not there.
std::string about(const std::string& log, const std::string& event) {
  const std::size_t line = log.find(" event=" + event + " about=");
  if (line == std::string::npos) return {};
  const std::size_t begin = log.find("about=", line) + 6;
  return log.substr(begin, log.find(' ', begin) - begin);
}

}  // namespace

RunningBroker::RunningBroker(std::string arguments) : arguments_(std::move(arguments)) {
  start();
}

RunningBroker::~RunningBroker() {
  kill();
}

void RunningBroker::start() {
  const std::string port =
      address_.empty() ? std::string("0") : address_.substr(address_.rfind(':') + 1);
  const std::string command = std::string("exec ") + ONCELOG_PROGRAM + " serve " +
                              directory_.string() + " --port " + port + ' ' + arguments_;
  std::array<int, 2> pipe{};
  ASSERT_EQ(::pipe2(pipe.data(), O_CLOEXEC), 0);
  process_ = ::fork();
  if (process_ == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);  // with a test that dies
    ::dup2(pipe[1], STDERR_FILENO);
    ::execl("/bin/sh", "sh", "-c", command.c_str(), nullptr);
    ::_exit(127);
  }
  ::close(pipe[1]);
  log_.clear();
  std::array<char, 4096> part{};
  while (about(log_, "serving").empty()) {
    const ssize_t got = ::read(pipe[0], part.data(), part.size());
    ASSERT_GT(got, 0) << "the broker did not start: " << log_;
    log_.append(part.data(), static_cast<std::size_t>(got));
  }
  address_ = about(log_, "serving");
  status_address_ = about(log_, "status_page");
  listener_ = std::thread([this, from = pipe[0]] { listen_to(from); });
}

/// A full pipe would stop the broker.
void RunningBroker::listen_to(int pipe) {
  std::array<char, 4096> part{};
  while (true) {
    const ssize_t got = ::read(pipe, part.data(), part.size());
    if (got <= 0) break;
    const std::lock_guard lock(mutex_);
    log_.append(part.data(), static_cast<std::size_t>(got));
  }
  ::close(pipe);
}

std::string RunningBroker::log() {
  const std::lock_guard lock(mutex_);
  return log_;
}

int RunningBroker::wait() {
  int status = 0;
  ::waitpid(std::exchange(process_, -1), &status, 0);
  if (listener_.joinable()) listener_.join();
  return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

void RunningBroker::kill() {
  if (process_ <= 0) return;
  ::kill(process_, SIGKILL);
  wait();
}

int RunningBroker::stop(int signal) {
  if (process_ <= 0) return -1;
  ::kill(process_, signal);
  return wait();
}

Output run_shell(const std::string& command) {
  const test::TempDirectory folder;
  const std::string script = folder.string() + "/script.sh";
  if (std::FILE* const file = std::fopen(script.c_str(), "wb"); file != nullptr) {
    std::fputs(command.c_str(), file);
    std::fclose(file);
  }
  Output output;
  std::FILE* const pipe = ::popen(
      ("timeout " + std::to_string(test::kHangMs / 1000) + " bash " + script + " 2>&1").c_str(),
      "r");
  if (pipe == nullptr) return output;
  std::array<char, 65536> part{};
  while (const std::size_t got = std::fread(part.data(), 1, part.size(), pipe))
    output.text.append(part.data(), got);
  const int status = ::pclose(pipe);
  output.exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
  return output;
}

bool has_program(const std::string& name) {
  return run_shell("command -v " + name).exit_code == 0;
}

bool has_kafkajs() {
  return run_shell("NODE_PATH=" ONCELOG_SOURCE_DIR
                   "/build/kafkajs/node_modules node -e 'require(\"kafkajs\")'")
             .exit_code == 0;
}

Output run_kafkajs(const std::string& arguments) {
  // KafkaJS 2.2 sets a negative timeout, which Node.js reports on standard error.
  return run_shell("NODE_NO_WARNINGS=1 NODE_PATH=" ONCELOG_SOURCE_DIR
                   "/build/kafkajs/node_modules node " +
                   std::string(ONCELOG_SOURCE_DIR) +
                   "/tests/tools/broker/clients/kafkajs_client.js " + arguments);
}

}  // namespace oncelog::tools
