// Keeps the topic catalog, the local logs and their replicas in line with the cluster's metadata.
//
// INVARIANTS
//   Nothing is served, created or removed before `activate`, because older metadata may lack a
//   replica's assignment, or name this broker as the leader of records that it has lost.
//   A log is deleted only if the metadata deleted its topic id or assigns it to other brokers. One
//   whose id the metadata does not know is set aside.
//   A log leaves `held_` and its replica is stopped before its removal is queued, and removals run
//   before creations. So a recreated topic never sees the records of its predecessor.
//   No batch starts while a cancelled segment repair may still use its directory.
// THREADS  the loop's. One batch of disk work at a time runs on a worker.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/broker/cluster/copy_watch.h"
#include "tools/broker/cluster/member_health.h"
#include "tools/broker/cluster/replica_logs.h"
#include "tools/broker/cluster/replica_placement.h"
#include "tools/broker/cluster/segment_repairs.h"
#include "tools/broker/cluster/upload_gate.h"
#include "tools/broker/cluster/uploaded_copies.h"
#include "tools/broker/coordination/mode.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/net/scoped_timer.h"
#include "tools/broker/options/broker_options.h"
#include "tools/broker/replication/rules/partition_state.h"
#include "tools/broker/settings/replica_config.h"
#include "tools/broker/topics/topic_activity.h"
#include "tools/broker/topics/topics.h"
#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

class DirectoryAssigner;
class ReplicaManager;

class ClusterTopics {
 public:
  /// The references outlive this. `options` has `cluster`.
  ClusterTopics(Loop& loop, const BrokerOptions& options, const std::shared_ptr<Store>& store,
                Topics& topics, const ClusterMetadata& image);

  /// Opens and recovers the logs of the topics in the image.
  void open_existing(CoordinationMode mode, const TopicId& incarnation, std::function<void()> done);
  /// Call after `open_existing` is done.
  /// Errors: kUnsupportedFormat if a later release wrote a file of a log.
  Status check_versions() const;
  const MemberHealth& health() const { return health_; }
  /// Starts to serve and to change logs. Calls `settled` when all assigned logs exist or have
  /// failed. REQUIRES: `open_existing` is done, and the image has this process's registration.
  void activate(ReplicaManager& replicas, DirectoryAssigner& directories,
                std::function<void()> settled);
  /// Call for every change of the image, also before `activate`.
  void apply(const MetadataDelta& delta);

  void take_offline(const std::string& data_dir);
  /// Finds the logs that have failed and the disks that are full, so that other replicas lead.
  void check_storage();
  ReplicaPlacement& placement() { return placement_; }
  /// The bytes that were fetched to replace single segments.
  std::int64_t repaired_segment_bytes() const { return segment_repairs_.fetched_bytes(); }
  /// Ignores all later changes. A running batch of disk work still completes.
  void stop();

 private:
  bool is_active() const { return replicas_ != nullptr; }
  /// The topic, if the image assigns this broker a replica of the partition.
  const ClusterTopic* assigned_topic(const TopicPartition& name) const;
  /// Why this broker cannot replicate a topic.
  std::optional<Error> refusal_of(const std::string& name) const;
  TopicSpec spec_of(const std::string& name) const;
  PartitionState state_of(const ClusterTopic& topic, std::int32_t partition) const;
  bool is_repair_due(const TopicPartition& name, const ClusterTopic& topic) const;
  bool must_pause(const TopicPartition& name, const ClusterTopic& topic) const;
  void on_opened(LocalLogs found);
  void on_storage_checked(const StorageFaults& faults);
  void review(const std::vector<TopicPartition>& names);
  void publish(const std::string& name);
  void unpublish(const DeletedTopic& deleted);
  void reconfigure(const std::string& name);
  void refresh(const TopicPartition& name);
  void update_uploads(const TopicPartition& name);
  bool may_disable_tiering(const TopicPartition& name) const;
  void serve(const TopicPartition& name, const ClusterTopic& topic, const LocalLog& local);
  void withdraw(const TopicPartition& name, const std::optional<Error>& trouble);
  void discard(const TopicPartition& name);
  void remove_once_uploaded(const Log& log, const TopicId& id);
  void fail_log(const TopicPartition& name, const Error& why);
  void begin_repair(const TopicPartition& name, const ClusterTopic& topic);
  void on_segments_repaired(const TopicPartition& name, SegmentRepairs::Outcome outcome);
  void release_space(const TopicPartition& name);
  void add_creation(const TopicPartition& name, LogChanges& batch, const LogSettings& settings,
                    LocalLogs& refused);
  LogChanges next_batch();
  void start_batch();
  void add_created(const LocalLogs& created, std::uint64_t config_version);
  void schedule_retry();
  std::vector<std::string> directories_for(const TopicPartition& name) const;
  /// Runs `work` on a worker, and then `done` with its result unless this has been destroyed.
  template <class Work, class Done>
  void run(Work work, Done done);

  Loop& loop_;
  const BrokerOptions& options_;
  const std::shared_ptr<Store> store_;
  Topics& topics_;
  TopicActivity activity_{loop_, topics_};
  const ClusterMetadata& image_;
  const std::shared_ptr<ReplicaLogs> logs_;
  ReplicaConfig config_;
  UploadGate uploads_{options_, image_};
  CoordinationMode mode_ = CoordinationMode::kFull;
  ReplicaManager* replicas_ = nullptr;
  DirectoryAssigner* directories_ = nullptr;
  std::function<void()> settled_;

  MemberHealth health_;
  ReplicaPlacement placement_;
  SegmentRepairs segment_repairs_;
  ReassignedReplicas reassigned_{loop_, options_.remote.store, options_.io};
  std::map<TopicPartition, WholeCopy> whole_copies_;  // until their new log is created
  std::set<std::string> full_directories_;            // their ids
  std::set<TopicPartition> unsaved_;                  // creations that wait for `health_`
  LocalLogs held_;
  std::set<TopicPartition> uncreated_;  // in `held_` with the error of a creation that is retried
  std::set<TopicId> deleted_ids_;  // until the next batch; the running one may create their logs
  std::deque<LogRemoval> removals_;
  std::set<TopicPartition> creations_;
  std::set<TopicPartition> reconfigurations_;
  std::uint64_t config_version_ = 0;
  bool is_working_ = false;
  bool is_checking_ = false;
  bool must_check_again_ = false;
  SettingsRetry unconfigured_;
  ScopedTimer retry_;
  CopyWatch copy_watch_;
  Lifetime lifetime_;
};

}  // namespace oncelog::tools::broker
