// `refresh` compares one partition with the metadata; everything else decides when to call it.
#include "tools/broker/cluster/cluster_topics.h"

#include <algorithm>
#include <iterator>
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
#include "tools/broker/replication/tiering_exit.h"
#include "tools/broker/topics/data_directories.h"
#include "tools/broker/topics/descriptor_budget.h"
#include "tools/broker/topics/tiered_config.h"
#include "tools/common/metadata/topic_origin.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// Large enough to share flushes, and small enough that the first logs of a large topic are served
/// early.
constexpr std::size_t kBatchLogsMax = 256;
constexpr std::int64_t kCreationRetryMs = 5'000;
constexpr const char* kReassigned = "the replica was reassigned to another broker";

/// REQUIRES: `queue` is not empty.
template <class Queue>
typename Queue::value_type take_first(Queue& queue) {
  ONCELOG_ASSERT(!queue.empty());
  typename Queue::value_type first = *queue.begin();
  queue.erase(queue.begin());
  return first;
}

bool has_several_replicas(const ClusterTopic& topic) {
  return std::ranges::all_of(
      topic.partitions, [](const auto& partition) { return partition.second.replicas.size() > 1; });
}

bool has_new_cause(const LocalLog& before, const LocalLog& now) {
  return before.trouble && now.trouble && before.trouble->code != now.trouble->code;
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
      logs_(std::make_shared<ReplicaLogs>(store, options.io, options.data_dirs)),
      config_(options),
      health_(loop, options, store, image,
              [this] {
                creations_.merge(std::exchange(unsaved_, {}));
                start_batch();
              }),
      placement_(loop, options, store, image,
                 [this](const TopicPartition& name) { review({name}); }),
      segment_repairs_(loop, options, store, image, logs_->budget(),
                       {[this](const TopicPartition& name, SegmentRepairs::Outcome outcome) {
                          on_segments_repaired(name, std::move(outcome));
                        },
                        [this] { start_batch(); }}),
      unconfigured_(loop,
                    [this](std::set<TopicPartition> names) {
                      reconfigurations_.merge(names);
                      start_batch();
                    }),
      retry_(loop),
      copy_watch_(loop, logs_->budget(),
                  {[this] { return is_active(); },
                   [this](const std::vector<TopicPartition>& changed) { review(changed); }}) {}

template <class Work, class Done>
void ClusterTopics::run(Work work, Done done) {
  ask(loop_, std::move(work), guard(lifetime_, std::move(done)));
}

TopicSpec ClusterTopics::spec_of(const std::string& name) const {
  const ClusterTopic& topic = image_.topics.at(name);
  TopicSpec spec{topic.id, config_.log_options(name, topic)};
  spec.origin = origin_of({.config = topic.config});
  // Corruption can be repaired only from another replica, so the checks that `sole_writer` enables
  // apply only to replicated topics.
  spec.is_replicated = has_several_replicas(topic);
  spec.options.sole_writer = health_.is_sole_writer() && spec.is_replicated;
  return spec;
}

void ClusterTopics::open_existing(CoordinationMode mode, const TopicId& incarnation,
                                  std::function<void()> done) {
  mode_ = mode;
  health_.load([this, incarnation, done = std::move(done)] {
    config_.update(image_);
    std::map<std::string, TopicSpec> specs;
    for (const auto& [name, topic] : image_.topics)
      specs[name] = spec_of(name);
    run([logs = logs_, specs = std::move(specs),
         limit = options_.logs_max] { return logs->open_existing(specs, limit); },
        [this, incarnation, done](LocalLogs found) {
          on_opened(std::move(found));
          if (!check_versions().ok()) return done();
          placement_.load([this, incarnation, done] { health_.assess(held_, incarnation, done); });
        });
  });
}

Status ClusterTopics::check_versions() const {
  for (const auto& [name, local] : held_) {
    if (local.trouble && needs_later_release(*local.trouble)) return *local.trouble;
  }
  return {};
}

void ClusterTopics::on_opened(LocalLogs found) {
  held_ = std::move(found);
  for (const auto& [name, local] : held_) {
    if (local.log) update_uploads(name);
    if (!local.trouble || shows_damage(*local.trouble) || needs_later_release(*local.trouble))
      continue;
    const bool needs_space =
        local.trouble->code == ErrorCode::kDiskFull || local.trouble->code == ErrorCode::kBusy;
    if (needs_space) uncreated_.insert(name);  // its creation opens what exists
    const std::string_view advice =
        needs_space ? "it is opened when that is resolved"
                    : "to copy it from the leader, stop the broker and move its directory away";
    log_event(Level::kError, "not_served", to_string(name),
              text("{}; {}", to_string(*local.trouble), advice));
  }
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
  replicas.set_health_listener(guard(lifetime_, [this](const auto& names) { review(names); }));
  check_storage();
  copy_watch_.start();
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
  if (delta.brokers_changed) {
    for (const auto& [name, local] : held_)
      update_uploads(name);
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

std::optional<Error> ClusterTopics::refusal_of(const std::string& name) const {
  if (may_replicate(mode_, name)) return std::nullopt;
  return make_error(ErrorCode::kUnsupported,
                    "a broker in data-only mode does not replicate the internal topics of groups; "
                    "move the replica to a Java broker with kafka-reassign-partitions.sh");
}

void ClusterTopics::publish(const std::string& name) {
  const ClusterTopic& topic = image_.topics.at(name);
  const auto count = static_cast<std::int32_t>(topic.partitions.size());
  const Topic* const known = topics_.find(name);
  if (known != nullptr && std::ssize(known->partitions) == count && known->config == topic.config)
    return;
  if (!settled_) activity_.will_have(name, count, topic.config);  // not those found at startup
  topics_.publish(name, {.partitions = count, .config = topic.config, .id = topic.id});
}

void ClusterTopics::unpublish(const DeletedTopic& deleted) {
  const Topic* const topic = topics_.find(deleted.name);
  if (topic == nullptr || topic->id != deleted.id) return;
  for (std::int32_t i = 0; i < std::ssize(topic->partitions); ++i) {
    const TopicPartition name{deleted.name, i};
    withdraw(name, std::nullopt);
    if (held_.contains(name)) discard(name);
    placement_.forget(name);
    uploads_.forget(name);
    health_.set(name, {});
  }
  topics_.unpublish(deleted.name);
  activity_.deleted(deleted.name);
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
  if (topic == nullptr) {
    health_.set(name, {});
    uploads_.forget(name);
    return withdraw(name, std::nullopt);
  }
  update_uploads(name);
  if (std::optional<Error> refusal = refusal_of(name.topic)) {
    if (!topics_.find(name.topic, name.partition)->trouble)
      log_event(Level::kWarn, "not_served", to_string(name), refusal->message);
    return serve(name, *topic, {topic->id, nullptr, std::move(refusal)});
  }
  if (local == held_.end()) {
    withdraw(name, std::nullopt);
  } else if (must_pause(name, *topic)) {
    const Error trouble = make_error(
        ErrorCode::kDiskFull, "the repair pauses to leave the remaining space to other replicas");
    if (!topics_.find(name.topic, name.partition)->trouble)
      log_event(Level::kError, "not_served", to_string(name), trouble.message);
    return serve(name, *topic, {topic->id, nullptr, trouble});
  } else {
    serve(name, *topic, local->second);
    if (uncreated_.contains(name) || !is_repair_due(name, *topic)) return;
    begin_repair(name, *topic);
    serve(name, *topic, local->second);  // now without a log
  }
  creations_.insert(name);
}

void ClusterTopics::update_uploads(const TopicPartition& name) {
  const bool is_paused = uploads_.update(name);
  const auto local = held_.find(name);
  if (local != held_.end() && local->second.log) local->second.log->pause_uploads(is_paused);
}

bool ClusterTopics::may_disable_tiering(const TopicPartition& name) const {
  const std::shared_ptr<Partition> partition = topics_.find(name.topic, name.partition);
  if (!partition || !partition->replica) return false;
  const auto lock = partition->replica->lock();
  return partition->replica->tiering_exit().may_disable();
}

/// Takes a corrupt replica offline. A later batch replaces its files, but only after its health is
/// saved, so that a restart knows that the replica is incomplete.
void ClusterTopics::begin_repair(const TopicPartition& name, const ClusterTopic& topic) {
  health_.set(name, {Completeness::kIncomplete, true});
  const Error trouble = make_error(ErrorCode::kDamaged, "the replica is being replaced");
  held_.at(name) = {topic.id, nullptr, trouble};
  uncreated_.insert(name);
  withdraw(name, trouble);
  release_space(name);
}

void ClusterTopics::on_segments_repaired(const TopicPartition& name,
                                         SegmentRepairs::Outcome outcome) {
  if (outcome.log) {
    if (outcome.is_repaired) health_.set(name, {Completeness::kIncomplete});
    reconfigurations_.insert(name);
    add_created({{name, {held_.at(name).id, outcome.log}}}, config_version_);
  } else {
    whole_copies_[name] = std::move(outcome.whole_copy);
    creations_.insert(name);
  }
  start_batch();
}

/// If a repair of `name` had reserved disk space, releases it and queues the waiting copies again.
void ClusterTopics::release_space(const TopicPartition& name) {
  copy_watch_.forget(name);
  if (!logs_->budget()->release(name)) return;
  for (const auto& [waiting, copy] : whole_copies_)
    creations_.insert(waiting);
}

PartitionState ClusterTopics::state_of(const ClusterTopic& topic, std::int32_t partition) const {
  const ClusterPartition& it = topic.partitions.at(partition);
  PartitionState state{it.leader, it.leader_epoch,  it.partition_epoch,     it.replicas,
                       it.isr,    it.is_recovering, config_.min_isr(topic), it.eligible_leaders};
  for (std::size_t i = 0; i < std::min(it.directories.size(), it.replicas.size()); ++i) {
    if (it.directories[i] == kLostDirectory) state.withdrawn.push_back(it.replicas[i]);
  }
  state.allows_unclean_election = config_.allows_unclean_election(topic);
  state.may_have_gaps = config_.may_have_gaps(topic);
  state.ends_tiering = ends_tiering(topic.config);
  return state;
}

bool ClusterTopics::is_repair_due(const TopicPartition& name, const ClusterTopic& topic) const {
  if (!health_.of(name).is_damaged) return false;
  const auto local = held_.find(name);
  const bool is_readable = local != held_.end() && local->second.log != nullptr;
  return may_replace_files(options_.node_id, state_of(topic, name.partition), is_readable);
}

/// When the copy that replaces a corrupt replica runs short of disk space, it stops fetching,
/// unless the partition needs this replica.
bool ClusterTopics::must_pause(const TopicPartition& name, const ClusterTopic& topic) const {
  const ReplicaHealth health = health_.of(name);
  return copy_watch_.has_overrun(name) && health.is_incomplete() && !health.is_damaged &&
         may_replace_files(options_.node_id, state_of(topic, name.partition), true);
}

/// A replica without a log is reported as lost, so that the controller does not elect it.
void ClusterTopics::serve(const TopicPartition& name, const ClusterTopic& topic,
                          const LocalLog& local) {
  const ClusterPartition& state = topic.partitions.at(name.partition);
  if (!local.log) {
    withdraw(name, local.trouble);
    // After a replica is reported as lost, a delayed fetch can make the leader add it to the ISR
    // again. Repeat the report then, because nothing else removes it.
    const bool is_awaited = state.leader >= 0 && has_node(state.isr, options_.node_id);
    return directories_->reconcile(topic.id, name.partition, state, kLostDirectory, is_awaited);
  }
  const std::shared_ptr<Replica> replica =
      replicas_->apply(local.log, topic.id, state_of(topic, name.partition), health_.of(name));
  health_.set(name, replica->health());
  if (replica->health().is_sound() && has_node(state.isr, options_.node_id)) {
    const auto verified = [this, name, log = std::weak_ptr(local.log)] {
      const auto held = held_.find(name);
      if (held == held_.end() || !held->second.log || held->second.log != log.lock()) return;
      release_space(name);
      start_batch();
    };
    health_.damaged_copies().verify(local.log, guard(lifetime_, verified));
  }
  if (topics_.find(name.topic, name.partition)->replica != replica) {
    topics_.replace(
        {.name = name, .log = local.log, .arrivals = replica->arrivals(), .replica = replica});
  }
  placement_.enforce(name);
  const std::string id = store_->directory_id(name);
  const bool withdraws = replica->update_withdrawal(full_directories_.contains(id));
  if (const std::optional<TopicId> directory = withdraws ? kLostDirectory : parse_topic_id(id))
    directories_->reconcile(topic.id, name.partition, state, *directory,
                            replica->must_repeat_directory());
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
  const std::shared_ptr<Log> log = held_.at(name).log;
  held_.erase(name);
  segment_repairs_.cancel(name);
  whole_copies_.erase(name);
  release_space(name);
  // If the creation failed, a directory with an unreadable topic id may be in its place. That may
  // belong to another topic, so the removal must check the id.
  const std::optional<TopicId> required_id =
      uncreated_.erase(name) > 0 ? std::optional(id) : std::nullopt;
  const auto topic = image_.topics.find(name.topic);
  const bool is_reassigned = topic != image_.topics.end() && topic->second.id == id &&
                             topic->second.partitions.contains(name.partition);
  if (is_reassigned && log && log->remote_state().manifest) {
    remove_once_uploaded(*log, id);
  } else if (is_reassigned) {
    removals_.push_back({name, false, kReassigned, required_id});
  } else if (deleted_ids_.contains(id)) {
    removals_.push_back({name, false, "the topic was deleted", required_id, {}, true});
  } else {
    removals_.push_back(
        {name, true,
         text("the cluster assigns this broker no such partition with the topic id {}",
              format_topic_id(id))});
    const ClusterTopic* const current = assigned_topic(name);
    if (current == nullptr || !has_several_replicas(*current)) return;
    removals_.back().current_id = current->id;
    health_.damaged_copies().add(name);
  }
}

/// If the name is assigned to this broker again meanwhile, its creation finds the directory.
void ClusterTopics::remove_once_uploaded(const Log& log, const TopicId& id) {
  const auto is_topic_deleted = [this, topic_name = log.name().topic, id] {
    const auto topic = image_.topics.find(topic_name);
    return topic == image_.topics.end() || topic->second.id != id;
  };
  const auto checked = [this, name = log.name(), id](const Status& uploaded) {
    if (held_.contains(name) || assigned_topic(name) != nullptr) return;
    LogRemoval removal{name, !uploaded.ok(), kReassigned, id};
    if (!uploaded.ok()) {
      removal.reason +=
          text(", but may have the last copy of uploaded records: {}", to_string(uploaded.error()));
    }
    removals_.push_back(std::move(removal));
    start_batch();
  };
  reassigned_.check({log.directory(), {log.name(), log.topic_id()}}, is_topic_deleted, checked);
}

/// A damaged replica first gets a repair of its segments, which leaves `batch` unchanged.
void ClusterTopics::add_creation(const TopicPartition& name, LogChanges& batch,
                                 const LogSettings& settings, LocalLogs& refused) {
  const ClusterTopic& topic = image_.topics.at(name.topic);
  TopicSpec spec{topic.id,
                 settings.options,
                 std::nullopt,
                 directories_for(name),
                 topic.partitions.at(name.partition).replicas.size() > 1,
                 settings.origin};
  if (is_repair_due(name, topic)) {
    if (whole_copies_.contains(name)) {
      spec.replaces_damaged = whole_copies_.at(name);
    } else if (held_.contains(name)) {
      return segment_repairs_.start(name, topic.id, settings);
    } else {
      spec.replaces_damaged = {.reason = "the damaged log was not found"};
    }
  }
  const std::int64_t limit = spec.replaces_damaged || is_internal(name.topic)
                                 ? existing_logs_max(options_.logs_max)
                                 : options_.logs_max;
  if (topics_.log_count() + std::ssize(batch.creations) < limit) {
    batch.creations[name] = std::move(spec);
  } else {
    refused[name] = {topic.id, nullptr, descriptor_limit_error(options_.logs_max)};
  }
}

LogChanges ClusterTopics::next_batch() {
  LogChanges batch;
  std::map<std::string, TopicSpec> specs;
  const auto settings_of = [&](const TopicPartition& name) {
    if (!specs.contains(name.topic)) specs[name.topic] = spec_of(name.topic);
    return LogSettings{specs.at(name.topic).options, specs.at(name.topic).origin};
  };
  for (; !removals_.empty() && batch.size() < kBatchLogsMax; removals_.pop_front())
    batch.removals.push_back(std::move(removals_.front()));
  LocalLogs refused;
  while (!creations_.empty() && batch.size() < kBatchLogsMax) {
    const TopicPartition name = take_first(creations_);
    const ClusterTopic* const topic = assigned_topic(name);
    if (topic == nullptr || refusal_of(name.topic) || segment_repairs_.contains(name)) continue;
    if (!health_.is_saved(name)) {
      unsaved_.insert(name);
    } else if (!held_.contains(name) || uncreated_.contains(name)) {
      add_creation(name, batch, settings_of(name), refused);
    }
  }
  if (!refused.empty()) add_created(refused, config_version_);
  while (!reconfigurations_.empty() && batch.size() < kBatchLogsMax) {
    const auto local = held_.find(take_first(reconfigurations_));
    if (local == held_.end() || !local->second.log) continue;
    LogSettings settings = settings_of(local->first);
    if (!may_disable_tiering(local->first))
      settings.options = hold_tiering(local->second.log->options(), settings.options);
    batch.options.emplace_back(local->second.log, settings);
  }
  return batch;
}

void ClusterTopics::start_batch() {
  if (is_working_ || !is_active() || segment_repairs_.is_cancelling()) return;
  std::set<TopicId> deleted = std::exchange(deleted_ids_, {});
  LogChanges batch = next_batch();
  batch.deleted_topics = std::move(deleted);
  if (batch.size() == 0) {
    if (settled_) std::exchange(settled_, nullptr)();
    return;
  }
  is_working_ = true;
  std::vector<TopicPartition> configured;
  configured.reserve(batch.options.size());
  for (const auto& [log, options] : batch.options)
    configured.push_back(log->name());
  const auto failed = std::make_shared<SettingsFailures>();
  run([logs = logs_, batch = std::move(batch), failed] { return logs->apply(batch, failed.get()); },
      [this, configured, failed, version = config_version_](const LocalLogs& created) {
        is_working_ = false;
        if (!is_active()) return;
        unconfigured_.add(*failed);
        add_created(created, version);
        // A replica caches some of its log's options until the next `ReplicaManager::apply`, so
        // refresh the partitions that were reconfigured.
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
      whole_copies_.erase(name);
      if (config_version != config_version_) reconfigurations_.insert(name);
    } else if (uncreated_.insert(name).second || has_new_cause(held_[name], local)) {
      log_event(Level::kError, "not_served", to_string(name),
                text("cannot create the log, retrying: {}", to_string(*local.trouble)));
    }
    held_[name] = local;
    health_.on_created(name, local);
    refresh(name);
  }
  copy_watch_.start();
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

void ClusterTopics::check_storage() {
  must_check_again_ = is_checking_;
  if (is_checking_ || !is_active()) return;
  is_checking_ = true;
  run([store = store_] { return find_storage_faults(*store); },
      [this](const StorageFaults& faults) {
        is_checking_ = false;
        if (is_active()) on_storage_checked(faults);
        if (must_check_again_) check_storage();
      });
}

void ClusterTopics::on_storage_checked(const StorageFaults& faults) {
  for (const auto& [name, failed] : faults.failed_logs) {
    const auto local = held_.find(name);
    if (local == held_.end() || !local->second.log ||
        format_topic_id(local->second.id) != failed.topic_id)
      continue;
    if (!failed.cause.ok())
      health_.set(name,
                  health_after_open(name, {.trouble = failed.cause.error()}, health_.of(name)));
    fail_log(name, make_error(ErrorCode::kIo, "the log failed, and is offline until restart"));
  }
  std::vector<TopicPartition> names;
  if (std::exchange(full_directories_, faults.full_directories) != faults.full_directories) {
    for (const auto& [name, local] : held_)
      names.push_back(name);
  }
  review(names);
}

void ClusterTopics::review(const std::vector<TopicPartition>& names) {
  for (const TopicPartition& name : names) {
    if (is_active() && held_.contains(name)) refresh(name);
    if (may_disable_tiering(name) && !unconfigured_.contains(name)) reconfigurations_.insert(name);
  }
  start_batch();
}

/// A creation that has failed is repeated in any open directory.
std::vector<std::string> ClusterTopics::directories_for(const TopicPartition& name) const {
  std::vector<std::string> open = placement_.open_directories();
  const auto chosen = placement_.choices().find(name);
  if (chosen == placement_.choices().end() || uncreated_.contains(name)) return open;
  return {chosen->second};
}

void ClusterTopics::stop() {
  replicas_ = nullptr;
  directories_ = nullptr;
  settled_ = nullptr;
  unconfigured_.cancel();
  retry_.cancel();
  copy_watch_.cancel();
  segment_repairs_.stop();
  reassigned_.stop();
  health_.stop();
  placement_.stop();
}

}  // namespace oncelog::tools::broker
