// Builds the batches of group records, and keeps track of their keys.
#include "txn/offsets/group_appender.h"

#include <algorithm>
#include <set>
#include <utility>

#include "oncelog/record_batch.h"

#include "txn/records/consumer_group_records.h"
#include "txn/records/group_records.h"

namespace oncelog {

namespace {

bool strings_fit(const GroupMetadata& group) {
  const auto fits = [](const std::string& text) { return text.size() <= INT16_MAX; };
  return fits(group.protocol_type) && fits(group.protocol.value_or("")) &&
         fits(group.leader.value_or("")) &&
         std::all_of(group.members.begin(), group.members.end(), [&](const GroupMember& member) {
           return fits(member.id) && fits(member.instance_id.value_or("")) &&
                  fits(member.client_id) && fits(member.client_host);
         });
}

}  // namespace

Result<GroupBatch> make_group_batch(const GroupMetadata& group) {
  if (!strings_fit(group)) {
    return make_error(ErrorCode::kInvalidArgument,
                      "a string of group \"" + group.group + "\" is longer than 32767 bytes");
  }
  return GroupBatch{group.group, {{classic_group_key(group.group), encode_group_value(group)}}};
}

Result<GroupBatch> make_group_batch(const ConsumerGroupRecords& change) {
  ONCELOG_TRY(check_group_records(change));
  GroupBatch batch{change.group, {}, change.is_complete};
  if (change.is_complete) batch.records.push_back({classic_group_key(change.group)});
  for (const GroupRecord& record : change.records)
    batch.records.push_back(
        {encode_group_record_key({record.type, change.group, record.name}), record.value});
  return batch;
}

Result<GroupBatch> make_group_batch(const std::string& deleted) {
  return GroupBatch{deleted, {{classic_group_key(deleted)}}};
}

void GroupAppender::reset(GroupKeys loaded) {
  const std::lock_guard lock(mutex_);
  keys_ = std::move(loaded);
}

std::vector<GroupBatch::Record> GroupAppender::with_tombstones(const GroupBatch& batch) {
  std::vector<GroupBatch::Record> records;
  if (batch.replaces) {
    const std::lock_guard lock(mutex_);
    for (std::string& key : keys_.tombstones_of(batch.group))
      records.push_back({std::move(key)});
  }
  records.insert(records.end(), batch.records.begin(), batch.records.end());
  return records;
}

std::uint64_t GroupAppender::begin_write(const GroupBatch& batch) {
  const std::lock_guard lock(mutex_);
  ++writes_;
  for (const GroupBatch::Record& record : batch.records) {
    if (record.value) keys_.add(record.key, writes_);
  }
  // Until the batch is stored, the log may still have a classic group.
  if (batch.replaces) keys_.add(classic_group_key(batch.group), writes_);
  return writes_;
}

void GroupAppender::append(LeaderLog& log, const GroupBatch& batch, TimestampMs now_ms, Done done) {
  RecordBatchBuilder builder;
  std::set<std::string> deleted;
  for (const GroupBatch::Record& record : with_tombstones(batch)) {
    builder.add({.timestamp_ms = now_ms, .key = record.key, .value = record.value});
    if (record.value) {
      deleted.erase(record.key);
    } else {
      deleted.insert(record.key);
    }
  }
  // Checked first, so that no transient error hides it and its keys do not enlarge the group's
  // deletion.
  if (const std::int64_t limit = log.core()->options().message_bytes_max;
      std::cmp_greater(builder.size_bytes(), limit)) {
    return done(make_error(ErrorCode::kMessageTooLarge,
                           "the records of the group take " + std::to_string(builder.size_bytes()) +
                               " bytes, but max.message.bytes is " + std::to_string(limit))
                    .at(to_string(log.core()->name())));
  }
  log.append(std::move(builder).finish(), 0, AppendSync::kNow,
             [self = shared_from_this(), write = begin_write(batch), deleted = std::move(deleted),
              done = std::move(done)](const Status& stored) {
               if (stored.ok()) {
                 const std::lock_guard lock(self->mutex_);
                 for (const std::string& key : deleted)
                   self->keys_.remove(key, write);
               }
               done(stored);
             });
}

}  // namespace oncelog
