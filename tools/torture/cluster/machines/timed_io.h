// Gives a simulated disk a latency, and finds out when its store needs the next poll.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/forwarding_io.h"
#include "oncelog/io.h"
#include "oncelog/store.h"

namespace oncelog::tools::broker::simulation {

/// Queued operations and background tasks complete after a delay, so that messages and crashes can
/// come between a write and its sync. Blocking calls still take no time.
class TimedIo final : public ForwardingIo, private Executor {
 public:
  /// Receives the path of each file that is about to be created or removed, also by a rename.
  using FileListener = std::function<void(const std::string& path, bool is_removed)>;

  TimedIo(std::shared_ptr<Io> inner, std::function<std::int64_t()> latency_ns,
          FileListener listener = nullptr);

  FileSystem& files() override { return *files_; }
  Executor& executor() override { return *this; }
  Result<std::unique_ptr<IoQueue>> make_queue() override;
  bool has_threads() const noexcept override { return false; }

  /// Runs a background task or polls the store that uses this, without advancing the clock. Returns
  /// whether the store had work.
  bool poll(Store& store);
  /// The monotonic time of the store's next message, completion, task or timer.
  std::int64_t next_due_ns() const;
  /// While the disk is stalled, only blocking calls complete operations and tasks.
  void set_stalled(bool is_stalled) { is_stalled_ = is_stalled; }
  /// Whether the caller is a background task of the store.
  bool is_in_task() const { return is_in_task_; }

 private:
  class Files;
  class Queue;

  void run(std::function<void()> task) override;
  bool run_one() override;

  std::function<std::int64_t()> latency_ns_;
  std::unique_ptr<FileSystem> files_;
  std::vector<const Queue*> queues_;
  bool is_stalled_ = false;
  bool is_in_task_ = false;
  bool is_polling_ = false;  // and not in a blocking call
  int empty_polls_ = 0;      // of the queues, in this poll of the store
  std::int64_t wake_ns_ = 0;
  std::size_t tasks_ = 0;
  std::int64_t task_ns_ = 0;  // when the next one runs
};

}  // namespace oncelog::tools::broker::simulation
