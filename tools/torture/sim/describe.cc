// Traces in words.
#include "tools/torture/sim/describe.h"

#include <array>
#include <string_view>

#include "tools/torture/check/event_names.h"

namespace oncelog::torture {
namespace {

void add(std::string& line, std::string_view name, std::int64_t value) {
  line += ' ';
  line += name;
  line += ' ' + std::to_string(value);
}

}  // namespace

std::string describe(const Event& event) {
  std::string line = "t-" + std::to_string(event.log) + ' ' + std::string(name_of(event.kind));
  switch (event.kind) {
    case Event::Kind::kOpened:
      line += ' ' + std::string(name_of(event.durability)) + ", visible when " +
              std::string(name_of(event.visibility));
      break;
    case Event::Kind::kSubmitted:
      add(line, "batch", static_cast<std::int64_t>(event.batch));
      line += ' ' + std::string(name_of(event.batch_kind));
      add(line, "records", event.records);
      add(line, "bytes", event.bytes);
      if (event.producer_id == kNoProducerId) break;
      add(line, "producer", event.producer_id);
      add(line, "epoch", event.epoch);
      add(line, "sequence", event.base_sequence);
      if (event.transactional) line += " transactional";
      break;
    case Event::Kind::kAcknowledged:
      add(line, "batch", static_cast<std::int64_t>(event.batch));
      add(line, "at", event.offset);
      line += ' ' + std::string(name_of(event.durability));
      if (event.duplicate) line += " duplicate";
      break;
    case Event::Kind::kRefused:
    case Event::Kind::kFailed:
      add(line, "batch", static_cast<std::int64_t>(event.batch));
      break;
    case Event::Kind::kTruncating:
    case Event::Kind::kTruncated:
    case Event::Kind::kDeleting:
    case Event::Kind::kDeleted:
    case Event::Kind::kRestarting:
    case Event::Kind::kRestarted:
    case Event::Kind::kCompacting:
      add(line, "to", event.offset);
      break;
    case Event::Kind::kShown:
      add(line, "start", event.offset);
      add(line, "high watermark", event.second);
      add(line, "stable", event.third);
      break;
    case Event::Kind::kFlushed:
    case Event::Kind::kCompacted:
    case Event::Kind::kClosed:
      break;
  }
  return line;
}

std::string describe(const SimOperation& operation) {
  std::string line = std::to_string(operation.index) + ' ' +
                     std::string(to_string(operation.kind)) + ' ' + operation.path;
  if (operation.bytes > 0 || operation.position > 0) {
    line += ' ' + std::to_string(operation.position) + '+' + std::to_string(operation.bytes);
  }
  if (operation.queued) line += " queued";
  return line;
}

std::string describe(const Swarm& swarm) {
  std::string line = "seed " + std::to_string(swarm.seed) + ": ";
  line += swarm.journalled ? "journalled disk, " : "strict disk, ";
  if (swarm.commit == CommitStrategy::kSharedJournal) line += "shared journal, ";
  if (swarm.shards_max > 1) line += "varying shard count, ";
  line += std::to_string(swarm.data_dirs.size()) + " directories, ";
  line += std::to_string(swarm.idempotent) + " idempotent and " +
          std::to_string(swarm.transactional) + " transactional producers";
  if (swarm.background) line += ", timers";
  for (std::size_t n = 0; n < swarm.logs.size(); ++n) {
    const LogOptions& log = swarm.logs[n];
    line += "\n  t-" + std::to_string(n) + ": segments of " + std::to_string(log.segment_bytes) +
            ", index each " + std::to_string(log.index_interval_bytes) + ", window " +
            std::to_string(log.unsynced_bytes_max) + ", " + std::string(name_of(log.durability)) +
            ", visible when " + std::string(name_of(log.effective_visibility()));
  }
  return line;
}

}  // namespace oncelog::torture
