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

/// Compaction rewrites the batches of internal topics, but keeps these fields.
bool is_same_batch(const TopicPartition& name, const BatchHeader& a, const BatchHeader& b) {
  if (!is_internal(name.topic)) return a == b;
  return a.base_offset == b.base_offset && a.last_offset() == b.last_offset() &&
         a.leader_epoch == b.leader_epoch && a.producer_id == b.producer_id;
}

}  // namespace

BatchId batch_id_of(const RecordBatchView& batch) {
  const Result<Records> read = read_records(batch);
  if (batch.header().is_control() || !read.ok() || read->records.empty()) return kNoBatchId;
  const auto key = read->records.front().key.value_or(std::span<const std::byte>());
  const auto* const digits = reinterpret_cast<const char*>(key.data());
  BatchId id = kNoBatchId;
  std::from_chars(digits, digits + key.size(), id);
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

std::pair<BatchId, std::vector<std::byte>> Ledger::new_batch(const RecordBatchOptions& options) {
  const BatchId id = next_id_++;
  const std::string key = std::to_string(id);
  const std::string value(static_cast<std::size_t>(run_.between(0, 120)), 'v');
  RecordBatchBuilder builder(options);
  for (std::int64_t left = run_.between(1, 3); left > 0; --left)
    builder.add({.timestamp_ms = run_.cluster().loop().now_ms(), .key = key, .value = value});
  const Buffer batch = std::move(builder).finish();
  return {id, {batch.bytes().begin(), batch.bytes().end()}};
}

void Ledger::observe(const TopicPartition& name, const RecordBatchView& batch, NodeId witness,
                     Invariant guarantee) {
  const BatchHeader& header = batch.header();
  const std::map<Offset, Entry>& entries = partitions_[name].entries;
  auto known = entries.upper_bound(header.last_offset());
  if (known == entries.begin() || (--known)->second.header.last_offset() < header.base_offset)
    return add(name, batch);
  run_.check(guarantee, is_same_batch(name, known->second.header, header), [&] {
    return text("broker {} exposes batch {} of {}, where {} was exposed before", witness,
                batch_text(header), to_string(name), batch_text(known->second.header));
  });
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

std::optional<BatchVerdict> Ledger::verdict_of(const TopicPartition& name, BatchId id) {
  const PartitionLedger& partition = partitions_[name];
  const auto found = partition.offsets.find(id);
  if (found == partition.offsets.end()) return std::nullopt;
  return partition.entries.at(found->second).verdict;
}

}  // namespace oncelog::tools::broker::simulation
