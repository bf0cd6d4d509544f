// Batches in segment files are sent with sendfile. The newest batches are only in the log's memory:
// they are copied into the response, without a system call. So are those of downloaded blocks,
// and the last few in the files, which would cost two system calls for each partition to send.
#include "tools/broker/handlers/records/partition_reader.h"

#include <algorithm>
#include <utility>

#include "tools/broker/replication/leadership.h"
#include "tools/broker/requests/shared_pool.h"

namespace oncelog::tools::broker {
namespace {

/// A response keeps its segment files open until it is sent. Once it holds this many that may be
/// sealed, its remaining partitions return no records, as they do at the byte limit. While all
/// responses together exhaust their budget, one such file is enough.
constexpr std::size_t kSealedFilesMax = 128;
/// Up to this many bytes before the end of the files are copied, together with any batches in
/// memory. A consumer that is further behind gets file ranges up to that end.
constexpr std::int64_t kCopiedFileBytesMax = 64 << 10;

/// A new buffer would be allocated and zeroed for every request.
SharedPool<FetchBuffer>& fetch_buffer_pool() {
  static SharedPool<FetchBuffer> pool(CopiedRecords::kBudgetBytes);
  return pool;
}

/// A copy cannot hold legacy batches, which clients and followers must get as they are stored.
bool has_met_legacy_batch(const Result<FetchPage>& page) {
  if (page.ok()) return false;
  return page.error().code == ErrorCode::kUnsupportedFormat ||
         page.error().code == ErrorCode::kInvalidRecord ||
         page.error().code == ErrorCode::kCorruptBatch;
}

bool is_bucket_failure(const Error& error) {
  return error.code == ErrorCode::kRemoteUnavailable || error.code == ErrorCode::kRemoteCorrupt;
}

}  // namespace

PartitionReader::~PartitionReader() {
  if (!warm_buffer_) return;
  const auto bytes = static_cast<std::size_t>(warm_buffer_->memory_bytes());
  fetch_buffer_pool().give_back(std::move(warm_buffer_), sizeof(FetchBuffer) + bytes);
}

FetchBuffer& PartitionReader::warm_buffer() {
  if (!warm_buffer_) warm_buffer_ = fetch_buffer_pool().take();
  return *warm_buffer_;
}

bool PartitionReader::is_full() const {
  return sealed_files_ >= (held_.is_exhausted() ? 1 : kSealedFilesMax);
}

/// Blocks for all partitions would evict each other before they are sent, so a consumer gets a
/// share of the cache. It may always replace what it has received, because read-ahead could
/// otherwise keep the same partitions in that share.
std::int64_t PartitionReader::downloads_max(const RemoteOptions& options) const {
  constexpr std::int64_t kSharesOfCache = 32;
  const std::int64_t block = options.block_bytes;
  const std::int64_t share =
      std::max<std::int64_t>(2, options.cache_bytes / kSharesOfCache / block);
  return std::max(share - unsent_blocks_, (remote_bytes_ + block / 4) / block);
}

/// Chooses between file ranges and bytes, and lowers the byte limit to match. The log serves either
/// form at any offset, so a wrong estimate or a concurrent write only costs time.
FetchRequest PartitionReader::choose_form(const Log& log, FetchRequest wanted, bool may_stop) {
  const Offset file_end = log.file_end();
  copies_ = &local_;
  if (wanted.offset < file_end) {
    const std::int64_t bound = log.file_bytes_from(wanted.offset, kCopiedFileBytesMax + 1);
    if (visible_end(log.offsets(), wanted.isolation) <= file_end) {
      if (bound > std::min(kCopiedFileBytesMax, remainders_.bytes_left)) return wanted;
      copies_ = &remainders_;
    } else if (bound > std::min(kCopiedFileBytesMax, local_.bytes_left)) {
      wanted.stop_at_file_end = may_stop;
      return wanted;
    }
  }
  wanted.file_ranges_only = false;
  wanted.convert_legacy = false;
  wanted.range_check = RangeCheck::kNever;
  wanted.verify_crc = wanted.offset < file_end;
  wanted.bytes_max = std::min(wanted.bytes_max, copies_->bytes_left);
  return wanted;
}

void PartitionReader::take_records(const Log& log, const FetchPage& page, RecordSet& out) {
  bytes_ += page.bytes;
  if (!page.batches().empty()) {
    if (!response_copies_) response_copies_ = std::make_shared<ResponseCopies>();
    for (const RecordBatchView& batch : page.batches())
      response_copies_->append(batch.bytes(), out.pieces);
    out.owner = response_copies_;
    CopyAllowance& allowance = is_remote_ ? remote_ : *copies_;
    response_copies_->keep(allowance.budget.charge(page.bytes));
    allowance.bytes_left = std::max<std::int64_t>(allowance.bytes_left - page.bytes, 0);
    if (page.bytes > CopiedRecords::kResponseBytesMax) warm_buffer_ = nullptr;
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

std::int64_t PartitionReader::limit_for(const WantedPartition& asked) const {
  const std::int64_t left = is_full() ? 0 : bytes_max_ - bytes_;
  return std::max<std::int64_t>(0, std::min<std::int64_t>(asked.bytes_max, left));
}

FetchRequest PartitionReader::remote_request_for(const WantedPartition& asked) const {
  FetchRequest wanted;
  wanted.offset = asked.offset;
  wanted.bytes_max = std::min(limit_for(asked), remote_.bytes_left);
  wanted.at_least_one = bytes_ == 0;
  wanted.isolation = isolation_;
  return wanted;
}

FetchRequest PartitionReader::request_for(const FetchSource& source, const WantedPartition& asked) {
  const Log& log = *source.partition->log;
  FetchRequest wanted;
  wanted.offset = asked.offset;
  wanted.bytes_max = limit_for(asked);
  wanted.at_least_one = bytes_ == 0;  // else a batch larger than both limits could never be read
  wanted.isolation = source.reads_unsynced ? Isolation::kUnsynced : isolation_;
  wanted.file_ranges_only = true;
  wanted.verify_epochs = source.partition->replica != nullptr && asked.offset < log.file_end();
  wanted.range_check = source.range_check;
  if (&source != legacy_source_) wanted = choose_form(log, wanted, &source != short_source_);
  stops_at_file_end_ = wanted.stop_at_file_end;
  return wanted;
}

/// Returns false if the read must be repeated with the changed `asked`.
bool PartitionReader::accept(const Result<FetchPage>& page, const FetchSource& source,
                             WantedPartition& asked, FetchedPartition& out) {
  if (!page.ok() && page.error().code == ErrorCode::kOffsetGap) {
    asked.offset = page.error().offset;  // clients do not expect gaps, so skip it
    return false;
  }
  if (!page.ok() && is_bucket_failure(page.error())) {
    missing_offset_ = asked.offset;  // the download reports the failure, or overcomes it
    return true;
  }
  if (!is_remote_ && has_met_legacy_batch(page) &&
      std::exchange(legacy_source_, &source) != &source)
    return false;
  // A page that stops before the log's end counts as a backlog, so it must have fetch.min.bytes.
  if (page.ok() && !is_remote_ && stops_at_file_end_ && page->bytes < bytes_min_ &&
      page->next_offset >= source.partition->log->file_end()) {
    short_source_ = &source;
    return false;
  }
  if (page.ok() && is_remote_) {
    if (page->bytes == 0 && page->next_offset > asked.offset) {
      asked.offset = page->next_offset;  // the block ends in a gap
      return false;
    }
    remote_bytes_ += page->bytes;
    if (page->bytes_needed > 0 || 2 * page->bytes > remote_request_for(asked).bytes_max)
      ++unsent_blocks_;
  }
  const Offset forked_from = out.forked_from;
  out = {};
  out.partition = asked.partition;
  out.forked_from = forked_from;
  if (!page.ok()) {
    out.error = log_error(*source.partition, page.error());
    failed_ = true;
    return true;
  }
  const Offset end =
      isolation_ == Isolation::kReadCommitted ? page->last_stable_offset : page->high_watermark;
  last_available_bytes_ =
      page->next_offset < end ? std::max(page->bytes, limit_for(asked)) : page->bytes;
  available_bytes_ += last_available_bytes_;
  out.high_watermark = page->high_watermark;
  out.last_stable = page->last_stable_offset;
  out.log_start = page->log_start;
  if (isolation_ == Isolation::kReadCommitted) out.aborted.emplace();
  for (const AbortedRange& range : page->aborted())
    out.aborted->push_back({range.producer_id, range.first_offset});
  take_records(*source.partition->log, *page, out.records);
  return true;
}

bool PartitionReader::read(const FetchSource& source, WantedPartition asked, FetchedPartition& out,
                           const Loop::Task& resume) {
  last_available_bytes_ = 0;
  missing_offset_.reset();
  const Log& log = *source.partition->log;
  while (true) {
    is_remote_ = asked.offset < log.intact_start();
    // A full response still finds out whether a remote block has to be downloaded.
    if (!is_remote_ && bytes_ > 0 && limit_for(asked) == 0) return true;
    const FetchRequest request =
        is_remote_ ? remote_request_for(asked) : request_for(source, asked);
    std::optional<Result<FetchPage>> page;
    if (!request.file_ranges_only) page = log.try_fetch(request, warm_buffer());
    if (!page && is_remote_) {
      missing_offset_ = asked.offset;
      return true;
    }
    if (!page) {
      page = log.fetch_async(
          request, cold_buffer_,
          on_loop<Result<FetchPage>>(
              loop_, [this, &source, asked, &out, resume](const Result<FetchPage>& cold) mutable {
                if (accept(cold, source, asked, out) || read(source, asked, out, resume)) resume();
              }));
    }
    if (!page) return false;
    if (accept(*page, source, asked, out)) return true;
  }
}

}  // namespace oncelog::tools::broker
