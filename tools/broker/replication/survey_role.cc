// Collects the followers' log ends for an elected replica that may lack records. If a follower
// should lead instead, this role adds it to the ISR. The controller elects it when this replica
// then withdraws.
//
// A follower fetches while its leader flushes, so it can have records that the leader lost in a
// crash. Those are above the high watermark, so it is safe both for a survey to adopt them and for
// a truncation to remove them.
#include "tools/broker/replication/survey_role.h"

#include <utility>

#include <fmt/ranges.h>

#include "storage/base/assert.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/replication/context.h"
#include "tools/broker/replication/isr_updater.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

SurveyRole::SurveyRole(std::shared_ptr<ReplicationContext> context, TopicPartition name,
                       TopicId topic_id, Survey survey)
    : context_(std::move(context)),
      name_(std::move(name)),
      topic_id_(topic_id),
      start_ms_(context_->now_ms()),
      survey_(std::move(survey)) {}

bool SurveyRole::decide(const PartitionState& partition) {
  if (proposal_ && partition.partition_epoch > proposal_->partition_epoch) proposal_.reset();
  if (proposal_ || partition.isr.size() > 1) return false;
  survey_.has_timed_out =
      context_->now_ms() - start_ms_ >= context_->options.replication.survey_timeout_ms;
  const SurveyOutcome outcome = evaluate_survey(survey_, partition, context_->brokers);
  if (outcome.leader == partition.leader) return true;
  if (outcome.leader >= 0) {
    propose(outcome.leader, partition);
  } else if (survey_.has_timed_out && !outcome.awaited.empty() &&
             !std::exchange(has_warned_, true)) {
    log_event(Level::kError, "survey_waiting", to_string(name_),
              fmt::format("this replica is elected, but may lack records that brokers {} have; "
                          "start them, or give up "
                          "their records with unclean.leader.election.enable=true on the topic",
                          outcome.awaited));
  }
  return false;
}

void SurveyRole::propose(std::int32_t successor, const PartitionState& partition) {
  ONCELOG_ASSERT(!proposal_ && successor != partition.leader);
  ONCELOG_ASSERT(has_node(partition.replicas, successor) && is_live(context_->brokers, successor));
  const Survey::Report& report = survey_.reports.at(successor);
  log_event(Level::kInfo, "leadership_passed", to_string(name_),
            text("broker {} takes over: its log ends at offset {}, and this one at {}", successor,
                 report.end.offset, survey_.own.offset));
  proposal_ = {
      partition.leader_epoch,
      partition.partition_epoch,
      {{partition.leader, context_->options.broker_epoch}, {successor, report.broker_epoch}}};
  context_->isr_updater->submit(weak_from_this());
}

IsrOutcome SurveyRole::on_isr_response(std::int32_t partition_epoch, const IsrResponse& response) {
  if (!proposal_ || proposal_->partition_epoch != partition_epoch) return IsrOutcome::kSuperseded;
  if (response.error == KafkaError::kNone) return IsrOutcome::kAwaitsMetadata;
  const IsrOutcome outcome = outcome_of_rejection(response.error);
  if (outcome == IsrOutcome::kRolledBack) proposal_.reset();
  return outcome;
}

}  // namespace oncelog::tools::broker
