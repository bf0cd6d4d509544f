// Reads the entries of a journal in the order in which they were written.
//
// The next frame stands where the last one ended or, when it did not fit before the end of the
// ring, at the ring's beginning. It is the next one only with this journal's generation, the next
// number and a good checksum; a frame is written only when the one before it is durable, so the
// first that fails is where the journal ends, unless a later one is found behind it: that is
// damage.
//
// The file is read in parts, into three memories in turn: one part may be read ahead while the
// entries of the next are taken and those of the last are still being written. They are of huge
// pages, as far as the system has them: a device reads into these several times as fast.
//
// THREADS  one at a time, but for `read_ahead`; the journal may be written meanwhile (see
// `sequence_end`).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <span>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "storage/io/huge_pages.h"
#include "storage/journal/journal_format.h"

namespace oncelog {

class JournalReader {
 public:
  /// `file`: kReadDirect is fastest, any will do.
  /// `sequence_end`: frames from this number on are not looked at; they may be in the making.
  /// `from`: begins there, whatever the file's header says; that of a journal in use may move on.
  /// Both are ignored if `filter_journal` has rewritten the file since `from` was taken.
  /// kDamaged when neither header block is good; errors of reading.
  static Result<JournalReader> open(
      std::shared_ptr<File> file,
      std::uint64_t sequence_end = std::numeric_limits<std::uint64_t>::max(),
      const std::optional<JournalHeader>& from = {});

  /// The next entry, or nothing at the end. Its views are valid until the next call.
  Result<std::optional<JournalEntry>> next();
  /// The same in two steps. Goes on to the next part, false at the end. The views of the last part
  /// stay valid until the next call, those of earlier ones do not.
  Result<bool> next_part();
  /// The next entry of the part; nothing: it has no more.
  Result<std::optional<JournalEntry>> next_of_part();
  /// Reads what `next_part` will want. Beside `next_of_part`; an error comes again from there.
  void read_ahead();
  /// Begins again with the first frame that counts.
  void rewind();

  const JournalHeader& header() const { return header_; }
  /// Number of the frame that the last entry was in.
  std::uint64_t sequence() const { return sequence_ - 1; }
  /// Frames that are bad or missing with later ones behind them.
  std::uint64_t lost_frames() const { return lost_frames_; }
  /// Bytes of the frames read since the beginning.
  std::int64_t bytes_read() const { return bytes_read_; }

 private:
  JournalReader(std::shared_ptr<File> file, const JournalHeader& header, std::int64_t size,
                std::uint64_t sequence_end);
  /// Bytes of the file, behind room for the part of a frame that ended the part before.
  struct Part {
    ReadMemory memory;
    std::size_t offset;  // of the first byte in the memory
    std::int64_t position;
    std::int64_t bytes;
    std::int64_t end() const { return position + bytes; }
  };
  Part& following() { return parts_.at((current_ + 1) % parts_.size()); }
  Status load(Part& part, std::int64_t position, std::int64_t bytes_max);
  Result<bool> next_part_goes_on();
  std::span<const std::byte> loaded(std::int64_t position, std::int64_t bytes) const;
  bool take_frame(std::int64_t position, std::uint64_t sequence);
  Result<bool> find_later_frame();

  std::shared_ptr<File> file_;
  JournalHeader header_;
  std::int64_t size_ = 0;
  std::uint64_t sequence_end_ = 0;
  std::int64_t position_ = 0;   // where the next frame may stand
  std::uint64_t sequence_ = 0;  // its number
  JournalEntryCursor entries_;
  std::uint64_t lost_frames_ = 0;
  std::int64_t bytes_read_ = 0;
  std::array<Part, 3> parts_{};
  std::size_t current_ = 0;
  std::int64_t part_bytes_ = 0;  // of the next one; they grow, as a journal may be nearly empty
};

}  // namespace oncelog
