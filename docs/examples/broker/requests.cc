// The requests of producers, consumers and transaction coordinators to a partition's leader.
#include <sys/sendfile.h>
#include <unistd.h>

#include <ctime>
#include <span>
#include <utility>

#include <oncelog/control_record.h>

#include "broker.h"

namespace example {
namespace {

Status send_range(int socket, const oncelog::FileRange& range) {
  const off_t end = range.position + range.bytes;
  for (off_t position = range.position; position < end;) {
    const auto bytes = static_cast<std::size_t>(end - position);
    if (::sendfile(socket, range.file->native_handle(), &position, bytes) <= 0)
      return make_error(ErrorCode::kIo, "sendfile failed").at(range.file->path());
  }
  return {};
}

Status send_bytes(int socket, std::span<const std::byte> bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = ::write(socket, bytes.data(), bytes.size());
    if (sent <= 0) return make_error(ErrorCode::kIo, "cannot write to the socket");
    bytes = bytes.subspan(static_cast<std::size_t>(sent));
  }
  return {};
}

}  // namespace

void produce(const LogPtr& log, LeaderEpoch epoch, oncelog::Buffer batch,
             oncelog::AppendOptions options, const oncelog::AppendCallback& respond) {
  options.leader_epoch = epoch;
  log->append(std::move(batch), options, [=](const Result<oncelog::AppendResult>& appended) {
    if (!appended.ok()) return respond(appended);
    const auto replicated = [=](const Result<WaitOutcome>& outcome) {
      if (!outcome.ok()) return respond(outcome.error());
      if (*outcome == WaitOutcome::kReady) return respond(appended);
      respond(make_error(ErrorCode::kBusy, "replication timed out; the outcome is unknown"));
    };
    log->when_replicated(appended->last_offset, epoch, kRequestTimeoutMs, replicated);
  });
}

/// A real response also has the page's offsets and `aborted()`. In two cases, it is cheaper to
/// fetch without `file_ranges_only`, and to copy the batches:
/// - `Log::file_bytes_from` shows that only a few KiB remain.
/// - The batches are at or past `Log::file_end`, and so only in the journal's memory. File ranges
///   for them need a temporary file; `stop_at_file_end` ends a page of ranges before them.
/// Legacy batches must be sent as they are stored. So set `convert_legacy` to false in such a
/// fetch, and fetch ranges if it fails with kUnsupportedFormat.
Result<Offset> send_batches(Log& log, Offset offset, std::int64_t wait_ms, int socket) {
  oncelog::FetchRequest request{
      .offset = offset, .isolation = Isolation::kReadCommitted, .file_ranges_only = true};
  for (oncelog::FetchBuffer buffer;;) {
    ONCELOG_TRY_ASSIGN(const oncelog::FetchPage page, log.fetch(request, buffer));
    for (const oncelog::FileRange& range : page.file_ranges())
      ONCELOG_TRY(send_range(socket, range));  // from the disk, with sendfile
    for (const oncelog::RecordBatchView& batch : page.batches())
      ONCELOG_TRY(send_bytes(socket, batch.bytes()));  // from the bucket
    const bool is_at_end = page.next_offset <= request.offset;
    if (page.bytes > 0 || (is_at_end && wait_ms == 0)) return page.next_offset;
    if (is_at_end)
      ONCELOG_TRY(log.wait(request.offset, request.isolation, std::exchange(wait_ms, 0)));
    request.offset = page.next_offset;  // skips a gap in the offsets
  }
}

Result<oncelog::VerificationToken> verify_write(Log& log,
                                                oncelog::TransactionCoordinator& coordinator,
                                                const oncelog::TransactionalProducer& producer,
                                                oncelog::Sequence first_sequence) {
  const auto [id, epoch] = producer.identity;
  const int version = producer.transaction_version;
  ONCELOG_TRY_ASSIGN(const auto guard, log.start_verification(id, epoch, first_sequence, version));
  if (guard == 0) return guard;  // the transaction has already written to this log
  ONCELOG_TRY(version == 1 ? coordinator.verify(producer, {log.name()})
                           : coordinator.add_partitions(producer, {log.name()}));
  return guard;
}

Status commit_in_transaction(const Broker& broker, oncelog::TransactionCoordinator& coordinator,
                             const oncelog::TransactionalProducer& producer,
                             const std::string& group,
                             const std::vector<oncelog::GroupOffset>& offsets) {
  ONCELOG_TRY_ASSIGN(const TopicPartition name, broker.offsets->log_of(group));
  ONCELOG_TRY_ASSIGN(const LogPtr log, broker.store->find_log(name));
  ONCELOG_TRY_ASSIGN(const auto guard, verify_write(*log, coordinator, producer, 0));
  return broker.offsets->commit(group, offsets, {.producer = producer.identity, .guard = guard});
}

void write_marker(const LogPtr& log, LeaderEpoch epoch, const oncelog::TransactionMarker& marker,
                  const Done& respond) {
  const oncelog::EndTxnMarker end{
      marker.commit ? oncelog::ControlType::kCommit : oncelog::ControlType::kAbort,
      marker.coordinator_epoch};
  const oncelog::AppendOptions options{.origin = oncelog::AppendOrigin::kCoordinator,
                                       .transaction_version = marker.transaction_version};
  produce(log, epoch, make_end_txn_marker(marker.producer, end, std::time(nullptr) * 1000), options,
          [respond](const Result<oncelog::AppendResult>& result) { respond(result.status()); });
}

}  // namespace example
