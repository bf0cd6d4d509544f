// Reads every replica's log as its high watermark advances, and compares it with the ledger.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <utility>

#include "tools/torture/cluster/ledger.h"

namespace oncelog::tools::broker::simulation {

class ReplicaWatch {
 public:
  /// Subscribes to the changes of the ISRs.
  ReplicaWatch(RunContext& run, Ledger& ledger);
  ReplicaWatch(const ReplicaWatch&) = delete;
  ReplicaWatch& operator=(const ReplicaWatch&) = delete;
  ~ReplicaWatch() = default;

  /// Call whenever the broker's logs have changed.
  void inspect(NodeId node);
  /// Empty if each replica's high watermark is at its log end, and all end at the same offset.
  std::string lag();
  /// Empty if no leader has an open transaction.
  std::string open_transaction();
  /// Reads each replica again from its start, and looks for every acknowledged batch.
  void verify_all();

 private:
  struct Cursor {
    std::weak_ptr<Log> log;
    Offset next = 0;
    Offset copy_start = 0;  // a new replica must copy nothing below it
  };
  using Visit = std::function<void(const RecordBatchView&)>;

  void advance(NodeId node, const std::shared_ptr<Log>& log, Offset first);
  Offset lowest_local_start(NodeId except, const TopicPartition& name);
  void inspect_replica(NodeId node, const Replica& replica);
  Offset read(const Log& log, Offset from, Isolation isolation, const Visit& visit);
  Invariant guarantee_for(NodeId node, const TopicPartition& name);
  void check_epoch_history(NodeId node, const Replica& leader);
  void check_isr(const TopicPartition& name);
  void await_current_manifest(NodeId node, const TopicPartition& name);
  void verify_replica(NodeId node, const Log& log);
  void verify_acknowledged(NodeId node, const Log& log);

  RunContext& run_;
  Ledger& ledger_;
  std::map<std::pair<NodeId, const Log*>, Cursor> cursors_;  // never iterated
  /// By topic, partition and leader epoch: the leader's end once a follower was past it.
  std::map<std::tuple<TopicId, std::int32_t, LeaderEpoch>, Offset> final_ends_;
  FetchBuffer buffer_;
};

}  // namespace oncelog::tools::broker::simulation
