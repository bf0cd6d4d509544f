// Requests that wait until a watermark reaches their offset.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "oncelog/types.h"

#include "tools/broker/protocol/errors.h"

namespace oncelog::tools::broker {

/// THREADS  under the lock in context.h. A callback may add and cancel waiters.
class OffsetWaiters {
 public:
  using Done = std::function<void(KafkaError)>;

  bool empty() const { return waiting_.empty(); }
  void add(std::uint64_t ticket, Offset offset, Done done);
  void cancel(std::uint64_t ticket);
  /// Gives `outcome` to those whose offset is at most `reached`.
  void complete(Offset reached, KafkaError outcome);
  /// Marks all as failed, without calling them yet.
  void abandon();
  /// Gives NOT_LEADER_OR_FOLLOWER to those that were abandoned.
  void fail_abandoned();

 private:
  std::map<std::pair<Offset, std::uint64_t>, Done> waiting_;
  std::map<std::pair<Offset, std::uint64_t>, Done> abandoned_;
};

}  // namespace oncelog::tools::broker
