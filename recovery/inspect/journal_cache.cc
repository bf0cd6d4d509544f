// Looks up the index and the journals of a data directory.
//
// A copy of a whole data directory must take time in proportion to its logs. So the cache keeps the
// decoded checkpoints, the catalog and the list of journals. It still checks each file's identity
// before every log, because a running source's checkpoints must be read before its segments.
#include "recovery/inspect/journal_cache.h"

#include <algorithm>

#include "index/text_files.h"
#include "storage/scheduler/scheduled_files.h"

namespace oncelog {
namespace {

/// A directory's modification time can miss a change, because the clock of the file system is
/// coarse. This looks for the known journals and the next one.
bool has_same_journals(FileSystem& files, const std::string& data_dir,
                       const std::vector<JournalNumber>& known) {
  std::vector<JournalNumber> numbers = known;
  JournalNumber next = 0;
  while (std::ranges::binary_search(known, next))
    ++next;
  numbers.push_back(next);
  return std::ranges::all_of(numbers, [&](JournalNumber number) {
    const Result<FileStat> found = files.stat(journal_path(data_dir, number));
    if (found.ok()) return number != next;
    if (found.error().code != ErrorCode::kNotFound) return false;
    const Result<bool> is_lost = is_journal_lost(files, data_dir, number);
    return is_lost.ok() && *is_lost == (number != next);
  });
}

/// The directory, and the checkpoint files unless the count of decodings shows their changes.
Result<std::vector<FileStat>> stat_directory_versions(FileSystem& files,
                                                      const std::string& data_dir,
                                                      bool with_checkpoints) {
  ONCELOG_TRY_ASSIGN(const FileStat directory, files.stat(data_dir));
  std::vector<FileStat> versions{directory};
  if (!with_checkpoints) return versions;
  for (const std::string_view name : {kRecoveryPointFile, kHighWatermarkFile}) {
    const Result<FileStat> found = files.stat(data_dir + '/' + std::string(name));
    versions.push_back(found.ok() ? *found : FileStat{});
  }
  return versions;
}

}  // namespace

Result<bool> JournalCache::is_large(FileSystem& files, const std::string& data_dir) {
  constexpr std::size_t kEntriesMin = 64;
  if (decodings() > 0) return true;
  const MutexLock lock(mutex_);
  if (!is_large_.contains(data_dir)) {
    ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(data_dir));
    is_large_[data_dir] = entries.size() >= kEntriesMin;
  }
  return is_large_[data_dir];
}

JournalCache* JournalCache::of(FileSystem& files) {
  if (auto* const scheduled = dynamic_cast<ScheduledFiles*>(&files)) return of(scheduled->base());
  auto* const outer = dynamic_cast<JournalCache*>(&files);
  JournalCache* const inner = outer == nullptr ? nullptr : of(outer->base());
  return inner != nullptr ? inner : outer;
}

std::shared_ptr<JournalIndex> JournalCache::index_of(FileSystem& files, const std::string& data_dir,
                                                     const TopicPartition& name) {
  JournalCache* const cache = of(files);
  if (cache == nullptr) return std::make_shared<JournalIndex>(files, data_dir, name);
  const MutexLock lock(cache->mutex_);
  std::shared_ptr<JournalIndex>& index = cache->indexes_[data_dir];
  if (!index) index = std::make_shared<JournalIndex>(*cache, data_dir);
  return index;
}

Result<std::vector<JournalNumber>> JournalCache::journals_of(FileSystem& files,
                                                             const std::string& data_dir) {
  JournalCache* const cache = of(files);
  if (cache == nullptr) return list_journals(files, data_dir);
  ONCELOG_TRY_ASSIGN(const bool is_large, cache->is_large(files, data_dir));
  if (!is_large) return list_journals(files, data_dir);
  Listing listing{.decodings = cache->decodings()};
  ONCELOG_TRY_ASSIGN(listing.versions,
                     stat_directory_versions(files, data_dir, listing.decodings == 0));
  const MutexLock lock(cache->mutex_);
  const auto known = cache->listings_.find(data_dir);
  // A new checkpoint can cover the batches of a new journal.
  if (known != cache->listings_.end() && known->second.decodings == listing.decodings &&
      std::ranges::equal(known->second.versions, listing.versions, is_same_version) &&
      has_same_journals(files, data_dir, known->second.journals))
    return known->second.journals;
  ONCELOG_TRY_ASSIGN(listing.journals, list_journals(files, data_dir));
  cache->listings_[data_dir] = listing;
  return listing.journals;
}

}  // namespace oncelog
