// Replaces corrupt segments as a replica does. The intact bytes stand for the other replica.
#include <algorithm>
#include <map>
#include <span>
#include <string>

#include "oncelog/segment_repair.h"

#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

/// More than the workload's largest batch.
constexpr std::size_t kFetchBytesMin = 600;
constexpr std::size_t kLeaderEpochLowByte = 15;

/// One process that repairs one log.
class Replacement {
 public:
  Replacement(Node& node, std::size_t log, const std::map<std::string, Bytes>& intact,
              sim::Random& random)
      : node_(node), log_(log), intact_(intact), random_(random) {}

  void run(SegmentRepair& repair);

 private:
  Status counted(std::string_view function, Status status);
  Status transfer(SegmentRepair& repair, std::size_t index, std::span<const std::byte> bytes);
  void replace(SegmentRepair& repair, std::size_t index, const Bytes& intact);
  void expect(bool holds, Invariant invariant, const std::string& what, const Status& status);

  Node& node_;
  std::size_t log_;
  const std::map<std::string, Bytes>& intact_;  // by path
  sim::Random& random_;
};

Status Replacement::counted(std::string_view function, Status status) {
  if (status.ok()) ++node_.report.tally.calls[function];
  return status;
}

void Replacement::expect(bool holds, Invariant invariant, const std::string& what,
                         const Status& status) {
  if (node_.machine.has_crashed()) return;
  const std::string outcome = what + ": " + (status.ok() ? "ok" : to_string(status.error()));
  node_.trace("  " + outcome);
  node_.expect(holds, invariant, log_, outcome);
}

Status Replacement::transfer(SegmentRepair& repair, std::size_t index,
                             std::span<const std::byte> bytes) {
  ONCELOG_TRY(counted("SegmentRepair::begin", repair.begin(index)));
  while (repair.missing_bytes() > 0) {
    const std::int64_t position = repair.segments()[index].size - repair.missing_bytes();
    const auto rest = bytes.subspan(std::min(static_cast<std::size_t>(position), bytes.size()));
    const std::size_t fetched = std::min(rest.size(), kFetchBytesMin + random_.below(1000));
    ONCELOG_TRY(counted("SegmentRepair::append", repair.append(rest.first(fetched))));
  }
  return {};
}

void Replacement::replace(SegmentRepair& repair, std::size_t index, const Bytes& intact) {
  const std::string& path = repair.segments()[index].path;
  if (random_.percent(30)) {
    Bytes other = intact;
    other.at(kLeaderEpochLowByte) ^= std::byte{1};
    Status status = transfer(repair, index, other);
    if (status.ok()) status = repair.commit();
    expect(!status.ok() && status.error().code == ErrorCode::kCorruptBatch,
           Invariant::kCorruptionHidden, "replacing " + path + " with other batches", status);
  }
  Status status = transfer(repair, index, intact);
  if (status.ok() && random_.percent(20)) {
    status = counted("SegmentRepair::discard", repair.discard());
    if (status.ok()) status = transfer(repair, index, intact);
  }
  if (status.ok()) status = counted("SegmentRepair::commit", repair.commit());
  expect(status.ok(), Invariant::kCorruptionBlocks, "replacing " + path, status);
}

void Replacement::run(SegmentRepair& repair) {
  for (std::size_t index = 0; index < repair.segments().size(); ++index) {
    const SummarizedSegment& segment = repair.segments()[index];
    const auto is_corrupt = [&] {
      const auto intact = intact_.find(segment.path);
      if (intact == intact_.end()) return false;
      const Bytes bytes = node_.machine.disk().read_file(segment.path).value();
      return std::ssize(bytes) < segment.size ||
             !std::equal(bytes.begin(), bytes.begin() + segment.size, intact->second.begin());
    };
    const Status checked = repair.check(index);
    // The log reads a lost segment from its bucket, and lists it until it saves the sidecar again.
    if (node_.known.files[log_].lost_segments.contains(segment.base_offset) &&
        !node_.machine.disk().read_file(segment.path).ok()) {
      expect(!checked.ok(), Invariant::kCorruptionHidden, "checking lost " + segment.path, checked);
      continue;
    }
    if (!is_corrupt()) {
      expect(checked.ok(), Invariant::kFalseAlarm, "checking intact " + segment.path, checked);
      continue;
    }
    expect(!checked.ok(), Invariant::kCorruptionHidden, "checking " + segment.path, checked);
    // The fault itself has removed any batches after the summary; a replica fetches them again.

    const Bytes& intact = intact_.at(segment.path);
    const Bytes stored = node_.machine.disk().read_file(segment.path).value();
    const bool has_lost_rest =
        std::ssize(intact) > segment.size &&
        (stored.size() < intact.size() ||
         !std::equal(intact.begin() + segment.size, intact.end(), stored.begin() + segment.size));
    if (has_lost_rest && !node_.swarm.is_plain(log_)) continue;
    if (has_lost_rest) node_.incarnation(log_).begin_truncation(segment.end_offset);
    replace(repair, index, intact);
    expect(!is_corrupt(), Invariant::kCorruptionBlocks, "replacing " + segment.path, {});
  }
}

}  // namespace

void replace_segments(Node& node, std::size_t log, sim::Random& random) {
  const std::string directory = node.handle(log).directory();
  node.allow_maintenance(log);
  bool is_clean = false;
  if (random.percent(40)) {
    crash(node, random);
  } else {
    is_clean = close_store(node);
  }
  if (is_clean && random.percent(50)) corrupt_stopped_log(node, log, directory, random);
  const std::vector<FileFault> faults = faults_in(node, log, directory);
  count_combinations(node, log, "replacement", faults);
  std::map<std::string, Bytes> intact;
  bool has_summaries = is_clean;
  for (const FileFault& fault : faults) {
    if (fault.is_in_segment())
      intact[directory + '/' + fault.file] = intact_bytes(node.machine.disk(), directory, fault);
    has_summaries = has_summaries && !fault.file.ends_with(".sidecar");
  }
  run_tool(node, random, [&](FileSystem& files) {
    const auto repair = SegmentRepair::open(files, directory);
    if (repair.ok()) return Replacement(node, log, intact, random).run(**repair);
    if (node.machine.has_crashed()) return;
    node.expect(!has_summaries && repair.error().code == ErrorCode::kUnsupported,
                Invariant::kCorruptionBlocks, log, "SegmentRepair: " + to_string(repair.error()));
  });
}

}  // namespace oncelog::torture::store_level
