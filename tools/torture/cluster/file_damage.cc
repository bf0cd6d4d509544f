// Draws the kind of file first, so that a rare file is hit as often as a segment.
#include "tools/torture/cluster/file_damage.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <string>
#include <vector>

#include "oncelog/partition_directory.h"
#include "oncelog/record_batch.h"

#include "storage/base/assert.h"
#include "tools/torture/cluster/ledger.h"

namespace oncelog::tools::broker::simulation {

namespace {

using FileBytes = std::vector<std::byte>;

enum class Aim : std::uint8_t {
  kAnywhere,
  kBatchHeader,  ///< the fields that no CRC covers
  kBatchStart,   ///< truncates there, so that every remaining batch is valid
  kAbortMarker,  ///< without which the later records of its producer seem aborted
  kDigit,        ///< so that a text file still parses
  kEntry,        ///< gives the replica an arbitrary offset in a checkpoint
  kUsed,         ///< not the zero-fill
  kDirectory,    ///< removes all files next to this one
};

struct DamageKind {
  std::string_view name;
  std::string_view suffix;
  Aim aim = Aim::kAnywhere;
  bool may_be_live = false;
};

constexpr auto kDamageKinds = std::to_array<DamageKind>({
    {"damaged_segment", ".log", Aim::kAnywhere, true},
    {"damaged_segment", ".log"},
    {"damaged_batch_header", ".log", Aim::kBatchHeader, true},
    {"damaged_batch_header", ".log", Aim::kBatchHeader},
    {"shortened_segment", ".log", Aim::kBatchStart, true},
    {"damaged_abort_marker", ".log", Aim::kAbortMarker, true},
    {"damaged_offset_index", ".index", Aim::kAnywhere, true},
    {"damaged_time_index", ".timeindex", Aim::kAnywhere, true},
    {"damaged_txn_index", ".txnindex", Aim::kAnywhere, true},
    {"damaged_snapshot", ".snapshot"},
    {"damaged_sidecar", "oncelog.sidecar"},
    {"damaged_settings", "oncelog.settings"},
    {"damaged_topic_id", "partition.metadata"},
    {"damaged_epochs", "leader-epoch-checkpoint", Aim::kDigit},
    {"damaged_log_starts", "log-start-offset-checkpoint", Aim::kDigit},
    {"false_log_start", "log-start-offset-checkpoint", Aim::kEntry},
    {"damaged_checkpoint", "-offset-checkpoint", Aim::kDigit},
    {"damaged_checkpoint_copy", "oncelog.log-starts", Aim::kDigit},
    {"damaged_checkpoint_copy", "oncelog.high-watermarks", Aim::kDigit},
    {"damaged_checkpoint_copy", "oncelog.cleaner-offsets", Aim::kDigit},
    {"damaged_member_file", "oncelog.member"},
    {"damaged_member_file", ".kafka_cleanshutdown"},
    {"damaged_journal", "oncelog.journal", Aim::kUsed},
    {"lost_partition", "partition.metadata", Aim::kDirectory},
});

constexpr DamageKind kManifestDamage{"damaged_manifest_copy", "oncelog.manifest"};

constexpr std::size_t kUncheckedHeaderBytes = 17;

/// Whether `at` is near the start of a journal's header or frame. Their checksums differ between
/// runs of one seed, so no single byte may decide.
bool is_in_used_block(const FileBytes& bytes, std::size_t at) {
  constexpr std::size_t kBlockBytes = 4096;
  constexpr std::size_t kAimedBytes = 256;
  const auto block = std::span(bytes).subspan(at - at % kBlockBytes);
  return at % kBlockBytes < kAimedBytes &&
         std::ranges::any_of(block.first(std::min(block.size(), kAimedBytes)),
                             [](std::byte byte) { return byte != std::byte{0}; });
}

std::vector<std::size_t> positions_in_batches(Aim aim, const FileBytes& bytes) {
  std::vector<std::size_t> positions;
  for (std::size_t at = 0;;) {
    const Result<RecordBatchView> batch = RecordBatchView::parse(std::span(bytes).subspan(at));
    if (!batch.ok()) return positions;
    const std::size_t end = at + batch->bytes().size();
    if (aim != Aim::kAbortMarker) positions.push_back(at);
    if (aim == Aim::kBatchHeader) {
      for (std::size_t i = 1; i < kUncheckedHeaderBytes; ++i)
        positions.push_back(at + i);
      // The lowest bytes of the base offset and of the epoch give plausible values.
      positions.insert(positions.end(), 8, at + 7);
      positions.insert(positions.end(), 8, at + 15);
    }
    if (aim == Aim::kAbortMarker && marker_outcome(*batch) == BatchVerdict::kAborted)
      positions.push_back(end - 1);
    at = end;
  }
}

std::vector<std::size_t> positions_for(Aim aim, const FileBytes& bytes) {
  if (aim == Aim::kBatchHeader || aim == Aim::kBatchStart || aim == Aim::kAbortMarker)
    return positions_in_batches(aim, bytes);
  std::vector<std::size_t> positions;
  constexpr std::size_t kTextHeaderBytes = 4;
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    const int byte = std::to_integer<int>(bytes[at]);
    if (aim == Aim::kDigit && (at < kTextHeaderBytes || std::isdigit(byte) == 0)) continue;
    if (aim != Aim::kUsed || is_in_used_block(bytes, at)) positions.push_back(at);
  }
  return positions;
}

void remove_files_next_to(SimDisk& disk, const std::string& path) {
  for (const std::string& other : disk.paths()) {
    if (other.ends_with('/') || !other.starts_with(path.substr(0, path.rfind('/') + 1))) continue;
    const Status removed = disk.remove_file(other);
    ONCELOG_ASSERT(removed.ok());
  }
}

/// Returns a description; empty if the file has nothing to aim at.
std::string damage_file(RunContext& run, BrokerMachine& machine, const std::string& path, Aim aim) {
  SimDisk& disk = machine.disk();
  if (aim == Aim::kDirectory) {
    remove_files_next_to(disk, path.substr(1));
    return "removed with all files next to it";
  }
  FileBytes bytes = disk.read_file(path).value();
  const std::vector<std::size_t> positions = positions_for(aim, bytes);
  if (positions.empty()) return {};
  const std::size_t at = run.any_of(positions);
  std::int64_t way = run.between(0, aim == Aim::kDigit ? 7 : 3);
  if (aim == Aim::kBatchHeader || aim == Aim::kAbortMarker) way = 0;
  if (aim == Aim::kBatchStart) way = 2;
  if (way == 1) return disk.remove_file(path).ok() ? "removed" : "";
  const std::int64_t bit = run.between(0, aim == Aim::kDigit ? 2 : 7);
  bytes[at] ^= std::byte{1} << bit;
  if (way == 2) bytes.resize(at);
  const Status written = disk.write_file(path, bytes);
  ONCELOG_ASSERT(written.ok());
  return way == 2 ? text("truncated to {} bytes", at) : text("bit {} of byte {} flipped", bit, at);
}

std::string replace_entries(RunContext& run, SimDisk& disk, const std::string& path,
                            const TopicPartition& name) {
  const std::string entry = text("{} {} {}", name.topic, name.partition, run.between(1, 20));
  const std::string contents = text("0\n1\n{}\n", entry);
  const Status written = disk.write_file(path, std::as_bytes(std::span(contents)));
  ONCELOG_ASSERT(written.ok());
  return text("replaced by the entry '{}'", entry);
}

std::string parent_of(const std::string& path) {
  return path.substr(0, path.rfind('/'));
}

bool is_segment(const DamageKind& kind) {
  return kind.suffix == ".log";
}

bool is_abort_marker(const DamageKind& kind) {
  return kind.aim == Aim::kAbortMarker;
}

/// Whether the checks of other files depend on this one.
bool is_evidence(const DamageKind& kind) {
  return kind.suffix == "oncelog.sidecar" || kind.suffix == "oncelog.member" ||
         kind.suffix == "oncelog.log-starts";
}

bool is_other_file(const DamageKind& kind) {
  return !is_segment(kind) && !is_evidence(kind);
}

struct StoredReplica {
  std::string directory;
  TopicPartition name;
};

/// Damages a file of the first replica that has one of this kind, itself or in its data directory.
std::optional<StoredReplica> damage_kind(RunContext& run, BrokerMachine& machine,
                                         const std::vector<StoredReplica>& replicas,
                                         const DamageKind& kind) {
  const std::vector<std::string> files = machine.files();
  for (const StoredReplica& replica : replicas) {
    std::vector<std::string> paths = files;
    std::erase_if(paths, [&](const std::string& path) {
      return !path.ends_with(kind.suffix) || (parent_of(path) != replica.directory &&
                                              parent_of(path) != parent_of(replica.directory));
    });
    if (paths.empty()) continue;
    const std::string path = run.any_of(paths);
    const std::string what = kind.aim == Aim::kEntry
                                 ? replace_entries(run, machine.disk(), path, replica.name)
                                 : damage_file(run, machine, path, kind.aim);
    if (what.empty()) continue;
    run.trace().line("broker {}: damage: {}: {}", machine.id(), path, what);
    ++run.findings().faults[kind.name];
    return replica;
  }
  return std::nullopt;
}

/// Tries the favoured kind first, and then the preferred ones. Returns the replica that was hit.
std::optional<StoredReplica> damage_one(RunContext& run, BrokerMachine& machine,
                                        const std::vector<StoredReplica>& replicas,
                                        bool (*is_preferred)(const DamageKind&),
                                        std::string_view favoured = {}) {
  std::vector<DamageKind> kinds(kDamageKinds.begin(), kDamageKinds.end());
  if (run.is_tiered(kEventsTopic)) kinds.insert(kinds.end(), 4, kManifestDamage);
  run.random().shuffle(kinds);
  std::stable_partition(kinds.begin(), kinds.end(), is_preferred);
  std::stable_partition(kinds.begin(), kinds.end(),
                        [&](const DamageKind& kind) { return kind.name == favoured; });
  for (const DamageKind& kind : kinds) {
    if (machine.is_running() && !kind.may_be_live) continue;
    if (std::optional<StoredReplica> hit = damage_kind(run, machine, replicas, kind)) return hit;
  }
  return std::nullopt;
}

}  // namespace

void declare_damage_kinds(RunContext& run) {
  for (const DamageKind& kind : kDamageKinds)
    run.findings().faults.emplace(kind.name, 0);
  for (const std::string_view name : {"damaged_two_files", "damaged_internal_topic"})
    run.findings().faults.emplace(name, 0);
}

std::optional<TopicPartition> damage_replica(RunContext& run, BrokerMachine& machine,
                                             std::string_view favoured) {
  // Each segment counts, so that replicas on which maintenance has work are hit more often.
  std::vector<StoredReplica> replicas;
  for (const std::string& path : machine.files()) {
    const std::string directory = parent_of(path);
    if (!path.ends_with(".log") ||
        std::ranges::count(machine.options().data_dirs, parent_of(directory)) == 0)
      continue;
    if (const auto name = parse_partition_name(directory.substr(directory.rfind('/') + 1)))
      replicas.insert(replicas.end(), name->topic == kEventsTopic ? 1 : 3, {directory, *name});
  }
  run.random().shuffle(replicas);
  constexpr std::array kFirst{is_abort_marker, is_segment, is_segment, is_other_file,
                              is_other_file};
  const std::optional<StoredReplica> hit =
      damage_one(run, machine, replicas, kFirst.at(run.random().below(kFirst.size())), favoured);
  if (!hit) return std::nullopt;
  if (is_internal(hit->name.topic)) ++run.findings().faults["damaged_internal_topic"];
  constexpr std::array kSecond{is_evidence, is_evidence, is_segment, is_other_file};
  if (run.random().percent(50) &&
      damage_one(run, machine, {*hit}, kSecond.at(run.random().below(kSecond.size()))))
    ++run.findings().faults["damaged_two_files"];
  return hit->name;
}

}  // namespace oncelog::tools::broker::simulation
