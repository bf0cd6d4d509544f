// `oncelog serve` as a process of its own, which tests kill and start again; and other programs.
#pragma once

#include <sys/types.h>

#include <csignal>
#include <mutex>
#include <string>
#include <thread>

#include "tests/support/golden.h"

namespace oncelog::tools {

/// A broker on a directory of its own. It keeps its port over restarts.
class RunningBroker {
 public:
  /// `arguments` are added to the command line. Returns when clients are served.
  explicit RunningBroker(std::string arguments = "");
  RunningBroker(const RunningBroker&) = delete;
  RunningBroker& operator=(const RunningBroker&) = delete;
  ~RunningBroker();

  const std::string& address() const { return address_; }
  /// Of its status page, when it was asked for one.
  const std::string& status_address() const { return status_address_; }
  /// Ends it by SIGKILL, wherever it is.
  void kill();
  void start();
  /// Asks it to end; gives its exit code, -1 when a signal ended it.
  int stop(int signal = SIGTERM);
  /// What it has said since its last start.
  std::string log();

 private:
  void listen_to(int pipe);
  int wait();

  const test::TempDirectory directory_;
  const std::string arguments_;
  std::string address_;
  std::string status_address_;
  pid_t process_ = -1;
  std::thread listener_;
  std::mutex mutex_;
  std::string log_;  // guarded by mutex_
};

struct Output {
  int exit_code = -1;
  std::string text;  ///< stdout and stderr
};
/// Runs a shell command, for a minute at most.
Output run_shell(const std::string& command);
bool has_program(const std::string& name);

/// kafkajs, which lies in build/kafkajs; see kafkajs_client.js.
bool has_kafkajs();
Output run_kafkajs(const std::string& arguments);

inline constexpr const char* kNoKcat = "no kcat: install Debian's package kcat";
inline constexpr const char* kNoKafkajs =
    "no kafkajs: install Debian's package nodejs, then npm install --prefix build/kafkajs kafkajs";

}  // namespace oncelog::tools
