// Searches batch headers for the earlier batches of producers.
#include "txn/offline/producer_history.h"

#include <algorithm>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "index/producer_snapshot.h"
#include "recovery/plan/segment_seek.h"
#include "storage/segment/file_names.h"
#include "txn/offline/offline_load.h"

namespace oncelog {
namespace {

/// The search includes the oldest known batch, because a snapshot can give it a marker's timestamp.
Offset search_end_of(const ProducerInfo* producer) {
  return producer->batches.front().last_offset + 1;
}

/// Sorted by producer id. Nothing if the log has no valid snapshot at `offset`.
Result<std::optional<ProducerList>> load_sorted_snapshot(FileSystem& files, const LoadedLog& log,
                                                         Offset offset) {
  if (!std::ranges::binary_search(log.snapshots, offset)) return std::optional<ProducerList>();
  Result<ProducerList> saved = load_producer_snapshot(
      files, log.directory + '/' + file_name(FileKind::kSnapshot, offset), offset);
  if (!saved.ok() && saved.error().code == ErrorCode::kDamaged)
    return std::optional<ProducerList>();
  ONCELOG_TRY(saved.status());
  std::ranges::sort(*saved, {}, &ProducerList::value_type::first);
  return std::optional(std::move(saved).value());
}

class HistorySearch {
 public:
  HistorySearch(FileSystem& files, const LoadedLog& log) : files_(files), log_(log) {}

  /// `waiting` is sorted by `search_end_of`.
  Status run(std::vector<ProducerInfo*> waiting) {
    constexpr Offset kWidthMin = 8;
    const Offset first = log_.segments.front().summary.base_offset;
    Offset to = kUnlimited;
    Offset width = 0;
    while (to > first && (!waiting.empty() || !searched_.empty())) {
      if (searched_.empty()) {
        const Offset end = search_end_of(waiting.back());
        if (to - end > width) width = kWidthMin;
        to = std::max(end, first);
      }
      const Offset from = to - std::min(width, to - first);
      for (; !waiting.empty() && search_end_of(waiting.back()) > from; waiting.pop_back())
        searched_.emplace(waiting.back()->producer_id, waiting.back());
      ONCELOG_TRY(search_window(from, to));
      to = from;
      width = std::min(width, kUnlimited / 2) * 2;
    }
    return add_deleted_batches(first);
  }

 private:
  struct Found {
    std::vector<ProducerInfo::Batch> batches;
    bool has_other_epoch = false;
  };

  /// Searches the batches whose last offset is in [`from`, `to`).
  Status search_window(Offset from, Offset to) {
    ONCELOG_TRY_ASSIGN(
        LogWalk walk,
        start_walk(files_, log_, {.from = from, .headers_only = true, .chunk_bytes = 8 << 10}));
    std::unordered_map<ProducerId, Found> found;
    for (;;) {
      ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, walk.next());
      if (const std::optional<InvalidBatch>& invalid = walk.invalid_batch()) {
        return make_error(ErrorCode::kDamaged, invalid->what)
            .at(walk.file().path, invalid->position)
            .with_offset(invalid->expected_offset);
      }
      if (!batch || batch->header.last_offset() >= to) break;
      const auto producer = searched_.find(batch->header.producer_id);
      if (producer != searched_.end() &&
          batch->header.last_offset() < search_end_of(producer->second))
        note(batch->header, *producer->second, found[producer->first]);
    }
    for (const auto& [producer_id, earlier] : found) {
      ProducerInfo& producer = *searched_.at(producer_id);
      prepend(earlier.batches, producer);
      if (earlier.has_other_epoch || producer.batches.size() == kProducerBatchesMax ||
          producer.batches.front().first_sequence == 0)
        searched_.erase(producer_id);
    }
    return {};
  }

  static void note(const BatchHeader& header, const ProducerInfo& producer, Found& found) {
    if (header.producer_epoch != producer.epoch) {
      found = {{}, true};
    } else if (!header.is_control()) {
      if (found.batches.size() == kProducerBatchesMax) found.batches.erase(found.batches.begin());
      found.batches.push_back({header.base_sequence, header.last_sequence(), header.base_offset,
                               header.last_offset(), header.max_timestamp});
    }
  }

  static void prepend(const std::vector<ProducerInfo::Batch>& earlier, ProducerInfo& producer) {
    std::vector<ProducerInfo::Batch>& batches = producer.batches;
    if (!earlier.empty() && earlier.back().last_offset == batches.front().last_offset)
      batches.erase(batches.begin());
    batches.insert(batches.begin(), earlier.begin(), earlier.end());
    if (batches.size() > kProducerBatchesMax)
      batches.erase(batches.begin(), batches.end() - kProducerBatchesMax);
  }

  /// The snapshot at the first segment has each producer's last batch in the deleted ones.
  Status add_deleted_batches(Offset first) {
    if (searched_.empty()) return {};
    ONCELOG_TRY_ASSIGN(const auto saved, load_sorted_snapshot(files_, log_, first));
    if (!saved) return {};
    for (const auto& [producer_id, entry] : *saved) {
      const auto producer = searched_.find(producer_id);
      if (producer != searched_.end() && producer->second->epoch == entry.epoch)
        prepend(describe_producer(producer_id, entry).batches, *producer->second);
    }
    return {};
  }

  FileSystem& files_;
  const LoadedLog& log_;
  std::unordered_map<ProducerId, ProducerInfo*> searched_;
};

/// A producer that has expired starts again at sequence 0, and its earlier batches cannot be
/// retried.
void drop_batches_before_restart(ProducerInfo& producer) {
  std::vector<ProducerInfo::Batch>& batches = producer.batches;
  const auto restart =
      std::ranges::find(batches.rbegin(), batches.rend(), 0, &ProducerInfo::Batch::first_sequence);
  if (restart != batches.rend()) batches.erase(batches.begin(), restart.base() - 1);
}

/// Drops the batches from before a producer's expiry, which the snapshots between them show.
Status drop_expired_batches(FileSystem& files, const LoadedLog& log,
                            std::span<ProducerInfo* const> producers) {
  for (const Offset offset : log.snapshots) {
    const auto spans = [offset](const ProducerInfo* producer) {
      return producer->batches.front().last_offset < offset &&
             producer->batches.back().last_offset >= offset;
    };
    if (std::ranges::none_of(producers, spans)) continue;
    ONCELOG_TRY_ASSIGN(const auto saved, load_sorted_snapshot(files, log, offset));
    if (!saved) continue;
    for (ProducerInfo* const producer : producers) {
      if (!spans(producer)) continue;
      const std::optional<ProducerEntry> entry = find_producer(*saved, producer->producer_id);
      if (entry && entry->batch_count > 0) continue;
      std::erase_if(producer->batches, [offset](const ProducerInfo::Batch& batch) {
        return batch.last_offset < offset;
      });
    }
  }
  return {};
}

/// Whether the oldest batch may come from a snapshot that was written after a marker.
bool may_have_marker_timestamp(const LoadedLog& log, const ProducerInfo& producer) {
  const std::vector<ProducerInfo::Batch>& batches = producer.batches;
  if (batches.empty()) return false;
  const auto snapshot = std::ranges::upper_bound(log.snapshots, batches.front().last_offset);
  if (snapshot == log.snapshots.end()) return false;
  if (batches.size() > 1) return *snapshot <= batches[1].last_offset;
  // A log can have very many producers that wrote one batch and no marker.
  return producer.coordinator_epoch != kNoCoordinatorEpoch || batches.front().first_sequence != 0;
}

/// Leaves `batch` unchanged if compaction has removed it.
Status read_batch_timestamp(FileSystem& files, const LoadedLog& log, const LoadedSegment& segment,
                            ProducerInfo::Batch& batch) {
  ONCELOG_TRY_ASSIGN(const auto file,
                     files.open(log.directory + '/' + segment.log_file, OpenMode::kRead));
  SegmentScanner scanner(
      *file, {.begin = find_position(files, indexed_segment(*file, segment), {batch.last_offset}),
              .end = segment.summary.size,
              .segment_base = segment.summary.base_offset,
              .headers_only = true,
              .chunk_bytes = 8 << 10});
  for (;;) {
    ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> found, scanner.next());
    if (!found || found->header.last_offset() > batch.last_offset) return {};
    if (found->header.last_offset() < batch.last_offset) continue;
    batch.timestamp = found->header.max_timestamp;
    return {};
  }
}

Status take_batches_from_full_scan(FileSystem& files, const OfflineLog& loaded,
                                   std::span<ProducerInfo* const> producers) {
  const std::string& path = loaded.directory.path;
  ONCELOG_TRY_ASSIGN(const LoadedLog full,
                     load_read_only(files, path, loaded.view.checkpointed_state(loaded.directory),
                                    inspection_options(files, path, ExpiredProducers::kDropped)));
  for (ProducerInfo* const producer : producers) {
    const std::optional<ProducerEntry> entry = full.producers.find(producer->producer_id);
    // A running broker may have appended since the first load.
    if (entry && entry->batch_count > 0 &&
        entry->cached().back().last_offset == producer->batches.back().last_offset)
      producer->batches = describe_producer(producer->producer_id, *entry).batches;
  }
  return {};
}

Status add_skipped_batches(FileSystem& files, const OfflineLog& loaded,
                           std::span<ProducerInfo> producers) {
  const LoadedLog& log = loaded.log;
  std::vector<ProducerInfo*> incomplete;
  for (ProducerInfo& producer : producers) {
    if (!producer.batches.empty() && producer.batches.front().first_sequence != 0 &&
        search_end_of(&producer) <= log.report.trusted_end)
      incomplete.push_back(&producer);
  }
  if (incomplete.empty()) return {};
  std::ranges::sort(incomplete, {}, search_end_of);
  ONCELOG_TRY(HistorySearch(files, log).run(incomplete));
  ONCELOG_TRY(drop_expired_batches(files, log, incomplete));
  const Offset cleaned_end = read_cleaner_checkpoint(files, log.directory).value_or(kUnlimited);
  const auto may_lack_removed_batches = [&](const ProducerInfo* producer) {
    const ProducerInfo::Batch& oldest = producer->batches.front();
    return oldest.first_offset < cleaned_end ||
           (producer->batches.size() < kProducerBatchesMax && oldest.first_sequence != 0);
  };
  if (cleaned_end <= log.segments.front().summary.base_offset ||
      std::ranges::none_of(incomplete, may_lack_removed_batches))
    return {};
  return take_batches_from_full_scan(files, loaded, incomplete);
}

/// A snapshot gives a producer's last batch the timestamp of a later marker. This takes it from the
/// batch's header instead, or from the oldest snapshot if the batch is deleted.
Status correct_oldest_timestamps(FileSystem& files, const LoadedLog& log,
                                 std::span<ProducerInfo> producers) {
  std::vector<ProducerInfo*> deleted;
  for (ProducerInfo& producer : producers) {
    if (!may_have_marker_timestamp(log, producer)) continue;
    ProducerInfo::Batch& oldest = producer.batches.front();
    const auto segment =
        std::ranges::upper_bound(log.segments, oldest.last_offset, {}, &LoadedSegment::next_offset);
    if (oldest.last_offset < log.segments.front().summary.base_offset) {
      deleted.push_back(&producer);
    } else if (segment != log.segments.end()) {
      ONCELOG_TRY(read_batch_timestamp(files, log, *segment, oldest));
    }
  }
  if (deleted.empty()) return {};
  ONCELOG_TRY_ASSIGN(const auto saved,
                     load_sorted_snapshot(files, log, log.segments.front().summary.base_offset));
  if (!saved) return {};
  for (ProducerInfo* const producer : deleted) {
    ProducerInfo::Batch& oldest = producer->batches.front();
    const std::optional<ProducerEntry> entry = find_producer(*saved, producer->producer_id);
    if (entry && entry->batch_count > 0 && entry->cached().back().last_offset == oldest.last_offset)
      oldest.timestamp = entry->cached().back().timestamp;
  }
  return {};
}

}  // namespace

Status complete_cached_batches(FileSystem& files, const OfflineLog& loaded,
                               std::span<ProducerInfo> producers) {
  if (loaded.log.report.sidecar_used) return {};
  ONCELOG_TRY(add_skipped_batches(files, loaded, producers));
  std::ranges::for_each(producers, drop_batches_before_restart);
  return correct_oldest_timestamps(files, loaded.log, producers);
}

}  // namespace oncelog
