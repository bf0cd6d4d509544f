// Looks up a partition's entries, replays those that its segments lack, and checks that no
// truncation or compaction interfered.
#include "recovery/inspect/partition_view.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "recovery/analysis/log_start.h"
#include "recovery/inspect/journal_cache.h"
#include "recovery/journal/journal_target.h"
#include "storage/base/assert.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

/// Returns false if an entry was overwritten before it could be read.
Result<bool> replay_indexed_log(FileSystem& files, const PartitionDirectory& partition,
                                const IndexedLog& log, PatchedFileSystem& view,
                                JournalFindings& findings, KnownEntries* known) {
  ONCELOG_TRY_ASSIGN(const std::vector<IndexedEntry> needed,
                     known != nullptr
                         ? select_unknown_entries(files, partition, log.entries, *known)
                         : select_needed_entries(files, partition.path, log.entries));
  ONCELOG_TRY_ASSIGN(
      auto excerpt,
      read_journal_excerpt(*log.journal, needed, known != nullptr ? &known->copies : nullptr));
  if (!excerpt) return false;
  if (needed.empty()) return true;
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

/// A replay must suspect a corrupt topic id if entries with another one fit the log. They belong to
/// a deleted log if the journal knows the directory's id too, or a running store has accepted it.
Status drop_deleted_logs(FileSystem& files, const PartitionDirectory& partition,
                         std::vector<IndexedLog>& logs) {
  if (logs.empty()) return {};
  ONCELOG_TRY_ASSIGN(const std::optional<Uuid> id, read_topic_id(files, partition.path));
  const auto has_other_id = [&](const IndexedLog& log) { return id && log.topic_id != id->bytes; };
  if (partition.in_use || !std::ranges::all_of(logs, has_other_id))
    std::erase_if(logs, has_other_id);
  return {};
}

/// Returns false if the store interfered.
Result<bool> try_patching(FileSystem& files, JournalIndex& index,
                          const PartitionDirectory& partition, PatchedFileSystem& view,
                          JournalFindings& findings, KnownEntries* known) {
  EncodedEntries* const copies = known != nullptr ? &known->copies : nullptr;
  ONCELOG_TRY_ASSIGN(IndexedPartition found, index.find(*partition.name, copies));
  ONCELOG_TRY(drop_deleted_logs(files, partition, found.logs));
  if (known != nullptr && found.logs.size() != 1) *std::exchange(known, nullptr) = {};
  for (const IndexedLog& log : found.logs) {
    ONCELOG_TRY_ASSIGN(const bool is_read,
                       replay_indexed_log(files, partition, log, view, findings, known));
    if (!is_read) return false;
  }
  const bool has_effect = view.has_patches(partition.path) || !findings.corruption.ok();
  if (!found.corruption.ok()) findings.corruption = found.corruption;
  if (!has_effect) return true;
  ONCELOG_TRY_ASSIGN(const IndexedPartition now, index.find(*partition.name, copies));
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
                                        PatchedFileSystem& view, SegmentWatch* watch,
                                        KnownEntries* known) {
  constexpr int kAttemptsMax = 100;
  // Deleting a segment or a log needs no void entry, and can make an entry look misplaced once.
  int sightings_left = partition.in_use ? 5 : 1;
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    JournalFindings findings;
    const Result<bool> is_valid = try_patching(files, index, partition, view, findings, known);
    if (!is_valid.ok() && is_valid.error().code != ErrorCode::kNotFound) return is_valid.error();
    if (is_valid.ok() && *is_valid && (findings.corruption.ok() || --sightings_left == 0))
      return findings;
    view.discard(partition.path);
    if (known != nullptr) *std::exchange(known, nullptr) = {};
    if (watch != nullptr) watch->reset();
  }
  return make_error(ErrorCode::kBusy, "the log or its journal changed during each of " +
                                          std::to_string(kAttemptsMax) + " attempts to read them")
      .at(partition.path);
}

PartitionView::PartitionView(FileSystem& files, const std::string& directory)
    : watch_(std::make_shared<SegmentWatch>(files, directory)), files_(watch_.get()) {}

Result<PartitionView> PartitionView::open(FileSystem& files, const PartitionDirectory& partition,
                                          KnownEntries* known) {
  if (!may_have_entries(partition)) return PartitionView(files, partition.path);
  return open(files, partition, *JournalCache::index_of(files, partition.data_dir, *partition.name),
              known);
}

Result<PartitionView> PartitionView::open(FileSystem& files, const PartitionDirectory& partition,
                                          JournalIndex& index, KnownEntries* known) {
  PartitionView view(files, partition.path);
  SegmentWatch& watch = *view.watch_;
  view.patched_ = std::make_shared<PatchedFileSystem>(watch, partition.data_dir, partition.in_use);
  view.files_ = view.patched_.get();
  ONCELOG_TRY_ASSIGN(view.journal_,
                     patch_partition(watch, index, partition, *view.patched_, &watch, known));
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

Result<bool> PartitionView::has_only_grown(const PartitionDirectory& partition, int attempt) const {
  ONCELOG_ASSERT(watch_ != nullptr);
  Status same = watch_->confirm(attempt > kExactAttemptsMax);
  if (same.ok() && patched_) same = patched_->confirm();
  if (!same.ok() && same.error().code == ErrorCode::kNotFound) return false;
  ONCELOG_TRY(same);
  if (!partition.name) return true;
  std::vector<std::string> notes;
  CheckpointedState now =
      read_checkpointed_state(watch_->base(), partition.data_dir, *partition.name, notes);
  const PartitionCheckpoints& before = partition.checkpoints;
  // A truncation moves the start from the sidecar to the checkpoint file, so the earlier read may
  // have found it in neither.
  if (attempt == 1 && now.log_start > before.log_start) return false;
  if (now.log_start < before.log_start) {
    ONCELOG_TRY_ASSIGN(now.log_start, read_log_start(watch_->base(), partition.path, now));
  }
  // The earlier read may have missed the entries because the log was in another data directory.
  if ((now.log_start && !before.log_start) || (now.high_watermark && !before.high_watermark))
    return false;
  return now.log_start >= before.log_start && now.high_watermark >= before.high_watermark &&
         now.recovery_point >= before.recovery_point && (now.clean || !before.clean_shutdown);
}

CheckpointedState PartitionView::checkpointed_state(const PartitionDirectory& partition) const {
  CheckpointedState checkpointed = checkpointed_state_of(partition);
  // A running store may truncate the log below that end at any time.
  if (!partition.in_use && journal_.durable_end)
    add_journal_end(checkpointed, *journal_.durable_end);
  return checkpointed;
}

}  // namespace oncelog
