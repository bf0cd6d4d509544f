// Scans one segment with its journaled batches, from and to the positions that a selection needs.
#include "txn/internal/segment_file_scanner.h"

#include <algorithm>
#include <string>

#include "recovery/plan/segment_seek.h"
#include "storage/format/batch_header.h"
#include "storage/segment/segment_scanner.h"
#include "txn/offline/next_batch.h"
#include "txn/offline/offline_state.h"
#include "txn/offline/segment_view.h"

namespace oncelog {
namespace {

/// The CRC does not cover a base offset, so only the next batch confirms that a selection has
/// ended.
constexpr int kBatchesPastSelectionMax = 2;

/// Null unless the file still begins with the batches that were loaded.
const LoadedSegment* find_loaded_segment(const OfflineLog* loaded, File& file, Offset base_offset) {
  if (loaded == nullptr) return nullptr;
  const std::vector<LoadedSegment>& segments = loaded->log.segments;
  const auto found = std::ranges::lower_bound(
      segments, base_offset, {}, [](const LoadedSegment& one) { return one.summary.base_offset; });
  const bool is_same = found != segments.end() && file.path().ends_with('/' + found->log_file) &&
                       confirm_segment(file, found->summary).ok();
  return is_same ? &*found : nullptr;
}

/// As `find_position`, but 0 unless the batch there has a valid CRC.
std::int64_t find_valid_batch(FileSystem& files, const IndexedSegment& segment,
                              const SeekTarget& target) {
  const std::int64_t position = find_position(files, segment, target);
  if (position == 0) return 0;
  SegmentScanner scanner(
      segment.log,
      {.begin = position, .segment_base = segment.base_offset, .chunk_bytes = kBatchHeaderBytes});
  const Result<std::optional<ScannedBatch>> batch = scanner.next();
  return batch.ok() && *batch ? position : 0;
}

}  // namespace

struct SegmentFileScanner::State {
  /// A batch that is out of order may be intact, because the base offset before it was raised.
  std::optional<InvalidBatch> invalid_batch() const {
    std::optional<InvalidBatch> found = scanner->invalid_batch();
    if (found && found->kind == InvalidReason::kOffsetOrder)
      found->expected_offset = std::min(found->expected_offset, end_without_gap);
    return found;
  }
  State(FileSystem& file_system, std::shared_ptr<File> opened, const ScanOptions& scan)
      : files(file_system), file(std::move(opened)), options(scan), offset_min(scan.segment_base) {
    restart();
  }
  void restart() { scanner = std::make_unique<SegmentScanner>(*file, options); }
  void skip_rest(std::int64_t position, std::int64_t end) {
    skipped_bytes += end - position;
    options.begin = options.end = end;
    restart();
  }

  FileSystem& files;
  std::shared_ptr<File> file;
  ScanOptions options;
  std::unique_ptr<SegmentScanner> scanner;
  Status at_end;  // returned after the last batch
  std::optional<Offset> selection_end;
  int batches_past_selection = 0;
  std::int64_t skipped_bytes = 0;
  Offset end_without_gap = kUnlimited;  // of the last batch, had no gap preceded it
  /// The lowest base offset that a search accepts. It counts the offsets of the batches before the
  /// first invalid one, because their base offsets may be raised, and later ones may be in a value.
  Offset offset_min;
  bool has_skipped = false;
};

Result<SegmentFileScanner> SegmentFileScanner::open(FileSystem& files, const PartitionFile& segment,
                                                    const BatchScanOptions& options) {
  for (const std::int64_t value : {segment.base_offset, options.end_position.value_or(0)}) {
    if (value >= 0) continue;
    return make_error(ErrorCode::kInvalidArgument,
                      "negative base offset or end position: " + std::to_string(value))
        .at(segment.path);
  }
  ONCELOG_TRY_ASSIGN(const SegmentView viewed, view_segment(files, segment.path));
  ONCELOG_TRY_ASSIGN(auto file, viewed.view.files().open(viewed.path, OpenMode::kRead));
  const ScanOptions scan{.end = options.end_position.value_or(-1),
                         .segment_base = segment.base_offset,
                         .headers_only = options.headers_only};
  auto state = std::make_shared<State>(files, std::move(file), scan);
  if (!options.end_position) state->at_end = viewed.journal_corruption;
  return SegmentFileScanner(std::move(state));
}

Status SegmentFileScanner::select(const BatchSelection& selection, const OfflineLog* loaded) {
  State& state = *state_;
  File& file = *state.file;
  const Offset base = state.options.segment_base;
  ONCELOG_TRY_ASSIGN(const FileStat stat, file.stat());
  if (base >= selection.to) {
    state.skip_rest(0, stat.size);
    return {};
  }
  const LoadedSegment* const known = find_loaded_segment(loaded, file, base);
  if (known != nullptr && (known->next_offset <= selection.from ||
                           known->summary.largest_timestamp < selection.from_time)) {
    state.options.begin = known->summary.size;
    state.options.expected_offset = known->next_offset;
  } else {
    const IndexedSegment indexed =
        known != nullptr ? indexed_segment(file, *known) : IndexedSegment{file, base, stat.size};
    state.options.begin =
        find_valid_batch(state.files, indexed, {selection.from, selection.from_time});
  }
  state.skipped_bytes = state.options.begin;
  state.selection_end = selection.to;
  state.restart();
  return {};
}

std::int64_t SegmentFileScanner::skipped_bytes() const {
  return state_->skipped_bytes;
}

Result<std::optional<SegmentBatch>> SegmentFileScanner::next() {
  State& state = *state_;
  if (state.selection_end) {
    if (state.batches_past_selection == kBatchesPastSelectionMax)
      state.skip_rest(state.scanner->position(), state.scanner->end());
    state.scanner->set_chunk_bytes(
        growing_chunk_bytes(state.scanner->position() - state.options.begin));
  }
  const Offset expected = state.scanner->next_offset();
  ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, state.scanner->next());
  if (!batch) {
    state.selection_end.reset();
    const std::optional<InvalidBatch>& invalid_batch = state.scanner->invalid_batch();
    if (!invalid_batch || invalid_batch->kind == InvalidReason::kZeros) ONCELOG_TRY(state.at_end);
    return std::optional<SegmentBatch>();
  }
  state.end_without_gap = expected + batch->header.last_offset_delta + 1;
  if (!state.has_skipped) {  // with `headers_only`, either field may be corrupt
    state.offset_min +=
        std::min(Offset{batch->header.last_offset_delta} + 1, Offset{batch->header.record_count});
  }
  if (batch->header.base_offset >= state.selection_end.value_or(kUnlimited))
    ++state.batches_past_selection;
  return std::optional(SegmentBatch{batch->position, batch->header, batch->bytes});
}

std::optional<InvalidBytes> SegmentFileScanner::invalid() const {
  const std::optional<InvalidBatch> invalid_batch = state_->invalid_batch();
  if (!invalid_batch) return std::nullopt;
  return InvalidBytes{invalid_batch->position, invalid_batch->expected_offset,
                      invalid_batch->kind == InvalidReason::kZeros, invalid_batch->what};
}

Result<std::int64_t> SegmentFileScanner::skip_invalid() {
  State& state = *state_;
  const std::optional<InvalidBatch> invalid_batch = state.invalid_batch();
  if (!invalid_batch) return state.scanner->position();
  state.has_skipped = true;
  ScanOptions& options = state.options;
  options.end = state.scanner->end();
  const OpenSegment segment{options.segment_base, state.file, options.end};
  ONCELOG_TRY_ASSIGN(options.begin, find_next_batch(segment, *invalid_batch, state.offset_min));
  options.expected_offset = -1;
  options.chunk_bytes = 64 << 10;  // the next invalid batch may be near
  state.restart();
  return options.begin;
}

}  // namespace oncelog
