// Creates, extends and removes journal files.
#include "storage/journal/journal_file.h"

#include <algorithm>
#include <charconv>
#include <span>
#include <vector>

#include "storage/base/assert.h"

namespace oncelog {
namespace {

constexpr std::int64_t kZeroChunkBytes = std::int64_t{1} << 20;

}  // namespace

std::string journal_file_name(JournalNumber number) {
  std::string name(kJournalFile);
  if (number > 0) name.append(".shard.").append(std::to_string(number));
  return name;
}

std::string journal_path(const std::string& directory, JournalNumber number) {
  return directory + '/' + journal_file_name(number);
}

std::string journal_temp_path(const std::string& directory, JournalNumber number) {
  return directory + "/oncelog.tmp." + journal_file_name(number);
}

Result<std::vector<JournalNumber>> list_journals(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  std::vector<JournalNumber> numbers;
  for (const DirEntry& entry : entries) {
    const std::string& name = entry.name;
    if (!name.starts_with(kJournalFile)) continue;
    JournalNumber number = 0;
    std::from_chars(name.data() + name.rfind('.') + 1, name.data() + name.size(), number);
    if (name == journal_file_name(number)) numbers.push_back(number);
  }
  std::ranges::sort(numbers);
  return numbers;
}

Status write_journal_zeros(File& file, std::int64_t begin, std::int64_t end) {
  ONCELOG_ASSERT(begin % kJournalBlockBytes == 0 && end % kJournalBlockBytes == 0);
  const std::vector<std::byte> zeros(
      static_cast<std::size_t>(std::min(kZeroChunkBytes, end - begin)));
  for (std::int64_t at = begin; at < end; at += kZeroChunkBytes) {
    const auto chunk = static_cast<std::size_t>(std::min(kZeroChunkBytes, end - at));
    ONCELOG_TRY(file.write_at(at, std::span(zeros).first(chunk)));
  }
  return file.sync();
}

Result<std::shared_ptr<File>> create_journal_file(FileSystem& files, const std::string& directory,
                                                  const JournalHeader& header, std::int64_t size,
                                                  JournalNumber number) {
  const std::string temp = journal_temp_path(directory, number);
  const auto write_and_rename = [&]() -> Status {
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files.open(temp, OpenMode::kCreate));
    ONCELOG_TRY(file->truncate(0));  // a crash may have left a temporary file
    // Write both header blocks, so that one stays valid if the next header write is torn.
    for (std::int64_t at = 0; at < kJournalDataBegin; at += kJournalBlockBytes)
      ONCELOG_TRY(file->write_at(at, encode_journal_header(header)));
    ONCELOG_TRY(write_journal_zeros(*file, kJournalDataBegin, size));
    ONCELOG_TRY(file->close());
    return files.rename(temp, journal_path(directory, number));
  };
  Status status = write_and_rename();
  if (!status.ok()) {
    static_cast<void>(files.unlink(temp));
    return std::move(status).error();
  }
  status = files.sync_directory(directory);
  Result<std::shared_ptr<File>> opened =
      status.ok() ? files.open(journal_path(directory, number), OpenMode::kCreate) : status.error();
  if (!opened.ok())
    static_cast<void>(files.unlink(journal_path(directory, number)));  // it has no entries
  return opened;
}

Status remove_journal_file(FileSystem& files, const std::string& directory, JournalNumber number) {
  Status removed = files.unlink(journal_path(directory, number));
  if (!removed.ok() && removed.error().code != ErrorCode::kNotFound) return removed;
  return files.sync_directory(directory);
}

}  // namespace oncelog
