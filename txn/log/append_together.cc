// Appends to several logs at once.
#include "txn/log/append_together.h"

#include <cstddef>
#include <functional>
#include <utility>

namespace oncelog {
namespace {

class GroupedAppend final : public AppendOp {
 public:
  GroupedAppend(std::shared_ptr<LogCore> log, const std::function<void()>& on_complete)
      : log_(std::move(log)), on_complete_(on_complete) {
    may_wait = true;
  }
  void start() {
    log_->route().dispatch([this, log = log_] { log->append(*this); });
  }
  void complete(Result<AppendResult> outcome) override {
    timer.skip();
    result_ = std::move(outcome);
    on_complete_();
  }
  Result<AppendResult> take() { return std::move(result_); }

 private:
  const std::shared_ptr<LogCore> log_;
  const std::function<void()>& on_complete_;
  Result<AppendResult> result_ = make_error(ErrorCode::kNotOpen, "not appended");
};

}  // namespace

std::vector<Result<AppendResult>> append_together(std::vector<LogAppend> appends) {
  std::size_t waiting = 1;  // one for the loop that starts the appends
  Shard::Waiter* waiter = nullptr;
  Shard* shard = nullptr;  // counts the completions
  const std::function<void()> on_complete = [&] {
    shard->dispatch([&] {
      if (--waiting == 0) waiter->finish();
    });
  };
  std::vector<std::unique_ptr<GroupedAppend>> started;
  std::vector<Result<AppendResult>> out;
  out.reserve(appends.size());
  started.reserve(appends.size());
  for (LogAppend& append : appends) {
    started.push_back(std::make_unique<GroupedAppend>(append.log, on_complete));
    Status input = make_error(ErrorCode::kNotOpen, "the log is not open");
    started.back()->options = append.options;
    started.back()->limit = append.limit;
    started.back()->checks_timestamps = append.checks_timestamps;
    if (append.log) input = append.log->validate(std::move(append.bytes), *started.back());
    out.push_back(input.ok() ? Result<AppendResult>(AppendResult{}) : input.error());
    if (!input.ok()) continue;
    started.back()->defer_sync = append.defer_sync;
    shard = &append.log->shard();
    ++waiting;
  }
  if (shard == nullptr) return out;
  const Status ran = shard->run_blocking([&](Shard::Waiter& own) {
    waiter = &own;
    for (std::size_t i = 0; i < started.size(); ++i) {
      if (out[i].ok()) started[i]->start();
    }
    on_complete();
  });
  for (std::size_t i = 0; i < started.size(); ++i) {
    if (!out[i].ok()) continue;
    out[i] = ran.ok() ? started[i]->take() : Result<AppendResult>(ran.error());
  }
  return out;
}

}  // namespace oncelog
