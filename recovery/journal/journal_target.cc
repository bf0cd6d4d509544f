// Journal target: whose log it is now, whether the chain holds, writing, keeping aside.
//
// THREADS  `deliver` reads the parcel, which only `pack` changes, and nothing else that does.
#include "recovery/journal/journal_target.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "index/derived_file.h"
#include "index/text_files.h"
#include "recovery/apply/truncate.h"
#include "recovery/apply/writable_segment.h"
#include "recovery/plan/sidecar_places.h"
#include "storage/format/batch_header.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

constexpr std::int64_t kIdFileBytesMax = 1 << 16;

std::string aside_temp(Offset base) {
  return temp_file_name("journal-" + std::to_string(base));
}

}  // namespace

Result<std::optional<Uuid>> read_topic_id(FileSystem& files, const std::string& directory) {
  const auto bytes = read_whole_file(files, directory + '/' + std::string(kPartitionMetadataFile),
                                     kIdFileBytesMax);
  if (!bytes.ok()) {
    const ErrorCode code = bytes.error().code;
    if (code == ErrorCode::kNotFound || code == ErrorCode::kDamaged) return std::optional<Uuid>();
    return bytes.error();
  }
  const std::string text(reinterpret_cast<const char*>(bytes->data()), bytes->size());
  const Result<Uuid> id = decode_partition_metadata(text);
  return id.ok() ? std::optional(*id) : std::nullopt;
}

JournalTarget::JournalTarget(FileSystem& files, const std::string& root, TopicPartition name,
                             RootFacts facts, bool closed_by_other, std::size_t& files_to_hold)
    : files_(files),
      directory_(root + '/' + to_string(name)),
      facts_(std::move(facts)),
      closed_by_other_(closed_by_other),
      files_to_hold_(files_to_hold) {
  result_.name = std::move(name);
}

std::string JournalTarget::path_of(Offset base) const {
  return directory_ + '/' + file_name(FileKind::kLog, base);
}

/// Whose the directory is now: told once, by its first entry.
Status JournalTarget::look(const JournalEntry& entry) {
  place_ = Place::kGone;
  ONCELOG_TRY_ASSIGN(const std::optional<Uuid> id, read_topic_id(files_, directory_));
  if (!id || id->bytes != entry.topic_id) return {};
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files_.list(directory_));
  std::optional<Offset> first;
  for (const DirEntry& one : entries) {
    const std::optional<PartitionFileName> name = parse_file_name(one.name);
    if (!name || name->kind != FileKind::kLog || name->stage != FileStage::kLive) continue;
    if (!first) first = name->base_offset;
    last_base_ = name->base_offset;
  }
  if (!first) return {};
  first_base_ = *first;
  place_ = Place::kOurs;
  // A truncation of ours is in the journal; one that lowers the recovery point and is not was made
  // by a broker.
  const bool lowered = facts_.recovery_point && *facts_.recovery_point < entry.recovery_point;
  ONCELOG_TRY_ASSIGN(const bool opened, was_opened_by_other());
  if (closed_by_other_ || lowered || opened) place_ = Place::kForeign;
  return {};
}

/// A broker preallocates the indexes of the segment that it writes to; we never do.
Result<bool> JournalTarget::was_opened_by_other() const {
  for (const auto& [kind, entry_bytes] : {std::pair{FileKind::kOffsetIndex, kOffsetIndexEntryBytes},
                                          std::pair{FileKind::kTimeIndex, kTimeIndexEntryBytes}}) {
    const std::string path = directory_ + '/' + file_name(kind, last_base_);
    Result<bool> preallocated = is_preallocated_index(files_, path, entry_bytes);
    if (preallocated.ok() && *preallocated) return true;
    if (!preallocated.ok() && preallocated.error().code != ErrorCode::kNotFound)
      return preallocated;
  }
  return false;
}

/// Whether an entry that follows nothing has to do with bytes that are being written. Those of a
/// journal of ours never have.
bool JournalTarget::lies_in_parcel(const JournalEntry& entry) const {
  return parcel_.bytes > 0 && parcel_.segment.base == entry.segment_base &&
         entry.previous_position < parcel_.end &&
         entry.position + static_cast<std::int64_t>(entry.batches.size()) > parcel_.begin();
}

Result<bool> JournalTarget::take(const JournalEntry& entry) {
  if (place_ == Place::kUnknown) ONCELOG_TRY(look(entry));
  if (place_ == Place::kGone) return true;
  const auto bytes = static_cast<std::int64_t>(entry.batches.size());
  const bool possible = entry.segment_base >= 0 && entry.position >= 0 && bytes > 0 &&
                        bytes <= kSegmentBytesMax - entry.position &&
                        entry.previous_position < entry.position;
  if (!possible) {
    return make_error(ErrorCode::kDamaged, "invalid journal entry for " + to_string(result_.name) +
                                               ": " + std::to_string(bytes) +
                                               " bytes at position " +
                                               std::to_string(entry.position) + " of segment " +
                                               std::to_string(entry.segment_base));
  }
  if (entry.segment_base < first_base_) return true;  // retention took it
  // Below the log start batches may be missing; those that are not are what others follow.
  const bool deleted = entry.end_offset <= facts_.log_start.value_or(0);
  if (place_ == Place::kForeign) {
    ONCELOG_TRY_ASSIGN(const bool there, is_there(entry));
    if (!there && !deleted) ONCELOG_TRY(keep_aside(entry));
    return true;
  }
  const bool follows = entry.segment_base == waiting_.segment.base &&
                       entry.position == waiting_.end && entry.previous_crc == last_crc_;
  if (!follows && lies_in_parcel(entry)) return false;
  if (!deleted) result_.durable_end = std::max(result_.durable_end, entry.end_offset);
  if (!follows) {
    ONCELOG_TRY(write(waiting_));
    waiting_.parts.clear();
    waiting_.bytes = 0;
    ONCELOG_TRY_ASSIGN(const bool holds, follows_file(entry));
    if (!holds) {
      if (!deleted) ONCELOG_TRY(keep_aside(entry));
      return true;
    }
    ONCELOG_TRY_ASSIGN(waiting_.segment, segment_of(entry.segment_base));
  }
  waiting_.parts.push_back(entry.batches);
  waiting_.bytes += bytes;
  waiting_.end = entry.position + bytes;
  bytes_written_ += bytes;
  ONCELOG_TRY(note_last_batch(entry));
  return true;
}

/// The CRC that the next entry must name.
Status JournalTarget::note_last_batch(const JournalEntry& entry) {
  std::span<const std::byte> rest = entry.batches;
  while (!rest.empty()) {
    const Result<BatchHeader> header = decode_header(rest);
    const bool whole = header.ok() && header->batch_length >= kBatchLengthMin &&
                       header->size_bytes() <= static_cast<std::int64_t>(rest.size());
    if (!whole) {
      return make_error(ErrorCode::kDamaged,
                        "invalid batch in a journal entry for " + to_string(result_.name));
    }
    last_crc_ = header->crc;
    rest = rest.subspan(static_cast<std::size_t>(header->size_bytes()));
  }
  return {};
}

/// Whether the batch that was written before the entry stands before its place.
Result<bool> JournalTarget::follows_file(const JournalEntry& entry) const {
  const auto file = files_.open(path_of(entry.segment_base), OpenMode::kRead);
  if (!file.ok()) {
    if (file.error().code == ErrorCode::kNotFound) return false;
    return file.error();
  }
  if (entry.previous_position < 0) return entry.position == 0;
  std::array<std::byte, kBatchHeaderBytes> bytes{};
  ONCELOG_TRY_ASSIGN(const std::size_t got, (*file)->read_at(entry.previous_position, bytes));
  if (got < bytes.size()) return false;
  ONCELOG_TRY_ASSIGN(const BatchHeader header, decode_header(bytes));
  return header.crc == entry.previous_crc &&
         entry.previous_position + header.size_bytes() == entry.position;
}

Result<bool> JournalTarget::is_there(const JournalEntry& entry) const {
  const auto file = files_.open(path_of(entry.segment_base), OpenMode::kRead);
  if (!file.ok()) {
    if (file.error().code == ErrorCode::kNotFound) return false;
    return file.error();
  }
  std::vector<std::byte> bytes(entry.batches.size());
  ONCELOG_TRY_ASSIGN(const std::size_t got, (*file)->read_at(entry.position, bytes));
  return got == bytes.size() && std::equal(bytes.begin(), bytes.end(), entry.batches.begin());
}

Result<std::shared_ptr<File>> JournalTarget::open(const Segment& segment) const {
  if (segment.file) return segment.file;
  return open_writable_segment(files_, path_of(segment.base));
}

/// Among those written to, from now on.
Result<JournalTarget::Segment> JournalTarget::segment_of(Offset base) {
  for (const Segment& segment : segments_) {
    if (segment.base == base) return segment;
  }
  Segment segment{base, nullptr};
  // Opened even if it is not held: a hard link must be broken before two threads write to it.
  ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file, open(segment));
  if (files_to_hold_ > 0) {
    segment.file = std::move(file);
    --files_to_hold_;
  }
  return segments_.emplace_back(std::move(segment));
}

bool JournalTarget::pack() {
  parcel_.segment = waiting_.segment;
  parcel_.end = waiting_.end;
  parcel_.bytes = std::exchange(waiting_.bytes, 0);
  parcel_.parts.swap(waiting_.parts);
  waiting_.parts.clear();
  return parcel_.bytes > 0;
}

Status JournalTarget::write(const Parcel& parcel) const {
  if (parcel.bytes == 0) return {};
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, open(parcel.segment));
  return file->write_parts_at(parcel.begin(), parcel.parts);
}

std::vector<std::shared_ptr<File>> JournalTarget::take_unsynced() {
  std::vector<std::shared_ptr<File>> files;
  for (Segment& segment : segments_) {
    if (segment.file) files.push_back(std::move(segment.file));
  }
  return files;
}

/// What cannot be put in its place is not thrown away either.
Status JournalTarget::keep_aside(const JournalEntry& entry) {
  waiting_.segment.base = kNoOffset;  // nothing follows it
  if (!aside_) {
    aside_base_ = entry.segment_base;
    aside_position_ = entry.position;
    ONCELOG_TRY_ASSIGN(aside_,
                       files_.open(directory_ + '/' + aside_temp(aside_base_), OpenMode::kCreate));
    ONCELOG_TRY(aside_->truncate(0));
  }
  ONCELOG_TRY(aside_->write_at(aside_bytes_, entry.batches));
  aside_bytes_ += static_cast<std::int64_t>(entry.batches.size());
  return {};
}

Status JournalTarget::finish() {
  waiting_ = {};
  parcel_ = {};
  for (const Segment& segment : segments_) {
    if (segment.file) continue;
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, open(segment));
    ONCELOG_TRY(file->sync());
  }
  if (bytes_written_ > 0) {
    result_.note = std::to_string(bytes_written_) +
                   " bytes restored from the journal, up to offset " +
                   std::to_string(result_.durable_end);
  }
  if (!aside_) return {};
  ONCELOG_TRY(aside_->sync());
  ONCELOG_TRY(aside_->close());
  ONCELOG_TRY_ASSIGN(const std::string kept, keep_file(files_, directory_, aside_temp(aside_base_),
                                                       aside_base_, aside_position_));
  result_.kept_some = true;
  result_.note = std::to_string(aside_bytes_) +
                 " bytes of the journal do not belong to the log as it is now and are kept in " +
                 kept;
  return {};
}

}  // namespace oncelog
