// Passes the tasks of a shard's round to another executor as one task, at the end of the round. A
// thread that got short tasks one by one would often sleep and be woken between them.
//
// THREADS  the shard's driver. The tasks run in order, on one thread of the other executor.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "oncelog/io.h"

#include "txn/shard/shard.h"

namespace oncelog {

class RoundExecutor final : public Executor {
 public:
  RoundExecutor(Shard& shard, Executor& base) : shard_(shard), base_(base) {}

  void run(std::function<void()> task) override {
    if (tasks_.empty()) shard_.at_round_end(nullptr, [this] { pass_tasks(); });
    tasks_.push_back(std::move(task));
  }

 private:
  void pass_tasks() {
    base_.run([tasks = std::exchange(tasks_, {})]() mutable {
      for (std::function<void()>& task : tasks)
        std::exchange(task, nullptr)();
    });
  }

  Shard& shard_;
  Executor& base_;
  std::vector<std::function<void()>> tasks_;
};

}  // namespace oncelog
