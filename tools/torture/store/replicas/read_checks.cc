// Compares what a replica returns with its history.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

Offset read_limit(const LogOffsets& offsets, Isolation isolation) {
  if (isolation == Isolation::kReadCommitted) return offsets.last_stable;
  return isolation == Isolation::kReadUncommitted ? offsets.high_watermark : offsets.log_end;
}

Isolation draw_isolation(sim::Random& random) {
  return one_of(random, {Isolation::kReadCommitted, Isolation::kReadCommitted,
                         Isolation::kReadCommitted, Isolation::kReadUncommitted, Isolation::kLogEnd,
                         Isolation::kAcknowledged, Isolation::kUnsynced});
}

BatchVerdict final_verdict(const Batch& batch) {
  if (batch.header.is_control()) return BatchVerdict::kControl;
  if (!batch.header.is_transactional()) return BatchVerdict::kNonTransactional;
  return batch.commits ? BatchVerdict::kCommitted : BatchVerdict::kAborted;
}

/// Whether a Kafka consumer skips the batch. It ignores `last_offset`, and ends a range at the
/// producer's next marker in the page.
bool is_skipped(const FetchPage& page, std::size_t index) {
  const BatchHeader& header = page.batches()[index].header();
  Offset last_marker = kNoOffset;
  for (const RecordBatchView& earlier : page.batches().first(index)) {
    if (earlier.header().is_control() && earlier.header().producer_id == header.producer_id)
      last_marker = earlier.header().base_offset;
  }
  return std::ranges::any_of(page.aborted(), [&](const AbortedRange& range) {
    return range.producer_id == header.producer_id && range.first_offset > last_marker &&
           range.first_offset <= header.last_offset();
  });
}

void check_outcome(World& world, Node& replica, const FetchPage& page, std::size_t index,
                   const Batch& batch) {
  const BatchHeader& header = batch.header;
  const std::string name = "the batch at offset " + std::to_string(header.base_offset);
  if (page.isolation() == Isolation::kReadCommitted && header.is_transactional() &&
      !header.is_control()) {
    replica.expect(is_skipped(page, index) != batch.commits, Invariant::kAbortedVisible,
                   world.swarm.replicated_log(),
                   name + (batch.commits ? " is listed as aborted" : " is not listed as aborted"));
  }
  if (page.verdicts().empty()) return;
  const BatchVerdict verdict = page.verdicts()[index];
  const bool may_be_open = header.last_offset() >= page.last_stable_offset;
  replica.expect(verdict == final_verdict(batch) || (may_be_open && verdict == BatchVerdict::kOpen),
                 Invariant::kAbortedVisible, world.swarm.replicated_log(),
                 name + " has the wrong verdict");
}

/// The callback forms, as a broker uses them.
std::optional<Result<FetchPage>> fetch_without_blocking(World& world, Node& replica,
                                                        const FetchRequest& request,
                                                        sim::Random& random) {
  FetchBuffer& buffer = replica.buffer;
  if (random.percent(50)) {
    const Status loaded = replica.await<Status>(
        [&](auto done) { replica.replicated()->load_remote(request.offset, std::move(done)); });
    if (!loaded.ok()) return Result<FetchPage>(loaded.error());
    ++world.report.tally.calls["Log::load_remote"];
    return replica.replicated()->try_fetch(request, buffer);
  }
  return replica.await<Result<FetchPage>>([&](const auto& done) {
    if (auto page = replica.replicated()->fetch_async(request, buffer, done))
      done(*std::move(page));
  });
}

/// A replica learns only at its next sync which objects the leader has deleted, and which ones its
/// lost copy of the manifest has listed.
bool read_succeeded(World& world, Node& replica, const std::string& call, Offset offset,
                    const Status& status) {
  const LogOffsets offsets = replica.replicated()->offsets();
  if (!status.ok() && status.error().code == ErrorCode::kRemoteUnavailable &&
      (offset < world.official().deletable_end() || offsets.remote_end < offsets.local_start))
    return false;
  if (!status.ok() && status.error().code == ErrorCode::kOffsetOutOfRange &&
      offset < offsets.log_start)
    return false;
  return replica.judge(call, status);
}

void check_producers(World& world, Node& replica, Offset start) {
  const Result<LogState> state = replica.replicated()->state();
  if (!replica.judge("state", state.status())) return;
  for (ProducerId id = 0; id < kProducers; ++id) {
    const Batch* const last = replica.history().last_of(id);
    if (last == nullptr || last->header.is_control() || last->header.base_offset < start) continue;
    const auto known = std::ranges::find(state->producers, id, &ProducerInfo::producer_id);
    replica.expect(known != state->producers.end() && !known->batches.empty() &&
                       known->batches.back().first_offset == last->header.base_offset &&
                       (known->txn_first_offset >= 0) == last->header.is_transactional(),
                   Invariant::kSnapshotDiffers, world.swarm.replicated_log(),
                   "the state of producer " + std::to_string(id) + " lacks its batch at offset " +
                       std::to_string(last->header.base_offset));
  }
}

void check_epochs(World& world, Node& replica, Offset start) {
  const Batches batches = replica.history().from(start);
  for (std::size_t i = 0; i < batches.size(); ++i) {
    const BatchHeader& header = batches[i]->header;
    const LeaderEpoch epoch = header.leader_epoch;
    if (epoch < 0 || (i + 1 < batches.size() && batches[i + 1]->header.leader_epoch == epoch))
      continue;
    const Result<LeaderEpochEnd> found = replica.replicated()->end_offset_for_epoch(epoch);
    if (!replica.judge("end_offset_for_epoch", found.status())) return;
    replica.expect(found->epoch == epoch && found->end_offset == header.next_offset(),
                   Invariant::kSnapshotDiffers, world.swarm.replicated_log(),
                   "epoch " + std::to_string(epoch) + " ends at " +
                       std::to_string(header.next_offset()) + ", but the query returns epoch " +
                       std::to_string(found->epoch) + " and " + std::to_string(found->end_offset));
  }
}

void check_timestamp(World& world, Node& replica, sim::Random& random) {
  const LogOffsets offsets = replica.replicated()->offsets();
  const History& history = replica.history();
  const Batches batches = history.from(offsets.log_start);
  if (batches.empty()) return;
  TimestampMs timestamp = batches[random.below(batches.size())]->header.max_timestamp;
  timestamp = std::max<TimestampMs>(0, timestamp + one_of(random, {-1, 0, 1}));
  TimestampOffset expected = history.find_timestamp(timestamp, offsets.log_start);
  // As in Kafka, a deleted record can hide the largest timestamp. So can a truncated one that the
  // copy of the manifest still covers.
  const auto copy = replica.replicated()->remote_state().manifest;
  const bool is_truncated = copy && !copy->segments.empty() && copy->last_batch.last_offset < 0;
  if (random.percent(20) && !is_truncated &&
      history.find_timestamp(history.largest_timestamp(0), 0).offset >= offsets.log_start) {
    timestamp = kMaxTimestamp;
    expected = history.find_timestamp(history.largest_timestamp(0), 0);
  }
  const Isolation isolation = draw_isolation(random);
  if (expected.offset >= read_limit(offsets, isolation)) expected = {};
  const Result<TimestampOffset> found =
      replica.replicated()->offset_for_timestamp(timestamp, isolation);
  const std::string call = "offset_for_timestamp " + std::to_string(timestamp);
  if (!read_succeeded(world, replica, call, offsets.log_start, found.status())) return;
  if (replica.replicated()->offsets().log_start != offsets.log_start) return;
  replica.expect(found->offset == expected.offset && found->timestamp == expected.timestamp &&
                     found->leader_epoch == expected.leader_epoch,
                 Invariant::kIndexWrong, world.swarm.replicated_log(),
                 call + " finds offset " + std::to_string(found->offset) + " instead of " +
                     std::to_string(expected.offset));
}

void check_named_offsets(World& world, Node& replica) {
  const LogOffsets offsets = replica.replicated()->offsets();
  for (const auto& [timestamp, offset] :
       {std::pair(kEarliestTimestamp, offsets.log_start),
        std::pair(kEarliestLocalTimestamp, offsets.local_start)}) {
    const auto found = replica.replicated()->offset_for_timestamp(timestamp, Isolation::kLogEnd);
    const std::string call = "offset_for_timestamp " + std::to_string(timestamp);
    if (!replica.judge(call, found.status())) return;
    const Batches rest = replica.history().from(offset);
    replica.expect(found->offset == offset &&
                       (rest.empty() || found->leader_epoch == rest.front()->header.leader_epoch),
                   Invariant::kIndexWrong, world.swarm.replicated_log(),
                   call + " finds offset " + std::to_string(found->offset) + " in epoch " +
                       std::to_string(found->leader_epoch));
  }
}

}  // namespace

void check_page(World& world, Node& replica, const FetchRequest& request, const FetchPage& page) {
  const Batches expected = replica.history().from(request.offset);
  const std::string name = "the page at offset " + std::to_string(request.offset);
  const Offset limit = read_limit({.last_stable = page.last_stable_offset,
                                   .high_watermark = page.high_watermark,
                                   .log_end = replica.history().end()},
                                  request.isolation);
  Offset end = request.offset;
  for (std::size_t i = 0; i < page.batches().size(); ++i) {
    const RecordBatchView& batch = page.batches()[i];
    const bool is_equal =
        i < expected.size() && batch.header() == expected[i]->header && batch.crc_matches();
    replica.expect(is_equal, Invariant::kValueChanged, world.swarm.replicated_log(),
                   name + " has a wrong batch at " + std::to_string(batch.header().base_offset));
    if (!is_equal) return;
    check_outcome(world, replica, page, i, *expected[i]);
    end = batch.header().next_offset();
  }
  const bool has_readable = !expected.empty() && expected.front()->header.next_offset() <= limit;
  replica.expect(page.next_offset == end && page.batches().empty() != has_readable &&
                     (!has_readable || end <= limit) &&
                     (page.batches().size() <= 1 || page.bytes <= request.bytes_max),
                 Invariant::kHole, world.swarm.replicated_log(),
                 name + " has " + std::to_string(page.bytes) + " bytes and ends at " +
                     std::to_string(page.next_offset) + "; the limit is " + std::to_string(limit));
}

void read_pages(World& world, Node& replica, Offset offset, int pages, sim::Random& random) {
  FetchBuffer buffer;
  FetchRequest request{.offset = offset,
                       .bytes_max = one_of<std::int64_t>(random, {1, 300, 1 << 20, 1 << 20}),
                       .isolation = draw_isolation(random),
                       .verdicts = random.percent(50),
                       .verify_epochs = random.percent(50)};
  const bool blocks = world.is_overlapping || random.percent(70);
  for (; pages > 0 && replica.is_usable(); --pages) {
    const LogOffsets before = replica.replicated()->offsets();
    std::optional<Result<FetchPage>> fetched;
    if (!blocks) fetched = fetch_without_blocking(world, replica, request, random);
    const Result<FetchPage> page =
        fetched ? *std::move(fetched) : replica.replicated()->fetch(request, buffer);
    // A sync during the call may have replaced a lost copy of the manifest.
    if (!page.ok() && page.error().code == ErrorCode::kRemoteUnavailable &&
        before.remote_end < before.local_start)
      return;
    if (!read_succeeded(world, replica, "fetch " + std::to_string(request.offset), request.offset,
                        page.status()))
      return;
    check_page(world, replica, request, *page);
    if (page->batches().empty()) break;
    request.offset = page->next_offset;
  }
}

void check_offsets(World& world, Node& replica) {
  if (!replica.is_usable()) return;

  if (replica.replicated()->remote_state().needs_restart) return;
  const LogOffsets offsets = replica.replicated()->offsets();
  const History& history = replica.history();
  replica.expect(offsets.log_end == history.end(), Invariant::kCameBack,
                 world.swarm.replicated_log(),
                 "the log ends at offset " + std::to_string(offsets.log_end) + ", not " +
                     std::to_string(history.end()));
  const std::string start = "the log start offset is " + std::to_string(offsets.log_start);
  world.allow_retention();
  if (!replica.machine.met_fault()) replica.model().sync(offsets.durable_end);
  replica.expect(
      offsets.log_start <= history.deletable_end(), Invariant::kDeletedEarly,
      world.swarm.replicated_log(),
      start + ", but offset " + std::to_string(history.deletable_end()) + " must be kept");
  replica.expect(offsets.log_start >= replica.model().start_min, Invariant::kCameBack,
                 world.swarm.replicated_log(),
                 start + " after a deletion up to " + std::to_string(replica.model().start_min));
  // The bucket has the outcome of a transaction below its end, even if the marker is missing here.
  const Offset stable_min = history.last_stable(0, offsets.high_watermark);
  // As in Kafka, a reload forgets that a marker is above the high watermark.
  const Offset stable_max = std::clamp(history.last_stable(offsets.local_start, history.end()),
                                       offsets.local_start, offsets.high_watermark);
  replica.expect(offsets.last_stable >= stable_min && offsets.last_stable <= stable_max,
                 Invariant::kLsoWrong, world.swarm.replicated_log(),
                 "the last stable offset is " + std::to_string(offsets.last_stable) + ", not " +
                     std::to_string(stable_max));
}

void check_reads(World& world, Node& replica, sim::Random& random) {
  if (!replica.is_usable() || replica.replicated()->remote_state().needs_restart) return;
  check_producers(world, replica,
                  std::max(replica.replicated()->offsets().log_start, world.producers_from));
  // That call has waited for the store, whose retention may have run meanwhile.
  const LogOffsets offsets = replica.replicated()->offsets();
  const bool lacks_copy = offsets.remote_end >= 0 && offsets.remote_end < offsets.local_start;
  check_epochs(world, replica, lacks_copy ? offsets.local_start : offsets.log_start);
  if (!lacks_copy) check_named_offsets(world, replica);
  check_timestamp(world, replica, random);
  const Offset start = replica.replicated()->offsets().log_start;
  const Offset end = random.percent(70) ? offsets.local_start : offsets.log_end;
  read_pages(world, replica, draw_offset(start, end, random), 4, random);
}

}  // namespace oncelog::torture::store_level
