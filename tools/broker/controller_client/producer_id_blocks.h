// Producer ids from blocks that the controller allocates.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "tools/broker/controller_client/controller_channel.h"
#include "tools/broker/net/scoped_timer.h"

namespace oncelog::tools::broker {

struct ProducerIdRange {
  ProducerId first = 0;
  std::int32_t count = 0;
};

/// Requests the first block on demand, and the next one before the current one is used up.
class ProducerIdBlocks {
 public:
  ProducerIdBlocks(ControllerQuorum& quorum, BrokerEpochSource broker_epoch);

  /// An unused id, if there is one in memory. Otherwise requests a block.
  std::optional<ProducerId> try_take();
  /// Like `try_take`, but waits for a block. `done` may run inside this call. Fails with
  /// kCoordinatorLoading, which clients retry, if the request for the block fails.
  void take(std::function<void(Result<ProducerId>)> done);
  /// Requests a whole block for a caller that hands out the ids itself. One attempt, which fails
  /// with kCoordinatorLoading. `done` never runs inside this call.
  void allocate(std::function<void(Result<ProducerIdRange>)> done);

 private:
  void refill();

  const std::int32_t node_;
  const std::int64_t timeout_ms_;
  const BrokerEpochSource broker_epoch_;
  ControllerChannel channel_;
  std::deque<ProducerIdRange> blocks_;  // none is empty
  std::deque<std::function<void(Result<ProducerId>)>> waiting_;
  bool is_refilling_ = false;
};

}  // namespace oncelog::tools::broker
