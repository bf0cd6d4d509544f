// Journal reader: finds the next frame and checks it.
#include "storage/journal/journal_reader.h"

#include <algorithm>
#include <utility>

namespace oncelog {
namespace {

constexpr std::int64_t kFirstPartBytes = kJournalFrameBytesMax;
/// What is written from a part comes in pieces of this by the number of logs, and few large ones
/// cost less.
constexpr std::int64_t kPartBytesMax = std::int64_t{16} << 20;
/// Behind a bad frame its successor is looked for this far: over more than a few frames of the
/// largest size.
constexpr std::int64_t kLookAheadBytes = 4 * kJournalFrameBytesMax;

}  // namespace

JournalReader::JournalReader(std::shared_ptr<File> file, const JournalHeader& header,
                             std::int64_t size, std::uint64_t sequence_end)
    : file_(std::move(file)), header_(header), size_(size), sequence_end_(sequence_end) {
  rewind();
}

Result<JournalReader> JournalReader::open(std::shared_ptr<File> file, std::uint64_t sequence_end,
                                          const std::optional<JournalHeader>& from) {
  ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
  JournalReader reader(std::move(file), {}, stat.size, sequence_end);
  ONCELOG_TRY(reader.load(reader.parts_[0], 0, kJournalDataBegin));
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
  for (Part& part : parts_)
    part.bytes = 0;
  part_bytes_ = kFirstPartBytes;
}

Result<std::optional<JournalEntry>> JournalReader::next() {
  for (;;) {
    ONCELOG_TRY_ASSIGN(std::optional<JournalEntry> entry, next_of_part());
    if (entry) return entry;
    ONCELOG_TRY_ASSIGN(const bool found, next_part());
    if (!found) return entry;
  }
}

Result<std::optional<JournalEntry>> JournalReader::next_of_part() {
  while (entries_.left() == 0) {
    if (!take_frame(position_, sequence_)) return std::optional<JournalEntry>();
  }
  Result<JournalEntry> entry = entries_.next();
  if (!entry.ok()) return std::move(entry).error().at(file_->path(), position_);
  return std::optional<JournalEntry>(*entry);
}

Result<bool> JournalReader::next_part() {
  if (sequence_ >= sequence_end_) return false;
  ONCELOG_TRY_ASSIGN(bool found, next_part_goes_on());
  if (!found) {  // the next frame may not have fitted into the rest of the ring
    ONCELOG_TRY(load(parts_.at(current_), kJournalDataBegin, kFirstPartBytes));
    found = take_frame(kJournalDataBegin, sequence_);
  }
  part_bytes_ = std::min(kPartBytesMax, part_bytes_ * 4);
  return found ? Result<bool>(true) : find_later_frame();
}

/// Makes the part that follows the current one. Whether the next frame stands where the last ended.
Result<bool> JournalReader::next_part_goes_on() {
  const Part& last = parts_.at(current_);
  Part& next = following();
  current_ = (current_ + 1) % parts_.size();
  following().bytes = 0;  // else an old part could pass for one that was read ahead
  const bool follows = last.bytes > 0 && position_ >= last.position && position_ <= last.end();
  if (!follows) {
    ONCELOG_TRY(load(next, position_, part_bytes_));
    return take_frame(position_, sequence_);
  }
  const std::int64_t rest = last.end() - position_;
  if (rest >= kJournalFrameBytesMax) return false;  // the frame was there, whole, and is none
  if (next.bytes == 0 || next.position != last.end()) {
    ONCELOG_TRY(load(next, last.end(), part_bytes_));
  }
  const std::span<const std::byte> begun =
      last.memory.bytes()
          .subspan(last.offset)
          .subspan(static_cast<std::size_t>(position_ - last.position),
                   static_cast<std::size_t>(rest));
  next.offset -= begun.size();
  std::copy(begun.begin(), begun.end(), next.memory.bytes().subspan(next.offset).begin());
  next.position = position_;
  next.bytes += rest;
  return take_frame(position_, sequence_);
}

void JournalReader::read_ahead() {
  const Part& last = parts_.at(current_);
  Part& next = following();
  if (last.bytes == 0 || (next.bytes > 0 && next.position == last.end())) return;
  if (!load(next, last.end(), part_bytes_).ok()) next.bytes = 0;
}

/// Makes the frame at `position` the current one if it is the one of that number, and loaded.
bool JournalReader::take_frame(std::int64_t position, std::uint64_t sequence) {
  const std::span<const std::byte> head = loaded(position, kJournalBlockBytes);
  if (head.empty() || sequence >= sequence_end_) return false;
  const JournalFrameHeader header = decode_journal_frame_header(head);
  const bool possible = header.generation == header_.generation && header.sequence == sequence &&
                        header.bytes >= kJournalBlockBytes &&
                        header.bytes <= kJournalFrameBytesMax &&
                        header.bytes % kJournalBlockBytes == 0;
  if (!possible) return false;
  const std::span<const std::byte> frame = loaded(position, header.bytes);
  if (frame.empty() || !journal_frame_is_whole(frame)) return false;
  entries_ = JournalEntryCursor(frame);
  position_ = position + header.bytes;
  sequence_ = sequence + 1;
  bytes_read_ += header.bytes;
  return true;
}

/// The writer waits for a frame to be durable before it begins the next one. So a later one behind
/// a bad one means that bytes went bad which were durable.
Result<bool> JournalReader::find_later_frame() {
  for (const std::int64_t begin : {position_, kJournalDataBegin}) {
    const std::int64_t end = std::min(size_, begin + kLookAheadBytes);
    for (std::int64_t at = begin; at < end; at += kJournalBlockBytes) {
      Part& part = parts_.at(current_);
      if (loaded(at, kJournalBlockBytes).empty()) ONCELOG_TRY(load(part, at, kLookAheadBytes));
      const std::span<const std::byte> head = loaded(at, kJournalBlockBytes);
      if (head.empty()) break;
      const JournalFrameHeader header = decode_journal_frame_header(head);
      const bool later = header.generation == header_.generation && header.sequence > sequence_ &&
                         header.sequence < sequence_end_ && header.bytes > 0 &&
                         header.bytes <= std::min(kJournalFrameBytesMax, size_ - at);
      if (!later) continue;
      const std::uint64_t lost = header.sequence - sequence_;
      if (loaded(at, header.bytes).empty()) ONCELOG_TRY(load(part, at, kLookAheadBytes));
      if (!take_frame(at, header.sequence)) continue;
      lost_frames_ += lost;
      return true;
    }
  }
  return false;
}

/// Reads up to so many bytes. REQUIRES: nobody uses what the part has.
Status JournalReader::load(Part& part, std::int64_t position, std::int64_t bytes_max) {
  part.position = position;
  part.bytes = 0;  // also when the read fails
  part.offset = static_cast<std::size_t>(kJournalFrameBytesMax);
  // A whole number of blocks, as direct reads want it, also when the file ends inside one.
  const std::int64_t left = (size_ - position + kJournalBlockBytes - 1) / kJournalBlockBytes;
  std::int64_t blocks = std::clamp<std::int64_t>(left, 0, bytes_max / kJournalBlockBytes);
  const auto room = part.offset + static_cast<std::size_t>(blocks * kJournalBlockBytes);
  if (part.memory.bytes().size() < room) {
    part.memory = {};
    part.memory = ReadMemory(room);
  }
  for (;;) {
    const auto wanted = static_cast<std::size_t>(blocks * kJournalBlockBytes);
    const Result<std::size_t> got =
        file_->read_at(position, part.memory.bytes().subspan(part.offset, wanted));
    if (got.ok()) {
      part.bytes = static_cast<std::int64_t>(*got);
      return {};
    }
    // A bad sector far behind the journal's end must not keep it from being read. Less than a frame
    // would pass for none.
    constexpr std::int64_t kFrameBlocks = kJournalFrameBytesMax / kJournalBlockBytes;
    if (blocks <= kFrameBlocks) return got.error();
    blocks = std::max(blocks / 2, kFrameBlocks);
  }
}

/// Bytes of the current part; none unless it has them all.
std::span<const std::byte> JournalReader::loaded(std::int64_t position, std::int64_t bytes) const {
  const Part& part = parts_.at(current_);
  if (position < part.position || bytes > part.end() - position) return {};
  const auto from = part.offset + static_cast<std::size_t>(position - part.position);
  return part.memory.bytes().subspan(from, static_cast<std::size_t>(bytes));
}

}  // namespace oncelog
