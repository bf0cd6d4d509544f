// The public offset store. Validates requests, builds records, and routes them to the group's log.
#include "oncelog/offset_store.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include "storage/segment/file_names.h"
#include "txn/log/append_together.h"
#include "txn/offsets/client_commits.h"
#include "txn/offsets/group_lag.h"
#include "txn/offsets/offset_log.h"
#include "txn/offsets/removal_selection.h"
#include "txn/records/fingerprint.h"
#include "txn/records/group_records.h"
#include "txn/records/name_partition.h"
#include "txn/shard/shard_calls.h"
#include "txn/store/internal_logs.h"

namespace oncelog {
namespace {

constexpr std::size_t kNameBytesMax = 32'767;  // strings have an int16 length
constexpr std::size_t kFingerprintBytesMax = 255;

Status check_options(const OffsetStoreOptions& options) {
  ONCELOG_TRY(check_internal_partitions("partitions", options.partitions));
  const bool metadata_fits =
      options.metadata_bytes_max >= 0 && options.metadata_bytes_max <= std::int64_t{kNameBytesMax};
  if (!metadata_fits) {
    return make_error(ErrorCode::kInvalidArgument, "metadata_bytes_max must be in 0..32767, got " +
                                                       std::to_string(options.metadata_bytes_max));
  }
  if (options.retention_ms < 1) {
    return make_error(ErrorCode::kInvalidArgument, "retention_ms must be at least 1, got " +
                                                       std::to_string(options.retention_ms));
  }
  if (options.replication && options.replication->timeout_ms < 1) {
    return make_error(ErrorCode::kInvalidArgument,
                      "replication.timeout_ms must be at least 1, got " +
                          std::to_string(options.replication->timeout_ms));
  }
  return {};
}

Status add_stored_groups(OffsetLog& log, std::vector<GroupMetadata>& out) {
  std::map<std::string, std::string> records;
  ONCELOG_TRY(log.with_table([&](const OffsetTable& table) { records = table.group_records(); }));
  for (const auto& [name, record] : records) {
    Result<GroupMetadata> group = decode_group_value(name, std::as_bytes(std::span(record)));
    if (!group.ok()) {
      return make_error(ErrorCode::kDamaged, "the record of group \"" + name +
                                                 "\" cannot be decoded: " + group.error().message)
          .at(log.core()->directory());
    }
    out.push_back(*std::move(group));
  }
  return {};
}

/// A reset overwrites a job's offset without giving a fingerprint. Store a blank one, which still
/// protects the offset from expiry.
GroupOffset with_blank_fingerprint(GroupOffset offset) {
  offset.fingerprint = encode_fingerprint({});
  offset.expire_ms = kNoTimestamp;  // a record cannot hold both
  return offset;
}

bool is_provisional(const OffsetTable::Entry& entry) {
  return entry.committed && entry.committed->origin.kind == OffsetKind::kProvisional;
}

/// The stored entries, with the commits that the table has not read yet as pending.
Result<OffsetTable::Entries> entries_of_group(OffsetLog& log, const std::string& group) {
  OffsetTable::Entries entries;
  ONCELOG_TRY(log.with_table([&](const OffsetTable& table) {
    if (const OffsetTable::Entries* const stored = table.find(group)) entries = *stored;
    for (const TopicPartition& partition : log.unread_partitions(group))
      ++entries[partition].pending;
  }));
  return entries;
}

Status group_removal_status(const std::string& group, const Result<std::size_t>& removed) {
  if (!removed.ok() || *removed > 0) return removed.status();
  return make_error(ErrorCode::kNotFound, "group \"" + group + "\" has no such offset");
}

}  // namespace

class OffsetStoreCore : public std::enable_shared_from_this<OffsetStoreCore> {
 public:
  using Logs = std::vector<std::shared_ptr<OffsetLog>>;

  OffsetStoreCore(std::shared_ptr<StoreCore> store, const OffsetStoreOptions& options)
      : store_(std::move(store)),
        options_(options),
        led_(std::make_shared<LedPartitions>(*store_, kOffsetsLogTopic, options.partitions)) {}

  static const std::shared_ptr<OffsetStoreCore>& of(const OffsetStore& handle) {
    return handle.core_;
  }

  /// Without replication: opens or creates every partition, and reads it.
  Status open_logs();
  const OffsetStoreOptions& options() const { return options_; }
  Shard& shard() { return store_->shard(); }
  TimestampMs now_ms() { return store_->clock().wall_ms(); }
  LedPartitions& led() { return *led_; }
  CommitWatchers& watchers() { return *watchers_; }
  Logs loaded() const { return led_->loaded<OffsetLog>(); }
  Result<std::int32_t> partition_of(const std::string& group) const;
  Result<std::shared_ptr<OffsetLog>> log_of(const std::string& group) const;

  struct Prepared {
    std::shared_ptr<OffsetLog> log;
    Buffer batch;
    VerificationToken guard = 0;
    BatchLimit limit = BatchLimit::kOfLog;

    void append(Done done) {
      log->log()->append(std::move(batch), guard, AppendSync::kNow, std::move(done), limit);
    }
  };
  /// `origins` is empty, or has one element for each offset.
  Result<Prepared> prepare(const std::string& group, const std::vector<GroupOffset>& offsets,
                           const OffsetCommit& how, BatchLimit limit,
                           std::span<const OffsetOrigin> origins = {});
  /// `change` is an argument of `make_group_batch`.
  template <class Change>
  void write_group(const std::string& group, const Change& change, const Done& done) {
    const Result<std::shared_ptr<OffsetLog>> log = log_of(group);
    const Result<GroupBatch> batch = log.ok() ? make_group_batch(change) : log.error();
    if (!batch.ok()) return done(batch.error());
    (*log)->group_appender().append(*(*log)->log(), *batch, now_ms(), done);
  }
  template <class Change>
  Status write_group_and_wait(const std::string& group, const Change& change) {
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<OffsetLog> log, log_of(group));
    ONCELOG_TRY_ASSIGN(const GroupBatch batch, make_group_batch(change));
    return wait_for_status(log->core()->route(), [&](Done done) {
      log->group_appender().append(*log->log(), batch, now_ms(), std::move(done));
    });
  }
  void write(const std::string& group, Result<Prepared> prepared, Done done);
  static Status write_and_wait(const std::string& group, Result<Prepared> prepared);

  /// Borrows `in_use`.
  OffsetLog::Choose expired(const TopicInUse& in_use);
  void remove(const Logs& logs, const OffsetLog::Choose& choose, Removal::Callback done);
  Result<std::size_t> remove_and_wait(const Logs& logs, const OffsetLog::Choose& choose);

 private:
  Status check_offset(const GroupOffset& offset, const OffsetCommit& how) const;
  std::int32_t count_partitions(const std::string& topic) const;
  OffsetLogValue value_of(const GroupOffset& offset, TimestampMs now_ms) const;
  std::shared_ptr<Removal> start_removal(const Logs& logs, const OffsetLog::Choose& choose);

  const std::shared_ptr<StoreCore> store_;
  const OffsetStoreOptions options_;
  const std::shared_ptr<LedPartitions> led_;
  const std::shared_ptr<CommitWatchers> watchers_ = std::make_shared<CommitWatchers>();
};

Status OffsetStoreCore::open_logs() {
  const auto read = [this](const std::shared_ptr<LogCore>& core) -> Status {
    const auto log = OffsetLog::create(std::make_shared<LeaderLog>(core), options_.partitions);
    ONCELOG_TRY(log->read_more(core->view().offsets().high_watermark));
    led_->add(core->name().partition, log);
    return {};
  };
  return open_internal_logs(*store_, kOffsetsLogTopic, options_.partitions, options_.log_config,
                            read);
}

Result<std::int32_t> OffsetStoreCore::partition_of(const std::string& group) const {
  const auto partition = partition_of_name(group, led_->count());
  if (partition && !group.empty() && group.size() <= kNameBytesMax) return *partition;
  return make_error(ErrorCode::kInvalidArgument,
                    "group id must be 1 to 32767 bytes of valid UTF-8");
}

Result<std::shared_ptr<OffsetLog>> OffsetStoreCore::log_of(const std::string& group) const {
  ONCELOG_TRY_ASSIGN(const std::int32_t partition, partition_of(group));
  return led_->find<OffsetLog>(partition);
}

/// Uses version 1 if the offset has an expiry time, version 4 for tagged fields, and otherwise 3.
OffsetLogValue OffsetStoreCore::value_of(const GroupOffset& offset, TimestampMs now_ms) const {
  OffsetLogValue value;
  if (offset.expire_ms != kNoTimestamp) {
    value.version = 1;
  } else if (!offset.topic_id.empty() || !offset.fingerprint.empty()) {
    value.version = 4;
    if (!offset.topic_id.empty()) value.topic_id = parse_uuid(offset.topic_id).value();
    value.fingerprint = offset.fingerprint;
  }
  value.offset = offset.offset;
  value.leader_epoch = offset.leader_epoch;
  value.metadata = offset.metadata;
  value.commit_ms = offset.commit_ms == kNoTimestamp ? now_ms : offset.commit_ms;
  value.expire_ms = offset.expire_ms;
  return value;
}

Status OffsetStoreCore::check_offset(const GroupOffset& offset, const OffsetCommit& how) const {
  ONCELOG_TRY(check_topic_name(offset.partition.topic));
  if (!offset.topic_id.empty() && !parse_uuid(offset.topic_id).ok())
    return make_error(ErrorCode::kInvalidArgument, "invalid topic id " + offset.topic_id);
  if ((offset.offset < 0 && !how.allow_negative) || offset.partition.partition < 0) {
    return make_error(ErrorCode::kInvalidArgument, "negative offset or partition: offset " +
                                                       std::to_string(offset.offset) + " for " +
                                                       to_string(offset.partition));
  }
  if (static_cast<std::int64_t>(offset.metadata.size()) > options_.metadata_bytes_max) {
    return make_error(ErrorCode::kOffsetMetadataTooLarge,
                      "the metadata of " + to_string(offset.partition) + " is longer than " +
                          std::to_string(options_.metadata_bytes_max) + " bytes");
  }
  if (offset.fingerprint.size() <= kFingerprintBytesMax) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    "the fingerprint of " + to_string(offset.partition) + " is longer than " +
                        std::to_string(kFingerprintBytesMax) + " bytes");
}

/// Returns 0 if the count is unknown, as on a replicated broker, whose store has only some of a
/// topic's partitions.
std::int32_t OffsetStoreCore::count_partitions(const std::string& topic) const {
  if (options_.replication) return 0;
  const Result<std::int32_t> count = store_->partition_count(topic);
  return count.ok() ? *count : 0;
}

Result<OffsetStoreCore::Prepared> OffsetStoreCore::prepare(const std::string& group,
                                                           const std::vector<GroupOffset>& offsets,
                                                           const OffsetCommit& how,
                                                           BatchLimit limit,
                                                           std::span<const OffsetOrigin> origins) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<OffsetLog> log, log_of(group));
  if (offsets.empty()) return make_error(ErrorCode::kInvalidArgument, "no offset to commit");
  for (const GroupOffset& offset : offsets) {
    const Status valid = check_offset(offset, how);
    // A consumer's own write copies stored metadata, whose limit may have been lowered since.
    if (!valid.ok() &&
        (origins.empty() || valid.error().code != ErrorCode::kOffsetMetadataTooLarge))
      return valid.error();
  }
  const bool transactional = how.producer.id != kNoProducerId;
  RecordBatchBuilder batch({.producer = how.producer,
                            .base_sequence = transactional ? 0 : kNoSequence,
                            .transactional = transactional});
  const TimestampMs now = now_ms();
  for (std::size_t i = 0; i < offsets.size(); ++i) {
    const GroupOffset& offset = offsets[i];
    const OffsetOrigin origin = origins.empty() ? OffsetOrigin() : origins[i];
    const bool is_blank = offset.fingerprint.empty();
    const std::optional<std::int32_t> of_job =
        log->note_write(group, offset, origin.partition_count,
                        is_blank ? 0 : count_partitions(offset.partition.topic));
    OffsetLogValue value =
        of_job && is_blank ? value_of(with_blank_fingerprint(offset), now) : value_of(offset, now);
    if (!value.fingerprint.empty()) value.origin = {origin.kind, of_job.value_or(0)};
    const std::string key = encode_offset_log_key({.group = group, .partition = offset.partition});
    const std::string bytes = encode_offset_log_value(value);
    batch.add({.timestamp_ms = now, .key = key, .value = bytes});
  }
  return Prepared{log, std::move(batch).finish(), how.guard, limit};
}

void OffsetStoreCore::write(const std::string& group, Result<Prepared> prepared, Done done) {
  if (!prepared.ok()) return make_reply<Status>(shard(), std::move(done))(prepared.error());
  const auto committing = std::make_shared<OffsetLog::Committing>(prepared->log, group);
  const Done finish = [self = shared_from_this(), committing,
                       done = std::move(done)](const Status& written) { done(written); };
  prepared->append(make_reply<Status>(shard(), finish));
}

Status OffsetStoreCore::write_and_wait(const std::string& group, Result<Prepared> prepared) {
  ONCELOG_TRY(prepared.status());
  const OffsetLog::Committing committing(prepared->log, group);
  LeaderLog& log = *prepared->log->log();
  return wait_for_status(log.core()->route(),
                         [&](Done done) { prepared->append(std::move(done)); });
}

OffsetLog::Choose OffsetStoreCore::expired(const TopicInUse& in_use) {
  // A partition that the store does not list may be on another broker or on a missing disk, and a
  // lost one may be restored.
  const bool lists_all = !options_.replication && !store_->has_unavailable_directory();
  const auto is_gone = [this, lists_all, lost = store_->lost_logs()](const TopicPartition& name) {
    return lists_all && !store_->find(name).exists && std::ranges::count(lost, name) == 0;
  };
  return expired_offsets(in_use, is_gone, now_ms(), options_);
}

std::shared_ptr<Removal> OffsetStoreCore::start_removal(const Logs& logs,
                                                        const OffsetLog::Choose& choose) {
  auto removal = std::make_shared<Removal>();
  for (const std::shared_ptr<OffsetLog>& log : logs) {
    const Status started = log->remove(choose, now_ms(), removal);
    if (!started.ok()) removal->add_batch(0)(started);
  }
  return removal;
}

void OffsetStoreCore::remove(const Logs& logs, const OffsetLog::Choose& choose,
                             Removal::Callback done) {
  start_removal(logs, choose)->when_done(make_reply(shard(), std::move(done)));
}

Result<std::size_t> OffsetStoreCore::remove_and_wait(const Logs& logs,
                                                     const OffsetLog::Choose& choose) {
  ONCELOG_TRY(check_not_in_callback());
  for (const std::shared_ptr<OffsetLog>& log : logs)
    ONCELOG_TRY(log->sync_unread());
  const std::shared_ptr<Removal> removal = start_removal(logs, choose);
  return wait_for<std::size_t>(
      shard(), [&](Removal::Callback done) { removal->when_done(std::move(done)); });
}

Result<std::shared_ptr<OffsetStore>> OffsetStore::open(const std::shared_ptr<Store>& store,
                                                       const OffsetStoreOptions& options) {
  if (store == nullptr) return make_error(ErrorCode::kInvalidArgument, "store must not be null");
  ONCELOG_TRY(check_options(options));
  OffsetStoreOptions resolved = options;
  if (!options.replication) {
    resolved.partitions = resolve_partition_count(*store, kOffsetsLogTopic, options.partitions);
  } else if (options.partitions == kPartitionsFromDirectory) {
    resolved.partitions = kDefaultInternalPartitions;
  }
  const auto core = std::make_shared<OffsetStoreCore>(StoreCore::of(*store), resolved);
  if (!options.replication) ONCELOG_TRY(core->open_logs());
  auto offsets = std::make_shared<OffsetStore>(core);
  if (!options.replication) export_group_lag(*StoreCore::of(*store), offsets);
  return offsets;
}

OffsetStore::OffsetStore(std::shared_ptr<OffsetStoreCore> core) : core_(std::move(core)) {}

OffsetStore::~OffsetStore() {
  core_->led().unload_all();
}

void OffsetStore::load(const LedPartition& led, std::function<void(Status)> done) {
  const Done reply = make_reply<Status>(core_->shard(), std::move(done));
  const std::optional<OffsetReplication>& replication = core_->options().replication;
  if (!replication)
    return reply(
        make_error(ErrorCode::kInvalidArgument, "load needs OffsetStoreOptions::replication"));
  const auto make = [&led, timeout_ms = replication->timeout_ms](std::shared_ptr<LogCore> log) {
    return OffsetLog::create(
        std::make_shared<LeaderLog>(std::move(log), led.leader_epoch, timeout_ms),
        led.partition_count);
  };
  core_->led().load(led, make, reply);
}

void OffsetStore::unload(std::int32_t partition) {
  if (!core_->options().replication) return;
  Result<std::shared_ptr<OffsetLog>> found = core_->led().find<OffsetLog>(partition);
  core_->led().unload(partition);
  if (!found.ok()) return;
  // Frees the table on the executor.
  core_->shard().post([&shard = core_->shard(), log = std::move(found).value()]() mutable {
    shard.background([unloaded = std::move(log)] {}, [] {});
  });
}

void OffsetStore::set_under_min_isr(std::int32_t partition, bool is_under) {
  if (core_->options().replication) core_->led().set_under_min_isr(partition, is_under);
}

void OffsetStore::commit(const std::string& group, const std::vector<GroupOffset>& offsets,
                         const OffsetCommit& how, std::function<void(Status)> done) {
  auto finish = [announcement =
                     core_->watchers().announce(group, offsets, CommitWatchers::kUnknownWriter),
                 done = std::move(done)](const Status& written) mutable {
    announcement.reset();
    if (done) done(written);
  };
  core_->write(group, core_->prepare(group, offsets, how, BatchLimit::kOfLog), std::move(finish));
}

Status OffsetStore::commit(const std::string& group, const std::vector<GroupOffset>& offsets,
                           const OffsetCommit& how) {
  const CommitWatchers::Announcement announcement =
      core_->watchers().announce(group, offsets, CommitWatchers::kUnknownWriter);
  return OffsetStoreCore::write_and_wait(group,
                                         core_->prepare(group, offsets, how, BatchLimit::kOfLog));
}

void commit_announced(OffsetStore& store, const std::string& group,
                      const std::vector<GroupOffset>& offsets,
                      std::span<const OffsetOrigin> origins, Done done) {
  OffsetStoreCore& core = *OffsetStoreCore::of(store);
  core.write(group, core.prepare(group, offsets, {}, BatchLimit::kNone, origins), std::move(done));
}

Status commit_announced(OffsetStore& store, const std::string& group,
                        const std::vector<GroupOffset>& offsets, const OffsetCommit& how,
                        std::span<const OffsetOrigin> origins) {
  return OffsetStoreCore::write_and_wait(
      group, OffsetStoreCore::of(store)->prepare(group, offsets, how, BatchLimit::kNone, origins));
}

Result<std::map<TopicPartition, StoredOffset>> stored_offsets(const OffsetStore& store,
                                                              const std::string& group) {
  ONCELOG_TRY_ASSIGN(const auto log, OffsetStoreCore::of(store)->log_of(group));
  ONCELOG_TRY_ASSIGN(const OffsetTable::Entries entries, entries_of_group(*log, group));
  std::map<TopicPartition, StoredOffset> out;
  for (const auto& [partition, entry] : entries) {
    out.emplace_hint(out.end(), partition,
                     StoredOffset{to_group_offset(partition, entry),
                                  entry.committed ? entry.committed->origin : OffsetOrigin()});
  }
  return out;
}

std::int64_t offsets_retention_ms(const OffsetStore& store) {
  return OffsetStoreCore::of(store)->options().retention_ms;
}

CommitWatchers& commit_watchers(const OffsetStore& store) {
  return OffsetStoreCore::of(store)->watchers();
}

std::optional<std::uint64_t> count_offset_losses(const OffsetStore& store,
                                                 const std::string& group) {
  const Result<std::shared_ptr<OffsetLog>> log = OffsetStoreCore::of(store)->log_of(group);
  if (is_replicated(store) || !log.ok() || !(*log)->core()->view().offsets().open) return {};
  return (*log)->removals() + (*log)->core()->loads();
}

bool is_replicated(const OffsetStore& store) {
  return OffsetStoreCore::of(store)->options().replication.has_value();
}

Result<OffsetsAppend::Batch> OffsetsAppend::encode(OffsetStore& store, const std::string& group,
                                                   const std::vector<GroupOffset>& offsets,
                                                   const OffsetCommit& how) {
  ONCELOG_TRY_ASSIGN(OffsetStoreCore::Prepared prepared,
                     OffsetStoreCore::of(store)->prepare(group, offsets, how, BatchLimit::kNone));
  return Batch{std::move(prepared.log), std::move(prepared.batch)};
}

Result<VerificationToken> OffsetStore::start_verification(const std::string& group,
                                                          const ProducerIdentity& producer,
                                                          int transaction_version) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<OffsetLog> log, core_->log_of(group));
  return run_and_wait<VerificationToken>(log->core()->route(), [&] {
    return log->core()->start_verification(producer.id, producer.epoch, 0, transaction_version);
  });
}

Result<std::vector<GroupOffset>> OffsetStore::offsets(const std::string& group) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<OffsetLog> log, core_->log_of(group));
  ONCELOG_TRY_ASSIGN(OffsetTable::Entries entries, entries_of_group(*log, group));
  std::vector<GroupOffset> out;
  for (auto& [partition, entry] : entries) {
    if (is_provisional(entry)) {
      if (entry.pending == 0) continue;
      entry.committed.reset();
    }
    out.push_back(to_group_offset(partition, entry));
  }
  return out;
}

Result<std::vector<GroupOffset>> OffsetStore::stable_offsets(const std::string& group) {
  ONCELOG_TRY_ASSIGN(std::vector<GroupOffset> out, offsets(group));
  for (const GroupOffset& offset : out) {
    if (!offset.pending) continue;
    return make_error(ErrorCode::kUnstableOffsetCommit,
                      "an open transaction has a pending offset commit on " +
                          to_string(offset.partition) + " for group \"" + group + '"');
  }
  return out;
}

Result<std::vector<std::string>> OffsetStore::groups() {
  ONCELOG_TRY(core_->led().check_none_loading());
  std::vector<std::string> out;
  const auto is_shown = [](const auto& one) {
    return !is_provisional(one.second) || one.second.pending > 0;
  };
  const auto add_groups = [&](const OffsetTable& table) {
    for (const auto& [group, entries] : table.groups()) {
      if (std::ranges::any_of(entries, is_shown)) out.push_back(group);
    }
  };
  for (const std::shared_ptr<OffsetLog>& log : core_->loaded())
    ONCELOG_TRY(log->with_table(add_groups));
  std::sort(out.begin(), out.end());
  return out;
}

Status OffsetStore::remove(const std::string& group,
                           const std::vector<TopicPartition>& partitions) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<OffsetLog> log, core_->log_of(group));
  return group_removal_status(group,
                              core_->remove_and_wait({log}, offsets_of_group(group, partitions)));
}

void OffsetStore::remove(const std::string& group, const std::vector<TopicPartition>& partitions,
                         std::function<void(Status)> done) {
  const Result<std::shared_ptr<OffsetLog>> log = core_->log_of(group);
  if (!log.ok()) return make_reply<Status>(core_->shard(), std::move(done))(log.status());
  core_->remove({*log}, offsets_of_group(group, partitions),
                [group, done = std::move(done)](const Result<std::size_t>& removed) {
                  if (done) done(group_removal_status(group, removed));
                });
}

Result<std::size_t> OffsetStore::remove_topic(const std::string& topic) {
  return core_->remove_and_wait(core_->loaded(), offsets_of_topic(topic));
}

void OffsetStore::remove_topic(const std::string& topic,
                               std::function<void(Result<std::size_t>)> done) {
  core_->remove(core_->loaded(), offsets_of_topic(topic), std::move(done));
}

Result<std::size_t> OffsetStore::expire(
    const std::function<bool(const std::string& group)>& in_use) {
  std::optional<std::string> last_group;  // `in_use` is called at most once per group
  bool is_used = false;
  return expire([&](const std::string& group, const std::string&) {
    if (in_use && std::exchange(last_group, group) != group) is_used = in_use(group);
    return is_used;
  });
}

Result<std::size_t> OffsetStore::expire(const TopicInUse& in_use) {
  return core_->remove_and_wait(core_->loaded(), core_->expired(in_use));
}

void OffsetStore::expire(const TopicInUse& in_use, std::function<void(Result<std::size_t>)> done) {
  core_->remove(core_->loaded(), core_->expired(in_use), std::move(done));
}

void OffsetStore::store_group(const GroupMetadata& group, std::function<void(Status)> done) {
  core_->write_group(group.group, group, make_reply<Status>(core_->shard(), std::move(done)));
}

Status OffsetStore::store_group(const GroupMetadata& group) {
  return core_->write_group_and_wait(group.group, group);
}

void OffsetStore::store_consumer_group(const ConsumerGroupRecords& change,
                                       std::function<void(Status)> done) {
  core_->write_group(change.group, change, make_reply<Status>(core_->shard(), std::move(done)));
}

Status OffsetStore::store_consumer_group(const ConsumerGroupRecords& change) {
  return core_->write_group_and_wait(change.group, change);
}

Result<std::vector<ConsumerGroupRecords>> OffsetStore::consumer_groups(std::int32_t partition) {
  ONCELOG_TRY_ASSIGN(const auto log, core_->led().find<OffsetLog>(partition));
  std::vector<ConsumerGroupRecords> out;
  ONCELOG_TRY(log->with_table([&](const OffsetTable& table) { out = table.consumer_groups(); }));
  return out;
}

void OffsetStore::forget_group(const std::string& group, std::function<void(Status)> done) {
  core_->write_group(group, group, make_reply<Status>(core_->shard(), std::move(done)));
}

Status OffsetStore::forget_group(const std::string& group) {
  return core_->write_group_and_wait(group, group);
}

Result<std::vector<GroupMetadata>> OffsetStore::stored_groups() {
  ONCELOG_TRY(core_->led().check_none_loading());
  std::vector<GroupMetadata> out;
  for (const std::shared_ptr<OffsetLog>& log : core_->loaded())
    ONCELOG_TRY(add_stored_groups(*log, out));
  std::sort(out.begin(), out.end(), [](const auto& a, const auto& b) { return a.group < b.group; });
  return out;
}

Result<std::vector<GroupMetadata>> OffsetStore::stored_groups(std::int32_t partition) {
  ONCELOG_TRY_ASSIGN(const auto log, core_->led().find<OffsetLog>(partition));
  std::vector<GroupMetadata> out;
  ONCELOG_TRY(add_stored_groups(*log, out));
  return out;
}

Result<GroupType> OffsetStore::group_type(const std::string& group) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<OffsetLog> log, core_->log_of(group));
  GroupType type = GroupType::kNone;
  ONCELOG_TRY(log->with_table([&](const OffsetTable& table) {
    if (const auto other = table.other_groups().find(group); other != table.other_groups().end())
      type = other->second;
    if (table.group_records().contains(group)) type = GroupType::kClassic;
  }));
  return type;
}

Result<std::map<std::string, GroupType>> OffsetStore::other_groups(std::int32_t partition) {
  ONCELOG_TRY_ASSIGN(const auto log, core_->led().find<OffsetLog>(partition));
  std::map<std::string, GroupType> out;
  ONCELOG_TRY(log->with_table([&](const OffsetTable& table) { out = table.other_groups(); }));
  return out;
}

Result<TopicPartition> OffsetStore::log_of(const std::string& group) const {
  ONCELOG_TRY_ASSIGN(const std::int32_t partition, core_->partition_of(group));
  return TopicPartition{std::string(kOffsetsLogTopic), partition};
}

}  // namespace oncelog
