// The queue of changes to topics, and their checks.
#include "tools/broker/topics/topic_changes.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/topics/topic_config.h"
#include "tools/common/text.h"
#include "tools/metadata/metadata_record.h"

namespace oncelog::tools::broker {
namespace {

Error refused(std::string why) {
  return make_error(ErrorCode::kInvalidArgument, std::move(why));
}

std::string collision_key(std::string name) {
  std::ranges::replace(name, '.', '_');
  return name;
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

// Each log holds a descriptor, so a broker with too many of them could not start again.
Status TopicChanges::check_room(std::int32_t partitions) const {
  const std::int64_t logs = topics_.log_count() + partitions;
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
  return check_topic_config(entry.config, {}, options_.defaults);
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
  ONCELOG_TRY(check_changeable(name));
  return config;
}

void TopicChanges::enqueue(std::function<Status()> start, Done done) {
  changes_.push_back({std::move(start), std::move(done)});
  if (changes_.size() == 1) start_change();
}

void TopicChanges::start_change() {
  ONCELOG_ASSERT(!changes_.empty());
  if (const Status started = changes_.front().start(); !started.ok()) finish_change(started);
}

void TopicChanges::finish_change(const Status& status) {
  ONCELOG_ASSERT(!changes_.empty());
  const Done done = std::move(changes_.front().done);
  changes_.pop_front();
  // Posted, so that a long run of refused changes does not recurse.
  if (!changes_.empty()) loop_.post([this] { start_change(); });
  done(status);
}

void TopicChanges::add_partitions(const std::string& name, const TopicEntry& entry) {
  ask(
      loop_, [storage = storage_, name, entry] { return storage->add_partitions(name, entry); },
      [this, name](const Result<std::vector<OpenOutcome>>& logs) {
        if (logs.ok()) {
          publish_change(name);
          serve(*logs);
          image_.update(topics_, name);
        }
        finish_change(logs.status());
      });
}

void TopicChanges::create(const std::string& name, const TopicEntry& entry, Done done) {
  const auto start = [this, name, entry]() -> Status {
    ONCELOG_TRY(check_new(name, entry));
    ONCELOG_TRY(check_conflicts(name));
    ONCELOG_TRY(check_room(entry.partitions));
    add_partitions(name, entry);
    return {};
  };
  enqueue(start, std::move(done));
}

void TopicChanges::extend(const std::string& name, std::int32_t partitions, Done done) {
  const auto start = [this, name, partitions]() -> Status {
    ONCELOG_TRY(check_extension(name, partitions));
    add_partitions(name, {partitions});
    return {};
  };
  enqueue(start, std::move(done));
}

void TopicChanges::configure(const std::string& name, const ConfigChange& change, Done done) {
  const auto start = [this, name, change]() -> Status {
    ONCELOG_TRY_ASSIGN(const TopicConfig config, check_config(name, change));
    ask(
        loop_, [storage = storage_, name, config] { return storage->configure(name, config); },
        [this, name](const Status& configured) {
          publish_change(name);
          image_.update(topics_, name);
          finish_change(configured);
        });
    return {};
  };
  enqueue(start, std::move(done));
}

void TopicChanges::configure_group(const std::string& group, const ConfigChange& change,
                                   Done done) {
  const auto start = [this, group, change]() -> Status {
    ONCELOG_TRY_ASSIGN(const TopicConfig config, change(image_.get().group_config(group)));
    ask(
        loop_,
        [storage = storage_, group, config] { return storage->configure_group(group, config); },
        [this](const Status& configured) {
          image_.set_groups(storage_->groups());
          finish_change(configured);
        });
    return {};
  };
  enqueue(start, std::move(done));
}

void TopicChanges::remove(const std::string& name, Done done) {
  const TopicId id = topics_.all().contains(name) ? topics_.all().at(name).id : kNoTopicId;
  const auto start = [this, name, id]() -> Status {
    // A queued change may have replaced the topic with another of the same name.
    if (topics_.name_of(id) == nullptr)
      return make_error(ErrorCode::kNotFound, text("topic {} does not exist", name));
    ONCELOG_TRY(check_changeable(name));
    ask(
        loop_, [storage = storage_, name] { return storage->mark_deleted(name); },
        [this, name](const Status& marked) {
          if (!storage_->entries().at(name).deleting) return finish_change(marked);
          const std::weak_ptr<const void> commits = topics_.all().at(name).commit_pin;
          unpublish(name);
          clean_up(name, commits, marked);
        });
    return {};
  };
  enqueue(start, std::move(done));
}

void TopicChanges::clean_up(const std::string& name, const std::weak_ptr<const void>& commits,
                            const Status& outcome) {
  if (!commits.expired()) {
    loop_.after(1, [this, name, commits, outcome] { clean_up(name, commits, outcome); });
    return;
  }
  ask(
      loop_, [storage = storage_, name] { return storage->clean_up(name); },
      [this, outcome](const Status&) { finish_change(outcome); });
}

}  // namespace oncelog::tools::broker
