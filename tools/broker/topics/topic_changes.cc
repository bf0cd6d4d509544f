// The queue of changes to topics, and their checks.
#include "tools/broker/topics/topic_changes.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/topics/tiered_config.h"
#include "tools/broker/topics/topic_config.h"
#include "tools/common/metadata/metadata_record.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// Bounds the time for which a batch delays other changes and a shutdown.
constexpr int kBatchChangesMax = 1000;

Error refused(std::string why) {
  return make_error(ErrorCode::kInvalidArgument, std::move(why));
}

std::string collision_key(std::string name) {
  std::ranges::replace(name, '.', '_');
  return name;
}

/// True for AlterConfigs, which also drops a setting that no request can name.
bool replaces_all_overrides(const TopicChanges::ConfigChange& change) {
  const Result<TopicConfig> changed = change({{"", ""}});
  return changed.ok() && !changed->contains("");
}

}  // namespace

TopicChanges::TopicChanges(Loop& loop, Topics& topics, LocalImage& image,
                           std::shared_ptr<Store> store, TopicOptions options)
    : loop_(loop),
      topics_(topics),
      image_(image),
      options_(std::move(options)),
      storage_(std::make_shared<TopicStorage>(std::move(store), options_)) {}

Status TopicChanges::load() {
  ONCELOG_TRY_ASSIGN(const std::vector<OpenOutcome> logs, storage_->load());
  for (const auto& [name, entry] : storage_->entries()) {
    if (!entry.deleting) publish(name);
  }
  serve(logs);
  const SettingsFailures failures = storage_->renew_pending();
  if (!failures.empty() || storage_->has_outdated_copy()) {
    loop_.post(guard(lifetime_, [this, failures] {
      retry_.add(failures);
      retry_.schedule();
    }));
  }
  image_.update_all(topics_);
  image_.set_groups(storage_->groups());
  if (std::ssize(logs) > options_.logs_max) {
    log_event(Level::kWarn, "descriptor_limit_low", options_.data_dirs.front(),
              text("{} partitions need an open file limit (ulimit -n) of at least {}; below that, "
                   "partitions and connections can fail",
                   logs.size(), 2 * logs.size()));
  }
  return {};
}

/// Shows a topic as it is stored. New partitions are offline until `serve` gives them a log.
void TopicChanges::publish(const std::string& name) {
  topics_.publish(name, storage_->entries().at(name),
                  make_error(ErrorCode::kIo, "the partition is in none of the data directories"));
  by_collision_key_[collision_key(name)].insert(name);
}

void TopicChanges::publish_change(const std::string& name) {
  const TopicEntry& entry = storage_->entries().at(name);
  activity_.will_have(name, entry.partitions, entry.config);
  publish(name);
}

void TopicChanges::unpublish(const std::string& name) {
  activity_.deleted(name);
  const std::string key = collision_key(name);
  by_collision_key_.at(key).erase(name);
  if (by_collision_key_.at(key).empty()) by_collision_key_.erase(key);
  topics_.unpublish(name);
  image_.update(topics_, name);
}

void TopicChanges::serve(const std::vector<OpenOutcome>& logs) {
  for (const auto& [name, log] : logs) {
    if (log.ok()) {
      topics_.replace({name, *log, std::make_shared<Arrivals>(*log)});
    } else {
      topics_.replace({.name = name, .trouble = log.error()});
      log_event(Level::kError, "not_served", to_string(name), to_string(log.error()));
    }
  }
}

Status TopicChanges::check_changeable(const std::string& name) const {
  if (!topics_.all().contains(name))
    return make_error(ErrorCode::kNotFound, text("topic {} does not exist", name));
  if (is_internal(name)) return refused(text("internal topic {} cannot be modified", name));
  return {};
}

Status TopicChanges::check_room(std::int32_t partitions) const {
  // Kafka sets a partition aside as stray unless its metadata log lists it.
  if (!options_.metadata_dir.empty()) {
    return make_error(ErrorCode::kPolicyViolation,
                      "the data directory has Kafka's metadata log, and Kafka would discard a "
                      "topic or partition that it did not create; create it with Kafka, or first "
                      "move the topics to a new broker with `oncelog migrate`");
  }
  // Each log holds a descriptor, so a broker with too many of them could not start again.
  const std::int64_t logs = topics_.log_count() + new_logs_ + partitions;
  if (logs <= options_.logs_max) return {};
  return make_error(
      ErrorCode::kPolicyViolation,
      text("{} partitions would exceed the broker's limit of {} (half the open file limit)", logs,
           options_.logs_max));
}

Status TopicChanges::check_conflicts(const std::string& name) const {
  if (name == kMetadataTopic) return refused(text("the name {} is reserved", name));
  const auto similar = by_collision_key_.find(collision_key(name));
  if (similar == by_collision_key_.end()) return {};
  for (const std::string& other : similar->second) {
    if (other != name)
      return refused(text("topic {} collides with existing topic {}", name, other));
  }
  return {};
}

Status TopicChanges::check_new(const std::string& name, const TopicEntry& entry) const {
  ONCELOG_TRY(check_name(name));
  if (topics_.all().contains(name))
    return make_error(ErrorCode::kAlreadyExists, text("topic {} already exists", name));
  if (entry.partitions < 1 || entry.partitions > options_.partitions_max) {
    return refused(text("partition count must be in 1..{}, got {}", options_.partitions_max,
                        entry.partitions));
  }
  ONCELOG_TRY(check_topic_config(entry.config, {}, options_.defaults));
  return check_tiered_config(entry.config, {}, options_.defaults, options_.has_bucket);
}

Status TopicChanges::check_extension(const std::string& name, std::int32_t partitions) const {
  ONCELOG_TRY(check_changeable(name));
  const auto count = static_cast<std::int32_t>(topics_.all().at(name).partitions.size());
  if (partitions > count && partitions <= options_.partitions_max)
    return check_room(partitions - count);
  return refused(text("cannot grow topic {} from {} to {} partitions (limit {})", name, count,
                      partitions, options_.partitions_max));
}

Result<TopicConfig> TopicChanges::check_config(const std::string& name,
                                               const ConfigChange& change) const {
  // Kafka reports an invalid value before an unknown topic.
  const TopicConfig previous =
      topics_.all().contains(name) ? topics_.all().at(name).config : TopicConfig();
  ONCELOG_TRY_ASSIGN(TopicConfig config, change(previous));
  ONCELOG_TRY(check_topic_config(config, previous, options_.defaults));
  ONCELOG_TRY(check_tiered_config(config, previous, options_.defaults, options_.has_bucket));
  ONCELOG_TRY(check_changeable(name));
  return config;
}

void TopicChanges::enqueue(Change change) {
  waiting_.push_back(std::move(change));
  // Posted, so that the other changes of the request join the batch.
  if (!std::exchange(is_busy_, true)) loop_.post([this] { start_batch(); });
}

void TopicChanges::start_batch() {
  ONCELOG_ASSERT(!waiting_.empty() && running_.empty());
  const Kind kind = waiting_.front().kind;
  const TopicEntries batch = take_batch(kind);
  if (batch.empty()) return finish_batch({});
  switch (kind) {
    case Kind::kAddPartitions:
      return add_partitions(batch);
    case Kind::kConfigure:
      return configure_topics(batch);
    case Kind::kConfigureGroup:
      return configure_groups(batch);
    case Kind::kRemove:
      return remove_topics(names_in(batch));
    case Kind::kRepeat:
      return repeat_saves(names_in(batch));
  }
}

/// Completes the changes that fail their checks, and moves the others to `running_`. A change waits
/// if an earlier one has a similar name, because its checks depend on that one's outcome.
TopicEntries TopicChanges::take_batch(Kind kind) {
  TopicEntries batch;
  std::set<std::string> earlier;
  auto next = waiting_.begin();
  for (int seen = 0; seen < kBatchChangesMax && next != waiting_.end(); ++seen) {
    const auto change = next++;
    const auto [key, is_first] = earlier.insert(collision_key(change->name));
    if (!is_first || change->kind != kind) continue;
    if (Result<TopicEntry> planned = change->plan(); planned.ok()) {
      batch.emplace(change->name, std::move(*planned));
      running_.splice(running_.end(), waiting_, change);
    } else {
      earlier.erase(key);
      change->done(planned.error());
      waiting_.erase(change);
    }
  }
  return batch;
}

void TopicChanges::finish_batch(const TopicFailures& failures) {
  for (const Change& change : std::exchange(running_, {})) {
    const auto failure = failures.find(change.name);
    change.done(failure == failures.end() ? Status() : failure->second);
  }
  if (storage_->has_outdated_copy()) retry_.schedule();
  is_busy_ = !waiting_.empty();
  if (is_busy_) loop_.post([this] { start_batch(); });
}

void TopicChanges::create(const std::string& name, const TopicEntry& entry, Done done) {
  const auto plan = [this, name, entry]() -> Result<TopicEntry> {
    ONCELOG_TRY(check_new(name, entry));
    ONCELOG_TRY(check_conflicts(name));
    ONCELOG_TRY(check_room(entry.partitions));
    new_logs_ += entry.partitions;
    return entry;
  };
  enqueue({Kind::kAddPartitions, name, plan, std::move(done)});
}

void TopicChanges::auto_create(const std::string& name, std::int32_t partitions, Done done) {
  create(name, {partitions}, [this, name, done = std::move(done)](const Status& created) {
    if (!created.ok() && created.error().code == ErrorCode::kPolicyViolation &&
        refusal_lines_.admit(loop_.now_ms(), name)) {
      log_event(Level::kWarn, "topic_refused", name,
                text("not created automatically: {}{}", to_string(created.error()),
                     refusal_lines_.take_suppressed_text("refusal")));
    }
    done(created);
  });
}

void TopicChanges::extend(const std::string& name, std::int32_t partitions, Done done) {
  const auto plan = [this, name, partitions]() -> Result<TopicEntry> {
    ONCELOG_TRY(check_extension(name, partitions));
    new_logs_ += partitions - std::ssize(topics_.all().at(name).partitions);
    return TopicEntry{partitions};
  };
  enqueue({Kind::kAddPartitions, name, plan, std::move(done)});
}

void TopicChanges::add_partitions(const TopicEntries& batch) {
  ask(
      loop_, [storage = storage_, batch] { return storage->add_partitions(batch); },
      [this, requested = names_in(batch)](const AddedPartitions& added) {
        TopicNames names = requested;
        std::erase_if(names,
                      [&](const std::string& name) { return added.failures.contains(name); });
        for (const std::string& name : names)
          publish_change(name);
        serve(added.logs);
        new_logs_ = 0;
        for (const std::string& name : names)
          image_.update(topics_, name);
        finish_batch(added.failures);
      });
}

void TopicChanges::configure(const std::string& name, const ConfigChange& change, Done done) {
  const auto plan = [this, name, change]() -> Result<TopicEntry> {
    ONCELOG_TRY_ASSIGN(TopicConfig config, check_config(name, change));
    TopicEntry entry = storage_->entries().at(name);
    // Nobody named a kept override, so omitting it from the named ones does not delete it.
    if (replaces_all_overrides(change)) {
      for (const std::string& key : entry.kept)
        config.emplace(key, entry.config[key]);
    }
    // A change can name a kept override without changing its value, so it is tried without them.
    std::erase_if(entry.config, [&](const auto& one) { return entry.kept.contains(one.first); });
    ONCELOG_TRY_ASSIGN(const TopicConfig named, change(entry.config));
    std::erase_if(entry.kept, [&](const std::string& key) {
      return named.contains(key) || !config.contains(key);
    });
    entry.config = std::move(config);
    return entry;
  };
  enqueue({Kind::kConfigure, name, plan, std::move(done)});
}

void TopicChanges::configure_topics(const TopicEntries& batch) {
  ask(
      loop_, [storage = storage_, batch] { return storage->configure(batch); },
      [this, requested = names_in(batch)](const TopicFailures& failures) {
        TopicNames names = requested;
        std::erase_if(names, [&](const std::string& name) { return failures.contains(name); });
        for (const std::string& name : names) {
          publish_change(name);
          image_.update(topics_, name);
        }
        apply_settings(names, failures);
      });
}

void TopicChanges::apply_settings(const TopicNames& names, const TopicFailures& earlier) {
  ask(
      loop_, [storage = storage_, names] { return storage->apply_settings(names); },
      guard(lifetime_, [this, earlier](const SettingsFailures& of_logs) {
        retry_.add(of_logs);
        TopicFailures failures = earlier;
        for (const auto& [name, error] : of_logs)
          failures.emplace(name.topic, error);
        finish_batch(failures);
      }));
}

void TopicChanges::enqueue_repeats(const std::set<TopicPartition>& names) {
  TopicNames topics{""};  // the topics file is saved even if no log has failed
  for (const TopicPartition& name : names)
    topics.insert(name.topic);
  for (const std::string& name : topics)
    enqueue({Kind::kRepeat, name, [] { return TopicEntry(); }, [](const Status&) {}});
}

void TopicChanges::repeat_saves(const TopicNames& names) {
  loop_.block([storage = storage_] { storage->save_outdated_copies(); },
              guard(lifetime_, [this, names] { apply_settings(names, {}); }));
}

void TopicChanges::configure_group(const std::string& group, const ConfigChange& change,
                                   Done done) {
  const auto plan = [this, group, change]() -> Result<TopicEntry> {
    ONCELOG_TRY_ASSIGN(TopicConfig config, change(image_.get().group_config(group)));
    return TopicEntry{.config = std::move(config)};
  };
  enqueue({Kind::kConfigureGroup, group, plan, std::move(done)});
}

void TopicChanges::configure_groups(const TopicEntries& batch) {
  ask(
      loop_, [storage = storage_, batch] { return storage->configure_groups(batch); },
      [this, names = names_in(batch)](const Status& stored) {
        image_.set_groups(storage_->groups());
        finish_batch(for_all(names, stored));
      });
}

void TopicChanges::remove(const std::string& name, Done done) {
  const TopicId id = topics_.all().contains(name) ? topics_.all().at(name).id : kNoTopicId;
  const auto plan = [this, name, id]() -> Result<TopicEntry> {
    // A queued change may have replaced the topic with another of the same name.
    if (topics_.name_of(id) == nullptr)
      return make_error(ErrorCode::kNotFound, text("topic {} does not exist", name));
    ONCELOG_TRY(check_changeable(name));
    return TopicEntry();
  };
  enqueue({Kind::kRemove, name, plan, std::move(done)});
}

void TopicChanges::remove_topics(const TopicNames& names) {
  ask(
      loop_, [storage = storage_, names] { return storage->mark_deleted(names); },
      [this, names](const Status& marked) {
        TopicNames deleted;
        CommitPins commits;
        for (const std::string& name : names) {
          if (!storage_->entries().at(name).deleting) continue;
          deleted.insert(name);
          commits.emplace_back(topics_.all().at(name).commit_pin);
          unpublish(name);
        }
        clean_up(deleted, commits, for_all(names, marked));
      });
}

/// First waits for the offset commits that are in progress.
void TopicChanges::clean_up(const TopicNames& names, const CommitPins& commits,
                            const TopicFailures& failures) {
  if (!std::ranges::all_of(commits, [](const auto& pin) { return pin.expired(); })) {
    loop_.after(1, [this, names, commits, failures] { clean_up(names, commits, failures); });
    return;
  }
  ask(
      loop_, [storage = storage_, names] { return storage->clean_up(names); },
      [this, failures](const TopicFailures&) { finish_batch(failures); });
}

}  // namespace oncelog::tools::broker
