// Describes a log from its files, and detects what its writer changed since.
#include "txn/log/copy/directory_source.h"

#include <algorithm>
#include <cerrno>
#include <map>
#include <optional>
#include <set>
#include <span>

#include "oncelog/forwarding_io.h"

#include "index/text_files.h"
#include "recovery/inspect/committed_loss.h"
#include "recovery/inspect/partition_directory.h"
#include "recovery/plan/intact_batch.h"
#include "recovery/plan/sidecar_match.h"
#include "storage/base/assert.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"
#include "storage/segment/segment_scanner.h"
#include "txn/log/copy/source_checks.h"
#include "txn/log/state/recovery_options.h"

namespace oncelog {
namespace {

/// A missing or invalid file leaves `epochs` unchanged; the rest are rebuilt from the batches.
Status read_source_epochs(FileSystem& files, const std::string& directory,
                          LeaderEpochCache& epochs) {
  constexpr std::int64_t kBytesMax = 1 << 24;
  const auto bytes =
      read_whole_file(files, directory + '/' + std::string(kLeaderEpochFile), kBytesMax);
  if (!bytes.ok()) {
    const ErrorCode code = bytes.error().code;
    return code == ErrorCode::kNotFound || code == ErrorCode::kDamaged ? Status{} : bytes.status();
  }
  auto stored =
      LeaderEpochCache::decode({reinterpret_cast<const char*>(bytes->data()), bytes->size()});
  if (stored.ok() && !stored->entries().empty()) epochs = std::move(stored).value();
  return {};
}

/// Only an unfinished write may be left out of the copy. `scanner` has stopped in `segment`.
Status require_only_unfinished_write(const OpenSegment& segment, const SegmentScanner& scanner,
                                     Offset recovery_point) {
  const auto& invalid = scanner.invalid_batch();
  if (!invalid) return {};
  std::string what = "cannot copy the whole active segment: " + invalid->what;
  if (invalid->kind != InvalidReason::kOffsetOrder && scanner.next_offset() >= recovery_point) {
    if (invalid->kind == InvalidReason::kZeros) return {};
    ONCELOG_TRY_ASSIGN(const bool has_records,
                       may_hold_intact_batch({&segment, 1}, invalid->position));
    if (!has_records) return {};
    // A running writer may have finished this batch, and appended others, since it was scanned.
    SegmentScanner again(*segment.log, {.begin = invalid->position,
                                        .segment_base = segment.base_offset,
                                        .expected_offset = scanner.next_offset()});
    ONCELOG_TRY_ASSIGN(const auto batch, again.next());
    if (batch) return {};
    what += "; intact batches may follow, so repair or recover the log first";
  }
  return make_error(ErrorCode::kDamaged, what)
      .at(segment.log->path(), invalid->position)
      .with_offset(scanner.next_offset());
}

/// Whether a copy of a segment's valid batches has valid batches up to its end.
Result<bool> has_only_valid_batches(File& copy, Offset base_offset) {
  SegmentScanner scanner(copy, {.segment_base = base_offset});
  while (true) {
    ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
    if (!batch) return !scanner.invalid_batch();
  }
}

/// The checkpoints of a copy end where it does, so only the source's show that its end is lost.
void check_against_checkpoints(const PartitionCheckpoints& checkpoints, SourceLog& log) {
  const Offset end =
      std::max(checkpoints.recovery_point.value_or(0), log.high_watermark.value_or(0));
  Offset first = std::max(log.log_end, checkpoints.log_start.value_or(0));
  for (const DamageFinding& loss : log.known_losses)
    first = std::max(first, loss.last_offset + 1);
  if (first >= end) return;
  const std::string what = "the log ends below the checkpointed offset " + std::to_string(end);
  log.known_losses.push_back({DamageFinding::Kind::kShort, {}, -1, first, end - 1, what});
  if (!log.known_corruption.ok()) return;
  log.known_corruption =
      make_error(ErrorCode::kDamaged, what).at(log.files.directory).with_offset(first);
}

bool is_intact_load(FileSystem& files, const LoadedLog& loaded,
                    std::optional<Offset> high_watermark) {
  const ReadableLog readable{loaded.directory, loaded.log_start, loaded.log_end,
                             loaded.sidecar_covers};
  return loaded.report.damage.empty() &&
         find_committed_losses(files, readable, loaded.report, high_watermark).empty();
}

/// A segment that has changed since it was listed gets none, or `confirm` rejects it.
void add_summaries(const LoadedLog& loaded, std::vector<SourceSegment>& segments) {
  for (const LoadedSegment& known : loaded.segments) {
    const SidecarSegment& summary = known.summary;
    const auto found =
        std::ranges::lower_bound(segments, summary.base_offset, {}, &SourceSegment::base_offset);
    if (found != segments.end() && found->base_offset == summary.base_offset &&
        found->bytes == summary.size)
      found->summary = summary;
  }
}

/// Opens a partition's oldest files as soon as it lists them. A load reads them last, when
/// retention may have deleted them.
class OldestFilesFirst final : public ForwardingFileSystem {
 public:
  OldestFilesFirst(FileSystem& files, std::size_t count)
      : ForwardingFileSystem(files), count_(count) {}

  Result<std::vector<DirEntry>> list(const std::string& directory) override {
    ONCELOG_TRY_ASSIGN(std::vector<DirEntry> entries, base().list(directory));
    if (held_.size() >= count_) return entries;
    std::set<std::string> paths;
    for (const DirEntry& entry : entries) {
      const auto name = parse_file_name(entry.name);
      if (name && name->stage == FileStage::kLive && entry.type == FileType::kRegular)
        paths.insert(directory + '/' + entry.name);
    }
    for (auto path = paths.begin(); path != paths.end() && held_.size() < count_; ++path) {
      // The load reports an error if it needs the file.
      if (auto file = base().open(*path, OpenMode::kRead); file.ok()) held_[*path] = *file;
    }
    return entries;
  }
  Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override {
    if (const auto held = held_.find(path); held != held_.end()) return held->second;
    return base().open(path, mode);
  }
  Result<FileStat> stat(const std::string& path) override {
    const auto held = held_.find(path);
    return held != held_.end() ? held->second->stat() : base().stat(path);
  }

 private:
  const std::size_t count_;
  std::map<std::string, std::shared_ptr<File>> held_;
};

RecoverOptions tool_options(FileSystem& files, const std::string& directory, TimestampMs now_ms) {
  RecoverOptions options = offline_recover_options(files, directory);
  options.now_ms = now_ms;
  options.purpose = LoadPurpose::kMaintenance;
  return options;
}

/// Without a sidecar, the source is not loaded, because that would read all of it a second time.
/// These options make the recovery of the copy reach the producers that such a load would.
RecoverOptions options_in_place_of_load(FileSystem& files, const std::string& directory,
                                        TimestampMs now_ms) {
  RecoverOptions options = tool_options(files, directory, now_ms);
  options.is_compacted =
      options.is_compacted || read_cleaner_checkpoint(files, directory).value_or(0) > 0;
  return options;
}

/// Retention can delete the oldest segment during a load, which is cheaper to repeat than a pass.
Result<LoadedLog> load_despite_retention(const PartitionView& view,
                                         const PartitionDirectory& partition, TimestampMs now_ms) {
  constexpr int kLoadsMax = 20;
  constexpr std::size_t kHeldFiles = 32;
  const RecoverOptions as_tool = tool_options(view.files(), partition.path, now_ms);
  for (int attempt = 1;; ++attempt) {
    OldestFilesFirst files(view.files(), attempt == 1 ? 0 : kHeldFiles);
    Result<LoadedLog> loaded =
        load_read_only(files, partition.path, view.checkpointed_state(partition), as_tool);
    if (loaded.ok() || loaded.error().sys_errno != ENOENT || attempt == kLoadsMax) return loaded;
  }
}

}  // namespace

Result<SourceLog> DirectorySource::describe() {
  ++descriptions_;
  is_load_intact_ = false;
  // The checkpoints are read first, so that they cannot be ahead of the segments.
  ONCELOG_TRY_ASSIGN(const PartitionDirectory partition, find_partition(files_, directory_));
  ONCELOG_TRY(require_checkpoints(partition));
  ONCELOG_TRY(require_not_obsolete(files_, partition));
  ONCELOG_TRY_ASSIGN(view_, PartitionView::open(files_, partition));
  const Offset recovery_point = partition.checkpoints.recovery_point.value_or(0);
  Result<std::vector<Offset>> listed = list_base_offsets();
  // A full truncation removes all segments before it creates one.
  if (!listed.ok() && listed.error().code == ErrorCode::kNotFound && partition.in_use)
    return make_error(ErrorCode::kBusy, listed.error().message + "; a truncation may be unfinished")
        .with_cause_of(listed.error())
        .at(directory_);
  ONCELOG_TRY_ASSIGN(const std::vector<Offset> bases, std::move(listed));
  ONCELOG_TRY_ASSIGN(active_, view_.files().open(segment_path(bases.back()), OpenMode::kRead));
  active_base_ = bases.back();
  SourceLog log;
  log.committed_end = log.high_watermark = partition.checkpoints.high_watermark;
  log.files.file_system = &files_;
  log.files.directory = directory_;
  ONCELOG_TRY(add_sealed_segments(bases, recovery_point, log));
  Status checked = add_active_segment(bases.back(), recovery_point, log);
  if (checked.ok()) checked = check_against_sidecar(partition, log);
  if (checked.ok()) check_against_checkpoints(partition.checkpoints, log);
  ONCELOG_TRY(read_source_epochs(files_, directory_, log.epochs));
  ONCELOG_TRY_ASSIGN(const bool is_current, view_.has_only_grown(partition, descriptions_));
  if (!is_current) return source_changed(directory_);
  if (const Status& fault = checked.ok() ? log.known_corruption : checked; fault.ok()) {
    fault_sightings_ = 0;
  } else if (fault.error().sys_errno == 0 && !is_persistent(fault.error(), partition.in_use)) {
    return source_changed(fault.error().path);
  }
  ONCELOG_TRY(checked);
  ONCELOG_TRY_ASSIGN(log.files.other_files, list_backup_files(files_, directory_, log.log_end));
  log.files.other_files_version = static_cast<std::uint64_t>(descriptions_);
  log.stored_log_start = partition.checkpoints.log_start;
  log.log_start = log.stored_log_start.value_or(0);
  if (log.log_end < log.log_start) {  // recovery restarts such a log at its start offset
    log.log_end = log.log_start;
    log.files.segments.emplace_back().base_offset = log.log_start;
  }
  log.recovery_point = std::min(recovery_point, bases.back());
  log.durable_end = log.recovery_point;
  ONCELOG_TRY(read_known_end(log));
  if (log.producers == nullptr)
    log.options = options_in_place_of_load(files_, directory_, clock_.wall_ms());
  log.has_corrupt_journal = !view_.journal().corruption.ok();
  if (log.known_corruption.ok()) log.known_corruption = view_.journal().corruption;
  return log;
}

/// Only the source's sidecar or journal can show that batches or segments are missing, or that an
/// invalid last batch was durable. Fails if the copy would lack the corrupt bytes.
Status DirectorySource::check_against_sidecar(const PartitionDirectory& partition, SourceLog& log) {
  const auto stat = files_.stat(directory_ + '/' + std::string(kSidecarFile));
  if (!stat.ok() && stat.error().code != ErrorCode::kNotFound) return stat.status();
  if (!stat.ok() && !view_.journal().durable_end) return {};
  const Result<LoadedLog> loaded = load_despite_retention(view_, partition, clock_.wall_ms());
  if (!loaded.ok() && loaded.error().code == ErrorCode::kNotFound) return loaded.status();
  // Checking the copy reports segments that overlap or must be split.
  if (!loaded.ok()) return loaded.error().sys_errno != 0 ? loaded.status() : Status{};
  is_load_intact_ = is_intact_load(files_, *loaded, partition.checkpoints.high_watermark);
  if (loaded->may_lack_unsynced_tail && log.high_watermark > log.log_end)
    log.committed_end = log.high_watermark = log.log_end;
  if (loaded->sidecar_covers) log.committed_end.reset();
  add_summaries(*loaded, log.files.segments);
  log.producers = std::make_shared<const ProducerCopy>(loaded->producers.producers());
  log.producers_end = loaded->log_end;
  log.epochs = loaded->epochs;  // those that no batch shows, in case the epoch file is lost
  log.epochs.truncate_from_end(log.files.segments.front().base_offset);
  for (const DamageFinding& finding : loaded->report.damage) {
    // Written since the description.
    if (partition.in_use && finding.first_offset > log.log_end) continue;
    const Error error = make_error(ErrorCode::kDamaged, finding.what)
                            .at(directory_ + '/' + finding.file, finding.position)
                            .with_offset(finding.first_offset);
    if (finding.kind == DamageFinding::Kind::kBad && error.path == active_->path()) return error;
    if (log.known_corruption.ok()) log.known_corruption = error;
    // An invalid batch is copied, and so remains evident.
    const Result<FileStat> file = view_.files().stat(error.path);
    const bool is_missing = finding.kind == DamageFinding::Kind::kShort ||
                            (file.ok() && finding.position >= file->size);
    if (is_missing && finding.last_offset >= finding.first_offset)
      log.known_losses.push_back(finding);
  }
  return {};
}

/// A concurrent write, truncation or compaction can look like corruption or a short read, but not
/// repeatedly in the same place.
bool DirectorySource::is_persistent(const Error& fault, bool in_use) {
  constexpr int kSightingsInUse = 5;  // gives a slow write time to complete
  const bool is_same = fault.path == last_fault_.path && fault.position == last_fault_.position &&
                       fault.offset == last_fault_.offset;
  fault_sightings_ = is_same ? fault_sightings_ + 1 : 1;
  last_fault_ = fault;
  return fault_sightings_ >= (in_use ? kSightingsInUse : 2);
}

Result<Offset> DirectorySource::confirm(const SourceFiles& described) {
  ONCELOG_ASSERT(active_ != nullptr && !described.segments.empty());
  ONCELOG_TRY_ASSIGN(std::vector<Offset> bases, list_base_offsets());
  const Offset first_base = bases.front();
  const Offset active_base = active_base_;
  ONCELOG_TRY_ASSIGN(const bool is_unchanged, is_active_unchanged(active_base, first_base));
  if (!is_unchanged) {
    ++truncations_;
    return source_changed(segment_path(active_base));
  }
  std::erase_if(bases, [active_base](Offset base) { return base > active_base; });
  std::vector<Offset> expected;
  for (const SourceSegment& segment : described.segments) {
    if (segment.base_offset < first_base || segment.base_offset > active_base) continue;
    expected.push_back(segment.base_offset);
    if (segment.base_offset == active_base) continue;
    const Result<SourceSegment> now = describe_sealed(segment.base_offset);
    if (!now.ok() && now.error().sys_errno == ENOENT) continue;  // since the listing
    ONCELOG_TRY(now.status());
    if (now->bytes != segment.bytes || now->fingerprint != segment.fingerprint)
      return source_changed(segment_path(segment.base_offset));
  }
  if (bases != expected) return source_changed(directory_);
  return first_base;
}

/// Lists twice, because one listing can miss a file that is created or renamed meanwhile.
Result<std::vector<Offset>> DirectorySource::list_base_offsets() const {
  std::set<Offset> bases;
  for (const bool is_first : {true, false}) {
    ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, view_.files().list(directory_));
    for (const DirEntry& entry : entries) {
      const auto name = parse_file_name(entry.name);
      if (!name || name->kind != FileKind::kLog) continue;
      // While a .log.swap file exists, the .log files alone may lack records.
      if (name->stage == FileStage::kSwap) {
        return make_error(
                   ErrorCode::kBusy,
                   "a compaction is unfinished; retry, or recover the log if its broker crashed")
            .at(directory_ + '/' + entry.name);
      }
      if (name->stage != FileStage::kLive || entry.type == FileType::kDirectory) continue;
      if (entry.type != FileType::kRegular) {
        return make_error(ErrorCode::kIo, "the segment is a broken link or a special file")
            .at(directory_ + '/' + entry.name);
      }
      if (is_first || name->base_offset < *bases.rbegin()) bases.insert(name->base_offset);
    }
    if (bases.empty())
      return make_error(ErrorCode::kNotFound, "there is no .log file").at(directory_);
  }
  return std::vector(bases.begin(), bases.end());
}

Status DirectorySource::add_sealed_segments(const std::vector<Offset>& bases, Offset recovery_point,
                                            SourceLog& log) const {
  for (std::size_t i = 0; i + 1 < bases.size(); ++i) {
    const std::string path = segment_path(bases[i]);
    Result<SourceSegment> listed = describe_sealed(bases[i]);
    if (!listed.ok() && listed.error().sys_errno == ENOENT) {
      log.files.segments.clear();  // `confirm` fails unless retention has deleted these too
      continue;
    }
    ONCELOG_TRY(listed.status());
    SourceSegment& segment = log.files.segments.emplace_back(std::move(listed).value());
    const bool is_durable = bases[i + 1] <= recovery_point;
    // After a failed sync the bytes may be only in the page cache, and another sync succeeds
    // without writing them.
    segment.may_hard_link = options_.hard_links && is_durable && !view_.is_patched(path);
    segment.has_index_files = is_durable;
    segment.has_journaled_bytes = view_.is_patched(path);
  }
  return {};
}

Status DirectorySource::add_active_segment(Offset base_offset, Offset recovery_point,
                                           SourceLog& log) {
  ScanOptions options;
  options.segment_base = base_offset;
  SegmentScanner scanner(*active_, options);
  last_batch_ = {};
  while (true) {
    ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
    if (!batch) break;
    const auto header = batch->bytes.first(std::min(batch->bytes.size(), kBatchHeaderBytes));
    last_batch_.position = batch->position;
    last_batch_.header.assign(header.begin(), header.end());
  }
  log.log_end = scanner.next_offset();
  ONCELOG_TRY(require_only_unfinished_write({base_offset, active_, scanner.end()}, scanner,
                                            recovery_point));
  SourceSegment& segment = log.files.segments.emplace_back();
  segment.base_offset = base_offset;
  segment.bytes = scanner.position();
  segment.has_journaled_bytes = view_.is_patched(segment_path(base_offset));
  segment.fingerprint = {truncations_, xxh3_64(last_batch_.header)};
  segment.open = [file = active_]() -> Result<std::shared_ptr<File>> { return file; };
  segment.accepts_copy = [base_offset](File& copy) {
    return has_only_valid_batches(copy, base_offset);
  };
  return {};
}

/// An empty last segment marks the log's end if all records are deleted or the sidecar lists it.
Status DirectorySource::read_known_end(SourceLog& log) const {
  if (log.files.segments.back().bytes > 0) return {};
  if (log.log_start == log.log_end) {
    log.is_end_certain = true;
    log.durable_end = 0;
    return {};
  }
  ONCELOG_TRY_ASSIGN(const SidecarFindings found, read_sidecar(files_, directory_));
  if (!found.sidecar) return {};
  const Sidecar& sidecar = *found.sidecar;
  // The writer may have appended and rolled since the directory was listed.
  if (sidecar.active.segment.base_offset != log.log_end &&
      !std::ranges::binary_search(sidecar.sealed, log.log_end, {}, &SidecarSegment::base_offset)) {
    return {};
  }
  log.is_end_certain = true;
  log.durable_end = 0;
  for (const SidecarSegment& sealed : sidecar.sealed) {
    if (sealed.base_offset < log.log_end && sealed.last_offset >= log.log_start)
      log.durable_end = sealed.last_offset + 1;
  }
  return {};
}

/// Any truncation below the described end removes or rewrites the last batch.
Result<bool> DirectorySource::is_active_unchanged(Offset base_offset, Offset first_base) const {
  auto file = view_.files().open(segment_path(base_offset), OpenMode::kRead);
  if (!file.ok() && file.error().code == ErrorCode::kNotFound) {
    if (base_offset >= first_base) return false;
    file = active_;
  }
  ONCELOG_TRY(file.status());
  std::vector<std::byte> header(last_batch_.header.size());
  if (header.empty()) return true;
  const Result<std::size_t> read = (*file)->read_at(last_batch_.position, header);
  if (!read.ok())
    return read.error().code == ErrorCode::kNotFound ? Result<bool>(false) : read.error();
  return *read == header.size() && header == last_batch_.header;
}

/// Size and time alone would miss a rewrite within one tick of the file system's clock.
Result<SourceSegment> DirectorySource::describe_sealed(Offset base_offset) const {
  constexpr std::int64_t kTailBytes = 4096;
  const std::string path = segment_path(base_offset);
  ONCELOG_TRY_ASSIGN(const auto opened, view_.files().open(path, OpenMode::kRead));
  ONCELOG_TRY_ASSIGN(const FileStat stat, opened->stat());
  std::vector<std::byte> tail(static_cast<std::size_t>(std::min(stat.size, kTailBytes)));
  ONCELOG_TRY(opened->read_at(stat.size - std::ssize(tail), tail));
  SourceSegment segment;
  segment.base_offset = base_offset;
  segment.bytes = stat.size;
  segment.fingerprint = {xxh3_64(tail) + truncations_,
                         static_cast<std::uint64_t>(stat.modified_ms)};
  segment.open = [view = view_, path, stat]() -> Result<std::shared_ptr<File>> {
    ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file, view.files().open(path, OpenMode::kRead));
    ONCELOG_TRY_ASSIGN(const FileStat now, file->stat());
    if (now.size == stat.size && now.modified_ms == stat.modified_ms) return file;
    return segment_changed(path);
  };
  return segment;
}

std::string DirectorySource::segment_path(Offset base_offset) const {
  return directory_ + '/' + file_name(FileKind::kLog, base_offset);
}

}  // namespace oncelog
