// Withdrawal only moves the leadership early. It is the survey that protects committed records, so
// a partition without a leader can let any of its replicas be elected.
#include "tools/broker/replication/rules/health_rules.h"

#include <algorithm>
#include <optional>
#include <tuple>

#include "storage/base/assert.h"
#include "storage/base/mutant.h"
#include "tools/broker/replication/rules/leader_state.h"

namespace oncelog::tools::broker {

namespace {

/// A log has no epoch after a full truncation, and one above the partition's if that is corrupt.
bool is_ahead(const LogEnd& a, const LogEnd& b, LeaderEpoch current) {
  if (std::min(a.epoch, b.epoch) < 0 || std::max(a.epoch, b.epoch) > current)
    return a.offset > b.offset;
  return std::tie(a.epoch, a.offset) > std::tie(b.epoch, b.offset);
}

/// Nothing unless the broker's present process has fetched, and could join the ISR.
std::optional<LogEnd> reported_end(const Survey& survey, std::int32_t node,
                                   const BrokerStates& brokers) {
  const auto found = survey.reports.find(node);
  if (found == survey.reports.end() || !is_live(brokers, node)) return std::nullopt;
  const std::int64_t epoch = found->second.broker_epoch;
  if (epoch != kUnknownBrokerEpoch && epoch != brokers.at(node).epoch) return std::nullopt;
  return found->second.end;
}

bool is_awaited(const Survey& survey, std::int32_t node, const PartitionState& partition) {
  if (survey.completeness == Completeness::kComplete) return true;
  if (survey.completeness == Completeness::kIncomplete)
    return !survey.has_timed_out || !partition.allows_unclean_election;
  return !survey.has_timed_out &&
         (partition.eligible_leaders.empty() || has_node(partition.eligible_leaders, node));
}

/// A replica without a known loss may have committed records that a log of a later epoch lacks. So
/// it accepts only an eligible successor, or one whose log continues its own. Every log continues
/// an empty one.
bool may_succeed(const Survey& survey, std::int32_t node, const LogEnd& end,
                 const PartitionState& partition) {
  if (survey.is_unusable)  // above the minimum ISR of 1, each committed record has a second copy
    return end.offset >=
           (effective_min_isr(partition) > 1 ? survey.high_watermark : survey.own.offset);
  return is_ahead(end, survey.own, partition.leader_epoch) &&
         (survey.completeness == Completeness::kIncomplete ||
          has_node(partition.eligible_leaders, node) || end.epoch == survey.own.epoch ||
          survey.own.offset == 0);
}

}  // namespace

bool should_withdraw(const Candidate& self, const PartitionState& partition,
                     const BrokerStates& brokers) {
  // Only an election starts a new epoch, even if it elects this replica again.
  if (self.has_resigned) return true;
  if (self.is_surveying && partition.isr.size() > 1) return true;
  const bool lacks_records = self.health.is_damaged || self.health.is_incomplete();
  const bool is_unfit = lacks_records || self.is_full;
  if ((!is_unfit && !self.is_stalled) || partition.leader < 0) return false;
  if (partition.leader != self.node) return true;
  if (self.is_just_elected || ONCELOG_MUTANT(kDamagedLeaderStays)) return false;
  const auto can_lead = [&](std::int32_t node) {
    return node != self.node && is_live(brokers, node) && !has_node(partition.withdrawn, node);
  };
  // A stall may end by itself, and a replica outside the ISR may be as slow.
  return std::ranges::any_of(partition.isr, can_lead) ||
         (is_unfit && std::ranges::any_of(partition.eligible_leaders, can_lead));
}

bool may_replace_files(std::int32_t node, const PartitionState& partition, bool is_readable) {
  if (!has_node(partition.withdrawn, node) || partition.leader == node) return false;
  // The controller may be waiting for this replica, which needs a log to survey the others.
  return partition.leader >= 0 || (!is_readable && effective_min_isr(partition) > 1);
}

bool can_followers_take_over(const PartitionState& partition, const BrokerStates& brokers) {
  return partition.isr.size() == 1 && effective_min_isr(partition) > 1 &&
         partition.withdrawn.empty() &&
         std::ranges::all_of(partition.replicas,
                             [&](std::int32_t node) { return is_live(brokers, node); });
}

SurveyOutcome evaluate_survey(const Survey& survey, const PartitionState& partition,
                              const BrokerStates& brokers) {
  ONCELOG_ASSERT(partition.isr.size() <= 1);
  SurveyOutcome outcome{partition.leader};
  if (ONCELOG_MUTANT(kSurveySkipped)) return outcome;
  std::optional<LogEnd> best;
  for (const std::int32_t node : partition.replicas) {
    if (node == partition.leader || !brokers.contains(node)) continue;
    const std::optional<LogEnd> end = reported_end(survey, node, brokers);
    if (!end && is_awaited(survey, node, partition)) outcome.awaited.push_back(node);
    if (!end || !may_succeed(survey, node, *end, partition)) continue;
    if (best && !is_ahead(*end, *best, partition.leader_epoch)) continue;
    best = end;
    outcome.leader = node;
  }
  const bool gives_up = survey.has_timed_out && survey.completeness == Completeness::kComplete;
  if (!outcome.awaited.empty()) outcome.leader = gives_up ? partition.leader : -1;
  return outcome;
}

}  // namespace oncelog::tools::broker
