// Reads the entries of a journal in the order in which they were written.
//
// The next frame starts where the previous one ended, or at the start of the ring if it did not fit
// there. It must have this journal's generation, the next sequence number and a valid checksum. A
// frame is written only after its predecessor is durable, so the first invalid frame is the end of
// the journal. The journal is corrupt if the header records that frame as durable, or if a later
// valid frame follows it.
//
// The file is read in chunks, into rotating buffers: one chunk can be read ahead while the current
// one is parsed and the entries of earlier ones are still being written. The buffers use huge
// pages where available, which makes device reads several times as fast.
//
// THREADS  One at a time, except for `read_ahead`. The journal may be written concurrently. Unless
// the caller holds its entries (see `open`), it must then check that the header has not
// passed the frame at which reading ended or frames were lost.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "storage/io/huge_pages.h"
#include "storage/journal/journal_format.h"

namespace oncelog {

/// Whether the error of a read means that the device cannot return those bytes.
bool is_unreadable_block(const Error& error);

class JournalReader {
 public:
  /// The size of a buffer, unless `keep_chunks` raises it. It is one huge page.
  static constexpr std::int64_t kChunkBytesMin = 2 * kJournalFrameBytesMax;

  /// `file` can be open in any readable mode; kReadDirect is fastest.
  /// For a journal that is in use, `frames` replaces the file's header, which can advance. Frames
  /// from its `sequence_end` on are ignored, because they may not be durable. It has no effect if
  /// the journal has been reduced since (journal_filter.h).
  /// Returns kDamaged if neither header block is valid, or a read error.
  static Result<JournalReader> open(const std::shared_ptr<File>& file,
                                    const std::optional<JournalHeader>& frames = {});
  /// For `resume`, with the header that an earlier reader of the file had. It reads nothing, so the
  /// caller must then check that the current header has the same generation. Errors: I/O errors.
  static Result<JournalReader> reopen(const std::shared_ptr<File>& file,
                                      const JournalHeader& header);

  /// A frame with an unreadable block then counts as lost, instead of being an error.
  void skip_unreadable_frames() { skips_unreadable_ = true; }

  /// The next entry, or nullopt at the end. Its views are valid until the next call.
  Result<std::optional<JournalEntry>> next();
  /// With `next_in_chunk`, an alternative to `next`. Advances to the next chunk, or returns false
  /// at the end. Views into the chunks that are kept stay valid; older ones do not.
  Result<bool> next_chunk();
  /// Raises the number of chunks that are kept before the current one, which is 1 at first.
  /// Each takes a buffer of `chunk_bytes`. Views that are already invalid do not become valid
  /// again.
  void keep_chunks(std::size_t count, std::int64_t chunk_bytes);
  /// The next entry of the current chunk, or nullopt if it has no more.
  Result<std::optional<JournalEntry>> next_in_chunk();
  /// Prefetches the next chunk. May run concurrently with `next_in_chunk`. Errors are ignored here,
  /// because `next_chunk` repeats a failed read.
  void read_ahead();
  /// Restarts at the first live frame.
  void rewind();
  /// Continues where an earlier reader of this file ended, and returns whether a frame may follow.
  /// The search past an invalid frame reads several megabytes, so it then needs a header that
  /// records the frame as durable.
  Result<bool> resume(std::int64_t position, std::uint64_t sequence);

  /// The encoded fields and topic of an entry that a reader returned. Its batches follow them.
  static std::span<const std::byte> head_of(const JournalEntry& entry);
  /// The position in the file of the entry that was returned last.
  std::int64_t position_of(const JournalEntry& entry) const;
  /// The end of the frame that held the last entry.
  std::int64_t next_position() const { return position_; }
  /// That frame's bytes. REQUIRES: an entry of it has just been returned.
  std::span<const std::byte> frame() const { return frame_; }
  /// Whether the header, or the start of a later frame in the current chunk, shows that this frame
  /// was durable.
  bool was_durable() const;
  /// The size of the file when it was opened.
  std::int64_t size() const { return size_; }

  const JournalHeader& header() const { return header_; }
  /// The sequence number of the frame that held the last entry.
  std::uint64_t sequence() const { return sequence_ - 1; }
  /// The number of durable frames that are invalid or missing.
  std::uint64_t lost_frames() const { return skipped_frames_ + missing_last_frames_; }
  /// Whether the file is shorter than a header says that it has been.
  bool is_truncated() const { return is_truncated_; }
  /// The total size of the frames read since the last `rewind`.
  std::int64_t bytes_read() const { return bytes_read_; }

 private:
  /// A range of the file.
  struct Chunk {
    ReadMemory memory;
    std::int64_t position = 0;
    std::int64_t bytes = 0;
    Status fault;  // of the block at `end`, if that is unreadable
    std::int64_t end() const { return position + bytes; }
  };

  explicit JournalReader(std::shared_ptr<File> file) : file_(std::move(file)) {}
  Status read_headers(const std::optional<JournalHeader>& frames);
  Status update_size();
  Status load(Chunk& chunk, std::int64_t position, std::int64_t bytes_max,
              const Chunk* earlier = nullptr);
  std::span<const std::byte> loaded(std::int64_t position, std::int64_t bytes) const;
  std::optional<JournalFrameHeader> frame_header_at(std::int64_t position) const;
  bool is_partly_loaded(std::int64_t position, std::uint64_t sequence) const;
  std::optional<std::int64_t> find_continuation() const;
  bool try_enter_frame(std::int64_t position, std::uint64_t sequence);
  Result<std::optional<bool>> find_new_frame();
  Result<bool> find_next_frame();
  Result<bool> reload_frame(std::int64_t position, std::uint64_t sequence);
  std::int64_t bytes_before_wrap() const;
  Result<bool> find_later_frame();
  Result<bool> search(std::int64_t begin, std::int64_t end);
  Result<bool> enter_next_or_later(std::int64_t later_position, std::uint64_t later_sequence);

  std::shared_ptr<File> file_;
  JournalHeader header_;
  std::int64_t size_ = 0;
  std::uint64_t ignored_from_ = std::numeric_limits<std::uint64_t>::max();  // a sequence number
  bool is_truncated_ = false;
  bool has_invalid_header_ = false;  // which may have been the current one
  bool is_resumed_ = false;
  bool skips_unreadable_ = false;

  std::int64_t position_ = 0;   // where the next frame is expected
  std::uint64_t sequence_ = 0;  // its sequence number
  std::span<const std::byte> frame_;
  JournalEntryCursor entries_;
  std::uint64_t skipped_frames_ = 0;
  std::uint64_t missing_last_frames_ = 0;
  std::int64_t bytes_read_ = 0;
  std::int64_t unrecorded_bytes_ = 0;  // of the frames from the header's `sequence_end` on

  /// The current chunk, the following one, and then those that are kept, oldest first.
  std::vector<Chunk> chunks_ = std::vector<Chunk>(3);
  std::int64_t chunk_bytes_ = kChunkBytesMin;
  /// Where the following chunk starts. Nothing if the frames end or wrap in the current one.
  std::optional<std::int64_t> continuation_;
  bool has_read_ahead_ = false;
};

}  // namespace oncelog
