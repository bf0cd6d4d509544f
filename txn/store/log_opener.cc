// The steps of opening a log: claim the name, create, record it in the catalog, recover, write the
// sidecar (the recovery checkpoint), register.
//
// Syncing each changed file would dominate the time to open thousands of small logs. So `open_all`
// shares two syncfs calls per data directory, where that call is reliable. One is not enough: the
// disk may persist unsynced changes in any order, so a new sidecar could survive a power loss
// without the batches that it calls durable.
//
//   Change                                     Before the first sync    Between the two syncs
//   truncating a torn write, rewriting bytes   done in place
//     that may be unsynced, removing snapshots
//   new leader epoch file, sidecar, settings   written to a temporary   renamed
//                                              file
//   a checkpoint to append to the sidecar      kept in memory           appended
//
// A log is returned only after the second sync, so no crash before it loses an acknowledged append.
// A crash before the first leaves the old files under their final names, some temporary files, and
// any subset of the changes in place. The next recovery repeats those. A crash between the two
// leaves each file old or new, and a new one describes only durable data.
//
// Logs that had no usable sidecar get their first sync and their renames early, in groups. That
// adds a syncfs per data directory for every 32 MiB scanned (`kScannedBytesPerGroup`).
//
// These do not wait for the shared syncs, and are durable before the next step:
//
//   - new directories and their catalog entries, records of a loss, and a lowered high watermark;
//   - a recovery whose steps depend on each other, as when it rebuilds an index, drops a segment or
//     saves the truncated bytes. The log's epoch file and sidecar are then replaced at once too;
//   - the files of a log on another file system, which the syncfs does not cover;
//   - everything in `open`.
//
// A new log's directory appears with its sidecar, so its recovery has nothing to sync.
#include "txn/store/log_opener.h"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "recovery/analysis/analysis.h"
#include "recovery/journal/journal_target.h"
#include "recovery/plan/plan.h"
#include "storage/base/assert.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"
#include "txn/datadir/legacy/move_markers.h"
#include "txn/log/checkpoint/settings_writer.h"
#include "txn/log/remote/kafka_history.h"
#include "txn/log/remote/manifest_file.h"
#include "txn/log/remote/uploaded_part.h"
#include "txn/log/settings/settings_file.h"
#include "txn/log/settings/settings_rules.h"
#include "txn/records/internal_records.h"
#include "txn/store/descriptor_check.h"
#include "txn/store/log_deletion.h"
#include "txn/store/log_prefetch.h"
#include "txn/store/loss_report.h"
#include "txn/store/parallel_for.h"
#include "txn/store/settings_warnings.h"

namespace oncelog {
namespace {

Status check_log_name(const TopicPartition& name) {
  ONCELOG_TRY(check_topic_name(name.topic));
  if (name.partition < 0) {
    return make_error(ErrorCode::kInvalidArgument,
                      "the partition must not be negative, got " + std::to_string(name.partition));
  }
  if (is_broker_directory(to_string(name))) {
    return make_error(ErrorCode::kInvalidArgument, to_string(name) + " is Kafka's metadata log");
  }
  const std::size_t bytes = to_string(name).size();
  if (bytes <= kFileNameBytesMax) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    "the partition directory name has " + std::to_string(bytes) +
                        " bytes; the maximum is " + std::to_string(kFileNameBytesMax));
}

Error appeared_after_startup(const std::string& path) {
  return make_error(ErrorCode::kAlreadyExists,
                    "cannot create the log: the path exists, but was not a partition directory "
                    "when the store was opened")
      .at(path);
}

/// Initialising a directory that has files would replace its topic id and leader epochs.
Result<bool> has_partition_files(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  return std::ranges::any_of(
      entries, [](const DirEntry& entry) { return !entry.name.starts_with(kTempPrefix); });
}

Result<LogOptions> changed_options(LogOptions options, const OpenLogOptions& changes) {
  options.durability = changes.durability;
  options.visibility = changes.visibility;
  options.on_damage = changes.on_damage;
  options.on_holed_tail = changes.on_holed_tail;
  options.txn_verification = changes.txn_verification;
  options.sole_writer = changes.sole_writer;
  options.duplicate_search = changes.duplicate_search;
  ONCELOG_TRY(apply_config(options, changes.config));
  return options;
}

/// Borrows both arguments. `changes` replaces `wanted.changes`.
SettingsChange requested_change(const LogOpener::Request& wanted, const OpenLogOptions& changes) {
  if (wanted.options) return settings_replaced_by(*wanted.options, wanted.origin);
  return {[&changes](const LogOptions& stored) { return changed_options(stored, changes); },
          changes.config};
}

/// Adapts the data directory's checkpoints to a log that recovery has made writable.
Status fit_checkpoints(DataDir& data_dir, const TopicPartition& name, const LoadedLog& loaded,
                       CommitStrategy commit) {
  if (loaded.report.verdict != Verdict::kNone) data_dir.note_data_loss();
  data_dir.update_copies(name, loaded.log_start);
  data_dir.note_opened_log();
  data_dir.lower_cleaned_to(name, loaded.log_end);
  data_dir.lower_gaps_end(name, loaded.log_end);
  // A stale high watermark would expose the records that reuse the truncated offsets.
  if (data_dir.lower_high_watermark(name, loaded.log_end)) ONCELOG_TRY(data_dir.write());
  // If a log has neither a directory nor a checkpoint entry, the journal's replay assumes that it
  // was deleted. Add an entry, so that a lost directory is not mistaken for a deletion.
  const bool is_listed = data_dir.checkpointed_state_of(name).recovery_point.has_value();
  if (!is_listed && commit == CommitStrategy::kSharedJournal) data_dir.set_recovery_point(name, 0);
  return {};
}

/// The limit on unsynced bytes that the sidecar must have before the first append (I11).
std::int64_t unsynced_bytes_max_of(const LogOptions& options) {
  return options.durability == Durability::kDurable ? options.unsynced_bytes_max
                                                    : kUnsyncedUnlimited;
}

/// Takes over a start offset that only the sidecar has, and saves it if the plan removes that file.
/// A log that is refused needs that too, because its operator may delete the sidecar.
Status keep_log_start(DataDir& data_dir, const TopicPartition& name, const RecoveryPlan& plan) {
  if (!plan.is_start_from_sidecar) return {};
  data_dir.raise_log_start(name, plan.checkpointed.log_start.value_or(0));
  return plan.removes_sidecar && !plan.refusal ? data_dir.write() : Status();
}

/// After recovery has scanned this much of a log, its sidecar is saved, so that another crash does
/// not repeat the scan. A shorter scan takes one request, which costs less than the save.
constexpr std::int64_t kScannedBytesWorthSaving = 128 << 10;
/// Logs that were scanned without a sidecar get their new ones whenever this much has been scanned.
/// A startup that is killed therefore repeats only about this much of its finished scans.
constexpr std::int64_t kScannedBytesPerGroup = 32 << 20;

Result<RecoveryPlanPtr> analyse_tiered(FileSystem& files, const LogLocation& location,
                                       const TopicPartition& name, CheckpointedState& checkpointed,
                                       const std::function<Result<RecoveryPlanPtr>()>& run,
                                       const EventSink& events) {
  ONCELOG_TRY_ASSIGN(RecoveryPlanPtr plan,
                     skip_uploaded_damage(files, location.directory, name, checkpointed, run));
  if (checkpointed.set_aside_below == 0 || plan->refusal) return plan;
  // Recovery is about to set aside the segments below `set_aside_below`. After a crash, a second
  // replay of the journal would not find them, so remove this log's journal entries first.
  ONCELOG_TRY(location.data_dir->replayed_journal().sync_and_release(name));
  events.emit(StoreEvent::Kind::kDamaged, name, plan->report.notes.back());
  return plan;
}

/// Stores the start offset of a tiered log whose first segments recovery has set aside. Call it
/// only after their renames, because segments below the stored start offset would be deleted.
Status record_set_aside(DataDir& data_dir, const TopicPartition& name,
                        const CheckpointedState& checkpointed) {
  if (checkpointed.set_aside_below == 0) return {};
  data_dir.set_log_start(name, checkpointed.log_start.value_or(0));
  return data_dir.write();
}

Error damage_at_open(const LogCore& core, std::int64_t lost_offsets) {
  const std::vector<DamageFinding>& damage = core.report().damage;
  return make_error(ErrorCode::kDamaged,
                    damage.empty()
                        ? std::to_string(lost_offsets) + " committed offsets are recorded as lost"
                        : to_string(damage.front()))
      .at(core.directory());
}

}  // namespace

/// A log whose name is claimed, from `begin` to `finish`.
struct LogOpener::Opening {
  TopicPartition name;
  LogOptions options;  // those that `settings` put in force
  RegisteredLog log;
  std::optional<Uuid> topic_id;
  const Request* wanted = nullptr;
  std::span<const std::string> allowed_dirs = {};
  bool is_new = false;               // see NewLog
  bool has_new_settings = false;     // they differ from the stored ones, and replace them
  bool must_store_settings = false;  // see `must_be_stored`; they have no other copy
  DataDir* create_in = nullptr;
  bool defers_syncs = false;
  bool was_clean = false;                              // the clean-shutdown marker covers it
  bool is_unsynced = false;                            // the result of recovery is not durable yet
  std::vector<std::string_view> temporary_files = {};  // they still have to be renamed
  std::optional<FileChange> sidecar_record = {};       // it still has to be appended
  bool has_placed_files = false;
  CommittedLosses losses = {};
  Status status = {};
  CopyOpener manifest = {};
  LogSettings settings = {};
  ListedValues listed = {};

  bool is_replica() const { return options.effective_visibility() == Visibility::kEmbedder; }
};

LogOpener::LogOpener(Io& io, LogEnvironment environment, DataDirSet& directories,
                     LogRegistry& registry, const EventSink& events, const StoreOptions& options)
    : io_(io),
      environment_(std::move(environment)),
      directories_(directories),
      registry_(registry),
      events_(events),
      options_(options),
      creator_(std::make_unique<DirectoryCreator>(io, *environment_.shared_sync)) {}

LogOpener::Opened LogOpener::open(const Request& wanted, Mode mode) const {
  ONCELOG_ASSERT(mode != Mode::kCreate);
  ONCELOG_TRY_ASSIGN(Opening opening, begin(wanted, mode));
  opening.status = finish_earlier_operations(opening);
  if (opening.status.ok() && !opening.log.exists()) {
    opening.status =
        mode == Mode::kOpen
            ? make_error(ErrorCode::kNotFound, "no such log").at(to_string(wanted.name))
            : create(opening);
  }
  if (opening.status.ok()) record_new_logs(*opening.log.location.data_dir, {&opening, 1});
  if (opening.status.ok()) opening.status = check_and_load(opening);
  return finish(opening);
}

std::vector<LogOpener::Opened> LogOpener::open_all(const std::vector<Request>& wanted,
                                                   Mode mode) const {
  std::vector<Status> claims;
  std::vector<Opening> openings;
  for (const Request& log : wanted) {
    Result<Opening> opening = begin(log, mode);
    claims.push_back(opening.status());
    if (opening.ok()) openings.push_back(std::move(opening).value());
  }
  std::map<const DataDir*, std::size_t> log_counts = count_logs();
  for (Opening& opening : openings)
    opening.status = choose_directory(opening, mode, log_counts);
  const auto call_of = [](const Opening& opening) { return opening.wanted->call; };
  if (std::ranges::adjacent_find(openings, {}, call_of) != openings.end())
    check_descriptors(openings);
  create_directories(openings);
  for (const std::unique_ptr<DataDir>& data_dir : directories_.data_dirs())
    record_new_logs(*data_dir, openings);

  const SyncBatches batches = mode == Mode::kCreate ? SyncBatches() : begin_sync_batches(openings);
  load_all(openings, batches);
  std::vector<Opening*> all;
  all.reserve(openings.size());
  for (Opening& opening : openings)
    all.push_back(&opening);
  sync_and_place(all, batches);
  sync_file_systems(all, &Opening::has_placed_files, batches);
  std::vector<Opened> results;
  results.reserve(claims.size());
  std::size_t next = 0;
  for (const Status& claim : claims)
    results.push_back(claim.ok() ? finish(openings.at(next++)) : claim.error());
  return results;
}

void LogOpener::load_all(std::vector<Opening>& openings, const SyncBatches& batches) const {
  std::vector<PrefetchedLog> stored;
  for (const Opening& opening : openings) {
    if (!opening.status.ok() || opening.create_in != nullptr || opening.log.is_modified) continue;
    const LogLocation& at = opening.log.location;
    if (!at.data_dir->has_failed())
      stored.push_back({at.directory, at.data_dir->checkpointed_state_of(opening.name).clean});
  }
  const std::size_t devices = directories_.data_dirs().size();
  prefetch_logs(io_, stored, devices);
  const std::uint32_t threads =
      std::max(options_.recovery_threads, threads_for_logs(io_, stored.size(), devices));
  std::mutex group_mutex;
  std::vector<Opening*> group;
  std::int64_t group_bytes = 0;
  // Returns the group once it is full.
  const auto join_group = [&](Opening& opening) -> std::vector<Opening*> {
    const std::lock_guard lock(group_mutex);
    group.push_back(&opening);
    group_bytes += opening.log.core->report().bytes_scanned;
    if (group_bytes < kScannedBytesPerGroup) return {};
    group_bytes = 0;
    return std::exchange(group, {});
  };
  std::atomic<std::int64_t> done{0};
  parallel_for(io_, threads, openings.size(), [&](std::size_t i) {
    openings[i].defers_syncs = batches.contains(openings[i].log.location.data_dir);
    if (openings[i].status.ok()) openings[i].status = check_and_load(openings[i]);
    if (openings[i].status.ok() && !openings[i].log.core->report().sidecar_used)
      sync_and_place(join_group(openings[i]), batches);
    events_.report({StoreProgress::Phase::kOpening, ++done, std::ssize(openings)});
  });
}

Result<LogOpener::Opening> LogOpener::begin(const Request& wanted, Mode mode) const {
  ONCELOG_TRY_ASSIGN(const LogOptions options, wanted.options
                                                   ? Result<LogOptions>(*wanted.options)
                                                   : changed_options({}, wanted.changes));
  ONCELOG_TRY(validate(options));
  ONCELOG_TRY(check_log_name(wanted.name));
  std::optional<Uuid> topic_id;
  if (!wanted.topic_id.empty()) {
    const Result<Uuid> parsed = parse_uuid(wanted.topic_id);
    if (!parsed.ok()) {
      return make_error(
                 ErrorCode::kInvalidArgument,
                 "the topic id must be 22 characters of URL-safe base64, got " + wanted.topic_id)
          .at(to_string(wanted.name));
    }
    topic_id = *parsed;
  }
  ONCELOG_TRY_ASSIGN(RegisteredLog log, registry_.begin_open(wanted.name, mode == Mode::kCreate));
  log.is_damaged = false;
  return Opening{wanted.name,
                 options,
                 std::move(log),
                 topic_id,
                 &wanted,
                 wanted.data_dirs,
                 wanted.is_new || !topic_id};
}

/// Completes or cleans up a failed deletion, creation or move of this name. Fails if the log has
/// lost its directory.
Status LogOpener::finish_earlier_operations(Opening& opening) const {
  RegisteredLog& log = opening.log;
  if (log.is_offline()) return offline_log_error(log.location.directory);
  ONCELOG_TRY(resume_deletion(io_, directories_, opening.name, log));
  Status set_aside = directories_.set_aside_obsolete_copies(opening.name);
  if (!log.exists()) {
    if (!opening.is_replica()) ONCELOG_TRY(directories_.check_not_lost(opening.name));
    log.is_unclean = true;
    return set_aside;  // a new log must not adopt a remaining copy
  }
  if (directories_.catalog().find(opening.name).current)
    return directories_.catalog().confirm(opening.name);
  return environment_.files->sync_directory(log.location.data_dir->path());  // see record_new_logs
}

/// Adds the new logs in `data_dir` to the catalog. Their directories are durable by now.
void LogOpener::record_new_logs(DataDir& data_dir, std::span<Opening> openings) const {
  Catalog& catalog = directories_.catalog();
  Catalog::Changes changes;
  for (Opening& opening : openings) {
    if (!opening.status.ok() || opening.log.location.data_dir != &data_dir) continue;
    CatalogEntry entry = catalog.find(opening.name);
    if (entry.current) continue;
    Result<std::optional<Uuid>> id = std::optional<Uuid>();
    if (catalog.is_persistent())
      id = read_topic_id(*environment_.files, opening.log.location.directory);
    opening.status = id.status();
    if (!id.ok()) continue;
    entry.set_current({catalog.id_of(data_dir), id->value_or(Uuid{})});
    changes.emplace(opening.name, std::move(entry));
  }
  if (changes.empty()) return;
  const Status committed = catalog.commit(changes, &data_dir);
  for (Opening& opening : openings) {
    if (changes.contains(opening.name)) opening.status = committed;
  }
}

/// Counting visits every log, and matters only for choosing among several directories.
std::map<const DataDir*, std::size_t> LogOpener::count_logs() const {
  if (directories_.data_dirs().size() == 1) return {};
  return registry_.count_by_directory();
}

/// Sets `create_in` if the log has to be created.
Status LogOpener::choose_directory(Opening& opening, Mode mode,
                                   std::map<const DataDir*, std::size_t>& log_counts) const {
  ONCELOG_TRY(finish_earlier_operations(opening));
  if (opening.log.exists()) return {};
  if (mode == Mode::kOpen) {
    return make_error(ErrorCode::kNotFound, "the log was deleted concurrently")
        .at(to_string(opening.name));
  }
  ONCELOG_TRY(plan_new_log(opening));
  ONCELOG_TRY_ASSIGN(DataDir* const data_dir,
                     directories_.choose_for_new_log(log_counts, opening.allowed_dirs));
  ONCELOG_TRY(check_journal(opening, *data_dir));
  const std::string path = data_dir->path() + '/' + to_string(opening.name);
  const Result<FileStat> found = environment_.files->stat(path);
  if (found.ok()) {
    ONCELOG_TRY(check_own_name(*environment_.files, *data_dir, opening.name));
    return appeared_after_startup(path);
  }
  if (found.error().code != ErrorCode::kNotFound) return found.error();
  DirectoryJournal& journal = directories_.shard_of(*data_dir, opening.name).journal();
  ONCELOG_TRY(journal.void_deleted(opening.name));
  ++log_counts[data_dir];
  opening.create_in = data_dir;
  return {};
}

/// Fails the new logs of each topic that does not fit. Internal topics are never refused.
void LogOpener::check_descriptors(std::span<Opening> openings) const {
  std::map<std::string, std::vector<Opening*>> new_topics;
  DescriptorCheck::Planned planned;
  planned.has_journal = options_.commit == CommitStrategy::kSharedJournal;
  for (Opening& opening : openings) {
    if (!opening.status.ok() || is_internal_topic(opening.name.topic)) continue;
    if (opening.create_in == nullptr) {
      ++planned.existing;
    } else {
      ++planned.created;
      if (opening.wanted->listed != nullptr) planned.opens_backend = true;
      new_topics[opening.name.topic].push_back(&opening);
    }
  }
  if (new_topics.empty()) return;
  for (const std::unique_ptr<DataDir>& data_dir : directories_.data_dirs()) {
    if (!data_dir->has_failed()) planned.data_dirs.push_back(data_dir->path());
  }
  if (planned.data_dirs.empty()) return;
  // The check matters only when the logs nearly reach the limit.
  const std::size_t logs_max = io_.files().descriptor_limit();
  planned.threads = std::max(options_.recovery_threads,
                             threads_for_logs(io_, logs_max, directories_.data_dirs().size()));
  DescriptorCheck descriptors(io_.files(), registry_, planned);
  const auto refuse = [](const std::vector<Opening*>& logs, const Status& why) {
    for (Opening* const opening : logs) {
      opening->status = why;
      opening->create_in = nullptr;
    }
  };
  for (const auto& [topic, logs] : new_topics) {
    const Status fits = descriptors.add(topic, logs.size());
    if (fits.ok()) continue;
    refuse(logs, fits);
    if (logs.front()->wanted->listed == nullptr) continue;
    // The program that has listed it does not start, and so needs none of its new topics.
    for (const auto& other : new_topics)
      refuse(other.second, fits);
    return;
  }
}

/// A new log that has already failed may be its topic's highest partition, so the failed logs are
/// passed to `DirectoryCreator` too.
void LogOpener::create_directories(std::span<Opening> openings) const {
  Clock& clock = *environment_.clock;
  std::vector<Opening*> new_logs;
  std::vector<NewDirectory> created;
  for (Opening& opening : openings) {
    if (opening.log.exists()) continue;
    new_logs.push_back(&opening);
    NewDirectory& directory = created.emplace_back(NewDirectory{.name = opening.name,
                                                                .call = opening.wanted->call,
                                                                .data_dir = opening.create_in,
                                                                .status = opening.status});
    if (opening.create_in == nullptr) continue;
    directory.topic_id = opening.topic_id.value_or(
        make_uuid(opening.create_in->path(), clock.wall_ms(), clock.monotonic_ns()));
    if (!options_.maintenance)
      directory.settings =
          encode_settings(opening.settings.options, opening.settings.origin, opening.listed);
    directory.unsynced_bytes_max = unsynced_bytes_max_of(opening.options);
    directory.is_tiered = opening.options.remote_storage_enable;
    directory.is_replica = opening.is_replica();
    directory.awaits_bucket =
        !opening.is_new && opening.options.remote_storage_enable && !directory.is_replica;
  }
  creator_->create(created);
  for (std::size_t i = 0; i < created.size(); ++i) {
    new_logs[i]->status = created[i].status;
    if (!created[i].is_placed) continue;
    new_logs[i]->log.location = {created[i].data_dir, created[i].path};
    remove_deletion_markers(*environment_.files, directories_.data_dirs(), created[i].name);
  }
}

/// A replica fetches its records again, and an offline tool repairs the log or accepts the loss.
bool LogOpener::tolerates_losses(const Opening& opening) const {
  return opening.is_replica() || options_.maintenance;
}

Status LogOpener::check_journal(const Opening& opening, DataDir& data_dir) const {
  return tolerates_losses(opening) ? Status()
                                   : check_no_lost_journal(*environment_.files, data_dir);
}

/// Call after recovery is durable. Otherwise the next open would record an accepted loss again.
Status LogOpener::check_losses(Opening& opening) const {
  // A log that is read-only cannot reuse the lost offsets.
  if (!opening.losses.refusal.ok() && !tolerates_losses(opening) && !opening.log.is_damaged) {
    ONCELOG_TRY(opening.log.location.data_dir->write());
    opening.log.is_damaged = true;
    return opening.losses.refusal;
  }
  for (const Error& loss : opening.losses.errors)
    events_.emit(StoreEvent::Kind::kDamaged, opening.name, loss.message);
  return {};
}

Status LogOpener::check_and_load(Opening& opening) const {
  ONCELOG_ASSERT(opening.log.is_stored());
  DataDir& data_dir = *opening.log.location.data_dir;
  // A shared sync would wait for the replayed segments anyway; see trust_synced_replay.
  if (opening.defers_syncs && data_dir.replayed_journal().holds(opening.name))
    data_dir.replayed_journal().sync_segments();
  // Recovering a log whose journal entries were not restored would drop acknowledged records.
  ONCELOG_TRY(data_dir.failure());
  ONCELOG_TRY(data_dir.replayed_journal().failure(opening.name));
  ONCELOG_TRY(check_journal(opening, data_dir));
  // Two partition directories may be symbolic links to the same place. A broker opens both logs, so
  // its second claim fails. An offline tool may open only one, so it must search for the other
  // link.
  DirectoryClaims& claims = directories_.claims();
  ONCELOG_TRY(options_.maintenance
                  ? claims.claim_as_only_link(*environment_.files, opening.log.location,
                                              directories_.data_dirs())
                  : claims.claim(*environment_.files, opening.log.location));
  ONCELOG_TRY(resolve_legacy_move_source(
      *environment_.files, opening.log.location.directory,
      [this](const std::string& path) { return directories_.find_online(path).ok(); }));
  ONCELOG_TRY_ASSIGN(const std::optional<LogOptions> stored, read_settings(opening));
  ONCELOG_TRY(opening.manifest.read(*environment_.files, opening.log.location.directory,
                                    opening.name, stored, options_.maintenance, opening.options));
  if (const Status& fault = opening.manifest.fault(); !fault.ok()) {
    events_.emit(StoreEvent::Kind::kWarning, opening.name,
                 "the manifest will be read from the bucket: " + to_string(fault.error()));
  }
  // Recovery is restartable at every step, so it can be repeated with space from the reserve.
  ONCELOG_TRY(data_dir.reserve().run(Reserve::Use::kLog, [&] { return load(opening); }));
  if (options_.maintenance) {  // see CopyOpener::read
    const LogOptions wanted = std::exchange(opening.settings.options, opening.options);
    opening.settings.options.user_data = wanted.user_data;
  }
  opening.log.core->settings().set(opening.settings);
  opening.log.core->settings().set_listed(opening.listed);
  return opening.log.is_damaged && !opening.must_store_settings ? Status{} : save_settings(opening);
}

/// Computes the log's settings. `stored` is null if it has none. Returns whether they keep more
/// records than before, or change the user's data.
Result<bool> LogOpener::apply_request(Opening& opening, const LogSettings* stored,
                                      TimestampMs now_ms) const {
  const Request& wanted = *opening.wanted;
  const bool inherits = stored == wanted.inherited.get();
  LogSettings before = stored != nullptr ? *stored : LogSettings();
  if (inherits) before.options.user_data.clear();  // it belongs to the other partition
  OpenLogOptions changes = wanted.changes;
  if (wanted.listed != nullptr) {
    // The other partitions' record would make a log's own default look like an operator's choice.
    std::vector<std::string> unknown;  // settings that get no record until a list has them
    for (const auto& [name, value] : wanted.listed->last()) {
      if ((inherits && wanted.listed->inherited().contains(name)) || value.empty() ||
          before.origin.defaults != SettingsDefaults::kLibrary ||
          before.origin.named.contains(name)) {
        opening.listed.emplace(name, value);
      } else if (!changes.config.contains(name) && !opening.listed.contains(name)) {
        unknown.push_back(name);
      }
    }
    ONCELOG_TRY_ASSIGN(Listing listing, resolve_listing(changes.config, stored, opening.listed));
    const std::string& directory = opening.log.location.directory;
    for (const ListingWarning& warning : listing.warnings) {
      // A new log has no directory yet, and the partition that it inherits from warns instead.
      if (directory.empty() || !wanted.listed->is_new_warning(warning.text)) continue;
      events_.emit(StoreEvent::Kind::kWarning, opening.name, warning.with_remedy(directory));
    }
    changes.config = std::move(listing.config);
    opening.listed = std::move(listing.listed);
    for (const std::string& name : unknown)
      opening.listed.erase(name);
  }
  ONCELOG_TRY_ASSIGN(opening.settings, settings_after(before, requested_change(wanted, changes),
                                                      wanted.user(), now_ms));
  return must_be_stored(opening.settings.options, before.options);
}

Status LogOpener::plan_new_log(Opening& opening) const {
  const Request& wanted = *opening.wanted;
  // The id of a settings revision includes the time, so that two copies that make the same change
  // independently get different ids. A new log that inherits no settings has no other copy, so pass
  // 0.
  const TimestampMs now_ms = wanted.inherited ? environment_.clock->wall_ms() : 0;
  ONCELOG_TRY(apply_request(opening, wanted.inherited.get(), now_ms).status());
  opening.options = opening.settings.options;
  if (!opening.options.remote_storage_enable) return {};
  return check_can_enable_tiering(opening.name, true, options_.remote);
}

Status LogOpener::create(Opening& opening) const {
  ONCELOG_TRY(plan_new_log(opening));
  ONCELOG_TRY_ASSIGN(DataDir* const data_dir, directories_.choose_for_new_log(count_logs()));
  ONCELOG_TRY(check_journal(opening, *data_dir));
  ONCELOG_TRY(directories_.shard_of(*data_dir, opening.name).journal().void_deleted(opening.name));
  const LogLocation location{data_dir, partition_path(*data_dir, opening.name)};
  if (const Result<FileStat> found = environment_.files->stat(location.directory); !found.ok()) {
    if (found.error().code != ErrorCode::kNotFound) return found.error();
    opening.create_in = data_dir;
    create_directories({&opening, 1});
    return opening.status;
  }
  ONCELOG_TRY(check_own_name(*environment_.files, *data_dir, opening.name));
  ONCELOG_TRY(directories_.claims().claim(*environment_.files, location));
  // The directory has appeared since the store was opened. Checkpoints may remain of an earlier log
  // of this name that was not deleted completely.
  ONCELOG_TRY(data_dir->forget(opening.name));
  ONCELOG_TRY_ASSIGN(const bool is_adopted,
                     has_partition_files(*environment_.files, location.directory));
  if (is_adopted) opening.log.is_modified = true;  // the clean-shutdown marker did not cover it
  Status initialised = is_adopted ? environment_.files->sync_directory(data_dir->path())
                                  : initialise_partition_directory(io_, location);
  if (initialised.ok()) opening.log.location = location;
  return initialised;
}

/// Combines the stored settings with the given ones, and finds out whether they have changed.
/// Returns the stored ones, unless they are missing, or are invalid and replaced.
Result<std::optional<LogOptions>> LogOpener::read_settings(Opening& opening) const {
  const Request& wanted = *opening.wanted;
  ListedValues listed;
  const auto read = read_settings_file(*environment_.files, opening.log.location.directory,
                                       kSettingsFile, &listed);
  const bool is_replaced = !read.ok() && read.error().code == ErrorCode::kDamaged && wanted.options;
  if (!is_replaced) ONCELOG_TRY(read.status());
  std::optional<LogOptions> stored;
  LogSettings current;
  if (read.ok() && *read) {
    stored = (*read)->options;
    current =
        wanted.origin ? **read : directories_.pending_settings().apply(opening.name.topic, **read);
  }
  if (stored && keeps_more_records(current.options, as_seen_by_library(**read).options)) {
    events_.emit(StoreEvent::Kind::kWarning, opening.name,
                 "a broker changed the topic while this log was offline, so it keeps the records "
                 "that either setting keeps; start the broker with all its disks to settle that");
  }
  opening.listed = listed;
  ONCELOG_TRY_ASSIGN(const bool is_needed, apply_request(opening, stored ? &current : nullptr,
                                                         environment_.clock->wall_ms()));
  opening.options = options_in_force(opening.settings, wanted.user());
  const bool names_nothing = !wanted.options && wanted.changes.config.empty() && !wanted.listed;
  if (options_.maintenance || names_nothing) return stored;
  if (stored && wanted.options && !wanted.origin)
    warn_of_shorter_retention(events_, opening.name, options_in_force(current, wanted.user()),
                              opening.options);
  // An earlier attempt may have renamed the file without making that durable.
  opening.has_new_settings = !stored || !are_same_settings(current, opening.settings) ||
                             opening.listed != listed || opening.log.has_unsynced_settings;
  // A broker has its own copy of all but the user's data.
  opening.must_store_settings =
      stored && !wanted.origin ? is_needed
                               : opening.settings.options.user_data != current.options.user_data;
  return stored;
}

/// On a full disk, the open succeeds and the settings are stored later, because a shorter retention
/// is how space is freed. It fails only if they must be stored, or switch tiered storage.
Status LogOpener::save_settings(Opening& opening) const {
  if (!opening.has_new_settings) return {};
  FileSystem& files = *environment_.files;
  const std::string& directory = opening.log.location.directory;
  const std::string file(kSettingsFile);
  const std::vector<std::byte> bytes =
      encode_settings(opening.settings.options, opening.settings.origin, opening.listed);
  opening.log.has_unsynced_settings = true;
  DataDir& data_dir = *opening.log.location.data_dir;
  bool is_deferred = opening.defers_syncs;
  if (is_deferred) {  // the shared sync does not cover a link to another file system
    ONCELOG_TRY_ASSIGN(const FileStat found, files.stat(directory));
    is_deferred = found.device == data_dir.device();
  }
  Status saved = data_dir.reserve().run(Reserve::Use::kLog, [&] {
    return is_deferred ? prepare_file(files, directory, file, bytes)
                       : replace_file(files, directory, file, bytes);
  });
  if (saved.ok() && is_deferred) {
    opening.temporary_files.push_back(kSettingsFile);
    opening.is_unsynced = true;
  }
  if (saved.ok() || saved.error().code != ErrorCode::kDiskFull ||
      opening.manifest.changes_tiering() || opening.must_store_settings)
    return saved;
  opening.log.core->settings().save_later();
  events_.emit(StoreEvent::Kind::kWarning, opening.name, describe_unstored_settings(saved.error()));
  return {};
}

Result<LoadedLog> LogOpener::recover(Opening& opening) const {
  FileSystem& files = *environment_.files;
  const TopicPartition& name = opening.name;
  RegisteredLog& log = opening.log;
  DataDir& data_dir = *log.location.data_dir;
  RecoverOptions options = recover_options_of(opening.options);
  options.now_ms = environment_.clock->wall_ms();
  options.purpose = options_.maintenance ? LoadPurpose::kMaintenance : LoadPurpose::kOpen;
  options.was_closed_cleanly = log.was_closed_cleanly;
  options.clock = environment_.clock;
  options.sole_writer = opening.options.sole_writer;
  ONCELOG_TRY(data_dir.reconcile(name));
  if (options.sole_writer) data_dir.limit_to_copies(name);
  CheckpointedState checkpointed = data_dir.checkpointed_state_of(name);
  checkpointed.clean = checkpointed.clean && !log.is_modified;
  opening.was_clean = checkpointed.clean;
  if (log.is_modified)
    ONCELOG_TRY(directories_.shard_of(data_dir, name).journal().restore_entries(name));
  // When Kafka's cleaner rewrites a segment, the modification time and possibly the size stay the
  // same. So a compacted log cannot defer its segment checks. Nor does a reopen or an offline tool.
  const bool defers_checks =
      !opening.options.cleanup_compact && !log.is_modified && !options_.maintenance;
  const auto run = [&] {
    return analyse_for_open(files, log.location.directory, checkpointed, options, defers_checks);
  };
  ONCELOG_TRY_ASSIGN(RecoveryPlanPtr plan,
                     opening.options.remote_storage_enable
                         ? analyse_tiered(files, log.location, name, checkpointed, run, events_)
                         : run());
  log.is_damaged = report_of(*plan).verdict == Verdict::kDamage;
  ONCELOG_TRY(keep_log_start(data_dir, name, *plan));
  if (plan->refusal) return *plan->refusal;
  if (data_dir.replayed_journal().is_synced(name)) trust_synced_replay(*plan);
  ONCELOG_TRY(opening.manifest.record_lost_start(files, *plan));
  ONCELOG_TRY_ASSIGN(opening.losses, record_committed_losses(files, *plan, opening.options));
  const bool was_modified = std::exchange(log.is_modified, true);
  const bool was_unclean = std::exchange(log.is_unclean, true);
  RecoveryEffects effects;
  effects.before_truncation = [&](Offset recovery_point) -> Status {
    ONCELOG_TRY(data_dir.replayed_journal().sync_and_release(
        name));  // a replay must not undo the truncation
    data_dir.set_recovery_point(name, recovery_point);
    return data_dir.write();
  };
  const bool is_created = opening.create_in != nullptr;
  if (opening.defers_syncs || is_created) effects.synced_later = data_dir.device();
  // Recovery drops a leader epoch that has no batches, and every idle partition of a leader has
  // one. Write that file here, because in the plan it would make each such log sync by itself.
  const bool defers_epochs =
      opening.defers_syncs && !plan->read_only && std::exchange(plan->write_epochs, false);
  ONCELOG_TRY_ASSIGN(LoadedLog loaded, apply(files, std::move(plan), effects));
  if (is_created) loaded.unsynced = false;  // all its files were durable before it had its name
  ONCELOG_TRY(record_set_aside(data_dir, name, checkpointed));
  if (defers_epochs) {
    const FileChange epochs = epoch_file_change(loaded.epochs.encode());
    ONCELOG_TRY(loaded.unsynced
                    ? prepare_file(files, loaded.directory, epochs.name, *epochs.bytes)
                    : replace_file(files, loaded.directory, epochs.name, *epochs.bytes));
    if (loaded.unsynced) opening.temporary_files.push_back(kLeaderEpochFile);
  }
  log.is_damaged = loaded.read_only;  // otherwise the corruption has been truncated
  if (loaded.read_only) {             // nothing was modified, so its clean-shutdown state is kept
    log.is_modified = was_modified;
    log.is_unclean = was_unclean;
  } else {
    ONCELOG_TRY(fit_checkpoints(data_dir, name, loaded, options_.commit));
  }
  data_dir.forget_replay(name);
  return loaded;
}

Status LogOpener::load(Opening& opening) const {
  opening.temporary_files.clear();  // of an earlier attempt
  opening.sidecar_record.reset();
  ONCELOG_TRY_ASSIGN(LoadedLog loaded, recover(opening));
  opening.is_unsynced = opening.is_unsynced || loaded.unsynced;
  if (loaded.report.verdict == Verdict::kDamage) {
    events_.emit(StoreEvent::Kind::kDamaged, opening.name, to_string(loaded.report));
  } else if (loaded.report.verdict != Verdict::kNone) {
    events_.emit(StoreEvent::Kind::kCut, opening.name, to_string(loaded.report));
  }
  // I11: before the first append, the sidecar must bound the unsynced bytes that a crash can leave.
  const std::int64_t recorded = loaded.unsynced_bytes_max;
  const std::int64_t wanted = unsynced_bytes_max_of(opening.options);
  const bool keeps_sidecar = loaded.sidecar_covers && (recorded == kUnsyncedUnlimited ||
                                                       (wanted >= 0 && wanted <= recorded));
  const bool is_read_only = loaded.read_only;
  // The recovery from another crash should neither repeat a long scan, nor renew the same
  // producers. After a failed sync, an appended start offset may be only in the page cache. If the
  // scan could not start at the sidecar's offset, the file's size and records are unknown.
  const bool has_appended_start =
      loaded.is_start_from_sidecar &&
      (loaded.stored_sidecar.state_bytes > 0 || loaded.stored_sidecar.bytes == 0);
  const bool saves_scan =
      !is_read_only && (loaded.has_unsaved_times || has_appended_start ||
                        loaded.report.bytes_scanned >= kScannedBytesWorthSaving);
  if (loaded.is_start_from_sidecar) loaded.stored_sidecar.bytes = 0;  // a save replaces it
  if (saves_scan) loaded.unsaved_bytes = 0;

  LogEnvironment environment = environment_;
  environment.settings_user = opening.wanted->user();
  environment.place(
      directories_.shard_of(*opening.log.location.data_dir, opening.name).placement());
  const std::string& directory = opening.log.location.directory;
  opening.log.core = std::allocate_shared<LogCore>(PoolAllocator<LogCore>(log_memory_), environment,
                                                   opening.name, directory, opening.options);
  LogCore& core = *opening.log.core;
  if (opening.manifest.starts_tiering()) {
    const auto stored =
        opening.log.location.data_dir->stored_log_start(opening.name, loaded.log_start);
    ONCELOG_TRY(check_no_kafka_history(opening.name, loaded.log_start, stored, loaded.epochs));
  }
  ONCELOG_TRY_ASSIGN(std::optional<RemoteManifest> copy,
                     opening.manifest.fit(opening.name, options_.remote, loaded));
  if (!is_read_only) ONCELOG_TRY(opening.manifest.save(*environment_.files, directory));
  core.manifest_copy().set_standing(opening.manifest.standing());
  core.manifest_copy().open(std::move(copy));
  ONCELOG_TRY(core.install(std::move(loaded)));
  core.damage().set_lost_offsets(opening.losses.offsets);
  if (is_read_only || opening.losses.offsets > 0)
    core.damage().remember(damage_at_open(core, opening.losses.offsets));
  if (is_read_only) return {};
  // A crash during a truncation can leave a raised limit, which later sidecars must not inherit.
  const bool keeps_limit = keeps_sidecar && (opening.was_clean || recorded == kUnsyncedUnlimited);
  core.set_recorded_unsynced_bytes(keeps_limit ? recorded : wanted);
  if (keeps_sidecar && opening.was_clean && core.report().verdict == Verdict::kNone)
    core.set_loaded_clean();
  if (keeps_sidecar && !saves_scan) return {};
  Status saved = save_sidecar(opening);
  if (keeps_sidecar && !saved.ok() && saved.error().code == ErrorCode::kDiskFull) return {};
  return saved;
}

Status LogOpener::save_sidecar(Opening& opening) const {
  const std::string& directory = opening.log.location.directory;
  FileSystem& files = *environment_.files;
  return opening.log.core->save_sidecar_at_open([&](const FileChange& change) -> Status {
    ONCELOG_ASSERT(change.bytes);
    if (!opening.is_unsynced) return apply_update(files, {directory, {{change}}});
    // The sidecar must not describe batches before they are durable.
    if (change.position) {
      opening.sidecar_record = change;
      return {};
    }
    ONCELOG_TRY(prepare_file(files, directory, change.name, *change.bytes));
    opening.temporary_files.push_back(kSidecarFile);
    return {};
  });
}

/// Makes the changes that had to wait for the sync of the recovered files.
Status LogOpener::place_files(Opening& opening) const {
  FileSystem& files = *environment_.files;
  const std::string& directory = opening.log.location.directory;
  opening.has_placed_files = opening.sidecar_record || !opening.temporary_files.empty();
  for (const std::string_view file : opening.temporary_files)
    ONCELOG_TRY(place_file(files, directory, std::string(file)));
  if (!opening.sidecar_record) return {};
  const Status written = write_in_place(files, directory, *opening.sidecar_record).status();
  return written.ok() || written.error().code == ErrorCode::kDiskFull ? Status() : written;
}

LogOpener::SyncBatches LogOpener::begin_sync_batches(const std::vector<Opening>& openings) const {
  SyncBatches batches;
  for (const std::unique_ptr<DataDir>& data_dir : directories_.data_dirs()) {
    const auto is_here = [&](const Opening& one) {
      return one.log.location.data_dir == data_dir.get();
    };
    if (std::ranges::none_of(openings, is_here)) continue;
    auto batch = environment_.shared_sync->begin(data_dir->path(), data_dir->device());
    if (batch) batches.emplace(data_dir.get(), std::move(*batch));
  }
  return batches;
}

void LogOpener::sync_and_place(std::span<Opening* const> openings,
                               const SyncBatches& batches) const {
  sync_file_systems(openings, &Opening::is_unsynced, batches);
  for (Opening* const opening : openings) {
    if (opening->status.ok() && std::exchange(opening->is_unsynced, false))
      opening->status = place_files(*opening);
  }
}

/// Syncs each data directory in which a log has the flag `needs_sync`.
void LogOpener::sync_file_systems(std::span<Opening* const> openings, bool Opening::*needs_sync,
                                  const SyncBatches& batches) const {
  for (const std::unique_ptr<DataDir>& data_dir : directories_.data_dirs()) {
    const auto is_waiting = [&](const Opening* opening) {
      return opening->log.location.data_dir == data_dir.get() && opening->status.ok() &&
             opening->*needs_sync;
    };
    if (std::none_of(openings.begin(), openings.end(), is_waiting)) continue;
    const Status synced = environment_.shared_sync->sync(batches.at(data_dir.get()));
    for (Opening* const opening : openings) {
      if (is_waiting(opening)) opening->status = synced;
    }
  }
}

LogOpener::Opened LogOpener::finish(Opening& opening) const {
  if (opening.status.ok()) opening.status = check_losses(opening);
  if (opening.status.ok()) {
    opening.log.has_unsynced_settings = false;
    if (const auto previous = std::exchange(opening.log.closed_segments, nullptr))
      inherit_pages(*opening.log.core->view().segments(), *previous);
    environment_.check_settings(opening.name, opening.options, opening.options,
                                opening.wanted->user());
    // Formatting the reports of thousands of logs takes measurable time.
    events_.emit(StoreEvent::Kind::kRecovered, opening.name,
                 events_.has_listener() ? to_string(opening.log.core->report()) : std::string());
  } else {
    opening.log.core = nullptr;
    if (opening.status.error().code == ErrorCode::kDamaged)
      events_.emit(StoreEvent::Kind::kDamaged, opening.name, to_string(opening.status.error()));
  }
  registry_.end_open(opening.name, opening.log);
  ONCELOG_TRY(opening.status);
  if (directories_.shard_of(*opening.log.location.data_dir, opening.name).placement().deadlines !=
      nullptr) {
    opening.log.core->route().post([core = opening.log.core] { core->start_timer(); });
  }
  return opening.log.core;
}

}  // namespace oncelog
