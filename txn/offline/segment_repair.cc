// A replacement is written under a temporary name, verified, synced and renamed over its segment.
// No other file changes, so a crash leaves either the old or the new segment.
#include "oncelog/segment_repair.h"

#include <algorithm>
#include <cerrno>
#include <optional>
#include <utility>

#include "oncelog/partition_directory.h"

#include "index/sidecar.h"
#include "recovery/plan/sidecar_match.h"
#include "recovery/plan/verified_reader.h"
#include "storage/io/read_only_file.h"
#include "storage/scheduler/scheduled_files.h"
#include "storage/segment/copy_bytes.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"
#include "storage/segment/segment_scanner.h"
#include "txn/log/maintenance/device_file.h"

namespace oncelog {
namespace {

constexpr std::size_t kDeviceReadBytes = 1 << 20;

/// Lets a scanner read the response to a fetch.
class FetchedBatches final : public ReadOnlyFile {
 public:
  explicit FetchedBatches(std::span<const std::byte> bytes) : bytes_(bytes) {}

  Result<std::size_t> read_at(std::int64_t position, std::span<std::byte> into) override {
    const auto rest = bytes_.subspan(std::min(static_cast<std::size_t>(position), bytes_.size()));
    const std::size_t count = std::min(rest.size(), into.size());
    std::ranges::copy(rest.first(count), into.begin());
    return count;
  }
  Result<FileStat> stat() override { return FileStat{.size = std::ssize(bytes_)}; }
  const std::string& path() const noexcept override { return path_; }

 private:
  const std::span<const std::byte> bytes_;
  const std::string path_;
};

bool is_lost_or_unreadable(const Error& error) {
  return error.code == ErrorCode::kNotFound || error.sys_errno == EIO;
}

Error no_replacement_error() {
  return make_error(ErrorCode::kInvalidArgument, "no replacement of a segment has begun");
}

Result<Sidecar> load_summaries(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY_ASSIGN(SidecarFindings found, read_sidecar(files, directory));
  if (found.sidecar) return std::move(*found.sidecar);
  return make_error(ErrorCode::kUnsupported, "the segment summaries are missing or corrupt")
      .at(directory + '/' + std::string(kSidecarFile));
}

/// Deleted segments stay in the sidecar until it is saved again.
std::vector<SidecarSegment> summaries_from(const Sidecar& sidecar, Offset log_start) {
  std::vector<SidecarSegment> summaries = sidecar.sealed;
  summaries.push_back(sidecar.active.segment);
  auto first = summaries.begin();
  while (first + 1 != summaries.end() && (first + 1)->base_offset <= log_start)
    ++first;
  return {first, summaries.end()};
}

/// Fails if the summaries may describe other segments than those in `directory`.
Status check_segment_names(FileSystem& files, const std::string& directory, const Sidecar& sidecar,
                           std::span<const SidecarSegment> summaries) {
  const auto interrupted = [&] {
    return make_error(ErrorCode::kUnsupported, "a compaction was interrupted").at(directory);
  };
  if (!sidecar.replaced.empty()) return interrupted();
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  for (const DirEntry& entry : entries) {
    const std::optional<PartitionFileName> name = parse_file_name(entry.name);
    if (!name) continue;
    if (name->stage == FileStage::kSwap) return interrupted();
    const Offset base = name->base_offset;
    if (name->kind == FileKind::kLog && name->stage == FileStage::kLive &&
        base > summaries.front().base_offset && base < sidecar.active.offset &&
        !std::ranges::binary_search(summaries, base, {}, &SidecarSegment::base_offset))
      return make_error(ErrorCode::kUnsupported, "the segment has no summary")
          .at(directory + '/' + entry.name);
  }
  return {};
}

/// Fails if the last summarized segment has also lost batches that were appended after its summary.
/// Its replacement would leave a gap before the next segment, which looks like compaction.
Status check_unsummarized_end(FileSystem& files, const std::string& directory,
                              const SidecarSegment& summary, Offset log_start) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  std::optional<Offset> next_base;
  for (const DirEntry& entry : entries) {
    const std::optional<PartitionFileName> name = parse_file_name(entry.name);
    if (name && name->kind == FileKind::kLog && name->stage == FileStage::kLive &&
        name->base_offset > summary.base_offset)
      next_base = std::min(name->base_offset, next_base.value_or(name->base_offset));
  }
  if (!next_base || *next_base <= std::max(end_offset_of(summary), log_start)) return {};
  const std::string path = directory + '/' + file_name(FileKind::kLog, summary.base_offset);
  const Result<FileStat> stat = files.stat(path);
  if (!stat.ok() && stat.error().code != ErrorCode::kNotFound) return stat.error();
  if (stat.ok() && stat->size >= summary.size) return {};
  return make_error(ErrorCode::kUnsupported, "the segment has lost batches that have no summary")
      .at(path)
      .with_offset(end_offset_of(summary));
}

/// Follows the valid batches at the start of a segment that is being replaced. If the replacement
/// lacks one, the summary may be outdated, and the swap could delete records.
class ReplacedBatches {
 public:
  ReplacedBatches(File* file, Offset base_offset) : file_(file) {
    if (file != nullptr) scanner_.emplace(*file, ScanOptions{.segment_base = base_offset});
  }

  /// Takes each batch of the replacement, and null for the end of a sealed segment. The fields
  /// outside the CRC may differ.
  Status compare(const BatchHeader* replacement) {
    if (!scanner_) return {};
    const Result<std::optional<ScannedBatch>> read = scanner_->next();
    if (!read.ok() && !is_lost_or_unreadable(read.error())) return read.error();
    const std::optional<ScannedBatch> old = read.ok() ? *read : std::nullopt;
    if (!old) {
      scanner_.reset();
      return {};
    }
    if (replacement != nullptr && replacement->crc == old->header.crc &&
        replacement->batch_length == old->header.batch_length)
      return {};
    return make_error(ErrorCode::kUnsupported,
                      "the segment has a valid batch that its summary does not describe")
        .at(file_->path(), old->position)
        .with_offset(old->header.base_offset);
  }

 private:
  File* const file_;
  std::optional<SegmentScanner> scanner_;
};

}  // namespace

class SegmentRepair::Impl {
 public:
  struct Replacement {
    std::size_t index = 0;
    std::shared_ptr<File> file = nullptr;  ///< null unless one has begun
    std::int64_t size = 0;
    Offset next_offset = kNoOffset;
  };

  Impl(FileSystem& files, std::string directory, Sidecar sidecar,
       std::vector<SidecarSegment> summaries);

  const std::vector<SummarizedSegment>& segments() const { return segments_; }
  const Replacement& replacement() const { return replacement_; }
  Status check_index(std::size_t index) const;
  Status check(std::size_t index, const std::function<bool(std::int64_t)>& on_read) const;
  Status begin(std::size_t index);
  Status append(std::span<const std::byte> batches);
  Status commit();
  Status discard();

 private:
  bool is_sealed(std::size_t index) const { return index + 1 < summaries_.size(); }
  std::string temp_path() const { return directory_ + '/' + temp_file_name("segment"); }
  Status verify_replacement(File* old) const;
  Status keep_tail_and_age(File& old) const;

  mutable ScheduledFiles files_;
  const std::string directory_;
  const Sidecar sidecar_;
  const std::vector<SidecarSegment> summaries_;
  std::vector<SummarizedSegment> segments_;  // one for each summary
  Replacement replacement_;
};

SegmentRepair::Impl::Impl(FileSystem& files, std::string directory, Sidecar sidecar,
                          std::vector<SidecarSegment> summaries)
    : files_(files, IoClass::kRepair),
      directory_(std::move(directory)),
      sidecar_(std::move(sidecar)),
      summaries_(std::move(summaries)) {
  for (const SidecarSegment& summary : summaries_) {
    segments_.push_back({directory_ + '/' + file_name(FileKind::kLog, summary.base_offset),
                         summary.base_offset, end_offset_of(summary), summary.size});
  }
}

Status SegmentRepair::Impl::check_index(std::size_t index) const {
  if (index < segments_.size()) return {};
  return make_error(ErrorCode::kInvalidArgument, "segment index " + std::to_string(index) +
                                                     " is out of range: the log has " +
                                                     std::to_string(segments_.size()) + " segments")
      .at(directory_);
}

Status SegmentRepair::Impl::check(std::size_t index,
                                  const std::function<bool(std::int64_t)>& on_read) const {
  const SummarizedSegment& segment = segments_[index];
  DeviceFile file(files_, segment.path);
  ONCELOG_TRY_ASSIGN(const FileStat stat, file.stat());
  if (stat.size < segment.size || (stat.size > segment.size && is_sealed(index))) {
    return make_error(ErrorCode::kDamaged, "the segment has " + std::to_string(stat.size) +
                                               " bytes, not " + std::to_string(segment.size))
        .at(segment.path, std::min(stat.size, segment.size));
  }
  VerifiedReader reader(file, summaries_[index], {.chunk_bytes = kDeviceReadBytes});
  std::int64_t reported = 0;
  for (bool is_at_end = false; !is_at_end;) {
    ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, reader.next());
    is_at_end = !batch;
    const std::int64_t bytes = reader.position() - reported;
    if (!is_at_end && std::cmp_less(bytes, kDeviceReadBytes)) continue;
    reported += bytes;
    if (on_read && !on_read(bytes))
      return make_error(ErrorCode::kBusy, "the check was stopped").at(segment.path, reported);
  }
  return {};
}

Status SegmentRepair::Impl::begin(std::size_t index) {
  ONCELOG_TRY(discard());
  ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file,
                     files_.open(temp_path(), OpenMode::kCreateExclusive));
  replacement_ = {index, std::move(file), 0, segments_[index].base_offset};
  return {};
}

Status SegmentRepair::Impl::append(std::span<const std::byte> batches) {
  const SummarizedSegment& segment = segments_[replacement_.index];
  const std::int64_t missing = segment.size - replacement_.size;
  FetchedBatches fetched(batches);
  SegmentScanner scanner(
      fetched, {.segment_base = segment.base_offset, .expected_offset = replacement_.next_offset});
  const auto mismatch = [&](const std::string& what) {
    return make_error(ErrorCode::kCorruptBatch, "cannot replace the segment: " + what)
        .at(segment.path, replacement_.size + scanner.position())
        .with_offset(scanner.next_offset());
  };
  while (scanner.position() < missing) {
    ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, scanner.next());
    if (!batch) {
      const std::optional<InvalidBatch>& invalid = scanner.invalid_batch();
      // The first bytes of a base offset are usually zeros.
      const bool is_incomplete =
          !invalid || invalid->kind == InvalidReason::kTruncated ||
          std::ssize(batches) - scanner.position() < std::int64_t{kBatchLogOverheadBytes};
      if (!is_incomplete) return mismatch(invalid->what);
      if (scanner.position() == 0) return mismatch("there is no complete batch");
      break;
    }
    const bool has_room = batch->end() < missing && scanner.next_offset() < segment.end_offset;
    const bool is_last = batch->end() == missing && scanner.next_offset() == segment.end_offset;
    if (!has_room && !is_last) {
      return mismatch("the batches do not end at offset " + std::to_string(segment.end_offset) +
                      " after " + std::to_string(segment.size) + " bytes");
    }
  }
  ONCELOG_TRY(replacement_.file->write_at(
      replacement_.size, batches.first(static_cast<std::size_t>(scanner.position()))));
  replacement_.size += scanner.position();
  replacement_.next_offset = scanner.next_offset();
  return {};
}

Status SegmentRepair::Impl::verify_replacement(File* old) const {
  const SidecarSegment& summary = summaries_[replacement_.index];
  VerifiedReader reader(*replacement_.file, summary);
  ReplacedBatches replaced(old, summary.base_offset);
  Status is_covered;  // counts only if the replacement matches
  for (;;) {
    const Result<std::optional<ScannedBatch>> read = reader.next();
    if (!read.ok() && read.error().code != ErrorCode::kDamaged) return read.error();
    if (!read.ok()) {
      return make_error(ErrorCode::kCorruptBatch,
                        "the replacement does not match the segment's summary")
          .at(segments_[replacement_.index].path, read.error().position)
          .with_offset(summary.base_offset);
    }
    const std::optional<ScannedBatch>& batch = *read;
    if (!batch) break;
    if (is_covered.ok()) is_covered = replaced.compare(&batch->header);
  }
  ONCELOG_TRY(is_covered);
  return is_sealed(replacement_.index) ? replaced.compare(nullptr) : Status();
}

/// Retention uses the modification time of a segment that has no timestamps.
Status SegmentRepair::Impl::keep_tail_and_age(File& old) const {
  ONCELOG_TRY_ASSIGN(const FileStat stat, old.stat());
  const std::int64_t end = replacement_.size;
  if (!is_sealed(replacement_.index) && stat.size > end)
    ONCELOG_TRY(copy_bytes(old, end, stat.size, *replacement_.file, end));
  return replacement_.file->set_modified_ms(stat.modified_ms);
}

Status SegmentRepair::Impl::commit() {
  const std::string& path = segments_[replacement_.index].path;
  const Result<std::shared_ptr<File>> old = files_.open(path, OpenMode::kRead);
  if (!old.ok() && old.error().code != ErrorCode::kNotFound) return old.error();
  ONCELOG_TRY(verify_replacement(old.ok() ? old->get() : nullptr));
  if (old.ok()) ONCELOG_TRY(keep_tail_and_age(**old));
  ONCELOG_TRY(replacement_.file->sync());
  ONCELOG_TRY(replacement_.file->close());
  ONCELOG_TRY_ASSIGN(const Sidecar current, load_summaries(files_, directory_));
  if (current != sidecar_)
    return make_error(ErrorCode::kBusy, "the log was modified during its repair").at(directory_);
  ONCELOG_TRY(files_.rename(temp_path(), path));
  replacement_ = {};
  return files_.sync_directory(directory_);
}

Status SegmentRepair::Impl::discard() {
  replacement_ = {};
  return remove_if_exists(files_, temp_path());
}

Result<std::unique_ptr<SegmentRepair>> SegmentRepair::open(FileSystem& files,
                                                           const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const PartitionDirectory partition, find_partition(files, directory));
  ONCELOG_TRY_ASSIGN(Sidecar sidecar, load_summaries(files, directory));
  const Offset log_start = std::max(sidecar.log_start, partition.checkpoints.log_start.value_or(0));
  std::vector<SidecarSegment> summaries = summaries_from(sidecar, log_start);
  ONCELOG_TRY(check_segment_names(files, directory, sidecar, summaries));
  ONCELOG_TRY(check_unsummarized_end(files, directory, sidecar.active.segment, log_start));
  // Retention may have deleted the segment that was active when the sidecar was saved.
  const SidecarSegment& active = sidecar.active.segment;
  if (active.base_offset < log_start && end_offset_of(active) <= log_start) {
    const Result<FileStat> found =
        files.stat(directory + '/' + file_name(FileKind::kLog, active.base_offset));
    if (!found.ok() && found.error().code == ErrorCode::kNotFound) summaries.clear();
  }
  return std::unique_ptr<SegmentRepair>(new SegmentRepair(
      std::make_unique<Impl>(files, directory, std::move(sidecar), std::move(summaries))));
}

SegmentRepair::SegmentRepair(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

SegmentRepair::~SegmentRepair() = default;

const std::vector<SummarizedSegment>& SegmentRepair::segments() const {
  return impl_->segments();
}

Status SegmentRepair::check(std::size_t index,
                            const std::function<bool(std::int64_t bytes)>& on_read) const {
  ONCELOG_TRY(impl_->check_index(index));
  Status checked = impl_->check(index, on_read);
  if (checked.ok() || !is_lost_or_unreadable(checked.error())) return checked;
  Error error = checked.error();
  error.code = ErrorCode::kDamaged;
  return error;
}

Status SegmentRepair::begin(std::size_t index) {
  ONCELOG_TRY(impl_->check_index(index));
  return impl_->begin(index);
}

Offset SegmentRepair::next_offset() const {
  return impl_->replacement().next_offset;
}

std::int64_t SegmentRepair::missing_bytes() const {
  const Impl::Replacement& replacement = impl_->replacement();
  return replacement.file ? segments()[replacement.index].size - replacement.size : 0;
}

Status SegmentRepair::append(std::span<const std::byte> batches) {
  if (!impl_->replacement().file) return no_replacement_error();
  return impl_->append(batches);
}

Status SegmentRepair::commit() {
  if (!impl_->replacement().file) return no_replacement_error();
  Status committed = impl_->commit();
  if (!committed.ok()) static_cast<void>(discard());
  return committed;
}

Status SegmentRepair::discard() {
  return impl_->discard();
}

}  // namespace oncelog
