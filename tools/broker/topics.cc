// The topics that are served, and the queue of changes to them.
#include "tools/broker/topics.h"

#include <algorithm>
#include <utility>

#include "tools/broker/ask.h"
#include "tools/broker/data_directories.h"
#include "tools/broker/event_log.h"
#include "tools/broker/topic_config.h"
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

bool is_internal(std::string_view topic) {
  return topic == kOffsetsTopic || topic == kTransactionsTopic;
}

Status check_name(std::string_view topic) {
  constexpr std::size_t kBytesMax = 249;
  constexpr std::string_view kAllowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  const bool is_valid = !topic.empty() && topic.size() <= kBytesMax && topic != "." &&
                        topic != ".." &&
                        topic.find_first_not_of(kAllowed) == std::string_view::npos;
  if (is_valid) return {};
  return refused("invalid topic name: use 1 to 249 characters from [a-zA-Z0-9._-]");
}

KafkaError check_epoch(const Log& log, LeaderEpoch epoch) {
  const LeaderEpoch current = log.leader_epoch();
  if (epoch == kNoLeaderEpoch || epoch == current) return KafkaError::kNone;
  return epoch < current ? KafkaError::kFencedLeaderEpoch : KafkaError::kUnknownLeaderEpoch;
}

Topics::Topics(Loop& loop, std::shared_ptr<Store> store, TopicOptions options)
    : loop_(loop),
      options_(std::move(options)),
      storage_(std::make_shared<TopicStorage>(std::move(store), options_)) {}

Status Topics::load() {
  ONCELOG_TRY_ASSIGN(const std::vector<OpenOutcome> logs, storage_->load());
  for (const auto& [name, entry] : storage_->entries()) {
    if (!entry.deleting) publish(name);
  }
  serve(logs);
  if (std::ssize(logs) > options_.logs_max) {
    log_event(Level::kWarn, "descriptor_limit_low", options_.data_dirs.front(),
              text("{} partitions need an open file limit (ulimit -n) of at least {}; below that, "
                   "partitions and connections can fail",
                   logs.size(), 2 * logs.size()));
  }
  return {};
}

/// Shows a topic as it is stored. New partitions are offline until `serve` gives them a log.
void Topics::publish(const std::string& name) {
  const TopicEntry& entry = storage_->entries().at(name);
  Topic& topic = topics_[name];
  topic.config = entry.config;
  topic.id = entry.id;
  names_[entry.id] = name;
  by_collision_key_[collision_key(name)].insert(name);
  for (auto i = static_cast<std::int32_t>(topic.partitions.size()); i < entry.partitions; ++i) {
    auto partition = std::make_shared<Partition>();
    partition->name = {name, i};
    partition->trouble =
        make_error(ErrorCode::kIo, "the partition is in none of the data directories");
    topic.partitions.push_back(std::move(partition));
  }
}

void Topics::unpublish(const std::string& name) {
  const Topic& topic = topics_.at(name);
  online_logs_ -=
      std::ranges::count_if(topic.partitions, [](const auto& one) { return one->log != nullptr; });
  const std::string key = collision_key(name);
  by_collision_key_.at(key).erase(name);
  if (by_collision_key_.at(key).empty()) by_collision_key_.erase(key);
  names_.erase(topic.id);
  topics_.erase(name);
}

void Topics::serve(const std::vector<OpenOutcome>& logs) {
  for (const auto& [name, log] : logs) {
    Partition& partition =
        *topics_.at(name.topic).partitions.at(static_cast<std::size_t>(name.partition));
    if (log.ok()) {
      if (!partition.log) ++online_logs_;
      partition.log = *log;
      partition.arrivals = std::make_shared<Arrivals>(loop_, *log);
      partition.trouble.reset();
    } else {
      partition.trouble = log.error();
      log_event(Level::kError, "not_served", to_string(name), to_string(log.error()));
    }
  }
}

void Topics::take_offline(const std::string& data_dir) {
  const Error why = make_error(ErrorCode::kIo, text("the data directory {} is offline", data_dir));
  for (auto& [name, topic] : topics_) {
    for (std::shared_ptr<Partition>& partition : topic.partitions) {
      if (!partition->log || data_dir_of(partition->log->directory()) != data_dir) continue;
      partition = std::make_shared<Partition>(Partition{partition->name, nullptr, nullptr, why});
      --online_logs_;
    }
  }
}

const Topic* Topics::find(const std::string& name) const {
  const auto found = topics_.find(name);
  return found == topics_.end() ? nullptr : &found->second;
}

const std::string* Topics::name_of(const TopicId& id) const {
  const auto found = names_.find(id);
  return found == names_.end() ? nullptr : &found->second;
}

std::shared_ptr<Partition> Topics::find(const std::string& topic, std::int32_t partition) const {
  const Topic* const found = find(topic);
  const auto index = static_cast<std::size_t>(partition);
  return found != nullptr && index < found->partitions.size() ? found->partitions[index] : nullptr;
}

Status Topics::check_changeable(const std::string& name) const {
  if (!topics_.contains(name))
    return make_error(ErrorCode::kNotFound, text("topic {} does not exist", name));
  if (is_internal(name)) return refused(text("internal topic {} cannot be modified", name));
  return {};
}

// Each log holds a descriptor, so a broker with too many of them could not start again.
Status Topics::check_room(std::int32_t partitions) const {
  const std::int64_t logs = online_logs_ + partitions;
  if (logs <= options_.logs_max) return {};
  return make_error(
      ErrorCode::kPolicyViolation,
      text("{} partitions would exceed the broker's limit of {} (half the open file limit)", logs,
           options_.logs_max));
}

Status Topics::check_conflicts(const std::string& name) const {
  if (name == kMetadataTopic) return refused(text("the name {} is reserved", name));
  const auto similar = by_collision_key_.find(collision_key(name));
  if (similar == by_collision_key_.end()) return {};
  for (const std::string& other : similar->second) {
    if (other != name)
      return refused(text("topic {} collides with existing topic {}", name, other));
  }
  return {};
}

Status Topics::check_new(const std::string& name, const TopicEntry& entry) const {
  ONCELOG_TRY(check_name(name));
  if (topics_.contains(name))
    return make_error(ErrorCode::kAlreadyExists, text("topic {} already exists", name));
  if (entry.partitions < 1 || entry.partitions > options_.partitions_max) {
    return refused(text("partition count must be in 1..{}, got {}", options_.partitions_max,
                        entry.partitions));
  }
  return check_topic_config(entry.config, {}, options_.defaults);
}

Status Topics::check_extension(const std::string& name, std::int32_t partitions) const {
  ONCELOG_TRY(check_changeable(name));
  const auto count = static_cast<std::int32_t>(topics_.at(name).partitions.size());
  if (partitions > count && partitions <= options_.partitions_max)
    return check_room(partitions - count);
  return refused(text("cannot grow topic {} from {} to {} partitions (limit {})", name, count,
                      partitions, options_.partitions_max));
}

Result<TopicConfig> Topics::check_config(const std::string& name,
                                         const ConfigChange& change) const {
  // Kafka reports an invalid value before an unknown topic.
  const TopicConfig previous = topics_.contains(name) ? topics_.at(name).config : TopicConfig();
  ONCELOG_TRY_ASSIGN(TopicConfig config, change(previous));
  ONCELOG_TRY(check_topic_config(config, previous, options_.defaults));
  ONCELOG_TRY(check_changeable(name));
  return config;
}

void Topics::enqueue(std::function<Status()> start, Done done) {
  changes_.push_back({std::move(start), std::move(done)});
  if (changes_.size() == 1) start_change();
}

void Topics::start_change() {
  if (const Status started = changes_.front().start(); !started.ok()) finish_change(started);
}

void Topics::finish_change(const Status& status) {
  const Done done = std::move(changes_.front().done);
  changes_.pop_front();
  // Posted, so that a long run of refused changes does not recurse.
  if (!changes_.empty()) loop_.post([this] { start_change(); });
  done(status);
}

void Topics::add_partitions(const std::string& name, const TopicEntry& entry) {
  ask(
      loop_, [storage = storage_, name, entry] { return storage->add_partitions(name, entry); },
      [this, name](const Result<std::vector<OpenOutcome>>& logs) {
        if (logs.ok()) {
          publish(name);
          serve(*logs);
        }
        finish_change(logs.status());
      });
}

void Topics::create(const std::string& name, const TopicEntry& entry, Done done) {
  const auto start = [this, name, entry]() -> Status {
    ONCELOG_TRY(check_new(name, entry));
    ONCELOG_TRY(check_conflicts(name));
    ONCELOG_TRY(check_room(entry.partitions));
    add_partitions(name, entry);
    return {};
  };
  enqueue(start, std::move(done));
}

void Topics::extend(const std::string& name, std::int32_t partitions, Done done) {
  const auto start = [this, name, partitions]() -> Status {
    ONCELOG_TRY(check_extension(name, partitions));
    add_partitions(name, {partitions});
    return {};
  };
  enqueue(start, std::move(done));
}

void Topics::configure(const std::string& name, const ConfigChange& change, Done done) {
  const auto start = [this, name, change]() -> Status {
    ONCELOG_TRY_ASSIGN(const TopicConfig config, check_config(name, change));
    ask(
        loop_, [storage = storage_, name, config] { return storage->configure(name, config); },
        [this, name](const Status& configured) {
          publish(name);
          finish_change(configured);
        });
    return {};
  };
  enqueue(start, std::move(done));
}

void Topics::remove(const std::string& name, Done done) {
  const TopicId id = topics_.contains(name) ? topics_.at(name).id : kNoTopicId;
  const auto start = [this, name, id]() -> Status {
    // A queued change may have replaced the topic with another of the same name.
    if (!names_.contains(id))
      return make_error(ErrorCode::kNotFound, text("topic {} does not exist", name));
    ONCELOG_TRY(check_changeable(name));
    ask(
        loop_, [storage = storage_, name] { return storage->mark_deleted(name); },
        [this, name](const Status& marked) {
          if (!storage_->entries().at(name).deleting) return finish_change(marked);
          const std::weak_ptr<const void> commits = topics_.at(name).commit_pin;
          unpublish(name);
          clean_up(name, commits, marked);
        });
    return {};
  };
  enqueue(start, std::move(done));
}

void Topics::clean_up(const std::string& name, const std::weak_ptr<const void>& commits,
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
