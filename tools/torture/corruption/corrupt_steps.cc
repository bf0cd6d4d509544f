// Chooses the files to corrupt, and undoes the corruption.
#include <algorithm>
#include <string>

#include "tools/torture/corruption/steps.h"

namespace oncelog::torture::corruption {
namespace {

using FaultKinds = std::initializer_list<Kind>;

constexpr FaultKinds kFlips{Kind::kPayload, Kind::kPayload,    Kind::kLength,
                            Kind::kMagic,   Kind::kBaseOffset, Kind::kLeaderEpoch};
constexpr FaultKinds kShortenings{Kind::kShortenedInBatch, Kind::kShortenedAtBatch, Kind::kEmptied};
constexpr FaultKinds kVisibleWithoutSummary{Kind::kPayload, Kind::kLength, Kind::kMagic,
                                            Kind::kShortenedInBatch};

bool has_fault(const World& world, std::size_t log, const std::string& directory,
               const std::function<bool(const FileFault&)>& matches) {
  return std::ranges::any_of(world.known.logs[log].faults, [&](const FileFault& fault) {
    return matches(fault) && is_present(world.machine.disk(), directory, fault);
  });
}

void add_fault(World& world, std::size_t log, const std::string& directory,
               const FileFault& fault) {
  KnownLog& known = world.known.logs[log];
  world.trace("  corrupt " + directory + ": " + describe(fault));
  inject(world.machine.shared_disk(), directory, fault);
  known.faults.push_back(fault);
  known.was_corrupted = true;
  if (!world.session.logs.empty()) world.session.logs[log].may_alarm = true;
}

/// Corrupts only batches below the recovery point. Above it, corruption looks like a torn write.
void corrupt_segment(World& world, std::size_t log, const std::string& directory, Kind kind,
                     sim::Random& random) {
  const SimDisk& disk = world.machine.disk();
  const Offset end = durable_recovery_point(disk, directory, world.known.logs[log].name);
  std::vector<Offset> bases = segment_bases(disk, directory);
  std::erase_if(bases, [&](Offset base) {
    return base >= end || has_fault(world, log, directory, [base](const FileFault& fault) {
             return fault.segment_base == base;
           });
  });
  if (bases.empty()) return;
  const Offset base = bases[random.below(bases.size())];
  std::optional<FileFault> fault = draw_segment_fault(disk, directory, base, end, kind, random);
  if (!fault) return;
  fault->in_page_cache = !fault->shortens() && !world.session.logs.empty() && random.percent(40);
  add_fault(world, log, directory, *fault);
}

void corrupt_derived_file(World& world, std::size_t log, const std::string& directory,
                          std::string_view suffix, sim::Random& random) {
  const auto fault = draw_derived_fault(world.machine.disk(), directory, suffix, random);
  const auto in_same_file = [&fault](const FileFault& other) { return other.file == fault->file; };
  if (fault && !has_fault(world, log, directory, in_same_file))
    add_fault(world, log, directory, *fault);
}

void corrupt_files(World& world, std::size_t log, const std::string& directory,
                   sim::Random& random) {
  if (random.percent(85)) {
    corrupt_segment(world, log, directory,
                    one_of(random, random.percent(70) ? kFlips : kShortenings), random);
  }
  if (random.percent(70)) return;
  const char* const suffix =
      one_of(random, {".index", ".timeindex", ".txnindex", ".txnindex", ".snapshot"});
  corrupt_derived_file(world, log, directory, suffix, random);
}

/// Fetches each segment as file ranges, after which the log regards its cached pages as verified.
void send_segments(World& world, std::size_t log) {
  const Log& handle = world.handle(log);
  FetchBuffer buffer;
  for (const Offset base : segment_bases(world.machine.disk(), handle.directory())) {
    const FetchRequest request{.offset = std::max(base, handle.offsets().log_start),
                               .file_ranges_only = true,
                               .range_check = RangeCheck::kWhenInDoubt};
    world.succeeded(log, "fetch", handle.fetch(request, buffer).status());
  }
}

}  // namespace

void flip_bit(World& world, std::size_t log, sim::Random& random) {
  corrupt_segment(world, log, world.handle(log).directory(), one_of(random, kFlips), random);
}

void corrupt_open_log(World& world, std::size_t log, sim::Random& random) {
  Store& store = *world.session.backend.store;
  if (random.percent(30)) world.succeeded(log, "roll", world.handle(log).roll().status());
  if (!world.succeeded(log, "flush", world.handle(log).flush())) return;
  // A pass that has already read a segment could leave a file that looks like the shortened one.
  while (world.is_running() && store.poll(1) > 0) {
  }
  if (!world.succeeded(log, "checkpoint", store.checkpoint())) return;
  const bool has_consumer = random.percent(30);
  if (has_consumer) send_segments(world, log);
  const std::vector<FileFault>& faults = world.known.logs[log].faults;
  const std::size_t first_new = faults.size();
  corrupt_files(world, log, world.handle(log).directory(), random);
  if (!has_consumer) return;
  if (first_new < faults.size()) check_first_fetch(world, log, faults[first_new]);
  check_file_ranges(world, log);
}

void corrupt_closed_log(World& world, std::size_t log, sim::Random& random) {
  const std::string directory = world.handle(log).directory();
  if (close_store(world)) corrupt_stopped_log(world, log, directory, random);
}

void corrupt_stopped_log(World& world, std::size_t log, const std::string& directory,
                         sim::Random& random) {
  if (random.percent(65) || has_fault(world, log, directory, &FileFault::needs_summary))
    return corrupt_files(world, log, directory, random);
  corrupt_derived_file(world, log, directory, ".sidecar", random);
  if (random.percent(70))
    corrupt_segment(world, log, directory, one_of(random, kVisibleWithoutSummary), random);
}

void undo_faults(World& world) {
  world.trace("  the corruption is undone");
  for (std::size_t log = 0; log < world.known.logs.size(); ++log) {
    const std::vector<FileFault>& faults = world.known.logs[log].faults;
    if (faults.empty()) continue;
    for (const std::string& directory : world.directories_of(log)) {
      for (const FileFault& fault : faults)
        undo(world.machine.disk(), directory, fault);
    }
  }
}

}  // namespace oncelog::torture::corruption
