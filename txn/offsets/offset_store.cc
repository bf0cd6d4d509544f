// The public offset store. Validates requests, builds records, and routes them to the group's log.
#include "oncelog/offset_store.h"

#include <algorithm>
#include <optional>
#include <set>
#include <span>
#include <utility>

#include "storage/segment/file_names.h"
#include "txn/log/append_together.h"
#include "txn/offsets/deferred_commit.h"
#include "txn/offsets/offset_log.h"
#include "txn/records/group_records.h"
#include "txn/records/name_partition.h"
#include "txn/shard/shard_calls.h"
#include "txn/store/internal_logs.h"

namespace oncelog {
namespace {

constexpr std::size_t kNameBytesMax = 32'767;  // strings have an int16 length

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
  return {};
}

bool strings_fit(const GroupMetadata& group) {
  const auto fits = [](const std::string& text) { return text.size() <= kNameBytesMax; };
  return fits(group.protocol_type) && fits(group.protocol.value_or("")) &&
         fits(group.leader.value_or("")) &&
         std::all_of(group.members.begin(), group.members.end(), [&](const GroupMember& member) {
           return fits(member.id) && fits(member.instance_id.value_or("")) &&
                  fits(member.client_id) && fits(member.client_host);
         });
}

GroupOffset to_group_offset(const TopicPartition& partition, const OffsetTable::Entry& entry) {
  GroupOffset out;
  out.partition = partition;
  out.pending = entry.pending > 0;
  if (!entry.committed) return out;
  out.offset = entry.committed->offset;
  out.leader_epoch = entry.committed->leader_epoch;
  out.metadata = entry.committed->metadata;
  out.commit_ms = entry.committed->commit_ms;
  out.expire_ms = entry.committed->expire_ms;
  return out;
}

}  // namespace

class OffsetStoreCore {
 public:
  OffsetStoreCore(std::shared_ptr<StoreCore> store, const OffsetStoreOptions& options)
      : store_(std::move(store)), options_(options) {}

  static const std::shared_ptr<OffsetStoreCore>& of(const OffsetStore& handle) {
    return handle.core_;
  }

  Status open();
  const OffsetStoreOptions& options() const { return options_; }
  Shard& shard() { return store_->shard(); }
  TimestampMs now_ms() { return store_->clock().wall_ms(); }
  const std::vector<std::unique_ptr<OffsetLog>>& logs() const { return logs_; }
  Result<std::int32_t> partition_of(const std::string& group) const;
  Result<OffsetLog*> log_of(const std::string& group) const;

  struct Prepared {
    OffsetLog* log = nullptr;
    Buffer batch;
    AppendOptions options;
  };
  Result<Prepared> prepare(const std::string& group, const std::vector<GroupOffset>& offsets,
                           const OffsetCommit& how);
  /// Builds a group metadata record, or its tombstone if `group` is null.
  Result<Prepared> prepare_group(const std::string& name, const GroupMetadata* group);
  bool is_expired(const OffsetTable::Entry& entry, TimestampMs now_ms) const;

  template <class Choose>
  Result<std::size_t> remove_from_all_logs(const Choose& choose) {
    std::size_t count = 0;
    for (const std::unique_ptr<OffsetLog>& log : logs_) {
      ONCELOG_TRY_ASSIGN(const std::size_t removed, log->remove(choose, now_ms()));
      count += removed;
    }
    return count;
  }

 private:
  OffsetLogValue value_of(const GroupOffset& offset, TimestampMs now_ms) const;

  const std::shared_ptr<StoreCore> store_;
  const OffsetStoreOptions options_;
  std::vector<std::unique_ptr<OffsetLog>> logs_;  // by partition
};

Status OffsetStoreCore::open() {
  logs_.resize(static_cast<std::size_t>(options_.partitions));
  return open_internal_logs(
      *store_, kOffsetsLogTopic, options_.partitions, options_.log_config,
      [this](const std::shared_ptr<LogCore>& core) {
        const std::int32_t partition = core->name().partition;
        std::unique_ptr<OffsetLog>& log = logs_[static_cast<std::size_t>(partition)];
        log = std::make_unique<OffsetLog>(core, store_);
        Status status;
        const Status read = log->with_table([&](const OffsetTable& table) {
          const auto check = [&](const std::string& group) {
            if (partition_of_name(group, options_.partitions) == partition) return;
            status = make_error(ErrorCode::kInvalidArgument,
                                "wrong partition count " + std::to_string(options_.partitions) +
                                    " for __consumer_offsets: group \"" + group +
                                    "\" is stored in partition " + std::to_string(partition))
                         .at(core->directory());
          };
          for (const auto& [group, entries] : table.groups())
            check(group);
          for (const auto& [group, record] : table.group_records())
            check(group);
        });
        return read.ok() ? status : read;
      });
}

Result<std::int32_t> OffsetStoreCore::partition_of(const std::string& group) const {
  const auto partition = partition_of_name(group, options_.partitions);
  if (partition && !group.empty() && group.size() <= kNameBytesMax) return *partition;
  return make_error(ErrorCode::kInvalidArgument,
                    "group id must be 1 to 32767 bytes of valid UTF-8");
}

Result<OffsetLog*> OffsetStoreCore::log_of(const std::string& group) const {
  ONCELOG_TRY_ASSIGN(const std::int32_t partition, partition_of(group));
  return logs_[static_cast<std::size_t>(partition)].get();
}

/// Uses version 3, as Kafka does, or version 1 if the offset has an expiry time.
OffsetLogValue OffsetStoreCore::value_of(const GroupOffset& offset, TimestampMs now_ms) const {
  OffsetLogValue value;
  if (offset.expire_ms != kNoTimestamp) value.version = 1;
  value.offset = offset.offset;
  value.leader_epoch = offset.leader_epoch;
  value.metadata = offset.metadata;
  value.commit_ms = offset.commit_ms == kNoTimestamp ? now_ms : offset.commit_ms;
  value.expire_ms = offset.expire_ms;
  return value;
}

Result<OffsetStoreCore::Prepared> OffsetStoreCore::prepare(const std::string& group,
                                                           const std::vector<GroupOffset>& offsets,
                                                           const OffsetCommit& how) {
  Prepared out;
  ONCELOG_TRY_ASSIGN(out.log, log_of(group));
  if (offsets.empty()) return make_error(ErrorCode::kInvalidArgument, "no offset to commit");
  const bool transactional = how.producer.id != kNoProducerId;
  RecordBatchBuilder batch({.producer = how.producer,
                            .base_sequence = transactional ? 0 : kNoSequence,
                            .transactional = transactional});
  const TimestampMs now = now_ms();
  for (const GroupOffset& offset : offsets) {
    ONCELOG_TRY(check_topic_name(offset.partition.topic));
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
    const std::string key = encode_offset_log_key({.group = group, .partition = offset.partition});
    const std::string value = encode_offset_log_value(value_of(offset, now));
    batch.add({.timestamp_ms = now, .key = key, .value = value});
  }
  out.batch = std::move(batch).finish();
  out.options.origin = AppendOrigin::kCoordinator;
  out.options.durability = Durability::kDurable;
  out.options.guard = how.guard;
  return out;
}

Result<OffsetStoreCore::Prepared> OffsetStoreCore::prepare_group(const std::string& name,
                                                                 const GroupMetadata* group) {
  Prepared out;
  ONCELOG_TRY_ASSIGN(out.log, log_of(name));
  std::optional<std::string> value;
  if (group != nullptr) {
    if (!strings_fit(*group)) {
      return make_error(ErrorCode::kInvalidArgument,
                        "a string of group \"" + name + "\" is longer than 32767 bytes");
    }
    value = encode_group_value(*group);
  }
  const std::string key =
      encode_offset_log_key({.version = OffsetLogKey::kGroupVersion, .group = name});
  RecordBatchBuilder batch;
  batch.add({.timestamp_ms = now_ms(), .key = key, .value = value});
  out.batch = std::move(batch).finish();
  out.options.origin = AppendOrigin::kCoordinator;
  out.options.durability = Durability::kDurable;
  return out;
}

bool OffsetStoreCore::is_expired(const OffsetTable::Entry& entry, TimestampMs now_ms) const {
  if (entry.pending > 0 || !entry.committed) return false;
  const OffsetLogValue& value = *entry.committed;
  if (value.expire_ms != kNoTimestamp) return now_ms >= value.expire_ms;
  // Avoids arithmetic on `commit_ms`, which the writer chose and which could overflow.
  return value.commit_ms <= now_ms - options_.retention_ms;
}

namespace {

void send_group(OffsetStoreCore& core, Result<OffsetStoreCore::Prepared> prepared,
                std::function<void(Status)> done) {
  if (!prepared.ok()) {
    make_reply<Status>(core.shard(), std::move(done))(prepared.error());
    return;
  }
  prepared->log->log().append(std::move(prepared->batch), prepared->options,
                              [done = std::move(done)](const Result<AppendResult>& appended) {
                                if (done) done(appended.status());
                              });
}

Status send_group_and_wait(Result<OffsetStoreCore::Prepared> prepared) {
  ONCELOG_TRY(prepared.status());
  return prepared->log->log().append(std::move(prepared->batch), prepared->options).status();
}

}  // namespace

Result<std::shared_ptr<OffsetStore>> OffsetStore::open(const std::shared_ptr<Store>& store,
                                                       const OffsetStoreOptions& options) {
  if (store == nullptr) return make_error(ErrorCode::kInvalidArgument, "store must not be null");
  ONCELOG_TRY(check_options(options));
  OffsetStoreOptions resolved = options;
  resolved.partitions = resolve_partition_count(*store, kOffsetsLogTopic, options.partitions);
  const auto core = std::make_shared<OffsetStoreCore>(StoreCore::of(*store), resolved);
  ONCELOG_TRY(core->open());
  return std::make_shared<OffsetStore>(core);
}

OffsetStore::OffsetStore(std::shared_ptr<OffsetStoreCore> core) : core_(std::move(core)) {}
OffsetStore::~OffsetStore() = default;

void OffsetStore::commit(const std::string& group, const std::vector<GroupOffset>& offsets,
                         const OffsetCommit& how, std::function<void(Status)> done) {
  Result<OffsetStoreCore::Prepared> prepared = core_->prepare(group, offsets, how);
  if (!prepared.ok()) {
    make_reply<Status>(core_->shard(), std::move(done))(prepared.error());
    return;
  }
  OffsetLog& log = *prepared->log;
  const auto committing = std::make_shared<OffsetLog::Committing>(core_, log, group);
  log.log().append(std::move(prepared->batch), prepared->options,
                   [committing, done = std::move(done)](const Result<AppendResult>& appended) {
                     if (done) done(appended.status());
                   });
}

Status OffsetStore::commit(const std::string& group, const std::vector<GroupOffset>& offsets,
                           const OffsetCommit& how) {
  ONCELOG_TRY_ASSIGN(OffsetStoreCore::Prepared prepared, core_->prepare(group, offsets, how));
  const OffsetLog::Committing committing(core_, *prepared.log, group);
  return prepared.log->log().append(std::move(prepared.batch), prepared.options).status();
}

Result<DeferredCommit> commit_deferred(OffsetStore& store, const std::string& group,
                                       const std::vector<GroupOffset>& offsets,
                                       const OffsetCommit& how) {
  const std::shared_ptr<OffsetStoreCore>& core = OffsetStoreCore::of(store);
  ONCELOG_TRY_ASSIGN(OffsetStoreCore::Prepared prepared, core->prepare(group, offsets, how));
  const OffsetLog::Committing committing(core, *prepared.log, group);
  const std::shared_ptr<LogCore>& log = prepared.log->core();
  DeferredCommit commit{log, log->loads()};
  std::vector<LogAppend> append;
  append.push_back({log, std::move(prepared.batch), prepared.options, log->shard().is_control()});
  const std::vector<Result<AppendResult>> results = append_together(std::move(append));
  ONCELOG_TRY(results.at(0).status());
  const AppendResult& result = *results.at(0);
  commit.is_durable = result.durable;
  if (result.durable) return commit;
  OffsetLog::Unread unread{{}, result.last_offset + 1, commit.loads};
  for (const GroupOffset& offset : offsets)
    unread.keys.emplace_back(group, offset.partition);
  prepared.log->add_unread(std::move(unread));
  return commit;
}

Result<VerificationToken> OffsetStore::start_verification(const std::string& group,
                                                          const ProducerIdentity& producer,
                                                          int transaction_version) {
  ONCELOG_TRY_ASSIGN(OffsetLog* const log, core_->log_of(group));
  return log->log().start_verification(producer.id, producer.epoch, 0, transaction_version);
}

Result<std::vector<GroupOffset>> OffsetStore::offsets(const std::string& group) {
  ONCELOG_TRY_ASSIGN(OffsetLog* const log, core_->log_of(group));
  std::vector<GroupOffset> out;
  ONCELOG_TRY(log->with_table([&](const OffsetTable& table) {
    const OffsetTable::Entries* const stored = table.find(group);
    OffsetTable::Entries entries = stored == nullptr ? OffsetTable::Entries() : *stored;
    for (const TopicPartition& partition : log->unread_partitions(group))
      ++entries[partition].pending;
    for (const auto& [partition, entry] : entries)
      out.push_back(to_group_offset(partition, entry));
  }));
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
  std::vector<std::string> out;
  for (const std::unique_ptr<OffsetLog>& log : core_->logs()) {
    ONCELOG_TRY(log->with_table([&](const OffsetTable& table) {
      for (const auto& [group, entries] : table.groups())
        out.push_back(group);
    }));
  }
  std::sort(out.begin(), out.end());
  return out;
}

Status OffsetStore::remove(const std::string& group,
                           const std::vector<TopicPartition>& partitions) {
  ONCELOG_TRY_ASSIGN(OffsetLog* const log, core_->log_of(group));
  const auto choose = [&](const OffsetTable& table, const OffsetLog::IsCommitting&) {
    OffsetLog::Keys keys;
    const OffsetTable::Entries* const entries = table.find(group);
    if (entries == nullptr) return keys;
    const std::set<TopicPartition> named(partitions.begin(), partitions.end());
    for (const auto& [partition, entry] : *entries) {
      if (named.empty() || named.contains(partition)) keys.emplace_back(group, partition);
    }
    return keys;
  };
  ONCELOG_TRY_ASSIGN(const std::size_t removed, log->remove(choose, core_->now_ms()));
  if (removed > 0) return {};
  return make_error(ErrorCode::kNotFound, "group \"" + group + "\" has no such offset");
}

Result<std::size_t> OffsetStore::remove_topic(const std::string& topic) {
  const auto choose = [&](const OffsetTable& table, const OffsetLog::IsCommitting&) {
    OffsetLog::Keys keys;
    for (const std::string& group : table.groups_of(topic)) {
      const OffsetTable::Entries& entries = table.groups().at(group);
      for (auto it = entries.lower_bound({topic, 0});
           it != entries.end() && it->first.topic == topic; ++it)
        keys.emplace_back(group, it->first);
    }
    return keys;
  };
  return core_->remove_from_all_logs(choose);
}

Result<std::size_t> OffsetStore::expire(
    const std::function<bool(const std::string& group)>& in_use) {
  std::optional<std::string> last_group;  // `in_use` is called at most once per group
  bool is_used = false;
  return expire_by_topic([&](const std::string& group, const std::string&) {
    if (in_use && std::exchange(last_group, group) != group) is_used = in_use(group);
    return is_used;
  });
}

Result<std::size_t> OffsetStore::expire_by_topic(
    const std::function<bool(const std::string& group, const std::string& topic)>& in_use) {
  const TimestampMs now_ms = core_->now_ms();
  const auto choose = [&](const OffsetTable& table, const OffsetLog::IsCommitting& is_committing) {
    OffsetLog::Keys keys;
    for (const auto& [group, entries] : table.groups()) {
      if (is_committing(group)) continue;
      for (const auto& [partition, entry] : entries) {
        if (in_use && in_use(group, partition.topic)) continue;
        if (core_->is_expired(entry, now_ms)) keys.emplace_back(group, partition);
      }
    }
    return keys;
  };
  return core_->remove_from_all_logs(choose);
}

void OffsetStore::store_group(const GroupMetadata& group, std::function<void(Status)> done) {
  send_group(*core_, core_->prepare_group(group.group, &group), std::move(done));
}

Status OffsetStore::store_group(const GroupMetadata& group) {
  return send_group_and_wait(core_->prepare_group(group.group, &group));
}

void OffsetStore::forget_group(const std::string& group, std::function<void(Status)> done) {
  send_group(*core_, core_->prepare_group(group, nullptr), std::move(done));
}

Status OffsetStore::forget_group(const std::string& group) {
  return send_group_and_wait(core_->prepare_group(group, nullptr));
}

Result<std::vector<GroupMetadata>> OffsetStore::stored_groups() {
  std::vector<GroupMetadata> out;
  for (const std::unique_ptr<OffsetLog>& log : core_->logs()) {
    Status decoded;
    ONCELOG_TRY(log->with_table([&](const OffsetTable& table) {
      for (const auto& [name, record] : table.group_records()) {
        Result<GroupMetadata> group =
            decode_group_value(name, std::as_bytes(std::span(record.data(), record.size())));
        if (group.ok()) {
          out.push_back(*std::move(group));
        } else {
          decoded =
              make_error(ErrorCode::kDamaged, "the record of group \"" + name +
                                                  "\" cannot be decoded: " + group.error().message)
                  .at(log->log().directory());
        }
      }
    }));
    ONCELOG_TRY(decoded);
  }
  std::sort(out.begin(), out.end(), [](const auto& a, const auto& b) { return a.group < b.group; });
  return out;
}

Result<TopicPartition> OffsetStore::log_of(const std::string& group) const {
  ONCELOG_TRY_ASSIGN(const std::int32_t partition, core_->partition_of(group));
  return TopicPartition{std::string(kOffsetsLogTopic), partition};
}

}  // namespace oncelog
