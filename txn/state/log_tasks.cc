// Log tasks: executor work and idle waiters.
#include "txn/state/log_tasks.h"

namespace oncelog {

void LogTasks::run(std::function<Status()> work, Done done, Executor* executor) {
  ++running_;
  auto status = std::make_shared<Status>();
  env_.shard->background(
      [status, root = env_.root, work = std::move(work)] {
        *status = root->reserve().run(Reserve::Use::kLog, work);
      },
      [this, owner = keep_alive(), status, done = std::move(done)] {
        --running_;
        done(std::move(*status));
        check_idle();
      },
      executor);
}

void LogTasks::when_idle(std::function<void()> then) {
  idle_waiters_.push_back(std::move(then));
  check_idle();
}

void LogTasks::check_idle() {
  if (idle_waiters_.empty() || !idle()) return;
  // From the mailbox: we may be deep inside the writer, which the waiter may replace.
  for (std::function<void()>& waiter : std::exchange(idle_waiters_, {})) {
    env_.shard->post([this, self = keep_alive(), waiter = std::move(waiter)] {
      if (idle()) {
        waiter();
      } else {
        when_idle(waiter);
      }
    });
  }
}

}  // namespace oncelog
