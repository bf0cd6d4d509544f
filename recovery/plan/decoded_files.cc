// Validates a kept file by its metadata.
#include "recovery/plan/decoded_files.h"

namespace oncelog {

bool is_same_version(const FileStat& one, const FileStat& other) {
  return one.device == other.device && one.inode == other.inode && one.size == other.size &&
         one.modified_ms == other.modified_ms && one.link_count == other.link_count;
}

DecodedFiles::Value DecodedFiles::find(const std::string& path, const FileStat& now) {
  const MutexLock lock(entries_mutex_);
  const auto found = entries_.find(path);
  if (found == entries_.end()) return nullptr;
  if (is_same_version(found->second.stat, now)) return found->second.value;
  entries_.erase(found);
  return nullptr;
}

Result<DecodedFiles::Value> DecodedFiles::get_any(FileSystem& files, const std::string& path,
                                                  const std::function<Result<Value>()>& load) {
  constexpr std::int64_t kBytesMin = 1024;  // a smaller file is not worth a descriptor
  DecodedFiles* cache = nullptr;
  for (auto* inner = dynamic_cast<ForwardingFileSystem*>(&files); inner != nullptr;
       inner = dynamic_cast<ForwardingFileSystem*>(&inner->base())) {
    if (auto* const found = dynamic_cast<DecodedFiles*>(inner)) cache = found;
  }
  if (cache == nullptr) return load();
  const Result<FileStat> now = files.stat(path);
  if (!now.ok() || now->inode == 0 || now->size < kBytesMin) return load();
  if (Value kept = cache->find(path, *now)) return kept;
  // Opened first, so that the value is at least as new as the metadata.
  const Result<std::shared_ptr<File>> file = cache->base().open(path, OpenMode::kRead);
  const Result<FileStat> held = file.ok() ? (*file)->stat() : file.error();
  ONCELOG_TRY_ASSIGN(Value value, load());
  ++cache->decodings_;
  const MutexLock lock(cache->entries_mutex_);
  if (held.ok()) cache->entries_[path] = {*file, *held, value};
  return value;
}

}  // namespace oncelog
