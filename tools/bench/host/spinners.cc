// Starts and stops CPU-bound processes.
#include "tools/bench/host/spinners.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <string>

#include <spawn.h>

#include "tools/bench/peers/baseline.h"
#include "tools/common/child_process.h"
#include "tools/common/io_files.h"

namespace oncelog::tools::bench {

Result<Spinners> Spinners::start(int count) {
  Spinners spinners;
  std::string path = program_beside(kBaselineProgram);
  std::string mode = "spin";
  std::string option = "--ms";
  std::string longest = "60000";
  const std::array<char*, 5> arguments{path.data(), mode.data(), option.data(), longest.data(),
                                       nullptr};
  posix_spawn_file_actions_t actions{};
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
  int failed = 0;
  for (int i = 0; i < count && failed == 0; ++i) {
    ::pid_t process = 0;
    failed = ::posix_spawn(&process, path.c_str(), &actions, nullptr, arguments.data(), environ);
    if (failed == 0) spinners.processes_.push_back(process);
  }
  ::posix_spawn_file_actions_destroy(&actions);
  if (failed != 0) return make_error(ErrorCode::kIo, "cannot start the program").at(path);
  return spinners;
}

Spinners::~Spinners() {
  for (const ::pid_t process : processes_)
    ::kill(process, SIGKILL);
  for (const ::pid_t process : processes_)
    wait_for_child(process);
}

}  // namespace oncelog::tools::bench
