// Drives a store from an epoll loop: appends each line of a pipe, and prints it once it is durable.
//
//   c++ -std=c++20 epoll.cc $(pkg-config --cflags --libs oncelog) -o epoll && seq 3 | ./epoll data
#include <sys/epoll.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <ctime>
#include <span>
#include <string>
#include <utility>

#include <oncelog/store.h>

namespace {

/// Callbacks run inside Store::poll, on the loop's thread, so this class needs no lock.
class LineWriter {
 public:
  explicit LineWriter(oncelog::Log& log) : log_(log) {}

  void read_input() {
    std::array<char, 4096> chunk{};
    const ssize_t size = ::read(STDIN_FILENO, chunk.data(), chunk.size());
    failed_ |= size < 0;
    at_end_ = size <= 0;
    for (const char c : std::span(chunk).first(at_end_ ? 0 : static_cast<std::size_t>(size))) {
      if (c == '\n') {
        append_line();
      } else {
        line_ += c;
      }
    }
    if (at_end_ && !line_.empty()) append_line();
  }

  /// Backpressure: a full append queue would fail with kBusy.
  bool wants_input() const { return !at_end_ && !failed_ && pending_ < 32; }
  bool is_done() const { return !wants_input() && pending_ == 0; }
  bool failed() const { return failed_; }

 private:
  void append_line() {
    oncelog::RecordBatchBuilder batch;
    batch.add({.timestamp_ms = std::time(nullptr) * 1000, .value = line_});
    ++pending_;
    log_.append(std::move(batch).finish(), {}, [this, line = line_](const auto& result) {
      --pending_;
      if (result.ok()) {
        std::printf("%lld: %s\n", static_cast<long long>(result->first_offset), line.c_str());
      } else {
        std::fprintf(stderr, "%s\n", to_string(result.error()).c_str());
        failed_ = true;
      }
    });
    line_.clear();
  }

  oncelog::Log& log_;
  std::string line_;
  int pending_ = 0;
  bool at_end_ = false;
  bool failed_ = false;
};

bool watch(int epoll, int fd, bool enable) {
  epoll_event event{.events = EPOLLIN, .data = {.fd = fd}};
  return ::epoll_ctl(epoll, enable ? EPOLL_CTL_ADD : EPOLL_CTL_DEL, fd, &event) == 0;
}

bool run_loop(int epoll, oncelog::Store& store, LineWriter& writer) {
  if (!watch(epoll, store.native_handle(), true)) return false;
  for (bool reading = false; !writer.is_done();) {
    if (reading != writer.wants_input()) {
      reading = !reading;
      if (!watch(epoll, STDIN_FILENO, reading)) return false;
    }
    epoll_event event{};
    if (::epoll_wait(epoll, &event, 1, -1) < 0) {
      if (errno != EINTR) return false;
    } else if (event.data.fd == STDIN_FILENO) {
      writer.read_input();
    } else {
      store.poll();
    }
  }
  return true;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) {
    std::fputs("usage: COMMAND | epoll DIR\n", stderr);
    return 2;
  }
  // On an error, `value` prints it and aborts.
  const auto store =
      oncelog::Store::open({.data_dirs = {argv[1]}, .driver = oncelog::Driver::kCaller}).value();
  const auto log = store->open_log({.topic = "lines", .partition = 0}).value();
  LineWriter writer(*log);
  const bool finished = run_loop(::epoll_create1(EPOLL_CLOEXEC), *store, writer);
  if (!finished) std::perror("epoll");
  return store->close().ok() && finished && !writer.failed() ? 0 : 1;
}
