// A worker passes its verdict in a file: a line with the failure, and then the check's output.
#include "tools/torture/crash_test/check_pool.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <thread>

#include "tools/common/child_process.h"
#include "tools/common/interrupt.h"
#include "tools/torture/crash_test/trace/directory.h"

namespace oncelog::crash_test {

CheckPool::CheckPool(const Session& session, Verdicts& verdicts)
    : session_(session),
      verdicts_(verdicts),
      workers_(static_cast<std::size_t>(session.options().jobs)) {}

CheckPool::~CheckPool() {
  wait_for_idle_workers(std::ssize(workers_));
}

Status CheckPool::start(const FileTree& tree, std::string_view lines, std::uint64_t key) {
  if (verdicts_.contains(key) || std::ranges::count(workers_, key, &Worker::key) > 0) return {};
  // A check that follows a stored absolute path must not find another state there, and pass.
  ONCELOG_TRY(remove_directory(session_.work()));
  const auto worker = std::ranges::find(workers_, 0, &Worker::process);
  const auto job = static_cast<std::size_t>(worker - workers_.begin());
  const std::string directory = session_.work() + '-' + std::to_string(job);
  const auto check = [&]() -> Result<Verdict> {
    ONCELOG_TRY(write_directory(tree, directory));
    return session_.check_in(directory, job, lines);
  };
  const auto run_worker = [&] {
    const Result<Verdict> verdict = check();
    if (!remove_directory(directory).ok() || !verdict.ok()) return 1;
    const std::string text = verdict->failure + '\n' + verdict->output;
    return ::write(worker->verdict.descriptor(), text.data(), text.size()) == std::ssize(text) ? 0
                                                                                               : 1;
  };
  worker->key = key;
  ONCELOG_TRY_ASSIGN(worker->verdict, OutputFile::make());
  ONCELOG_TRY_ASSIGN(worker->process,
                     tools::start_child(tools::ChildLifetime::kDiesWithParent, run_worker));
  wait_for_idle_workers(1);
  return {};
}

void CheckPool::wait_for_idle_workers(std::ptrdiff_t count) {
  while (std::ranges::count(workers_, 0, &Worker::process) < count) {
    std::this_thread::sleep_for(std::chrono::microseconds(500));
    for (Worker& worker : workers_) {
      if (worker.process != 0) collect(worker);
    }
  }
}

void CheckPool::collect(Worker& worker) {
  if (tools::stop_wanted()) ::kill(worker.process, SIGTERM);
  int status = -1;
  if (::waitpid(worker.process, &status, WNOHANG) == 0) return;
  worker.process = 0;
  const std::string text = worker.verdict.read();
  const std::size_t end = text.find('\n');
  if (status != 0 || end != 0) has_failure_ = true;
  if (status == 0) verdicts_[worker.key] = {text.substr(0, end), text.substr(end + 1)};
}

}  // namespace oncelog::crash_test
