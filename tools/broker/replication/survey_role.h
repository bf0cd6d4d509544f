// The role of a replica that is elected, but may lack records. It serves nothing, so no follower
// truncates, until their fetches show which replica should lead.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "oncelog/log.h"

#include "tools/broker/replication/isr_proposer.h"
#include "tools/broker/replication/rules/health_rules.h"

namespace oncelog::tools::broker {

struct ReplicationContext;

/// THREADS  under the lock in context.h. LIFETIME  destroying it ends the role.
class SurveyRole final : public IsrProposer, public std::enable_shared_from_this<SurveyRole> {
 public:
  SurveyRole(std::shared_ptr<ReplicationContext> context, TopicPartition name, TopicId topic_id,
             Survey survey);

  void record_fetch(std::int32_t node, const Survey::Report& report) {
    survey_.reports[node] = report;
  }
  void set_uploaded(LogEnd end) { survey_.uploaded = end; }
  /// Returns whether this replica may lead. Otherwise it may propose a successor for the ISR.
  bool decide(const PartitionState& partition);

  const TopicId& topic_id() const override { return topic_id_; }
  const TopicPartition& name() const override { return name_; }
  const std::optional<IsrProposal>& proposal() const override { return proposal_; }
  IsrOutcome on_isr_response(std::int32_t partition_epoch, const IsrResponse& response) override;

 private:
  void propose(std::int32_t successor, const PartitionState& partition);

  const std::shared_ptr<ReplicationContext> context_;
  const TopicPartition name_;
  const TopicId topic_id_;
  const std::int64_t start_ms_;
  Survey survey_;
  std::optional<IsrProposal> proposal_;  // until the metadata shows its outcome
  bool has_warned_ = false;
};

}  // namespace oncelog::tools::broker
