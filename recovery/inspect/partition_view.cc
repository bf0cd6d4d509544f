// Looks up a partition's entries, replays those that its segments lack, and checks that no
// truncation or compaction interfered.
#include "recovery/inspect/partition_view.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "recovery/inspect/journal_cache.h"
#include "recovery/inspect/journal_excerpt.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

/// Returns false if an entry was overwritten before it could be read.
Result<bool> replay_indexed_log(FileSystem& files, const std::string& directory,
                                const IndexedLog& log, PatchedFileSystem& view,
                                JournalFindings& findings) {
  ONCELOG_TRY_ASSIGN(const std::vector<IndexedEntry> needed,
                     select_needed_entries(files, directory, log.entries));
  ONCELOG_TRY_ASSIGN(auto excerpt, read_journal_excerpt(*log.journal, needed));
  if (!excerpt) return false;
  const Result<JournalReplay> replayed = view.replay(std::move(*excerpt));
  if (!replayed.ok()) {
    if (replayed.error().code != ErrorCode::kDamaged) return replayed.error();
    findings.corruption = replayed.error();
    return true;
  }
  for (const ReplayedLog& one : replayed->logs)
    findings.durable_end = std::max(findings.durable_end.value_or(0), one.durable_end);
  return true;
}

/// A void entry precedes every truncation and compaction. If the journal still has the log's last
/// entry and no void entry after it, the segments have only grown or expired since it was found.
bool is_still_live(const IndexedLog& log, const IndexedPartition& now) {
  return std::ranges::any_of(now.logs, [&](const IndexedLog& later) {
    const auto last = std::find(later.entries.rbegin(), later.entries.rend(), log.entries.back());
    return last != later.entries.rend() &&
           std::none_of(later.entries.rbegin(), last,
                        [](const IndexedEntry& entry) { return entry.is_void; });
  });
}

/// Returns false if the store interfered.
Result<bool> try_patching(FileSystem& files, JournalIndex& index,
                          const PartitionDirectory& partition, PatchedFileSystem& view,
                          JournalFindings& findings) {
  ONCELOG_TRY_ASSIGN(const IndexedPartition found, index.find(*partition.name));
  for (const IndexedLog& log : found.logs) {
    ONCELOG_TRY_ASSIGN(const bool is_read,
                       replay_indexed_log(files, partition.path, log, view, findings));
    if (!is_read) return false;
  }
  const bool has_effect = view.has_patches(partition.path) || !findings.corruption.ok();
  if (!found.corruption.ok()) findings.corruption = found.corruption;
  if (!has_effect) return true;
  ONCELOG_TRY_ASSIGN(const IndexedPartition now, index.find(*partition.name));
  return std::ranges::all_of(found.logs,
                             [&](const IndexedLog& log) { return is_still_live(log, now); });
}

bool may_have_entries(const PartitionDirectory& partition) {
  return partition.has_journal && partition.name &&
         !is_broker_directory(to_string(*partition.name));
}

/// The base offset of the segment file after `base`.
Result<std::optional<Offset>> next_segment_base(FileSystem& files, const std::string& directory,
                                                Offset base) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  for (const DirEntry& entry : entries) {
    const std::optional<PartitionFileName> name = parse_file_name(entry.name);
    if (name && name->kind == FileKind::kLog && name->stage == FileStage::kLive &&
        name->base_offset > base) {
      return std::optional(name->base_offset);
    }
  }
  return std::optional<Offset>();
}

}  // namespace

std::string describe_journal_corruption(const Error& corruption) {
  const std::string name = corruption.path.substr(corruption.path.rfind('/') + 1);
  return (name.starts_with(kJournalFile) ? name + ": " : "") + corruption.message;
}

Result<JournalFindings> patch_partition(FileSystem& files, JournalIndex& index,
                                        const PartitionDirectory& partition,
                                        PatchedFileSystem& view) {
  constexpr int kAttemptsMax = 100;
  // Deleting a segment or a log needs no void entry, and can make an entry look misplaced once.
  int sightings_left = partition.in_use ? 5 : 1;
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    JournalFindings findings;
    const Result<bool> is_valid = try_patching(files, index, partition, view, findings);
    if (!is_valid.ok() && is_valid.error().code != ErrorCode::kNotFound) return is_valid.error();
    if (is_valid.ok() && *is_valid && (findings.corruption.ok() || --sightings_left == 0))
      return findings;
    view.discard(partition.path);
  }
  return make_error(ErrorCode::kBusy, "the log or its journal changed during each of " +
                                          std::to_string(kAttemptsMax) + " attempts to read them")
      .at(partition.path);
}

Result<PartitionView> PartitionView::open(FileSystem& files, const PartitionDirectory& partition) {
  if (!may_have_entries(partition)) return PartitionView(files);
  return open(files, partition,
              *JournalCache::index_of(files, partition.data_dir, *partition.name));
}

Result<PartitionView> PartitionView::open(FileSystem& files, const PartitionDirectory& partition,
                                          JournalIndex& index) {
  const auto patched =
      std::make_shared<PatchedFileSystem>(files, partition.data_dir, partition.in_use);
  PartitionView view(*patched);
  view.patched_ = patched;
  ONCELOG_TRY_ASSIGN(view.journal_, patch_partition(files, index, partition, *patched));
  return view;
}

Result<PartitionView> PartitionView::open_for_segment(FileSystem& files,
                                                      const PartitionDirectory& partition,
                                                      Offset base) {
  if (!may_have_entries(partition)) return PartitionView(files);
  ONCELOG_TRY_ASSIGN(const std::optional<Offset> end,
                     next_segment_base(files, partition.path, base));
  if (end && *end <= partition.checkpoints.recovery_point.value_or(0)) return PartitionView(files);
  const auto index = JournalCache::index_of(files, partition.data_dir, *partition.name);
  if (!end) return open(files, partition, *index);
  ONCELOG_TRY_ASSIGN(const IndexedPartition found, index->find(*partition.name));
  for (const IndexedLog& log : found.logs) {
    ONCELOG_TRY_ASSIGN(const bool lacks, lacks_entries(files, partition.path, base, log.entries));
    if (lacks) return open(files, partition, *index);
  }
  return PartitionView(files);
}

CheckpointedState PartitionView::checkpointed_state(const PartitionDirectory& partition) const {
  CheckpointedState checkpointed = checkpointed_state_of(partition);
  // A running store may truncate the log below that end at any time.
  if (!partition.in_use && journal_.durable_end)
    add_journal_end(checkpointed, *journal_.durable_end);
  return checkpointed;
}

}  // namespace oncelog
