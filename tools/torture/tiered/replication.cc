// Appends to leaders, and copies their batches to followers as Kafka's replication does.
#include <algorithm>
#include <string>
#include <utility>

#include "oncelog/control_record.h"

#include "tools/torture/tiered/steps.h"

namespace oncelog::torture::tiered {
namespace {

/// Most are recent. Some are out of order, and some in the future.
TimestampMs draw_timestamp(TimestampMs now_ms, sim::Random& random) {
  if (random.percent(4)) return now_ms + draw_offset(0, 100'000, random);
  return now_ms - draw_offset(0, random.percent(10) ? 30'000 : 20, random);
}

/// Continues the producer's sequence or transaction from `last`. Each transaction has a new epoch.
Buffer build_records(World& world, ProducerId producer, const Batch* last, sim::Random& random) {
  RecordBatchOptions options;
  if (last != nullptr && !last->header.is_control()) {
    options = {
        {producer, last->header.producer_epoch}, last->header.last_sequence() + 1, producer > 0};
  } else if (producer != kNoProducerId) {
    options = {{producer, static_cast<ProducerEpoch>(++world.last_number)}, 0, producer > 0};
  }
  RecordBatchBuilder builder(options);
  for (std::uint64_t left = 1 + random.below(3); left > 0; --left) {
    const std::string value =
        std::to_string(++world.last_number) + std::string(random.below(40), 'v');
    builder.add({.timestamp_ms = draw_timestamp(world.now_ms(), random), .value = value});
  }
  return std::move(builder).finish();
}

void append_batch(World& world, Replica& replica, sim::Random& random) {
  const ProducerId producer = draw_offset(kNoProducerId, kProducers - 1, random);
  const Batch* const last = producer < 0 ? nullptr : replica.history.last_of(producer);
  const bool is_open =
      last != nullptr && last->header.is_transactional() && !last->header.is_control();
  const bool ends = is_open && random.percent(65);
  const bool commits = is_open ? last->commits : random.percent(50);
  Buffer bytes = ends ? make_end_txn_marker({producer, last->header.producer_epoch},
                                            {commits ? ControlType::kCommit : ControlType::kAbort},
                                            world.now_ms())
                      : build_records(world, producer, last, random);
  const BatchPtr batch =
      make_batch(bytes.bytes(), replica.history.end(), replica.log->leader_epoch());
  batch->commits = commits;
  batch->appended_ms = replica.machine.clock().wall_ms();
  replica.history.push(batch);
  if (world.leader == &replica) world.official.push(batch);
  const Result<AppendResult> appended = replica.log->append(
      std::move(bytes), {.origin = ends ? AppendOrigin::kCoordinator : AppendOrigin::kClient});
  const Offset offset = batch->header.base_offset;
  const std::string call = "append at " + std::to_string(offset) + " by producer " +
                           std::to_string(producer) + (ends ? ", marker" : "") +
                           (producer > 0 && !commits ? ", aborted" : "");
  if (!world.changed(replica, call, appended.status())) return;
  world.expect(appended->first_offset == offset && !appended->duplicate, Invariant::kHole, replica,
               call + " got offset " + std::to_string(appended->first_offset));
}

void retry_batch(World& world, Replica& replica, sim::Random& random) {
  const Batch* const last = replica.history.last_of(draw_offset(0, kProducers - 1, random));
  if (last == nullptr || last->header.is_control() ||
      last->header.base_offset < std::max(replica.log->offsets().log_start, world.producers_from))
    return;
  const Result<AppendResult> retried = replica.log->append(Buffer::copy_of(last->bytes));
  const std::string call = "retry of offset " + std::to_string(last->header.base_offset);
  if (!world.changed(replica, call, retried.status())) return;
  world.expect(retried->duplicate && retried->first_offset == last->header.base_offset,
               Invariant::kRetryMoved, replica,
               call + " got offset " + std::to_string(retried->first_offset));
}

bool truncate_to(World& world, Replica& replica, Offset offset) {
  if (const Offset start = replica.log->offsets().local_start; offset < start)
    world.producers_from = std::max(world.producers_from, start);
  replica.durable_end = std::min(replica.durable_end, offset);
  replica.deleted_end = std::min(replica.deleted_end, offset);
  if (!world.changed(replica, "truncate " + std::to_string(offset), replica.log->truncate(offset)))
    return false;
  world.allow_retention();
  replica.history.truncate(offset);
  return true;
}

/// Skips to the leader's start, or to the end of the bucket. Returns whether that has left a prefix
/// of the leader's log.
bool skip_ahead(World& world, Replica& replica, bool uses_bucket, sim::Random& random) {
  replica.history = world.official;
  Log& log = *replica.log;
  if (!uses_bucket) {
    const Offset start = world.official.batch_start(world.leader->log->offsets().log_start);
    replica.durable_end = replica.deleted_end = 0;
    if (!world.changed(replica, "truncate_fully " + std::to_string(start),
                       log.truncate_fully(start)))
      return false;
    adopt_log_end(world, replica);
    return true;
  }
  if (world.read_manifest().serial == 0) return false;  // the leader has yet to write it
  const Status restarted = world.is_nested || random.percent(50)
                               ? log.restart_from_remote()
                               : world.await<Status>(replica, [&log](auto done) {
                                   log.restart_from_remote(-1, std::move(done));
                                 });
  const bool has_restarted = world.succeeded(replica, "restart_from_remote", restarted);
  if (has_restarted) ++world.tally.calls["Log::restart_from_remote"];
  if (!has_restarted && (replica.machine.met_fault() || replica.machine.has_crashed())) {
    replica.needs_reopen = true;
    return false;
  }
  adopt_log_end(world, replica);
  return has_restarted && replica.history.common_end(world.official) == replica.history.end();
}

void copy_batches(World& world, Replica& replica, sim::Random& random) {
  Replica& leader = *world.leader;
  FetchBuffer buffer;
  const FetchRequest request{.offset = replica.history.end(),
                             .bytes_max = random.percent(80) ? 1 << 20 : 300,
                             .isolation = Isolation::kAcknowledged,
                             .verify_epochs = true};
  if (request.offset < leader.log->offsets().local_start &&
      world.official.batch_start(leader.log->offsets().local_start) != request.offset)
    return;
  // The batch may contain the leader's start.
  FetchRequest from_start = request;
  from_start.offset = std::max(request.offset, leader.log->offsets().local_start);
  const Result<FetchPage> page = leader.log->fetch(from_start, buffer);
  if (!world.succeeded(leader, "fetch " + std::to_string(from_start.offset), page.status())) return;
  check_page(world, leader, from_start, *page);
  for (const RecordBatchView& batch : page->batches()) {
    if (!world.is_usable(replica)) return;
    replica.history.push(world.official.from(replica.history.end()).front());
    const Result<AppendResult> appended =
        replica.log->append(Buffer::copy_of(batch.bytes()), {.origin = AppendOrigin::kReplica});
    world.changed(replica, "replica append at " + std::to_string(batch.header().base_offset),
                  appended.status());
  }
}

}  // namespace

void append_batches(World& world, Replica& replica, sim::Random& random) {
  if (!replica.leads) return;
  if (world.is_usable(replica) && random.percent(30)) retry_batch(world, replica, random);
  for (std::uint64_t left = 1 + random.below(8); left > 0 && world.is_usable(replica); --left)
    append_batch(world, replica, random);
}

void raise_high_watermark(World& world, Replica& replica, sim::Random& random) {
  if (!world.is_usable(replica) || world.leader != &replica ||
      world.options.visibility != Visibility::kEmbedder)
    return;
  const History& history = replica.history;
  const Offset offset =
      random.percent(75)
          ? history.end()
          : history.batch_start(draw_offset(world.committed_end, history.end(), random));
  world.committed_end = std::max(world.committed_end, offset);
  world.succeeded(replica, "set_high_watermark " + std::to_string(offset),
                  replica.log->set_high_watermark(offset).status());
}

void follow(World& world, Replica& replica, sim::Random& random) {
  if (world.leader == nullptr || world.leader == &replica || !world.is_usable(*world.leader) ||
      !world.is_usable(replica))
    return;
  replica.leads = false;
  if (!world.changed(replica, "resign_leadership", replica.log->resign_leadership()) ||
      !truncate_to(world, replica, replica.history.common_end(world.official)))
    return;
  const LogOffsets leader = world.leader->log->offsets();
  const auto is_below = [&](Offset offset) {
    return replica.history.end() < world.official.batch_start(offset);
  };
  if (is_below(leader.log_start) && !skip_ahead(world, replica, false, random)) return;
  const bool is_moved = is_below(leader.local_start) || replica.log->remote_state().needs_restart;
  // A follower may also skip what the leader still has locally.
  if ((is_moved || (is_below(leader.remote_end) && random.percent(30))) &&
      !skip_ahead(world, replica, true, random))
    return;
  copy_batches(world, replica, random);
  if (!world.is_usable(replica)) return;
  const Result<Offset> watermark = replica.log->set_high_watermark(leader.high_watermark);
  if (!world.succeeded(replica, "set_high_watermark", watermark.status()) || random.percent(40))
    return;
  const Offset start = std::min(leader.log_start, *watermark);
  world.succeeded(replica, "delete_records " + std::to_string(start),
                  replica.log->delete_records(start).status());
}

void truncate_follower(World& world, Replica& replica, sim::Random& random) {
  if (!world.is_usable(replica) || replica.leads) return;
  const LogOffsets offsets = replica.log->offsets();
  const Offset first = random.percent(70) ? offsets.local_start : offsets.log_start;
  truncate_to(world, replica,
              replica.history.batch_start(draw_offset(first, offsets.log_end, random)));
}

}  // namespace oncelog::torture::tiered
