// Finds and validates successive journal frames.
#include "storage/journal/journal_reader.h"

#include <algorithm>
#include <cerrno>
#include <utility>

namespace oncelog {

bool is_unreadable_block(const Error& error) {
  // A direct read passes on the block layer's codes for medium and integrity errors.
  return error.sys_errno == EIO || error.sys_errno == ENODATA || error.sys_errno == EILSEQ;
}

Result<JournalReader> JournalReader::open(const std::shared_ptr<File>& file,
                                          const std::optional<JournalHeader>& frames) {
  // A concurrent writer may resize the file while the headers are read. It then writes new ones.
  for (std::optional<std::uint64_t> version;;) {
    JournalReader reader(file);
    ONCELOG_TRY(reader.read_headers(frames));
    if (!reader.is_truncated_ || version == reader.header_.version) return reader;
    version = reader.header_.version;
  }
}

Result<JournalReader> JournalReader::reopen(const std::shared_ptr<File>& file,
                                            const JournalHeader& header) {
  JournalReader reader(file);
  reader.header_ = header;
  ONCELOG_TRY(reader.update_size());
  return reader;
}

/// A concurrent writer may have grown the file.
Status JournalReader::update_size() {
  ONCELOG_TRY_ASSIGN(const FileStat stat, file_->stat());
  size_ = std::max(size_, stat.size);
  return {};
}

Status JournalReader::read_headers(const std::optional<JournalHeader>& frames) {
  ONCELOG_TRY(update_size());
  ONCELOG_TRY(load(chunks_.front(), 0, kJournalDataBegin));
  ONCELOG_TRY(chunks_.front().fault);
  if (Status known = check_journal_version(loaded(0, kJournalDataBegin)); !known.ok())
    return std::move(known).error().at(file_->path(), 0);
  std::optional<JournalHeader> newest;
  std::optional<Error> fault;
  for (std::int64_t at = 0; at < kJournalDataBegin; at += kJournalBlockBytes) {
    const std::span<const std::byte> block = loaded(at, kJournalBlockBytes);
    if (block.empty()) {
      fault = make_error(ErrorCode::kDamaged, "truncated journal header: the file has " +
                                                  std::to_string(size_) + " bytes");
      continue;
    }
    const Result<JournalHeader> header = decode_journal_header(block);
    if (header.ok() && header->file_bytes_min > size_) {
      ONCELOG_TRY(update_size());
      if (header->file_bytes_min > size_) is_truncated_ = true;
    }
    if (!header.ok()) {
      fault = header.error();
    } else if (!frames && header->start_position > size_) {
      fault = make_error(ErrorCode::kDamaged, "invalid journal header: start position " +
                                                  std::to_string(header->start_position) +
                                                  ", file size " + std::to_string(size_));
    } else if (!newest || header->version > newest->version) {
      newest = *header;
    }
  }
  if (!newest) return std::move(*fault).at(file_->path(), 0);
  has_invalid_header_ = fault.has_value();
  header_ = *newest;
  if (frames && frames->generation == newest->generation) {
    header_ = *frames;
    ignored_from_ = frames->sequence_end;
  }
  rewind();
  return {};
}

void JournalReader::rewind() {
  position_ = header_.start_position;
  sequence_ = header_.start_sequence;
  entries_ = {};
  skipped_frames_ = 0;
  missing_last_frames_ = 0;
  bytes_read_ = 0;
  unrecorded_bytes_ = 0;
  is_resumed_ = false;
  chunks_.front().bytes = 0;
  continuation_ = position_;
  has_read_ahead_ = false;
}

Result<bool> JournalReader::resume(std::int64_t position, std::uint64_t sequence) {
  rewind();
  position_ = position;
  continuation_ = position;
  sequence_ = sequence;
  is_resumed_ = true;
  for (const std::int64_t at : {position, kJournalDataBegin}) {
    Chunk& chunk = chunks_.front();
    ONCELOG_TRY(load(chunk, at, kJournalBlockBytes));
    const std::optional<JournalFrameHeader> header = frame_header_at(at);
    if (!chunk.fault.ok() || (header && header->sequence == sequence)) return true;
  }
  chunks_.front().bytes = 0;
  return false;
}

std::span<const std::byte> JournalReader::head_of(const JournalEntry& entry) {
  return {reinterpret_cast<const std::byte*>(entry.topic.data()) - kJournalEntryBytes,
          kJournalEntryBytes + entry.topic.size()};
}

std::int64_t JournalReader::position_of(const JournalEntry& entry) const {
  const Chunk& chunk = chunks_.front();
  return chunk.position + (head_of(entry).data() - chunk.memory.bytes().data());
}

Result<std::optional<JournalEntry>> JournalReader::next() {
  for (;;) {
    ONCELOG_TRY_ASSIGN(std::optional<JournalEntry> entry, next_in_chunk());
    if (entry) return entry;
    ONCELOG_TRY_ASSIGN(const bool found, next_chunk());
    if (!found) return entry;
  }
}

Result<std::optional<JournalEntry>> JournalReader::next_in_chunk() {
  while (entries_.left() == 0) {
    if (!try_enter_frame(position_, sequence_)) return std::optional<JournalEntry>();
  }
  Result<JournalEntry> entry = entries_.next();
  if (!entry.ok()) return std::move(entry).error().at(file_->path(), position_);
  return std::optional<JournalEntry>(*entry);
}

Result<bool> JournalReader::next_chunk() {
  if (sequence_ >= ignored_from_) return false;
  std::rotate(chunks_.begin(), chunks_.begin() + 1, chunks_.end());
  Result<bool> found = find_next_frame();
  const bool is_skipped = !found.ok() && skips_unreadable_ && is_unreadable_block(found.error());
  if (is_skipped || (found.ok() && !*found)) found = find_later_frame();
  ONCELOG_TRY(found.status());
  continuation_ = *found ? find_continuation() : std::nullopt;
  if (!*found) {
    const std::uint64_t end = std::max(header_.sequence_end, sequence_ + (is_skipped ? 1 : 0));
    missing_last_frames_ = std::max(missing_last_frames_, end - sequence_);
  }
  return found;
}

void JournalReader::keep_chunks(std::size_t count, std::int64_t chunk_bytes) {
  chunk_bytes_ = std::max(chunk_bytes_, chunk_bytes);
  while (chunks_.size() < count + 2)
    chunks_.insert(chunks_.begin() + 2, Chunk{});
}

void JournalReader::read_ahead() {
  if (!continuation_ || has_read_ahead_) return;
  has_read_ahead_ = load(chunks_.at(1), *continuation_, chunk_bytes_, &chunks_.front()).ok();
}

/// As `find_next_frame` for a resumed reader, which expects few frames. It reads each block once,
/// and reads ahead by an eighth of the bytes that it has found. Nothing if a block is unreadable or
/// the frame is invalid.
Result<std::optional<bool>> JournalReader::find_new_frame() {
  Chunk& chunk = chunks_.front();
  const Chunk& earlier = chunks_.back();
  for (const std::int64_t at : {position_, kJournalDataBegin}) {
    const std::int64_t known = earlier.position <= at ? earlier.end() - at : 0;
    ONCELOG_TRY(load(chunk, at, std::max(known, kJournalBlockBytes), &earlier));
    if (!chunk.fault.ok()) return std::optional<bool>();
    const std::optional<JournalFrameHeader> header = frame_header_at(at);
    if (!header || header->sequence != sequence_) continue;
    const std::int64_t wanted = std::min(header->bytes + bytes_read_ / 8, chunk_bytes_);
    if (wanted > chunk.bytes) {
      Chunk& first_part = chunks_.at(1);
      std::swap(chunk, first_part);
      ONCELOG_TRY(load(chunk, at, wanted, &first_part));
    }
    return try_enter_frame(at, sequence_) ? std::optional(true) : std::nullopt;
  }
  return std::optional(false);
}

/// Looks directly after the last frame, and at the start of the ring. An unreadable block is an
/// error only if it may be part of the frame.
Result<bool> JournalReader::find_next_frame() {
  Chunk& chunk = chunks_.front();
  const bool is_loaded = std::exchange(has_read_ahead_, false);
  if (is_resumed_ && !is_loaded) {
    ONCELOG_TRY_ASSIGN(const std::optional<bool> found, find_new_frame());
    if (found) return *found;
  }
  Status fault;
  if (continuation_ == position_) {
    // The first read is small, because a journal may be nearly empty.
    const std::int64_t bytes = bytes_read_ == 0 ? kJournalFrameBytesMax : chunk_bytes_;
    if (!is_loaded) ONCELOG_TRY(load(chunk, position_, bytes, &chunks_.back()));
    if (try_enter_frame(position_, sequence_)) return true;
    if (is_partly_loaded(position_, sequence_)) fault = chunk.fault;
  }
  ONCELOG_TRY_ASSIGN(const bool has_wrapped, reload_frame(kJournalDataBegin, sequence_));
  if (has_wrapped) return true;
  ONCELOG_TRY(fault);
  if (bytes_before_wrap() == 0 && is_partly_loaded(kJournalDataBegin, sequence_))
    ONCELOG_TRY(chunk.fault);
  return false;
}

/// Nothing unless the block is loaded and looks like the start of a frame of this journal.
std::optional<JournalFrameHeader> JournalReader::frame_header_at(std::int64_t position) const {
  const std::span<const std::byte> head = loaded(position, kJournalBlockBytes);
  if (head.empty()) return std::nullopt;
  const JournalFrameHeader header = decode_journal_frame_header(head);
  const bool is_plausible = header.generation == header_.generation &&
                            header.sequence < ignored_from_ && header.bytes >= kJournalBlockBytes &&
                            header.bytes <= kJournalFrameBytesMax &&
                            header.bytes % kJournalBlockBytes == 0;
  return is_plausible ? std::optional(header) : std::nullopt;
}

/// Whether the current chunk ends too early to decide if that frame is at `position`.
bool JournalReader::is_partly_loaded(std::int64_t position, std::uint64_t sequence) const {
  const std::optional<JournalFrameHeader> header = frame_header_at(position);
  const bool has_begun = header && header->sequence == sequence;
  return loaded(position, has_begun ? header->bytes : kJournalBlockBytes).empty();
}

std::optional<std::int64_t> JournalReader::find_continuation() const {
  std::int64_t position = position_;
  for (std::uint64_t sequence = sequence_; !is_partly_loaded(position, sequence); ++sequence) {
    const std::optional<JournalFrameHeader> header = frame_header_at(position);
    if (!header || header->sequence != sequence) return std::nullopt;
    position += header->bytes;
  }
  return position;
}

/// Makes the frame at `position` current if it is loaded, valid and numbered `sequence`.
bool JournalReader::try_enter_frame(std::int64_t position, std::uint64_t sequence) {
  const std::optional<JournalFrameHeader> header = frame_header_at(position);
  if (!header || header->sequence != sequence) return false;
  const std::span<const std::byte> frame = loaded(position, header->bytes);
  if (frame.empty() || !journal_frame_checksum_matches(frame)) return false;
  frame_ = frame;
  entries_ = JournalEntryCursor(frame);
  position_ = position + header->bytes;
  sequence_ = sequence + 1;
  bytes_read_ += header->bytes;
  if (sequence >= header_.sequence_end) unrecorded_bytes_ += header->bytes;
  return true;
}

bool JournalReader::was_durable() const {
  const std::optional<JournalFrameHeader> next = frame_header_at(position_);
  return sequence() < header_.sequence_end || (next && next->sequence == sequence_);
}

/// A lower bound on the bytes of frames that follow the last one before the ring wraps.
std::int64_t JournalReader::bytes_before_wrap() const {
  // Earlier frames may have been written while the ring was smaller.
  if (sequence_ < header_.sequence_end || has_invalid_header_) return 0;
  const std::int64_t frame_end = position_ + kJournalFrameBytesMax;
  return std::max(header_.file_bytes_min, frame_end) - frame_end;
}

/// The writer starts a frame only after the previous one is durable. A valid frame after an invalid
/// one therefore means that durable data was corrupted. The search covers the rest of the ring,
/// unless the header limits how far the frames can reach (J11).
///
/// If the header records the invalid frame as durable, the loss is reported even if no later frame
/// is found. Otherwise the journal then ends at that frame, and the search covers only the 16 MiB
/// after the recorded frames. That limit does not hold if the header's `sequence_end` is 0, or if
/// the other header, which may have been newer, is invalid.
Result<bool> JournalReader::find_later_frame() {
  const bool is_missing = sequence_ < header_.sequence_end;
  if (is_resumed_ && !is_missing) return false;
  const bool is_limited = header_.sequence_end != 0 && !has_invalid_header_ && !is_missing;
  const std::int64_t reach = is_limited ? kJournalUnrecordedBytesMax - unrecorded_bytes_ : size_;
  const std::int64_t start = header_.start_position;
  if (position_ < start) return search(position_, std::min(start, position_ + reach));
  ONCELOG_TRY_ASSIGN(const bool found, search(position_, std::min(size_, position_ + reach)));
  if (found) return true;
  const std::int64_t wrapped = is_limited ? reach - bytes_before_wrap() : reach;
  // The lost header may have freed the space from `start` on.
  const std::int64_t end = has_invalid_header_ ? position_ : start;
  return search(kJournalDataBegin, std::min(end, kJournalDataBegin + wrapped));
}

/// Enters the first later frame that starts in [begin, end). A device can take seconds to fail a
/// read, so the steps over unreadable blocks double.
Result<bool> JournalReader::search(std::int64_t begin, std::int64_t end) {
  Chunk& chunk = chunks_.front();
  std::int64_t step = kJournalBlockBytes;
  for (std::int64_t at = begin; at < end; at += step) {
    const bool is_known_fault = at == chunk.end() && !chunk.fault.ok();
    if (loaded(at, kJournalBlockBytes).empty() && !is_known_fault)
      ONCELOG_TRY(load(chunk, at, std::min(chunk_bytes_, end - at), &chunks_.back()));
    if (loaded(at, kJournalBlockBytes).empty()) {
      if (chunk.fault.ok()) break;  // the file ends here
      if (!is_known_fault) step = std::min(2 * step, kJournalFrameBytesMax);
      continue;
    }
    step = kJournalBlockBytes;
    const std::optional<JournalFrameHeader> header = frame_header_at(at);
    if (!header || header->sequence <= sequence_) continue;
    ONCELOG_TRY_ASSIGN(const bool found, enter_next_or_later(at, header->sequence));
    if (found) return true;
  }
  return false;
}

/// A concurrent writer may have completed the next frame since it was read, so it counts as lost
/// only if it is still invalid after a later frame was seen.
Result<bool> JournalReader::enter_next_or_later(std::int64_t later_position,
                                                std::uint64_t later_sequence) {
  ONCELOG_TRY(update_size());
  for (const std::int64_t at : {position_, kJournalDataBegin}) {
    ONCELOG_TRY_ASSIGN(const bool found, reload_frame(at, sequence_));
    if (found) return true;
  }
  const std::uint64_t lost = later_sequence - sequence_;
  ONCELOG_TRY_ASSIGN(const bool found, reload_frame(later_position, later_sequence));
  if (found) skipped_frames_ += lost;
  return found;
}

Result<bool> JournalReader::reload_frame(std::int64_t position, std::uint64_t sequence) {
  ONCELOG_TRY(load(chunks_.front(), position, kJournalFrameBytesMax));
  return try_enter_frame(position, sequence);
}

/// Fills `chunk` with up to `bytes_max` bytes, and stops at an unreadable block. Bytes that
/// `earlier` has are copied instead of read again. REQUIRES: no view into `chunk` is in use.
Status JournalReader::load(Chunk& chunk, std::int64_t position, std::int64_t bytes_max,
                           const Chunk* earlier) {
  const auto whole_blocks = [](std::int64_t bytes) { return bytes - bytes % kJournalBlockBytes; };
  chunk.position = position;
  chunk.bytes = 0;
  chunk.fault = {};
  // Direct reads need a whole number of blocks, even if the file ends inside one.
  const std::int64_t wanted = whole_blocks(
      std::clamp<std::int64_t>(size_ - position, 0, bytes_max) + kJournalBlockBytes - 1);
  if (std::ssize(chunk.memory.bytes()) < wanted) {
    chunk.memory = {};
    chunk.memory = ReadMemory(static_cast<std::size_t>(wanted));
  }
  if (earlier != nullptr && earlier->position <= position && position < earlier->end()) {
    chunk.bytes = std::min(wanted, whole_blocks(earlier->end() - position));
    std::copy_n(earlier->memory.bytes().data() + (position - earlier->position), chunk.bytes,
                chunk.memory.bytes().data());
  }
  for (std::int64_t step = wanted; chunk.bytes < wanted && chunk.fault.ok();) {
    step = std::min(step, wanted - chunk.bytes);
    Result<std::size_t> got = file_->read_at(
        chunk.end(), chunk.memory.bytes().subspan(static_cast<std::size_t>(chunk.bytes),
                                                  static_cast<std::size_t>(step)));
    if (got.ok()) {
      chunk.bytes += static_cast<std::int64_t>(*got);
      if (std::cmp_less(*got, step)) break;
    } else if (!is_unreadable_block(got.error())) {
      return got.error();
    } else if (step > kJournalBlockBytes) {
      step = whole_blocks(step / 2);  // one bad sector fails the whole request
    } else {
      chunk.fault = std::move(got).error().at(file_->path(), chunk.end());
    }
  }
  return {};
}

/// The given range of the file, or an empty span unless the current chunk has all of it.
std::span<const std::byte> JournalReader::loaded(std::int64_t position, std::int64_t bytes) const {
  const Chunk& chunk = chunks_.front();
  if (position < chunk.position || bytes > chunk.end() - position) return {};
  const auto from = static_cast<std::size_t>(position - chunk.position);
  return chunk.memory.bytes().subspan(from, static_cast<std::size_t>(bytes));
}

}  // namespace oncelog
