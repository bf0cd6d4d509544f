// The topics of `Consumer::subscribe`. Notices when one of their logs is opened.
//
// THREADS  the consumer's, and those that open logs.
#pragma once

#include <atomic>
#include <set>
#include <string>
#include <vector>

#include "txn/client/active_partitions.h"
#include "txn/store/store_core.h"

namespace oncelog {

class Subscription final : public StoreClients::Client {
 public:
  /// Borrows `store` and `active`.
  Subscription(StoreCore& store, ActivePartitions& active, const std::vector<std::string>& topics)
      : store_(store), active_(active), topics_(topics.begin(), topics.end()) {}

  void on_log_opened(const TopicPartition& name) override {
    if (!topics_.contains(name.topic)) return;
    ++openings_;
    active_.signal();
  }
  /// Changes after a log of the topics is opened.
  std::uint64_t openings() const { return openings_; }
  /// Those that exist, open or not.
  std::vector<TopicPartition> partitions() const {
    std::vector<TopicPartition> names;
    for (const LogSummary& log : store_.logs()) {
      if (topics_.contains(log.name.topic)) names.push_back(log.name);
    }
    return names;
  }

 private:
  StoreCore& store_;
  ActivePartitions& active_;
  const std::set<std::string> topics_;
  std::atomic<std::uint64_t> openings_{0};
  StoreClients::Registration registration_{store_.clients(), *this};
};

}  // namespace oncelog
