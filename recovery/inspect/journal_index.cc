// Scans journals incrementally, and starts again where their writer has overtaken the scan.
#include "recovery/inspect/journal_index.h"

#include <algorithm>
#include <cerrno>
#include <span>

#include "recovery/inspect/journal_cache.h"
#include "storage/base/message_text.h"
#include "storage/base/xxh3.h"
#include "storage/journal/journal_loss.h"

namespace oncelog {
namespace {

/// The two header blocks are not read atomically, so a writer can tear both within one read.
Result<JournalReader> open_journal_in_use(const std::shared_ptr<File>& file) {
  Result<JournalReader> reader = JournalReader::open(file);
  if (reader.ok() || reader.error().code != ErrorCode::kDamaged) return reader;
  return JournalReader::open(file);
}

bool is_entry_of(const JournalEntry& entry, const TopicPartition& name) {
  return entry.partition == name.partition && entry.topic == name.topic;
}

}  // namespace

Result<std::vector<JournalNumber>> find_journals(FileSystem& files, const std::string& data_dir) {
  Result<std::vector<JournalNumber>> journals = JournalCache::journals_of(files, data_dir);
  if (journals.ok() || journals.error().sys_errno != EACCES) return journals;
  // A copied partition may be in a directory that the user can enter but not list.
  const auto stat = files.stat(journal_path(data_dir, 0));
  if (stat.ok()) return std::vector<JournalNumber>{0};
  if (stat.error().code != ErrorCode::kNotFound) return stat.error();
  return std::vector<JournalNumber>();
}

Result<IndexedPartition> JournalIndex::find(const TopicPartition& name, EncodedEntries* copies) {
  const MutexLock lock(mutex_);
  ONCELOG_TRY(update_all({&name, copies}));
  IndexedPartition out;
  for (const auto& [number, journal] : journals_) {
    if (out.corruption.ok()) out.corruption = journal.corruption;
    const auto found = journal.entries.find(name);
    if (found == journal.entries.end()) continue;
    for (const auto& [topic_id, entries] : found->second)
      out.logs.push_back({journal.file, entries, topic_id});
  }
  return out;
}

Result<std::set<TopicPartition>> JournalIndex::partitions() {
  const MutexLock lock(mutex_);
  ONCELOG_TRY(update_all({}));
  std::set<TopicPartition> names;
  for (const auto& [number, journal] : journals_) {
    ONCELOG_TRY(journal.corruption);
    for (const auto& [name, logs] : journal.entries)
      names.insert(name);
  }
  return names;
}

Status JournalIndex::update_all(Copies copies) {
  ONCELOG_TRY_ASSIGN(const std::vector<JournalNumber> numbers, find_journals(files_, data_dir_));
  // After an error nothing is kept, because a scan may have stopped inside a frame.
  std::map<JournalNumber, Journal> known = std::exchange(journals_, {});
  std::map<JournalNumber, Journal> updated;
  for (const JournalNumber number : numbers) {
    const auto file = files_.open(journal_path(data_dir_, number), OpenMode::kReadDirect);
    if (!file.ok() && file.error().code == ErrorCode::kNotFound) {
      // A store removes a journal only once its entries are in their segments.
      ONCELOG_TRY_ASSIGN(const bool is_lost, is_journal_lost(files_, data_dir_, number));
      if (is_lost) {
        updated[number].corruption =
            make_error(ErrorCode::kDamaged,
                       to_string(JournalLoss{JournalLoss::Cause::kMissing, number}))
                .at(data_dir_);
      }
      continue;
    }
    ONCELOG_TRY(file.status());
    Journal& journal = updated[number] = std::move(known[number]);
    Status status = update(*file, journal, copies);
    if (status.ok()) continue;
    if (status.error().code != ErrorCode::kDamaged) return status;
    journal = {};
    journal.corruption = std::move(status);
  }
  journals_ = std::move(updated);
  return {};
}

/// Continues an earlier scan of an intact journal with the header that it had. False if there is
/// none.
Result<bool> JournalIndex::scan_before_header(const std::shared_ptr<File>& file, Journal& journal,
                                              Copies& copies) const {
  if (journal.file == nullptr || !journal.corruption.ok() ||
      journal.next_sequence < journal.header.sequence_end)
    return false;
  ONCELOG_TRY_ASSIGN(JournalReader reader, JournalReader::reopen(file, journal.header));
  ONCELOG_TRY_ASSIGN(const bool has_more,
                     reader.resume(journal.next_position, journal.next_sequence));
  if (has_more) ONCELOG_TRY(scan(reader, journal, copies));
  return true;
}

/// Reads the header after each scan. If it has not passed the frame at which the scan ended or
/// found corruption, that frame was not being overwritten.
Status JournalIndex::update(const std::shared_ptr<File>& file, Journal& journal,
                            Copies& copies) const {
  ONCELOG_TRY_ASSIGN(const bool was_continued, scan_before_header(file, journal, copies));
  std::optional<std::uint64_t> written_end;  // above all frames that existed at the first attempt
  for (bool has_scanned = false;; has_scanned = true) {
    ONCELOG_TRY_ASSIGN(JournalReader reader, open_journal_in_use(file));
    const JournalHeader header = reader.header();
    if (!written_end) {
      written_end =
          header.start_sequence + static_cast<std::uint64_t>(reader.size() / kJournalBlockBytes);
    }
    const bool is_known = journal.file != nullptr && header.generation == journal.header.generation;
    const bool continues =
        is_known && header.start_sequence <= std::min(journal.next_sequence, journal.first_lost);
    if (continues) {
      const std::int64_t scanned_end = journal.next_position;
      journal.advance_to(header);
      const bool is_behind =
          journal.next_sequence < header.sequence_end && journal.first_lost == kNoLoss;
      const bool is_current = was_continued && !is_behind && !reader.is_truncated() &&
                              journal.next_position == scanned_end;
      if (has_scanned || is_current) return {};
      ONCELOG_TRY_ASSIGN(const bool has_more,
                         reader.resume(journal.next_position, journal.next_sequence));
      if (!has_more && !is_behind) continue;
    } else {
      // A roll can move the header past all the frames that the previous lookup found.
      const bool resumes = is_known && !has_scanned && journal.corruption.ok();
      journal = {file, header, header.start_position, header.start_sequence, kNoLoss, {}, {}};
      if (header.start_sequence >= *written_end) return {};
      if (resumes) ONCELOG_TRY(reader.resume(header.start_position, header.start_sequence));
    }
    ONCELOG_TRY(scan(reader, journal, copies));
  }
}

/// Forgets the entries that the header has passed.
void JournalIndex::Journal::advance_to(const JournalHeader& newer) {
  if (newer.start_sequence == next_sequence) next_position = newer.start_position;
  if (newer.start_sequence <= header.start_sequence) return;
  header = newer;
  for (auto& [name, logs] : entries) {
    for (auto& [topic_id, list] : logs) {
      list.erase(list.begin(),
                 std::ranges::lower_bound(list, newer.start_sequence, {}, &IndexedEntry::sequence));
    }
    std::erase_if(logs, [](const auto& log) { return log.second.empty(); });
  }
  std::erase_if(entries, [](const auto& partition) { return partition.second.empty(); });
}

/// Stops after one lap at the latest, because the writer may be faster.
Status JournalIndex::scan(JournalReader& reader, Journal& journal, Copies& copies) const {
  if (reader.is_truncated()) {
    journal.corruption =
        make_error(ErrorCode::kDamaged,
                   "corrupt journal: it was truncated; logs may have lost acknowledged batches")
            .at(journal.file->path(), reader.size());
  }
  while (reader.bytes_read() < reader.size()) {
    ONCELOG_TRY_ASSIGN(const bool found, reader.next_chunk());
    if (reader.lost_frames() > 0)
      journal.first_lost = std::min(journal.first_lost, journal.next_sequence);
    if (!found) break;
    for (;;) {
      ONCELOG_TRY_ASSIGN(const std::optional<JournalEntry> entry, reader.next_in_chunk());
      if (!entry) break;
      add(reader, *entry, journal, copies);
    }
    journal.next_position = reader.next_position();
    journal.next_sequence = reader.sequence() + 1;
  }
  if (reader.lost_frames() == 0) return {};
  journal.corruption =
      make_error(ErrorCode::kDamaged,
                 "corrupt journal: " +
                     count_text(static_cast<std::int64_t>(reader.lost_frames()), "invalid frame") +
                     " from sequence number " + std::to_string(journal.first_lost) +
                     "; logs may have lost acknowledged batches")
          .at(journal.file->path());
  return {};
}

void JournalIndex::add(const JournalReader& reader, const JournalEntry& entry, Journal& journal,
                       Copies& copies) const {
  if (only_ && !is_entry_of(entry, *only_)) return;
  const std::span<const std::byte> head = JournalReader::head_of(entry);
  const IndexedEntry indexed{reader.sequence(),
                             reader.position_of(entry),
                             entry.segment_base,
                             entry.position,
                             entry.end_offset,
                             xxh3_64(head),
                             xxh3_64(entry.batches),
                             static_cast<std::uint32_t>(entry.batches.size()),
                             static_cast<std::uint16_t>(head.size()),
                             entry.kind == JournalEntry::Kind::kVoid};
  journal.entries[{std::string(entry.topic), entry.partition}][entry.topic_id].push_back(indexed);
  if (copies.entries == nullptr || !is_entry_of(entry, *copies.name)) return;
  const std::span<const std::byte> bytes(head.data(), head.size() + entry.batches.size());
  copies.bytes_left -= std::ssize(bytes);
  if (copies.bytes_left >= 0)
    copies.entries->try_emplace({indexed.head_hash, indexed.batches_hash}, bytes.begin(),
                                bytes.end());
}

}  // namespace oncelog
