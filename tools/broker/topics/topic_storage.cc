// The order of writes that makes creating, extending and deleting a topic atomic.
#include "tools/broker/topics/topic_storage.h"

#include <algorithm>
#include <functional>
#include <map>
#include <random>
#include <set>

#include "tools/broker/net/event_log.h"
#include "tools/broker/topics/data_directories.h"
#include "tools/broker/topics/descriptor_budget.h"
#include "tools/broker/topics/recreated_partitions.h"
#include "tools/broker/topics/tiered_config.h"
#include "tools/broker/topics/topic_settings.h"
#include "tools/broker/topics/topic_startup.h"
#include "tools/common/text.h"
#include "txn/internal/startup.h"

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

void list_partitions(const std::string& topic, std::int32_t begin, std::int32_t end,
                     std::vector<TopicPartition>& names) {
  for (std::int32_t i = begin; i < end; ++i)
    names.push_back({topic, i});
}

void log_deleted_offsets(const std::string& topic, const Result<std::size_t>& count) {
  if (!count.ok() || *count == 0) return;
  log_event(Level::kInfo, "offsets_deleted", topic,
            text("group offsets deleted with the topic: {}", *count));
}

}  // namespace

TopicFailures for_all(const TopicNames& names, const Status& status) {
  TopicFailures failures;
  if (status.ok()) return failures;
  for (const std::string& name : names)
    failures.emplace(name, status.error());
  return failures;
}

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
  clean_up(names_in(file_.creating));
  std::vector<OpenOutcome> logs = open_logs();
  for (const OpenOutcome& opened : logs) {
    if (!opened.log.ok() && needs_later_release(opened.log.error())) return opened.log.error();
  }
  for (const auto& [name, entry] : plan.to_add) {
    const AddedPartitions added = add_partitions({{name, entry}});
    if (added.failures.empty()) {
      logs.insert(logs.end(), added.logs.begin(), added.logs.end());
    } else if (options_.internal.contains(name) && directories.offline.empty()) {
      return added.failures.at(name);
    } else {
      log_event(Level::kWarn, "creation_undone", name, to_string(added.failures.at(name)));
    }
  }
  // On a full disk the next start derives the same topics, and only a running broker frees space.
  if (const Status saved = save(); !failed_with(saved, ErrorCode::kDiskFull)) ONCELOG_TRY(saved);
  return logs;
}

/// The coordinators need all their partitions to start, so these should depend on only one disk.
std::vector<std::string> TopicStorage::directories_for(const std::string& name) const {
  if (!options_.internal.contains(name)) return {};
  for (const DataDirSummary& directory : store_->data_dirs()) {
    if (directory.state == DataDirSummary::State::kUsable) return {directory.path};
  }
  return {};
}

std::vector<OpenOutcome> TopicStorage::open_logs() {
  std::map<std::string, LogSettings> settings;
  for (const auto& [name, entry] : file_.topics) {
    if (!entry.deleting) settings[name] = settings_of_topic(options_, name, entry);
  }
  const auto is_partition = [&](const TopicPartition& name) {
    if (options_.is_trial && !options_.internal.contains(name.topic)) return false;
    return settings.contains(name.topic) && name.partition < file_.topics.at(name.topic).partitions;
  };
  std::map<TopicPartition, Error> refused;
  std::vector<TopicPartition> names;
  for (const LogSummary& log : store_->logs()) {
    if (!is_partition(log.name)) continue;
    names.push_back(log.name);
    if (!options_.has_bucket || !settings.at(log.name.topic).options.remote_storage_enable)
      continue;
    const Status identified =
        identify_recreated_partition(*options_.io, log, file_.topics.at(log.name.topic).id);
    if (!identified.ok()) refused.emplace(log.name, identified.error());
  }
  for (const TopicPartition& name : logs_beyond_limit(names, options_.logs_max))
    refused.emplace(name, descriptor_limit_error(options_.logs_max));
  std::vector<LogWithOrigin> wanted;
  for (const TopicPartition& name : names) {
    const LogSettings& of_topic = settings.at(name.topic);
    if (!refused.contains(name)) wanted.push_back({{name, of_topic.options}, of_topic.origin});
  }
  std::vector<OpenOutcome> logs = open_partition_logs(*store_, wanted);
  for (const auto& [name, error] : refused)
    logs.push_back({name, error});
  TopicNames without_bucket;
  for (const OpenOutcome& opened : logs) {
    if (opened.log.ok() && !options_.has_bucket && (*opened.log)->remote_state().manifest)
      without_bucket.insert(opened.name.topic);
  }
  for (const std::string& name : without_bucket) {
    log_event(Level::kError, "remote_failed", name,
              "the topic is tiered, but the broker has no bucket, and serves only local records; "
              "set remote.log.storage.system.enable=true and remote.storage.url");
  }
  lead_recreated_partitions(logs);
  for (const auto& [name, error] : begin_leading(logs))
    log_event(Level::kWarn, "no_leader_epoch", to_string(name), to_string(error));
  return logs;
}

/// Kafka's leaders begin with epoch 0, and clients take -1 to mean that epochs are unsupported.
std::map<TopicPartition, Error> TopicStorage::begin_leading(
    const std::vector<OpenOutcome>& logs) const {
  std::vector<Log*> leaderless;
  for (const auto& [name, log] : logs) {
    if (!log.ok() || options_.internal.contains(name.topic)) continue;
    if ((*log)->leader_epoch() == kNoLeaderEpoch) leaderless.push_back(log->get());
  }
  // Calls that run together share their flushes. Repeating one only waits for it, or retries it.
  for (std::size_t i = 1; i < leaderless.size(); ++i)
    leaderless[i]->assign_leader_epoch(0, nullptr);
  std::map<TopicPartition, Error> failures;
  for (Log* const log : leaderless) {
    if (const Status led = log->assign_leader_epoch(0); !led.ok())
      failures.emplace(log->name(), led.error());
  }
  return failures;
}

void TopicStorage::attach(std::shared_ptr<OffsetStore> offsets) {
  offsets_ = std::move(offsets);
  is_attached_ = true;
  TopicEntries deleting = file_.topics;
  std::erase_if(deleting, [](const auto& topic) { return !topic.second.deleting; });
  clean_up(names_in(deleting));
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
  SavedCopies saved = kStoredTopics.save_copies(
      options_.io->files(), data_directories_of(*store_).online, encode_topics(contents));
  outdated_ = std::move(saved.failures);
  ONCELOG_TRY(saved.status);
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

std::int32_t TopicStorage::partitions_of(const std::string& name) const {
  return file_.topics.contains(name) ? file_.topics.at(name).partitions : 0;
}

Result<TopicEntry> TopicStorage::plan_addition(const std::string& name,
                                               const TopicEntry& wanted) const {
  TopicEntry entry = file_.topics.contains(name)
                         ? file_.topics.at(name)
                         : TopicEntry{.config = wanted.config, .id = random_topic_id()};
  if (entry.revisions.empty()) revise_now(options_, entry);
  const std::int32_t begin = std::exchange(entry.partitions, wanted.partitions);
  // Undoing a failed creation would delete a lost log, and so accept its loss.
  for (const TopicPartition& lost : lost_logs_of(*store_)) {
    if (lost.topic == name && lost.partition >= begin)
      ONCELOG_TRY(store_->open_log(lost, IfMissing::kFail).status());
  }
  const std::vector<LogSummary> foreign = logs_between(name, begin, entry.partitions);
  if (foreign.empty()) return entry;
  return make_error(
      ErrorCode::kPolicyViolation,
      text("the directory {} exists and is not part of the topic; move it away and restart",
           to_string(foreign.front().name)));
}

AddedPartitions TopicStorage::add_partitions(const TopicEntries& wanted) {
  TopicFailures refused = clean_up(names_in(wanted));
  TopicEntries planned;
  TopicFile next = file_;
  for (const auto& [name, one] : wanted) {
    if (refused.contains(name)) continue;
    if (const Result<TopicEntry> entry = plan_addition(name, one); entry.ok()) {
      planned[name] = *entry;
      next.creating[name] = entry->partitions;
    } else {
      refused.emplace(name, entry.error());
    }
  }
  if (!planned.empty()) refused.merge(for_all(names_in(planned), commit(next)));
  if (refused.size() == wanted.size()) return {.failures = std::move(refused)};

  AddedPartitions added = create_logs(planned);
  std::erase_if(planned, [&](const auto& topic) { return added.failures.contains(topic.first); });
  for (const auto& [name, entry] : planned) {
    next.creating.erase(name);
    next.topics[name] = entry;
  }
  if (!planned.empty()) added.failures.merge(for_all(names_in(planned), commit(std::move(next))));
  clean_up(names_in(added.failures));
  std::erase_if(added.logs,
                [&](const OpenOutcome& one) { return added.failures.contains(one.name.topic); });
  added.failures.merge(refused);
  return added;
}

AddedPartitions TopicStorage::create_logs(const TopicEntries& planned) {
  std::vector<LogWithOrigin> wanted;
  for (const auto& [name, entry] : planned) {
    const auto [options, origin] = settings_of_topic(options_, name, entry);
    const std::vector<std::string> data_dirs = directories_for(name);
    // This node may be a backup from before the topic was extended for the first time.
    const bool is_new = partitions_of(name) == 0;
    for (std::int32_t i = partitions_of(name); i < entry.partitions; ++i)
      wanted.push_back(
          {{{name, i}, options, format_topic_id(entry.id), data_dirs, is_new}, origin});
  }
  AddedPartitions added{create_logs_as(*store_, wanted)};
  for (const auto& [name, log] : added.logs) {
    if (!log.ok()) {
      added.failures.emplace(name.topic, log.error());
      continue;
    }
    // An outdated copy could still call an earlier topic of this name deleted.
    const auto outdated = outdated_.find(data_dir_of((*log)->directory()));
    if (outdated != outdated_.end()) added.failures.emplace(name.topic, outdated->second);
  }
  std::erase_if(added.logs,
                [&](const OpenOutcome& one) { return added.failures.contains(one.name.topic); });
  lead_recreated_partitions(added.logs);
  for (const auto& [name, error] : begin_leading(added.logs))
    added.failures.emplace(name.topic, error);
  return added;
}

TopicFailures TopicStorage::configure(const TopicEntries& wanted) {
  TopicFile next = file_;
  for (const auto& [name, entry] : wanted)
    next.topics.at(name) = configured_entry(options_, file_.topics.at(name), entry);
  const Status committed = commit(next);
  TopicFailures failures = for_all(names_in(wanted), committed);
  if (!failed_with(committed, ErrorCode::kDiskFull)) return failures;
  for (const std::string& name : names_in(wanted)) {
    const LogOptions before = settings_of_topic(options_, name, file_.topics.at(name)).options;
    const LogOptions after = settings_of_topic(options_, name, next.topics.at(name)).options;
    if (!keeps_more_records(before, after) || keeps_more_records(after, before) ||
        before.remote_storage_enable != after.remote_storage_enable)
      continue;
    file_.topics.at(name) = next.topics.at(name);
    is_saved_ = false;
    failures.erase(name);
  }
  return failures;
}

SettingsFailures TopicStorage::apply_settings(const TopicNames& names) {
  TopicEntries topics;
  for (const std::string& name : names) {
    const auto found = file_.topics.find(name);
    if (found != file_.topics.end() && !found->second.deleting) topics.insert(*found);
  }
  return apply_topic_settings(*store_, options_, topics);
}

SettingsFailures TopicStorage::renew_pending() {
  return renew_pending_settings(*store_, options_, file_.topics);
}

void TopicStorage::save_outdated_copies() {
  if (has_outdated_copy() && write_copies(file_).ok()) is_saved_ = true;
}

Status TopicStorage::configure_groups(const TopicEntries& wanted) {
  TopicFile next = file_;
  for (const auto& [group, entry] : wanted) {
    next.groups[group] = entry.config;
    if (entry.config.empty()) next.groups.erase(group);
  }
  return commit(std::move(next));
}

Status TopicStorage::mark_deleted(const TopicNames& names) {
  TopicFile next = file_;
  for (const std::string& name : names)
    next.topics.at(name).deleting = true;
  Status committed = commit(next);
  if (is_saved_ && !failed_with(committed, ErrorCode::kDiskFull)) return committed;
  if (failed_with(committed, ErrorCode::kDiskFull)) {
    file_ = std::move(next);
    is_saved_ = false;
    return save_deletions(names);
  }
  // A topic that the next start may delete must not accept more records.
  const Result<TopicCopies> on_disk = load_topic_copies(options_.io->files(), options_.data_dirs);
  if (!on_disk.ok() || on_disk->contents == next) file_ = std::move(next);
  return committed;
}

/// Makes `deleting` durable: in the topics file or, on a full disk, as empty files.
Status TopicStorage::save_deletions(const TopicNames& names) {
  if (Status saved = save(); !failed_with(saved, ErrorCode::kDiskFull)) return saved;
  FileSystem& files = options_.io->files();
  const Status marked = in_any_directory([&](const std::string& data_dir) -> Status {
    for (const std::string& name : names)
      ONCELOG_TRY(files.open(marker_path(data_dir, name), OpenMode::kCreate).status());
    return files.sync_directory(data_dir);
  });
  // Without room even for an empty file, deleting the logs is the only way to get any.
  return failed_with(marked, ErrorCode::kDiskFull) ? Status() : marked;
}

std::string TopicStorage::marker_path(const std::string& data_dir, const std::string& name) const {
  return text("{}/{}", data_dir, deletion_marker(file_, file_.topics.at(name)));
}

TopicFailures TopicStorage::clean_up(const TopicNames& names) {
  TopicFailures failures = undo_creations(names);
  TopicNames rest = names;
  std::erase_if(rest, [&](const std::string& name) { return failures.contains(name); });
  failures.merge(finish_deletions(std::move(rest)));
  for (const auto& [name, error] : failures) {
    log_event(Level::kWarn, "cleanup_failed", name,
              text("{}; retrying at the next start or use of the name", to_string(error)));
  }
  return failures;
}

/// Pass also the logs that the store no longer lists: it may have steps of their deletion to retry.
TopicFailures TopicStorage::delete_logs(const std::vector<TopicPartition>& names,
                                        std::string_view reason,
                                        const std::vector<DeletedRemoteLog>& remote) {
  const std::vector<Status> outcomes =
      note_and_delete_logs(*store_, options_.io->files(), remote, names);
  TopicFailures failures;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (outcomes[i].ok()) {
      log_event(Level::kInfo, "partition_deleted", to_string(names[i]), reason);
    } else if (!failed_with(outcomes[i], ErrorCode::kNotFound)) {
      failures.emplace(names[i].topic, outcomes[i].error());
    }
  }
  return failures;
}

TopicFailures TopicStorage::delete_offsets(const TopicNames& names) {
  if (!offsets_) {
    return for_all(names, make_error(ErrorCode::kIo,
                                     "cannot delete the topic's group offsets while the "
                                     "coordinators are offline"));
  }
  // The removals share a flush in the same way as the calls of `begin_leading`.
  for (const std::string& name : names) {
    if (name == *names.begin()) continue;
    offsets_->remove_topic(name, std::bind_front(log_deleted_offsets, name));
  }
  TopicFailures failures;
  for (const std::string& name : names) {
    const Result<std::size_t> removed = offsets_->remove_topic(name);
    log_deleted_offsets(name, removed);
    if (!removed.ok()) failures.emplace(name, removed.error());
  }
  return failures;
}

TopicFailures TopicStorage::undo_creations(TopicNames names) {
  std::erase_if(names, [this](const std::string& name) { return !file_.creating.contains(name); });
  if (names.empty()) return {};
  // The file on disk must not list the logs as live. A full disk fails a save before its rename.
  if (const Status saved = save(); !saved.ok() && !failed_with(saved, ErrorCode::kDiskFull))
    return for_all(names, saved);
  std::vector<TopicPartition> logs;
  for (const std::string& name : names)
    list_partitions(name, partitions_of(name), file_.creating.at(name), logs);
  TopicFailures failures = delete_logs(logs, "its creation did not finish");
  for (const std::string& name : names) {
    if (failures.contains(name)) continue;
    file_.creating.erase(name);
    is_saved_ = false;
  }
  static_cast<void>(save());  // an announcement without logs is harmless
  return failures;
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

/// A partition's own id can differ from its topic's. The latter stands in for a lost directory.
std::vector<DeletedRemoteLog> TopicStorage::remote_logs_of(
    const std::vector<TopicPartition>& names) const {
  std::vector<DeletedRemoteLog> logs = find_tiered_logs(*store_, options_.io->files(), names);
  std::set<TopicPartition> found;
  std::map<std::string, RemoteOwner> owners;  // a restore takes all partitions over in one epoch
  for (const DeletedRemoteLog& log : logs) {
    found.insert(log.name);
    owners.emplace(log.name.topic, log.owner);
  }
  for (const TopicPartition& name : names) {
    const TopicEntry& entry = file_.topics.at(name.topic);
    if (!is_tiered(entry.config) || found.contains(name)) continue;
    logs.push_back({name, format_topic_id(entry.id)});
    if (owners.contains(name.topic)) logs.back().owner = owners.at(name.topic);
  }
  return logs;
}

TopicFailures TopicStorage::finish_deletions(TopicNames names) {
  std::erase_if(names, [this](const std::string& name) {
    return !file_.topics.contains(name) || !file_.topics.at(name).deleting;
  });
  if (!is_attached_ || names.empty()) return {};
  if (const Status saved = save_deletions(names); !saved.ok()) return for_all(names, saved);
  std::map<std::string, std::set<TopicId>> ids;
  std::vector<TopicPartition> logs;
  for (const std::string& name : names) {
    ids[name] = ids_of(name);
    list_partitions(name, 0, partitions_of(name), logs);
  }
  TopicFailures failures = delete_logs(logs, "the topic was deleted", remote_logs_of(logs));
  failures.merge(delete_offsets(names));
  std::erase_if(ids, [&](const auto& topic) { return failures.contains(topic.first); });
  if (!ids.empty()) failures.merge(for_all(names_in(ids), forget_deleted(ids)));
  return failures;
}

Status TopicStorage::forget_deleted(const std::map<std::string, std::set<TopicId>>& ids) {
  // A restored backup of a topic would have the id in the marker's name, so the marker must not
  // outlive the entry that makes a later start remove it.
  ONCELOG_TRY(save());
  ONCELOG_TRY(in_any_directory([&](const std::string& data_dir) -> Status {
    for (const auto& topic : ids) {
      Status unmarked = options_.io->files().unlink(marker_path(data_dir, topic.first));
      if (!unmarked.ok() && !failed_with(unmarked, ErrorCode::kNotFound)) return unmarked;
    }
    return options_.io->files().sync_directory(data_dir);
  }));
  TopicFile next = file_;
  for (const auto& [name, of_topic] : ids) {
    next.topics.erase(name);
    for (const TopicId& id : of_topic)
      remember_deleted(next, {name, id});
  }
  return commit(std::move(next));
}

}  // namespace oncelog::tools::broker
