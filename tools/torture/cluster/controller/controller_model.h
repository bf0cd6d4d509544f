// A model of the KRaft controller's metadata, with the changes that an administrator makes.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "oncelog/types.h"

#include "tools/torture/cluster/controller/controller_state.h"
#include "tools/torture/cluster/controller/election.h"
#include "tools/torture/cluster/controller/model_log.h"
#include "tools/torture/cluster/controller/trace.h"

namespace oncelog::tools::broker::simulation {

inline constexpr std::string_view kSimClusterId = "c2ltdWxhdGVkLWNsdXN0ZQ";

struct ControllerOptions {
  bool has_elr = true;
  std::int16_t transaction_version = 2;
  std::int32_t min_isr = 2;  ///< the cluster's min.insync.replicas
  bool unclean_election = false;
  std::int64_t session_timeout_ms = 900;
  std::int32_t producer_id_block = 1000;
};

/// Each public change is one batch of the log, except `change_partition`, `change_broker` and
/// `put_broker`, whose records wait for `commit`.
class ControllerModel {
 public:
  ControllerModel(ControllerOptions options, const Trace& trace);

  const ControllerOptions& options() const { return options_; }
  const ControllerState& state() const { return state_; }
  const ModelLog& log() const { return log_; }
  const Trace& trace() const { return trace_; }
  /// Null if there is none.
  const ModelPartition* find(const TopicPartition& name) const;
  const ModelBroker* find_broker(NodeId node) const;
  /// REQUIRES: it exists.
  const ModelPartition& at(const TopicPartition& name) const {
    return state_.topics.at(name.topic).partitions.at(static_cast<std::size_t>(name.partition));
  }
  /// Empty if there is none.
  std::string topic_name(const TopicId& id) const;
  std::vector<TopicPartition> partitions() const;
  /// kNoNode if the partition has no leader or does not exist.
  NodeId leader_of(const TopicPartition& name) const;
  /// Adds a function that is called after each batch, with the partitions that it changed.
  void on_commit(std::function<void(const std::vector<TopicPartition>&)> listener);

  /// False if the topic exists, or a partition has no active broker or an unregistered one.
  bool create_topic(const std::string& name, const std::vector<NodeIds>& assignments,
                    const ConfigValues& config = {});
  void delete_topic(const std::string& name);
  /// No value deletes the setting.
  void configure_topic(const std::string& topic, const std::string& name,
                       const std::optional<std::string>& value);
  /// False while another reassignment of the partition is under way.
  bool reassign(const TopicPartition& name, const NodeIds& target);
  /// False if there is none, or if the partition would be left without its leader.
  bool cancel_reassignment(const TopicPartition& name);
  /// A clean election of `node`, as for a preferred leader. False if it is not electable.
  bool move_leader(const TopicPartition& name, NodeId node);
  void set_feature(const std::string& name, std::int16_t level);
  /// The model stores ACLs and credentials for the brokers, but does not enforce them itself.
  void add_acl(const Acl& acl);
  void remove_acl(const Acl& acl);
  /// No credential deletes it.
  void set_credential(const ScramUser& user, const std::optional<ScramCredential>& credential);
  /// Appends a record that the model does not interpret.
  void append_record(RecordValue record);
  /// Deletes the log, so that brokers that lag or start need a snapshot.
  void take_snapshot() { log_.compact(state_records(state_)); }
  void begin_epoch(NodeId active_controller);
  /// Returns the first id of a new block.
  ProducerId allocate_producer_ids(NodeId node);

  /// The rules for a partition in the current state.
  ElectionRules rules_for(const TopicPartition& name) const;
  void change_partition(const TopicPartition& name, ModelPartition wanted,
                        const ElectionRules& rules);
  /// Registers a broker. A negative epoch is replaced by the offset of the record.
  void put_broker(NodeId node, ModelBroker broker);
  void change_broker(NodeId node, const ModelBroker& changed);
  void commit();

 private:
  TopicId default_directory(NodeId node) const;

  const ControllerOptions options_;
  const Trace& trace_;
  ControllerState state_;
  ModelLog log_;
  std::vector<RecordValue> pending_;
  std::vector<TopicPartition> changed_;  // by `pending_`
  std::vector<std::function<void(const std::vector<TopicPartition>&)>> listeners_;
  std::uint16_t topics_created_ = 0;
  std::uint16_t acls_created_ = 0;
};

/// "leader 1 epoch 3.7 replicas [1,2,3] isr [1,2] ..."
std::string partition_text(const ModelPartition& partition);

}  // namespace oncelog::tools::broker::simulation
