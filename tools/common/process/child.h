// Forked processes that are connected to their parent by a channel.
//
// THREADS  the parent has one thread.
#pragma once

#include <sys/types.h>

#include <csignal>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "tools/common/process/channel.h"

namespace oncelog::tools {

struct ExitStatus {
  int code = 0;
  int signal = 0;  ///< that ended the process, or 0

  static ExitStatus from_waitpid(int status);
  bool ok() const { return code == 0 && signal == 0; }
  /// "exited with 3" or "was killed by signal 9".
  std::string describe() const;
};

class Child {
 public:
  /// Gets the child's end of the channel, and returns the exit code.
  using Body = std::function<int(const Channel& parent)>;

  /// The child is killed when this object is destroyed or the parent ends.
  static Result<Child> start(const Body& body);
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;
  Child(Child&& other) noexcept
      : pid_(std::exchange(other.pid_, -1)), channel_(std::move(other.channel_)) {}
  Child& operator=(Child&&) = delete;
  ~Child();

  const Channel& channel() const { return channel_; }
  void kill(int signal = SIGKILL) const;
  /// Closes the channel and waits until the process has ended. REQUIRES: called once.
  ExitStatus wait();

 private:
  Child(pid_t pid, Channel channel) : pid_(pid), channel_(std::move(channel)) {}

  pid_t pid_;
  Channel channel_;
};

/// Children that run concurrently and report to their parent. The caller numbers them.
class WorkerPool {
 public:
  /// REQUIRES: no running worker has this number.
  Status start(std::size_t worker, const Child::Body& body);
  std::size_t size() const { return workers_.size(); }
  bool empty() const { return workers_.empty(); }
  /// Does nothing for a worker that has ended.
  void kill(std::size_t worker, int signal) const;

  /// Waits briefly, and reports a message or the end of each worker that is ready. The callbacks
  /// may start workers.
  template <class Message>
  void poll(const std::function<void(std::size_t, Message&)>& on_message,
            const std::function<void(std::size_t, ExitStatus)>& on_exit) {
    for (const std::size_t worker : wait_ready()) {
      Message message{};
      if (workers_.at(worker).channel().receive(message) == Received::kMessage) {
        on_message(worker, message);
      } else {
        const ExitStatus status = workers_.extract(worker).mapped().wait();
        on_exit(worker, status);
      }
    }
  }

 private:
  std::vector<std::size_t> wait_ready() const;

  std::map<std::size_t, Child> workers_;
};

}  // namespace oncelog::tools
