// Creates, extends and removes journal files.
#include "storage/journal/journal_file.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <iterator>
#include <span>
#include <vector>

#include "storage/base/assert.h"
#include "storage/internal/own_files.h"
#include "storage/io/huge_pages.h"

namespace oncelog {
namespace {

constexpr std::int64_t kZeroChunkBytes = std::int64_t{4} << 20;

std::string numbered_name(std::string_view stem, JournalNumber number) {
  std::string name(stem);
  if (number > 0) name.append(".shard.").append(std::to_string(number));
  return name;
}

std::vector<JournalNumber> numbers_of(std::string_view stem, const std::vector<DirEntry>& entries) {
  std::vector<JournalNumber> numbers;
  for (const DirEntry& entry : entries) {
    const std::string& name = entry.name;
    if (!name.starts_with(stem)) continue;
    JournalNumber number = 0;
    const std::size_t suffix = name.rfind('.') + 1;  // 0 if there is no dot
    std::from_chars(name.data() + suffix, name.data() + name.size(), number);
    if (name == numbered_name(stem, number)) numbers.push_back(number);
  }
  std::ranges::sort(numbers);
  return numbers;
}

std::string guard_path(const std::string& directory, JournalNumber number) {
  return directory + '/' + numbered_name(kJournalGuard, number);
}

Status unless_code(ErrorCode expected, Status status) {
  return !status.ok() && status.error().code == expected ? Status{} : std::move(status);
}

Result<bool> path_exists(FileSystem& files, const std::string& path) {
  const Result<FileStat> stat = files.stat(path);
  if (!stat.ok() && stat.error().code != ErrorCode::kNotFound) return stat.error();
  return stat.ok();
}

/// REQUIRES: the journal has been renamed into place.
Status create_guard(FileSystem& files, const std::string& directory, JournalNumber number) {
  ONCELOG_TRY(files.sync_directory(directory));
  ONCELOG_TRY(
      unless_code(ErrorCode::kAlreadyExists, files.make_directory(guard_path(directory, number))));
  return files.sync_directory(directory);
}

}  // namespace

std::string journal_file_name(JournalNumber number) {
  return numbered_name(kJournalFile, number);
}

std::string journal_path(const std::string& directory, JournalNumber number) {
  return directory + '/' + journal_file_name(number);
}

std::string journal_temp_path(const std::string& directory, JournalNumber number) {
  return directory + '/' + std::string(kTempPrefix) + journal_file_name(number);
}

Result<std::vector<JournalNumber>> list_journals(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  std::vector<JournalNumber> numbers;
  std::ranges::set_union(numbers_of(kJournalFile, entries), numbers_of(kJournalGuard, entries),
                         std::back_inserter(numbers));
  return numbers;
}

Result<bool> is_journal_lost(FileSystem& files, const std::string& directory,
                             JournalNumber number) {
  // Twice, because a running store may remove or create both between two calls.
  for (int attempt = 0; attempt < 2; ++attempt) {
    ONCELOG_TRY_ASSIGN(const bool has_journal, path_exists(files, journal_path(directory, number)));
    if (has_journal) return false;
    ONCELOG_TRY_ASSIGN(const bool has_guard, path_exists(files, guard_path(directory, number)));
    if (!has_guard) return false;
  }
  return true;
}

Status remove_journal_guard(FileSystem& files, const std::string& directory, JournalNumber number) {
  ONCELOG_TRY(
      unless_code(ErrorCode::kNotFound, files.remove_directory(guard_path(directory, number))));
  return files.sync_directory(directory);
}

Status write_journal_zeros(File& file, std::int64_t begin, std::int64_t end,
                           const std::function<std::int64_t()>& piece_bytes) {
  ONCELOG_ASSERT(begin % kJournalBlockBytes == 0 && end % kJournalBlockBytes == 0);
  ReadMemory zeros;
  while (begin < end) {
    const std::int64_t size =
        std::min({piece_bytes ? piece_bytes() : kZeroChunkBytes, kZeroChunkBytes, end - begin});
    if (size > std::ssize(zeros.bytes())) {
      zeros = ReadMemory(std::bit_ceil(static_cast<std::size_t>(size)));
      std::ranges::fill(zeros.bytes(), std::byte{0});
    }
    ONCELOG_TRY(file.write_at(begin, zeros.bytes().first(static_cast<std::size_t>(size))));
    begin += size;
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
  status = create_guard(files, directory, number);
  Result<std::shared_ptr<File>> opened =
      status.ok() ? files.open(journal_path(directory, number), OpenMode::kCreate) : status.error();
  if (!opened.ok())
    static_cast<void>(remove_journal_file(files, directory, number));  // it has no entries
  return opened;
}

Status make_journal_header_durable(FileSystem& files, const std::string& path) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files.open(path, OpenMode::kReadWrite));
  std::vector<std::byte> blocks(kJournalDataBegin);
  ONCELOG_TRY_ASSIGN(const std::size_t size, file->read_at(0, blocks));
  constexpr auto kBlockBytes = static_cast<std::size_t>(kJournalBlockBytes);
  std::span<const std::byte> current;
  std::uint64_t version = 0;
  for (std::size_t at = 0; at + kBlockBytes <= size; at += kBlockBytes) {
    const std::span<const std::byte> block = std::span(blocks).subspan(at, kBlockBytes);
    const Result<JournalHeader> header = decode_journal_header(block);
    if (!header.ok() || header->version < version) continue;
    current = block;
    version = header->version;
  }
  if (!current.empty()) ONCELOG_TRY(file->write_at(current.data() - blocks.data(), current));
  return file->sync();
}

Status remove_journal_file(FileSystem& files, const std::string& directory, JournalNumber number) {
  // Kafka may have the segments from here on, even if a crash keeps the journal.
  ONCELOG_TRY(remove_journal_guard(files, directory, number));
  ONCELOG_TRY(unless_code(ErrorCode::kNotFound, files.unlink(journal_path(directory, number))));
  return files.sync_directory(directory);
}

std::vector<std::string> unused_journal_guards(const std::vector<DirEntry>& entries) {
  const std::vector<JournalNumber> journals = numbers_of(kJournalFile, entries);
  std::vector<std::string> names;
  for (const JournalNumber number : numbers_of(kJournalGuard, entries)) {
    if (!std::ranges::binary_search(journals, number))
      names.push_back(numbered_name(kJournalGuard, number));
  }
  return names;
}

}  // namespace oncelog
