// A queue that withholds completions, and records the timeouts for which the store would sleep.
#include "tools/torture/cluster/machines/timed_io.h"

#include <algorithm>
#include <utility>

#include "tools/torture/cluster/machines/sim_loop.h"

namespace oncelog::tools::broker::simulation {

class TimedIo::Files final : public ForwardingFileSystem {
 public:
  Files(FileSystem& inner, FileListener listener)
      : ForwardingFileSystem(inner), listener_(std::move(listener)) {}

  Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override {
    if (listener_ && mode != OpenMode::kRead && mode != OpenMode::kReadWrite)
      listener_(path, false);
    return base().open(path, mode);
  }
  Status rename(const std::string& from, const std::string& to) override {
    if (listener_) listener_(from, true);
    if (listener_) listener_(to, false);
    return base().rename(from, to);
  }
  Status unlink(const std::string& path) override {
    if (listener_) listener_(path, true);
    return base().unlink(path);
  }

 private:
  const FileListener listener_;
};

class TimedIo::Queue final : public IoQueue {
 public:
  Queue(TimedIo& io, std::unique_ptr<IoQueue> inner) : io_(io), inner_(std::move(inner)) {
    io_.queues_.push_back(this);
  }
  Queue(const Queue&) = delete;
  Queue& operator=(const Queue&) = delete;
  ~Queue() override { std::erase(io_.queues_, this); }

  void submit(IoRequest request) override {
    if (inner_->in_flight() == 0) completion_ns_ = io_.clock().monotonic_ns() + io_.latency_ns_();
    inner_->submit(std::move(request));
  }
  std::size_t poll(std::vector<IoCompletion>& done, std::int64_t timeout_ns) override {
    // An upload runs inside a poll of the store, and its blocking calls poll until they are done.
    constexpr int kEmptyPollsMax = 100;
    if (io_.empty_polls_ >= kEmptyPollsMax) io_.is_polling_ = false;
    if (!io_.is_polling_) {
      wake();  // a blocking call may leave callbacks and new timers
      return inner_->poll(done, timeout_ns);
    }
    const std::int64_t now_ns = io_.clock().monotonic_ns();
    if (next_completion_ns() <= now_ns) {
      completion_ns_ = now_ns + io_.latency_ns_();
      return inner_->poll(done, -1);
    }
    if (timeout_ns > 0) io_.wake_ns_ = std::min(io_.wake_ns_, now_ns + timeout_ns);
    ++io_.empty_polls_;
    return 0;
  }
  void wake() override { io_.wake_ns_ = 0; }
  std::size_t in_flight() const override { return inner_->in_flight(); }
  int native_handle() const noexcept override { return -1; }

  std::int64_t next_completion_ns() const {
    return inner_->in_flight() > 0 && !io_.is_stalled_ ? completion_ns_ : SimLoop::kNever;
  }

 private:
  TimedIo& io_;
  std::unique_ptr<IoQueue> inner_;
  std::int64_t completion_ns_ = 0;
};

TimedIo::TimedIo(std::shared_ptr<Io> inner, std::function<std::int64_t()> latency_ns,
                 FileListener listener)
    : ForwardingIo(std::move(inner)),
      latency_ns_(std::move(latency_ns)),
      files_(std::make_unique<Files>(base().files(), std::move(listener))) {}

Result<std::unique_ptr<IoQueue>> TimedIo::make_queue() {
  ONCELOG_TRY_ASSIGN(std::unique_ptr<IoQueue> inner, base().make_queue());
  return std::unique_ptr<IoQueue>(std::make_unique<Queue>(*this, std::move(inner)));
}

void TimedIo::run(std::function<void()> task) {
  if (tasks_++ == 0) task_ns_ = clock().monotonic_ns() + latency_ns_();
  base().executor().run(std::move(task));
}

bool TimedIo::run_one() {
  if (is_polling_ || tasks_ == 0) return false;
  if (--tasks_ > 0) task_ns_ = clock().monotonic_ns() + latency_ns_();
  wake_ns_ = 0;
  const bool was_in_task = std::exchange(is_in_task_, true);
  const bool has_run = base().executor().run_one();
  is_in_task_ = was_in_task;
  return has_run;
}

bool TimedIo::poll(Store& store) {
  constexpr std::int64_t kSleepNs = 1'000'000'000;
  if (!is_stalled_ && task_ns_ <= clock().monotonic_ns() && run_one()) return false;
  wake_ns_ = SimLoop::kNever;
  is_polling_ = true;
  empty_polls_ = 0;
  const bool had_work = store.poll(kSleepNs) > 0;
  is_polling_ = false;
  // Only a poll without work reveals the next timer, and with several shards only one without
  // tasks.
  if (had_work || (wake_ns_ == SimLoop::kNever && tasks_ == 0)) wake_ns_ = 0;
  return had_work;
}

std::int64_t TimedIo::next_due_ns() const {
  std::int64_t due_ns = tasks_ > 0 && !is_stalled_ ? std::min(wake_ns_, task_ns_) : wake_ns_;
  for (const Queue* const queue : queues_)
    due_ns = std::min(due_ns, queue->next_completion_ns());
  return due_ns;
}

}  // namespace oncelog::tools::broker::simulation
