// Produce, Fetch and ListOffsets.
#include <utility>

#include "broker.h"

namespace example {
namespace {

constexpr std::int64_t kFetchBytesMax = 16 << 20;
constexpr std::int64_t kFetchWaitMaxMs = 30'000;

oncelog::Isolation read_isolation(Reader& in) {
  return in.flag() ? oncelog::Isolation::kReadCommitted : oncelog::Isolation::kReadUncommitted;
}

void write_page(Call& call, const Result<oncelog::FetchPage>& page) {
  Writer& out = call.out.int16(call.code_of(page.status()));
  out.int64(page.ok() ? page->high_watermark : -1).int64(page.ok() ? page->last_stable_offset : -1);
  if (call.version >= 5) out.int64(page.ok() ? page->log_start : -1);
  if (!page.ok()) {
    out.length(0).length(0);
    return;
  }
  out.length(std::ssize(page->aborted()));
  for (const oncelog::AbortedRange& aborted : page->aborted())
    out.int64(aborted.producer_id).int64(aborted.first_offset);
  std::int64_t bytes = 0;
  for (const oncelog::RecordBatchView& batch : page->batches())
    bytes += std::ssize(batch.bytes());
  out.length(bytes);
  for (const oncelog::RecordBatchView& batch : page->batches())
    out.raw(batch.bytes());
}

/// Writes the partitions of a Fetch response. Returns the positions to wait for, or none if the
/// response has batches or an error.
std::vector<oncelog::WaitPosition> read_pages(Call& call, oncelog::Isolation isolation,
                                              std::int64_t bytes_left) {
  std::vector<oncelog::WaitPosition> positions;
  oncelog::FetchBuffer buffer;
  bool has_batches = false;
  bool has_error = false;
  for_each_partition(call.in, call.out, [&](const TopicPartition& name) {
    if (call.version >= 9) call.in.int32();  // the leader epoch
    oncelog::FetchRequest request{.offset = call.in.int64(), .isolation = isolation};
    if (call.version >= 5) call.in.int64();  // a follower's log start
    request.bytes_max =
        std::max<std::int64_t>(std::min<std::int64_t>(call.in.int32(), bytes_left), 0);
    request.at_least_one = !has_batches;  // so that a large batch cannot block its consumer
    const auto log = call.broker.backend.store->find_log(name);
    auto page = log.ok() ? (*log)->fetch(request, buffer) : log.error();
    while (page.ok() && page->bytes == 0 && page->next_offset > request.offset) {
      request.offset = page->next_offset;  // compaction has left a gap
      page = (*log)->fetch(request, buffer);
    }
    write_page(call, page);
    has_error = has_error || !page.ok();
    if (!page.ok()) return;
    has_batches = has_batches || page->bytes > 0;
    bytes_left -= page->bytes;
    positions.push_back({*log, page->next_offset});
  });
  if (call.version >= 7)
    collect_partitions(call.in, [](const auto&) {});  // those leaving a session
  if (has_batches || has_error) positions.clear();
  return positions;
}

}  // namespace

void produce(Call& call) {
  const oncelog::Backend& backend = call.broker.backend;
  oncelog::ProduceOptions options{.api_version = call.version};
  if (call.version >= 3) options.transactional_id = call.in.nullable_string();
  call.responds = call.in.int16() != 0;  // acks
  call.in.int32();                       // the timeout, which applies only to replication
  std::vector<oncelog::PartitionBatch> batches;
  Reader again = collect_partitions(call.in, [&](const TopicPartition& name) {
    // The log writes the batch from the memory of the request, and keeps that alive meanwhile.
    oncelog::Buffer batch(call.in.take(call.in.length()), [memory = call.memory] {});
    const auto log = backend.store->find_log(name);
    batches.push_back({log.ok() ? *log : nullptr, std::move(batch)});
  });
  const auto results = backend.coordinator->produce_all(std::move(batches), options);
  auto next = results.begin();
  for_each_partition(again, call.out, [&](const TopicPartition&) {
    again.take(again.length());
    const Result<oncelog::AppendResult>& result = *next++;
    if (!result.ok() && !call.responds) throw BadRequest(to_string(result.error()));
    const oncelog::AppendResult appended = result.ok() ? *result : oncelog::AppendResult();
    call.out.int16(call.code_of(result.status())).int64(appended.first_offset);
    if (call.version >= 2) call.out.int64(appended.log_append_time);
    if (call.version >= 5) call.out.int64(result.ok() ? appended.log_start : -1);
  });
  call.throttle_time(1);
}

void fetch(Call& call) {
  call.in.int32();  // the replica id
  const std::int64_t wait_ms = std::clamp<std::int64_t>(call.in.int32(), 0, kFetchWaitMaxMs);
  const bool waits = call.in.int32() > 0;  // any batch counts as min_bytes
  const std::int64_t bytes_max = std::min<std::int64_t>(call.in.int32(), kFetchBytesMax);
  const oncelog::Isolation isolation = read_isolation(call.in);
  call.throttle_time(1);
  if (call.version >= 7) {
    call.in.int64();             // the id and epoch of a fetch session
    call.out.int16(0).int32(0);  // no session, so each request lists all its partitions
  }

  Call first = call;
  const auto positions = read_pages(first, isolation, bytes_max);
  if (positions.empty() || !waits) {
    call.in = first.in;
    call.out = std::move(first.out);
    return;
  }
  // If the wait ends with an error, the second fetch reports it for the right partition.
  static_cast<void>(call.broker.backend.store->wait_any(positions, isolation, wait_ms));
  read_pages(call, isolation, bytes_max);
}

void list_offsets(Call& call) {
  call.in.int32();  // the replica id
  const auto isolation =
      call.version >= 2 ? read_isolation(call.in) : oncelog::Isolation::kReadUncommitted;
  call.throttle_time(2);
  for_each_partition(call.in, call.out, [&](const TopicPartition& name) {
    if (call.version >= 4) call.in.int32();                  // the leader epoch
    const oncelog::TimestampMs timestamp = call.in.int64();  // -1: latest, -2: earliest
    const auto log = call.broker.backend.store->find_log(name);
    const auto result = log.ok() ? (*log)->offset_for_timestamp(timestamp, isolation) : log.error();
    const oncelog::TimestampOffset found = result.ok() ? *result : oncelog::TimestampOffset();
    call.out.int16(call.code_of(result.status())).int64(found.timestamp).int64(found.offset);
    if (call.version >= 4) call.out.int32(-1);  // no leader epoch
  });
}

}  // namespace example
