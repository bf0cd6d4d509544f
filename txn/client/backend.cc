// Opens the components of a backend in the order that recovery needs.
#include "oncelog/backend.h"

#include <set>
#include <utility>

#include "oncelog/presets.h"

#include "storage/segment/file_names.h"
#include "txn/client/resuming_producer.h"
#include "txn/coordinator/coordinator_core.h"
#include "txn/records/offset_records.h"
#include "txn/records/txn_log_records.h"
#include "txn/shard/shard_calls.h"
#include "txn/store/store_core.h"

namespace oncelog {
namespace {

using ListedTopics = std::map<std::string, TopicOptions>;

/// The offset store and the coordinator open these, with their own settings.
bool is_coordinator_topic(const std::string& topic) {
  return topic == kOffsetsLogTopic || topic == kTransactionLogTopic;
}

Result<ListedTopics> index_topics(const std::vector<TopicOptions>& topics) {
  constexpr std::int32_t kPartitionsMax = 100'000;
  ListedTopics listed;
  for (const TopicOptions& topic : topics) {
    const auto invalid = [&topic](const std::string& message) -> Error {
      return make_error(ErrorCode::kInvalidArgument, message).at(topic.name);
    };
    if (const Status named = check_topic_name(topic.name); !named.ok())
      return invalid(named.error().message);
    if (is_coordinator_topic(topic.name))
      return invalid("an internal topic is always opened, and cannot be listed");
    if (topic.partitions < 1 || topic.partitions > kPartitionsMax) {
      return invalid("partitions must be in 1.." + std::to_string(kPartitionsMax) + ", got " +
                     std::to_string(topic.partitions));
    }
    if (!listed.emplace(topic.name, topic).second) return invalid("the topic is listed twice");
  }
  return listed;
}

/// The stored settings of a listed topic's partitions.
struct StoredTopic {
  /// For a new partition. If the others differ, one that keeps more records decides.
  std::shared_ptr<const LogSettings> inherited;
  std::shared_ptr<ListedTopic> listed;
  std::int32_t partitions = 0;
};

Result<StoredTopic> read_stored_topic(StoreCore& store, const std::set<TopicPartition>& names,
                                      const std::string& topic) {
  StoredTopic stored;
  ListedValues last;
  ListedValues inherited;
  bool has_settings = false;
  for (auto name = names.lower_bound({topic, 0}); name != names.end() && name->topic == topic;
       ++name) {
    if (!store.find(*name).exists) continue;
    stored.partitions = name->partition + 1;
    ListedValues listed;
    ONCELOG_TRY_ASSIGN(std::optional<LogSettings> found, store.find_settings(*name, &listed));
    last.insert(listed.begin(), listed.end());
    has_settings = has_settings || found.has_value();
    if (!found) found.emplace();  // the defaults keep every record
    if (!stored.inherited || keeps_more_records(found->options, stored.inherited->options)) {
      stored.inherited = std::make_shared<const LogSettings>(*found);
      inherited = std::move(listed);
    }
  }
  // A new partition must treat the list as such logs do, for which every value is new.
  stored.listed = std::make_shared<ListedTopic>(has_settings ? last : first_listing(), inherited);
  return stored;
}

void warn_of_moved_keys(const StoreCore& store, const TopicOptions& topic, std::int32_t before) {
  if (topic.partitions <= before) return;
  for (std::int32_t partition = 0; partition < before; ++partition) {
    const std::shared_ptr<LogCore> log = store.find({topic.name, partition}).open;
    if (log == nullptr || !log->options().cleanup_compact) continue;
    const OffsetSnapshot offsets = log->view().offsets();
    if (offsets.written_end == offsets.local_start.offset) continue;
    log->notify(StoreEvent::Kind::kWarning,
                "the compacted topic has grown from " + std::to_string(before) + " to " +
                    std::to_string(topic.partitions) +
                    " partitions, so keys move to other partitions while their old values are "
                    "kept; a job that restores its state from this topic can get those old values");
    return;
  }
}

/// Opens all logs in one batch, so that they share their flushes.
Status open_application_logs(StoreCore& store, const ListedTopics& topics) {
  const std::vector<TopicPartition> existing = store.closed_and_lost_logs();
  std::set<TopicPartition> names(existing.begin(), existing.end());
  std::map<std::string, StoredTopic> stored;
  for (const auto& [name, topic] : topics) {
    ONCELOG_TRY_ASSIGN(stored[name], read_stored_topic(store, names, name));
    for (std::int32_t partition = 0; partition < topic.partitions; ++partition)
      names.insert({name, partition});
  }
  std::vector<LogOpener::Request> wanted;
  for (const TopicPartition& name : names) {
    if (const auto listed = topics.find(name.topic); listed != topics.end()) {
      const StoredTopic& topic = stored.at(name.topic);
      wanted.push_back({.name = name, .inherited = topic.inherited, .listed = topic.listed});
      wanted.back().changes.config = listed->second.config;
    } else if (!is_coordinator_topic(name.topic)) {
      ONCELOG_TRY_ASSIGN(const std::optional<LogSettings> settings, store.find_settings(name));
      if (settings) wanted.push_back({name});
    }
  }
  for (const OpenOutcome& outcome : store.open_batch(wanted, LogOpener::Mode::kOpenOrCreate)) {
    // The program may not use a log that is not in `topics`. An event reports the corruption.
    const bool is_damaged = !outcome.log.ok() && outcome.log.error().code == ErrorCode::kDamaged;
    if (!is_damaged || topics.contains(outcome.name.topic)) ONCELOG_TRY(outcome.log.status());
  }
  for (const auto& [name, topic] : topics)
    warn_of_moved_keys(store, topic, stored.at(name).partitions);
  return {};
}

/// The coordinator is last, because it writes the markers of decided transactions to the others.
Status open_components(Backend& backend, const ListedTopics& topics,
                       const BackendOptions& options) {
  ONCELOG_TRY(open_application_logs(*StoreCore::of(*backend.store), topics));
  ONCELOG_TRY_ASSIGN(backend.offsets, OffsetStore::open(backend.store, options.offsets));
  ONCELOG_TRY_ASSIGN(backend.coordinator,
                     TransactionCoordinator::open(backend.store, options.coordinator));
  Shard& shard = StoreCore::of(*backend.store)->shard();
  const std::vector<ProducerId> resuming = ResumingProducer::all(shard.io());
  return wait_for_status(shard, [&](const Done& done) {
    CoordinatorCore::of(*backend.coordinator).abort_abandoned(resuming, done);
  });
}

}  // namespace

Result<Backend> Backend::open(const StoreOptions& store_options,
                              const std::vector<TopicOptions>& topics,
                              const BackendOptions& options) {
  if (options.offsets.replication || options.coordinator.cluster) {
    return make_error(ErrorCode::kInvalidArgument,
                      "Backend::open does not support OffsetStoreOptions::replication or "
                      "CoordinatorOptions::cluster; open the components separately");
  }
  ONCELOG_TRY_ASSIGN(const ListedTopics listed, index_topics(topics));
  Backend backend;
  ONCELOG_TRY_ASSIGN(backend.store, Store::open(store_options));
  const Status opened = open_components(backend, listed, options);
  if (opened.ok()) return backend;
  static_cast<void>(backend.close());  // the first error is the cause
  return opened.error();
}

Result<Backend> Backend::open_at(const std::string& path, const std::vector<TopicOptions>& topics,
                                 std::function<void(const StoreEvent&)> listener) {
  StoreOptions options = application_preset(path);
  if (listener) options.listener = std::move(listener);
  return open(options, topics);
}

Status Backend::back_up(const std::string& data_dir) const {
  if (store == nullptr) return make_error(ErrorCode::kInvalidArgument, "the backend has no store");
  return store->back_up(data_dir);
}

Status Backend::close() const {
  const Status stopped = coordinator != nullptr ? coordinator->close() : Status();
  const Status closed = store != nullptr ? store->close() : Status();
  return stopped.ok() ? closed : stopped;
}

}  // namespace oncelog
