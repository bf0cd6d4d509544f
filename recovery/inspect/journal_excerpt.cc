// Compares indexed entries with their segments, and copies entries out of a journal.
#include "recovery/inspect/journal_excerpt.h"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>

#include "storage/base/xxh3.h"
#include "storage/io/huge_pages.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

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
                                                        const std::vector<IndexedEntry>& entries,
                                                        StoredPlace& stored) {
  StoredEntryCheck check(files, directory);
  const bool has_void = std::ranges::any_of(entries, &IndexedEntry::is_void);
  const StoredPlace known = has_void ? std::nullopt : stored;
  std::vector<IndexedEntry> needed;
  std::optional<Offset> incomplete;  // the segment that lacked an entry
  const auto last = std::find_if(entries.rbegin(), entries.rend(),
                                 [](const IndexedEntry& entry) { return !entry.is_void; });
  for (const IndexedEntry& entry : entries) {
    if (entry.is_void) stored.reset();
    if (!entry.is_void && incomplete != entry.segment_base) {
      const StoredPlace place = std::pair(entry.segment_base, entry.segment_position);
      ONCELOG_TRY_ASSIGN(const bool is_stored,
                         place <= known ? Result<bool>(true) : check.is_stored(entry));
      if (!is_stored) incomplete = entry.segment_base;
      if (!incomplete) stored = place;
      if (is_stored && !needed.empty() && &entry != &*last) continue;
    }
    needed.push_back(entry);
  }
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
