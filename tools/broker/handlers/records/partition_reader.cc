// Batches in segment files are sent with sendfile. The newest batches are only in the log's memory:
// they are copied into the response, without a system call.
#include "tools/broker/handlers/records/partition_reader.h"

#include <algorithm>
#include <utility>

#include "tools/broker/replication/leadership.h"

namespace oncelog::tools::broker {
namespace {

/// A response keeps its segment files open until it is sent. Once it holds this many that may be
/// sealed, its remaining partitions return no records, as they do at the byte limit. While all
/// responses together exhaust their budget, one such file is enough.
constexpr std::size_t kSealedFilesMax = 128;
/// Up to this many bytes before the end of the files are copied together with the batches in
/// memory. A consumer that is further behind gets file ranges up to that end.
constexpr std::int64_t kCopiedFileBytesMax = 64 << 10;

/// A new buffer would be allocated and zeroed for every request.
FetchBuffer& thread_buffer() {
  thread_local FetchBuffer buffer;
  return buffer;
}

/// Estimates the bytes from `wanted.offset` to `end` by the size of the first batch.
std::int64_t estimate_bytes(const Log& log, FetchRequest wanted, Offset end) {
  const std::int64_t limit = std::exchange(wanted.bytes_max, 0);
  wanted.at_least_one = true;
  wanted.range_check = RangeCheck::kNever;
  const Result<FetchPage> first = log.fetch(wanted, thread_buffer());
  if (!first.ok() || first->next_offset <= wanted.offset) return limit;
  const double batches = static_cast<double>(end - wanted.offset) /
                         static_cast<double>(first->next_offset - wanted.offset);
  const double bytes = std::max(batches, 1.0) * static_cast<double>(first->bytes);
  return static_cast<std::int64_t>(std::min(bytes, static_cast<double>(INT32_MAX)));
}

}  // namespace

KafkaError check_divergence(const Log& log, const WantedPartition& asked, FetchedPartition& out) {
  if (asked.last_fetched_epoch < 0) return KafkaError::kNone;
  const Result<LeaderEpochEnd> end = log.end_offset_for_epoch(asked.last_fetched_epoch);
  if (!end.ok()) return error_of(end.error());
  const LogOffsets offsets = log.offsets();
  if (end->end_offset == kNoOffset || asked.offset < offsets.log_start)
    return KafkaError::kOffsetOutOfRange;
  if (end->epoch < asked.last_fetched_epoch || end->end_offset < asked.offset) {
    out.diverging_epoch = end->epoch;
    out.diverging_end = end->end_offset;
    out.high_watermark = offsets.high_watermark;
    out.last_stable = offsets.last_stable;
    out.log_start = offsets.log_start;
  }
  return KafkaError::kNone;
}

bool PartitionReader::is_full() const {
  return sealed_files_ >= (held_.is_exhausted() ? 1 : kSealedFilesMax);
}

KafkaError PartitionReader::check(const FetchSource& source, const WantedPartition& asked,
                                  FetchedPartition& out) const {
  if (source.error != KafkaError::kNone) return source.error;
  const Log& log = *source.partition->log;
  constexpr std::int16_t kZstdFrom = 10;
  if (version_ < kZstdFrom && log.options().compression == Codec::kZstd)
    return KafkaError::kUnsupportedCompressionType;
  return check_divergence(log, asked, out);
}

/// Chooses between file ranges and bytes, and lowers the byte limit to match. The log serves either
/// form at any offset, so a wrong estimate or a concurrent write only costs time.
FetchRequest PartitionReader::choose_form(const Log& log, FetchRequest wanted) const {
  const Offset file_end = log.file_end();
  if (wanted.offset < file_end) {
    if (visible_end(log.offsets(), isolation_) <= file_end) return wanted;
    if (wanted.bytes_max == 0 && !wanted.at_least_one) return wanted;
    const std::int64_t in_files = estimate_bytes(log, wanted, file_end);
    if (in_files > std::min({kCopiedFileBytesMax, wanted.bytes_max, copy_bytes_left_})) {
      wanted.bytes_max = std::min(wanted.bytes_max, in_files);
      return wanted;
    }
  }
  wanted.file_ranges_only = false;
  wanted.range_check = RangeCheck::kNever;
  wanted.verify_crc = wanted.offset < file_end;
  wanted.bytes_max = std::min(wanted.bytes_max, copy_bytes_left_);
  return wanted;
}

void PartitionReader::take_records(const Log& log, const FetchPage& page, RecordSet& out) {
  bytes_ += page.bytes;
  if (!page.batches().empty()) {
    out.copied.reserve(static_cast<std::size_t>(page.bytes));
    for (const RecordBatchView& batch : page.batches())
      out.copied.insert(out.copied.end(), batch.bytes().begin(), batch.bytes().end());
    out.charge = copied_.charge(page.bytes);
    copy_bytes_left_ = std::max<std::int64_t>(copy_bytes_left_ - page.bytes, 0);
    if (page.bytes > CopiedRecords::kResponseBytesMax) thread_buffer() = FetchBuffer();
    return;
  }
  out.files.assign(page.file_ranges().begin(), page.file_ranges().end());
  if (out.files.empty()) return;
  // The active segment is open anyway, unlike the temporary file for batches in memory.
  const bool ends_in_active =
      page.next_offset >= page.high_watermark && page.next_offset <= log.file_end();
  const std::size_t sealed = out.files.size() - (ends_in_active ? 1U : 0U);
  for (std::size_t i = 0; i < sealed; ++i)
    out.files[i].file = held_.hold(out.files[i].file);
  sealed_files_ += sealed;
}

Result<FetchPage> PartitionReader::fetch(const FetchSource& source, const WantedPartition& asked) {
  const Log& log = *source.partition->log;
  FetchRequest wanted;
  wanted.offset = asked.offset;
  const std::int64_t left = is_full() ? 0 : bytes_max_ - bytes_;
  wanted.bytes_max = std::max<std::int64_t>(0, std::min<std::int64_t>(asked.bytes_max, left));
  wanted.at_least_one = bytes_ == 0;  // else a batch larger than both limits could never be read
  wanted.isolation = isolation_;
  wanted.file_ranges_only = true;
  wanted.verify_epochs = source.partition->replica != nullptr && asked.offset < log.file_end();
  if (wanted.bytes_max > 0 || wanted.at_least_one) wanted.range_check = source.range_check;
  Result<FetchPage> page = log.fetch(choose_form(log, wanted), thread_buffer());
  if (!page.ok() && page.error().code == ErrorCode::kOffsetGap) {
    wanted.offset = page.error().offset;  // clients do not expect gaps, so skip it
    page = log.fetch(choose_form(log, wanted), thread_buffer());
  }
  if (page.ok()) {
    const Offset end =
        isolation_ == Isolation::kReadCommitted ? page->last_stable_offset : page->high_watermark;
    available_bytes_ +=
        page->next_offset < end ? std::max(page->bytes, wanted.bytes_max) : page->bytes;
  }
  return page;
}

FetchedPartition PartitionReader::read(const FetchSource& source, const WantedPartition& asked) {
  FetchedPartition out;
  out.partition = asked.partition;
  out.error = check(source, asked, out);
  const bool diverges = out.diverging_end != kNoOffset;
  if (out.error == KafkaError::kNone && !diverges) {
    Result<FetchPage> page = fetch(source, asked);
    if (page.ok()) {
      out.high_watermark = page->high_watermark;
      out.last_stable = page->last_stable_offset;
      out.log_start = page->log_start;
      if (isolation_ == Isolation::kReadCommitted) out.aborted.emplace();
      for (const AbortedRange& range : page->aborted())
        out.aborted->push_back({range.producer_id, range.first_offset});
      take_records(*source.partition->log, *page, out.records);
    } else {
      out.error = log_error(*source.partition, page.error());
    }
  }
  failed_ = failed_ || diverges || out.error != KafkaError::kNone;
  return out;
}

}  // namespace oncelog::tools::broker
