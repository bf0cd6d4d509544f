// Appends as the operations of a load.
#include "tools/bench/workloads/append_load.h"

#include <utility>

namespace oncelog::tools::bench {

/// Makes one append at a time, so that a producer's batches stay in order.
class AppendLoad::Appender {
 public:
  Appender(const StoreLogs& target, std::shared_ptr<BatchSource> source)
      : logs_(target.logs), source_(std::move(source)) {}

  void prepare() { ready_ = source_->next(); }
  Status append() {
    return logs_[ready_.log]->append(std::move(ready_.bytes), ready_.options).status();
  }
  void start(std::function<void(Status)> done) {
    done_ = std::move(done);  // a callback that captured it would allocate
    logs_[ready_.log]->append(
        std::move(ready_.bytes), ready_.options,
        [this](const Result<AppendResult>& result) { std::exchange(done_, {})(result.status()); });
  }

 private:
  const std::vector<std::shared_ptr<Log>>& logs_;
  const std::shared_ptr<BatchSource> source_;
  ReadyBatch ready_;
  std::function<void(Status)> done_;
};

AppendLoad::AppendLoad(const StoreLogs& target, AppendWork work, const Concurrency& concurrency)
    : store_(*target.store), concurrency_(concurrency) {
  work.partitions = std::ssize(target.logs);
  // One thread prepares all asynchronous appends, so those without an order can share a source.
  const bool shares_source =
      concurrency.in_flight > 0 && work.log_choice == LogChoice::kRandom && !work.transactional;
  std::shared_ptr<BatchSource> source;
  for (std::int64_t i = 0; i < concurrency.callers + concurrency.in_flight; ++i) {
    if (!source || !shares_source)
      source = std::make_shared<BatchSource>(work, static_cast<std::size_t>(i));
    appenders_.push_back(std::make_unique<Appender>(target, source));
  }
}

AppendLoad::~AppendLoad() = default;

LoadResult AppendLoad::run(Load& load) {
  if (concurrency_.callers > 0) {
    std::vector<BlockingOperation> operations;
    operations.reserve(appenders_.size());
    for (const std::unique_ptr<Appender>& one : appenders_)
      operations.push_back({[&one] { one->prepare(); }, [&one] { return one->append(); }});
    return run_blocking(load, operations);
  }
  std::vector<AsyncOperation> operations;
  operations.reserve(appenders_.size());
  for (const std::unique_ptr<Appender>& one : appenders_) {
    operations.push_back(
        {[&one] { one->prepare(); },
         [&one](std::function<void(Status)> done) { one->start(std::move(done)); }});
  }
  if (!concurrency_.polls_store) return run_async(load, operations);
  return run_polled(load, operations, [this](std::int64_t timeout_ns) { store_.poll(timeout_ns); });
}

Result<LoadResult> AppendLoad::measure(const LoadTimes& times) {
  return measure_load(times, [this](Load& load) { return run(load); });
}

Status AppendLoad::run_until(std::int64_t step_ms, const std::function<bool()>& done) {
  do {
    ONCELOG_TRY(measure({.run_ms = step_ms}).status());
  } while (!done());
  return {};
}

}  // namespace oncelog::tools::bench
