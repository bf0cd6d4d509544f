// The registry of scratch directories, the signal handler and the hidden command.
#include "tools/common/scratch_cleanup.h"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <charconv>
#include <climits>
#include <filesystem>
#include <memory>
#include <mutex>
#include <sstream>
#include <vector>

#include "tools/common/interrupt.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

constexpr std::size_t kScratchSlots = 16;
constexpr auto kCleanupCommand = std::to_array("remove-scratch");

/// Fixed storage, because the signal handler reads it.
struct ScratchSlot {
  std::atomic<bool> is_used{false};
  std::array<char, PATH_MAX> path{};
};
std::array<ScratchSlot, kScratchSlots> scratch_slots;
std::mutex scratch_mutex;             // serializes changes of the slots
std::atomic<pid_t> scratch_owner{0};  // forked children inherit the handler, but own nothing

bool has_scratch_name(const std::filesystem::path& path) {
  return path.filename().string().starts_with("oncelog-");
}

void exec_cleanup(int number) {
  auto program = std::to_array("oncelog");
  auto command = kCleanupCommand;
  auto separator = std::to_array("--");
  std::array<char, 16> digits{};
  std::to_chars(digits.data(), &digits.back(), number);
  constexpr std::size_t kFixed = 4;
  std::array<char*, kFixed + kScratchSlots + 1> words{program.data(), command.data(),
                                                      separator.data(), digits.data()};
  std::size_t count = kFixed;
  for (ScratchSlot& slot : scratch_slots) {
    if (slot.is_used) words[count++] = slot.path.data();
  }
  // The signals remain blocked, so a second Ctrl-C does not stop the cleanup.
  if (count > kFixed && ::getpid() == scratch_owner) ::execv("/proc/self/exe", words.data());
  exit_by_signal(number);
}

std::vector<pid_t> child_processes() {
  std::vector<pid_t> children;
  std::error_code error;
  for (std::filesystem::directory_iterator entry("/proc", error), end; !error && entry != end;
       entry.increment(error)) {
    pid_t process = 0;
    if (!(std::istringstream(entry->path().filename()) >> process)) continue;
    // Succeeds only for a child of this process, and does not reap it.
    siginfo_t state{};
    if (::waitid(P_PID, static_cast<id_t>(process), &state, WEXITED | WNOHANG | WNOWAIT) == 0)
      children.push_back(process);
  }
  return children;
}

/// Workers that are still running would create new files.
void end_descendants() {
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  for (bool ended_some = true; ended_some;) {
    ended_some = false;
    for (const pid_t child : child_processes())
      ended_some |= ::kill(child, SIGKILL) == 0 && ::waitpid(child, nullptr, 0) == child;
  }
}

void remove_scratch(const std::string& path) {
  constexpr int kAttempts = 10;  // an orphaned worker may be completing its last system call
  std::error_code error;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    std::filesystem::remove_all(path, error);
    if (!error) return;
  }
  print_error(text("cannot remove {}: {}", path, error.message()));
}

}  // namespace

void add_scratch_cleanup(Cli& cli) {
  struct Arguments {
    std::int64_t signal_number = 0;
    std::vector<std::string> paths;
  };
  scratch_owner = ::getpid();
  const auto arguments = std::make_shared<Arguments>();
  cli.add_hidden(kCleanupCommand.data())
      .required_number("SIGNAL", arguments->signal_number, "signal to exit with", 1, SIGTERM)
      .paths("DIR", arguments->paths, "scratch directories")
      .action([arguments]() -> int {
        end_descendants();
        for (const std::string& path : arguments->paths) {
          if (has_scratch_name(path)) remove_scratch(path);
        }
        exit_by_signal(static_cast<int>(arguments->signal_number));
      });
}

void register_scratch(const std::string& path) {
  if (::getpid() != scratch_owner || !has_scratch_name(path) || path.size() >= PATH_MAX) return;
  const std::lock_guard lock(scratch_mutex);
  handle_interrupts(exec_cleanup);
  for (ScratchSlot& slot : scratch_slots) {
    if (slot.is_used) continue;
    slot.path.at(path.copy(slot.path.data(), path.size())) = '\0';
    slot.is_used = true;
    return;
  }
}

void unregister_scratch(const std::string& path) {
  if (::getpid() != scratch_owner) return;
  const std::lock_guard lock(scratch_mutex);
  for (ScratchSlot& slot : scratch_slots) {
    if (path == slot.path.data()) slot.is_used = false;
  }
}

}  // namespace oncelog::tools
