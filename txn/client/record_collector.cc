// Fetches pages in turn, and decodes them record by record.
#include "txn/client/record_collector.h"

#include <algorithm>

#include "txn/log/decode_limits.h"

namespace oncelog {
namespace {

/// The memory of a page per stored byte, if its batches are as small as possible.
constexpr std::int64_t kPageMemoryFactor = 4;
/// An idle consumer keeps a list with room for this many records.
constexpr std::size_t kIdleRecordsMax = 1024;

/// A vector that grows holds its old and its new elements at once.
std::int64_t list_bytes_of(const RecordView& record) {
  return static_cast<std::int64_t>(3 * sizeof(ConsumedRecord) +
                                   record.headers.capacity() * sizeof(RecordHeaderView));
}

}  // namespace

std::int64_t RecordCollector::page_bytes_max() const {
  return std::min(options_.bytes_max, share_bytes() / (2 * kPageMemoryFactor));
}

bool RecordCollector::is_list_full() const {
  return !records_.empty() &&
         (std::ssize(records_) >= options_.records_max || list_bytes_ >= share_bytes());
}

/// A poll without records always has room, so that it makes progress.
bool RecordCollector::has_room_for(std::int64_t bytes) const {
  return records_.empty() || (!is_list_full() && data_bytes_ + bytes <= share_bytes());
}

void RecordCollector::on_seek() {
  failure_ = {};  // the seek may skip the data that could not be read
  records_.clear();
  open_.reset();
}

void RecordCollector::release_records() {
  records_.clear();
  decompressed_.clear();
  list_bytes_ = data_bytes_ = 0;
  for (FetchBuffer& buffer : buffers_) {
    spare_bytes_ += buffer.memory_bytes();
    spares_.push_back(std::move(buffer));
  }
  buffers_.clear();
  trim_spares();
}

void RecordCollector::trim_spares() {
  for (; !spares_.empty() && data_bytes_ + spare_bytes_ > share_bytes(); spares_.pop_back())
    spare_bytes_ -= spares_.back().memory_bytes();
}

Status RecordCollector::collect() {
  visited_.clear();
  release_records();
  ONCELOG_TRY(std::exchange(failure_, {}));
  if (open_ != nullptr && partitions_[next_]->was_reloaded()) open_.reset();
  // A page may yield no records because of markers, aborted transactions or compaction.
  while (run_round() && records_.empty() && failure_.ok()) {
  }
  if (!records_.empty()) return {};
  for (; spares_.size() > 1; spares_.pop_back())
    spare_bytes_ -= spares_.back().memory_bytes();
  if (records_.capacity() > kIdleRecordsMax) records_.shrink_to_fit();
  return std::exchange(failure_, {});
}

/// Gives each active partition a turn, unless the poll fills up. Returns whether any made progress.
bool RecordCollector::run_round() {
  bool has_progressed = false;
  // Counts the inactive ones too, because a partition can become active during the round.
  const std::size_t total = partitions_.size();
  for (std::size_t passed = 0; active_.count() > 0; ++passed) {
    const std::size_t index = active_.next(next_);
    passed += (index + total - next_) % total;
    if (passed >= total || !has_room_for(kPageMemoryFactor * page_bytes_max())) break;
    next_ = index;
    visited_.push_back(index);
    const Result<bool> moved = visit(*partitions_[index]);
    if (!moved.ok() && failure_.ok()) failure_ = moved.status();
    if (moved.ok() && !*moved) active_.on_drained(index, *partitions_[index]);
    has_progressed = has_progressed || (moved.ok() && *moved);
    if (open_ != nullptr) break;
    next_ = (next_ + 1) % total;
  }
  return has_progressed;
}

Result<bool> RecordCollector::visit(AssignedPartition& partition) {
  const Offset position = partition.position();
  if (open_ == nullptr) ONCELOG_TRY(open_page(partition));
  if (open_ == nullptr) return partition.position() != position;
  const std::size_t count = records_.size();
  const Result<bool> is_finished = decode_page(partition, *open_);
  if (records_.size() > count) partition.on_record(records_.back().record.offset);
  if (is_finished.ok() && !*is_finished) return true;
  FetchBuffer buffer = std::move(open_->buffer);
  open_.reset();
  if (records_.size() > count) {
    data_bytes_ += buffer.memory_bytes();
    buffers_.push_back(std::move(buffer));
  } else {
    spare_bytes_ += buffer.memory_bytes();
    spares_.push_front(std::move(buffer));
  }
  trim_spares();
  ONCELOG_TRY(is_finished.status());
  return true;
}

/// Leaves `open_` null if there are no batches.
Status RecordCollector::open_page(AssignedPartition& partition) {
  if (spares_.empty()) spares_.emplace_back();
  FetchBuffer& buffer = spares_.front();
  spare_bytes_ -= buffer.memory_bytes();
  Result<std::optional<FetchPage>> fetched = partition.fetch(page_bytes_max(), buffer);
  std::optional<FetchPage> page = fetched.ok() ? std::move(*fetched) : std::nullopt;
  if (!page || page->batches().empty()) {
    spare_bytes_ += buffer.memory_bytes();
    if (page) partition.advance(page->next_offset, nullptr);
    return fetched.status();
  }
  const DecompressLimits limits = decode_limits_for(partition.log(), *page);
  open_ =
      std::make_unique<OpenPage>(std::move(buffer), *std::move(page), partition.position(), limits);
  spares_.pop_front();
  return {};
}

/// Returns false if the poll is full before the end of the page.
Result<bool> RecordCollector::decode_page(AssignedPartition& partition, OpenPage& open) {
  const std::int64_t page_bytes = open.buffer.memory_bytes();
  for (; open.index < open.page.batches().size(); ++open.index) {
    const BatchHeader& header = open.page.batches()[open.index].header();
    if (!open.reader) {
      if (!has_room_for(page_bytes)) return false;
      ONCELOG_TRY(open_batch(open));
    }
    if (open.reader) {
      ONCELOG_TRY_ASSIGN(const bool is_finished, decode_batch(partition, open, *open.reader));
      if (!is_finished) return false;
      open.reader.reset();
    }
    partition.advance(header.next_offset(), &header);
  }
  partition.advance(open.page.next_offset, nullptr);
  return true;
}

/// Sets `open.reader` if the batch has records for the application.
Status RecordCollector::open_batch(OpenPage& open) const {
  const RecordBatchView& batch = open.page.batches()[open.index];
  open.filter.advance_to(batch.header());
  if (batch.header().is_control()) {
    ONCELOG_TRY_ASSIGN(const Records control, read_records(batch, open.limits));
    open.filter.apply_control(batch.header(), control);
    return {};
  }
  if (options_.isolation == Isolation::kReadCommitted) {
    ONCELOG_TRY_ASSIGN(const bool is_aborted, open.filter.is_aborted(open.index));
    if (is_aborted) return {};
  }
  ONCELOG_TRY_ASSIGN(open.reader, RecordReader::open(batch, open.limits));
  return {};
}

/// Returns false if the poll is full before the end of the batch. An error withdraws the records
/// that this call has added.
Result<bool> RecordCollector::decode_batch(AssignedPartition& partition, OpenPage& open,
                                           RecordReader& reader) {
  const BatchHeader& header = open.page.batches()[open.index].header();
  const std::size_t count = records_.size();
  while (!is_list_full()) {
    Result<std::optional<RecordView>> next = reader.next();
    if (!next.ok()) {
      records_.resize(count);
      return std::move(next).error();
    }
    std::optional<RecordView>& record = *next;
    if (!record) {
      std::vector<std::byte> bytes = std::move(reader).release_storage();
      if (bytes.empty() || records_.size() == count) return true;
      data_bytes_ += static_cast<std::int64_t>(bytes.capacity());
      decompressed_.push_back(std::move(bytes));
      trim_spares();
      return true;
    }
    if (record->offset < open.from) continue;
    list_bytes_ += list_bytes_of(*record);
    records_.push_back({&partition.name(), *std::move(record)});
  }
  partition.advance(std::min(records_.back().record.offset, header.last_offset()) + 1, &header);
  return false;
}

}  // namespace oncelog
