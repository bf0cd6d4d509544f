// Reads the entries of a journal in the order in which they were written.
//
// The next frame starts where the previous one ended, or at the start of the ring if it did not fit
// there. It must have this journal's generation, the next sequence number and a valid checksum. A
// frame is written only after its predecessor is durable, so the first invalid frame is the end of
// the journal. If a later valid frame follows it, the journal is corrupt.
//
// The file is read in chunks, into rotating buffers: one chunk can be read ahead while the current
// one is parsed and the entries of earlier ones are still being written. The buffers use huge
// pages where available, which makes device reads several times as fast.
//
// THREADS  One at a time, except for `read_ahead`. The journal may be written concurrently. Unless
// the caller holds its entries (see `sequence_end`), it must then check that the header has not
// passed the frame at which reading ended or frames were lost.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "storage/io/huge_pages.h"
#include "storage/journal/journal_format.h"

namespace oncelog {

class JournalReader {
 public:
  /// The most that one read takes from the file.
  static constexpr std::int64_t kChunkBytesMax = std::int64_t{4} << 20;

  /// `file` can be open in any readable mode; kReadDirect is fastest.
  /// Frames numbered `sequence_end` or higher are ignored, because they may be incomplete.
  /// `from` overrides the start in the file's header, which can advance while a journal is in use.
  /// Both are ignored if `filter_journal` has rewritten the file since `from` was taken.
  /// Returns kDamaged if neither header block is valid, or a read error.
  static Result<JournalReader> open(
      const std::shared_ptr<File>& file,
      std::uint64_t sequence_end = std::numeric_limits<std::uint64_t>::max(),
      const std::optional<JournalHeader>& from = {});

  /// The next entry, or nullopt at the end. Its views are valid until the next call.
  Result<std::optional<JournalEntry>> next();
  /// With `next_in_chunk`, an alternative to `next`. Advances to the next chunk, or returns false
  /// at the end. Views into the chunks that are kept stay valid; older ones do not.
  Result<bool> next_chunk();
  /// Raises the number of chunks that are kept before the current one, which is 1 at first.
  /// Each takes a buffer. Views that are already invalid do not become valid again.
  void keep_chunks(std::size_t count);
  /// The next entry of the current chunk, or nullopt if it has no more.
  Result<std::optional<JournalEntry>> next_in_chunk();
  /// Prefetches the next chunk. May run concurrently with `next_in_chunk`. Errors are ignored here,
  /// because `next_chunk` repeats a failed read.
  void read_ahead();
  /// Restarts at the first live frame.
  void rewind();
  /// Continues where an earlier reader of this file ended, and returns whether a frame may follow.
  /// Invalid frames are then no longer searched past, because the search reads several megabytes.
  Result<bool> resume(std::int64_t position, std::uint64_t sequence);

  /// The encoded fields and topic of an entry that a reader returned. Its batches follow them.
  static std::span<const std::byte> head_of(const JournalEntry& entry);
  /// The position in the file of the entry that was returned last.
  std::int64_t position_of(const JournalEntry& entry) const;
  /// The end of the frame that held the last entry.
  std::int64_t next_position() const { return position_; }
  /// That frame's bytes. REQUIRES: an entry of it has just been returned.
  std::span<const std::byte> frame() const { return frame_; }
  /// Whether the current chunk shows that a later frame was started, and so that this one was
  /// durable.
  bool is_followed() const;
  /// The size of the file when it was opened.
  std::int64_t size() const { return size_; }

  const JournalHeader& header() const { return header_; }
  /// The sequence number of the frame that held the last entry.
  std::uint64_t sequence() const { return sequence_ - 1; }
  /// The number of invalid or missing frames that later valid frames follow.
  std::uint64_t lost_frames() const { return lost_frames_; }
  /// Whether the file is shorter than a header says that it has been.
  bool is_truncated() const { return is_truncated_; }
  /// The total size of the frames read since the last `rewind`.
  std::int64_t bytes_read() const { return bytes_read_; }

 private:
  JournalReader(std::shared_ptr<File> file, const JournalHeader& header, std::int64_t size,
                std::uint64_t sequence_end);
  static Result<JournalReader> read_headers(std::shared_ptr<File> file, std::uint64_t sequence_end,
                                            const std::optional<JournalHeader>& from);
  /// A range of the file. Its buffer starts with room for a frame that began in the previous chunk.
  struct Chunk {
    ReadMemory memory;
    std::size_t offset = 0;  // of the first byte within `memory`
    std::int64_t position = 0;
    std::int64_t bytes = 0;
    std::int64_t end() const { return position + bytes; }
  };
  Chunk& following_chunk() { return chunks_.at(1); }
  Status load(Chunk& chunk, std::int64_t position, std::int64_t bytes_max);
  Result<bool> load_following_chunk();
  std::span<const std::byte> loaded(std::int64_t position, std::int64_t bytes) const;
  bool try_enter_frame(std::int64_t position, std::uint64_t sequence);
  Result<bool> reload_frame(std::int64_t position, std::uint64_t sequence);
  Result<bool> find_later_frame();
  Result<bool> enter_next_or_later(std::int64_t later_position, std::uint64_t later_sequence);

  std::shared_ptr<File> file_;
  JournalHeader header_;
  std::int64_t size_ = 0;
  std::uint64_t sequence_end_ = 0;
  std::int64_t position_ = 0;   // where the next frame is expected
  std::uint64_t sequence_ = 0;  // its sequence number
  std::span<const std::byte> frame_;
  JournalEntryCursor entries_;
  std::uint64_t lost_frames_ = 0;
  bool is_truncated_ = false;
  std::int64_t bytes_read_ = 0;
  bool is_resumed_ = false;
  /// The current chunk, the following one, and then those that are kept, oldest first.
  std::vector<Chunk> chunks_ = std::vector<Chunk>(3);
  std::int64_t chunk_bytes_ =
      0;  // size of the next read; starts small, as a journal may be nearly empty
};

}  // namespace oncelog
