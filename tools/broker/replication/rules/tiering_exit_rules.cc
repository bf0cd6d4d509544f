// Each step follows from the replicas' present positions, so any leader can continue.
#include "tools/broker/replication/rules/tiering_exit_rules.h"

#include <algorithm>

namespace oncelog::tools::broker {

TieringExitStep next_exit_step(const LeaderState& leader, const FollowerPosition& own) {
  if (own.local_start == kUnsettledLocalStart) return {};
  const bool needs_bucket = own.local_start > own.log_start;
  // A new replica starts at the bucket's end, so all that any replica has on its disk is kept.
  Offset lowest = own.local_start;
  std::int32_t copied = needs_bucket ? own.node : -1;
  bool are_all_in_sync = !leader.proposal() && leader.partition().withdrawn.empty();
  for (const LeaderState::Follower& follower : leader.followers()) {
    const FollowerPosition& it = follower.position;
    if (it.log_end == kNoOffset || it.local_start == kUnsettledLocalStart) return {};
    if (it.log_end >= own.local_start)
      lowest = std::min(lowest, std::max(it.local_start, it.log_start));
    if (copied < 0 && it.local_start > std::max(own.log_start, it.log_start)) copied = it.node;
    are_all_in_sync = are_all_in_sync && leader.is_in_isr(it.node) && it.log_start >= own.log_start;
  }
  if (lowest > own.log_start) return {.log_start = lowest};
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
