// Compares batches by their headers, and decides transactions by their markers.
#include "tools/torture/cluster/ledger.h"

#include <algorithm>
#include <charconv>

#include "oncelog/control_record.h"

namespace oncelog::tools::broker::simulation {
namespace {

std::string batch_text(const BatchHeader& header) {
  return text("{}..{} (leader epoch {}, producer {}, CRC {:08x})", header.base_offset,
              header.last_offset(), header.leader_epoch, header.producer_id, header.crc);
}

std::optional<std::string> text_of(const OptionalBytes& bytes) {
  if (!bytes) return std::nullopt;
  return std::string(reinterpret_cast<const char*>(bytes->data()), bytes->size());
}

/// Compaction rewrites a batch, but keeps these fields.
bool has_same_origin(const BatchHeader& a, const BatchHeader& b) {
  return a.base_offset == b.base_offset && a.last_offset() == b.last_offset() &&
         a.leader_epoch == b.leader_epoch && a.producer_id == b.producer_id;
}

}  // namespace

BatchId batch_id_of(const RecordBatchView& batch) {
  const Result<Records> read = read_records(batch);
  if (batch.header().is_control() || !read.ok() || read->records.empty()) return kNoBatchId;
  const std::string value = text_of(read->records.front().value).value_or("");
  BatchId id = kNoBatchId;
  std::from_chars(value.data(), value.data() + value.size(), id);
  return id;
}

std::optional<BatchVerdict> marker_outcome(const RecordBatchView& batch) {
  if (!batch.header().is_control()) return std::nullopt;
  const Result<Records> read = read_records(batch);
  if (!read.ok() || read->records.empty()) return std::nullopt;
  const Result<ControlType> type = decode_control_type(read->records.front().key);
  if (!type.ok()) return std::nullopt;
  return *type == ControlType::kCommit ? BatchVerdict::kCommitted : BatchVerdict::kAborted;
}

std::pair<BatchId, std::vector<std::byte>> Ledger::new_batch(const std::string& topic,
                                                             const RecordBatchOptions& options) {
  constexpr std::int64_t kEventAgeMs = std::int64_t{12} * 3'600'000;
  const BatchId id = next_id_++;
  const std::string value =
      std::to_string(id) + std::string(static_cast<std::size_t>(run_.between(0, 120)), 'v');
  TimestampMs timestamp = run_.cluster().loop().now_ms();
  if (topic == kEventsTopic)
    timestamp -= std::max<std::int64_t>(kEventAgeMs - 1000 * run_.cluster().elapsed_ms(), 0);
  RecordBatchBuilder builder(options);
  for (std::int64_t left = run_.between(1, 3); left > 0; --left) {
    const std::string key =
        run_.random().percent(35) ? text("{}.{}", id, left) : text("k{}", run_.between(0, 3));
    builder.add({.timestamp_ms = timestamp, .key = key, .value = value});
  }
  const Buffer batch = std::move(builder).finish();
  return {id, {batch.bytes().begin(), batch.bytes().end()}};
}

void Ledger::observe(const TopicPartition& name, const RecordBatchView& batch, NodeId replica,
                     Invariant guarantee) {
  const BatchHeader& header = batch.header();
  const std::map<Offset, Entry>& entries = partitions_[name].entries;
  auto known = entries.upper_bound(header.last_offset());
  if (known == entries.begin() || (--known)->second.header.last_offset() < header.base_offset) {
    add(name, batch);
    if (is_compacted(name)) observe_records(name, batch, replica);
    return;
  }
  const BatchHeader& before = known->second.header;
  const bool is_rewritten =
      before != header && is_compacted(name) && has_same_origin(before, header);
  run_.check(guarantee, before == header || is_rewritten, [&] {
    return text("broker {} exposes batch {} of {}, where {} was exposed before", replica,
                batch_text(header), to_string(name), batch_text(before));
  });
  if (is_rewritten) observe_records(name, batch, replica);
}

void Ledger::observe_records(const TopicPartition& name, const RecordBatchView& batch,
                             NodeId replica) {
  const Result<Records> read = read_records(batch);
  if (batch.header().is_control() || !read.ok()) return;
  for (const RecordView& view : read->records) {
    const Record record{batch.header().base_offset, text_of(view.key).value_or(""),
                        text_of(view.value)};
    const Record& known = partitions_[name].records.emplace(view.offset, record).first->second;
    run_.check(Invariant::kValueChanged, known == record, [&] {
      return text("broker {} exposes another record at {} of {} than was exposed before", replica,
                  view.offset, to_string(name));
    });
  }
}

bool Ledger::is_compacted(const TopicPartition& name) const {
  const std::map<std::string, ModelTopic>& topics = run_.controller().state().topics;
  const auto topic = topics.find(name.topic);
  if (topic == topics.end()) return false;
  const auto policy = topic->second.config.find("cleanup.policy");
  return policy != topic->second.config.end() && policy->second == "compact";
}

std::set<Offset> Ledger::live_offsets(const TopicPartition& name) {
  const PartitionLedger& partition = partitions_[name];
  std::set<Offset> live;
  std::map<std::string_view, Offset> latest;
  for (const auto& [offset, record] : partition.records) {
    const BatchVerdict verdict = partition.entries.at(record.batch).verdict;
    if (verdict == BatchVerdict::kOpen) {
      live.insert(offset);
    } else if (verdict != BatchVerdict::kAborted) {
      latest[record.key] = offset;
    }
  }
  for (const auto& [key, offset] : latest)
    live.insert(offset);
  for (const auto& [offset, entry] : partition.entries) {
    if (entry.verdict == BatchVerdict::kControl) live.insert(offset);
  }
  return live;
}

void Ledger::add(const TopicPartition& name, const RecordBatchView& batch) {
  PartitionLedger& partition = partitions_[name];
  const BatchHeader& header = batch.header();
  Entry entry{header, is_internal(name.topic) ? kNoBatchId : batch_id_of(batch)};
  if (const std::optional<BatchVerdict> outcome = marker_outcome(batch)) {
    entry.verdict = BatchVerdict::kControl;
    for (const Offset offset : std::exchange(partition.open_batches[header.producer_id], {}))
      partition.entries.at(offset).verdict = *outcome;
    run_.trace().line("{}: {} marker of producer {} epoch {} committed at {}", to_string(name),
                      outcome == BatchVerdict::kCommitted ? "COMMIT" : "ABORT", header.producer_id,
                      header.producer_epoch, header.base_offset);
  } else if (header.is_transactional()) {
    entry.verdict = BatchVerdict::kOpen;
    partition.open_batches[header.producer_id].push_back(header.base_offset);
  }
  if (entry.id != kNoBatchId) {
    const Offset first = partition.offsets.emplace(entry.id, header.base_offset).first->second;
    run_.check(Invariant::kSequenceTwice, first == header.base_offset, [&] {
      return text("{} has batch {} at offsets {} and {}", to_string(name), entry.id, first,
                  header.base_offset);
    });
  }
  partition.entries.emplace(header.base_offset, entry);
  partition.end = std::max(partition.end, header.next_offset());
  if (on_new_batch_) on_new_batch_(name, batch);
}

void Ledger::acknowledge(const TopicPartition& name, BatchId id, Offset offset) {
  run_.trace().line("client: batch {} acknowledged at {} of {}", id, offset, to_string(name));
  run_.note("batches_acknowledged");
  partitions_[name].acknowledged.push_back({id, offset});
}

void Ledger::allow_deletion(const TopicPartition& name, Offset offset) {
  Offset& bound = partitions_[name].deletion_bound;
  bound = std::max(bound, offset);
}

void Ledger::forget_from(const TopicPartition& name, Offset end) {
  PartitionLedger& partition = partitions_[name];
  partition.entries.erase(partition.entries.lower_bound(end), partition.entries.end());
  partition.records.erase(partition.records.lower_bound(end), partition.records.end());
  partition.end = std::min(partition.end, end);
  partition.open_batches.clear();
  std::erase_if(partition.offsets, [end](const auto& batch) { return batch.second >= end; });
  std::erase_if(partition.acknowledged,
                [end](const Acknowledgement& sent) { return sent.offset >= end; });
}

std::optional<BatchVerdict> Ledger::verdict_of(const TopicPartition& name, BatchId id) {
  const PartitionLedger& partition = partitions_[name];
  const auto found = partition.offsets.find(id);
  if (found == partition.offsets.end()) return std::nullopt;
  return partition.entries.at(found->second).verdict;
}

}  // namespace oncelog::tools::broker::simulation
