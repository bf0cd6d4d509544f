// Open transactions to JSON.
#include "tools/common/partition/lso_json.h"

#include <utility>

namespace oncelog::tools {
namespace {

Json marker_json(const OpenTxnDetails& txn) {
  return Json::object({{"type", "ABORT"},
                       {"producerId", txn.producer_id},
                       {"producerEpoch", txn.producer_epoch},
                       {"coordinatorEpoch", txn.coordinator_epoch}});
}

Json coordinator_json(const TransactionLogEntry& entry) {
  return Json::object({{"state", to_string(entry.state)},
                       {"producerEpoch", entry.producer_epoch},
                       {"timeoutMs", entry.timeout_ms},
                       {"startTimestamp", entry.start_ms},
                       {"lastUpdateTimestamp", entry.last_update_ms},
                       {"partition", entry.log_partition}});
}

}  // namespace

std::string_view marker_name(ControlType type) {
  return type == ControlType::kCommit ? "COMMIT" : "ABORT";
}

std::int64_t age_ms(const OpenTxnDetails& txn, TimestampMs now_ms) {
  return txn.last_timestamp < 0 ? -1 : now_ms - txn.last_timestamp;
}

Json open_txn_json(const OpenTxnDetails& txn, const TxnDiagnosis& diagnosis, TimestampMs now_ms) {
  Json before;
  if (txn.marker_before) {
    before = Json::object({{"offset", txn.marker_before->offset},
                           {"type", marker_name(txn.marker_before->type)},
                           {"producerEpoch", txn.marker_before->producer_epoch},
                           {"coordinatorEpoch", txn.marker_before->coordinator_epoch},
                           {"timestamp", txn.marker_before->timestamp}});
  }
  return Json::object(
      {{"producerId", txn.producer_id},
       {"producerEpoch", txn.producer_epoch},
       {"firstOffset", txn.first_offset},
       {"lastOffset", txn.last_offset},
       {"batches", txn.batches},
       {"records", txn.records},
       {"bytes", txn.bytes},
       {"firstSeq", txn.first_sequence},
       {"lastSeq", txn.last_sequence},
       {"firstTimestamp", txn.first_timestamp},
       {"lastTimestamp", txn.last_timestamp},
       {"ageMs", age_ms(txn, now_ms)},
       {"markerBefore", std::move(before)},
       {"lateWrite", diagnosis.status == OpenTxnStatus::kHanging && txn.is_late_write()},
       {"status", to_string(diagnosis.status)},
       {"transactionalId", diagnosis.entry ? Json(diagnosis.entry->transactional_id) : Json()},
       {"coordinator", diagnosis.entry ? coordinator_json(*diagnosis.entry) : Json()},
       {"releasedBy", marker_json(txn)},
       {"interrupted", diagnosis.is_interrupted}});
}

}  // namespace oncelog::tools
