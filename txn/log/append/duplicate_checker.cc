// A real retry must never be refused, because most clients would then take a new epoch and store it
// twice. So only records that differ, or an expired producer whose original is gone, get
// kOutOfOrderSequence. Whatever else prevents the comparison gets an error that clients retry.
#include "txn/log/append/duplicate_checker.h"

#include <optional>
#include <string>
#include <utility>

#include "oncelog/fetch.h"
#include "oncelog/verify.h"

#include "storage/format/same_records.h"
#include "txn/log/append/stored_hash.h"
#include "txn/log/read/resident_file.h"

namespace oncelog {
namespace {

Error reused_sequence(const BatchHeader& header, const DuplicateBatch& original,
                      const std::string& why) {
  return make_error(ErrorCode::kOutOfOrderSequence,
                    "producer " + std::to_string(header.producer_id) + ": sequence " +
                        std::to_string(header.base_sequence) + " of epoch " +
                        std::to_string(header.producer_epoch) + " was already used " + why +
                        "; take a new epoch to append new records")
      .with_offset(original.first_offset);
}

Error cannot_compare(const std::string& why) {
  return make_error(ErrorCode::kBusy,
                    "cannot compare the batch with the earlier one that has its "
                    "sequence; retry: " +
                        why);
}

/// Compaction can remove some records of a batch, or all of it. No CRC covers a base offset, so
/// corruption can then move another batch into its place.
bool is_whole_original(const BatchHeader& stored, const BatchHeader& repeated,
                       const DuplicateBatch& original) {
  return stored.base_offset == original.first_offset &&
         stored.record_count == repeated.record_count &&
         stored.producer_id == repeated.producer_id &&
         stored.producer_epoch == repeated.producer_epoch &&
         stored.base_sequence == repeated.base_sequence;
}

}  // namespace

void DuplicateChecker::add(AppendOp& op, const DuplicateBatch& original) {
  op.end = original.last_offset + 1;
  // In a durable log, the original may wait in a journal frame that nobody has asked for yet.
  const bool is_durable = op.durable || log_.metadata.options().durability == Durability::kDurable;
  const Watermarks& ends = writer_.ends();
  if (op.end > (op.durable ? ends.durable_end() : ends.written_end())) {
    is_durable ? writer_.segment_writer().request_durable()
               : writer_.segment_writer().want_frames();
  }
  if (has_hash_of(op, original)) return acknowledge(op, original);
  log_.tasks.start(check(op, original), [this, &op, original](const Status& checked) {
    checked.ok() ? acknowledge(op, original) : op.complete(checked.error());
  });
  writer_.publish();
  writer_.segment_writer().pump();
}

/// Only with `duplicate_search`.
bool DuplicateChecker::has_hash_of(const AppendOp& op, const DuplicateBatch& original) const {
  const ValidatedBatch& batch = op.input.batches.front();
  const std::optional<RecentBatch> same =
      writer_.producers().recent_batches().find(batch.header.producer_id, batch.content_hash);
  return same && same->last_offset == original.last_offset;
}

bool DuplicateChecker::is_among_last_five(const BatchHeader& header) const {
  const KnownProducer* const producer = writer_.producers().producers().find(header.producer_id);
  return producer != nullptr && producer->find_batch(header.base_sequence, header.last_sequence());
}

Task<Status> DuplicateChecker::check(AppendOp& op, DuplicateBatch original) {
  const BatchHeader& header = op.input.batches.front().header;
  // Decided now, because a later batch renews the producer, and periodic expiry removes it.
  const bool is_expired =
      writer_.producers().is_due_to_expire(header.producer_id, log_.env.clock->wall_ms());
  const bool by_hash = !is_among_last_five(header);
  ONCELOG_CO_TRY(
      co_await completion([&](const Done& done) { writer_.acks().when_written(op.end, done); }));
  const Result<Finding> found = co_await compare_in_turn(op, original, by_hash);
  if (log_.lifecycle.is(LogPhase::kFailed) || log_.lifecycle.is(LogPhase::kClosed))
    co_return log_.lifecycle.check_open();
  // The reload may discard the original.
  if (writer_.segment_writer().failed()) co_return cannot_compare("a write has failed");
  if (has_hash_of(op, original)) co_return Status();  // hashed meanwhile, for its deletion
  if (!found.ok()) co_return cannot_compare(to_string(found.error()));
  if (*found == Finding::kDifferent)
    co_return reused_sequence(header, original, "for other records");
  if (*found == Finding::kGone && is_expired)
    co_return reused_sequence(header, original, "before the producer expired");
  co_return Status();
}

/// The next comparison starts before this one's task ends, so the log is not idle in between.
Task<Result<DuplicateChecker::Finding>> DuplicateChecker::compare_in_turn(const AppendOp& op,
                                                                          DuplicateBatch original,
                                                                          bool by_hash) {
  if (std::exchange(is_comparing_, true))
    co_await completion<Signal>([&](const auto& then) { waiting_.emplace_back(then); });
  Result<Finding> found = make_error(ErrorCode::kBusy, "the comparison has not run");
  std::ignore = co_await completion([&](const Done& done) {
    const auto work = [&] {
      found = by_hash ? compare_hashes(op, original) : compare(op, original);
      return Status();
    };
    log_.tasks.run(work, done, &log_.env.maintenance->comparison_executor());
  });
  is_comparing_ = !waiting_.empty();
  if (is_comparing_) {
    const std::function<void()> next = std::move(waiting_.front());
    waiting_.pop_front();
    next();
  }
  co_return found;
}

/// On a worker. REQUIRES: the original is written.
Result<DuplicateChecker::Finding> DuplicateChecker::compare(const AppendOp& op,
                                                            const DuplicateBatch& original) const {
  FetchBuffer buffer;
  DiskAccess access;
  // The log start offset may be inside the original.
  const Offset last = original.last_offset;
  const Result<FetchPage> page = reader_.fetch(
      {.offset = last, .bytes_max = 1, .isolation = Isolation::kLogEnd}, buffer, access);
  if (!page.ok()) {
    const ErrorCode code = page.error().code;
    const bool is_gone = code == ErrorCode::kDamaged || code == ErrorCode::kOffsetGap ||
                         last < log_.segments.view().offsets().local_start.offset;
    return is_gone ? Result<Finding>(Finding::kGone) : page.error();
  }
  if (page->batches().empty() && page->next_offset <= last)
    return make_error(ErrorCode::kBusy, "that batch is not readable yet");
  ONCELOG_TRY_ASSIGN(const RecordBatchView batch, RecordBatchView::parse(op.bytes.bytes()));
  if (page->batches().empty() ||
      !is_whole_original(page->batches().front().header(), batch.header(), original))
    return Finding::kGone;
  const DecompressLimits limits = limits_for_originals(log_.metadata);
  // The new batch has passed validation, so an error is about the original.
  const Result<bool> same = have_same_records(page->batches().front(), batch, limits);
  if (!same.ok() && exceeds_decode_limit(same.error())) {
    return make_error(
        ErrorCode::kBusy,
        "first raise decompressed.bytes.max, or take a new epoch: " + same.error().message);
  }
  if (!same.ok()) return Finding::kGone;
  return *same ? Finding::kSame : Finding::kDifferent;
}

/// On a worker. Never kGone: without the original's hash, neither an acknowledgement nor a refusal
/// is safe. REQUIRES: the original is written.
Result<DuplicateChecker::Finding> DuplicateChecker::compare_hashes(
    const AppendOp& op, const DuplicateBatch& original) const {
  const ValidatedBatch& batch = op.input.batches.front();
  const RecentBatch unhashed{.producer_id = batch.header.producer_id,
                             .last_offset = original.last_offset,
                             .hash = placeholder_of(batch.header)};
  ONCELOG_TRY_ASSIGN(const ContentHash hash, read_stored_hash(reader_, log_.metadata, unhashed));
  return hash == batch.content_hash ? Finding::kSame : Finding::kDifferent;
}

void DuplicateChecker::acknowledge(AppendOp& op, const DuplicateBatch& original) {
  op.result.first_offset = original.first_offset;
  op.result.last_offset = original.last_offset;
  op.result.duplicate = true;
  if (log_.metadata.options().timestamp_type == TimestampType::kLogAppendTime)
    op.result.log_append_time = original.timestamp;
  writer_.acks().add_duplicate(op);
  writer_.publish();
  writer_.segment_writer().pump();
}

}  // namespace oncelog
