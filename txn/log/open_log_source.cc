// Describes an open log from its segment list, on its shard.
#include "txn/log/open_log_source.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "txn/log/maintenance/device_file.h"
#include "txn/log/state/recovery_options.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

/// A reload replaces every segment object before the log accepts appends again.
bool is_in_segment_list(const ReadView& view, const LogSegment& segment) {
  const std::shared_ptr<const SegmentList> list = view.segments();
  const std::size_t index = list->floor(segment.base_offset());
  return index < list->segments.size() && list->segments[index].get() == &segment;
}

}  // namespace

SourceFiles describe_segments(FileSystem& files, const LogCore& log, const SegmentList& segments) {
  SourceFiles source;
  source.file_system = &files;
  source.directory = log.directory();
  for (const std::shared_ptr<LogSegment>& segment : segments.segments) {
    SourceSegment& described = source.segments.emplace_back();
    described.base_offset = segment->base_offset();
    described.bytes = segment->summary().size;
    described.fingerprint = segment->summary().headers_hash;
    described.summary = segment->summary();
    described.object = segment;
    described.has_journaled_bytes = segment->unwritten_tail() != nullptr;
    // Open the file separately: a reload closes the log's descriptor, and a copy should not evict
    // readers' files from the cache.
    described.open = [&files, segment]() -> Result<std::shared_ptr<File>> {
      std::shared_ptr<TailFile> tail = segment->unwritten_tail();
      if (tail == nullptr) return files.open(segment->path(".log"), OpenMode::kRead);
      const auto file = std::make_shared<DeviceFile>(files, segment->path(".log"), std::move(tail));
      ONCELOG_TRY(file->open());
      return std::shared_ptr<File>(file);
    };
    if (segment == segments.segments.back()) continue;
    described.indexes = segment->pinned_indexes();
    described.has_index_files = described.indexes == nullptr;
  }
  return source;
}

/// The generation would also reveal a truncation, but retention and compaction change it too, and
/// must not make a long copy start again.
SourceFiles describe_running_log(FileSystem& files, const LogCore& log) {
  const ReadView& view = log.view();
  SourceFiles source = describe_segments(files, log, *view.segments());
  for (SourceSegment& segment : source.segments) {
    segment.open = [&view, object = segment.object,
                    open = std::move(segment.open)]() -> Result<std::shared_ptr<File>> {
      if (is_in_segment_list(view, *object)) return open();
      return make_error(ErrorCode::kNotFound, "the segment was replaced").at(object->path(".log"));
    };
    segment.accepts_copy = [&view, object = segment.object](File&) -> Result<bool> {
      const auto offsets = view.offsets();
      return offsets.open && !offsets.reloading && is_in_segment_list(view, *object);
    };
  }
  return source;
}

Result<SourceLog> OpenLogSource::describe() {
  ONCELOG_TRY_ASSIGN(admission_, log_.wait_for_admission(LogOperation::kBackup));
  // After a roll, the earlier segments are complete files.
  ONCELOG_TRY_ASSIGN(const Offset end,
                     wait_for<Offset>(log_.route(), [this](const auto& done) { log_.roll(done); }));
  ONCELOG_TRY_ASSIGN(SourceLog log,
                     run_and_wait<SourceLog>(log_.route(), [&] { return describe_below(end); }));
  ONCELOG_TRY_ASSIGN(log.files.other_files, list_backup_files(files_, log.files.directory, end));
  log.files.other_files_version = ++descriptions_;
  return log;
}

Result<SourceLog> OpenLogSource::describe_below(Offset end) const {
  const OffsetSnapshot offsets = log_.view().offsets();
  const std::shared_ptr<const SegmentList> list = log_.view().segments();
  if (list->segments.back()->base_offset() < end) return source_changed(log_.directory());
  // After a truncation inside a batch, the log can start past the end of its last batch.
  const bool has_grown = list->segments.back()->next_offset() > end;
  if (!offsets.open || admission_->is_cancelled() ||
      (has_grown && offsets.local_start.offset > end))
    return source_changed(log_.directory());
  SourceLog log;
  log.files = describe_running_log(files_, log_);
  std::vector<SourceSegment>& segments = log.files.segments;
  std::erase_if(segments, [end](const SourceSegment& one) { return one.base_offset >= end; });
  for (const SourceSegment& segment : segments) {
    if (segment.bytes > 0) log.durable_end = segment.object->next_offset();
  }
  if (log.durable_end > end) return source_changed(log_.directory());  // compaction merged past it
  log.log_start = offsets.local_start.offset;
  log.stored_log_start = log_.data_dir().stored_log_start(log_.name(), offsets.local_start.offset);
  log.log_end = std::max(end, log.log_start);
  segments.emplace_back().base_offset = log.log_end;
  log.is_end_certain = true;
  // Kafka trusts the indexes below the recovery point, and the copy has those of all its batches.
  log.recovery_point = log.durable_end;
  if (log_.embedder_sets_high_watermark()) log.high_watermark = offsets.high_watermark;
  log.epochs = log_.epochs();
  log.producers = std::make_shared<const ProducerCopy>(log_.producers().producers());
  log.producers_end = log_.producers().map_end();
  log.options = recover_options_of(log_.options());
  return log;
}

void OpenLogSource::on_corruption(const SegmentFault& fault) {
  log_.damage().on_read_error("backup", fault.error, fault.unconfirmed_end);
}

Result<Offset> OpenLogSource::confirm(const SourceFiles& described) {
  return run_and_wait<Offset>(log_.route(), [&]() -> Result<Offset> {
    const OffsetSnapshot offsets = log_.view().offsets();
    if (!offsets.open || offsets.reloading) return source_changed(described.directory);
    const std::shared_ptr<const SegmentList> list = log_.view().segments();
    const Offset first_base = list->segments.front()->base_offset();
    // Retention does not cancel the backup, but a full truncation does.
    if (first_base > described.segments.front().base_offset && admission_->is_cancelled())
      return source_changed(described.directory);
    for (const SourceSegment& segment : described.segments) {
      if (segment.object == nullptr || segment.base_offset < first_base) continue;
      const SidecarSegment& now = list->segments.at(list->floor(segment.base_offset))->summary();
      if (now.base_offset != segment.base_offset || now.size != segment.bytes ||
          now.headers_hash != segment.fingerprint) {
        return source_changed(segment.object->path(".log"));
      }
    }
    return first_base;
  });
}

}  // namespace oncelog
