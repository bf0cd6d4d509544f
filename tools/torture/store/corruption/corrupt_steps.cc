// Chooses the files to corrupt, and undoes the corruption.
#include <algorithm>
#include <string>

#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

using FaultKinds = std::initializer_list<Kind>;

constexpr FaultKinds kFlips{Kind::kPayload, Kind::kPayload,    Kind::kLength,
                            Kind::kMagic,   Kind::kBaseOffset, Kind::kLeaderEpoch};
constexpr FaultKinds kShortenings{Kind::kShortenedInBatch, Kind::kShortenedAtBatch, Kind::kEmptied};
constexpr FaultKinds kVisibleWithoutSummary{Kind::kPayload, Kind::kLength, Kind::kMagic,
                                            Kind::kShortenedInBatch};

bool has_fault(const Node& node, std::size_t log, const std::string& directory,
               const std::function<bool(const FileFault&)>& matches) {
  return std::ranges::any_of(node.known.files[log].faults, [&](const FileFault& fault) {
    return matches(fault) && is_present(node.machine.disk(), directory, fault);
  });
}

void add_fault(Node& node, std::size_t log, const std::string& directory, const FileFault& fault) {
  KnownFiles& known = node.known.files[log];
  node.trace("  corrupt " + directory + ": " + describe(fault));
  inject(node.machine.shared_disk(), directory, fault);
  known.faults.push_back(fault);
  known.was_corrupted = true;
  node.session.notes[log].may_alarm = true;
}

/// Corrupts only batches below the recovery point. Above it, corruption looks like a torn write.
void corrupt_segment(Node& node, std::size_t log, const std::string& directory, Kind kind,
                     sim::Random& random) {
  const SimDisk& disk = node.machine.disk();
  const Offset end = durable_recovery_point(disk, directory, node.swarm.name_of(log));
  std::vector<Offset> bases = segment_bases(disk, directory);
  std::erase_if(bases, [&](Offset base) {
    return base >= end || has_fault(node, log, directory, [base](const FileFault& fault) {
             return fault.segment_base == base;
           });
  });
  if (bases.empty()) return;
  const Offset base = bases[random.below(bases.size())];
  std::optional<FileFault> fault = draw_segment_fault(disk, directory, base, end, kind, random);
  if (!fault) return;
  fault->in_page_cache = !fault->shortens() && node.is_running() && random.percent(40);
  add_fault(node, log, directory, *fault);
}

void corrupt_derived_file(Node& node, std::size_t log, const std::string& directory,
                          std::string_view suffix, sim::Random& random) {
  const auto fault = draw_derived_fault(node.machine.disk(), directory, suffix, random);
  const auto in_same_file = [&fault](const FileFault& other) { return other.file == fault->file; };
  if (fault && !has_fault(node, log, directory, in_same_file))
    add_fault(node, log, directory, *fault);
}

void corrupt_files(Node& node, std::size_t log, const std::string& directory, sim::Random& random) {
  if (random.percent(85)) {
    corrupt_segment(node, log, directory,
                    one_of(random, random.percent(70) ? kFlips : kShortenings), random);
  }
  if (random.percent(70)) return;
  const char* const suffix =
      one_of(random, {".index", ".timeindex", ".txnindex", ".txnindex", ".snapshot"});
  corrupt_derived_file(node, log, directory, suffix, random);
}

/// Fetches each segment as file ranges, after which the log regards its cached pages as verified.
void send_segments(Node& node, std::size_t log) {
  const Log& handle = node.handle(log);
  FetchBuffer buffer;
  for (const Offset base : segment_bases(node.machine.disk(), handle.directory())) {
    const FetchRequest request{.offset = std::max(base, handle.offsets().log_start),
                               .file_ranges_only = true,
                               .range_check = RangeCheck::kWhenInDoubt};
    node.succeeded("fetch", handle.fetch(request, buffer).status());
  }
}

}  // namespace

void corrupt_index(Node& node, std::size_t log, sim::Random& random) {
  corrupt_derived_file(node, log, node.handle(log).directory(), ".index", random);
}

void flip_bit(Node& node, std::size_t log, sim::Random& random) {
  corrupt_segment(node, log, node.handle(log).directory(), one_of(random, kFlips), random);
}

void corrupt_open_log(Node& node, std::size_t log, sim::Random& random) {
  Store& store = node.store();
  node.drain();
  if (node.is_disturbed()) return;
  if (random.percent(30)) node.succeeded("roll", node.handle(log).roll().status());
  if (!node.succeeded("flush", node.handle(log).flush())) return;
  // A pass that has already read a segment could leave a file that looks like the shortened one.
  while (node.is_running() && store.poll(1) > 0) {
  }
  if (!node.succeeded("checkpoint", store.checkpoint())) return;
  const bool has_consumer = random.percent(30);
  if (has_consumer) send_segments(node, log);
  const std::vector<FileFault>& faults = node.known.files[log].faults;
  const std::size_t first_new = faults.size();
  corrupt_files(node, log, node.handle(log).directory(), random);
  if (!has_consumer) return;
  if (first_new < faults.size()) check_first_fetch(node, log, faults[first_new]);
  check_file_ranges(node, log);
}

void corrupt_closed_log(Node& node, std::size_t log, sim::Random& random) {
  const std::string directory = node.handle(log).directory();
  if (close_store(node)) corrupt_stopped_log(node, log, directory, random);
}

void corrupt_stopped_log(Node& node, std::size_t log, const std::string& directory,
                         sim::Random& random) {
  if (random.percent(65) || has_fault(node, log, directory, &FileFault::needs_summary))
    return corrupt_files(node, log, directory, random);
  corrupt_derived_file(node, log, directory, ".sidecar", random);
  if (random.percent(70))
    corrupt_segment(node, log, directory, one_of(random, kVisibleWithoutSummary), random);
}

void undo_faults(Node& node) {
  node.trace("  the corruption is undone");
  for (std::size_t log = 0; log < node.known.files.size(); ++log) {
    const std::vector<FileFault>& faults = node.known.files[log].faults;
    if (faults.empty()) continue;
    for (const std::string& directory : directories_of(node, log)) {
      for (const FileFault& fault : faults)
        undo(node.machine.disk(), directory, fault);
    }
  }
}

void end_corruption(Node& node, sim::Random& random) {
  stop_store(node, random);
  node.machine.disk().power_cut(PowerCut::kAllKept, 0);  // no deleted file can come back later
  for (NameModel& name : node.known.names)
    name.lose_power();
  undo_faults(node);
  start_store(node, random);
  for (std::size_t log = 0; log < node.swarm.all_logs(); ++log) {
    // A missing index is rebuilt only by a scrub.
    if (!node.known.files[log].faults.empty())
      expect_completed(node, log, "a scrub", [&] { return node.handle(log).scrub().status(); });
  }
  for (KnownFiles& files : node.known.files)
    files.faults.clear();
  if (node.may_alarm()) restart_store(node, random);
}

}  // namespace oncelog::torture::store_level
