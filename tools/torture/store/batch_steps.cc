// Appends the batches of idempotent and transactional producers without a coordinator, with
// tombstones, markers and retries.
#include <algorithm>
#include <cerrno>
#include <utility>
#include <vector>

#include "oncelog/control_record.h"

#include "tools/torture/store/records.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

/// Most are recent. Some are out of order, and some in the future.
TimestampMs draw_timestamp(const World& world, sim::Random& random) {
  const TimestampMs now_ms = world.now_ms();
  if (random.percent(world.swarm.has_future_timestamps ? 40 : 4))
    return now_ms + draw_offset(0, 100'000, random);
  return now_ms - draw_offset(0, random.percent(10) ? 30'000 : 20, random);
}

/// Whether the log must still know the producer of this batch.
bool is_remembered(const Node& node, std::size_t log, const Batch& batch) {
  return log == node.swarm.replicated_log() ||
         batch.header.base_offset >= node.session.notes[log].producers_from;
}

/// Many keys are unique, so that every segment has records that compaction must keep.
BatchPtr submit_records(Node& node, std::size_t log, const RecordBatchOptions& options,
                        bool commits, sim::Random& random) {
  RecordBatchBuilder builder(options);
  std::vector<ModelRecord> records(1 + random.below(3));
  for (ModelRecord& record : records) {
    record.id = next_record_id(node);
    const bool is_unique = random.percent(40);
    record.key = is_unique ? record.id + kSharedKeys
                           : 2 + static_cast<std::uint32_t>(random.below(kSharedKeys - 2));
    if (is_unique || random.percent(75)) record.value_bytes = 5 + random.below(35);
    const std::optional<std::string> value =
        record.value_bytes > 0 ? std::optional(value_of(record)) : std::nullopt;
    builder.add({draw_timestamp(node.world, random), key_of(record), value});
  }
  const Log& handle = node.handle(log);
  BatchPtr batch = make_batch(std::move(builder).finish().bytes(), handle.offsets().log_end,
                              handle.leader_epoch(), commits);
  submit_batch(node, log, batch, std::move(records));
  return batch;
}

/// With a new epoch, a marker ends the transaction whatever the log remembers of it.
BatchPtr submit_marker(Node& node, std::size_t log, ProducerId producer) {
  const RecordId id = next_record_id(node);
  const Batch* const last = History(node.incarnation(log)).last_of(producer);
  const bool commits = last != nullptr && last->commits;
  const bool keeps_epoch = last != nullptr && log == node.swarm.replicated_log();
  const Buffer marker = make_end_txn_marker(
      {producer, keeps_epoch ? last->header.producer_epoch : static_cast<ProducerEpoch>(id)},
      {commits ? ControlType::kCommit : ControlType::kAbort, 0}, node.world.now_ms());
  BatchPtr batch = make_batch(marker.bytes(), node.handle(log).offsets().log_end,
                              node.handle(log).leader_epoch(), commits);
  submit_batch(node, log, batch, {{.id = id}});
  return batch;
}

void store_batch(Node& node, std::size_t log, const BatchPtr& batch, const AppendOptions& options) {
  on_batch_stored(node, log, *batch,
                  node.handle(log).append(Buffer::copy_of(batch->bytes), options));
}

/// Continues a producer's sequence or transaction. Each transaction has a new epoch.
void append_batch(Node& node, std::size_t log, sim::Random& random) {
  const ProducerId producer = draw_offset(kNoProducerId, kProducers - 1, random);
  const Batch* const last =
      producer < 0 ? nullptr : History(node.incarnation(log)).last_of(producer);
  const bool has_records = last != nullptr && !last->header.is_control();
  const bool continues = has_records && is_remembered(node, log, *last);
  if (has_records && producer > 0 && (!continues || random.percent(65)))
    return store_batch(node, log, submit_marker(node, log, producer),
                       {.origin = AppendOrigin::kCoordinator});
  RecordBatchOptions options;
  if (continues) {
    options = {
        {producer, last->header.producer_epoch}, last->header.last_sequence() + 1, producer > 0};
  } else if (producer != kNoProducerId) {
    options = {{producer, static_cast<ProducerEpoch>(next_record_id(node))}, 0, producer > 0};
  }
  const bool commits = continues ? last->commits : random.percent(50);
  Result<VerificationToken> guard = VerificationToken{0};
  if (producer > 0)
    guard = node.handle(log).start_verification(producer, options.producer.epoch,
                                                options.base_sequence);
  if (guard.ok() || node.changed("start_verification", guard.status()))
    store_batch(node, log, submit_records(node, log, options, commits, random), {.guard = *guard});
}

void retry_batch(Node& node, std::size_t log, sim::Random& random) {
  const Batch* const last = node.history().last_of(draw_offset(0, kProducers - 1, random));
  if (last == nullptr || last->header.is_control() ||
      last->header.base_offset <
          std::max(node.handle(log).offsets().log_start, node.world.producers_from))
    return;
  const Result<AppendResult> retried = node.handle(log).append(Buffer::copy_of(last->bytes));
  const std::string call = "retry of offset " + std::to_string(last->header.base_offset);
  if (!node.changed(call, retried.status())) return;
  node.expect(retried->duplicate && retried->first_offset == last->header.base_offset,
              Invariant::kRetryMoved, log,
              call + " got offset " + std::to_string(retried->first_offset));
}

}  // namespace

RecordId next_record_id(Node& node) {
  for (const Node& other : node.world.nodes)
    node.known.last_id = std::max(node.known.last_id, other.known.last_id);
  return ++node.known.last_id;
}

void submit_batch(Node& node, std::size_t log, const BatchPtr& batch,
                  std::vector<ModelRecord> records) {
  Offset offset = batch->header.base_offset;
  for (ModelRecord& record : records) {
    record.offset = offset++;
    record.batch = batch;
    // A timestamp in the future does not delay expiry.
    record.time_ms = std::min(batch->header.max_timestamp, node.machine.clock().wall_ms());
    node.incarnation(log).records.push_back(record);
    if (log == node.swarm.replicated_log() && node.world.leader == &node)
      node.world.official_log.records.push_back(record);
  }
}

void on_batch_stored(Node& node, std::size_t log, const Batch& batch,
                     const Result<AppendResult>& result) {
  const BatchHeader& header = batch.header;
  const std::string call = "append at " + std::to_string(header.base_offset) + " by producer " +
                           std::to_string(header.producer_id) +
                           (header.is_control() ? ", marker" : "") +
                           (header.is_transactional() && !batch.commits ? ", aborted" : "");
  if (!node.changed(call, result.status())) return;
  node.expect(result->first_offset == header.base_offset && !result->duplicate, Invariant::kHole,
              log, call + " got offset " + std::to_string(result->first_offset));
  Incarnation& model = node.incarnation(log);
  for (const ModelRecord& record : model.records) {
    if (record.batch.get() == &batch) model.acknowledge(record.id, record.offset, result->durable);
  }
}

void append_batches(Node& node, std::size_t log, sim::Random& random) {
  if (log == node.swarm.replicated_log()) {
    if (!node.session.leads) return;
    if (node.is_usable() && random.percent(30)) retry_batch(node, log, random);
  } else {
    node.drain();
    if (node.is_disturbed()) return;  // a pending reload could change the log's end
    if (node.handle(log).leader_epoch() < 0 || random.percent(10)) change_leader(node, log);
  }
  const bool is_slow = node.swarm.has_future_timestamps && log == node.swarm.replicated_log();
  for (std::uint64_t left = is_slow ? 1 : 2 + random.below(7); left > 0 && node.can_append(log);
       --left)
    append_batch(node, log, random);
}

void append_marker_over_quota(Node& node, std::size_t log, sim::Random& /*random*/) {
  node.poll_until([] { return false; }, 1500);  // the reserve is written
  if (!node.can_append(log) || node.is_disturbed()) return;
  node.machine.inject(
      {.file = node.handle(log).directory() + "/*", .times = -1, .sys_errno = ENOSPC},
      FaultKind::kDiskFull);
  // Slow writes give the store the time to refill its reserve.
  node.interference = [&node](const SimOperation& operation) {
    if (operation.path.ends_with(".log")) node.machine.clock().advance_ms(70);
  };
  const BatchPtr marker = submit_marker(node, log, 1);
  const auto result = node.await<Result<AppendResult>>([&](const auto& done) {
    node.handle(log).append(Buffer::copy_of(marker->bytes), {.origin = AppendOrigin::kCoordinator},
                            done);
  });
  node.interference = nullptr;
  node.machine.clear_faults();
  on_batch_stored(node, log, *marker, result);
  if (result.ok() || !node.is_running()) return;
  if (result.error().code == ErrorCode::kDamaged && !present_faults(node, log).empty())
    return expect_reported(node, log, "the reload after a full disk");
  node.expect(result.error().code == ErrorCode::kDiskFull, Invariant::kFullDiskWrong, log,
              "a marker fails with " + to_string(result.error()));
}

}  // namespace oncelog::torture::store_level
