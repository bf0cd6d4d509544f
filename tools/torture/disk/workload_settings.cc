// Draws the workload for a real file system.
#include "tools/torture/disk/workload_settings.h"

#include <algorithm>

#include "storage/sim/random.h"

namespace oncelog::torture::disk {

Swarm draw_disk_swarm(std::uint64_t seed, const std::string& directory) {
  constexpr std::int64_t kLargeFactor = 64;
  constexpr std::size_t kLargeBatches = 400;
  Swarm swarm = draw_swarm(seed, directory);
  for (const OperationKind kind : {OperationKind::kClock, OperationKind::kOptions,
                                   OperationKind::kFault, OperationKind::kCrash})
    swarm.weights[static_cast<std::size_t>(kind)] = 0;
  // A log that is reopened within a segment has fewer index entries than Kafka's recovery creates,
  // and those might not fit into a tiny index.
  constexpr std::int64_t kIndexBytesMin = 4096;
  for (LogOptions& log : swarm.logs)
    log.segment_index_bytes = std::max(log.segment_index_bytes, kIndexBytesMin);
  sim::Random random(seed ^ 0x6469736B);
  if (random.percent(50)) {
    for (LogOptions& log : swarm.logs) {
      log.segment_bytes *= kLargeFactor;
      if (log.retention_bytes > 0) log.retention_bytes *= kLargeFactor;
    }
    swarm.batches_kept = kLargeBatches;
  }
  return swarm;
}

std::size_t operations_of(std::uint64_t seed) {
  return 150 + sim::Random(seed + 77).below(250);
}

Result<std::shared_ptr<Io>> small_io(IoBackend backend) {
  SystemIoOptions options;
  options.backend = backend;
  options.ring_entries = 64;
  options.executor_threads = 1;
  return make_system_io(options);
}

}  // namespace oncelog::torture::disk
