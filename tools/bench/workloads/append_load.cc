// Appends as operations of a load.
#include "tools/bench/workloads/append_load.h"

#include <functional>
#include <memory>
#include <utility>
#include <vector>

namespace oncelog::tools::bench {
namespace {

/// One append at a time, so that a producer's batches cannot overtake each other.
class Appender {
 public:
  Appender(const ScratchStore& scratch, const AppendWork& work, std::size_t caller)
      : logs_(scratch.logs()), source_(work, caller) {}

  void prepare() { ready_ = source_.next(); }
  Status append() {
    return logs_[ready_.log]->append(std::move(ready_.bytes), ready_.options).status();
  }
  void start(std::function<void(Status)> done) {
    logs_[ready_.log]->append(
        std::move(ready_.bytes), ready_.options,
        [done = std::move(done)](const Result<AppendResult>& answer) { done(answer.status()); });
  }

 private:
  const std::vector<std::shared_ptr<Log>>& logs_;
  BatchSource source_;
  ReadyBatch ready_;
};

}  // namespace

LoadResult run_appends(Load& load, const ScratchStore& scratch, const AppendWork& work,
                       const Concurrency& concurrency) {
  std::vector<std::shared_ptr<Appender>> appenders;
  for (std::int64_t i = 0; i < concurrency.callers + concurrency.in_flight; ++i)
    appenders.push_back(std::make_shared<Appender>(scratch, work, static_cast<std::size_t>(i)));
  if (concurrency.callers > 0) {
    std::vector<BlockingOperation> operations;
    for (const std::shared_ptr<Appender>& one : appenders)
      operations.push_back({[one] { one->prepare(); }, [one] { return one->append(); }});
    return run_blocking(load, operations);
  }
  std::vector<AsyncOperation> operations;
  for (const std::shared_ptr<Appender>& one : appenders) {
    operations.push_back(
        {[one] { one->prepare(); },
         [one](std::function<void(Status)> done) { one->start(std::move(done)); }});
  }
  return run_async(load, operations);
}

}  // namespace oncelog::tools::bench
