// Log tasks: executor work and idle waiters.
#include "txn/log/state/log_tasks.h"

#include <array>
#include <cstdint>

#include "storage/io/shortage.h"

namespace oncelog {
namespace {

/// Few and short, because callers wait meanwhile.
constexpr std::array<std::int64_t, 5> kShortageBackoffMs{1, 4, 16, 64, 256};

}  // namespace

bool failed_by_shortage(const Status& status) {
  return !status.ok() && is_shortage(status.error());
}

Done LogTasks::track(Done done) {
  ++running_;
  return [this, owner = keep_alive(), done = std::move(done)](Status status) {
    --running_;
    done(std::move(status));
    check_idle();
  };
}

void LogTasks::run(std::function<Status()> work, Done done, Executor* executor) {
  auto status = std::make_shared<Status>();
  env_.shard->background(
      [status, data_dir = env_.data_dir, work = std::move(work)] {
        *status = data_dir->reserve().run(Reserve::Use::kLog, work);
      },
      [this, status, end = track(std::move(done))] {
        any_failed_ = any_failed_ || !status->ok();
        end(std::move(*status));
      },
      executor_for(executor));
}

Executor* LogTasks::executor_for(Executor* usual) const {
  return hot_.is_linked ? &env_.maintenance->linked_executor() : usual;
}

void LogTasks::run_retrying(std::function<Status()> work, Done done, Executor* executor) {
  attempt(
      std::make_shared<RetriedTask>(RetriedTask{std::move(work), std::move(done), 0, executor}));
}

Task<Status> LogTasks::on_executor(std::function<Status()> work) {
  co_return co_await completion([&](const Done& done) { run_retrying(std::move(work), done); });
}

void LogTasks::save(PlanUpdate plan, Done done, std::function<Status()> finish, bool is_append) {
  CheckpointQueue::Job job;
  job.owner = this;
  // Without commits to delay, a syncfs is the cheapest way to sync many files.
  IoScheduler* const scheduler = env_.data_dir->scheduler();
  job.is_append = is_append && scheduler != nullptr && scheduler->has_commits();
  // Shared, because a plan can hold a large snapshot.
  job.plan = [shared = std::make_shared<PlanUpdate>(std::move(plan))] { return (*shared)(); };
  job.finish = std::move(finish);
  job.done = track(std::move(done));
  const auto work = [&files = *env_.files, make = job.plan, last = job.finish]() -> Status {
    ONCELOG_TRY(apply_update(files, make()));
    return last ? last() : Status{};
  };
  // It shares no flush, and must not hold a place in the queue while its disk stalls.
  if (hot_.is_linked) return run_retrying(work, job.done);
  job.run_alone = [this, work, then = job.done](const std::function<void()>& ended) {
    const auto end = [ended, then](const Status& status) {
      ended();
      then(status);
    };
    run_retrying(work, end, &env_.maintenance->flush_executor());
  };
  env_.checkpoints->add(env_.data_dir->path(), env_.data_dir->device(), std::move(job));
}

void LogTasks::write_offset_checkpoints(Done done) {
  const Done end = track(std::move(done));
  CheckpointQueue::OffsetWrite write;
  write.on_written = [end] { end({}); };
  write.run = [this, end](std::function<void(const Status&)> ended) {
    run_retrying([data_dir = env_.data_dir] { return data_dir->write(); },
                 [ended = std::move(ended), end](const Status& status) {
                   ended(status);
                   end(status);
                 });
  };
  env_.checkpoints->add_offset_write(env_.data_dir->path(), std::move(write));
}

void LogTasks::attempt(const std::shared_ptr<RetriedTask>& task) {
  // The executor borrows the task, so that `done` is destroyed on the driver.
  run([&work = task->work] { return work(); },
      [this, task](const Status& status) {
        const bool is_last = !may_retry_ || task->retries == kShortageBackoffMs.size();
        if (is_last || !failed_by_shortage(status)) return task->done(status);
        const std::int64_t at_ns =
            env_.clock->monotonic_ns() + kShortageBackoffMs[task->retries++] * 1'000'000;
        const Done again = track([this, task](const Status& failed) {
          may_retry_ ? attempt(task) : task->done(failed);
        });
        env_.shard->post_at(at_ns, [again, status] { again(status); });
      },
      task->executor);
}

void LogTasks::when_idle(std::function<void()> then) {
  hot_.idle_waiters.push_back(std::move(then));
  check_idle();
}

void LogTasks::check_idle(std::int64_t wake_ns) {
  timer_.wake_by(wake_ns);
  if (hot_.idle_waiters.empty() || !idle()) return;
  // Posted, because the caller may be inside the writer, which a waiter may replace.
  for (std::function<void()>& waiter : std::exchange(hot_.idle_waiters, {})) {
    env_.route->post([this, self = keep_alive(), waiter = std::move(waiter)] {
      if (idle()) {
        waiter();
      } else {
        when_idle(waiter);
      }
    });
  }
}

}  // namespace oncelog
