// Recognises the brokers' steps of a commit in their messages and logs.
#include "tools/torture/cluster/commit_steps.h"

#include <array>
#include <utility>

#include "oncelog/internal_topics.h"
#include "oncelog/transaction_state.h"

#include "tools/broker/protocol/messages/producers.h"
#include "tools/torture/cluster/ledger.h"

namespace oncelog::tools::broker::simulation {
namespace {

constexpr auto kCommitStepNames = std::to_array<std::string_view>(
    {"1_add_partitions", "2_produce", "3_commit_offsets", "4_end_txn", "5_decision_committed",
     "6_marker_sent", "7_marker_committed", "8_marker_acknowledged", "9_complete_committed"});
static_assert(kCommitStepNames.size() ==
              static_cast<std::size_t>(CommitStep::kCompleteCommitted) + 1);

}  // namespace

CommitSteps::CommitSteps(RunContext& run, ReplaceLeader replace_leader)
    : run_(run), replace_leader_(std::move(replace_leader)) {
  for (const std::string_view name : kCommitStepNames)
    run_.findings().commit_steps[name] = 0;
  run_.cluster().network().intercept([this](Packet& packet) {
    if (target_ && packet.api == api::kWriteTxnMarkers) on_packet(packet);
    return Fate::kDelivered;
  });
}

void CommitSteps::aim() {
  target_ = static_cast<CommitStep>(run_.random().below(kCommitStepNames.size()));
}

void CommitSteps::begin(ProducerId producer, std::vector<TopicPartition> partitions) {
  transactions_[producer] = std::move(partitions);
}

void CommitSteps::reached(CommitStep step, ProducerId producer) {
  const std::vector<TopicPartition>& partitions = transactions_[producer];
  if (target_ != step || partitions.empty()) return;
  target_.reset();
  const TopicPartition victim =
      run_.random().percent(40) ? partitions.front() : run_.any_of(partitions);
  // A request takes up to 1 ms to arrive, and about 3 ms more to be replicated.
  run_.after(0, step <= CommitStep::kEndTxn ? 4 : 1, [this, step, victim] {
    if (run_.is_calm()) return;
    const std::string_view name = kCommitStepNames.at(static_cast<std::size_t>(step));
    run_.trace().line("fault: replace the leader of {} at step {}", to_string(victim), name);
    if (replace_leader_(victim)) ++run_.findings().commit_steps[name];
  });
}

void CommitSteps::on_packet(Packet& packet) {
  RequestHeader header{packet.api, packet.version, 0, {}};
  if (packet.is_response) {
    const auto response =
        decode_frame<WriteTxnMarkersResponse>(describe_response_start, header, packet.frame);
    if (response && !response->markers.empty())
      reached(CommitStep::kMarkerAcknowledged, response->markers.front().producer_id);
  } else {
    const auto request =
        decode_frame<WriteTxnMarkersRequest>(describe_request_start, header, packet.frame);
    if (request && !request->markers.empty() && request->markers.front().commit)
      reached(CommitStep::kMarkerSent, request->markers.front().producer.id);
  }
}

void CommitSteps::on_committed(const TopicPartition& name, const RecordBatchView& batch) {
  if (!target_ && !run_.trace().is_on()) return;
  if (marker_outcome(batch) == BatchVerdict::kCommitted)
    reached(CommitStep::kMarkerCommitted, batch.header().producer_id);
  if (name.topic != kTransactionsTopic) return;
  const Result<Records> read = read_records(batch);
  if (!read.ok()) return;
  for (const RecordView& record : read->records) {
    const std::optional<DecodedRecord> decoded = decode_internal_record(name.topic, record);
    if (!decoded || !decoded->value || !decoded->value->ok()) continue;
    const DecodedField* const producer = (*decoded->value)->find("producerId");
    const DecodedField* const epoch = (*decoded->value)->find("producerEpoch");
    const DecodedField* const state = (*decoded->value)->find("transactionStatus");
    if (producer == nullptr || epoch == nullptr || state == nullptr) continue;
    run_.trace().line("{}: {} of producer {} epoch {} committed at {}", to_string(name),
                      state->data, producer->integer, epoch->integer, record.offset);
    if (state->data == to_string(TransactionState::kPrepareCommit))
      reached(CommitStep::kDecisionCommitted, producer->integer);
    if (state->data == to_string(TransactionState::kCompleteCommit))
      reached(CommitStep::kCompleteCommitted, producer->integer);
  }
}

}  // namespace oncelog::tools::broker::simulation
