// A bucket whose keys are paths. An object is written under a temporary name, synced and renamed.
// Its version is the hash of its bytes, and conditional writes hold a lock file. Only they may use
// the space of the reserve file, because objects are deleted only after a manifest was written.
//
// Freeing space in a full bucket begins with writes of the heartbeat and the manifest. The
// replacement of an object may therefore use all of `.reserve`, and a new heartbeat may use it down
// to 32 KiB.
#include <algorithm>
#include <cstddef>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/object_store.h"

#include "storage/base/xxh3.h"
#include "storage/io/service_owner_io.h"
#include "storage/scheduler/scheduled_files.h"
#include "storage/segment/derived_file.h"

namespace oncelog {
namespace {

class FileObjectStore final : public ObjectStore {
 public:
  FileObjectStore(std::string root, std::shared_ptr<Io> io)
      : root_(std::move(root)), io_(std::move(io)) {}

  Status put(const std::string& key, const ObjectSource& source, const PutCondition& condition,
             const std::stop_token& stop) override;
  Result<std::string> get(const std::string& key, const ObjectRange& range, const ObjectSink& sink,
                          const std::stop_token& stop) override;
  Result<ObjectList> list(const std::string& prefix, const std::string& start_after,
                          const std::stop_token& stop) override;
  Status remove(const std::string& key, const std::stop_token& stop) override {
    return remove_many({&key, 1}, stop);
  }
  Status remove_many(std::span<const std::string> keys, const std::stop_token& stop) override;
  std::string location() const override { return "file://" + root_; }

 private:
  static constexpr std::string_view kLockFile = ".lock";
  static constexpr std::string_view kReserveFile = ".reserve";
  static constexpr std::int64_t kReserveStepBytes = 64 << 10;
  static constexpr std::int64_t kReadBytes = 1 << 20;
  static constexpr std::int64_t kLockRetryNs = 1'000'000;
  static constexpr int kLockTriesMax = 30'000;
  static constexpr std::size_t kListEntriesMax = 1000;

  FileSystem& files() const { return io_->files(); }
  Status begin(const std::stop_token& stop) const;
  Result<std::shared_ptr<File>> lock(const std::stop_token& stop) const;
  Status check(const std::string& key, const PutCondition& condition, const std::stop_token& stop);
  Result<std::string> make_parents(const std::string& key) const;
  Status write(const std::string& path, const ObjectSource& source,
               const std::stop_token& stop) const;
  Status replace(const std::string& key, const ObjectSource& source,
                 const std::stop_token& stop) const;
  std::string reserve_path() const { return root_ + '/' + std::string(kReserveFile); }
  std::int64_t reserve_bytes() const;
  Status grow_reserve(std::int64_t bytes) const;
  Status collect(const std::string& directory, const std::string& prefix,
                 const std::string& start_after, ObjectList& found) const;

  const std::string root_;
  const std::shared_ptr<Io> io_;
};

/// A directory that is not mounted or mistyped must not look like an empty bucket.
Status FileObjectStore::begin(const std::stop_token& stop) const {
  if (stop.stop_requested()) return make_error(ErrorCode::kBusy, "the request was stopped");
  const Result<FileStat> found = files().stat(root_);
  if (found.ok() ? found->type == FileType::kDirectory : found.error().code != ErrorCode::kNotFound)
    return found.status();
  return make_error(ErrorCode::kIo, "the bucket's directory " + root_ + " does not exist");
}

Result<std::shared_ptr<File>> FileObjectStore::lock(const std::stop_token& stop) const {
  ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file,
                     files().open(root_ + '/' + std::string(kLockFile), OpenMode::kCreate));
  for (int tries = 1;; ++tries) {
    const Status locked = file->lock();
    if (locked.ok()) return file;
    if (locked.error().code != ErrorCode::kLocked || tries == kLockTriesMax ||
        stop.stop_requested())
      return locked.error();
    io_->clock().sleep_ns(kLockRetryNs);
  }
}

Status FileObjectStore::check(const std::string& key, const PutCondition& condition,
                              const std::stop_token& stop) {
  const Result<std::string> version = get(
      key, {}, [](std::span<const std::byte>) { return Status(); }, stop);
  if (!version.ok() && version.error().code != ErrorCode::kNotFound) return version.error();
  const bool holds = condition.kind == PutCondition::Kind::kAbsent
                         ? !version.ok()
                         : version.ok() && *version == condition.version;
  if (holds) return {};
  return make_error(ErrorCode::kAlreadyExists, "the object has changed").at(root_ + '/' + key);
}

/// Returns the object's directory. Existing ones are synced too, in case their creator failed.
Result<std::string> FileObjectStore::make_parents(const std::string& key) const {
  std::string parent = root_;
  for (std::size_t end = key.find('/'); end != std::string::npos; end = key.find('/', end + 1)) {
    std::string directory = root_ + '/' + key.substr(0, end);
    const Status made = files().make_directory(directory);
    if (!made.ok() && made.error().code != ErrorCode::kAlreadyExists) return made.error();
    ONCELOG_TRY(files().sync_directory(parent));
    parent = std::move(directory);
  }
  return parent;
}

Status FileObjectStore::write(const std::string& path, const ObjectSource& source,
                              const std::stop_token& stop) const {
  ONCELOG_TRY(remove_if_exists(files(), path));
  ScheduledFiles scheduled(files(), IoClass::kUpload);
  ONCELOG_TRY_ASSIGN(const auto file, scheduled.open(path, OpenMode::kCreateExclusive));
  std::int64_t position = 0;
  for (std::size_t index = 0; position < source.size; ++index) {
    ONCELOG_TRY(begin(stop));
    ONCELOG_TRY_ASSIGN(const std::span<const std::byte> chunk, source.chunk(index));
    if (chunk.empty()) return make_error(ErrorCode::kInvalidArgument, "the source ended early");
    ONCELOG_TRY(file->write_at(position, chunk));
    position += std::ssize(chunk);
  }
  ONCELOG_TRY(file->sync());
  return file->close();
}

std::int64_t FileObjectStore::reserve_bytes() const {
  const Result<FileStat> found = files().stat(reserve_path());
  return found.ok() ? found->size : 0;
}

/// Writes bytes that no file system can compress. REQUIRES: the lock is held.
Status FileObjectStore::grow_reserve(std::int64_t bytes) const {
  std::int64_t position = reserve_bytes();
  if (position >= bytes) return {};
  ONCELOG_TRY_ASSIGN(const auto file, files().open(reserve_path(), OpenMode::kCreate));
  std::vector<std::uint64_t> words(kReserveStepBytes / sizeof(std::uint64_t));
  for (auto last = static_cast<std::uint64_t>(position); position < bytes;
       position += kReserveStepBytes) {
    for (std::uint64_t& word : words)
      word = last = xxh3_64(std::as_bytes(std::span(&last, 1)));
    ONCELOG_TRY(file->write_at(position, std::as_bytes(std::span(words))));
  }
  ONCELOG_TRY(file->sync());
  return file->close();
}

Status FileObjectStore::put(const std::string& key, const ObjectSource& source,
                            const PutCondition& condition, const std::stop_token& stop) {
  ONCELOG_TRY(begin(stop));
  if (condition.kind == PutCondition::Kind::kNone) {
    if (reserve_bytes() < kReserveStepBytes) {  // it is in use, or was not refilled
      ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> held, lock(stop));
      ONCELOG_TRY(grow_reserve(kReserveStepBytes));
    }
    return replace(key, source, stop);
  }
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> held, lock(stop));
  ONCELOG_TRY(check(key, condition, stop));
  const std::int64_t wanted_bytes = std::max({reserve_bytes(), 2 * source.size, kReserveStepBytes});
  Status stored = replace(key, source, stop);
  // A new object would keep the space, whereas a replacement returns that of the old one. But a
  // node deletes nothing before its first heartbeat, so new objects at the root may take half.
  const bool may_use_reserve =
      condition.kind == PutCondition::Kind::kVersion ||
      (!key.contains('/') && reserve_bytes() - source.size >= kReserveStepBytes / 2);
  if (!stored.ok() && stored.error().code == ErrorCode::kDiskFull && may_use_reserve &&
      files().unlink(reserve_path()).ok()) {
    stored = files().sync_directory(root_);
    if (stored.ok()) stored = replace(key, source, stop);
  }
  static_cast<void>(grow_reserve(wanted_bytes));  // the next write tries again
  return stored;
}

Status FileObjectStore::replace(const std::string& key, const ObjectSource& source,
                                const std::stop_token& stop) const {
  ONCELOG_TRY_ASSIGN(const std::string directory, make_parents(key));
  // After a crash this file is listed like an object, and is therefore deleted as an orphan.
  const std::string temporary = root_ + '/' + key + ".part";
  if (Status written = write(temporary, source, stop); !written.ok()) {
    static_cast<void>(files().unlink(temporary));
    return written;
  }
  ONCELOG_TRY(files().rename(temporary, root_ + '/' + key));
  return files().sync_directory(directory);
}

Result<std::string> FileObjectStore::get(const std::string& key, const ObjectRange& range,
                                         const ObjectSink& sink, const std::stop_token& stop) {
  ONCELOG_TRY(begin(stop));
  const std::string path = root_ + '/' + key;
  ScheduledFiles scheduled(files(), IoClass::kReads);
  ONCELOG_TRY_ASSIGN(const auto file, scheduled.open(path, OpenMode::kRead));
  ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
  const bool is_whole = range.bytes < 0;
  const std::int64_t end = is_whole ? stat.size : std::min(stat.size, range.position + range.bytes);
  std::vector<std::byte> chunk;
  std::uint64_t version = 0;
  for (std::int64_t position = range.position; position < end; position += kReadBytes) {
    if (stop.stop_requested()) return begin(stop).error();
    chunk.resize(static_cast<std::size_t>(std::min(kReadBytes, end - position)));
    ONCELOG_TRY_ASSIGN(const std::size_t count, file->read_at(position, chunk));
    chunk.resize(count);
    if (is_whole) version = version * 31 + xxh3_64(chunk);
    ONCELOG_TRY(sink(chunk));
  }
  // A reader may act on the object, so its writer must not be the only one to sync its name.
  if (is_whole) ONCELOG_TRY(files().sync_directory(path.substr(0, path.rfind('/'))));
  return std::to_string(version);
}

/// `directory` is empty or ends with a slash.
Status FileObjectStore::collect(const std::string& directory, const std::string& prefix,
                                const std::string& start_after, ObjectList& found) const {
  const Result<std::vector<DirEntry>> entries = files().list(root_ + '/' + directory);
  if (!entries.ok())
    return entries.error().code == ErrorCode::kNotFound ? Status() : entries.status();
  std::vector<std::string> keys;
  for (const DirEntry& entry : *entries) {
    if (entry.name == kLockFile || entry.name == kReserveFile || entry.name == "lost+found")
      continue;
    keys.push_back(directory + entry.name + (entry.type == FileType::kDirectory ? "/" : ""));
  }
  std::ranges::sort(keys);
  for (auto key = keys.begin(); key != keys.end() && !found.is_truncated; ++key) {
    const bool is_directory = key->ends_with('/');
    const auto may_hold = [&](const std::string& other) {
      return is_directory && other.starts_with(*key);
    };
    if (!(key->starts_with(prefix) || may_hold(prefix))) continue;
    if (!(*key > start_after || may_hold(start_after))) continue;
    if (is_directory) {
      ONCELOG_TRY(collect(*key, prefix, start_after, found));
    } else if (found.entries.size() == kListEntriesMax) {
      found.is_truncated = true;
    } else if (const Result<FileStat> stat = files().stat(root_ + '/' + *key); stat.ok()) {
      found.entries.push_back({*key, stat->size});
    } else if (stat.error().code != ErrorCode::kNotFound) {
      return stat.error();
    }
  }
  return {};
}

Result<ObjectList> FileObjectStore::list(const std::string& prefix, const std::string& start_after,
                                         const std::stop_token& stop) {
  ONCELOG_TRY(begin(stop));
  ObjectList found;
  ONCELOG_TRY(collect(prefix.substr(0, prefix.rfind('/') + 1), prefix, start_after, found));
  return found;
}

/// Syncs each directory once, and removes those that become empty.
Status FileObjectStore::remove_many(std::span<const std::string> keys,
                                    const std::stop_token& stop) {
  std::set<std::string> directories;
  for (const std::string& key : keys) {
    ONCELOG_TRY(begin(stop));
    const std::string path = root_ + '/' + key;
    Status removed = files().unlink(path);
    if (!removed.ok() && removed.error().code != ErrorCode::kNotFound) return removed;
    if (removed.ok()) directories.insert(path.substr(0, path.rfind('/')));
  }
  for (std::string path : directories) {
    while (path != root_ && files().remove_directory(path).ok())
      path.erase(path.rfind('/'));
    ONCELOG_TRY(files().sync_directory(path));
  }
  return {};
}

}  // namespace

Result<std::shared_ptr<ObjectStore>> make_file_object_store(const std::string& directory,
                                                            std::shared_ptr<Io> io) {
  std::string root = directory.substr(0, directory.find_last_not_of('/') + 1);
  if (!root.starts_with('/')) {
    return make_error(
        ErrorCode::kInvalidArgument,
        "the bucket's directory must be an absolute path below /, got \"" + directory + '"');
  }
  if (io == nullptr) {
    ONCELOG_TRY_ASSIGN(
        io, make_system_io_for({root}, {.backend = IoBackend::kPosix, .executor_threads = 1}));
  }
  return std::shared_ptr<ObjectStore>(
      std::make_shared<FileObjectStore>(std::move(root), std::move(io)));
}

}  // namespace oncelog
