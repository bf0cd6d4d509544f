// Serializes messages and the progress line.
#include "tools/common/terminal.h"

#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <condition_variable>
#include <csignal>
#include <mutex>
#include <vector>

#include <poll.h>

#include "storage/base/thread_annotations.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

class Screen {
 public:
  void add(const Progress& progress) {
    const MutexLock lock(mutex_);
    active_.push_back(&progress);
  }
  void remove(const Progress& progress) {
    const MutexLock lock(mutex_);
    std::erase(active_, &progress);
    erase_line();
  }
  void draw(const Progress& progress) {
    const MutexLock lock(mutex_);
    if (active_.back() != &progress) return;
    winsize size{};
    const bool known = ::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0;
    std::fprintf(stderr, "\r\033[K%s", progress.line(known ? size.ws_col - 1U : 79U).c_str());
    drawn_ = true;
  }
  void write(std::FILE* stream, std::string_view bytes) {
    const MutexLock lock(mutex_);
    erase_line();
    std::fwrite(bytes.data(), 1, bytes.size(), stream);
  }

 private:
  void erase_line() ONCELOG_REQUIRES(mutex_) {
    if (drawn_) std::fputs("\r\033[K", stderr);
    drawn_ = false;
  }

  Mutex mutex_;
  std::vector<const Progress*> active_ ONCELOG_GUARDED_BY(mutex_);
  bool drawn_ ONCELOG_GUARDED_BY(mutex_) = false;
};

Screen& screen() {
  static Screen instance;
  return instance;
}

bool stdout_may_reach_terminal() {
  struct stat status {};
  return ::isatty(STDOUT_FILENO) != 0 ||
         (::fstat(STDOUT_FILENO, &status) == 0 && S_ISFIFO(status.st_mode));
}

void redraw_until_stopped(const std::stop_token& stop, const Progress& progress) {
  // Signals must interrupt the command's own threads.
  sigset_t signals;
  ::sigfillset(&signals);
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  std::mutex mutex;
  std::condition_variable_any timer;
  std::unique_lock lock(mutex);
  const auto stopped = [&] { return stop.stop_requested(); };
  while (!timer.wait_for(lock, stop, std::chrono::milliseconds(200), stopped))
    screen().draw(progress);
}

}  // namespace

void write_line(std::FILE* stream, std::string_view line) {
  screen().write(stream, std::string(line) + '\n');
}

bool stdout_reader_is_gone() {
  pollfd output{STDOUT_FILENO, 0, 0};
  return ::poll(&output, 1, 0) == 1 && (output.revents & (POLLERR | POLLHUP)) != 0;
}

Progress::Progress(std::string_view label, std::int64_t total_bytes, Output output)
    : label_(escape_controls(label)), total_bytes_(total_bytes) {
  if (::isatty(STDERR_FILENO) == 0) return;
  if (output == Output::kStream && stdout_may_reach_terminal()) return;
  screen().add(*this);
  screen().draw(*this);
  ticker_ =
      std::jthread([this](const std::stop_token& stop) { redraw_until_stopped(stop, *this); });
}

Progress::~Progress() {
  if (!ticker_.joinable()) return;
  ticker_.request_stop();
  ticker_.join();
  screen().remove(*this);
}

std::string Progress::line(std::size_t columns) const {
  const std::int64_t done = done_bytes_.load(std::memory_order_relaxed);
  std::string out = label_ + ": ";
  if (total_bytes_ > 0) out += text("{}%, ", std::min(done, total_bytes_) * 100 / total_bytes_);
  const double mib = static_cast<double>(done) / (1 << 20);
  if (done > 0) out += mib < 1024 ? text("{:.1f} MiB, ", mib) : text("{:.1f} GiB, ", mib / 1024);
  out += text("{} s", (std::chrono::steady_clock::now() - started_) / std::chrono::seconds(1));
  std::string_view shown = out;
  while (!shown.empty() && (shown.size() > columns || utf8_sequence_length(shown) == 0))
    shown.remove_prefix(1);
  return std::string(shown);
}

}  // namespace oncelog::tools
