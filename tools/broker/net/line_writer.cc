// The thread is detached, because a write may never return.
#include "tools/broker/net/line_writer.h"

#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <string>
#include <thread>
#include <utility>

#include <poll.h>

#include "tools/broker/net/event_log.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

struct LineWriter::Shared {
  void write_all(std::string_view lines) const {
    while (!lines.empty()) {
      const ssize_t written = ::write(descriptor, lines.data(), lines.size());
      if (written < 0 && errno != EINTR && errno != EAGAIN) return;
      pollfd output{descriptor, POLLOUT, 0};
      if (written < 0) ::poll(&output, 1, -1);
      if (written > 0) lines.remove_prefix(static_cast<std::size_t>(written));
    }
  }

  void run() {
    std::unique_lock lock(mutex);
    while (true) {
      changed.wait(lock, [this] { return is_stopping || !waiting.empty(); });
      if (waiting.empty()) break;
      std::string lines = std::exchange(waiting, {});
      if (dropped > 0) {
        lines += format_event(Level::kWarn, "log_lines_dropped", "broker",
                              text("{} lines were dropped, because standard error was not read",
                                   std::exchange(dropped, 0))) +
                 '\n';
      }
      lock.unlock();
      write_all(lines);
      lock.lock();
    }
    has_stopped = true;
    changed.notify_all();
  }

  int descriptor = -1;
  std::size_t bytes_max = 0;
  std::mutex mutex;
  std::condition_variable changed;
  std::string waiting;
  std::size_t dropped = 0;
  bool is_stopping = false;
  bool has_stopped = false;
};

LineWriter::LineWriter(int descriptor, std::size_t bytes_max)
    : shared_(std::make_shared<Shared>()) {
  shared_->descriptor = descriptor;
  shared_->bytes_max = bytes_max;
  std::thread([shared = shared_] { shared->run(); }).detach();
}

LineWriter::~LineWriter() {
  std::unique_lock lock(shared_->mutex);
  shared_->is_stopping = true;
  shared_->changed.notify_all();
  shared_->changed.wait_for(lock, std::chrono::seconds(2), [this] { return shared_->has_stopped; });
}

void LineWriter::write(std::string_view line) {
  const std::lock_guard lock(shared_->mutex);
  if (shared_->waiting.size() >= shared_->bytes_max) {
    ++shared_->dropped;
    return;
  }
  shared_->waiting += line;
  shared_->changed.notify_all();
}

}  // namespace oncelog::tools::broker
