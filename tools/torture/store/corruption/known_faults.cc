// Tracks which faults are present in the files, and what they mean for the start of the store.
#include <algorithm>
#include <array>
#include <cctype>
#include <string>
#include <utility>

#include "oncelog/recorded_loss.h"

#include "index/sidecar.h"
#include "storage/journal/journal_format.h"
#include "storage/segment/file_names.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

/// Whether a journal may be replayed into a corrupt segment of a log on which a coordinator or the
/// bucket depends. The workload cannot predict the effects of the loss that this records.
bool risks_coordinator_state(const Node& node, std::size_t log) {
  if (node.swarm.is_plain(log)) return false;
  const SimDisk& disk = node.machine.disk();
  const auto is_journal = [](const std::string& path) { return path.contains(kJournalFile); };
  if (std::ranges::none_of(disk.paths(), is_journal)) return false;
  for (const std::string& directory : directories_of(node, log)) {
    const Offset synced_end = durable_recovery_point(disk, directory, node.swarm.name_of(log));
    Offset first_unsynced = 0;
    for (const Offset base : segment_bases(disk, directory)) {
      if (base <= synced_end) first_unsynced = base;
    }
    for (const FileFault& fault : faults_in(node, log, directory)) {
      if (fault.is_in_segment() && fault.segment_base >= first_unsynced) return true;
    }
  }
  return false;
}

}  // namespace

bool has_undetectable_fault(const Node& node, std::size_t log) {
  const SimDisk& disk = node.machine.disk();
  for (const FileFault& fault : node.known.files[log].faults) {
    if (!fault.needs_summary() && !fault.shortens()) continue;
    for (const std::string& directory : directories_of(node, log)) {
      if (!is_present(disk, directory, fault)) continue;
      if (fault.needs_summary() && !is_summarized(disk, directory, fault)) return true;
      if (looks_like_torn_write(disk, directory, node.swarm.name_of(log), fault)) return true;
    }
  }
  return false;
}

/// Forgets the shortened segments that are whole again, because a compaction may now shorten them.
/// Returns whether a fault is present.
bool review_faults(Node& node, std::size_t log) {
  std::vector<FileFault>& faults = node.known.files[log].faults;
  if (faults.empty()) return false;
  const SimDisk& disk = node.machine.disk();
  const std::vector<std::string> directories = directories_of(node, log);
  bool has_fault = false;
  std::erase_if(faults, [&](const FileFault& fault) {
    bool exists = false;
    for (const std::string& directory : directories) {
      if (is_present(disk, directory, fault)) {
        has_fault = true;
        return false;
      }
      exists = exists || disk.read_file(directory + '/' + fault.file).ok();
    }
    return exists && fault.shortens();
  });
  return has_fault;
}

std::vector<FileFault> faults_in(const Node& node, std::size_t log, const std::string& directory) {
  std::vector<FileFault> present = node.known.files[log].faults;
  std::erase_if(present, [&](const FileFault& fault) {
    return !is_present(node.machine.disk(), directory, fault);
  });
  return present;
}

std::vector<std::string> directories_of(const Node& node, std::size_t log) {
  std::vector<std::string> directories;
  const std::vector<std::string> paths = node.machine.disk().paths();
  for (const std::string& data_dir : node.known.directories.paths) {
    const std::string prefix = data_dir.substr(1) + '/' + to_string(node.swarm.name_of(log));
    for (const std::string& path : paths) {
      if (path.starts_with(prefix) && path.ends_with('/') && std::isdigit(path[prefix.size()]) == 0)
        directories.push_back('/' + path.substr(0, path.size() - 1));
    }
  }
  return directories;
}

std::vector<FileFault> present_faults(const Node& node, std::size_t log) {
  if (node.session.logs[log] == nullptr || node.known.files[log].faults.empty()) return {};
  return faults_in(node, log, node.handle(log).directory());
}

void truncate_faults(Node& node, std::size_t log, Offset end) {
  std::vector<FileFault> kept;
  for (FileFault& fault : node.known.files[log].faults) {
    if (survives_truncation(fault, end)) kept.push_back(std::move(fault));
  }
  node.known.files[log].faults = std::move(kept);
}

void undo_unpredictable_faults(Node& node) {
  if (!node.has_file_faults()) return;
  node.machine.clear_faults();
  for (std::size_t log = 0; log < node.swarm.all_logs(); ++log) {
    if (node.known.files[log].faults.empty()) continue;
    if (has_undetectable_fault(node, log) || risks_coordinator_state(node, log)) undo_faults(node);
  }
}

void accept_journal_losses(Node& node) {
  if (node.swarm.commit != CommitStrategy::kSharedJournal) return;
  for (std::size_t log = 0; log < node.swarm.all_logs(); ++log) {
    // A fault that was only in the page cache is gone after a power loss, but its effect is not.
    if (std::ranges::none_of(node.known.files[log].faults, &FileFault::is_in_segment)) continue;
    for (const std::string& directory : directories_of(node, log)) {
      const auto losses =
          accept_recorded_losses(node.machine.operator_process()->files(), directory);
      for (const RecordedLoss& loss : losses.value())
        node.incarnation(log).begin_truncation(loss.first_offset);
    }
  }
}

bool is_refused_as_corrupt(Node& node, const OpenOutcome& outcome) {
  const std::size_t log = node.swarm.number_of(outcome.name);
  KnownFiles& known = node.known.files[log];
  const Status status = outcome.log.ok() ? (*outcome.log)->integrity() : outcome.log.status();
  if (!status.ok()) {
    if (!node.session.notes[log].may_alarm || status.error().code != ErrorCode::kDamaged)
      return false;
    if (outcome.log.ok()) check_shown_records(node, log, **outcome.log);
    return true;
  }
  known.was_repaired = false;
  // An offset or time index may stay missing until a scrub rebuilds it.
  std::erase_if(known.faults, [&](const FileFault& fault) {
    if (fault.file == kSidecarFile) return true;
    const bool is_lazy = fault.file.ends_with(".index") || fault.file.ends_with(".timeindex");
    return fault.kind == Kind::kDerivedRemoved &&
           !(is_lazy && is_present(node.machine.disk(), (*outcome.log)->directory(), fault));
  });
  truncate_faults(node, log, (*outcome.log)->offsets().log_end);
  return false;
}

void count_combinations(Node& node, std::size_t log, const std::string& operation,
                        const std::vector<FileFault>& faults) {
  for (const FileFault& fault : faults) {
    ++node.report.tally.combinations[operation + " with " + std::string(to_string(fault.kind))];
    if (node.swarm.is_internal(log))
      ++node.report.tally
            .combinations[operation + " with corrupt " + node.swarm.name_of(log).topic];
  }
  if (faults.size() > 1) ++node.report.tally.combinations[operation + " with two corrupt files"];
}

}  // namespace oncelog::torture::store_level
