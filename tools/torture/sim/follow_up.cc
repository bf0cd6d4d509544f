// What clients do with a log that has just been recovered: retry, be fenced, append.
#include <algorithm>
#include <optional>
#include <utility>

#include "oncelog/fetch.h"
#include "oncelog/record_batch.h"

#include "tools/torture/sim/crash_checker.h"

namespace oncelog::torture {
namespace {

/// Far above those of the workload, so that no two submissions have the same number.
constexpr BatchNumber kFirstBatch = BatchNumber{1} << 32;

/// The newest data batch of any producer on a log, as stored.
struct LastBatch {
  std::vector<std::byte> bytes;
  BatchHeader header;
};

std::optional<LastBatch> last_batch_of(const Log& log, const LogState& state) {
  const ProducerInfo* newest = nullptr;
  for (const ProducerInfo& producer : state.producers) {
    if (producer.batches.empty()) continue;
    if (newest == nullptr ||
        producer.batches.back().first_offset > newest->batches.back().first_offset)
      newest = &producer;
  }
  if (newest == nullptr || newest->batches.back().first_offset < state.log_start)
    return std::nullopt;
  FetchBuffer buffer;
  FetchRequest request;
  request.offset = newest->batches.back().first_offset;
  request.isolation = Isolation::kLogEnd;
  const Result<FetchPage> page = log.fetch(request, buffer);
  if (!page.ok() || page->batches().empty()) return std::nullopt;
  const RecordBatchView& batch = page->batches().front();
  LastBatch last{{batch.bytes().begin(), batch.bytes().end()}, batch.header()};
  // As its client sent it, without an offset.
  std::fill_n(last.bytes.begin(), sizeof(Offset), std::byte{0});
  const bool compacted = last.header.record_count != last.header.last_offset_delta + 1;
  if (last.header.is_control() || last.header.producer_id != newest->producer_id || compacted)
    return std::nullopt;
  return last;
}

}  // namespace

void CrashChecker::follow_up(State& state, OpenStore& recovered_store, History& history,
                             sim::Random& random) {
  const auto n = static_cast<LogNumber>(random.below(recovered_store.logs.size()));
  if (recovered_store.logs[n] == nullptr) return;
  Log& log = *recovered_store.logs[n];
  const Result<LogState> before = log.state();
  if (!before.ok()) return;
  BatchNumber batch = kFirstBatch;
  const auto submit = [&](Buffer bytes) -> Result<AppendResult> {
    Event event = submission_of(bytes.bytes());
    event.log = n;
    event.batch = ++batch;
    history.record(event);
    AppendOptions options;
    options.durability = Durability::kDurable;
    Result<AppendResult> response = log.append(std::move(bytes), options);
    Event outcome;
    outcome.log = n;
    outcome.batch = batch;
    outcome.kind = response.ok() ? Event::Kind::kAcknowledged : Event::Kind::kRefused;
    if (response.ok()) {
      outcome.offset = response->first_offset;
      outcome.duplicate = response->duplicate;
    }
    history.record(outcome);
    return response;
  };
  if (const std::optional<LastBatch> last = last_batch_of(log, *before)) {
    state.how += ", retry";
    tally_.checks.count(Invariant::kRetryMoved);
    const Result<AppendResult> retried = submit(Buffer::copy_of(last->bytes));
    if (!retried.ok() || !retried->duplicate || retried->first_offset != last->header.base_offset) {
      report(
          {{Invariant::kRetryMoved, n,
            "a retry of offset " + std::to_string(last->header.base_offset) + " after recovery: " +
                (retried.ok() ? "offset " + std::to_string(retried->first_offset)
                              : to_string(retried.error()))}},
          state);
    }
    if (last->header.producer_epoch > 0) {
      RecordBatchBuilder old(
          {.producer = {last->header.producer_id,
                        static_cast<ProducerEpoch>(last->header.producer_epoch - 1)},
           .base_sequence = 0,
           .transactional = last->header.is_transactional()});
      old.add({.timestamp_ms = state.point->wall_ms, .key = "k", .value = "fenced"});
      const Result<AppendResult> fenced = submit(std::move(old).finish());
      tally_.checks.count(Invariant::kFencedWrote);
      if (fenced.ok()) {
        report({{Invariant::kFencedWrote, n,
                 "an older epoch wrote offset " + std::to_string(fenced->first_offset)}},
               state);
      }
    }
  }
  const std::uint64_t count = 1 + random.below(2);
  for (std::uint64_t i = 0; i < count; ++i) {
    RecordBatchBuilder plain;
    const std::string value =
        "after " + std::to_string(state.point->seed) + ' ' + std::to_string(i);
    plain.add({.timestamp_ms = state.point->wall_ms, .key = "k", .value = value});
    const Result<AppendResult> appended = submit(std::move(plain).finish());
    if (!appended.ok()) {
      report({{Invariant::kDoesNotOpen, n,
               "a recovered log takes no append: " + to_string(appended.error())}},
             state);
    }
  }
}

}  // namespace oncelog::torture
