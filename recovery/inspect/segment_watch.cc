// Samples the reads of segments, and compares the samples with the files.
#include "recovery/inspect/segment_watch.h"

#include <algorithm>
#include <array>
#include <span>

#include "oncelog/record_batch.h"

#include "recovery/inspect/patched_file.h"
#include "storage/base/mutant.h"
#include "storage/base/xxh3.h"
#include "storage/segment/file_names.h"

namespace oncelog {

/// What was read under one name, through any number of open files.
class SegmentSamples {
 public:
  Status check(File& file) {
    if (ONCELOG_MUTANT(kRewriteUnnoticed)) return {};
    std::array<std::byte, kSampleBytesMax> buffer{};
    for (const Sample& sample : samples()) {
      if (sample.bytes == 0) continue;
      const std::span<std::byte> stored = std::span(buffer).first(sample.bytes);
      ONCELOG_TRY_ASSIGN(const std::size_t got,
                         file.read_at(sample.end - std::ssize(stored), stored));
      if (got < sample.bytes || xxh3_64(stored) != sample.hash) return segment_changed(file.path());
    }
    return {};
  }

  void add(std::int64_t position, std::span<const std::byte> bytes) {
    const bool is_header = bytes.size() <= kBatchHeaderBytes;
    // Appends overwrite the zero-fill.
    const auto last = std::find_if(bytes.rbegin(), bytes.rend(),
                                   [](std::byte byte) { return byte != std::byte{0}; });
    bytes = bytes.first(static_cast<std::size_t>(bytes.rend() - last));
    const std::int64_t end = position + std::ssize(bytes);
    bytes = bytes.last(std::min(bytes.size(), kSampleBytesMax));
    const MutexLock lock(mutex_);
    Sample& sample = is_header ? header_ : tail_;
    if (!bytes.empty() && end > sample.end) sample = {end, bytes.size(), xxh3_64(bytes)};
  }

 private:
  static constexpr std::size_t kSampleBytesMax = 4096;
  struct Sample {
    std::int64_t end = 0;
    std::size_t bytes = 0;
    std::uint64_t hash = 0;
  };

  std::array<Sample, 2> samples() {
    const MutexLock lock(mutex_);
    return {header_, tail_};
  }

  Mutex mutex_;
  Sample header_ ONCELOG_GUARDED_BY(mutex_);  // different large batches can end alike
  Sample tail_ ONCELOG_GUARDED_BY(mutex_);
};

namespace {

class WatchedSegment final : public File {
 public:
  WatchedSegment(std::shared_ptr<File> file, std::shared_ptr<SegmentSamples> samples)
      : file_(std::move(file)), samples_(std::move(samples)) {}

  Result<std::size_t> read_at(std::int64_t position, std::span<std::byte> into) override {
    ONCELOG_TRY_ASSIGN(const std::size_t got, file_->read_at(position, into));
    ONCELOG_TRY(samples_->check(*file_));
    samples_->add(position, into.first(got));
    return got;
  }
  Result<FileStat> stat() override { return file_->stat(); }
  Result<bool> is_cached(std::int64_t position, std::int64_t bytes) override {
    return file_->is_cached(position, bytes);
  }
  Result<bool> is_locked() override { return file_->is_locked(); }
  Status sync() override { return file_->sync(); }
  Status close() override { return file_->close(); }
  int native_handle() const noexcept override { return file_->native_handle(); }
  const std::string& path() const noexcept override { return file_->path(); }

  Status write_at(std::int64_t, std::span<const std::byte>) override { return refused(); }
  Status truncate(std::int64_t) override { return refused(); }
  Status allocate(std::int64_t, std::int64_t) override { return refused(); }
  Status start_writeback(std::int64_t, std::int64_t) override { return refused(); }
  Status set_modified_ms(std::int64_t) override { return refused(); }
  Status lock() override { return refused(); }

 private:
  Error refused() const { return read_only_view(path()); }

  const std::shared_ptr<File> file_;
  const std::shared_ptr<SegmentSamples> samples_;
};

bool is_watched_name(std::string_view name) {
  const std::optional<PartitionFileName> parsed = parse_file_name(name);
  return parsed && parsed->kind == FileKind::kLog &&
         (parsed->stage == FileStage::kLive || parsed->stage == FileStage::kSwap);
}

std::vector<std::string> watched_names_in(const std::vector<DirEntry>& entries) {
  std::vector<std::string> names;
  for (const DirEntry& entry : entries) {
    if (is_watched_name(entry.name)) names.push_back(entry.name);
  }
  return names;
}

/// Whether the directory has only segments that are newer than `name`.
bool has_expired(FileSystem& files, const std::string& directory, const std::string& name) {
  const Result<std::vector<DirEntry>> entries = files.list(directory);
  if (!entries.ok()) return false;
  const std::vector<std::string> names = watched_names_in(*entries);
  return !names.empty() && name < names.front();
}

}  // namespace

Error segment_changed(const std::string& path) {
  return make_error(ErrorCode::kNotFound, "the segment was truncated or replaced").at(path);
}

Result<std::shared_ptr<File>> SegmentWatch::open(const std::string& path, OpenMode mode) {
  ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file, base().open(path, mode));
  if (mode != OpenMode::kRead || !path.starts_with(directory_ + '/')) return file;
  const std::string name = path.substr(directory_.size() + 1);
  if (!is_watched_name(name)) return file;
  const MutexLock lock(mutex_);
  std::shared_ptr<SegmentSamples>& samples = segments_[name];
  if (!samples) samples = std::make_shared<SegmentSamples>();
  return std::shared_ptr<File>(std::make_shared<WatchedSegment>(std::move(file), samples));
}

Result<std::vector<DirEntry>> SegmentWatch::list(const std::string& directory) {
  constexpr int kListingsMax = 20;
  if (directory != directory_) return base().list(directory);
  const MutexLock lock(mutex_);
  for (int listing = 0; listing < kListingsMax; ++listing) {
    ONCELOG_TRY_ASSIGN(std::vector<DirEntry> entries, base().list(directory));
    std::vector<std::string> names = watched_names_in(entries);
    if (add_inodes(names)) continue;
    if (listings_.size() > 1) listings_.pop_back();
    listings_.push_back(std::move(names));
    return entries;
  }
  return segment_changed(directory_);
}

std::uint64_t SegmentWatch::inode_of(const std::string& name) {
  const Result<FileStat> stat = base().stat(directory_ + '/' + name);
  return stat.ok() ? stat->inode : 0;
}

bool SegmentWatch::add_inodes(const std::vector<std::string>& names) {
  const std::size_t known = inodes_.size();
  for (const std::string& name : names) {
    if (!inodes_.contains(name)) inodes_.emplace(name, inode_of(name));
  }
  return inodes_.size() > known;
}

Status SegmentWatch::confirm(bool allows_retention) {
  const MutexLock lock(mutex_);
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, base().list(directory_));
  const std::vector<std::string> names = watched_names_in(entries);
  const std::string first = allows_retention && !names.empty() ? names.front() : "";
  for (const std::vector<std::string>& listed : listings_) {
    if (listed.empty()) continue;
    const auto kept = std::lower_bound(listed.begin(), listed.end() - 1, first);
    const auto changed = std::mismatch(kept, listed.end(), names.begin(), names.end()).first;
    if (changed != listed.end()) return segment_changed(directory_ + '/' + *changed);
    if (names.back() == listed.back()) continue;  // a compaction had no keys that are not listed
    for (auto name = kept; name != listed.end(); ++name) {
      if (inode_of(*name) == inodes_.at(*name)) continue;
      if (allows_retention && has_expired(base(), directory_, *name)) continue;
      return segment_changed(directory_ + '/' + *name);
    }
  }
  for (auto segment = segments_.lower_bound(first); segment != segments_.end(); ++segment) {
    const auto file = base().open(directory_ + '/' + segment->first, OpenMode::kRead);
    if (allows_retention && !file.ok() && has_expired(base(), directory_, segment->first)) continue;
    ONCELOG_TRY(file.status());
    ONCELOG_TRY(segment->second->check(**file));
  }
  return {};
}

void SegmentWatch::reset() {
  const MutexLock lock(mutex_);
  segments_.clear();
  inodes_.clear();
  listings_.clear();
}

}  // namespace oncelog
