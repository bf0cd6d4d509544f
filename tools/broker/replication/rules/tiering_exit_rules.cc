// Each step follows from the replicas' present positions, so any leader can continue.
#include "tools/broker/replication/rules/tiering_exit_rules.h"

#include <algorithm>

namespace oncelog::tools::broker {

std::optional<LocalStarts> reported_local_starts(const LeaderState& leader,
                                                 const FollowerPosition& own) {
  if (own.local_start == kUnsettledLocalStart) return std::nullopt;
  LocalStarts starts{own.local_start, own.node};
  for (const LeaderState::Follower& follower : leader.followers()) {
    const FollowerPosition& it = follower.position;
    if (it.log_end == kNoOffset || it.local_start == kUnsettledLocalStart) return std::nullopt;
    const Offset start =
        it.log_end >= own.local_start ? std::max(it.local_start, it.log_start) : own.local_start;
    if (start < starts.lowest) starts.keeper = it.node;
    starts.lowest = std::min(starts.lowest, start);
    starts.highest = std::max(starts.highest, start);
  }
  return starts;
}

Offset end_behind_disk(const LeaderState& leader, const FollowerPosition& own) {
  if (own.local_start == kUnsettledLocalStart) return kNoOffset;
  Offset lowest = own.local_start;
  for (const LeaderState::Follower& follower : leader.followers()) {
    const Offset end = follower.position.log_end;
    if (end >= own.log_start) lowest = std::min(lowest, end);
  }
  return lowest < own.local_start ? lowest : kNoOffset;
}

TieringExitStep next_exit_step(const LeaderState& leader, const FollowerPosition& own) {
  const std::optional<LocalStarts> starts = reported_local_starts(leader, own);
  if (!starts) return {};
  // A new replica starts at the bucket's end, so all that any replica has on its disk is kept.
  if (starts->lowest > own.log_start) return {.log_start = starts->lowest};
  const bool needs_bucket = own.local_start > own.log_start;
  std::int32_t copied = needs_bucket ? own.node : -1;
  bool are_all_in_sync = !leader.proposal() && leader.partition().withdrawn.empty();
  for (const LeaderState::Follower& follower : leader.followers()) {
    const FollowerPosition& it = follower.position;
    if (copied < 0 && it.local_start > std::max(own.log_start, it.log_start)) copied = it.node;
    are_all_in_sync = are_all_in_sync && leader.is_in_isr(it.node) && it.log_start >= own.log_start;
  }
  // A replica leaves the ISR while it is copied, so they are copied one at a time. A successor that
  // lacked the new log start would serve it the deleted records too.
  if (!are_all_in_sync) return {};
  return {.copied = copied, .may_disable = copied < 0};
}

bool has_all_consents(const LeaderState& leader, std::int64_t switch_serial) {
  return std::ranges::all_of(leader.followers(), [&](const LeaderState::Follower& follower) {
    const FollowerPosition& it = follower.position;
    return it.local_start == kNoOffset && it.log_end >= leader.high_watermark() &&
           (it.switch_serial == switch_serial || it.switch_serial < 0);
  });
}

}  // namespace oncelog::tools::broker
