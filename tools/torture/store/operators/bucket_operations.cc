// What operators do to a tiered log, on purpose or by accident. The steps only describe the effect
// on the model. The usual checks of reads and of the bucket then decide whether records are lost.
#include <algorithm>
#include <cerrno>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "index/text_files.h"
#include "storage/segment/file_names.h"
#include "tools/torture/store/steps.h"
#include "txn/datadir/checkpoint_file.h"
#include "txn/log/remote/manifest.h"
#include "txn/log/remote/manifest_file.h"

namespace oncelog::torture::store_level {
namespace {

/// Restarts without faults, after which the model knows every offset and outcome.
bool settle_log(Node& node, std::size_t log, sim::Random& random) {
  end_faults(node, random);
  if (!node.is_running()) return false;
  close_store(node);
  start_store(node, random);
  return node.can_use(log);
}

bool settle_tiered_log(Node& node, std::size_t log, sim::Random& random) {
  return node.known.options[log].remote_storage_enable && settle_log(node, log, random);
}

/// Appends, uploads and applies retention. Any of it may be refused.
void try_to_work(Node& node, std::size_t log, sim::Random& random) {
  for (std::uint64_t left = random.below(4U << random.below(4)); left > 0 && node.can_use(log);
       --left) {
    if (random.percent(20)) {
      if (left % 3 != 0) node.attempted("Log::sync_remote", node.handle(log).sync_remote());
      node.attempted("Log::apply_retention", node.handle(log).apply_retention().status());
      continue;
    }
    const Result<AppendResult> appended = append_and_wait(node, log, random);
    if (!appended.ok()) continue;
    // A log that awaits its bucket is not compared after a power loss, which takes unsynced
    // records.
    std::erase_if(node.incarnation(log).records, [&](const ModelRecord& record) {
      return record.survives == Survives::kNothing && record.offset >= appended->first_offset;
    });
    const auto holds_offset = [&](const ModelRecord& record) {
      return record.offset == appended->first_offset && !record.removable;
    };
    node.expect(std::ranges::count_if(node.incarnation(log).records, holds_offset) <= 1,
                Invariant::kValueChanged, log,
                "offset " + std::to_string(appended->first_offset) +
                    " is acknowledged for a second record");
  }
}

/// The log must have all its records, and be in sync with its bucket.
void expect_whole(Node& node, std::size_t log, sim::Random& random) {
  if (!node.can_use(log)) return;
  node.attempted("Log::sync_remote", node.handle(log).sync_remote());
  apply_retention(node, log, random);
  node.incarnation(log).awaits_bucket = false;
  adopt_log(node, log, node.session.logs[log]);
  expect_synced(node, log);
  if (node.can_use(log)) check_committed_reads(node, log);
}

/// Stops the store, and returns an uploaded segment that is also on its disk.
std::optional<RemoteSegment> stop_with_both_copies(Node& node, std::size_t log,
                                                   std::string& directory, sim::Random& random) {
  if (!settle_tiered_log(node, log, random)) return std::nullopt;
  append_to(node, log, random);
  roll_log(node, log, random);
  expect_synced(node, log);
  const std::shared_ptr<Log> handle = node.session.logs[log];
  directory = handle->directory();
  close_log(node, log);
  const Offset local_start = handle->offsets().local_start;
  std::vector<RemoteSegment> segments =
      node.world.read_manifest({handle->name(), handle->topic_id()}).segments;
  close_store(node);
  const auto exists = [&](FileKind kind, Offset offset) {
    return node.machine.disk().read_file(directory + '/' + file_name(kind, offset)).ok();
  };
  std::erase_if(segments, [&](const RemoteSegment& one) {
    return one.base_offset < local_start || !exists(FileKind::kLog, one.base_offset) ||
           !exists(FileKind::kSnapshot, one.end_offset);
  });
  if (segments.empty()) return std::nullopt;
  return segments[random.below(segments.size())];
}

void set_tiering(Node& node, std::size_t log, bool is_enabled) {
  LogOptions& options = node.known.options[log];
  options.remote_storage_enable = is_enabled;
  options.remote_delete_on_disable = !is_enabled;
  start_options(node, log, options);
  node.drain();
}

/// Half of the switches meet an I/O error. Another attempt or the next start completes them.
void switch_tiering(Node& node, std::size_t log, bool is_enabled, sim::Random& random) {
  if (random.percent(50)) {
    node.machine.inject({.on = FaultPoint::kChange,
                         .nth = draw_offset(1, is_enabled ? 16 : 11, random),
                         .times = one_of<std::int64_t>(random, {1, 1, 20}),
                         .sys_errno = one_of(random, {EIO, ENOSPC})},
                        FaultKind::kWriteError);
  }
  set_tiering(node, log, is_enabled);
  node.machine.clear_faults();
  if (!node.machine.met_fault()) return;
  // A refusal leaves local retention running, which raises the start of the untiered log.
  if (node.can_use(log) && (is_enabled || !node.handle(log).remote_state().last_sync.ok()))
    try_to_work(node, log, random);
  if (node.can_use(log) && random.percent(50)) set_tiering(node, log, is_enabled);
  end_faults(node, random);
}

/// The last offsets of the batches in the directories whose paths contain `part` and end as given.
std::set<Offset> batches_under(const SimDisk& disk, const std::string& part,
                               const std::string& ending) {
  std::set<Offset> offsets;
  for (const std::string& path : disk.paths()) {
    const std::string directory = '/' + path.substr(0, path.rfind('/'));
    if (!path.ends_with(".log") || !directory.ends_with(ending) || !directory.contains(part))
      continue;
    const Bytes bytes = disk.read_file(path).value();
    std::span<const std::byte> rest = bytes;
    for (auto batch = RecordBatchView::parse(rest); batch.ok();
         batch = RecordBatchView::parse(rest)) {
      offsets.insert(batch->header().last_offset());
      rest = rest.subspan(batch->bytes().size());
    }
  }
  return offsets;
}

/// The local start offset that the backup has stored for the log.
Offset local_start_in(const SimDisk& disk, const Backup& backup, std::size_t log) {
  const auto bytes = disk.read_file(backup.path + '/' + std::string(kLogStartFile));
  if (!bytes.ok()) return kNoOffset;
  const std::string_view text(reinterpret_cast<const char*>(bytes->data()), bytes->size());
  return offset_in(decode_offset_checkpoint(text).value(), name_of_log(log));
}

/// The backup's local records that the bucket has deleted since must be in a stray directory. Local
/// retention has deleted those below its local start, even if their segments were still copied.
void check_set_aside(Node& node, std::size_t log, const Backup& backup, Offset bucket_start) {
  const std::string name = '/' + to_string(name_of_log(log));
  const SimDisk& disk = node.machine.disk();
  const Offset start = std::max(History(backup.logs.at(log).candidates.back()).deletable_end(),
                                local_start_in(disk, backup, log));
  const std::set<Offset> kept = batches_under(disk, name + '.', "-stray");
  for (const Offset offset : batches_under(disk, backup.path + '/', name)) {
    if (offset < start || offset >= bucket_start) continue;
    node.expect(kept.contains(offset), Invariant::kDeletedEarly, log,
                "offset " + std::to_string(offset) + " of the backup was not set aside");
  }
}

/// The fenced node does whatever could delete objects, and ends by deleting its topic.
void retire_fenced_log(Node& node, std::size_t log, sim::Random& random) {
  const RemoteLogId id{name_of_log(log), node.handle(log).topic_id()};
  try_to_work(node, log, random);
  if (random.percent(50))
    node.attempted("Log::delete_records", node.handle(log).delete_records(-1).status());
  if (random.percent(30)) set_tiering(node, log, false);
  try_to_work(node, log, random);
  const RemoteOwner owner = node.handle(log).remote_owner();
  node.release(log);
  node.succeeded("Store::delete_log", node.store().delete_log(id.name));
  node.attempted("Store::delete_remote", node.store().delete_remote(id, owner));
  node.known.names[log] = {};
  forget_backups(node, log);
}

}  // namespace

void back_up_in_deletion(Node& node, std::size_t log, sim::Random& random) {
  if (!settle_tiered_log(node, log, random)) return;
  append_to(node, log, random);
  node.drain();
  roll_log(node, log, random);
  node.machine.inject({.on = FaultPoint::kRename, .file = "*.log.deleted", .times = -1},
                      FaultKind::kWriteError);
  if (node.can_use(log)) upload_log(node, log, random);
  if (settle_log(node, log, random)) back_up(node, log, random);
}

void return_from_backup(Node& node, std::size_t log, sim::Random& random) {
  const std::optional<Backup> backup = find_backup(node, log);
  if (!backup || !settle_tiered_log(node, log, random)) return;
  if (random.percent(70)) expect_synced(node, log);
  const RemoteLogId id{name_of_log(log), node.handle(log).topic_id()};
  const Incarnation& copy = backup->logs.at(log).candidates.back();
  node.allow_maintenance(log);
  if (copy.topic_id != id.topic_id || !discard_local_log(node, log)) return;
  // Only the records that are in neither the backup nor the bucket are lost.
  const RemoteManifest manifest = node.world.read_manifest(id);
  const Offset copy_end = copy.end.value_or(0);
  node.incarnation(log).end_truncation(std::max(copy_end, manifest.end));
  forget_backups(node, log);
  copy_back(node, log, *backup, random);
  if (random.percent(40)) {
    arm_bucket_faults(node.world, random);
  } else if (random.percent(70)) {
    node.trace("  as a snapshot, which only the bucket shows to be stale");
    static_cast<void>(node.machine.disk().remove_file(node.incarnation(log).directory + '/' +
                                                      to_string(id.name) + '/' +
                                                      std::string(kUnconfirmedFile)));
  }
  start_store(node, random, false);
  try_to_work(node, log, random);
  if (random.percent(30)) restart_store(node, random);
  node.world.bucket_faults = nullptr;
  // A program that assigns leader epochs does so after each start. Until then, the log cannot tell
  // an epoch that its backup lacks from that of another node.
  if (manifest.writer_epoch >= 0 && node.can_use(log)) change_leader(node, log);
  try_to_work(node, log, random);
  expect_whole(node, log, random);
  if (node.can_use(log)) check_set_aside(node, log, *backup, manifest.start);
}

void replace_running_node(Node& node, std::size_t log, sim::Random& random) {
  if (!settle_tiered_log(node, log, random)) return;
  expect_synced(node, log);
  World& world = node.world;
  const RemoteManifest manifest = manifest_of(node, log);
  world.is_tampered = true;
  node.allow_maintenance(log);
  Node& successor = add_node(world, random);
  successor.machine.clock().advance_ms(world.now_ms() - successor.machine.clock().wall_ms());
  next_record_id(successor);
  start_store(successor, random);
  successor.known.outcomes = node.known.outcomes;
  successor.known.names[log] = {{{.records = node.incarnation(log).records, .awaits_bucket = true}},
                                false};
  successor.incarnation(log).end_truncation(manifest.end);
  if (successor.is_running()) open_with_id(successor, log, manifest.log.topic_id);
  expect_completed(successor, log, "restart_from_remote", [&] {
    return successor.handle(log).restart_from_remote(manifest.writer_epoch + 1);
  });
  try_to_work(successor, log, random);
  if (node.can_use(log)) retire_fenced_log(node, log, random);
  expect_whole(successor, log, random);
  world.nodes.pop_back();
  world.is_tampered = false;
  if (node.is_running()) create_logs(node, random);
}

void toggle_tiering(Node& node, std::size_t log, sim::Random& random) {
  if (!settle_log(node, log, random)) return;
  forget_backups(node, log);
  if (node.known.options[log].remote_storage_enable) {
    // The log then starts at its local start, which background retention can still raise.
    const LogOffsets offsets = node.handle(log).offsets();
    node.incarnation(log).allow_removal_below(node.swarm.maintains ? offsets.last_stable
                                                                   : offsets.local_start);
    node.incarnation(log).uploaded_end = 0;
    switch_tiering(node, log, false, random);
    try_to_work(node, log, random);
  }
  if (node.can_use(log) && random.percent(75)) switch_tiering(node, log, true, random);
  expect_whole(node, log, random);
}

void lose_object(Node& node, std::size_t log, sim::Random& random) {
  std::string directory;
  const std::optional<RemoteSegment> segment = stop_with_both_copies(node, log, directory, random);
  if (!segment) return;
  const std::string key = object_key(
      {name_of_log(log), node.incarnation(log).topic_id.value_or("")},
      segment->name +
          std::string(one_of(random, {kBatchesSuffix, kBlockTableSuffix, kSnapshotSuffix})));
  node.trace("  " + key + " is lost");
  node.world.is_tampered = true;
  node.world.bucket->write(key, std::nullopt);
  start_store(node, random);
  try_to_work(node, log, random);
  expect_whole(node, log, random);
  node.world.is_tampered = false;
}

void lose_segment(Node& node, std::size_t log, sim::Random& random) {
  std::string directory;
  const std::optional<RemoteSegment> segment = stop_with_both_copies(node, log, directory, random);
  if (!segment) return;
  const std::string path = directory + '/' + file_name(FileKind::kLog, segment->base_offset);
  node.world.is_tampered = true;
  node.judge("losing " + path, node.machine.disk().remove_file(path));
  node.known.files[log].lost_segments.insert(segment->base_offset);
  start_store(node, random);
  try_to_work(node, log, random);
  expect_whole(node, log, random);
  restart_store(node, random);  // only the first start may report the loss
  node.world.is_tampered = false;
}

void start_with_empty_bucket(Node& node, std::size_t log, sim::Random& random) {
  World& world = node.world;
  if (!settle_tiered_log(node, log, random)) return;
  expect_synced(node, log);
  close_store(node);
  const Objects mounted = world.objects();
  for (const auto& [key, bytes] : mounted)
    world.bucket->write(key, std::nullopt);
  world.is_tampered = world.met_bucket_fault = true;
  const auto set_unreadable = [&node](bool is_unreadable) {
    for (std::size_t one = 0; one < node.swarm.tiered_logs; ++one) {
      for (Incarnation& model : node.known.names[one].candidates)
        model.awaits_bucket = is_unreadable;
    }
  };
  set_unreadable(true);
  start_store(node, random);
  try_to_work(node, log, random);
  stop_store(node, random);
  for (const std::string& key : world.bucket->keys())
    node.fail(Invariant::kWrongDirectory, log,
              key + " was written to the bucket's empty mount point");
  for (const auto& [key, bytes] : mounted)
    world.bucket->write(key, bytes);
  set_unreadable(false);
  world.is_tampered = false;
  start_store(node, random);
  expect_whole(node, log, random);
}

}  // namespace oncelog::torture::store_level
