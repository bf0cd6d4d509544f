// Segments of an open log and the cache of sealed ones.
#include "txn/log/segment/log_segment.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "recovery/plan/sidecar_match.h"
#include "storage/base/assert.h"
#include "storage/segment/derived_file.h"

namespace oncelog {
namespace {

void clear_indexes(const LogSegment& segment, SegmentIndexes& indexes) {
  indexes.offset = std::make_unique<OffsetIndex>(segment.base_offset(), segment.index_bytes());
  indexes.time = std::make_unique<TimeIndex>(segment.base_offset(), segment.index_bytes());
}

/// Rebuilds the offset and time indexes from the .log file, in place of missing or invalid files.
Status rebuild_from_log(const LogSegment& segment, File& file, SegmentIndexes& indexes) {
  constexpr std::int64_t kIntervalBytes = 4096;
  clear_indexes(segment, indexes);
  VerifiedReader reader(file, segment.summary(), {.headers_only = true});
  std::int64_t since_entry = 0;
  TimestampMs largest = kNoTimestamp;
  Offset largest_offset = segment.base_offset();
  while (true) {
    Result<std::optional<ScannedBatch>> next = reader.next();
    if (reader.fault()) {  // the valid batches stay readable
      clear_indexes(segment, indexes);
      indexes.fault = reader.fault();
      return {};
    }
    ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, std::move(next));
    if (!batch) break;
    const BatchHeader& header = batch->header;
    if (header.max_timestamp > largest) {
      largest = header.max_timestamp;
      largest_offset = header.last_offset();
    }
    if (since_entry > kIntervalBytes && !indexes.offset->is_full()) {
      indexes.offset->append(header.last_offset(), batch->position);
      indexes.time->maybe_append(largest, largest_offset);
      since_entry = 0;
    }
    since_entry += header.size_bytes();
  }
  indexes.time->maybe_append(largest, largest_offset, true);
  return {};
}

Result<bool> has_listed_last_header(const LogSegment& segment, const std::shared_ptr<File>& file) {
  // Otherwise this process wrote the header, or has read it before.
  if (!segment.unverified().overlaps(segment.summary().last_batch_position, segment.size()))
    return true;
  OpenSegment open;
  open.log = file;
  open.size = segment.size();
  return matches_segment(segment.summary(), open);
}

Result<std::shared_ptr<const SegmentIndexes>> load_indexes(FileSystem& files,
                                                           const LogSegment& segment,
                                                           const std::shared_ptr<File>& log_file) {
  auto indexes = std::make_shared<SegmentIndexes>();
  const std::int64_t bytes_max = std::max<std::int64_t>(segment.index_bytes(), 1 << 20) + 64;
  const Offset base = segment.base_offset();
  const auto offset_bytes = read_whole_file(files, segment.path(".index"), bytes_max);
  const auto time_bytes = read_whole_file(files, segment.path(".timeindex"), bytes_max);
  bool good = offset_bytes.ok() && time_bytes.ok();
  if (good) {
    auto offset = OffsetIndex::decode(*offset_bytes, base, segment.index_bytes(), segment.size());
    auto time = TimeIndex::decode(*time_bytes, base, segment.index_bytes(), segment.next_offset());
    good = offset.ok() && time.ok();
    if (good) {
      indexes->offset = std::move(offset).value();
      indexes->time = std::move(time).value();
    }
  }
  // Opening the log may have deferred these two checks. The rebuild reports a changed header.
  good = good && (segment.largest_timestamp() < 0 ||
                  indexes->time->last().timestamp == segment.largest_timestamp());
  if (good) {
    ONCELOG_TRY_ASSIGN(good, has_listed_last_header(segment, log_file));
  }
  if (!good) ONCELOG_TRY(rebuild_from_log(segment, *log_file, *indexes));
  // A segment without aborted transactions has no .txnindex file. A lost one cannot be rebuilt from
  // this segment alone.
  indexes->txn = std::make_unique<TxnIndex>(base);
  if (segment.aborted_count() == 0) return std::shared_ptr<const SegmentIndexes>(indexes);
  ONCELOG_TRY_ASSIGN(
      const std::vector<std::byte> txn_bytes,
      read_whole_file(files, segment.path(".txnindex"),
                      std::int64_t{segment.aborted_count()} * std::int64_t{kTxnIndexEntryBytes}));
  auto txn = TxnIndex::decode(txn_bytes, base);
  if (!txn.ok()) return std::move(txn).error().at(segment.path(".txnindex"));
  indexes->txn = std::move(txn).value();
  if (indexes->txn->size() != segment.aborted_count()) {
    return make_error(ErrorCode::kDamaged,
                      "transaction index has " + std::to_string(indexes->txn->size()) +
                          " entries, expected " + std::to_string(segment.aborted_count()) +
                          "; reopen the log")
        .at(segment.path(".txnindex"));
  }
  if (!matches_aborted(segment.summary(), *indexes->txn)) {
    return make_error(ErrorCode::kDamaged,
                      "transaction index changed after it was written; reopen the log")
        .at(segment.path(".txnindex"));
  }
  return std::shared_ptr<const SegmentIndexes>(indexes);
}

std::size_t memory_bytes_of(const SegmentIndexes& indexes) {
  return indexes.offset->memory_bytes() + indexes.time->memory_bytes() +
         indexes.txn->memory_bytes();
}

}  // namespace

Result<ReadableSegmentPtr> SegmentCache::open(const LogSegment& segment, bool with_indexes) {
  ReadableSegment open;
  if (const ReadableSegmentPtr published = segment.open_.get()) open = *published;
  if (!open.file) {
    ONCELOG_TRY_ASSIGN(open.file, files_.open(segment.path(".log"), OpenMode::kRead));
    if (!with_indexes && !open.indexes) {
      // The reader reports the fault that loading the indexes finds, or meets the same I/O error.
      const Result<bool> is_unchanged = has_listed_last_header(segment, open.file);
      with_indexes = is_unchanged.ok() && !*is_unchanged;
    }
  }
  if (with_indexes && !open.indexes) {
    // Two readers may load the indexes concurrently. Their results are equal, and one is kept.
    ONCELOG_TRY_ASSIGN(open.indexes, load_indexes(files_, segment, open.file));
  }
  return keep(segment, std::move(open));
}

ReadableSegmentPtr SegmentCache::keep(const LogSegment& segment, ReadableSegment open) {
  const std::size_t capacity = std::min(segments_max_, files_.descriptor_limit() / 4);
  ReadableSegmentPtr replaced;             // destroyed after the lock
  std::vector<ReadableSegmentPtr> closed;  // likewise
  auto kept = std::make_shared<const ReadableSegment>(open);
  const MutexLock lock(mutex_);
  if (segment.is_closed_) return kept;
  replaced = segment.set_cached(std::move(open));
  const auto [found, is_new] = by_segment_.try_emplace(&segment);
  if (is_new) found->second = entries_.insert(entries_.begin(), {&segment});
  entries_.splice(entries_.begin(), entries_, found->second);
  const std::size_t bytes = kept->indexes == nullptr ? 0 : memory_bytes_of(*kept->indexes);
  index_bytes_ += bytes - std::exchange(found->second->index_bytes, bytes);
  closed = evict_down_to(capacity);
  return kept;
}

bool SegmentCache::shrink() {
  std::vector<ReadableSegmentPtr> closed;  // destroyed after the lock
  const MutexLock lock(mutex_);
  closed = evict_down_to(entries_.size() / 2);
  return !closed.empty();
}

std::vector<ReadableSegmentPtr> SegmentCache::evict_down_to(std::size_t count) {
  std::vector<ReadableSegmentPtr> closed;
  std::size_t spared_max = entries_.size();  // bounds the loop if all segments are being read
  while (entries_.size() > count || (entries_.size() > 1 && index_bytes_ > index_bytes_max_)) {
    const LogSegment* const oldest = entries_.back().segment;
    if (spared_max > 0 && oldest->recently_read_.exchange(false, std::memory_order_relaxed)) {
      --spared_max;
      entries_.splice(entries_.begin(), entries_, std::prev(entries_.end()));
      continue;
    }
    closed.push_back(oldest->set_cached({}));
    by_segment_.erase(oldest);
    index_bytes_ -= entries_.back().index_bytes;
    entries_.pop_back();
  }
  return closed;
}

void SegmentCache::forget(const LogSegment& segment) {
  ReadableSegmentPtr closed;  // destroyed after the lock
  const MutexLock lock(mutex_);
  const auto found = by_segment_.find(&segment);
  if (found == by_segment_.end()) return;
  closed = segment.set_cached({});
  index_bytes_ -= found->second->index_bytes;
  entries_.erase(found->second);
  by_segment_.erase(found);
}

LogSegment::LogSegment(SegmentCache& cache, std::string stem, const SidecarSegment& summary,
                       std::int64_t index_bytes)
    : cache_(cache),
      base_offset_(summary.base_offset),
      index_bytes_(index_bytes),
      summary_(summary),
      size_(summary.size),
      largest_timestamp_(summary.largest_timestamp),
      next_offset_(end_offset_of(summary)),
      aborted_count_(summary.aborted_count),
      stem_(std::move(stem)),
      unverified_(summary.size) {}

LogSegment::~LogSegment() {
  cache_.forget(*this);
}

std::string LogSegment::path(std::string_view extension) const {
  const std::lock_guard lock(mutex_);
  return stem_ + std::string(extension) + suffix_;
}

void LogSegment::set_suffix(std::string suffix) {
  const std::lock_guard lock(mutex_);
  suffix_ = std::move(suffix);
}

void LogSegment::set_stem(std::string stem) {
  const std::lock_guard lock(mutex_);
  stem_ = std::move(stem);
}

void LogSegment::publish_summary() {
  const SidecarSegment& summary = summary_;
  largest_timestamp_.store(summary.largest_timestamp, std::memory_order_release);
  next_offset_.store(end_offset_of(summary), std::memory_order_release);
  aborted_count_.store(summary.aborted_count, std::memory_order_release);
  size_.store(summary.size, std::memory_order_release);
}

ReadableSegmentPtr LogSegment::if_open(bool with_indexes) const {
  if (!recently_read_.load(std::memory_order_relaxed))
    recently_read_.store(true, std::memory_order_relaxed);
  ReadableSegmentPtr open = open_.get();
  if (open && open->file && (open->indexes || !with_indexes)) return open;
  return nullptr;
}

Result<ReadableSegmentPtr> LogSegment::open(bool with_indexes) const {
  if (ReadableSegmentPtr open = if_open(with_indexes)) return open;
  return cache_.open(*this, with_indexes);
}

Result<std::shared_ptr<File>> LogSegment::file() const {
  ONCELOG_TRY_ASSIGN(const ReadableSegmentPtr open, this->open(false));
  return std::shared_ptr<File>(open, open->file.get());
}

Result<std::shared_ptr<const SegmentIndexes>> LogSegment::indexes() const {
  ONCELOG_TRY_ASSIGN(const ReadableSegmentPtr open, this->open(true));
  return std::shared_ptr<const SegmentIndexes>(open, open->indexes.get());
}

Result<std::shared_ptr<File>> LogSegment::file_for_page(Offset end) const {
  Offset before = page_end_;
  while (before < end && !page_end_.compare_exchange_weak(before, end)) {
  }
  struct Pin {
    std::shared_ptr<File> file;
    std::shared_ptr<const char> token;
  };
  ONCELOG_TRY_ASSIGN(const ReadableSegmentPtr open, this->open(false));
  const auto pin = std::make_shared<Pin>(
      Pin{open->tail != nullptr ? open->tail->file() : open->file, page_token_});
  return std::shared_ptr<File>(pin, pin->file.get());
}

void LogSegment::inherit_pages(const LogSegment& previous) {
  ONCELOG_ASSERT(previous.base_offset_ == base_offset_);
  page_end_ = std::min(previous.page_end_.load(), next_offset());
  page_token_ = previous.page_token_;
}

void LogSegment::pin(std::shared_ptr<File> file, std::shared_ptr<SegmentIndexes> indexes) {
  ReadableSegmentPtr before;
  const std::lock_guard lock(mutex_);
  pinned_file_ = std::move(file);
  pinned_tail_ = nullptr;
  pinned_indexes_ = std::move(indexes);
  before = publish();
}

void LogSegment::pin_tail(std::shared_ptr<TailFile> tail, std::shared_ptr<SegmentIndexes> indexes) {
  const std::lock_guard lock(mutex_);
  pinned_tail_ = tail.get();
  pinned_file_ = std::move(tail);
  pinned_indexes_ = std::move(indexes);
  publish();
}

std::optional<SidecarSegment> LogSegment::unconfirmed_summary() const {
  if (are_offsets_confirmed_) return std::nullopt;
  const std::lock_guard lock(mutex_);
  if (pinned_file_ != nullptr) return std::nullopt;  // it may still grow
  return summary_;
}

std::shared_ptr<TailFile> LogSegment::unwritten_tail() const {
  const std::lock_guard lock(mutex_);
  const bool has_tail = pinned_tail_ != nullptr && pinned_tail_->stored_end() < size();
  return has_tail ? std::static_pointer_cast<TailFile>(pinned_file_) : nullptr;
}

void LogSegment::unpin() {
  pin(nullptr, nullptr);
}

void LogSegment::close() {
  is_closed_ = true;
  unpin();
  cache_.forget(*this);
}

ReadableSegmentPtr LogSegment::set_cached(ReadableSegment cached) const {
  const std::lock_guard lock(mutex_);
  cached_ = std::move(cached);
  return publish();
}

/// Publishes the pinned or cached file and indexes, and returns the previous value.
/// REQUIRES: mutex_ is held.
ReadableSegmentPtr LogSegment::publish() const {
  ReadableSegmentPtr before = open_.get();
  ReadableSegment now = cached_;
  if (pinned_file_) now.file = pinned_file_;
  now.tail = pinned_tail_;
  if (pinned_indexes_) now.indexes = pinned_indexes_;
  const bool any = now.file || now.indexes;
  open_.set(any ? std::make_shared<const ReadableSegment>(std::move(now)) : nullptr);
  return before;
}

}  // namespace oncelog
