// Decides when an unfit replica withdraws, and which replica leads after a survey.
//
// A replica that is elected but may lack records first surveys its followers' logs, and that
// protects the committed records. Withdrawal only moves the leadership sooner, so a partition
// without a leader can let any of its replicas be elected.
#include "tools/broker/replication/rules/health_rules.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <tuple>

#include "storage/base/assert.h"
#include "tools/broker/replication/rules/leader_state.h"

namespace oncelog::tools::broker {

namespace {

/// A log has no epoch after a full truncation, and one above the partition's if that is corrupt.
bool is_ahead(const LogEnd& a, const LogEnd& b, LeaderEpoch current) {
  if (std::min(a.epoch, b.epoch) < 0 || std::max(a.epoch, b.epoch) > current)
    return a.offset > b.offset;
  return std::tie(a.epoch, a.offset) > std::tie(b.epoch, b.offset);
}

/// Whether the broker's present process has fetched, and could join the ISR.
bool has_reported(const Survey& survey, std::int32_t node, const BrokerStates& brokers) {
  const auto found = survey.reports.find(node);
  if (found == survey.reports.end() || !is_live(brokers, node)) return false;
  const std::int64_t epoch = found->second.broker_epoch;
  return epoch == kUnknownBrokerEpoch || epoch == brokers.at(node).epoch;
}

bool is_awaited(const Survey& survey, std::int32_t node, const PartitionState& partition) {
  if (survey.completeness == Completeness::kComplete) return true;
  if (survey.completeness == Completeness::kIncomplete)
    return !survey.has_timed_out || !partition.allows_unclean_election;
  return !survey.has_timed_out &&
         (partition.eligible_leaders.empty() || has_node(partition.eligible_leaders, node));
}

/// Whether the follower is known to have every record of the log that ends at `log`, except those
/// that were deleted, and more.
bool continues(const Survey::Report& follower, const LogEnd& log) {
  const auto covers = [&](const LogEnd& epoch_end) {
    return epoch_end.epoch == log.epoch && epoch_end.offset >= log.offset;
  };
  return follower.end.offset > log.offset &&
         (std::max<Offset>(follower.log_start, 0) >= log.offset || covers(follower.end) ||
          std::ranges::any_of(follower.earlier_epochs, covers));
}

/// Whether a log can have all uploaded records.
bool reaches(const LogEnd& log, const LogEnd& uploaded) {
  return log.offset >= uploaded.offset && (log.epoch < 0 || log.epoch >= uploaded.epoch);
}

LeaderEpoch epoch_of_offset(const std::vector<LeaderEpochInfo>& epochs, Offset offset) {
  const auto after = std::ranges::upper_bound(epochs, offset, {}, &LeaderEpochInfo::start_offset);
  return after == epochs.begin() ? kNoLeaderEpoch : std::prev(after)->epoch;
}

/// A leader can commit records of earlier epochs, so a log of a later epoch may lack committed
/// records. A successor that is not eligible must therefore continue `trusted`, if there is one.
bool may_succeed(const Survey& survey, const Survey::Report& follower,
                 const std::optional<LogEnd>& trusted, const PartitionState& partition) {
  if (survey.is_unusable)  // above the minimum ISR of 1, each committed record has a second copy
    return follower.end.offset >=
           (effective_min_isr(partition) > 1 ? survey.high_watermark : survey.own.offset);
  return is_ahead(follower.end, survey.own, partition.leader_epoch) &&
         (!trusted || continues(follower, *trusted));
}

/// Returns the follower that is furthest ahead among those that qualify, or else the leader. If no
/// eligible follower qualifies and the bucket's end is still unknown, it returns -1.
///
///   Follower      Leader's log  The follower qualifies if it
///   eligible      usable        is ahead of the leader
///   not eligible  usable        is ahead, reaches the bucket's end, and continues the trusted log
///   eligible      unusable      reaches the high watermark (the log's end, if the min. ISR is 1)
///   not eligible  unusable      reaches both that and the bucket's end
///
/// The trusted log is that of the best eligible follower, because each has all committed records.
/// Without one it is the leader's, unless that is incomplete or short of the bucket's end. A
/// follower of a later epoch shows that it continues a log by its last 16 epochs, which Java
/// brokers do not send. The bucket is compared here, because the successor's own election will
/// count as clean.
std::int32_t choose_leader(const Survey& survey, const std::vector<std::int32_t>& reported,
                           const PartitionState& partition) {
  std::int32_t leader = partition.leader;
  std::optional<LogEnd> best;
  const auto consider = [&](bool is_eligible, std::optional<LogEnd> trusted) {
    for (const std::int32_t node : reported) {
      const Survey::Report& follower = survey.reports.at(node);
      if (has_node(partition.eligible_leaders, node) != is_eligible ||
          (!is_eligible && !reaches(follower.end, survey.uploaded.value_or(LogEnd()))) ||
          !may_succeed(survey, follower, trusted, partition) ||
          (best && !is_ahead(follower.end, *best, partition.leader_epoch)))
        continue;
      best = follower.end;
      leader = node;
    }
  };
  consider(true, std::nullopt);
  if (!survey.uploaded) return best ? leader : -1;
  const bool is_trusted = !best && survey.completeness != Completeness::kIncomplete &&
                          reaches(survey.own, *survey.uploaded);
  consider(false, is_trusted ? std::optional(survey.own) : best);
  return leader;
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
  if (self.is_just_elected) return false;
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
  std::vector<std::int32_t> reported;
  for (const std::int32_t node : partition.replicas) {
    if (node == partition.leader || !brokers.contains(node)) continue;
    if (has_reported(survey, node, brokers)) {
      reported.push_back(node);
    } else if (is_awaited(survey, node, partition)) {
      outcome.awaited.push_back(node);
    }
  }
  outcome.leader = choose_leader(survey, reported, partition);
  const bool gives_up = survey.has_timed_out && survey.completeness == Completeness::kComplete;
  if (!outcome.awaited.empty()) outcome.leader = gives_up ? partition.leader : -1;
  return outcome;
}

Offset first_divergence(const std::vector<LeaderEpochInfo>& one,
                        const std::vector<LeaderEpochInfo>& other, Offset end) {
  for (const auto* const epochs : {&one, &other}) {
    for (const LeaderEpochInfo& entry : *epochs) {
      const LeaderEpoch first = epoch_of_offset(one, entry.start_offset);
      const LeaderEpoch second = epoch_of_offset(other, entry.start_offset);
      if (first != second && std::min(first, second) >= 0) end = std::min(end, entry.start_offset);
    }
  }
  return end;
}

}  // namespace oncelog::tools::broker
