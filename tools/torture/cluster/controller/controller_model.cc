// Applies each change to the state and appends its records.
#include "tools/torture/cluster/controller/controller_model.h"

#include <algorithm>
#include <utility>

namespace oncelog::tools::broker::simulation {
namespace {

constexpr const char* kMinIsrSetting = "min.insync.replicas";

bool has_directory_online(const ModelBroker& broker, const TopicId& directory) {
  return directory == kDirectoryNotChosen || std::ranges::count(broker.directories, directory) > 0;
}

}  // namespace

std::string partition_text(const ModelPartition& partition) {
  std::string out =
      text("leader {} epoch {}.{} replicas {} isr {}", partition.leader, partition.leader_epoch,
           partition.partition_epoch, list_text(partition.replicas), list_text(partition.isr));
  const auto add = [&out](std::string_view label, const NodeIds& nodes) {
    if (!nodes.empty()) out += text(" {} {}", label, list_text(nodes));
  };
  add("elr", partition.elr);
  add("last known leader", partition.last_known_leader);
  add("adding", partition.adding);
  add("removing", partition.removing);
  return partition.is_recovering ? out + " recovering" : out;
}

ControllerModel::ControllerModel(ControllerOptions options, const Trace& trace)
    : options_(options), trace_(trace) {
  constexpr std::int16_t kMetadataVersion = 33;
  state_.features = {{"metadata.version", kMetadataVersion},
                     {"group.version", 1},
                     {"transaction.version", options_.transaction_version}};
  if (options_.has_elr) state_.features["eligible.leader.replicas.version"] = 1;
  state_.broker_defaults[kMinIsrSetting] = std::to_string(options_.min_isr);
  pending_ = state_records(state_);
}

const ModelPartition* ControllerModel::find(const TopicPartition& name) const {
  const auto topic = state_.topics.find(name.topic);
  const auto index = static_cast<std::size_t>(name.partition);
  if (topic == state_.topics.end() || index >= topic->second.partitions.size()) return nullptr;
  return &topic->second.partitions[index];
}

const ModelBroker* ControllerModel::find_broker(NodeId node) const {
  const auto found = state_.brokers.find(node);
  return found == state_.brokers.end() ? nullptr : &found->second;
}

std::string ControllerModel::topic_name(const TopicId& id) const {
  for (const auto& [name, topic] : state_.topics) {
    if (topic.id == id) return name;
  }
  return {};
}

std::vector<TopicPartition> ControllerModel::partitions() const {
  std::vector<TopicPartition> names;
  for (const auto& [name, topic] : state_.topics) {
    for (std::int32_t index = 0; index < std::ssize(topic.partitions); ++index)
      names.push_back({name, index});
  }
  return names;
}

NodeId ControllerModel::leader_of(const TopicPartition& name) const {
  const ModelPartition* const partition = find(name);
  return partition == nullptr ? kNoNode : partition->leader;
}

void ControllerModel::on_commit(std::function<void(const std::vector<TopicPartition>&)> listener) {
  listeners_.push_back(std::move(listener));
}

TopicId ControllerModel::default_directory(NodeId node) const {
  const std::vector<TopicId>& directories = state_.brokers.at(node).directories;
  return directories.size() == 1 ? directories.front() : kDirectoryNotChosen;
}

bool ControllerModel::create_topic(const std::string& name, const std::vector<NodeIds>& assignments,
                                   const ConfigValues& config) {
  if (state_.topics.contains(name)) return false;
  ++topics_created_;
  ModelTopic topic{.id = {0x51, static_cast<std::uint8_t>(topics_created_ >> 8U),
                          static_cast<std::uint8_t>(topics_created_)},
                   .config = config};
  for (const NodeIds& replicas : assignments) {
    ModelPartition& partition = topic.partitions.emplace_back();
    partition.replicas = replicas;
    for (const NodeId replica : replicas) {
      const ModelBroker* const broker = find_broker(replica);
      if (broker == nullptr) return false;
      partition.directories.push_back(default_directory(replica));
      if (broker->is_active()) partition.isr.push_back(replica);
    }
    if (partition.isr.empty()) return false;
    partition.leader = partition.isr.front();
    trace_.line("controller: {}-{} created: {}", name, topic.partitions.size() - 1,
                partition_text(partition));
  }
  pending_ = topic_records(name, topic);
  state_.topics.emplace(name, std::move(topic));
  commit();
  return true;
}

void ControllerModel::delete_topic(const std::string& name) {
  trace_.line("controller: {} deleted", name);
  const TopicId id = state_.topics.at(name).id;
  state_.topics.erase(name);
  append_record(topic_removal_record(id));
}

void ControllerModel::configure_topic(const std::string& topic, const std::string& name,
                                      const std::optional<std::string>& value) {
  ConfigValues& config = state_.topics.at(topic).config;
  config.erase(name);
  if (value) config.emplace(name, *value);
  append_record(config_record(ConfigOwner::kTopic, topic, name, value));
}

bool ControllerModel::reassign(const TopicPartition& name, const NodeIds& target) {
  const ModelPartition* const current = find(name);
  if (current == nullptr || !current->adding.empty() || !current->removing.empty()) return false;
  ModelPartition wanted = *current;
  wanted.adding = without_nodes(target, current->replicas);
  wanted.removing = without_nodes(current->replicas, target);
  for (const NodeId added : wanted.adding) {
    if (find_broker(added) == nullptr) return false;
    wanted.replicas.push_back(added);
    wanted.directories.push_back(default_directory(added));
  }
  change_partition(name, std::move(wanted), rules_for(name));
  commit();
  return true;
}

bool ControllerModel::cancel_reassignment(const TopicPartition& name) {
  const ModelPartition* const current = find(name);
  if (current == nullptr || current->adding.empty()) return false;
  if (current->leader == kNoNode || has_node(current->adding, current->leader)) return false;
  ModelPartition wanted = *current;
  drop_replicas(wanted, std::exchange(wanted.adding, {}));
  wanted.removing.clear();
  change_partition(name, std::move(wanted), rules_for(name));
  commit();
  return true;
}

bool ControllerModel::move_leader(const TopicPartition& name, NodeId node) {
  const ModelPartition* const current = find(name);
  if (current == nullptr || current->leader == node) return false;
  ElectionRules rules = rules_for(name);
  rules.preferred = node;
  change_partition(name, *current, rules);
  commit();
  return leader_of(name) == node;
}

void ControllerModel::set_feature(const std::string& name, std::int16_t level) {
  state_.features[name] = level;
  append_record(feature_record(name, level));
}

void ControllerModel::add_acl(const Acl& acl) {
  ++acls_created_;
  const TopicId id{0xac, static_cast<std::uint8_t>(acls_created_ >> 8U),
                   static_cast<std::uint8_t>(acls_created_)};
  if (state_.acls.emplace(acl, id).second) append_record(acl_record(id, acl));
}

void ControllerModel::remove_acl(const Acl& acl) {
  if (const auto removed = state_.acls.extract(acl))
    append_record(acl_removal_record(removed.mapped()));
}

void ControllerModel::set_credential(const ScramUser& user,
                                     const std::optional<ScramCredential>& credential) {
  state_.credentials.erase(user);
  if (credential) state_.credentials.emplace(user, *credential);
  append_record(credential_record(user, credential));
}

void ControllerModel::append_record(RecordValue record) {
  pending_.push_back(std::move(record));
  commit();
}

void ControllerModel::begin_epoch(NodeId active_controller) {
  log_.begin_epoch(active_controller);
  append_record(no_op_record());
}

ProducerId ControllerModel::allocate_producer_ids(NodeId node) {
  const ProducerId first = state_.next_producer_id;
  state_.next_producer_id += options_.producer_id_block;
  append_record(producer_ids_record(node, state_.brokers.at(node).epoch, state_.next_producer_id));
  return first;
}

ElectionRules ControllerModel::rules_for(const TopicPartition& name) const {
  const ConfigValues& config = state_.topics.at(name.topic).config;
  const auto own = config.find(kMinIsrSetting);
  const std::int32_t min_isr = own == config.end() ? options_.min_isr : std::stoi(own->second);
  return {.min_isr = static_cast<std::size_t>(min_isr),
          .has_elr = options_.has_elr,
          .allows_unclean = options_.unclean_election,
          .can_lead = [this](NodeId node, const TopicId& directory) {
            const ModelBroker* const broker = find_broker(node);
            return broker != nullptr && broker->is_active() &&
                   has_directory_online(*broker, directory);
          }};
}

void ControllerModel::change_partition(const TopicPartition& name, ModelPartition wanted,
                                       const ElectionRules& rules) {
  ModelTopic& topic = state_.topics.at(name.topic);
  ModelPartition& current = topic.partitions.at(static_cast<std::size_t>(name.partition));
  ModelPartition next = resolve_change(current, std::move(wanted), rules);
  if (next == current) return;
  pending_.push_back(partition_change_record(topic.id, name.partition, current, next));
  changed_.push_back(name);
  current = std::move(next);
  if (trace_.is_on()) trace_.line("controller: {}: {}", to_string(name), partition_text(current));
}

void ControllerModel::put_broker(NodeId node, ModelBroker broker) {
  if (broker.epoch < 0) broker.epoch = log_.end_offset() + std::ssize(pending_);
  pending_.push_back(registration_record(node, broker));
  state_.brokers[node] = std::move(broker);
}

void ControllerModel::change_broker(NodeId node, const ModelBroker& changed) {
  ModelBroker& broker = state_.brokers.at(node);
  pending_.push_back(registration_change_record(node, broker, changed));
  broker = changed;
}

void ControllerModel::commit() {
  if (pending_.empty()) return;
  log_.append(std::exchange(pending_, {}));
  const std::vector<TopicPartition> changed = std::exchange(changed_, {});
  for (const auto& listener : listeners_)
    listener(changed);
}

}  // namespace oncelog::tools::broker::simulation
