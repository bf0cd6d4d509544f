// The topic on which the rare faults of tiered storage are drawn, and the records that it owes.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "oncelog/sim_bucket.h"

#include "tools/torture/cluster/cluster_faults.h"

namespace oncelog::tools::broker::simulation {

using ValuesByOffset = std::map<Offset, std::string>;

/// One tiered partition on three brokers. It checks the two rules of
/// docs/guides/tiered-storage.md#the-two-rules: rule A while it waits, and rule B in `verify`.
///
/// Each function that returns a bool returns false after a violation.
class Vault {
 public:
  /// Creates the topic. The references outlive this.
  Vault(RunContext& run, ClusterFaults& faults, const SimBucket& bucket);

  const TopicPartition& name() const { return name_; }
  const NodeIds& replicas() const { return replicas_; }
  NodeId leader() { return run_.controller().leader_of(name_); }
  std::shared_ptr<Log> log(NodeId node) { return cluster_.log(node, name_); }
  /// Null until the leader has started its epoch.
  std::shared_ptr<Log> leading_log();
  bool is_fenced(NodeId node) { return run_.controller().state().brokers.at(node).is_fenced; }
  /// Stops at the first record that cannot be read.
  ValuesByOffset records_of(NodeId node, Offset from);

  // ---- the model
  /// Every replica must serve these at the end.
  const ValuesByOffset& served() const { return served_; }
  Offset uploaded_end() const { return uploaded_end_; }
  /// Returns the records from `first` up to `end`, which need no longer be served or stored.
  ValuesByOffset release(Offset first, Offset end);
  /// These must stay in some segment or object, although they are not served.
  void require_copies(const ValuesByOffset& values);
  void require_served(const ValuesByOffset& values);
  /// The records from this offset on differ from the bucket's; kUnlimited if none do.
  void set_fork(Offset fork) { fork_ = fork; }

  // ---- steps
  bool append(std::int64_t records);
  bool append_and_upload();
  bool take_down(const NodeIds& nodes);
  /// Leaves the partition to the other replicas.
  bool remove_replica(NodeId node);
  bool await(std::string_view what, const std::function<bool()>& is_done);
  bool await_leader();
  bool await_stable();
  bool pass_time(std::int64_t ms);
  /// Waits until every replica has exactly the served records.
  bool await_equal_replicas();
  bool succeeds(const Status& status);
  void verify();

 private:
  bool leader_keeps_its_records();
  std::string stored_batches();

  RunContext& run_;
  ClusterFaults& faults_;
  const SimBucket& bucket_;
  SimCluster& cluster_ = run_.cluster();
  const TopicPartition name_{"vault", 0};
  NodeIds replicas_{1, 2, 3};
  ValuesByOffset served_;
  std::multimap<Offset, std::string> unserved_;
  Offset uploaded_end_ = 0;
  Offset fork_ = kUnlimited;
};

}  // namespace oncelog::tools::broker::simulation
