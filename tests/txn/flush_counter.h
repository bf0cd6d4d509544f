// Counts the flushes that a simulated store waits for one after another.
//
// Every flush takes one unit of time and everything else takes none. Queued syncs are held until
// the store has nothing else to do, so those that can overlap share a unit. Each blocking sync
// takes its own unit, which overestimates background tasks that real threads would overlap.
//
//   const auto io = std::make_shared<FlushCounter>(sim_io);  // for StoreOptions::io
//   EXPECT_EQ(io->count([&] { must_append(*log, batch); }), 1);
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/sim.h"

namespace oncelog::testing {

class FlushCounter final : public Io {
 public:
  /// Takes over the `on_operation` hook of `inner`.
  explicit FlushCounter(std::shared_ptr<SimIo> inner) : inner_(std::move(inner)) {
    inner_->on_operation([now = now_](const SimOperation& operation) {
      const bool is_flush = operation.kind == SimOperationKind::kSync ||
                            operation.kind == SimOperationKind::kSyncDirectory ||
                            operation.kind == SimOperationKind::kSyncFileSystem;
      if (is_flush && !operation.queued) ++*now;
    });
  }

  /// The sequential flushes until `call` returns, including those of earlier work that it waits
  /// for.
  std::int64_t count(const std::function<void()>& call) const {
    const std::int64_t before = *now_;
    call();
    return *now_ - before;
  }

  FileSystem& files() override { return inner_->files(); }
  Executor& executor() override { return inner_->executor(); }
  Clock& clock() override { return inner_->clock(); }
  Result<std::unique_ptr<IoQueue>> make_queue() override {
    ONCELOG_TRY_ASSIGN(std::unique_ptr<IoQueue> queue, inner_->make_queue());
    return std::unique_ptr<IoQueue>(std::make_unique<Queue>(std::move(queue), now_));
  }
  std::string description() const override { return inner_->description(); }
  bool has_threads() const noexcept override { return false; }

 private:
  class Queue final : public IoQueue {
   public:
    Queue(std::unique_ptr<IoQueue> queue, std::shared_ptr<std::int64_t> time)
        : queue_(std::move(queue)), time_(std::move(time)) {}

    void submit(IoRequest request) override {
      quiet_polls_ = 0;
      if (request.kind != IoRequest::Kind::kSync) return queue_->submit(std::move(request));
      release_finished();
      held_.push_back(std::move(request));
    }

    std::size_t poll(std::vector<IoCompletion>& done, std::int64_t timeout_ns) override {
      if (in_flight() == 0) return queue_->poll(done, timeout_ns);
      release_finished();
      if (queue_->in_flight() == 0 && ++quiet_polls_ >= kQuietPolls) {
        ++*time_;
        release_finished();
      }
      std::size_t completed = 0;
      while (queue_->in_flight() > 0)
        completed += queue_->poll(done, -1);
      return completed;
    }

    void wake() override { queue_->wake(); }
    std::size_t in_flight() const override { return queue_->in_flight() + held_.size(); }
    int native_handle() const noexcept override { return -1; }

   private:
    /// More rounds than any chain of messages takes to reach its next submission.
    static constexpr int kQuietPolls = 16;

    void release_finished() {
      if (std::exchange(held_since_, *time_) == *time_) return;
      for (IoRequest& request : std::exchange(held_, {}))
        queue_->submit(std::move(request));
    }

    const std::unique_ptr<IoQueue> queue_;
    const std::shared_ptr<std::int64_t> time_;
    std::vector<IoRequest> held_;
    std::int64_t held_since_ = 0;
    int quiet_polls_ = 0;
  };

  const std::shared_ptr<SimIo> inner_;
  const std::shared_ptr<std::int64_t> now_ = std::make_shared<std::int64_t>(0);
};

}  // namespace oncelog::testing
