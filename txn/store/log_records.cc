// The calls of Log that take and return records instead of batches.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "oncelog/log.h"

#include "txn/log/append/client_batch.h"
#include "txn/log/decode_limits.h"
#include "txn/log/log_core.h"
#include "txn/log/log_errors.h"
#include "txn/log/read/aborted_batch_filter.h"
#include "txn/log/read/record_selection.h"
#include "txn/shard/shard_calls.h"
#include "txn/store/store_core.h"

namespace oncelog {
namespace {

Result<Buffer> build_client_batch(std::span<const RecordInput> records,
                                  const AppendOptions& options, Clock& clock) {
  if (options.origin == AppendOrigin::kClient) return batch_of_records(records, clock);
  return make_error(ErrorCode::kInvalidArgument,
                    "records can only be appended with AppendOrigin::kClient; pass a replica's "
                    "batches or a coordinator's markers to Log::append");
}

Result<AppendResult> append_built(Log& log, Result<Buffer> batch, const AppendOptions& options) {
  ONCELOG_TRY(with_log_name(log.name(), batch.status()));
  return log.append(std::move(batch).value(), options);
}

void append_built(Log& log, Shard& shard, Result<Buffer> batch, const AppendOptions& options,
                  AppendCallback done) {
  if (batch.ok()) return log.append(std::move(batch).value(), options, std::move(done));
  make_reply(shard, std::move(done))(with_log_name(log.name(), batch.status()).error());
}

/// Fetches pages that begin small and double, so that a short read needs little memory.
class OpenLogBatches final : public BatchSource {
 public:
  OpenLogBatches(const Log& log, Isolation isolation, Offset start, Offset end)
      : BatchSource(start, end), log_(log), isolation_(isolation) {}

  Result<Offset> scan(Offset from, Offset to, const VisitBatch& visit) override {
    constexpr std::int64_t kPageBytesMin = 4 << 10;
    constexpr std::int64_t kPageBytesMax = 256 << 10;
    to = std::min(to, end());
    FetchRequest request{
        .offset = from, .bytes_max = kPageBytesMin, .isolation = isolation_, .end_offset = to};
    for (;;) {
      ONCELOG_TRY_ASSIGN(const FetchPage page, log_.fetch(request, buffer_));
      ONCELOG_TRY_ASSIGN(const bool more, visit_page(page, visit));
      if (!more || page.next_offset >= to || page.next_offset == request.offset)
        return page.next_offset;
      request.offset = page.next_offset;
      request.bytes_max = std::min(2 * std::max(request.bytes_max, page.bytes), kPageBytesMax);
    }
  }

 private:
  Result<bool> visit_page(const FetchPage& page, const VisitBatch& visit) const {
    const DecompressLimits limits = decode_limits_for(log_, page);
    const bool has_aborted = !page.aborted().empty();
    AbortedBatchFilter filter(page);
    for (std::size_t i = 0; i < page.batches().size(); ++i) {
      const RecordBatchView& batch = page.batches()[i];
      const BatchHeader& header = batch.header();
      bool is_aborted = false;
      filter.advance_to(header);
      if (has_aborted && header.is_control()) {
        ONCELOG_TRY_ASSIGN(const Records marker, read_records(batch, limits));
        filter.apply_control(header, marker);
      } else if (has_aborted) {
        ONCELOG_TRY_ASSIGN(is_aborted, filter.is_aborted(i));
      }
      const bool is_visible = !header.is_control() && !is_aborted;
      ONCELOG_TRY_ASSIGN(const bool more, visit({header, batch.bytes(), is_visible, limits}));
      if (!more) return false;
    }
    return true;
  }

  const Log& log_;
  const Isolation isolation_;
  FetchBuffer buffer_;
};

}  // namespace

Result<AppendResult> Log::append_record(const RecordInput& record, const AppendOptions& options) {
  return append_built(*this, build_client_batch({&record, 1}, options, store_->clock()), options);
}

void Log::append_record(const RecordInput& record, const AppendOptions& options,
                        AppendCallback done) {
  append_built(*this, core_->shard(), build_client_batch({&record, 1}, options, store_->clock()),
               options, std::move(done));
}

Result<AppendResult> Log::append_records(const std::vector<RecordInput>& records,
                                         const AppendOptions& options) {
  return append_built(*this, build_client_batch(records, options, store_->clock()), options);
}

void Log::append_records(const std::vector<RecordInput>& records, const AppendOptions& options,
                         AppendCallback done) {
  append_built(*this, core_->shard(), build_client_batch(records, options, store_->clock()),
               options, std::move(done));
}

Result<Offset> Log::read(const RecordReadOptions& options, const RecordVisitor& visit) const {
  ONCELOG_TRY(with_log_name(name(), check_read_arguments(options, visit)));
  RecordReadOptions rest = options;
  bool has_visited = false;
  bool wants_more = true;
  const RecordVisitor note_visit = [&](const RecordView& record) {
    has_visited = true;
    if (rest.count) --*rest.count;
    return wants_more = visit(record);
  };
  const auto current_end = [&] { return limit_of(options.isolation, core_->view().offsets()); };
  for (;;) {
    const std::uint64_t generation = core_->view().generation();
    const Offset start = offsets().log_start;
    OpenLogBatches batches(*this, options.isolation, start, current_end());
    Result<Offset> next = read_selected(batches, RecordReadOptions(rest), note_visit);
    // A compaction may have removed a record in favour of one that was appended during the read.
    if (next.ok() && wants_more && !options.last && core_->view().generation() != generation &&
        *next < current_end() && core_->options().cleanup_compact) {
      rest.from = *next;
      continue;
    }
    const bool has_lost_start = !next.ok() && next.error().code == ErrorCode::kOffsetOutOfRange &&
                                offsets().log_start > start;
    if (!has_lost_start || rest.from || has_visited) return with_log_name(name(), std::move(next));
  }
}

}  // namespace oncelog
