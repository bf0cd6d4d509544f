// Clean elections, and unclean ones, in which the new leader continues the bucket's history.
#include <algorithm>
#include <cerrno>
#include <string>
#include <utility>

#include "oncelog/control_record.h"

#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

/// Adds a batch that `restart_from_remote` has written, which must end an open transaction with the
/// outcome that was decided.
void adopt_marker(World& world, Node& replica, const RecordBatchView& marker) {
  const BatchHeader& header = marker.header();
  const Batch* const last = replica.history().last_of(header.producer_id);
  const std::string name = "the batch at offset " + std::to_string(header.base_offset);
  const bool is_expected = header.is_control() && header.base_offset == replica.history().end() &&
                           last != nullptr && !last->header.is_control();
  replica.expect(is_expected, Invariant::kValueChanged, world.swarm.replicated_log(),
                 name + " was never appended");
  if (!is_expected) return;
  const Records records = read_records(marker).value();
  const bool commits =
      decode_control_type(records.records.front().key).value() == ControlType::kCommit;
  // The bucket records no outcome for a transaction whose records are all deleted.
  const bool has_records = last->header.last_offset() >= replica.replicated()->offsets().log_start;
  replica.expect(!has_records || commits == last->commits, Invariant::kTransactionSplit,
                 world.swarm.replicated_log(),
                 name + " ends its transaction with the wrong outcome");
  submit_batch(replica, world.swarm.replicated_log(),
               make_batch(marker.bytes(), header.base_offset, header.leader_epoch, commits),
               {{.id = next_record_id(replica)}});
  replica.model().records.back().time_ms = header.max_timestamp;
}

/// The log has kept some of its history from `offset` on, and may have markers after that.
void adopt_local_batches(World& world, Node& replica, Offset offset) {
  FetchBuffer buffer;
  const Result<FetchPage> page =
      replica.replicated()->fetch({.offset = offset, .isolation = Isolation::kLogEnd}, buffer);
  if (!replica.changed("fetch " + std::to_string(offset), page.status())) return;
  for (const RecordBatchView& batch : page->batches()) {
    const Batches known = replica.history().from(batch.header().base_offset);
    if (!known.empty() && known.front()->header == batch.header()) continue;
    replica.model().end_truncation(batch.header().base_offset);
    adopt_marker(world, replica, batch);
  }
  adopt_log_end(world, replica);
}

/// The first attempt has the step's faults. As the call requires, it is then repeated.
void restart_as_leader(World& world, Node& replica, sim::Random& random) {
  const auto restart = [&] {
    return replica.judge("restart_from_remote in epoch " + std::to_string(world.epoch),
                         replica.replicated()->restart_from_remote(world.epoch));
  };
  if (restart() && !replica.machine.met_fault()) return;
  world.bucket_faults = nullptr;
  world.interference = nullptr;
  const bool is_disturbed = replica.machine.met_fault() || replica.machine.is_crash_scheduled();
  for (Node& any : world.nodes) {
    any.session.needs_restart = any.session.needs_restart || any.machine.has_crashed();
    any.machine.reboot();
    any.machine.clear_faults();
  }
  if (is_disturbed) {
    crash(replica, random);
    start_store(replica, random);
  }
  if (replica.is_usable())
    replica.expect(restart(), Invariant::kTieringStuck, world.swarm.replicated_log(),
                   "restart_from_remote fails twice");
}

void elect_uncleanly(World& world, Node& replica, sim::Random& random) {
  LogOptions options = world.options;
  options.remote_storage_enable = true;
  if (!world.options.remote_storage_enable) configure(world, options);
  if (!replica.is_usable()) return;
  finish_background_work(replica);  // retention could raise the start, which decides the agreement
  const Offset start = replica.replicated()->offsets().log_start;
  world.allow_retention();
  replica.model().awaits_bucket = true;
  // A log that is replaced by the bucket's history can get the bucket's start too. That includes a
  // log whose replacement a crash has interrupted.
  if (const RemoteManifest uploaded = world.read_manifest(world.id);
      std::max(start, replica.history().common_end(world.official())) < uploaded.end ||
      replica.replicated()->remote_state().needs_restart)
    replica.model().start_min = std::min(replica.model().start_min, uploaded.start);
  restart_as_leader(world, replica, random);
  if (!replica.is_usable()) return;
  check_bucket(world);
  const RemoteManifest manifest = world.read_manifest(world.id);
  if (replica.history().common_end(world.official()) < manifest.end && start < manifest.end &&
      (!manifest.segments.empty() || replica.history().end() < manifest.end)) {
    replica.model().records.clear();
    extend_history(replica, manifest.end);
  }
  const bool has_deleted_all = replica.history().common_end(world.official()) < manifest.end;
  // Its own records there may be others, which are deleted with the bucket's.
  replica.model().allow_removal_below(manifest.start);
  const LogOffsets offsets = replica.replicated()->offsets();
  replica.machine.reboot();
  replica.machine.clear_faults();
  adopt_local_batches(world, replica, std::max(manifest.end, offsets.local_start));
  const Offset known_from = std::max(offsets.log_start, world.producers_from);
  replica.expect(manifest.segments.empty() ||
                     replica.history().last_stable(known_from, offsets.log_end) >= manifest.end,
                 Invariant::kTransactionHangs, world.swarm.replicated_log(),
                 "an uploaded transaction has no marker");
  world.committed_end = manifest.end;
  if (!has_deleted_all || manifest.segments.empty()) return;
  // The model has only one history, so the bucket must not keep the records of another.
  world.bucket_faults = nullptr;
  replica.changed("sync_remote", replica.replicated()->sync_remote());
}

/// From now on, a clean election needs the records that this replica has committed.
void make_official(World& world, Node& replica) {
  world.official_log.records = replica.model().records;
  world.committed_end =
      std::max(world.committed_end, replica.replicated()->offsets().high_watermark);
}

}  // namespace

bool is_in_sync(World& world, Node& replica) {
  return replica.is_usable() && !replica.replicated()->remote_state().needs_restart &&
         replica.history().common_end(world.official()) >= world.committed_end;
}

void elect(World& world, Node& replica, sim::Random& random) {
  if (!replica.is_usable()) return;
  if (Node* const old = std::exchange(world.leader, nullptr);
      old != nullptr && old != &replica && old->is_usable() && random.percent(50)) {
    old->session.leads = false;
    old->changed("resign_leadership", old->replicated()->resign_leadership());
  }
  ++world.epoch;

  if (!is_in_sync(world, replica)) {
    elect_uncleanly(world, replica, random);
  } else {
    // The log can lead and upload in the new epoch even if the call fails.
    make_official(world, replica);
    replica.changed("assign_leader_epoch " + std::to_string(world.epoch),
                    replica.replicated()->assign_leader_epoch(world.epoch));
  }
  if (!replica.is_usable()) return;
  replica.session.leads = true;
  world.leader = &replica;
  make_official(world, replica);
}

void fail_return_of_leader(World& world, Node& replica, sim::Random& random) {
  Node& deposed = *world.leader;
  elect(world, replica, random);
  if (!is_in_sync(world, deposed)) return;
  deposed.machine.inject({.file = "*leader-epoch-checkpoint", .sys_errno = ENOSPC},
                         FaultKind::kDiskFull);
  elect(world, deposed, random);
  if (deposed.is_running())
    deposed.attempted("Log::sync_remote", deposed.replicated()->sync_remote());
}

void ensure_leader(World& world, sim::Random& random) {
  while (world.leader == nullptr && world.report.tally.violations == 0) {
    Node* candidate = &world.nodes[random.below(world.nodes.size())];
    for (Node& replica : world.nodes) {
      if (!is_in_sync(world, *candidate) && is_in_sync(world, replica)) candidate = &replica;
    }
    elect(world, *candidate, random);
    for (Node& replica : world.nodes) {
      if (!replica.is_usable()) restart_store(replica, random);
    }
  }
  if (world.leader != nullptr)
    world.committed_end =
        std::max(world.committed_end, world.leader->replicated()->offsets().high_watermark);
}

}  // namespace oncelog::torture::store_level
