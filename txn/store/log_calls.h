// Queues the calls that create or delete logs without blocking. Consecutive calls of one kind that
// are waiting run as one, so that they share their flushes.
//
// THREADS  any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <vector>

#include "oncelog/store.h"

#include "storage/base/thread_annotations.h"
#include "txn/store/async_calls.h"

namespace oncelog {

class LogCalls {
 public:
  /// Gets the logs of each call, and returns the outcomes of all in that order.
  using Create = std::function<std::vector<OpenOutcome>(const std::vector<std::vector<NewLog>>&)>;
  using Delete = std::function<std::vector<Status>(const std::vector<TopicPartition>&)>;
  using Created = std::function<void(std::vector<OpenOutcome>)>;
  using Deleted = std::function<void(std::vector<Status>)>;

  /// Borrows `async`, which must be stopped before this is destroyed.
  LogCalls(AsyncCalls& async, Create create, Delete remove);

  void create_logs(std::vector<NewLog> new_logs, Created reply);
  void delete_logs(std::vector<TopicPartition> names, Deleted reply);

 private:
  struct Call {
    std::vector<TopicPartition> names;
    std::vector<NewLog> new_logs = {};
    Created created = nullptr;  // either this or `deleted` is set
    Deleted deleted = nullptr;
    std::uint64_t number = 0;
  };
  using Calls = std::vector<std::shared_ptr<Call>>;

  void submit(const std::shared_ptr<Call>& call) ONCELOG_EXCLUDES(mutex_);
  Calls take_next(std::uint64_t last) ONCELOG_EXCLUDES(mutex_);
  void run_creations(const Calls& calls) const;
  void run_deletions(const Calls& calls) const;

  AsyncCalls& async_;
  const Create create_;
  const Delete delete_;
  Mutex mutex_;
  std::uint64_t submitted_ ONCELOG_GUARDED_BY(mutex_) = 0;
  std::list<std::shared_ptr<Call>> waiting_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
