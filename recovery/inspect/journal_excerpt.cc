// Compares indexed entries with their segments, and copies entries out of a journal.
#include "recovery/inspect/journal_excerpt.h"

#include <algorithm>
#include <memory>
#include <ranges>
#include <span>
#include <utility>

#include "storage/base/xxh3.h"
#include "storage/format/batch_header.h"
#include "storage/io/huge_pages.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

/// Empty unless `batches` are whole batches.
std::span<const std::byte> last_batch_header_in(std::span<const std::byte> batches) {
  for (;;) {
    const Result<BatchHeader> header = decode_header(batches);
    if (!header.ok() || header->batch_length < kBatchLengthMin ||
        header->size_bytes() > std::ssize(batches))
      return {};
    if (header->size_bytes() == std::ssize(batches)) return batches.first(kBatchHeaderBytes);
    batches = batches.subspan(static_cast<std::size_t>(header->size_bytes()));
  }
}

/// Empty if `copies` lacks the entry.
std::span<const std::byte> copied_batches(const EncodedEntries& copies, const IndexedEntry& entry) {
  const auto copy = copies.find({entry.head_hash, entry.batches_hash});
  if (copy == copies.end()) return {};
  return std::span(copy->second).subspan(entry.head_bytes);
}

/// Checks entries against the segment files, in reads that grow while the entries match.
class StoredEntryCheck {
 public:
  StoredEntryCheck(FileSystem& files, const std::string& directory)
      : files_(files), directory_(directory) {}

  Result<bool> is_stored(const IndexedEntry& entry) {
    constexpr std::size_t kReadBytesMax = 128 << 10;
    if (entry.segment_base < 0 || entry.segment_position < 0 ||
        entry.segment_position > kSegmentBytesMax) {
      return false;  // the replay reports it
    }
    if (entry.segment_base != base_) ONCELOG_TRY(open(entry.segment_base));
    if (file_ == nullptr) return false;
    const std::int64_t end = entry.segment_position + entry.batches_bytes;
    if (entry.segment_position < begin_ || end > begin_ + std::ssize(bytes_)) {
      ONCELOG_TRY_ASSIGN(const FileStat stat, file_->stat());
      if (end > stat.size) return false;
      begin_ = entry.segment_position;
      bytes_.resize(
          std::max<std::size_t>(std::min(2 * bytes_.size(), kReadBytesMax), entry.batches_bytes));
      ONCELOG_TRY_ASSIGN(const std::size_t got, file_->read_at(begin_, bytes_));
      bytes_.resize(got);
      if (got < entry.batches_bytes) return false;
    }
    const auto from = static_cast<std::size_t>(entry.segment_position - begin_);
    return xxh3_64(std::span(bytes_).subspan(from, entry.batches_bytes)) == entry.batches_hash;
  }

  /// The same for a running store, which writes a segment in order. `batches` are the entry's. It
  /// compares their last header, which has a CRC, and their last bytes.
  Result<bool> is_written(const IndexedEntry& entry, std::span<const std::byte> batches) {
    constexpr std::size_t kEndBytes = 256;
    const std::span<const std::byte> header = last_batch_header_in(batches);
    const std::span<const std::byte> end = batches.last(std::min(batches.size(), kEndBytes));
    if (header.empty() || std::ranges::count(end, std::byte{0}) == std::ssize(end))
      return is_stored(entry);
    if (entry.segment_base != base_) ONCELOG_TRY(open(entry.segment_base));
    if (file_ == nullptr) return false;
    for (const std::span<const std::byte> part : {header, end}) {
      std::vector<std::byte> stored(part.size());
      ONCELOG_TRY_ASSIGN(
          const std::size_t got,
          file_->read_at(entry.segment_position + (part.data() - batches.data()), stored));
      if (got < stored.size() || !std::ranges::equal(stored, part)) return false;
    }
    return true;
  }

 private:
  Status open(Offset base) {
    auto file = files_.open(directory_ + '/' + file_name(FileKind::kLog, base), OpenMode::kRead);
    if (!file.ok() && file.error().code != ErrorCode::kNotFound) return file.status();
    base_ = base;
    file_ = file.ok() ? std::move(file).value() : nullptr;
    bytes_.clear();
    return {};
  }

  FileSystem& files_;
  const std::string& directory_;
  Offset base_ = kNoOffset;
  std::shared_ptr<File> file_;  // null if the segment does not exist
  std::int64_t begin_ = 0;      // the position of `bytes_`
  std::vector<std::byte> bytes_;
};

StoredPlace place_of(const IndexedEntry& entry) {
  return std::pair(entry.segment_base, entry.segment_position);
}

/// The entries after `stored` that no void entry cancels.
std::vector<IndexedEntry> live_entries_after(const StoredPlace& stored,
                                             const std::vector<IndexedEntry>& entries) {
  std::vector<IndexedEntry> live;
  Offset cancelled_end = kNoOffset;
  for (const IndexedEntry& entry : std::views::reverse(entries)) {
    if (entry.is_void) cancelled_end = std::max(cancelled_end, entry.end_offset);
    if (entry.end_offset > cancelled_end && place_of(entry) > stored) live.push_back(entry);
  }
  std::ranges::reverse(live);
  return live;
}

/// The size of a segment's file, or nothing if it does not exist.
Result<std::optional<std::int64_t>> segment_file_bytes(FileSystem& files,
                                                       const std::string& directory, Offset base) {
  if (base < 0) return std::optional<std::int64_t>();
  const Result<FileStat> stat = files.stat(directory + '/' + file_name(FileKind::kLog, base));
  if (stat.ok()) return std::optional(stat->size);
  if (stat.error().code != ErrorCode::kNotFound) return stat.error();
  return std::optional<std::int64_t>();
}

/// The number of leading entries that a running store has written. It writes a segment in order, so
/// only the last entry within each file's size is compared. Zero-fill fails that check.
Result<std::size_t> count_written_entries(FileSystem& files, const std::string& directory,
                                          std::span<const IndexedEntry> entries,
                                          const EncodedEntries& copies) {
  StoredEntryCheck check(files, directory);
  std::size_t count = 0;
  while (count < entries.size()) {
    const Offset base = entries[count].segment_base;
    ONCELOG_TRY_ASSIGN(const auto size, segment_file_bytes(files, directory, base));
    std::size_t end = count;
    while (end < entries.size() && entries[end].segment_base == base &&
           entries[end].segment_position >= 0 &&
           entries[end].segment_position <= size.value_or(0) - entries[end].batches_bytes)
      ++end;
    if (end == count) break;
    const IndexedEntry& last = entries[end - 1];
    ONCELOG_TRY_ASSIGN(const bool is_written, check.is_written(last, copied_batches(copies, last)));
    if (!is_written) break;
    count = end;
  }
  return count;
}

/// Omits the entries that their segments have, except for the first and the last if `keeps_ends`.
/// Advances `stored` over the leading ones.
Result<std::vector<IndexedEntry>> omit_stored_entries(FileSystem& files,
                                                      const std::string& directory,
                                                      std::span<const IndexedEntry> entries,
                                                      bool keeps_ends, StoredPlace& stored) {
  StoredEntryCheck check(files, directory);
  std::vector<IndexedEntry> needed;
  std::optional<Offset> incomplete;  // the segment that lacked an entry
  const auto last = std::find_if(entries.rbegin(), entries.rend(),
                                 [](const IndexedEntry& entry) { return !entry.is_void; });
  for (const IndexedEntry& entry : entries) {
    if (!entry.is_void && incomplete != entry.segment_base) {
      ONCELOG_TRY_ASSIGN(const bool is_stored, check.is_stored(entry));
      if (!is_stored) incomplete = entry.segment_base;
      if (!incomplete) stored = place_of(entry);
      if (is_stored && !(keeps_ends && (needed.empty() || &entry == &*last))) continue;
    }
    needed.push_back(entry);
  }
  return needed;
}

/// Packs encoded entries into the frames of a new journal.
class ExcerptBuilder {
 public:
  explicit ExcerptBuilder(std::size_t entry_bytes) {
    bytes_.reserve(entry_bytes + entry_bytes / 64 + 2 * kJournalDataBegin);
    const std::vector<std::byte> header = encode_journal_header({.generation = kGeneration});
    while (std::ssize(bytes_) < kJournalDataBegin)
      bytes_.insert(bytes_.end(), header.begin(), header.end());
    frame_begin_ = bytes_.size();
  }

  void add(std::span<const std::byte> entry) {
    if (std::cmp_greater(bytes_.size() - frame_begin_ + entry.size(), kJournalFrameBytesMax))
      seal();
    if (entries_++ == 0) bytes_.resize(frame_begin_ + kJournalFrameHeaderBytes);
    bytes_.insert(bytes_.end(), entry.begin(), entry.end());
  }

  std::vector<std::byte> finish() {
    seal();
    return std::move(bytes_);
  }

 private:
  static constexpr std::uint64_t kGeneration = 1;

  void seal() {
    if (entries_ == 0) return;
    const auto content =
        static_cast<std::int64_t>(bytes_.size() - frame_begin_ - kJournalFrameHeaderBytes);
    bytes_.resize(frame_begin_ + static_cast<std::size_t>(journal_frame_bytes(content)));
    seal_journal_frame(std::span(bytes_).subspan(frame_begin_), kGeneration, ++frames_,
                       std::exchange(entries_, 0));
    frame_begin_ = bytes_.size();
  }

  std::vector<std::byte> bytes_;
  std::size_t frame_begin_ = 0;
  std::uint32_t entries_ = 0;  // in the current frame
  std::uint64_t frames_ = 0;
};

/// The end of one read from `begin` that covers the first entry and those close after it.
std::int64_t end_of_journal_read(std::int64_t begin, std::span<const IndexedEntry> entries) {
  constexpr std::int64_t kGapBytesMax = 64 << 10;
  std::int64_t end = entries.front().journal_end();
  for (const IndexedEntry& entry : entries.subspan(1)) {
    const std::int64_t gap = entry.journal_position - end;
    if (gap < 0 || gap > kGapBytesMax || entry.journal_end() - begin > kJournalFrameBytesMax) break;
    end = entry.journal_end();
  }
  return (end + kJournalBlockBytes - 1) / kJournalBlockBytes * kJournalBlockBytes;
}

class JournalEntryReader {
 public:
  explicit JournalEntryReader(File& journal) : journal_(journal) {}

  /// Also reads the entries close after the first. Empty if the writer has overwritten it.
  Result<std::span<const std::byte>> read_first(std::span<const IndexedEntry> entries) {
    const IndexedEntry& entry = entries.front();
    if (entry.journal_position < begin_ || entry.journal_end() > end_) {
      begin_ = entry.journal_position / kJournalBlockBytes * kJournalBlockBytes;
      const auto wanted = static_cast<std::size_t>(end_of_journal_read(begin_, entries) - begin_);
      if (memory_.bytes().size() < wanted) memory_ = ReadMemory(wanted);
      ONCELOG_TRY_ASSIGN(const std::size_t got,
                         journal_.read_at(begin_, memory_.bytes().first(wanted)));
      end_ = begin_ + static_cast<std::int64_t>(got);
      if (entry.journal_end() > end_) return std::span<const std::byte>();
    }
    const std::span<const std::byte> bytes =
        memory_.bytes().subspan(static_cast<std::size_t>(entry.journal_position - begin_),
                                entry.head_bytes + std::size_t{entry.batches_bytes});
    const bool is_same = xxh3_64(bytes.first(entry.head_bytes)) == entry.head_hash &&
                         xxh3_64(bytes.subspan(entry.head_bytes)) == entry.batches_hash;
    return is_same ? bytes : std::span<const std::byte>();
  }

 private:
  File& journal_;
  ReadMemory memory_;
  std::int64_t begin_ = 0;  // the range of the journal that is in `memory_`
  std::int64_t end_ = 0;
};

}  // namespace

Result<std::vector<IndexedEntry>> select_needed_entries(FileSystem& files,
                                                        const std::string& directory,
                                                        const std::vector<IndexedEntry>& entries) {
  StoredPlace stored;
  return omit_stored_entries(files, directory, entries, true, stored);
}

Result<std::vector<IndexedEntry>> select_unknown_entries(FileSystem& files,
                                                         const PartitionDirectory& partition,
                                                         const std::vector<IndexedEntry>& entries,
                                                         KnownEntries& known) {
  const auto last_void =
      std::ranges::find_if(entries.rbegin(), entries.rend(), &IndexedEntry::is_void);
  if (last_void != entries.rend() && std::exchange(known.last_void, *last_void) != *last_void)
    known.stored.reset();
  const std::vector<IndexedEntry> live = live_entries_after(known.stored, entries);
  std::size_t written = 0;
  if (partition.in_use) {
    ONCELOG_TRY_ASSIGN(written, count_written_entries(files, partition.path, live, known.copies));
  }
  known.written.clear();
  for (const IndexedEntry& entry : std::span(live).first(written)) {
    const std::span<const std::byte> batches = copied_batches(known.copies, entry);
    if (!batches.empty())
      known.written.push_back(
          {entry.segment_base, entry.segment_position, {batches.begin(), batches.end()}});
    known.stored = place_of(entry);
  }
  // Only a stopped store's durable end is used.
  ONCELOG_TRY_ASSIGN(std::vector<IndexedEntry> needed,
                     omit_stored_entries(files, partition.path, std::span(live).subspan(written),
                                         !partition.in_use, known.stored));
  if (needed.empty() || needed.front().segment_position != 0) return needed;
  // Before it creates a segment, the replay scans the previous one from the last entry that it saw.
  const auto first = std::ranges::find(entries, needed.front());
  ONCELOG_TRY_ASSIGN(const auto size,
                     segment_file_bytes(files, partition.path, first->segment_base));
  if (!size && first != entries.begin() && !first[-1].is_void)
    needed.insert(needed.begin(), first[-1]);
  return needed;
}

Result<bool> lacks_entries(FileSystem& files, const std::string& directory, Offset segment_base,
                           const std::vector<IndexedEntry>& entries) {
  StoredEntryCheck check(files, directory);
  for (const IndexedEntry& entry : entries) {
    if (entry.is_void || entry.segment_base != segment_base) continue;
    ONCELOG_TRY_ASSIGN(const bool is_stored, check.is_stored(entry));
    if (!is_stored) return true;
  }
  return false;
}

Result<std::optional<std::vector<std::byte>>> read_journal_excerpt(
    File& journal, const std::vector<IndexedEntry>& entries, EncodedEntries* kept) {
  using Excerpt = std::optional<std::vector<std::byte>>;
  std::size_t total = 0;
  for (const IndexedEntry& entry : entries)
    total += entry.head_bytes + std::size_t{entry.batches_bytes};
  ExcerptBuilder builder(total);
  JournalEntryReader reader(journal);
  EncodedEntries earlier = kept != nullptr ? std::exchange(*kept, {}) : EncodedEntries();
  for (std::span<const IndexedEntry> rest = entries; !rest.empty(); rest = rest.subspan(1)) {
    const std::pair hashes(rest.front().head_hash, rest.front().batches_hash);
    if (kept != nullptr && earlier.contains(hashes)) {
      builder.add(kept->insert(earlier.extract(hashes)).position->second);
      continue;
    }
    ONCELOG_TRY_ASSIGN(const std::span<const std::byte> bytes, reader.read_first(rest));
    if (bytes.empty()) return Excerpt();
    builder.add(bytes);
    if (kept != nullptr) kept->try_emplace(hashes, bytes.begin(), bytes.end());
  }
  return Excerpt(builder.finish());
}

}  // namespace oncelog
