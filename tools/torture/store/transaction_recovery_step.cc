// Ends interrupted transactions as `oncelog recover` does. The model checks their outcomes later.
#include <algorithm>
#include <string>

#include "oncelog/transaction_log.h"
#include "oncelog/transaction_recovery.h"

#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

/// Kafka ends a transaction only in the partitions that its record lists.
void check_kafka_can_take_over(Node& node, const std::vector<OpenOutcome>& opened) {
  const auto stored =
      read_transaction_log(node.machine.io()->files(), node.known.directories.paths);
  for (const OpenOutcome& outcome : opened) {
    if (!stored.ok() || !outcome.log.ok()) continue;
    const Result<LogState> state = (*outcome.log)->partial_state();
    if (!state.ok() || node.is_disturbed()) continue;
    for (const ProducerInfo& open : state->producers) {
      if (stored->find(open.producer_id) == nullptr) continue;
      const OpenTxnStatus status = stored->status_of(outcome.name, open.producer_id, open.epoch);
      node.expect(status != OpenTxnStatus::kHanging && status != OpenTxnStatus::kUnknown,
                  Invariant::kTransactionSplit, node.swarm.number_of(outcome.name),
                  "recovery left an unlisted transaction at offset " +
                      std::to_string(open.txn_first_offset));
    }
  }
}

}  // namespace

void recover_transactions(Node& node, const std::vector<OpenOutcome>& opened) {
  // A step may have deleted a transaction's partition.
  TransactionRecovery recovery(node.session.backend.store, !node.may_alarm());
  for (const OpenOutcome& outcome : opened) {
    if (outcome.log.ok()) recovery.inspect(**outcome.log);
  }
  const Result<TransactionRecoveryReport> report = recovery.finish();
  if (!node.judge("TransactionRecovery::finish", report.status())) return;
  if (!report->ended.empty()) ++node.report.tally.calls["TransactionRecovery::finish"];
  const bool has_all = opened.size() == node.store().logs().size() &&
                       std::ranges::all_of(opened, [](const auto& one) { return one.log.ok(); });
  if (has_all && !node.may_alarm() && !node.is_disturbed()) check_kafka_can_take_over(node, opened);
}

}  // namespace oncelog::torture::store_level
