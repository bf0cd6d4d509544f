// Starts the broker and reads its address from its log.
#include "tools/bench/e2e/serve_process.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <fstream>
#include <string_view>
#include <thread>
#include <utility>

#include "tools/bench/peers/argument_vector.h"
#include "tools/common/child_process.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {

Result<std::unique_ptr<ServeProcess>> ServeProcess::start(const std::string& parent,
                                                          const std::vector<std::string>& options,
                                                          int timeout_ms) {
  ONCELOG_TRY_ASSIGN(TemporaryDirectory directory,
                     TemporaryDirectory::make_in(parent, "oncelog-bench"));
  const std::string log_path = directory.path() + "/serve.log";
  std::vector<std::string> words{"oncelog", "serve", directory.path() + "/data", "--listen",
                                 "127.0.0.1:0"};
  words.insert(words.end(), options.begin(), options.end());
  const std::vector<char*> arguments = argument_vector(words);
  const auto exec_serve = [&] {
    const int log = ::open(log_path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (log < 0 || ::dup2(log, STDOUT_FILENO) < 0 || ::dup2(log, STDERR_FILENO) < 0)
      return kExecFailedExitCode;
    ::setpgid(0, 0);  // Ctrl-C must not stop the broker before its clients
    ::execv("/proc/self/exe", arguments.data());
    return kExecFailedExitCode;
  };
  ONCELOG_TRY_ASSIGN(const pid_t pid, start_child(ChildLifetime::kDiesWithParent, exec_serve));
  auto process = std::make_unique<ServeProcess>(std::move(directory), pid);
  ONCELOG_TRY(process->await_address(log_path, timeout_ms));
  return process;
}

ServeProcess::ServeProcess(TemporaryDirectory directory, pid_t pid)
    : directory_(std::move(directory)), pid_(pid) {}

ServeProcess::~ServeProcess() {
  if (pid_ < 0) return;
  ::kill(pid_, SIGKILL);
  wait_for_child(pid_);
}

Status ServeProcess::await_address(const std::string& log_path, int timeout_ms) {
  constexpr std::string_view kServing = "event=serving about=";
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(timeout_ms);
  std::string last_line;
  while (pid_ >= 0 && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
    if (::waitpid(pid_, nullptr, WNOHANG) == pid_) pid_ = -1;
    std::ifstream log(log_path);
    for (std::string line; std::getline(log, line); last_line = line) {
      const std::size_t event = line.find(kServing);
      if (event == std::string::npos || log.eof()) continue;
      const std::size_t begin = event + kServing.size();
      address_ = line.substr(begin, line.find(' ', begin) - begin);
      return {};
    }
  }
  return make_error(ErrorCode::kIo,
                    text("the broker {}; its last message: {}",
                         pid_ < 0 ? "exited" : text("did not start in {} ms", timeout_ms),
                         last_line.empty() ? "none" : last_line));
}

}  // namespace oncelog::tools::bench
