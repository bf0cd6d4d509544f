// Making, changing and removing topics; what a crash has cut short.
#include "tools/broker/topics.h"

#include <algorithm>
#include <utility>

#include "tools/broker/event_log.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

Error refused(std::string why) {
  return make_error(ErrorCode::kInvalidArgument, std::move(why));
}

bool is_topic_name(std::string_view name) {
  constexpr std::size_t kBytesMax = 249;
  constexpr std::string_view kAllowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  return !name.empty() && name.size() <= kBytesMax && name != "." && name != ".." &&
         name.find_first_not_of(kAllowed) == std::string_view::npos;
}

/// Disables retention unless the topic configures it. The override is an ordinary one: it is
/// stored, shown by DescribeConfigs, and can be changed or deleted.
void keep_until_configured(const std::string& name, TopicEntry& entry) {
  if (std::exchange(entry.retention_known, true) || entry.deleting) return;
  for (const char* const key : {"retention.ms", "retention.bytes", "cleanup.policy"}) {
    if (entry.config.contains(key)) return;
  }
  entry.config["retention.ms"] = "-1";
  log_event(Level::kWarn, "retention_disabled", name,
            "the topic's intended retention is unknown; retention.ms was set to -1, which keeps "
            "all records "
            "until it is configured");
}

}  // namespace

bool is_internal(std::string_view topic) {
  return topic == kOffsetsTopic || topic == kTransactionsTopic;
}

KafkaError check_epoch(const Log& log, LeaderEpoch epoch) {
  const LeaderEpoch current = log.leader_epoch();
  if (epoch == kNoLeaderEpoch || epoch == current) return KafkaError::kNone;
  return epoch < current ? KafkaError::kFencedLeaderEpoch : KafkaError::kUnknownLeaderEpoch;
}

Result<std::shared_ptr<Topics>> Topics::open(Loop& loop, std::shared_ptr<Store> store,
                                             Options options) {
  auto topics = std::make_shared<Topics>(loop, std::move(store), std::move(options));
  ONCELOG_TRY(topics->load());
  return topics;
}

/// Adds entries for the logs that the topics file does not list, and for the internal topics.
void Topics::adopt_logs() {
  for (const LogSummary& log : store_->logs()) {
    const auto [found, adopted] = entries_.try_emplace(log.name.topic);
    TopicEntry& entry = found->second;
    entry.partitions = std::max(entry.partitions, log.name.partition + 1);
    if (!adopted) continue;
    const auto needed = options_.needed.find(log.name.topic);
    entry.retention_known = needed != options_.needed.end();
    if (entry.retention_known) entry.config = needed->second.config;
  }
  entries_.insert(options_.needed.begin(), options_.needed.end());
  for (auto& [name, entry] : entries_)
    keep_until_configured(name, entry);
}

LogOptions Topics::startup_options(const TopicPartition& name) const {
  const Result<LogOptions> configured = log_options(entries_.at(name.topic).config);
  if (configured.ok()) return *configured;
  log_event(
      Level::kWarn, "retention_disabled", to_string(name),
      text("invalid stored configuration, keeping all records: {}", configured.error().message));
  LogOptions options = options_.log;
  options.retention_ms = -1;
  options.retention_bytes = -1;
  options.cleanup_compact = false;
  return options;
}

Status Topics::load() {
  ONCELOG_TRY_ASSIGN(const TopicFile stored, load_topics(options_.io->files(), options_.data_dir));
  entries_ = stored.topics;
  const TopicEntries before = entries_;
  adopt_logs();
  for (auto it = entries_.begin(); it != entries_.end();) {
    if (!it->second.deleting) {
      ++it;
      continue;
    }
    ONCELOG_TRY(remove_logs(it->first, it->second.partitions));
    it = entries_.erase(it);
  }
  const auto options_of = [this](const TopicPartition& name) { return startup_options(name); };
  std::map<TopicPartition, std::shared_ptr<Partition>> present;
  for (const OpenOutcome& opened : store_->open_logs(options_of))
    present.emplace(opened.name, serve(opened.name, opened.log));
  for (const auto& [name, entry] : entries_) {
    Topic& topic = topics_[name];
    topic.config = entry.config;
    Status made;
    for (std::int32_t i = 0; i < entry.partitions && made.ok(); ++i) {
      const auto found = present.find({name, i});
      if (found == present.end()) {
        made = add_logs(name, topic, i + 1);
      } else {
        topic.partitions.push_back(found->second);
      }
    }
    ONCELOG_TRY(made);
    if (const auto& log = topic.partitions.front()->log)
      topic.id = parse_topic_id(log->topic_id()).value_or(kNoTopicId);
  }
  if (entries_ == before) return {};
  Status saved = save();
  // The next start derives the same entries, and only a running broker can free space.
  if (!saved.ok() && saved.error().code == ErrorCode::kDiskFull) return {};
  return saved;
}

const Topic* Topics::find(const std::string& name) const {
  const auto found = topics_.find(name);
  return found == topics_.end() ? nullptr : &found->second;
}

const std::string* Topics::name_of(const TopicId& id) const {
  for (const auto& [name, topic] : topics_) {
    if (topic.id == id) return &name;
  }
  return nullptr;
}

std::shared_ptr<Partition> Topics::find(const std::string& topic, std::int32_t partition) const {
  const Topic* const found = find(topic);
  const auto index = static_cast<std::size_t>(partition);
  return found != nullptr && index < found->partitions.size() ? found->partitions[index] : nullptr;
}

/// The topic, when it may be changed.
Result<Topic> Topics::changeable(const std::string& name) const {
  const Topic* const topic = find(name);
  if (topic == nullptr) {
    return make_error(ErrorCode::kNotFound, text("topic {} does not exist", name));
  }
  if (is_internal(name)) return refused(text("internal topic {} cannot be modified", name));
  return *topic;
}

Result<LogOptions> Topics::log_options(const TopicConfig& config) const {
  // All values of all topics are written with each change, and read at each start.
  constexpr std::size_t kValueBytesMax = 1024;
  for (const auto& [name, value] : config) {
    if (value.size() > kValueBytesMax)
      return refused(text("the value of {} exceeds {} bytes", name, kValueBytesMax));
  }
  LogOptions options = options_.log;
  ONCELOG_TRY(apply_config(options, config));
  return options;
}

std::shared_ptr<Partition> Topics::serve(const TopicPartition& name,
                                         const Result<std::shared_ptr<Log>>& log) const {
  auto partition = std::make_shared<Partition>();
  partition->name = name;
  if (log.ok()) {
    partition->log = *log;
    partition->arrivals = std::make_shared<Arrivals>(loop_, *log);
    // Kafka's leaders begin with epoch 0, and clients take -1 for a broker that knows of none.
    if ((*log)->leader_epoch() == kNoLeaderEpoch && !is_internal(name.topic)) {
      const Status assigned = (*log)->assign_leader_epoch(0);
      if (!assigned.ok()) partition->trouble = assigned.error();
    }
  } else {
    partition->trouble = log.error();
  }
  if (partition->trouble) {
    log_event(Level::kError, "not_served", to_string(name), to_string(*partition->trouble));
  }
  return partition;
}

/// Each log holds a file open, and a broker that had made more of them than there may be open files
/// could never start again.
Status Topics::check_room(std::int32_t partitions) const {
  std::int64_t logs = partitions;
  for (const auto& [name, topic] : topics_)
    logs += std::ssize(topic.partitions);
  if (logs <= options_.logs_max) return {};
  return make_error(
      ErrorCode::kPolicyViolation,
      text("{} partitions would exceed the broker's limit of {} (half the open file limit)", logs,
           options_.logs_max));
}

/// Up to `partitions`, one after another.
Status Topics::add_logs(const std::string& name, Topic& topic, std::int32_t partitions) const {
  ONCELOG_TRY_ASSIGN(const LogOptions options, log_options(topic.config));
  for (auto i = static_cast<std::int32_t>(topic.partitions.size()); i < partitions; ++i) {
    const TopicPartition partition{name, i};
    const Result<std::shared_ptr<Log>> log = store_->open_log(partition, options);
    if (!log.ok()) return log.error();
    if (i == 0) topic.id = parse_topic_id((*log)->topic_id()).value_or(kNoTopicId);
    topic.partitions.push_back(serve(partition, log));
  }
  return {};
}

Status Topics::remove_logs(const std::string& name, std::int32_t partitions) const {
  for (std::int32_t i = 0; i < partitions; ++i) {
    Status removed = store_->delete_log({name, i});
    if (!removed.ok() && removed.error().code != ErrorCode::kNotFound) return removed;
    if (removed.ok()) {
      log_event(Level::kInfo, "partition_deleted", text("{}-{}", name, i), "the topic was deleted");
    }
  }
  return {};
}

/// Of a topic whose deletion failed: else one made anew would have its records.
Status Topics::remove_leftovers(const std::string& name) {
  const auto left = entries_.find(name);
  if (left == entries_.end() || !left->second.deleting) return {};
  ONCELOG_TRY(remove_logs(name, left->second.partitions));
  entries_.erase(left);
  return {};
}

Status Topics::save() const {
  return save_topics(options_.io->files(), options_.data_dir, {entries_});
}

void Topics::change(Change change) {
  changes_.push_back(std::move(change));
  if (changes_.size() == 1) next_change();
}

void Topics::next_change() {
  const auto finish = [this](const Status& status) {
    const Done done = std::move(changes_.front().done);
    changes_.pop_front();
    // Not called here: thousands that are refused would go one level deeper each.
    if (!changes_.empty()) loop_.post([this] { next_change(); });
    done(status);
  };
  // A reference to it stays good while others are added behind.
  const Change& first = changes_.front();
  if (const Status allowed = first.begin(); !allowed.ok()) return finish(allowed);
  const auto outcome = std::make_shared<Status>();
  loop_.block([self = shared_from_this(), &first, outcome] { *outcome = first.work(); },
              [&first, outcome, finish] {
                if (outcome->ok()) first.end();
                finish(*outcome);
              });
}

Status Topics::check_new(const std::string& name, const TopicEntry& entry) const {
  if (!is_topic_name(name)) return refused(text("invalid topic name \"{}\"", name));
  if (topics_.contains(name)) {
    return make_error(ErrorCode::kAlreadyExists, text("topic {} already exists", name));
  }
  if (entry.partitions < 1 || entry.partitions > options_.partitions_max) {
    return refused(text("partition count must be in 1..{}, got {}", options_.partitions_max,
                        entry.partitions));
  }
  return log_options(entry.config).status();
}

void Topics::create(const std::string& name, const TopicEntry& entry, Done done) {
  const auto topic = std::make_shared<Topic>();
  topic->config = entry.config;
  change({[this, name, entry]() -> Status {
            ONCELOG_TRY(check_new(name, entry));
            return check_room(entry.partitions);
          },
          [this, name, entry, topic]() -> Status {
            ONCELOG_TRY(remove_leftovers(name));
            entries_[name] = entry;
            ONCELOG_TRY(save());
            Status made = add_logs(name, *topic, entry.partitions);
            if (made.ok()) return made;
            // Half a topic is none. What cannot be removed now goes at the next start.
            topic->partitions.clear();
            entries_[name].deleting = true;
            if (save().ok() && remove_logs(name, entry.partitions).ok()) entries_.erase(name);
            static_cast<void>(save());
            return made;
          },
          [this, name, topic] { topics_[name] = std::move(*topic); }, std::move(done)});
}

Status Topics::check_extension(const std::string& name, std::int32_t partitions) const {
  ONCELOG_TRY_ASSIGN(const Topic topic, changeable(name));
  const auto count = static_cast<std::int32_t>(topic.partitions.size());
  if (partitions > count && partitions <= options_.partitions_max) return {};
  return refused(text("cannot grow topic {} from {} to {} partitions (limit {})", name, count,
                      partitions, options_.partitions_max));
}

void Topics::extend(const std::string& name, std::int32_t partitions, Done done) {
  const auto topic = std::make_shared<Topic>();
  change({[this, name, partitions, topic]() -> Status {
            ONCELOG_TRY(check_extension(name, partitions));
            *topic = topics_.at(name);
            return check_room(partitions - static_cast<std::int32_t>(topic->partitions.size()));
          },
          [this, name, partitions, topic]() -> Status {
            entries_[name].partitions = partitions;
            ONCELOG_TRY(save());
            return add_logs(name, *topic, partitions);
          },
          [this, name, topic] { topics_[name] = std::move(*topic); }, std::move(done)});
}

Status Topics::check_config(const std::string& name, const ConfigChange& change) const {
  ONCELOG_TRY_ASSIGN(const Topic topic, changeable(name));
  return log_options(change(topic.config)).status();
}

void Topics::configure(const std::string& name, const ConfigChange& change, Done done) {
  const auto topic = std::make_shared<Topic>();
  this->change({[this, name, change, topic]() -> Status {
                  ONCELOG_TRY(check_config(name, change));
                  *topic = topics_.at(name);
                  topic->config = change(topic->config);
                  return {};
                },
                [this, name, topic]() -> Status {
                  entries_[name].config = topic->config;
                  ONCELOG_TRY(save());
                  ONCELOG_TRY_ASSIGN(const LogOptions options, log_options(topic->config));
                  for (const std::shared_ptr<Partition>& partition : topic->partitions) {
                    if (partition->log) ONCELOG_TRY(partition->log->set_options(options));
                  }
                  return {};
                },
                [this, name, topic] { topics_[name].config = topic->config; }, std::move(done)});
}

void Topics::remove(const std::string& name, Done done) {
  const auto partitions = std::make_shared<std::int32_t>();
  change({[this, name, partitions]() -> Status {
            const auto left = entries_.find(name);
            if (left != entries_.end() && left->second.deleting) {
              *partitions = left->second.partitions;
              return {};
            }
            ONCELOG_TRY_ASSIGN(const Topic topic, changeable(name));
            *partitions = static_cast<std::int32_t>(topic.partitions.size());
            topics_.erase(name);
            return {};
          },
          [this, name, partitions]() -> Status {
            entries_[name].deleting = true;
            Status noted = save();
            // What is removed may be the only way to get room for the note. After a crash the topic
            // is there then, with some of its records gone.
            if (!noted.ok() && noted.error().code != ErrorCode::kDiskFull) return noted;
            ONCELOG_TRY(remove_logs(name, *partitions));
            TopicEntries::node_type removed = entries_.extract(name);
            Status saved = save();
            if (!saved.ok()) entries_.insert(std::move(removed));
            return saved;
          },
          [] {}, std::move(done)});
}

}  // namespace oncelog::tools::broker
