// Looks up the index of a data directory.
#include "recovery/inspect/journal_cache.h"

namespace oncelog {

std::shared_ptr<JournalIndex> JournalCache::index_of(FileSystem& files, const std::string& data_dir,
                                                     const TopicPartition& name) {
  JournalCache* cache = nullptr;
  for (auto* inner = dynamic_cast<JournalCache*>(&files); inner != nullptr;
       inner = dynamic_cast<JournalCache*>(&inner->base())) {
    cache = inner;
  }
  if (cache == nullptr) return std::make_shared<JournalIndex>(files, data_dir, name);
  const MutexLock lock(cache->mutex_);
  std::shared_ptr<JournalIndex>& index = cache->indexes_[data_dir];
  if (!index) index = std::make_shared<JournalIndex>(cache->base(), data_dir);
  return index;
}

}  // namespace oncelog
