// Replays journal entries into one log. An entry is written if it continues or equals what its
// segment holds, and is *set aside* in a file otherwise.
//
// The directory may no longer hold the log that wrote the entries: the topic can have been deleted
// and recreated. Comparing topic ids is not enough, because `partition.metadata` has no checksum.
// One flipped bit would make the log look recreated, and its acknowledged records would be dropped
// without a trace. So `identify` also uses the batches as evidence.
//
// Under every `Identity`, an entry is written only if the segment has the entry's preceding batch,
// has no other valid batch in its range, and is not already complete without it. The rest depends
// on what the segment holds in that range:
//
//   Identity    Evidence                             Same bytes  Part of them,  Invalid bytes
//                                                                or nothing
//   kSameId     the topic ids are equal              written     written        written
//   kUnproven   segments, but no valid topic id      written     set aside      set aside
//   kSameBatch  as kUnproven, but a batch matched    written     written        set aside
//   kOtherId    the ids differ in one character, or  written     set aside      set aside
//               the first entry continues a batch
//   kDeleted    any other id; or neither a valid id  dropped     dropped        dropped
//               nor any segment
//
// `kUnproven` becomes `kSameBatch` at the first entry that equals the stored bytes or follows its
// preceding batch, and that entry already gets the new rule. Only `kSameId` and `kSameBatch` create
// a missing segment. Equal bytes are written again unless they were read from the device, because a
// failed sync can leave them only in the page cache (J6).
//
// An entry that is set aside is saved in an `oncelog-damaged-*` file and reported as lost, unless
// it is below the log start offset. Under `kSameId` it also raises the known durable offset, so
// that recovery reports a log that ends too early, unless the log has shown a different history.
// Dropped entries belong to a deleted log. If its directory is gone although the catalog still
// lists it, journal_replay.cc reports the loss.
//
// THREADS  `take` changes only `queued_`, which `write_staged` does not use.
#include "recovery/journal/journal_target.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <numeric>
#include <optional>
#include <utility>

#include "index/text_files.h"
#include "recovery/analysis/log_start.h"
#include "recovery/apply/writable_segment.h"
#include "recovery/journal/entry_fit.h"
#include "recovery/plan/sidecar_match.h"
#include "storage/base/assert.h"
#include "storage/format/batch_header.h"
#include "storage/io/device_calls.h"
#include "storage/journal/journal_reader.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {
namespace {

constexpr std::int64_t kIdFileBytesMax = 1 << 16;
/// Limit the memory for comparing a run with its segment.
constexpr std::int64_t kRunBytesMax = 512 << 10;
constexpr std::size_t kRunEntriesMax = 1024;
/// The size of the first read of a segment. It includes the bytes that later entries are compared
/// with, which the kernel's read-ahead would fetch in several small requests.
constexpr std::int64_t kFirstReadBytes = 256 << 10;

std::int64_t end_position_of(const JournalEntry& entry) {
  return entry.position + std::ssize(entry.batches);
}

/// Two random topic ids practically never differ in only one character. If these do,
/// `partition.metadata` is corrupt, and the topic was not recreated.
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

/// Also checks that the entry consists of whole batches.
Result<std::uint32_t> last_crc_of(const JournalEntry& entry, const TopicPartition& name) {
  std::uint32_t crc = 0;
  for (std::span<const std::byte> rest = entry.batches; !rest.empty();) {
    const Result<BatchHeader> header = decode_header(rest);
    if (!header.ok() || header->batch_length < kBatchLengthMin ||
        header->size_bytes() > std::ssize(rest)) {
      return make_error(ErrorCode::kDamaged,
                        "invalid batch in a journal entry for " + to_string(name));
    }
    crc = header->crc;
    rest = rest.subspan(static_cast<std::size_t>(header->size_bytes()));
  }
  return crc;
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
                             const CheckpointedState& checkpointed,
                             std::atomic<std::int64_t>& files_to_hold)
    : files_(files),
      directory_(data_dir + '/' + to_string(name)),
      log_start_(checkpointed.log_start.value_or(0)),
      recovery_point_(checkpointed.recovery_point),
      files_to_hold_(files_to_hold),
      aside_(files, directory_) {
  result_.name = std::move(name);
  result_.contiguous_end = std::max(log_start_, checkpointed.recovery_point.value_or(0));
}

std::string JournalTarget::path_of(Offset base) const {
  return directory_ + '/' + file_name(FileKind::kLog, base);
}

Status JournalTarget::take(const JournalEntry& entry) {
  ONCELOG_TRY(check_entry(entry, result_.name));
  ONCELOG_TRY(last_crc_of(entry, result_.name).status());
  queued_.push_back(JournalReader::head_of(entry).data());
  return {};
}

bool JournalTarget::stage() {
  staged_ = std::exchange(queued_, {});
  return !staged_.empty();
}

void JournalTarget::skip() {
  is_skipped_ = true;
  queued_ = Heads();
  staged_ = Heads();
  written_.clear();
  write_status_ = {};
}

/// The next staged entries of one segment, each of which continues the previous one.
std::vector<JournalEntry> JournalTarget::next_run() const {
  std::vector<JournalEntry> run;
  run.reserve(std::min(kRunEntriesMax, staged_.size() - staged_done_));
  for (const std::byte* const head : std::span(staged_).subspan(staged_done_)) {
    const JournalEntry entry = decode_journal_entry(head);
    const bool extends =
        run.empty() || (entry.segment_base == run.back().segment_base &&
                        entry.position == end_position_of(run.back()) &&
                        entry.previous_crc == last_crc_of(run.back(), result_.name).value() &&
                        end_position_of(entry) - run.front().position <= kRunBytesMax);
    if (!extends || run.size() == kRunEntriesMax) break;
    run.push_back(entry);
  }
  return run;
}

Status JournalTarget::write_runs() {
  while (staged_done_ < staged_.size()) {
    const std::vector<JournalEntry> entries = next_run();
    std::span<const JournalEntry> run = entries;
    ONCELOG_TRY(find_segments(run.front().segment_base));
    if (identity_ == Identity::kUnknown) {
      ONCELOG_TRY_ASSIGN(identity_, identify(run.front()));
    }
    if (identity_ == Identity::kDeleted) break;
    if (run.front().kind == JournalEntry::Kind::kNewSegment)
      ONCELOG_TRY(create_segment_of(run.front()));
    while (!run.empty()) {
      ONCELOG_TRY_ASSIGN(const Applicable applicable, count_applicable(run));
      const std::size_t count = applicable.entries;
      ONCELOG_TRY(count > 0 ? write(run.first(count), applicable.on_device)
                            : set_aside(run.front()));
      staged_done_ += std::max<std::size_t>(count, 1);
      run = run.subspan(std::max<std::size_t>(count, 1));
    }
  }
  staged_ = Heads();  // frees them before the next window is queued
  staged_done_ = 0;
  return {};
}

/// Determines from the log's first entry whether the directory still holds that log.
Result<JournalTarget::Identity> JournalTarget::identify(const JournalEntry& entry) {
  ONCELOG_TRY_ASSIGN(const std::optional<Uuid> id, read_topic_id(files_, directory_));
  // Without segments there is no directory, or one whose creation was interrupted.
  if (!id) return bases_.empty() ? Identity::kDeleted : Identity::kUnproven;
  if (id->bytes == entry.topic_id) return Identity::kSameId;
  // partition.metadata has no checksum, so corruption can turn it into another valid id.
  if (differ_in_one_character(*id, Uuid{entry.topic_id})) return Identity::kOtherId;
  if (entry.previous_position < 0) return Identity::kDeleted;
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, open_to_read(entry.segment_base));
  if (file == nullptr) return Identity::kDeleted;
  ONCELOG_TRY_ASSIGN(const bool continues, continues_segment(entry, *file));
  return continues ? Identity::kOtherId : Identity::kDeleted;
}

Status JournalTarget::find_segments(Offset from) {
  if (listed_from_ && *listed_from_ <= from) return {};
  listed_from_ = from;
  sidecar_.reset();
  const Result<std::vector<DirEntry>> entries = files_.list(directory_);
  if (!entries.ok())
    return entries.error().code == ErrorCode::kNotFound ? Status{} : entries.status();
  for (const DirEntry& one : *entries) {
    const std::optional<PartitionFileName> name = parse_file_name(one.name);
    if (name && name->kind == FileKind::kLog && name->stage == FileStage::kLive)
      bases_.insert(name->base_offset);
  }
  while (bases_.size() > 2 && *std::next(bases_.begin()) < from)
    bases_.erase(std::next(bases_.begin()));
  return {};
}

Status JournalTarget::load_sidecar() {
  if (sidecar_ != nullptr) return {};
  ONCELOG_TRY_ASSIGN(SidecarFindings read, read_sidecar(files_, directory_));
  sidecar_ = std::make_unique<Sidecar>();
  if (!read.sidecar) return {};
  sidecar_->log_start = read.sidecar->log_start;
  std::ranges::copy_if(
      read.sidecar->sealed, std::back_inserter(sidecar_->sealed),
      [this](const SidecarSegment& one) { return one.base_offset >= listed_from_; });
  return {};
}

/// Retention saves the log start before it deletes a segment. Closing the log can then remove it
/// from the data directory's checkpoint, which leaves it only in the sidecar.
Result<bool> JournalTarget::was_deleted_by_retention(const JournalEntry& entry) {
  if (bases_.empty() || entry.segment_base >= *bases_.begin()) return false;
  ONCELOG_TRY(load_sidecar());
  return entry.end_offset <= sidecar_->log_start;
}

/// Whether the entry would overlap the next segment, or extend one that is complete without it.
/// Compaction leaves such a segment if it removes the last batches.
Result<bool> JournalTarget::is_past_sealed_end(const JournalEntry& entry, std::int64_t file_bytes) {
  const auto next = bases_.upper_bound(entry.segment_base);
  if (next == bases_.end() || end_position_of(entry) <= file_bytes) return false;
  if (entry.end_offset > *next) return true;
  ONCELOG_TRY(load_sidecar());
  const auto listed =
      std::ranges::find(sidecar_->sealed, entry.segment_base, &SidecarSegment::base_offset);
  return listed != sidecar_->sealed.end() && listed->size == file_bytes;
}

/// Completes a deferred roll, unless the previous segment may lack batches or continues past it.
Status JournalTarget::create_segment_of(const JournalEntry& entry) {
  has_new_segment_ = true;
  const bool is_own = identity_ == Identity::kSameId || identity_ == Identity::kSameBatch;
  const Offset last = bases_.empty() ? 0 : *bases_.rbegin();
  if (!is_own || entry.segment_base <= last || !aside_.empty()) return {};
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> previous, open_to_read(last));
  if (previous != nullptr) {
    SegmentScanner scanner(*previous, {.begin = written_.contains(last) ? written_.at(last).end : 0,
                                       .segment_base = last,
                                       .headers_only = true,
                                       .chunk_bytes = 64 << 10});
    for (;;) {
      ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, scanner.next());
      if (!batch) break;
    }
    if (scanner.next_offset() > entry.segment_base) {
      has_diverged_ = true;
      return {};
    }
  }
  ONCELOG_TRY(files_.open(path_of(entry.segment_base), OpenMode::kCreate).status());
  // A later segment must not survive without this one.
  ONCELOG_TRY(files_.sync_directory(directory_));
  bases_.insert(entry.segment_base);
  return {};
}

/// Notes whether the segment's bytes will come from the device. Call it before the first read of
/// the segment, because that fills the page cache.
void JournalTarget::begin_segment(const JournalEntry& first, File& file, std::int64_t file_bytes) {
  compared_base_ = first.segment_base;
  uncached_from_.reset();
  if (file_bytes > first.position) {
    const Result<bool> is_cached = file.is_cached(first.position, file_bytes - first.position);
    if (is_cached.ok() && !*is_cached) uncached_from_ = first.position;
  }
}

void JournalTarget::add_first_read(std::vector<SmallRead>& reads) {
  if (identity_ != Identity::kUnknown || staged_.empty()) return;
  const JournalEntry first = decode_journal_entry(staged_.front());
  const Result<std::shared_ptr<File>> file =
      files_.open(path_of(first.segment_base), OpenMode::kRead);
  if (!file.ok()) return;
  const Result<FileStat> stat = (*file)->stat();
  if (!stat.ok()) return;
  begin_segment(first, **file, stat->size);
  // Recovery usually scans a small segment from its start.
  const std::int64_t begin =
      stat->size <= kFirstReadBytes ? 0 : std::max<std::int64_t>(first.previous_position, 0);
  if (begin < stat->size)
    reads.push_back({*file, begin, std::min(stat->size - begin, kFirstReadBytes)});
}

/// The number of leading entries that continue or equal what the segment holds. Without a topic id,
/// the batches must show that they belong to this log, and even invalid bytes are not overwritten.
Result<JournalTarget::Applicable> JournalTarget::count_applicable(
    std::span<const JournalEntry> run) {
  Applicable count;
  const JournalEntry& first = run.front();
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, open_to_read(first.segment_base));
  if (file == nullptr) return count;
  ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
  if (compared_base_ != first.segment_base) {
    begin_segment(first, *file, stat.size);
    if (file->native_handle() >= 0)
      start_reading(file->native_handle(), std::max<std::int64_t>(first.previous_position, 0),
                    kFirstReadBytes);
  }
  ONCELOG_TRY_ASSIGN(const bool continues, continues_segment(first, *file));
  if (!continues) return count;
  bool is_on_device = uncached_from_ && *uncached_from_ <= first.position;
  const std::int64_t end = std::clamp(stat.size, first.position, end_position_of(run.back()));
  std::vector<std::byte> buffer(static_cast<std::size_t>(end - first.position));
  if (!buffer.empty()) {
    ONCELOG_TRY_ASSIGN(const std::size_t got, file->read_at(first.position, buffer));
    buffer.resize(got);
  }
  for (std::span<const std::byte> rest = buffer; count.entries < run.size(); ++count.entries) {
    const JournalEntry& entry = run[count.entries];
    const auto stored = rest.first(std::min(rest.size(), entry.batches.size()));
    rest = rest.subspan(stored.size());
    ONCELOG_TRY_ASSIGN(const EntryFit fit, fit_of(entry, stored, *file));
    ONCELOG_TRY_ASSIGN(const bool is_past_end, is_past_sealed_end(entry, stat.size));
    if (fit == EntryFit::kOtherBatch || is_past_end) {
      has_diverged_ = true;
      break;
    }
    if (identity_ == Identity::kUnproven && (fit == EntryFit::kEqual || entry.position > 0))
      identity_ = Identity::kSameBatch;
    const bool applies = fit == EntryFit::kEqual || identity_ == Identity::kSameId ||
                         (fit == EntryFit::kIncomplete && identity_ == Identity::kSameBatch);
    if (!applies) break;
    is_on_device = is_on_device && fit == EntryFit::kEqual;
    if (is_on_device) ++count.on_device;
  }
  return count;
}

/// Null if the segment does not exist.
Result<std::shared_ptr<File>> JournalTarget::open_to_read(Offset base) const {
  const auto written = written_.find(base);
  if (written != written_.end() && written->second.file != nullptr) return written->second.file;
  Result<std::shared_ptr<File>> file = files_.open(path_of(base), OpenMode::kRead);
  if (!file.ok() && file.error().code == ErrorCode::kNotFound) return std::shared_ptr<File>();
  return file;
}

/// Batches below the log start are written too, because later entries follow them.
/// The first `on_device` entries are only synced.
Status JournalTarget::write(std::span<const JournalEntry> run, std::size_t on_device) {
  const auto [place, is_first] = written_.try_emplace(run.front().segment_base);
  WrittenSegment& segment = place->second;
  std::shared_ptr<File> file = segment.file;
  if (file == nullptr) {
    ONCELOG_TRY_ASSIGN(file, open_writable_segment(files_, path_of(place->first)));
  }
  if (is_first) {
    ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
    segment.device = stat.device;
    segment.size_before = stat.size;
    if (files_to_hold_-- > 0) segment.file = file;
  }
  if (const std::span<const JournalEntry> rest = run.subspan(on_device); !rest.empty()) {
    std::vector<std::span<const std::byte>> parts(rest.size());
    std::ranges::transform(rest, parts.begin(), &JournalEntry::batches);
    ONCELOG_TRY(file->write_parts_at(rest.front().position, parts));
  }
  segment.end = end_position_of(run.back());
  if (segment.end > segment.size_before) result_.extended = {place->first, segment.end};
  bytes_written_ += segment.end - run.front().position;
  if (decode_header(run.front().batches).value().base_offset <= result_.contiguous_end)
    result_.contiguous_end = std::max(result_.contiguous_end, run.back().end_offset);
  if (!is_below_log_start(run.back()))
    result_.durable_end = std::max(result_.durable_end, run.back().end_offset);
  return {};
}

Status JournalTarget::set_aside(const JournalEntry& entry) {
  // Restoring a deleted record is harmless, so only a loss is worth reading the sidecar.
  if (!has_read_start_) {
    CheckpointedState checkpointed;
    checkpointed.recovery_point = recovery_point_;
    checkpointed.log_start = log_start_;
    ONCELOG_TRY_ASSIGN(const auto start, read_log_start(files_, directory_, checkpointed));
    log_start_ = start.value_or(0);
    has_read_start_ = true;
  }
  if (is_below_log_start(entry)) return {};
  ONCELOG_TRY_ASSIGN(const bool has_expired, was_deleted_by_retention(entry));
  if (has_expired) return {};
  // A log that has lost the batches before the entry must not open as if it ended there.
  if (identity_ == Identity::kSameId && !has_diverged_)
    result_.durable_end = std::max(result_.durable_end, entry.end_offset);
  return aside_.add(entry);
}

std::size_t JournalTarget::count_unsynced(bool with_held) const {
  return static_cast<std::size_t>(std::ranges::count_if(
      written_, [&](const auto& one) { return with_held || one.second.file == nullptr; }));
}

void JournalTarget::on_synced(std::uint64_t device) {
  std::erase_if(written_, [&](const auto& one) { return one.second.device == device; });
}

Status JournalTarget::sync_files(bool with_held) {
  for (const auto& [base, segment] : written_) {
    if (segment.file && with_held) ONCELOG_TRY(segment.file->sync());
    if (segment.file) continue;
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file,
                       open_writable_segment(files_, path_of(base)));
    ONCELOG_TRY(file->sync());
  }
  return {};
}

std::vector<std::shared_ptr<File>> JournalTarget::take_unsynced() {
  std::vector<std::shared_ptr<File>> files;
  for (auto& [base, segment] : written_) {
    if (segment.file) files.push_back(std::move(segment.file));
  }
  return files;
}

void JournalTarget::add_note(const std::string& text) {
  result_.note += (result_.note.empty() ? "" : "; ") + text;
}

Status JournalTarget::finish() {
  ONCELOG_ASSERT(queued_.empty() && staged_.empty());
  // Sync the directory even if the new segment already existed: a killed process may have created
  // the file without making its name durable.
  if (has_new_segment_) ONCELOG_TRY(files_.sync_directory(directory_));
  if (has_doubtful_id()) {
    add_note(std::string(kPartitionMetadataFile) + (identity_ == Identity::kOtherId
                                                        ? " has another topic id than the journal"
                                                        : " is missing or invalid"));
  }
  if (bytes_written_ > 0) {
    add_note(std::to_string(bytes_written_) + " bytes restored from the journal, up to offset " +
             std::to_string(result_.durable_end));
  }
  if (aside_.empty()) return {};
  ONCELOG_TRY_ASSIGN(result_.set_aside, aside_.finish());
  add_note(result_.set_aside->what);
  return {};
}

}  // namespace oncelog
