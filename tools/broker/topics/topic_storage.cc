// The order of writes that makes creating, extending and deleting a topic atomic.
#include "tools/broker/topics/topic_storage.h"

#include <algorithm>
#include <map>
#include <random>
#include <set>

#include "tools/broker/net/event_log.h"
#include "tools/broker/topics/data_directories.h"
#include "tools/broker/topics/descriptor_budget.h"
#include "tools/broker/topics/topic_log_options.h"
#include "tools/broker/topics/topic_startup.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

bool failed_with(const Status& status, ErrorCode code) {
  return !status.ok() && status.error().code == code;
}

TopicId random_topic_id() {
  std::random_device source;
  TopicId id{};
  // A leading dash would make the id look like an option to command-line tools.
  while (id == kNoTopicId || format_topic_id(id).starts_with('-')) {
    for (std::uint8_t& byte : id)
      byte = static_cast<std::uint8_t>(source());
  }
  return id;
}

/// A copied partition directory has the id of its original, which keeps it.
void make_ids_unique(TopicEntries& topics, const TopicEntries& stored) {
  std::set<TopicId> taken{kNoTopicId};
  for (const bool known : {true, false}) {
    for (auto& [name, entry] : topics) {
      if (known != (entry.kafka_config || stored.contains(name))) continue;
      while (!taken.insert(entry.id).second)
        entry.id = random_topic_id();
    }
  }
}

/// Kafka's leaders begin with epoch 0, and clients take -1 to mean that epochs are unsupported.
Status begin_leading(Log& log) {
  return log.leader_epoch() == kNoLeaderEpoch ? log.assign_leader_epoch(0) : Status();
}

}  // namespace

Result<std::vector<OpenOutcome>> TopicStorage::load() {
  ONCELOG_TRY_ASSIGN(StartupPlan plan, plan_startup(options_, *store_));
  file_ = std::move(plan.current);
  make_ids_unique(file_.topics, plan.stored.contents.topics);
  run_ = format_topic_id(random_topic_id());
  history_ = plan.stored.history;
  const DataDirectories directories = data_directories_of(*store_);
  // A killed process may have replaced the file without syncing the directory.
  is_saved_ = file_ == plan.stored.contents &&
              std::ranges::all_of(directories.online, [&](const std::string& data_dir) {
                return std::ranges::count(plan.stored.current_in, data_dir) > 0 &&
                       options_.io->files().sync_directory(data_dir).ok();
              });
  for (const auto& [name, count] : std::map(file_.creating))
    static_cast<void>(clean_up(name));
  std::vector<OpenOutcome> logs = open_logs();
  for (const auto& [name, entry] : plan.to_add) {
    const Result<std::vector<OpenOutcome>> added = add_partitions(name, entry);
    if (added.ok()) {
      logs.insert(logs.end(), added->begin(), added->end());
      if (options_.internal.contains(name)) gather_internal(*added);
    } else if (options_.internal.contains(name) && directories.offline.empty()) {
      return added.error();
    } else {
      log_event(Level::kWarn, "creation_undone", name, to_string(added.error()));
    }
  }
  // On a full disk the next start derives the same topics, and only a running broker frees space.
  if (const Status saved = save(); !failed_with(saved, ErrorCode::kDiskFull)) ONCELOG_TRY(saved);
  return logs;
}

/// The coordinators need all their partitions to start, so these should depend on only one disk.
void TopicStorage::gather_internal(const std::vector<OpenOutcome>& logs) {
  const std::vector<std::string> online = data_directories_of(*store_).online;
  if (online.size() < 2 || options_.is_trial) return;
  for (const OpenOutcome& created : logs) {
    if (const Status moved = store_->move_log(created.name, online.front()); !moved.ok())
      log_event(Level::kWarn, "move_failed", to_string(created.name), to_string(moved.error()));
  }
}

std::vector<OpenOutcome> TopicStorage::open_logs() {
  std::map<std::string, LogOptions> options;
  for (const auto& [name, entry] : file_.topics) {
    if (!entry.deleting) options[name] = options_of(name, entry.config);
  }
  const auto is_partition = [&](const TopicPartition& name) {
    if (options_.is_trial && !options_.internal.contains(name.topic)) return false;
    return options.contains(name.topic) && name.partition < file_.topics.at(name.topic).partitions;
  };
  std::vector<TopicPartition> names;
  for (const LogSummary& log : store_->logs()) {
    if (is_partition(log.name)) names.push_back(log.name);
  }
  const std::set<TopicPartition> excess = logs_beyond_limit(names, options_.logs_max);
  std::vector<OpenOutcome> logs = store_->open_logs([&](const TopicPartition& name) {
    // The store rejects invalid options before it touches a directory.
    return is_partition(name) && !excess.contains(name) ? options.at(name.topic)
                                                        : LogOptions{.segment_bytes = 0};
  });
  std::erase_if(logs, [&](const OpenOutcome& opened) { return !is_partition(opened.name); });
  for (OpenOutcome& opened : logs) {
    if (excess.contains(opened.name)) opened.log = descriptor_limit_error(options_.logs_max);
    if (!opened.log.ok() || options_.internal.contains(opened.name.topic)) continue;
    if (const Status led = begin_leading(**opened.log); !led.ok())
      log_event(Level::kWarn, "no_leader_epoch", to_string(opened.name), to_string(led.error()));
  }
  return logs;
}

void TopicStorage::attach(std::shared_ptr<OffsetStore> offsets) {
  offsets_ = std::move(offsets);
  is_attached_ = true;
  for (const auto& [name, entry] : TopicEntries(file_.topics)) {
    if (entry.deleting) static_cast<void>(clean_up(name));
  }
}

LogOptions TopicStorage::options_of(const std::string& name, const TopicConfig& config) const {
  return topic_log_options(name, options_.log, config, {options_.defaults});
}

/// Runs `step` in every online directory, and succeeds if it does in one. The result is kDiskFull
/// only if every directory is full.
Status TopicStorage::in_any_directory(const std::function<Status(const std::string&)>& step) {
  Status outcome;
  bool has_succeeded = false;
  for (const std::string& data_dir : data_directories_of(*store_).online) {
    const Status status = step(data_dir);
    has_succeeded = has_succeeded || status.ok();
    if (!status.ok() && (outcome.ok() || failed_with(outcome, ErrorCode::kDiskFull)))
      outcome = status;
  }
  if (has_succeeded) return {};
  return outcome.ok() ? make_error(ErrorCode::kIo, "all data directories are offline") : outcome;
}

Status TopicStorage::write_copies(TopicFile contents) {
  if (!history_.empty() || store_->data_dirs().size() > 1) count_write(history_, run_);
  contents.history = history_;
  outdated_.clear();
  ONCELOG_TRY(in_any_directory([&](const std::string& data_dir) {
    Status saved = save_topics(options_.io->files(), data_dir, contents);
    if (!saved.ok()) outdated_.emplace(data_dir, saved.error());
    return saved;
  }));
  for (const auto& [data_dir, error] : outdated_)
    log_event(Level::kWarn, "topics_not_saved", data_dir, to_string(error));
  return {};
}

Status TopicStorage::save() {
  if (!is_saved_) ONCELOG_TRY(write_copies(file_));
  is_saved_ = true;
  return {};
}

Status TopicStorage::commit(TopicFile next) {
  Status saved = write_copies(next);
  is_saved_ = saved.ok();
  if (saved.ok()) {
    file_ = std::move(next);
  } else {
    static_cast<void>(save());  // the failure may have come after the rename
  }
  return saved;
}

/// Lists the whole store only if one of these logs exists and is not open.
std::vector<LogSummary> TopicStorage::logs_between(const std::string& name, std::int32_t begin,
                                                   std::int32_t end) const {
  std::vector<LogSummary> logs;
  for (std::int32_t i = begin; i < end; ++i) {
    const Result<std::shared_ptr<Log>> log = store_->find_log({name, i});
    if (log.ok()) logs.push_back({{name, i}, (*log)->directory(), true});
    if (log.ok() || log.error().code == ErrorCode::kNotFound) continue;
    logs = store_->logs();
    std::erase_if(logs, [&](const LogSummary& one) {
      return one.name.topic != name || one.name.partition < begin || one.name.partition >= end;
    });
    break;
  }
  return logs;
}

Result<std::vector<OpenOutcome>> TopicStorage::add_partitions(const std::string& name,
                                                              const TopicEntry& wanted) {
  ONCELOG_TRY(clean_up(name));
  TopicEntry entry = file_.topics.contains(name)
                         ? file_.topics.at(name)
                         : TopicEntry{.config = wanted.config, .id = random_topic_id()};
  const std::int32_t begin = std::exchange(entry.partitions, wanted.partitions);
  if (const auto foreign = logs_between(name, begin, entry.partitions); !foreign.empty()) {
    return make_error(
        ErrorCode::kPolicyViolation,
        text("the directory {} exists and is not part of the topic; move it away and restart",
             to_string(foreign.front().name)));
  }
  TopicFile next = file_;
  next.creating[name] = entry.partitions;
  ONCELOG_TRY(commit(next));
  Result<std::vector<OpenOutcome>> logs = create_logs(name, entry, begin);
  next.creating.erase(name);
  next.topics[name] = entry;
  const Status committed = logs.ok() ? commit(std::move(next)) : logs.status();
  if (committed.ok()) return logs;
  static_cast<void>(clean_up(name));
  return committed.error();
}

Result<std::vector<OpenOutcome>> TopicStorage::create_logs(const std::string& name,
                                                           const TopicEntry& entry,
                                                           std::int32_t begin) {
  std::vector<NewLog> wanted(
      static_cast<std::size_t>(entry.partitions - begin),
      {{name, 0}, options_of(name, entry.config), format_topic_id(entry.id)});
  for (NewLog& log : wanted)
    log.name.partition = begin++;
  std::vector<OpenOutcome> logs = store_->create_logs(wanted);
  for (const OpenOutcome& created : logs) {
    ONCELOG_TRY(created.log.status());
    // An outdated copy could still call an earlier topic of this name deleted.
    const auto outdated = outdated_.find(data_dir_of((*created.log)->directory()));
    if (outdated != outdated_.end()) return outdated->second;
    if (!options_.internal.contains(name)) ONCELOG_TRY(begin_leading(**created.log));
  }
  return logs;
}

Status TopicStorage::configure(const std::string& name, const TopicConfig& config) {
  TopicFile next = file_;
  next.topics.at(name).config = config;
  ONCELOG_TRY(commit(std::move(next)));
  LogOptions options = options_of(name, config);
  Status first_failure;
  for (std::int32_t i = 0; i < file_.topics.at(name).partitions; ++i) {
    const Result<std::shared_ptr<Log>> log = store_->find_log({name, i});
    if (!log.ok()) continue;  // offline until the next start
    // An open log would refuse all the options if this one differed. It applies at the next start.
    options.segment_index_bytes = (*log)->options().segment_index_bytes;
    Status applied = (*log)->set_options(options);
    if (first_failure.ok()) first_failure = std::move(applied);
  }
  return first_failure;
}

Status TopicStorage::configure_group(const std::string& group, const TopicConfig& config) {
  TopicFile next = file_;
  next.groups[group] = config;
  if (config.empty()) next.groups.erase(group);
  return commit(std::move(next));
}

Status TopicStorage::mark_deleted(const std::string& name) {
  TopicFile next = file_;
  next.topics.at(name).deleting = true;
  Status committed = commit(next);
  if (is_saved_ && !failed_with(committed, ErrorCode::kDiskFull)) return committed;
  if (failed_with(committed, ErrorCode::kDiskFull)) {
    file_ = std::move(next);
    is_saved_ = false;
    return save_deletion(name);
  }
  // A topic that the next start may delete must not accept more records.
  const Result<TopicCopies> on_disk = load_topic_copies(options_.io->files(), options_.data_dirs);
  if (!on_disk.ok() || on_disk->contents == next) file_ = std::move(next);
  return committed;
}

/// Makes `deleting` durable: in the topics file or, on a full disk, as an empty file.
Status TopicStorage::save_deletion(const std::string& name) {
  if (Status saved = save(); !failed_with(saved, ErrorCode::kDiskFull)) return saved;
  FileSystem& files = options_.io->files();
  const Status marked = in_any_directory([&](const std::string& data_dir) -> Status {
    ONCELOG_TRY(files.open(marker_path(data_dir, name), OpenMode::kCreate).status());
    return files.sync_directory(data_dir);
  });
  // Without room even for an empty file, deleting the logs is the only way to get any.
  return failed_with(marked, ErrorCode::kDiskFull) ? Status() : marked;
}

std::string TopicStorage::marker_path(const std::string& data_dir, const std::string& name) const {
  return text("{}/{}", data_dir, deletion_marker(file_, file_.topics.at(name)));
}

Status TopicStorage::clean_up(const std::string& name) {
  Status cleaned = undo_creation(name);
  if (cleaned.ok()) cleaned = finish_deletion(name);
  if (!cleaned.ok()) {
    log_event(
        Level::kWarn, "cleanup_failed", name,
        text("{}; retrying at the next start or use of the name", to_string(cleaned.error())));
  }
  return cleaned;
}

/// Logs that the store no longer lists are included: it may have steps of their deletion to retry.
Status TopicStorage::delete_logs(const std::string& name, std::int32_t begin, std::int32_t end,
                                 std::string_view reason) {
  std::vector<TopicPartition> names(static_cast<std::size_t>(std::max(end - begin, 0)), {name, 0});
  for (TopicPartition& partition : names)
    partition.partition = begin++;
  const std::vector<Status> outcomes = store_->delete_logs(names);
  Status first_failure;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (outcomes[i].ok()) log_event(Level::kInfo, "partition_deleted", to_string(names[i]), reason);
    if (first_failure.ok() && !failed_with(outcomes[i], ErrorCode::kNotFound))
      first_failure = outcomes[i];
  }
  return first_failure;
}

Status TopicStorage::undo_creation(const std::string& name) {
  if (!file_.creating.contains(name)) return {};
  const std::int32_t begin = file_.topics.contains(name) ? file_.topics.at(name).partitions : 0;
  // The file on disk must not list the logs as live. A full disk fails a save before its rename.
  if (const Status saved = save(); !failed_with(saved, ErrorCode::kDiskFull)) ONCELOG_TRY(saved);
  ONCELOG_TRY(delete_logs(name, begin, file_.creating.at(name), "its creation did not finish"));
  file_.creating.erase(name);
  is_saved_ = false;
  static_cast<void>(save());  // an announcement without logs is harmless
  return {};
}

/// The topic's id, and the readable ids of its partitions.
std::set<TopicId> TopicStorage::ids_of(const std::string& name) const {
  const TopicEntry& entry = file_.topics.at(name);
  std::set<TopicId> ids{entry.id};
  for (const LogSummary& log : logs_between(name, 0, entry.partitions)) {
    const Result<TopicId> id = read_partition_topic_id(options_.io->files(), log.directory);
    if (id.ok()) ids.insert(*id);
  }
  return ids;
}

Status TopicStorage::finish_deletion(const std::string& name) {
  if (!is_attached_ || !file_.topics.contains(name) || !file_.topics.at(name).deleting) return {};
  ONCELOG_TRY(save_deletion(name));
  const std::set<TopicId> ids = ids_of(name);
  const Status deleted =
      delete_logs(name, 0, file_.topics.at(name).partitions, "the topic was deleted");
  if (!offsets_) {
    return make_error(ErrorCode::kIo,
                      "cannot delete the topic's group offsets while the coordinators are offline");
  }
  ONCELOG_TRY_ASSIGN(const std::size_t removed, offsets_->remove_topic(name));
  if (removed > 0)
    log_event(Level::kInfo, "offsets_deleted", name,
              text("group offsets deleted with the topic: {}", removed));
  ONCELOG_TRY(deleted);
  // A restored backup of the topic would have the id in the marker's name, so the marker must not
  // outlive the entry that makes a later start remove it.
  ONCELOG_TRY(save());
  ONCELOG_TRY(in_any_directory([&](const std::string& data_dir) -> Status {
    Status unmarked = options_.io->files().unlink(marker_path(data_dir, name));
    if (!unmarked.ok() && !failed_with(unmarked, ErrorCode::kNotFound)) return unmarked;
    return options_.io->files().sync_directory(data_dir);
  }));
  TopicFile next = file_;
  next.topics.erase(name);
  for (const TopicId& id : ids)
    remember_deleted(next, {name, id});
  return commit(std::move(next));
}

}  // namespace oncelog::tools::broker
