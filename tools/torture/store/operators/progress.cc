// Lets hours pass, and checks that the store catches up once the faults have ended.
#include <algorithm>

#include "storage/journal/journal_format.h"
#include "tools/torture/store/records.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

void check_log_progress(Node& node, std::size_t log, sim::Random& random) {
  if (!node.can_use(log)) return;
  Log& handle = node.handle(log);
  expect_completed(node, log, "an append",
                   [&] { return append_and_wait(node, log, random).status(); });
  expect_completed(node, log, "a backup", [&] {
    return handle.checkpoint_to("/backup-" + std::to_string(++node.known.last_id)).status();
  });
  if (!node.known.options[log].remote_storage_enable) return;
  // A changed setting makes the log write a manifest, which decides the fate of all objects.
  LogOptions options = node.known.options[log];
  options.index_interval_bytes = 5000 + std::int64_t{next_record_id(node)};
  start_options(node, log, options);
  node.drain();
  check_uploads(node, log);
  check_local_retention(node, log, random);
  check_committed_reads(node, log);
}

/// A file that takes space without need: a segment below the start, a remnant of a deletion, a
/// compaction or a move, or an oversized journal.
std::optional<std::string> find_waste(const Node& node) {
  const SimDisk& disk = node.machine.disk();
  const std::vector<std::string> paths = disk.paths();
  for (std::size_t log = 0; log < node.swarm.logs; ++log) {
    if (!node.can_use(log)) continue;
    const std::string directory = node.handle(log).directory();
    const std::vector<Offset> bases = segment_bases(disk, directory);
    if (bases.size() > 1 && bases[1] <= node.handle(log).offsets().local_start)
      return "the first segment of " + directory;
    for (const std::string& path : paths) {
      const bool is_remnant =
          path.ends_with(".deleted") || path.ends_with(".cleaned") || path.ends_with(".swap");
      if (is_remnant && path.starts_with(directory.substr(1) + '/')) return path;
    }
  }
  for (const std::string& path : paths) {
    if (path.starts_with("data") && path.ends_with("-delete/")) return path;
    if (path.ends_with(kJournalFile) &&
        std::ssize(disk.read_file(path).value()) > node.swarm.journal_bytes_max)
      return path;
  }
  return std::nullopt;
}

void check_disk_space(Node& node, sim::Random& random) {
  std::optional<std::string> waste = find_waste(node);
  // A running compaction can take a round for each of the log's segments.
  for (int round = 0; round < 200 && waste && node.is_running(); ++round) {
    node.machine.clock().advance_ms(1100);  // more than file.delete.delay.ms
    for (std::size_t log = 0; log < node.swarm.logs; ++log)
      apply_retention(node, log, random);
    finish_background_work(node);
    waste = find_waste(node);
  }
  node.expect(!waste, Invariant::kLeak, 0, "the space of " + waste.value_or("") + " is not freed");
}

}  // namespace

Result<AppendResult> append_and_wait(Node& node, std::size_t log, sim::Random& random) {
  const ModelRecord record = node.submit(log, random, 20 + random.below(150));
  auto result = node.await<Result<AppendResult>>([&](const auto& done) {
    node.handle(log).append(batch_of(record, {}, record.time_ms), {}, done);
  });
  if (node.attempted("Log::append", result.status()))
    node.incarnation(log).acknowledge(record.id, result->first_offset, result->durable);
  return result;
}

void end_faults(Node& node, sim::Random& random) {
  node.machine.clear_faults();
  node.world.bucket->deliver_late_writes();
  node.drain();
  if (node.has_file_faults() || node.may_alarm()) end_corruption(node, random);
  if (!node.is_disturbed()) return;
  stop_store(node, random);
  end_outage(node);
  start_store(node, random);
}

void check_progress(Node& node, sim::Random& random) {
  World& world = node.world;
  for (Node& any : world.nodes)
    end_faults(any, random);
  Node& home = world.nodes.front();
  if (!home.is_running()) return;
  create_logs(home, random);
  for (std::size_t log = 0; log < world.swarm.logs; ++log)
    check_log_progress(home, log, random);
  check_disk_space(home, random);
  if (world.swarm.replicas > 0) check_replica_progress(world, random);
}

void pass_hours(Node& node, sim::Random& random) {
  node.drain();
  // An id that expires while one of its logs is closed leaves a hanging transaction.
  if (node.is_disturbed() || node.session.lost_partition || node.may_alarm()) return;
  node.session.clients = {};
  resolve_transactions(node);
  node.known.identities = {};
  for (Register& writes : node.known.group_offsets)
    writes.emplace_back();  // they may expire
  const std::uint64_t busy_percent = one_of<std::uint64_t>(random, {0, 0, 10, 70});
  for (std::uint64_t left = 1 + random.below(6); left > 0 && node.is_running(); --left) {
    for (std::size_t log = 0; log < node.swarm.logs; ++log) {
      if (random.percent(busy_percent)) append_to(node, log, random);
    }
    node.drain();
    finish_background_work(node);
    node.machine.clock().advance_ms(draw_offset(1, 6, random) * kHourMs);
    node.poll_until([] { return false; }, 2 * kMaintenanceIntervalMs);
  }
}

}  // namespace oncelog::torture::store_level
