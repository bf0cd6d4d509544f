// Starts, polls and ends child processes.
#include "tools/common/process/child.h"

#include <sys/wait.h>

#include <poll.h>

#include "storage/base/assert.h"
#include "tools/common/child_process.h"

namespace oncelog::tools {

ExitStatus ExitStatus::from_waitpid(int status) {
  if (WIFSIGNALED(status)) return {.signal = WTERMSIG(status)};
  return {.code = WEXITSTATUS(status)};
}

std::string ExitStatus::describe() const {
  return signal != 0 ? "was killed by signal " + std::to_string(signal)
                     : "exited with " + std::to_string(code);
}

Result<Child> Child::start(const Body& body) {
  ONCELOG_TRY_ASSIGN(auto ends, Channel::make_pair());
  const auto run = [&] {
    ends.first = {};
    return body(ends.second);
  };
  ONCELOG_TRY_ASSIGN(const pid_t pid, start_child(ChildLifetime::kDiesWithParent, run));
  return Child(pid, std::move(ends.first));
}

Child::~Child() {
  if (pid_ < 0) return;
  kill();
  wait();
}

void Child::kill(int signal) const {
  if (pid_ > 0) ::kill(pid_, signal);
}

ExitStatus Child::wait() {
  ONCELOG_ASSERT(pid_ > 0);
  channel_ = {};
  return ExitStatus::from_waitpid(wait_for_child(std::exchange(pid_, -1)));
}

Status WorkerPool::start(std::size_t worker, const Child::Body& body) {
  ONCELOG_TRY_ASSIGN(Child child, Child::start(body));
  workers_.emplace(worker, std::move(child));
  return {};
}

void WorkerPool::kill(std::size_t worker, int signal) const {
  if (workers_.contains(worker)) workers_.at(worker).kill(signal);
}

std::vector<std::size_t> WorkerPool::wait_ready() const {
  constexpr int kTimeoutMs = 200;
  std::vector<pollfd> sockets;
  sockets.reserve(workers_.size());
  for (const auto& [worker, child] : workers_)
    sockets.push_back({child.channel().descriptor(), POLLIN, 0});
  ::poll(sockets.data(), sockets.size(), kTimeoutMs);
  std::vector<std::size_t> ready;
  auto socket = sockets.begin();
  for (const auto& [worker, child] : workers_) {
    if ((socket++)->revents != 0) ready.push_back(worker);
  }
  return ready;
}

}  // namespace oncelog::tools
