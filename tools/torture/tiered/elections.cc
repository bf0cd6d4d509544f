// Clean elections, and unclean ones, in which the new leader continues the bucket's history.
#include <algorithm>
#include <string>
#include <utility>

#include "oncelog/control_record.h"

#include "tools/torture/tiered/steps.h"

namespace oncelog::torture::tiered {
namespace {

/// Adds a batch that `restart_from_remote` has written, which must end an open transaction with the
/// outcome that was decided.
void adopt_marker(World& world, Replica& replica, const RecordBatchView& marker) {
  const BatchHeader& header = marker.header();
  const Batch* const last = replica.history.last_of(header.producer_id);
  const std::string name = "the batch at offset " + std::to_string(header.base_offset);
  const bool is_expected = header.is_control() && header.base_offset == replica.history.end() &&
                           last != nullptr && !last->header.is_control();
  world.expect(is_expected, Invariant::kValueChanged, replica, name + " was never appended");
  if (!is_expected) return;
  const Records records = read_records(marker).value();
  const bool commits =
      decode_control_type(records.records.front().key).value() == ControlType::kCommit;
  // The bucket records no outcome for a transaction whose records are all deleted.
  const bool has_records = last->header.last_offset() >= replica.log->offsets().log_start;
  world.expect(!has_records || commits == last->commits, Invariant::kTransactionSplit, replica,
               name + " ends its transaction with the wrong outcome");
  BatchPtr batch = make_batch(marker.bytes(), header.base_offset, header.leader_epoch);
  batch->appended_ms = header.max_timestamp;
  replica.history.push(std::move(batch));
}

/// The log has kept some of its history from `offset` on, and may have markers after that.
void adopt_local_batches(World& world, Replica& replica, Offset offset) {
  FetchBuffer buffer;
  const Result<FetchPage> page =
      replica.log->fetch({.offset = offset, .isolation = Isolation::kLogEnd}, buffer);
  if (!world.changed(replica, "fetch " + std::to_string(offset), page.status())) return;
  for (const RecordBatchView& batch : page->batches()) {
    const std::span<const BatchPtr> known = replica.history.from(batch.header().base_offset);
    if (!known.empty() && known.front()->header == batch.header()) continue;
    replica.history.truncate(batch.header().base_offset);
    adopt_marker(world, replica, batch);
  }
  adopt_log_end(world, replica);
}

/// The first attempt has the step's faults. As the call requires, it is then repeated.
void restart_as_leader(World& world, Replica& replica, sim::Random& random) {
  const auto restart = [&] {
    return world.succeeded(replica, "restart_from_remote in epoch " + std::to_string(world.epoch),
                           replica.log->restart_from_remote(world.epoch));
  };
  if (restart() && !replica.machine.met_fault()) return;
  world.clear_bucket_faults();
  world.interference = nullptr;
  const bool is_disturbed = replica.machine.met_fault() || replica.machine.is_crash_scheduled();
  for (Replica& any : world.replicas) {
    any.needs_reopen = any.needs_reopen || any.machine.has_crashed();
    any.machine.reboot();
    any.machine.clear_faults();
  }
  if (is_disturbed) {
    replica.needs_reopen = true;
    restart_process(world, replica, random);
  }
  if (world.is_usable(replica))
    world.expect(restart(), Invariant::kTieringStuck, replica, "restart_from_remote fails twice");
}

void elect_uncleanly(World& world, Replica& replica, sim::Random& random) {
  LogOptions options = world.options;
  options.remote_storage_enable = true;
  if (!world.options.remote_storage_enable) configure(world, options);
  if (!world.is_usable(replica)) return;
  finish_background_work(replica);  // retention could raise the start, which decides the agreement
  const Offset start = replica.log->offsets().log_start;
  world.allow_retention();
  restart_as_leader(world, replica, random);
  if (!world.is_usable(replica)) return;
  check_bucket(world);
  const RemoteManifest manifest = world.read_manifest();
  if (replica.history.common_end(world.official) < manifest.end && start < manifest.end &&
      (!manifest.segments.empty() || replica.history.end() < manifest.end)) {
    replica.history = world.official;
    replica.history.truncate(manifest.end);
    replica.durable_end = manifest.end;
  }
  const bool has_deleted_all = replica.history.common_end(world.official) < manifest.end;
  // Its own records there may be others, which are deleted with the bucket's.
  replica.history.allow_deletion(manifest.start);
  const LogOffsets offsets = replica.log->offsets();
  adopt_local_batches(world, replica, std::max(manifest.end, offsets.local_start));
  const Offset known_from = std::max(offsets.log_start, world.producers_from);
  world.expect(manifest.segments.empty() ||
                   replica.history.last_stable(known_from, offsets.log_end) >= manifest.end,
               Invariant::kTransactionHangs, replica, "an uploaded transaction has no marker");
  world.committed_end = manifest.end;
  if (!has_deleted_all || manifest.segments.empty()) return;
  // The model has only one history, so the bucket must not keep the records of another.
  world.clear_bucket_faults();
  world.changed(replica, "sync_remote", replica.log->sync_remote());
}

}  // namespace

bool is_in_sync(const World& world, const Replica& replica) {
  return world.is_usable(replica) && !replica.log->remote_state().needs_restart &&
         replica.history.common_end(world.official) >= world.committed_end;
}

void elect(World& world, Replica& replica, sim::Random& random) {
  if (!world.is_usable(replica)) return;
  if (Replica* const old = std::exchange(world.leader, nullptr);
      old != nullptr && old != &replica && world.is_usable(*old) && random.percent(50)) {
    old->leads = false;
    world.changed(*old, "resign_leadership", old->log->resign_leadership());
  }
  ++world.epoch;
  if (!is_in_sync(world, replica)) {
    elect_uncleanly(world, replica, random);
  } else if (world.setup.assigns_epochs || world.read_manifest().writer_epoch >= 0) {
    world.changed(replica, "assign_leader_epoch " + std::to_string(world.epoch),
                  replica.log->assign_leader_epoch(world.epoch));
  }
  if (!world.is_usable(replica)) return;
  replica.leads = true;
  world.leader = &replica;
  world.official = replica.history;
  world.committed_end = std::max(world.committed_end, replica.log->offsets().high_watermark);
}

}  // namespace oncelog::torture::tiered
