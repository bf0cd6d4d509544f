// Writing one cleaned segment.
#include "txn/log/compaction/group_writer.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "storage/format/batch_header.h"
#include "storage/scheduler/scheduled_files.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"
#include "txn/log/segment/segment_files.h"

namespace oncelog {
namespace {

constexpr std::size_t kBufferBytes = std::size_t{128} << 10;

Offset base_of(const std::vector<std::shared_ptr<LogSegment>>& sources) {
  ONCELOG_ASSERT(!sources.empty());
  return sources.front()->base_offset();
}

/// Makes the decisions that apply to a whole batch.
BatchFate fate_of(const WalkedBatch& walked, bool unread, const CleaningRules& rules) {
  const BatchHeader& header = walked.batch.header;
  if (rules.filter.is_unwanted) return {.keep_empty = true};
  BatchFate fate;
  fate.dead = walked.dead;
  fate.keep_expired_tombstones = unread;
  fate.discard = walked.aborted || (walked.dead && header.has_delete_horizon() &&
                                    header.base_timestamp <= rules.filter.now_ms);
  // Keep the last batch of the cleaned range, so that readers still advance to its end offset.
  fate.keep_empty = rules.producers.is_last_batch(header) || header.next_offset() == rules.end;
  return fate;
}

}  // namespace

GroupWriter::GroupWriter(const CleaningRules& rules, SegmentWalk& walk,
                         std::vector<std::byte>& buffer,
                         std::vector<std::shared_ptr<LogSegment>> sources)
    : rules_(rules),
      walk_(walk),
      build_(base_of(sources), rules.build),
      aborted_(std::make_unique<TxnIndex>(base_of(sources))),
      buffer_(buffer) {
  buffer_.clear();
  out_.sources = std::move(sources);
  changed_ = out_.sources.size() > 1;
}

std::string GroupWriter::path(FileKind kind) const {
  return rules_.directory + '/' + file_name(kind, base_of(out_.sources), FileStage::kCleaned);
}

Result<GroupWriter::Progress> GroupWriter::step(std::int64_t bytes_max) {
  if (!file_) {
    ONCELOG_TRY(discard());  // an aborted pass may have left files
    ONCELOG_TRY_ASSIGN(file_, rules_.files->open(path(FileKind::kLog), OpenMode::kCreateExclusive));
  }
  Result<Progress> progress = process_batches(bytes_max);
  if (!progress.ok()) {
    static_cast<void>(discard());  // the first error is the one that matters
  } else if (*progress == Progress::kSame) {
    ONCELOG_TRY(discard());
  }
  return progress;
}

Result<GroupWriter::Progress> GroupWriter::process_batches(std::int64_t bytes_max) {
  for (std::int64_t bytes = 0; bytes < bytes_max;) {
    ONCELOG_TRY_ASSIGN(const std::optional<WalkedBatch> walked, walk_.next());
    if (walked) {
      bytes += walked->batch.header.size_bytes();
      ONCELOG_TRY(add(*walked));
      continue;
    }
    ++counts_.segments_read;
    walk_.enter_next_segment();
    if (counts_.segments_read < out_.sources.size()) continue;
    if (!changed_) return Progress::kSame;
    ONCELOG_TRY(finish());
    return Progress::kWritten;
  }
  return Progress::kInProgress;
}

Status GroupWriter::add(const WalkedBatch& walked) {
  const ScannedBatch& batch = walked.batch;
  for (const AbortedTxn& txn : walk_.take_entries())
    aborted_->append(txn);
  counts_.bytes_read += batch.header.size_bytes();
  Result<FilteredBatch> filtered = FilteredBatch{};
  const BatchFate fate = fate_of(walked, walk_.has_unread(), rules_);
  if (const Result<RecordBatchView> view = walk_.view(batch); view.ok()) {
    filtered = filter_batch(*view, fate, rules_.filter);
  } else {
    filtered = view.error();
  }
  if (!filtered.ok()) {
    // Copy an unreadable batch unchanged, and continue with the next one.
    counts_.skipped.push_back({batch.header.base_offset, to_string(filtered.error())});
    walk_.mark_unread();
    return append(batch.bytes, batch.header);
  }
  counts_.records_read += filtered->records_read;
  counts_.records_written += filtered->records_kept;
  counts_.records_without_key += filtered->without_key;
  if (filtered->kind == FilteredBatch::Kind::kSame) {
    return append(batch.bytes, batch.header);
  }
  if (!changed_) ONCELOG_TRY(begin_to_write());
  if (filtered->kind == FilteredBatch::Kind::kRemoved) return {};
  ONCELOG_TRY_ASSIGN(const BatchHeader header, decode_header(filtered->bytes.bytes()));
  return append(filtered->bytes.bytes(), header);
}

Status GroupWriter::append(std::span<const std::byte> batch, const BatchHeader& header) {
  const std::int64_t position = written_ + static_cast<std::int64_t>(buffer_.size());
  build_.add({position, header, batch});
  counts_.bytes_written += header.size_bytes();
  if (!changed_) {
    written_ += header.size_bytes();
    return {};
  }
  return write(batch);
}

/// Called at the first change: copies the unchanged prefix of the source segment. This second read
/// may return other bytes than the first, so it is verified too.
Status GroupWriter::begin_to_write() {
  ONCELOG_ASSERT(out_.sources.size() == 1 && buffer_.empty());
  changed_ = true;
  written_ = 0;
  ONCELOG_TRY_ASSIGN(std::shared_ptr<File> source, out_.sources.front()->file());
  source = schedule_file(source, IoClass::kCompaction);
  VerifiedReader prefix(*source, build_.summary());
  while (true) {
    ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, prefix.next());
    if (!batch) return {};
    ONCELOG_TRY(write(batch->bytes));
  }
}

Status GroupWriter::write(std::span<const std::byte> batch) {
  buffer_.insert(buffer_.end(), batch.begin(), batch.end());
  return buffer_.size() >= kBufferBytes ? flush() : Status{};
}

Status GroupWriter::flush() {
  const auto bytes = static_cast<std::int64_t>(buffer_.size());
  if (bytes == 0) return {};
  if (written_ + bytes > kSegmentBytesMax) {
    return make_error(ErrorCode::kUnsupported,
                      "the recompressed records exceed the maximum segment size")
        .at(path(FileKind::kLog));
  }
  ONCELOG_TRY(file_->write_at(written_, buffer_));
  written_ += bytes;
  buffer_.clear();
  return {};
}

Status GroupWriter::finish() {
  ONCELOG_TRY(flush());
  build_.close_time_index();
  out_.file = std::move(file_);
  out_.summary = build_.summary();
  set_aborted(out_.summary, *aborted_);
  out_.indexes = std::make_shared<SegmentIndexes>();
  out_.indexes->offset = build_.take_offset_index();
  out_.indexes->time = build_.take_time_index();
  out_.indexes->txn = std::move(aborted_);
  return {};
}

Status GroupWriter::discard() {
  return remove_cleaned_files(*rules_.files, rules_.directory, base_of(out_.sources));
}

Status save_cleaned(FileSystem& files, const std::string& directory, CleanedSegment& cleaned) {
  const auto path = [&](FileKind kind) {
    return directory + '/' + file_name(kind, cleaned.summary.base_offset, FileStage::kCleaned);
  };
  if (!cleaned.is_synced) {
    // Keep the sources' modification time, which retention uses if records have no usable
    // timestamp.
    ONCELOG_TRY_ASSIGN(const FileStat last, files.stat(cleaned.sources.back()->path(".log")));
    ONCELOG_TRY(cleaned.file->set_modified_ms(last.modified_ms));
    ONCELOG_TRY(cleaned.file->sync());
    cleaned.is_synced = true;
    ONCELOG_TRY(cleaned.file->close());
  }
  ONCELOG_TRY_ASSIGN(cleaned.file, files.open(path(FileKind::kLog), OpenMode::kRead));
  const SegmentIndexes& indexes = *cleaned.indexes;
  ScheduledFiles scheduled(files, IoClass::kCompaction);
  ONCELOG_TRY(write_file(scheduled, path(FileKind::kOffsetIndex), indexes.offset->encode()));
  ONCELOG_TRY(write_file(scheduled, path(FileKind::kTimeIndex), indexes.time->encode()));
  if (!indexes.txn->empty()) {
    ONCELOG_TRY(write_file(scheduled, path(FileKind::kTxnIndex), indexes.txn->encode()));
  }
  return files.sync_directory(directory);
}

}  // namespace oncelog
