// The health of all replicas of a member: found at startup, kept on disk, and updated by repairs.
//
// THREADS  the loop's.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "tools/broker/cluster/damaged_copies.h"
#include "tools/broker/cluster/startup_health.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/net/scoped_timer.h"

namespace oncelog::tools::broker {

class MemberHealth {
 public:
  /// The references outlive this. `saved` is called whenever `is_saved` may have become true.
  MemberHealth(Loop& loop, const BrokerOptions& options, std::shared_ptr<Store> store,
               const ClusterMetadata& image, std::function<void()> saved);

  /// The first step of the start, before the logs are opened.
  void load(std::function<void()> done);
  bool is_sole_writer() const { return stored_.is_sole_writer; }
  /// The second step, before the process registers as `incarnation`.
  void assess(const LocalLogs& logs, const TopicId& incarnation, std::function<void()> done);
  /// For the registration: -1 makes the controller drop the replicas from the eligible leaders.
  std::int64_t previous_broker_epoch() const { return previous_broker_epoch_; }

  ReplicaHealth of(const TopicPartition& name) const { return table_.of(name); }
  void set(const TopicPartition& name, ReplicaHealth health);
  const HealthTable& table() const { return table_; }
  /// Whether a restart would know that the replica is incomplete, if it is. Only then may it get an
  /// empty log.
  bool is_saved(const TopicPartition& name) const;
  /// Call with the outcome of each creation.
  void on_created(const TopicPartition& name, const LocalLog& local);
  DamagedCopies& damaged_copies() { return damaged_copies_; }
  /// Nothing is written afterwards, because the store releases the directories.
  void stop();

 private:
  void save();

  Loop& loop_;
  const BrokerOptions& options_;
  const std::shared_ptr<Store> store_;
  const ClusterMetadata& image_;
  const std::function<void()> saved_;
  StoredHealth stored_;  // its table is the one on disk
  HealthTable table_;
  std::shared_ptr<const HealthTable> saving_;
  std::int64_t previous_broker_epoch_ = -1;
  DamagedCopies damaged_copies_;
  ScopedTimer timer_;
  Lifetime lifetime_;
};

}  // namespace oncelog::tools::broker
