// Finds and validates successive journal frames.
#include "storage/journal/journal_reader.h"

#include <algorithm>
#include <utility>

namespace oncelog {
namespace {

constexpr std::int64_t kFirstChunkBytes = kJournalFrameBytesMax;
/// How far to search past an invalid frame for a later one: several frames of the maximum size.
constexpr std::int64_t kLookAheadBytes = 4 * kJournalFrameBytesMax;

}  // namespace

JournalReader::JournalReader(std::shared_ptr<File> file, const JournalHeader& header,
                             std::int64_t size, std::uint64_t sequence_end)
    : file_(std::move(file)), header_(header), size_(size), sequence_end_(sequence_end) {
  rewind();
}

Result<JournalReader> JournalReader::open(const std::shared_ptr<File>& file,
                                          std::uint64_t sequence_end,
                                          const std::optional<JournalHeader>& from) {
  // A concurrent writer may resize the file while the headers are read. It then writes new ones.
  for (std::optional<std::uint64_t> version;;) {
    ONCELOG_TRY_ASSIGN(JournalReader reader, read_headers(file, sequence_end, from));
    if (!reader.is_truncated_ || version == reader.header_.version) return reader;
    version = reader.header_.version;
  }
}

Result<JournalReader> JournalReader::read_headers(std::shared_ptr<File> file,
                                                  std::uint64_t sequence_end,
                                                  const std::optional<JournalHeader>& from) {
  ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
  JournalReader reader(std::move(file), {}, stat.size, sequence_end);
  ONCELOG_TRY(reader.load(reader.chunks_.front(), 0, kJournalDataBegin));
  std::optional<JournalHeader> newest;
  std::optional<Error> fault;
  for (std::int64_t at = 0; at < kJournalDataBegin; at += kJournalBlockBytes) {
    const std::span<const std::byte> block = reader.loaded(at, kJournalBlockBytes);
    if (block.empty()) {
      fault = make_error(ErrorCode::kDamaged, "truncated journal header: the file has " +
                                                  std::to_string(stat.size) + " bytes");
      continue;
    }
    const Result<JournalHeader> header = decode_journal_header(block);
    if (header.ok() && header->file_bytes_min > stat.size) {
      // A concurrent writer may have grown the file since.
      ONCELOG_TRY_ASSIGN(const FileStat now, reader.file_->stat());
      if (header->file_bytes_min > now.size) reader.is_truncated_ = true;
    }
    if (!header.ok()) {
      fault = header.error();
    } else if (!from && header->start_position > stat.size) {
      fault = make_error(ErrorCode::kDamaged, "invalid journal header: start position " +
                                                  std::to_string(header->start_position) +
                                                  ", file size " + std::to_string(stat.size));
    } else if (!newest || header->version > newest->version) {
      newest = *header;
    }
  }
  if (!newest) return std::move(*fault).at(reader.file_->path(), 0);
  const bool is_rewritten = from && from->generation != newest->generation;
  if (is_rewritten) reader.sequence_end_ = std::numeric_limits<std::uint64_t>::max();
  reader.header_ = from && !is_rewritten ? *from : *newest;
  reader.rewind();
  return reader;
}

void JournalReader::rewind() {
  position_ = header_.start_position;
  sequence_ = header_.start_sequence;
  entries_ = {};
  lost_frames_ = 0;
  bytes_read_ = 0;
  is_resumed_ = false;
  for (Chunk& chunk : chunks_)
    chunk.bytes = 0;
  chunk_bytes_ = kFirstChunkBytes;
}

Result<bool> JournalReader::resume(std::int64_t position, std::uint64_t sequence) {
  rewind();
  position_ = position;
  sequence_ = sequence;
  is_resumed_ = true;
  for (const std::int64_t at : {position, kJournalDataBegin}) {
    Chunk& chunk = chunks_.front();
    ONCELOG_TRY(load(chunk, at, kJournalBlockBytes));
    const std::span<const std::byte> head = loaded(at, kJournalBlockBytes);
    chunk.bytes = 0;
    if (head.empty()) continue;
    const JournalFrameHeader header = decode_journal_frame_header(head);
    if (header.generation == header_.generation && header.sequence == sequence) return true;
  }
  return false;
}

std::span<const std::byte> JournalReader::head_of(const JournalEntry& entry) {
  return {reinterpret_cast<const std::byte*>(entry.topic.data()) - kJournalEntryBytes,
          kJournalEntryBytes + entry.topic.size()};
}

std::int64_t JournalReader::position_of(const JournalEntry& entry) const {
  const Chunk& chunk = chunks_.front();
  return chunk.position +
         (head_of(entry).data() - chunk.memory.bytes().subspan(chunk.offset).data());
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
  if (sequence_ >= sequence_end_) return false;
  ONCELOG_TRY_ASSIGN(bool found, load_following_chunk());
  if (!found) {  // the next frame may have wrapped to the start of the ring
    ONCELOG_TRY(load(chunks_.front(), kJournalDataBegin, kFirstChunkBytes));
    found = try_enter_frame(kJournalDataBegin, sequence_);
  }
  chunk_bytes_ = std::min(kChunkBytesMax, chunk_bytes_ * 4);
  return found || is_resumed_ ? Result<bool>(found) : find_later_frame();
}

void JournalReader::keep_chunks(std::size_t count) {
  while (chunks_.size() < count + 2)
    chunks_.insert(chunks_.begin() + 2, Chunk{});
}

/// Advances to the following chunk. Returns true if the next frame directly follows the last one.
Result<bool> JournalReader::load_following_chunk() {
  std::rotate(chunks_.begin(), chunks_.begin() + 1, chunks_.end());
  const Chunk& last = chunks_.back();
  Chunk& next = chunks_.front();
  following_chunk().bytes = 0;  // so that a stale chunk is not mistaken for read-ahead
  const bool follows = last.bytes > 0 && position_ >= last.position && position_ <= last.end();
  if (!follows) {
    ONCELOG_TRY(load(next, position_, chunk_bytes_));
    return try_enter_frame(position_, sequence_);
  }
  const std::int64_t rest = last.end() - position_;
  if (rest >= kJournalFrameBytesMax) return false;  // fully loaded, so it is invalid
  if (next.bytes == 0 || next.position != last.end()) {
    ONCELOG_TRY(load(next, last.end(), chunk_bytes_));
  }
  const std::span<const std::byte> partial_frame =
      last.memory.bytes()
          .subspan(last.offset)
          .subspan(static_cast<std::size_t>(position_ - last.position),
                   static_cast<std::size_t>(rest));
  next.offset -= partial_frame.size();
  std::copy(partial_frame.begin(), partial_frame.end(),
            next.memory.bytes().subspan(next.offset).begin());
  next.position = position_;
  next.bytes += rest;
  return try_enter_frame(position_, sequence_);
}

void JournalReader::read_ahead() {
  const Chunk& last = chunks_.front();
  Chunk& next = following_chunk();
  if (last.bytes == 0 || (next.bytes > 0 && next.position == last.end())) return;
  if (!load(next, last.end(), chunk_bytes_).ok()) next.bytes = 0;
}

/// Makes the frame at `position` current if it is loaded, valid and numbered `sequence`.
bool JournalReader::try_enter_frame(std::int64_t position, std::uint64_t sequence) {
  const std::span<const std::byte> head = loaded(position, kJournalBlockBytes);
  if (head.empty() || sequence >= sequence_end_) return false;
  const JournalFrameHeader header = decode_journal_frame_header(head);
  const bool is_plausible = header.generation == header_.generation &&
                            header.sequence == sequence && header.bytes >= kJournalBlockBytes &&
                            header.bytes <= kJournalFrameBytesMax &&
                            header.bytes % kJournalBlockBytes == 0;
  if (!is_plausible) return false;
  const std::span<const std::byte> frame = loaded(position, header.bytes);
  if (frame.empty() || !journal_frame_checksum_matches(frame)) return false;
  frame_ = frame;
  entries_ = JournalEntryCursor(frame);
  position_ = position + header.bytes;
  sequence_ = sequence + 1;
  bytes_read_ += header.bytes;
  return true;
}

bool JournalReader::is_followed() const {
  const std::span<const std::byte> head = loaded(position_, kJournalBlockBytes);
  if (head.empty()) return false;
  const JournalFrameHeader next = decode_journal_frame_header(head);
  return next.generation == header_.generation && next.sequence == sequence_;
}

/// The writer starts a frame only after the previous one is durable. A valid frame after an invalid
/// one therefore means that durable data was corrupted.
Result<bool> JournalReader::find_later_frame() {
  for (const std::int64_t begin : {position_, kJournalDataBegin}) {
    const std::int64_t end = std::min(size_, begin + kLookAheadBytes);
    for (std::int64_t at = begin; at < end; at += kJournalBlockBytes) {
      Chunk& chunk = chunks_.front();
      if (loaded(at, kJournalBlockBytes).empty()) ONCELOG_TRY(load(chunk, at, kLookAheadBytes));
      const std::span<const std::byte> head = loaded(at, kJournalBlockBytes);
      if (head.empty()) break;
      const JournalFrameHeader header = decode_journal_frame_header(head);
      const bool later = header.generation == header_.generation && header.sequence > sequence_ &&
                         header.sequence < sequence_end_ && header.bytes > 0 &&
                         header.bytes <= std::min(kJournalFrameBytesMax, size_ - at);
      if (!later) continue;
      if (loaded(at, header.bytes).empty()) ONCELOG_TRY(load(chunk, at, kLookAheadBytes));
      const std::span<const std::byte> frame = loaded(at, header.bytes);
      if (std::ssize(frame) < kJournalBlockBytes || !journal_frame_checksum_matches(frame))
        continue;
      ONCELOG_TRY_ASSIGN(const bool found, enter_next_or_later(at, header.sequence));
      if (found) return true;
    }
  }
  return false;
}

/// A concurrent writer may have completed the next frame since it was read, so it counts as lost
/// only if it is still invalid after a later frame was seen.
Result<bool> JournalReader::enter_next_or_later(std::int64_t later_position,
                                                std::uint64_t later_sequence) {
  for (const std::int64_t at : {position_, kJournalDataBegin}) {
    ONCELOG_TRY_ASSIGN(const bool found, reload_frame(at, sequence_));
    if (found) return true;
  }
  const std::uint64_t lost = later_sequence - sequence_;
  ONCELOG_TRY_ASSIGN(const bool found, reload_frame(later_position, later_sequence));
  if (found) lost_frames_ += lost;
  return found;
}

Result<bool> JournalReader::reload_frame(std::int64_t position, std::uint64_t sequence) {
  ONCELOG_TRY(load(chunks_.front(), position, kFirstChunkBytes));
  return try_enter_frame(position, sequence);
}

/// Reads up to `bytes_max` bytes into `chunk`. REQUIRES: no view into the chunk is in use.
Status JournalReader::load(Chunk& chunk, std::int64_t position, std::int64_t bytes_max) {
  chunk.position = position;
  chunk.bytes = 0;  // stays 0 if the read fails
  chunk.offset = static_cast<std::size_t>(kJournalFrameBytesMax);
  // Direct reads need a whole number of blocks, even if the file ends inside one.
  const std::int64_t left = (size_ - position + kJournalBlockBytes - 1) / kJournalBlockBytes;
  std::int64_t blocks = std::clamp<std::int64_t>(left, 0, bytes_max / kJournalBlockBytes);
  const auto room = chunk.offset + static_cast<std::size_t>(blocks * kJournalBlockBytes);
  if (chunk.memory.bytes().size() < room) {
    chunk.memory = {};
    chunk.memory = ReadMemory(room);
  }
  for (;;) {
    const auto wanted = static_cast<std::size_t>(blocks * kJournalBlockBytes);
    const Result<std::size_t> got =
        file_->read_at(position, chunk.memory.bytes().subspan(chunk.offset, wanted));
    if (got.ok()) {
      chunk.bytes = static_cast<std::int64_t>(*got);
      return {};
    }
    // Retry with a shorter read, so that a bad sector far past the last frame does not block
    // replay. Never read less than the largest frame, because a partly loaded frame would look
    // invalid.
    constexpr std::int64_t kFrameBlocks = kJournalFrameBytesMax / kJournalBlockBytes;
    if (blocks <= kFrameBlocks) return got.error();
    blocks = std::max(blocks / 2, kFrameBlocks);
  }
}

/// The given range of the file, or an empty span unless the current chunk has all of it.
std::span<const std::byte> JournalReader::loaded(std::int64_t position, std::int64_t bytes) const {
  const Chunk& chunk = chunks_.front();
  if (position < chunk.position || bytes > chunk.end() - position) return {};
  const auto from = chunk.offset + static_cast<std::size_t>(position - chunk.position);
  return chunk.memory.bytes().subspan(from, static_cast<std::size_t>(bytes));
}

}  // namespace oncelog
