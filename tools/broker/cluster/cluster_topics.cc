// `refresh` compares one partition with the metadata; everything else decides when to call it.
#include "tools/broker/cluster/cluster_topics.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "storage/base/assert.h"
#include "tools/broker/controller_client/directory_assigner.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/replication/replica_manager.h"
#include "tools/broker/replication/rules/partition_state.h"
#include "tools/broker/topics/data_directories.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// Large enough to share flushes, and small enough that the first logs of a large topic are served
/// early.
constexpr std::size_t kBatchLogsMax = 256;
constexpr std::int64_t kCreationRetryMs = 5'000;

/// REQUIRES: `queue` is not empty.
template <class Queue>
typename Queue::value_type take_first(Queue& queue) {
  ONCELOG_ASSERT(!queue.empty());
  typename Queue::value_type first = *queue.begin();
  queue.erase(queue.begin());
  return first;
}

/// The topic ids of the logs that reject writes. Blocks.
std::map<TopicPartition, std::string> find_failed_logs(Store& store) {
  std::map<TopicPartition, std::string> failed;
  for (const LogSummary& summary : store.logs()) {
    if (!summary.failed) continue;
    if (const auto log = store.find_log(summary.name); log.ok())
      failed.emplace(summary.name, (*log)->topic_id());
  }
  return failed;
}

}  // namespace

ClusterTopics::ClusterTopics(Loop& loop, const BrokerOptions& options,
                             const std::shared_ptr<Store>& store, Topics& topics,
                             const ClusterMetadata& image)
    : loop_(loop),
      options_(options),
      store_(store),
      topics_(topics),
      image_(image),
      logs_(std::make_shared<ReplicaLogs>(store, options.io)),
      config_(options),
      retry_(loop) {}

template <class Work, class Done>
void ClusterTopics::run(Work work, Done done) {
  ask(loop_, std::move(work), guard(lifetime_, std::move(done)));
}

void ClusterTopics::open_existing(CoordinationMode mode, std::function<void()> done) {
  mode_ = mode;
  config_.update(image_);
  std::map<std::string, TopicSpec> specs;
  for (const auto& [name, topic] : image_.topics)
    specs[name] = {topic.id, config_.log_options(name, topic)};
  run([logs = logs_, specs = std::move(specs)] { return logs->open_existing(specs); },
      [this, done = std::move(done)](LocalLogs found) {
        held_ = std::move(found);
        for (const auto& [name, local] : held_) {
          if (!local.trouble) continue;
          const bool needs_space = local.trouble->code == ErrorCode::kDiskFull;
          if (needs_space) uncreated_.insert(name);  // its creation opens what exists
          const std::string_view advice =
              needs_space
                  ? "it is opened when space is available"
                  : "to copy it from the leader, stop the broker and move its directory away";
          log_event(Level::kError, "not_served", to_string(name),
                    text("{}; {}", to_string(*local.trouble), advice));
        }
        done();
      });
}

bool ClusterTopics::lacks_records() const {
  const std::int32_t node = options_.node_id;
  for (const auto& [name, topic] : image_.topics) {
    for (const auto& [number, state] : topic.partitions) {
      if (!has_node(state.isr, node) && !has_node(state.eligible_leaders, node)) continue;
      const auto local = held_.find({name, number});
      if (local == held_.end() || local->second.id != topic.id || !local->second.log) return true;
    }
  }
  return false;
}

void ClusterTopics::activate(ReplicaManager& replicas, DirectoryAssigner& directories,
                             std::function<void()> settled) {
  ONCELOG_ASSERT(replicas_ == nullptr);
  replicas_ = &replicas;
  directories_ = &directories;
  settled_ = std::move(settled);
  config_.update(image_);
  std::vector<TopicPartition> found;
  found.reserve(held_.size());
  for (const auto& [name, local] : held_)
    found.push_back(name);
  for (const auto& [name, topic] : image_.topics)
    reconfigure(name);
  for (const TopicPartition& name : found) {
    if (image_.find_partition(name.topic, name.partition) == nullptr) refresh(name);
  }
  check_failed_logs();
  schedule_retry();
  start_batch();
}

void ClusterTopics::apply(const MetadataDelta& delta) {
  for (const DeletedTopic& deleted : delta.deleted_topics)
    deleted_ids_.insert(deleted.id);
  if (!is_active()) return;
  for (const DeletedTopic& deleted : delta.deleted_topics)
    unpublish(deleted);
  const bool has_new_defaults = delta.broker_configs_changed && config_.update(image_);
  for (const auto& [name, partitions] : delta.changed_partitions) {
    publish(name);
    for (const std::int32_t partition : partitions)
      refresh({name, partition});
  }
  if (has_new_defaults) {
    for (const auto& [name, topic] : image_.topics)
      reconfigure(name);
  } else {
    for (const std::string& name : delta.reconfigured_topics)
      reconfigure(name);
  }
  start_batch();
}

const ClusterTopic* ClusterTopics::assigned_topic(const TopicPartition& name) const {
  const ClusterPartition* const state = image_.find_partition(name.topic, name.partition);
  if (state == nullptr || !has_node(state->replicas, options_.node_id)) return nullptr;
  return &image_.topics.at(name.topic);
}

std::optional<Error> ClusterTopics::refusal_of(const std::string& name,
                                               const ClusterTopic& topic) const {
  const char* why = nullptr;
  if (ReplicaConfig::has_remote_storage(topic)) why = "oncelog supports no remote storage";
  if (mode_ == CoordinationMode::kDataOnly && is_internal(name))
    why = "a broker in data-only mode replicates no internal topic";
  if (why == nullptr) return std::nullopt;
  return make_error(
      ErrorCode::kUnsupported,
      text("{}; move the replica to a Java broker with kafka-reassign-partitions.sh", why));
}

void ClusterTopics::publish(const std::string& name) {
  const ClusterTopic& topic = image_.topics.at(name);
  const auto count = static_cast<std::int32_t>(topic.partitions.size());
  const Topic* const known = topics_.find(name);
  if (known != nullptr && std::ssize(known->partitions) == count && known->config == topic.config)
    return;
  topics_.publish(name, {.partitions = count, .config = topic.config, .id = topic.id});
}

void ClusterTopics::unpublish(const DeletedTopic& deleted) {
  const Topic* const topic = topics_.find(deleted.name);
  if (topic == nullptr || topic->id != deleted.id) return;
  for (std::int32_t i = 0; i < std::ssize(topic->partitions); ++i) {
    const TopicPartition name{deleted.name, i};
    withdraw(name, std::nullopt);
    if (held_.contains(name)) discard(name);
  }
  topics_.unpublish(deleted.name);
}

void ClusterTopics::reconfigure(const std::string& name) {
  ++config_version_;
  publish(name);
  for (const auto& [number, state] : image_.topics.at(name).partitions) {
    refresh({name, number});
    if (held_.contains({name, number})) reconfigurations_.insert({name, number});
  }
}

void ClusterTopics::refresh(const TopicPartition& name) {
  const ClusterTopic* const topic = assigned_topic(name);
  auto local = held_.find(name);
  if (local != held_.end()) {
    const bool is_ours = topic != nullptr && topic->id == local->second.id;
    if (!is_ours) {
      withdraw(name, std::nullopt);
      discard(name);
    }
    // The topic was not in the image at startup, so its log is opened like a new one.
    if (is_ours && !local->second.log && !local->second.trouble) held_.erase(local);
    local = held_.find(name);
  }
  if (topic == nullptr) return withdraw(name, std::nullopt);
  if (std::optional<Error> refusal = refusal_of(name.topic, *topic)) {
    if (!topics_.find(name.topic, name.partition)->trouble)
      log_event(Level::kWarn, "not_served", to_string(name), refusal->message);
    return serve(name, *topic, {topic->id, nullptr, std::move(refusal)});
  }
  if (local != held_.end()) return serve(name, *topic, local->second);
  withdraw(name, std::nullopt);
  creations_.insert(name);
}

/// A replica without a log is reported as lost, so that the controller does not elect it.
void ClusterTopics::serve(const TopicPartition& name, const ClusterTopic& topic,
                          const LocalLog& local) {
  const ClusterPartition& state = topic.partitions.at(name.partition);
  if (!local.log) {
    withdraw(name, local.trouble);
    return directories_->reconcile(topic.id, name.partition, state, kLostDirectory);
  }
  std::shared_ptr<Replica> replica =
      replicas_->apply(local.log, topic.id, state, config_.min_isr(topic));
  if (topics_.find(name.topic, name.partition)->replica != replica) {
    topics_.replace({.name = name,
                     .log = local.log,
                     .arrivals = std::make_shared<Arrivals>(loop_, local.log),
                     .replica = std::move(replica)});
  }
  if (const std::optional<TopicId> directory = parse_topic_id(store_->directory_id(name)))
    directories_->reconcile(topic.id, name.partition, state, *directory);
}

void ClusterTopics::withdraw(const TopicPartition& name, const std::optional<Error>& trouble) {
  const std::shared_ptr<Partition> partition = topics_.find(name.topic, name.partition);
  if (!partition || (!partition->log && !partition->trouble && !trouble)) return;
  replicas_->remove(name);
  topics_.replace({.name = name, .trouble = trouble});
}

/// REQUIRES: the log is held, but not served.
void ClusterTopics::discard(const TopicPartition& name) {
  ONCELOG_ASSERT(held_.contains(name));
  const TopicId id = held_.at(name).id;
  held_.erase(name);
  // A creation may have failed because of a directory whose id could not be read.
  const bool is_identified = uncreated_.erase(name) == 0;
  const auto topic = image_.topics.find(name.topic);
  const bool is_reassigned = topic != image_.topics.end() && topic->second.id == id &&
                             topic->second.partitions.contains(name.partition);
  if (is_identified && is_reassigned) {
    removals_.push_back({name, false, "the replica was reassigned to another broker"});
  } else if (is_identified && deleted_ids_.contains(id)) {
    removals_.push_back({name, false, "the topic was deleted"});
  } else {
    removals_.push_back(
        {name, true,
         text("the cluster assigns this broker no such partition with the topic id {}",
              format_topic_id(id))});
  }
}

LogChanges ClusterTopics::next_batch() {
  LogChanges batch;
  std::map<std::string, LogOptions> options;
  const auto options_of = [&](const std::string& name) {
    if (!options.contains(name)) options[name] = config_.log_options(name, image_.topics.at(name));
    return options.at(name);
  };
  for (; !removals_.empty() && batch.size() < kBatchLogsMax; removals_.pop_front())
    batch.removals.push_back(std::move(removals_.front()));
  while (!creations_.empty() && batch.size() < kBatchLogsMax) {
    const TopicPartition name = take_first(creations_);
    const ClusterTopic* const topic = assigned_topic(name);
    if (topic == nullptr || refusal_of(name.topic, *topic)) continue;
    if (!held_.contains(name) || uncreated_.contains(name))
      batch.creations[name] = {topic->id, options_of(name.topic)};
  }
  while (!reconfigurations_.empty() && batch.size() < kBatchLogsMax) {
    const auto local = held_.find(take_first(reconfigurations_));
    if (local != held_.end() && local->second.log)
      batch.options.emplace_back(local->second.log, options_of(local->first.topic));
  }
  return batch;
}

void ClusterTopics::start_batch() {
  if (is_working_ || !is_active()) return;
  deleted_ids_.clear();
  LogChanges batch = next_batch();
  if (batch.size() == 0) {
    if (settled_) std::exchange(settled_, nullptr)();
    return;
  }
  is_working_ = true;
  std::vector<TopicPartition> configured;
  configured.reserve(batch.options.size());
  for (const auto& [log, options] : batch.options)
    configured.push_back(log->name());
  run([logs = logs_, batch = std::move(batch)] { return logs->apply(batch); },
      [this, configured, version = config_version_](const LocalLogs& created) {
        is_working_ = false;
        if (!is_active()) return;
        add_created(created, version);
        // A replica reads its log's options when it is applied.
        for (const TopicPartition& name : configured) {
          if (held_.contains(name)) refresh(name);
        }
        start_batch();
      });
}

void ClusterTopics::add_created(const LocalLogs& created, std::uint64_t config_version) {
  for (const auto& [name, local] : created) {
    if (!local.trouble) {
      uncreated_.erase(name);
      if (config_version != config_version_) reconfigurations_.insert(name);
    } else if (uncreated_.insert(name).second) {
      log_event(Level::kError, "not_served", to_string(name),
                text("cannot create the log, retrying: {}", to_string(*local.trouble)));
    }
    held_[name] = local;
    refresh(name);
  }
  schedule_retry();
}

void ClusterTopics::schedule_retry() {
  if (uncreated_.empty() || retry_.is_pending()) return;
  retry_.start(kCreationRetryMs, [this] {
    creations_.insert(uncreated_.begin(), uncreated_.end());
    start_batch();
  });
}

void ClusterTopics::fail_log(const TopicPartition& name, const Error& why) {
  LocalLog& local = held_.at(name);
  local.log = nullptr;
  local.trouble = why;
  if (is_active()) refresh(name);
}

void ClusterTopics::take_offline(const std::string& data_dir) {
  std::vector<TopicPartition> names;
  for (const auto& [name, local] : held_) {
    if (local.log && data_dir_of(local.log->directory()) == data_dir) names.push_back(name);
  }
  for (const TopicPartition& name : names)
    fail_log(name, make_error(ErrorCode::kIo, text("the data directory {} is offline", data_dir)));
}

void ClusterTopics::check_failed_logs() {
  must_check_again_ = is_checking_;
  if (is_checking_ || !is_active()) return;
  is_checking_ = true;
  run([store = store_] { return find_failed_logs(*store); },
      [this](const std::map<TopicPartition, std::string>& failed) {
        is_checking_ = false;
        for (const auto& [name, id] : failed) {
          const auto local = held_.find(name);
          if (local != held_.end() && local->second.log && format_topic_id(local->second.id) == id)
            fail_log(name,
                     make_error(ErrorCode::kIo, "the log failed, and is offline until restart"));
        }
        if (must_check_again_) check_failed_logs();
      });
}

void ClusterTopics::move(const TopicPartition& name, const std::string& data_dir) {
  moves_[name] = data_dir;
  start_move();
}

void ClusterTopics::start_move() {
  if (is_moving_ || moves_.empty() || !is_active()) return;
  is_moving_ = true;
  const auto next = take_first(moves_);
  run([store = store_, name = next.first, to = next.second] { return store->move_log(name, to); },
      [this, name = next.first](const Status& moved) {
        is_moving_ = false;
        if (!moved.ok())
          log_event(Level::kWarn, "move_failed", to_string(name), to_string(moved.error()));
        if (is_active() && held_.contains(name)) refresh(name);
        start_move();
      });
}

void ClusterTopics::stop() {
  replicas_ = nullptr;
  directories_ = nullptr;
  settled_ = nullptr;
  retry_.cancel();
}

}  // namespace oncelog::tools::broker
