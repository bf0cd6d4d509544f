// The data partitions of a coordinator without replication: the logs of its own store.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "txn/coordinator/data_partitions.h"
#include "txn/store/store_core.h"

namespace oncelog {

class LocalPartitions final : public DataPartitions {
 public:
  LocalPartitions(StoreCore& store, PendingWork& work, const std::vector<TopicPartition>& absent)
      : store_(store), work_(work), absent_(absent.begin(), absent.end()) {}

  bool exists(const TopicPartition& partition) const override;
  std::shared_ptr<LogCore> sole_log(const TopicPartition& partition) const override;
  LogCores sole_logs() const override;
  void send_marker(std::int32_t sender, const TopicPartition& partition,
                   const MarkerRequest& marker, Then then) override;
  void cancel_markers(std::int32_t) override {}  // each is attempted once

  /// Whether the partition is known to be deleted, rather than in a missing data directory.
  bool is_deleted(const TopicPartition& name) const;
  /// Returns whether the topic had an absent partition.
  bool forget_absent(const std::string& topic);
  void on_log_opened(const std::shared_ptr<LogCore>& log);
  void on_log_deleted(const TopicPartition& name);

 private:
  StoreCore& store_;
  PendingWork& work_;
  std::map<TopicPartition, std::weak_ptr<LogCore>> seen_;
  std::set<TopicPartition> absent_;
  std::set<TopicPartition> deleted_;  // kept only while a data directory cannot be read
};

}  // namespace oncelog
