// Formats the library's results.
#include "tests/previous/driver/observations.h"

#include <functional>
#include <initializer_list>
#include <string_view>
#include <utility>

#include "tests/previous/driver/upgrade.h"

namespace oncelog::driver {
namespace {

std::string abbreviated(std::string_view text) {
  constexpr std::size_t kBytesMax = 24;
  if (text.size() <= kBytesMax) return std::string(text);
  return std::to_string(text.size()) + '#' + std::to_string(std::hash<std::string_view>()(text));
}

std::string nullable(const OptionalBytes& bytes) {
  if (!bytes) return "null";
  return abbreviated({reinterpret_cast<const char*>(bytes->data()), bytes->size()});
}

std::string joined(std::initializer_list<std::int64_t> numbers) {
  std::string text;
  for (const std::int64_t number : numbers)
    text.append(text.empty() ? "" : "/").append(std::to_string(number));
  return text;
}

/// Marks a random id of the coordinator, which the runner replaces with an ordinal.
std::string id_text(ProducerId id) {
  constexpr ProducerId kFixedIdMax = 9999;
  return (id > kFixedIdMax ? "@" : "") + std::to_string(id);
}

std::string with_id(ProducerId id, std::initializer_list<std::int64_t> numbers) {
  return id_text(id) + '/' + joined(numbers);
}

}  // namespace

std::string instance(const std::string& name, const TopicPartition& partition) {
  return name + '[' + to_string(partition) + ']';
}

std::string describe(const RecordView& record) {
  std::string text = joined({record.offset, record.timestamp, record.sequence}) + '/' +
                     nullable(record.key) + '/' + nullable(record.value);
  for (const RecordHeaderView& header : record.headers)
    text += '/' + abbreviated(header.key) + ':' + nullable(header.value);
  return text;
}

std::string describe_records(const FetchPage& page, Offset from) {
  std::vector<Records> storage;
  const auto records = visible_records(page, from, page.isolation(), storage);
  if (!records.ok()) return std::string(to_string(records.error().code));
  std::string text;
  for (const VisibleRecord& visible : *records)
    text += describe(visible.record) + ' ';
  return text;
}

std::string Observations::take() {
  return std::exchange(pairs_, {});
}

void Observations::add(const std::string& name, const std::string& text) {
  pairs_.append(name).push_back('=');
  for (const char byte : text) {
    if (byte >= ' ' && byte <= '~') {
      pairs_ += byte;
    } else {
      pairs_ += '\\' + std::to_string(static_cast<unsigned char>(byte));
    }
  }
  pairs_ += '\t';
}

void Observations::add_number(const std::string& name, std::int64_t number) {
  add(name, std::to_string(number));
}

void Observations::add(const std::string& name, const Status& status) {
  add(name + ".status", std::string(status.ok() ? "ok" : to_string(status.error().code)));
  if (status.ok()) return;
  const ErrorCode code = status.error().code;
  if (code == ErrorCode::kOffsetOutOfRange || code == ErrorCode::kOffsetGap)
    add(name + ".error_offset", status.error().offset);
}

void Observations::add(const std::string& name, const AppendResult& result) {
  add(name + ".duplicate", result.duplicate);
  add(name + ".appended",
      joined({result.first_offset, result.last_offset, result.log_append_time, result.log_start}));
}

void Observations::add(const std::string& name, const CompactionResult& result) {
  add(name + ".cleanable_to", result.cleanable_to);
  add(name + ".removed", result.records_read - result.records_written);
  add(name + ".records_without_key", result.records_without_key);
  add(name + ".skipped", result.skipped.size());
}

void Observations::add(const std::string& name, const ConsumerGroupRecords& group) {
  const std::string records = name + '[' + group.group + "].records";
  for (const GroupRecord& record : group.records) {
    add(records, record.type);
    add(records, record.name + ':' + record.value.value_or("null"));
  }
}

void Observations::add(const std::string& name, const FetchPage& page) {
  add(name + ".next_offset", page.next_offset);
  add(name + ".bounds",
      joined({page.log_start, page.last_stable_offset, page.high_watermark, page.log_end}));
  add(name + ".bytes", joined({page.bytes, page.bytes_needed}));
  add(name + ".records", describe_records(page, 0));
  for (const RecordBatchView& batch : page.batches()) {
    const BatchHeader& header = batch.header();
    add(name + ".batches", with_id(header.producer_id, {header.producer_epoch, header.base_offset,
                                                        header.leader_epoch, header.attributes}));
  }
  for (const BatchVerdict verdict : page.verdicts())
    add(name + ".verdicts", verdict);
  for (const AbortedRange& range : page.aborted())
    add(name + ".aborted", with_id(range.producer_id, {range.first_offset, range.last_offset}));
}

void Observations::add(const std::string& name, const GroupMetadata& group) {
  const std::string prefix = name + '[' + group.group + ']';
  add(prefix + ".protocol", group.protocol_type + '/' + group.protocol.value_or("null"));
  add(prefix + ".generation", joined({group.generation, group.state_ms}));
  add(prefix + ".leader", group.leader.value_or("null"));
  for (const GroupMember& member : group.members) {
    add(prefix + ".members",
        std::vector{member.id, member.instance_id.value_or("null"), member.client_id,
                    member.client_host, member.subscription, member.assignment,
                    joined({member.rebalance_timeout_ms, member.session_timeout_ms})});
  }
}

void Observations::add(const std::string& name, const GroupOffset& offset) {
  const std::string prefix = instance(name, offset.partition);
  add(prefix + ".offset", offset.offset);
  add(prefix + ".leader_epoch", offset.leader_epoch);
  add(prefix + ".metadata", abbreviated(offset.metadata));
  add(prefix + ".commit_ms", offset.commit_ms);
  add(prefix + ".expire_ms", offset.expire_ms);
  add(prefix + ".pending", offset.pending);
  add(prefix + ".has_topic_id", !offset.topic_id.empty());
  add(prefix + ".has_fingerprint", !offset.fingerprint.empty());
}

void Observations::add(const std::string& name, const LeaderEpochEnd& end) {
  add(name, joined({end.epoch, end.end_offset}));
}

void Observations::add(const std::string& name, const LogOffsets& offsets) {
  add(name + ".log_start", offsets.log_start);
  add(name + ".last_stable", offsets.last_stable);
  add(name + ".high_watermark", offsets.high_watermark);
  add(name + ".acknowledged_end", offsets.acknowledged_end);
  add(name + ".log_end", offsets.log_end);
  add(name + ".tiers", joined({offsets.local_start, offsets.remote_end}));
}

void Observations::add(const std::string& name, const LogOptions& options) {
  for (const auto& [setting, value] : stored_config(as_observed(options)))
    add(name + '.' + setting, value);
  add(name + ".durability", options.durability);
  add(name + ".visibility", options.effective_visibility());
  add(name + ".on_damage", options.on_damage);
  add(name + ".on_holed_tail", options.on_holed_tail);
  add(name + ".txn_verification", options.txn_verification);
  add(name + ".sole_writer", options.sole_writer);
  add(name + ".duplicate_search", options.duplicate_search);
}

void Observations::add(const std::string& name, const LogState& state) {
  for (const ProducerInfo& producer : state.producers) {
    const std::string prefix = name + ".producer[" + id_text(producer.producer_id) + ']';
    add(prefix + ".state", joined({producer.epoch, producer.coordinator_epoch,
                                   producer.last_timestamp, producer.txn_first_offset}));
    std::string batches;
    for (const ProducerInfo::Batch& batch : producer.batches)
      batches += joined({batch.first_sequence, batch.last_sequence, batch.first_offset}) + ' ';
    add(prefix + ".batches", batches);
  }
  for (const OpenTxnInfo& open : state.open_txns)
    add(name + ".open_txns", with_id(open.producer_id, {open.first_offset}));
  for (const AbortedTxnInfo& txn : state.aborted_txns)
    add(name + ".aborted_txns", with_id(txn.producer_id, {txn.first_offset, txn.last_offset}));
  for (const LeaderEpochInfo& epoch : state.leader_epochs)
    add(name + ".leader_epochs", joined({epoch.epoch, epoch.start_offset}));
}

void Observations::add(const std::string& name, const ProducerIdentity& producer) {
  add(name + ".identity", with_id(producer.id, {producer.epoch}));
}

void Observations::add(const std::string& name, const ScrubReport& report) {
  add(name + ".finished", report.finished);
  for (const ScrubFinding& finding : report.findings)
    add(name + ".findings", finding.file);
}

void Observations::add(const std::string& name, const TimestampOffset& found) {
  add(name, joined({found.offset, found.timestamp, found.leader_epoch}));
}

void Observations::add(const std::string& name, const TopicPartition& partition) {
  add(name, to_string(partition));
}

}  // namespace oncelog::driver
