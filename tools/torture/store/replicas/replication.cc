// Copies the leader's batches to followers as Kafka's replication does.
#include <algorithm>
#include <string>
#include <utility>

#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

bool truncate_to(World& world, Node& replica, Offset offset) {
  if (const Offset start = replica.replicated()->offsets().local_start; offset < start)
    world.producers_from = std::max(world.producers_from, start);
  world.allow_retention();
  const Offset start_min = std::min(replica.model().start_min, offset);
  replica.model().begin_truncation(offset);
  replica.model().start_min = start_min;
  if (!replica.changed("truncate " + std::to_string(offset),
                       replica.replicated()->truncate(offset)))
    return false;
  world.allow_retention();
  replica.model().end_truncation(offset);
  return true;
}

/// Empties the log, which then starts with the leader's batch that contains `offset`.
bool restart_at(World& world, Node& replica, Offset offset) {
  extend_history(replica, kUnlimited);
  const Offset start = world.official().batch_start(offset);
  replica.model().begin_truncation(0);
  if (!replica.changed("truncate_fully " + std::to_string(start),
                       replica.replicated()->truncate_fully(start)))
    return false;
  adopt_log_end(world, replica);
  return replica.is_usable();
}

/// Returns whether that has left a prefix of the leader's log.
bool skip_to_bucket_end(World& world, Node& replica, sim::Random& random) {
  if (world.read_manifest(world.id).serial == 0) return false;  // the leader has yet to write it
  extend_history(replica, kUnlimited);
  Log& log = *replica.replicated();
  const Status restarted = world.is_overlapping || random.percent(50)
                               ? log.restart_from_remote()
                               : replica.await<Status>([&log](auto done) {
                                   log.restart_from_remote(-1, std::move(done));
                                 });
  const bool has_restarted = replica.judge("restart_from_remote", restarted);
  if (has_restarted) ++world.report.tally.calls["Log::restart_from_remote"];
  if (!has_restarted && (replica.machine.met_fault() || replica.machine.has_crashed())) {
    replica.session.needs_restart = true;
    return false;
  }
  adopt_log_end(world, replica);
  return has_restarted && replica.is_usable() &&
         replica.history().common_end(world.official()) == replica.history().end();
}

void copy_batches(World& world, Node& replica, sim::Random& random) {
  Node& leader = *world.leader;
  FetchBuffer buffer;
  const FetchRequest request{.offset = replica.history().end(),
                             .bytes_max = random.percent(80) ? 1 << 20 : 300,
                             .isolation = Isolation::kAcknowledged,
                             .verify_epochs = true};
  if (request.offset < leader.replicated()->offsets().local_start &&
      world.official().batch_start(leader.replicated()->offsets().local_start) != request.offset)
    return;
  // The batch may contain the leader's start.
  FetchRequest from_start = request;
  from_start.offset = std::max(request.offset, leader.replicated()->offsets().local_start);
  const Result<FetchPage> page = leader.replicated()->fetch(from_start, buffer);
  if (!leader.judge("fetch " + std::to_string(from_start.offset), page.status())) return;
  check_page(world, leader, from_start, *page);
  for (const RecordBatchView& batch : page->batches()) {
    if (!replica.is_usable()) return;
    extend_history(replica, batch.header().next_offset());
    const BatchPtr known = replica.model().records.back().batch;
    on_batch_stored(replica, world.swarm.replicated_log(), *known,
                    replica.replicated()->append(Buffer::copy_of(batch.bytes()),
                                                 {.origin = AppendOrigin::kReplica}));
  }
}

}  // namespace

void raise_high_watermark(World& world, Node& replica, sim::Random& random) {
  if (!replica.is_usable() || world.leader != &replica) return;
  const History& history = replica.history();
  const Offset offset =
      random.percent(75)
          ? history.end()
          : history.batch_start(draw_offset(world.committed_end, history.end(), random));
  world.committed_end = std::max(world.committed_end, offset);
  replica.judge("set_high_watermark " + std::to_string(offset),
                replica.replicated()->set_high_watermark(offset).status());
}

void follow(World& world, Node& replica, sim::Random& random) {
  if (world.leader == nullptr || world.leader == &replica || !world.leader->is_usable() ||
      !replica.is_usable())
    return;
  replica.session.leads = false;
  if (!replica.changed("resign_leadership", replica.replicated()->resign_leadership()) ||
      !truncate_to(world, replica, replica.history().common_end(world.official())))
    return;
  const LogOffsets leader = world.leader->replicated()->offsets();
  const auto is_below = [&](Offset offset) {
    return replica.history().end() < world.official().batch_start(offset);
  };
  if (is_below(leader.log_start) && !restart_at(world, replica, leader.log_start)) return;
  const bool is_moved =
      is_below(leader.local_start) || replica.replicated()->remote_state().needs_restart;
  // A follower may also skip what the leader still has locally.
  if ((is_moved || (is_below(leader.remote_end) && random.percent(30))) &&
      !skip_to_bucket_end(world, replica, random))
    return;
  // A log start offset can be inside a batch, which an empty log cannot append.
  if (const LogOffsets own = replica.replicated()->offsets();
      own.log_start == own.log_end && world.official().batch_start(own.log_end) < own.log_end &&
      !restart_at(world, replica, own.log_end))
    return;
  copy_batches(world, replica, random);
  if (!replica.is_usable()) return;
  const Result<Offset> watermark = replica.replicated()->set_high_watermark(leader.high_watermark);
  if (!replica.judge("set_high_watermark", watermark.status()) || random.percent(40)) return;
  adopt_log_start(replica, leader.log_start);
}

void adopt_log_start(Node& replica, Offset leader_start) {
  const Offset start = std::min(leader_start, replica.replicated()->offsets().high_watermark);
  replica.judge("delete_records " + std::to_string(start),
                replica.replicated()->delete_records(start).status());
}

void truncate_follower(World& world, Node& replica, sim::Random& random) {
  if (!replica.is_usable() || replica.session.leads) return;
  const LogOffsets offsets = replica.replicated()->offsets();
  const Offset first = random.percent(70) ? offsets.local_start : offsets.log_start;
  truncate_to(world, replica,
              replica.history().batch_start(draw_offset(first, offsets.log_end, random)));
}

void extend_history(Node& replica, Offset end) {
  const Offset from = replica.history().end();
  for (ModelRecord record : replica.world.official_log.records) {
    if (record.offset < from || record.offset >= end) continue;
    record.survives = Survives::kNothing;
    record.acknowledged = false;
    replica.model().records.push_back(std::move(record));
  }
}

void adopt_log_end(World& world, Node& replica) {
  const std::size_t log = world.swarm.replicated_log();
  replica.model().awaits_bucket = false;
  const std::shared_ptr<Log> handle = std::exchange(replica.session.logs[log], nullptr);
  adopt_log(replica, log, handle);
  if (std::exchange(replica.session.logs[log], handle) == nullptr)
    replica.session.needs_restart = true;
}

}  // namespace oncelog::torture::store_level
