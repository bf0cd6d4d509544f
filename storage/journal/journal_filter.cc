// Copies selected journal entries to a new file.
#include "storage/journal/journal_filter.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "storage/journal/journal_file.h"
#include "storage/journal/journal_frame.h"
#include "storage/journal/journal_reader.h"

namespace oncelog {
namespace {

Status copy_journal_entries(JournalReader& reader, const std::set<TopicPartition>& kept,
                            const JournalHeader& header, File& target) {
  JournalFrame frame;
  std::int64_t position = header.start_position;
  std::uint64_t sequence = header.start_sequence;
  const auto write_frame = [&]() -> Status {
    if (frame.empty()) return {};
    ONCELOG_TRY(target.write_at(position, frame.finish(header.generation, sequence++).bytes()));
    position += journal_frame_bytes(frame.content_bytes());
    frame.reset();
    return {};
  };
  for (;;) {
    ONCELOG_TRY_ASSIGN(const std::optional<JournalEntry> entry, reader.next());
    if (!entry) return write_frame();
    if (!kept.contains({std::string(entry->topic), entry->partition})) continue;
    const auto bytes =
        static_cast<std::int64_t>(kJournalEntryBytes + entry->topic.size() + entry->batches.size());
    if (journal_frame_bytes(frame.content_bytes() + bytes) > kJournalFrameBytesMax) {
      ONCELOG_TRY(write_frame());
    }
    std::vector<Buffer> batches;
    batches.push_back(Buffer::copy_of(entry->batches));
    frame.add(*entry, batches);
  }
}

Status write_filtered_journal(FileSystem& files, JournalReader& reader, const std::string& path,
                              const std::set<TopicPartition>& kept) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> target, files.open(path, OpenMode::kCreate));
  ONCELOG_TRY(target->truncate(0));
  JournalHeader header;
  // The new generation lets a concurrent JournalReader detect that the frames have moved.
  header.generation = reader.header().generation + 1;
  header.has_no_voids = reader.header().has_no_voids;
  for (std::int64_t at = 0; at < kJournalDataBegin; at += kJournalBlockBytes)
    ONCELOG_TRY(target->write_at(at, encode_journal_header(header)));
  ONCELOG_TRY(copy_journal_entries(reader, kept, header, *target));
  ONCELOG_TRY(target->sync());
  return target->close();
}

}  // namespace

Status filter_journal(FileSystem& files, const std::string& directory,
                      const std::set<TopicPartition>& kept, JournalNumber number,
                      const std::optional<DurableFrames>& frames) {
  const std::string path = journal_path(directory, number);
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> source, files.open(path, OpenMode::kReadDirect));
  ONCELOG_TRY_ASSIGN(JournalReader reader,
                     frames ? JournalReader::open(source, frames->sequence_end, frames->from)
                            : JournalReader::open(source));
  const std::string temporary = journal_temp_path(directory, number);
  Status written = write_filtered_journal(files, reader, temporary, kept);
  if (written.ok()) written = files.rename(temporary, path);
  if (!written.ok()) {
    static_cast<void>(files.unlink(temporary));  // otherwise the next startup removes it
    return written;
  }
  return files.sync_directory(directory);
}

Result<std::optional<JournalNumber>> find_journal_with(FileSystem& files,
                                                       const std::string& directory,
                                                       const TopicPartition& name) {
  ONCELOG_TRY_ASSIGN(const std::vector<JournalNumber> numbers, list_journals(files, directory));
  for (const JournalNumber number : numbers) {
    const std::string path = journal_path(directory, number);
    ONCELOG_TRY(make_journal_header_durable(files, path));
    ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file, files.open(path, OpenMode::kReadDirect));
    ONCELOG_TRY_ASSIGN(JournalReader reader, JournalReader::open(file));
    for (;;) {
      ONCELOG_TRY_ASSIGN(const std::optional<JournalEntry> entry, reader.next());
      if (!entry) break;
      if (entry->partition == name.partition && entry->topic == name.topic)
        return std::optional(number);
    }
  }
  return std::optional<JournalNumber>();
}

}  // namespace oncelog
