// A probe is sent once, on a connection of its own.
#include "tools/torture/cluster/sequence_probes.h"

#include <optional>
#include <span>
#include <utility>

#include "tools/broker/cluster/member.h"
#include "tools/broker/replication/replica_manager.h"

namespace oncelog::tools::broker::simulation {
namespace {

/// REQUIRES: `bytes` are a producer's valid batch, without a transaction.
std::vector<std::byte> with_zstd(std::span<const std::byte> bytes) {
  const RecordBatchView batch = RecordBatchView::parse(bytes).value();
  const BatchHeader& header = batch.header();
  RecordBatchBuilder builder({.producer = {header.producer_id, header.producer_epoch},
                              .base_sequence = header.base_sequence,
                              .codec = Codec::kZstd});
  const Records read = read_records(batch).value();
  for (const RecordView& record : read.records)
    builder.add({.timestamp_ms = record.timestamp,
                 .key = record.key_string(),
                 .value = record.value_string()});
  const Buffer built = std::move(builder).finish();
  return {built.bytes().begin(), built.bytes().end()};
}

}  // namespace

SequenceProbes::SequenceProbes(RunContext& run, TopicPartition partition)
    : run_(run),
      partition_(std::move(partition)),
      client_(run, "prober of " + to_string(partition_)) {}

void SequenceProbes::on_acknowledged(std::vector<std::byte> batch, Offset offset) {
  constexpr std::size_t kOriginalsMax = 30;
  constexpr std::size_t kKafkaWindow = 5;
  if (originals_.size() == kOriginalsMax) originals_.pop_front();
  originals_.push_back({std::move(batch), offset});
  std::map<NodeId, Holder>& holders = originals_.back().holders;
  for (const NodeId node : run_.controller().at(partition_).isr) {
    const std::shared_ptr<Log> log = run_.cluster().log(node, partition_);
    if (log && log->offsets().local_start <= offset && offset < log->offsets().log_end)
      holders[node] = {log, truncations_of(node)};
  }
  const NodeId leader = run_.controller().leader_of(partition_);
  if (originals_.size() <= kKafkaWindow || !holders.contains(leader) || run_.is_calm() ||
      !run_.random().percent(15))
    return;
  const Original& original = originals_[run_.random().below(originals_.size() - kKafkaWindow)];
  run_.random().percent(50) ? retry(leader, original) : reuse_sequence(leader, original);
}

void SequenceProbes::retry(NodeId node, const Original& original) {
  const auto received = [this, node, original](const std::optional<ProduceResponse>& response) {
    if (!response || is_retriable_error(sole_error(*response))) return;
    if (const KafkaError error = sole_error(*response); error != KafkaError::kNone) {
      return client_.check_error(
          api::kProduce, error,
          error == KafkaError::kOutOfOrderSequenceNumber && !must_remember(node, original));
    }
    const ProduceResponse::Partition& result = response->topics.front().partitions.front();
    if (result.log_start > original.offset) run_.note("deleted_batches_retried");
    run_.check(Invariant::kRetryMoved, result.base_offset == original.offset, [&] {
      return text("broker {} returns offset {} for a retry of the batch at {} of {}", node,
                  result.base_offset, original.offset, to_string(partition_));
    });
  };
  const bool changes_codec = original.offset % 2 == 0;
  client_.wire().send<ProduceResponse>(
      {node, api::kProduce, 12},
      produce_request(partition_, changes_codec ? with_zstd(original.bytes) : original.bytes),
      received);
}

void SequenceProbes::reuse_sequence(NodeId node, const Original& original) {
  const BatchHeader header = RecordBatchView::parse(original.bytes)->header();
  RecordBatchBuilder builder({.producer = {header.producer_id, header.producer_epoch},
                              .base_sequence = header.base_sequence});
  while (builder.record_count() < header.record_count)
    builder.add({.timestamp_ms = header.max_timestamp, .key = "new", .value = "new"});
  const Buffer batch = std::move(builder).finish();
  const auto received = [this, node, header](const std::optional<ProduceResponse>& response) {
    if (!response || is_retriable_error(sole_error(*response))) return;
    const KafkaError error = sole_error(*response);
    run_.note("sequences_reused");
    const bool is_refused =
        run_.check(Invariant::kAcknowledgedLost, error != KafkaError::kNone, [&] {
          return text("broker {} acknowledges new records with the old sequence {} in {}", node,
                      header.base_sequence, to_string(partition_));
        });
    if (is_refused)
      client_.check_error(api::kProduce, error, error == KafkaError::kOutOfOrderSequenceNumber);
  };
  client_.wire().send<ProduceResponse>(
      {node, api::kProduce, 12},
      produce_request(partition_, {batch.bytes().begin(), batch.bytes().end()}), received);
}

/// A replica that has been copied again, or has restarted at the leader's log start offset, may
/// never have seen the batch.
bool SequenceProbes::must_remember(NodeId node, const Original& original) {
  const auto holder = original.holders.find(node);
  const std::shared_ptr<Log> log = run_.cluster().log(node, partition_);
  return holder != original.holders.end() && log && log == holder->second.log.lock() &&
         truncations_of(node) == holder->second.truncations && !run_.may_forget_batches() &&
         !run_.may_have_lost_records(node);
}

/// REQUIRES: the broker serves the partition.
std::int64_t SequenceProbes::truncations_of(NodeId node) {
  return run_.cluster().machine(node).broker()->cluster()->replicas().counters().truncations;
}

}  // namespace oncelog::tools::broker::simulation
