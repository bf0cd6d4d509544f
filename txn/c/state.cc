// C functions for a log's state and recovery report.
#include <utility>
#include <vector>

#include "txn/c/arguments.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"

struct oncelog_state {
  oncelog::LogState state;
};

namespace oncelog::c {
namespace {

oncelog_state_summary export_summary(const LogState& state) {
  return {.struct_size = sizeof(oncelog_state_summary),
          .producer_count = state.producers.size(),
          .open_transaction_count = state.open_txns.size(),
          .aborted_transaction_count = state.aborted_txns.size(),
          .leader_epoch_count = state.leader_epochs.size(),
          .segment_count = state.segments.size(),
          .log_start = state.log_start,
          .last_stable = state.last_stable_offset,
          .high_watermark = state.high_watermark,
          .durable_end = state.durable_end,
          .log_end = state.log_end,
          .first_unstable_offset = state.first_unstable_offset,
          .recovery_point = state.recovery_point};
}

oncelog_producer_state export_info(const ProducerInfo& producer) {
  const auto newest = producer.batches.empty() ? ProducerInfo::Batch() : producer.batches.back();
  return {.struct_size = sizeof(oncelog_producer_state),
          .producer_id = producer.producer_id,
          .producer_epoch = producer.epoch,
          .coordinator_epoch = producer.coordinator_epoch,
          .last_timestamp_ms = producer.last_timestamp,
          .transaction_first_offset = producer.txn_first_offset,
          .last_sequence = newest.last_sequence,
          .last_offset = newest.last_offset};
}

oncelog_transaction_range export_info(const OpenTxnInfo& open) {
  return {sizeof(oncelog_transaction_range), open.producer_id, open.first_offset, kNoOffset};
}

oncelog_transaction_range export_info(const AbortedTxnInfo& aborted) {
  return {sizeof(oncelog_transaction_range), aborted.producer_id, aborted.first_offset,
          aborted.last_offset};
}

oncelog_segment export_info(const SegmentInfo& segment) {
  return {sizeof(oncelog_segment), segment.base_offset, segment.size, segment.largest_timestamp};
}

template <class Info, class Struct>
Status export_item(const std::vector<Info>& items, std::size_t index, Struct* output) {
  ONCELOG_TRY(check_struct("the output", output));
  ONCELOG_TRY(check_index(index, items.size()));
  export_struct(export_info(items[index]), output);
  return {};
}

oncelog_recovery_result export_recovery(const RecoveryReport& report) {
  return {.struct_size = sizeof(oncelog_recovery_result),
          .clean = report.clean ? 1 : 0,
          .tail = static_cast<std::int32_t>(report.verdict),
          .truncated_bytes = report.truncated_bytes,
          .kept_bytes = report.kept_bytes,
          .corrupt_ranges = static_cast<std::int64_t>(report.damage.size()),
          .gaps = static_cast<std::int64_t>(report.gaps.size()),
          .bytes_scanned = report.bytes_scanned,
          .durable_floor = report.durable_floor};
}

}  // namespace

Status export_state(Result<LogState> snapshot, oncelog_state** state,
                    oncelog_state_summary* summary) {
  if (!snapshot.ok()) return snapshot.error();
  *state = new oncelog_state{std::move(snapshot).value()};
  export_struct(export_summary((*state)->state), summary);
  return {};
}

extern "C" {

oncelog_error* oncelog_log_state(oncelog_log* log, oncelog_state** state,
                                 oncelog_state_summary* summary) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(state);
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(summary);
    ONCELOG_TRY(check_struct("summary", summary));
    return export_state(log->log->state(), state, summary);
  });
}

oncelog_error* oncelog_state_producer(const oncelog_state* state, size_t index,
                                      oncelog_producer_state* producer) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(state);
    ONCELOG_REQUIRE(producer);
    return export_item(state->state.producers, index, producer);
  });
}

oncelog_error* oncelog_state_open_transaction(const oncelog_state* state, size_t index,
                                              oncelog_transaction_range* transaction) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(state);
    ONCELOG_REQUIRE(transaction);
    return export_item(state->state.open_txns, index, transaction);
  });
}

oncelog_error* oncelog_state_aborted_transaction(const oncelog_state* state, size_t index,
                                                 oncelog_transaction_range* transaction) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(state);
    ONCELOG_REQUIRE(transaction);
    return export_item(state->state.aborted_txns, index, transaction);
  });
}

oncelog_error* oncelog_state_leader_epoch(const oncelog_state* state, size_t index, int32_t* epoch,
                                          int64_t* start_offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(state);
    ONCELOG_REQUIRE(epoch);
    ONCELOG_REQUIRE(start_offset);
    const std::vector<LeaderEpochInfo>& epochs = state->state.leader_epochs;
    ONCELOG_TRY(check_index(index, epochs.size()));
    *epoch = epochs[index].epoch;
    *start_offset = epochs[index].start_offset;
    return {};
  });
}

oncelog_error* oncelog_state_segment(const oncelog_state* state, size_t index,
                                     oncelog_segment* segment) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(state);
    ONCELOG_REQUIRE(segment);
    return export_item(state->state.segments, index, segment);
  });
}

void oncelog_state_free(oncelog_state* state) {
  delete state;
}

oncelog_error* oncelog_log_recovery_report(oncelog_log* log, oncelog_text_visitor visit,
                                           void* context, oncelog_recovery_result* result) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(result);
    ONCELOG_TRY(check_struct("result", result));
    const RecoveryReport& report = log->log->recovery_report();
    export_struct(export_recovery(report), result);
    if (visit != nullptr) visit(context, to_string(report).c_str());
    return {};
  });
}

}  // extern "C"
}  // namespace oncelog::c
