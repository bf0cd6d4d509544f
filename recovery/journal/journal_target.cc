// Replays journal entries into one log: checks that the log is unchanged and that each entry
// follows the previous batch, then writes the entry or sets it aside.
//
// THREADS  `write_staged` reads only constant members and `staged_`, which only `stage` changes.
#include "recovery/journal/journal_target.h"

#include <algorithm>
#include <functional>
#include <numeric>
#include <optional>
#include <utility>

#include "index/derived_file.h"
#include "index/text_files.h"
#include "recovery/apply/truncate.h"
#include "recovery/apply/writable_segment.h"
#include "recovery/plan/sidecar_match.h"
#include "storage/base/assert.h"
#include "storage/base/mutant.h"
#include "storage/format/batch_header.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

constexpr std::int64_t kIdFileBytesMax = 1 << 16;

/// Includes the topic id, because a directory without one can get the entries of several logs.
std::string aside_temp(const JournalEntry& entry) {
  return temp_file_name("journal-" + to_string(Uuid{entry.topic_id}) + '-' +
                        std::to_string(entry.segment_base));
}

/// Generated ids never do.
bool differ_in_one_character(const Uuid& left, const Uuid& right) {
  const std::string left_text = to_string(left);
  const std::string right_text = to_string(right);
  return std::inner_product(left_text.begin(), left_text.end(), right_text.begin(), 0, std::plus(),
                            std::not_equal_to()) == 1;
}

Status check_entry(const JournalEntry& entry, const TopicPartition& name) {
  const auto bytes = static_cast<std::int64_t>(entry.batches.size());
  const bool possible = entry.segment_base >= 0 && entry.position >= 0 && bytes > 0 &&
                        bytes <= kSegmentBytesMax - entry.position &&
                        entry.previous_position < entry.position;
  if (possible) return {};
  return make_error(ErrorCode::kDamaged, "invalid journal entry for " + to_string(name) + ": " +
                                             std::to_string(bytes) + " bytes at position " +
                                             std::to_string(entry.position) + " of segment " +
                                             std::to_string(entry.segment_base));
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

JournalTarget::JournalTarget(FileSystem& files, const std::string& data_dir, TopicPartition name,
                             CheckpointedState checkpointed, bool closed_by_other,
                             std::size_t& files_to_hold)
    : files_(files),
      directory_(data_dir + '/' + to_string(name)),
      checkpointed_(std::move(checkpointed)),
      closed_by_other_(closed_by_other),
      files_to_hold_(files_to_hold) {
  result_.name = std::move(name);
}

std::string JournalTarget::path_of(Offset base) const {
  return directory_ + '/' + file_name(FileKind::kLog, base);
}

/// Determines from the log's first entry whether the log still exists and who wrote to it last.
Status JournalTarget::determine_owner(const JournalEntry& entry) {
  owner_ = Owner::kDeleted;
  ONCELOG_TRY_ASSIGN(const std::optional<Uuid> id, read_topic_id(files_, directory_));
  ONCELOG_TRY_ASSIGN(const bool has_segments, find_segments());
  if (!id) {
    if (!has_segments) return {};  // no directory, or one whose creation was interrupted
    identity_ = Identity::kUnproven;
  } else if (id->bytes != entry.topic_id) {
    // partition.metadata has no checksum, so corruption can turn it into another valid id.
    ONCELOG_TRY_ASSIGN(const bool follows,
                       entry.previous_position < 0 ? Result<bool>(false) : follows_file(entry));
    if (!follows && !differ_in_one_character(*id, Uuid{entry.topic_id})) return {};
    identity_ = Identity::kOtherId;
    owner_ = Owner::kForeign;
    return {};
  }
  owner_ = Owner::kOncelog;
  // oncelog records its own truncations in the journal, so any other that lowered the recovery
  // point was made by a Kafka broker.
  const bool lowered =
      checkpointed_.recovery_point && *checkpointed_.recovery_point < entry.recovery_point;
  ONCELOG_TRY_ASSIGN(const bool opened, was_opened_by_other());
  if (closed_by_other_ || lowered || opened) owner_ = Owner::kForeign;
  return {};
}

/// Sets the first and last base offsets. Returns false if there is no segment or no directory.
Result<bool> JournalTarget::find_segments() {
  const Result<std::vector<DirEntry>> entries = files_.list(directory_);
  if (!entries.ok()) {
    if (entries.error().code == ErrorCode::kNotFound) return false;
    return entries.error();
  }
  bool found = false;
  for (const DirEntry& one : *entries) {
    const std::optional<PartitionFileName> name = parse_file_name(one.name);
    if (!name || name->kind != FileKind::kLog || name->stage != FileStage::kLive) continue;
    if (!std::exchange(found, true)) first_base_ = name->base_offset;
    last_base_ = name->base_offset;
  }
  return found;
}

/// Retention saves the log start before it deletes a segment. Closing the log can then remove it
/// from the data directory's checkpoint, which leaves it only in the sidecar.
Result<bool> JournalTarget::was_deleted_by_retention(const JournalEntry& entry) {
  if (entry.segment_base >= first_base_) return false;
  if (entry.end_offset <= checkpointed_.log_start.value_or(0)) return true;
  if (!sidecar_log_start_) {
    ONCELOG_TRY_ASSIGN(const SidecarFindings read, read_sidecar(files_, directory_));
    sidecar_log_start_ = read.sidecar ? read.sidecar->log_start : 0;
  }
  return entry.end_offset <= *sidecar_log_start_;
}

/// Kafka preallocates the indexes of the active segment; oncelog never does.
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

/// Whether an entry, or the batch before it, overlaps the bytes being written. Called for entries
/// that do not continue the pending write; in a journal that oncelog wrote, those never overlap.
bool JournalTarget::overlaps_staged(const JournalEntry& entry) const {
  return staged_.bytes > 0 && staged_.segment.base == entry.segment_base &&
         entry.previous_position < staged_.end &&
         entry.position + static_cast<std::int64_t>(entry.batches.size()) > staged_.begin();
}

Result<bool> JournalTarget::take(const JournalEntry& entry) {
  ONCELOG_TRY(check_entry(entry, result_.name));
  if (owner_ == Owner::kUnknown) ONCELOG_TRY(determine_owner(entry));
  if (owner_ == Owner::kDeleted) return true;
  if (entry.kind == JournalEntry::Kind::kNewSegment) has_new_segment_ = true;
  ONCELOG_TRY_ASSIGN(const bool expired, was_deleted_by_retention(entry));
  if (expired) return true;
  // Batches below the log start may be missing. They are still replayed where possible, because
  // later entries follow them.
  const bool deleted = entry.end_offset <= checkpointed_.log_start.value_or(0);
  if (owner_ == Owner::kForeign) {
    ONCELOG_TRY_ASSIGN(const bool present, is_in_segment(entry));
    if (!present && !deleted) ONCELOG_TRY(set_aside(entry));
    return true;
  }
  if (identity_ != Identity::kSameId) {
    ONCELOG_TRY(take_without_id(entry, deleted));
    return true;
  }
  ONCELOG_TRY(create_segment_of(entry));
  const auto bytes = static_cast<std::int64_t>(entry.batches.size());
  const bool follows = entry.segment_base == pending_.segment.base &&
                       entry.position == pending_.end && entry.previous_crc == last_crc_;
  if (!follows && overlaps_staged(entry)) return false;
  if (!deleted) result_.durable_end = std::max(result_.durable_end, entry.end_offset);
  if (!follows) {
    ONCELOG_TRY(write(pending_));
    pending_.parts.clear();
    pending_.bytes = 0;
    ONCELOG_TRY_ASSIGN(const bool holds, follows_file(entry));
    if (!holds) {
      if (!deleted) ONCELOG_TRY(set_aside(entry));
      return true;
    }
    ONCELOG_TRY_ASSIGN(pending_.segment, segment_of(entry.segment_base));
  }
  pending_.parts.push_back(entry.batches);
  pending_.bytes += bytes;
  pending_.end = entry.position + bytes;
  bytes_written_ += bytes;
  ONCELOG_TRY(note_last_batch(entry));
  return true;
}

/// Completes a deferred roll, unless the previous segment may lack batches.
Status JournalTarget::create_segment_of(const JournalEntry& entry) {
  const bool is_missing =
      entry.kind == JournalEntry::Kind::kNewSegment && entry.segment_base > last_base_;
  if (!is_missing || aside_ || ONCELOG_MUTANT(kRolledSegmentLost)) return {};
  ONCELOG_TRY(files_.open(path_of(entry.segment_base), OpenMode::kCreate).status());
  last_base_ = entry.segment_base;
  return files_.sync_directory(directory_);  // a later segment must not survive without this one
}

/// Restores an entry to a log that has no valid topic id, if the log's batches show that it belongs
/// there, and saves it otherwise. A recreated log can start with the same batches, so this never
/// overwrites different data, and writes at once so that the next check sees the result.
Status JournalTarget::take_without_id(const JournalEntry& entry, bool deleted) {
  if (identity_ == Identity::kSameBatch) ONCELOG_TRY(create_segment_of(entry));
  ONCELOG_TRY_ASSIGN(const bool follows, follows_file(entry));
  ONCELOG_TRY_ASSIGN(const std::vector<std::byte> stored, read_stored(entry));
  if ((follows && entry.previous_position >= 0) || std::ranges::equal(stored, entry.batches))
    identity_ = Identity::kSameBatch;
  const bool overwrites_nothing =
      std::equal(stored.begin(), stored.end(), entry.batches.begin(),
                 [](std::byte old, std::byte next) { return old == next || old == std::byte{0}; });
  if (identity_ != Identity::kSameBatch || !follows || !overwrites_nothing)
    return deleted ? Status{} : set_aside(entry);
  ONCELOG_TRY(note_last_batch(entry));
  ONCELOG_TRY_ASSIGN(const Segment segment, segment_of(entry.segment_base));
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, open(segment));
  ONCELOG_TRY(file->write_at(entry.position, entry.batches));
  bytes_written_ += static_cast<std::int64_t>(entry.batches.size());
  if (!deleted) result_.durable_end = std::max(result_.durable_end, entry.end_offset);
  return {};
}

/// Records the CRC of the entry's last batch, which the next entry must have as `previous_crc`.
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

/// Whether the segment has the entry's preceding batch immediately before the entry's position.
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

/// The segment's bytes in the entry's range; fewer if the file is shorter or missing.
Result<std::vector<std::byte>> JournalTarget::read_stored(const JournalEntry& entry) const {
  const auto file = files_.open(path_of(entry.segment_base), OpenMode::kRead);
  if (!file.ok()) {
    if (file.error().code == ErrorCode::kNotFound) return std::vector<std::byte>();
    return file.error();
  }
  std::vector<std::byte> bytes(entry.batches.size());
  ONCELOG_TRY_ASSIGN(const std::size_t got, (*file)->read_at(entry.position, bytes));
  bytes.resize(got);
  return bytes;
}

Result<bool> JournalTarget::is_in_segment(const JournalEntry& entry) const {
  ONCELOG_TRY_ASSIGN(const std::vector<std::byte> stored, read_stored(entry));
  return std::ranges::equal(stored, entry.batches);
}

Result<std::shared_ptr<File>> JournalTarget::open(const Segment& segment) const {
  if (segment.file) return segment.file;
  return open_writable_segment(files_, path_of(segment.base));
}

/// Returns the segment, and on first use adds it to those that must be synced.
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

bool JournalTarget::stage() {
  staged_.segment = pending_.segment;
  staged_.end = pending_.end;
  staged_.bytes = std::exchange(pending_.bytes, 0);
  staged_.parts.swap(pending_.parts);
  pending_.parts.clear();
  return staged_.bytes > 0;
}

Status JournalTarget::write(const WriteRun& run) const {
  if (run.bytes == 0) return {};
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, open(run.segment));
  return file->write_parts_at(run.begin(), run.parts);
}

std::vector<std::shared_ptr<File>> JournalTarget::take_unsynced() {
  std::vector<std::shared_ptr<File>> files;
  for (Segment& segment : segments_) {
    if (segment.file) files.push_back(std::move(segment.file));
  }
  return files;
}

/// Saves the batches of an entry that cannot be written to its segment.
Status JournalTarget::set_aside(const JournalEntry& entry) {
  pending_.segment.base = kNoOffset;  // the next entry cannot continue the pending write
  if (!aside_) {
    aside_name_ = aside_temp(entry);
    aside_base_ = entry.segment_base;
    aside_position_ = entry.position;
    ONCELOG_TRY_ASSIGN(aside_, files_.open(directory_ + '/' + aside_name_, OpenMode::kCreate));
    ONCELOG_TRY(aside_->truncate(0));
  }
  ONCELOG_TRY(aside_->write_at(aside_bytes_, entry.batches));
  aside_bytes_ += static_cast<std::int64_t>(entry.batches.size());
  return {};
}

void JournalTarget::add_note(const std::string& text) {
  result_.note += (result_.note.empty() ? "" : "; ") + text;
}

Status JournalTarget::finish() {
  ONCELOG_ASSERT(pending_.bytes == 0 && staged_.bytes == 0);
  pending_ = {};
  staged_ = {};
  for (const Segment& segment : segments_) {
    if (segment.file) continue;
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, open(segment));
    ONCELOG_TRY(file->sync());
  }
  // Even if the segment existed: a killed process may not have synced its name.
  if (has_new_segment_) ONCELOG_TRY(files_.sync_directory(directory_));
  if (identity_ != Identity::kSameId) {
    add_note(std::string(kPartitionMetadataFile) + (identity_ == Identity::kOtherId
                                                        ? " has another topic id than the journal"
                                                        : " is missing or invalid"));
  }
  if (bytes_written_ > 0) {
    add_note(std::to_string(bytes_written_) + " bytes restored from the journal, up to offset " +
             std::to_string(result_.durable_end));
  }
  if (!aside_) return {};
  ONCELOG_TRY(aside_->sync());
  ONCELOG_TRY(aside_->close());
  ONCELOG_TRY_ASSIGN(const std::string kept,
                     set_aside_file(files_, directory_, aside_name_, aside_base_, aside_position_));
  result_.has_set_aside_entries = true;
  add_note(std::to_string(aside_bytes_) +
           " bytes of the journal no longer match the log and are kept in " + kept);
  return {};
}

}  // namespace oncelog
