// Sends the ISR proposals of all partitions to the controller, in one AlterPartition at a time.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "tools/broker/controller_client/controller_channel.h"
#include "tools/broker/net/scoped_timer.h"
#include "tools/broker/protocol/messages/controller.h"
#include "tools/broker/replication/context.h"
#include "tools/broker/replication/isr_proposer.h"

namespace oncelog::tools::broker {

/// THREADS  the loop's. LIFETIME  borrows its arguments.
class IsrUpdater : public std::enable_shared_from_this<IsrUpdater> {
 public:
  IsrUpdater(ReplicationContext& context, ControllerChannel& controller)
      : context_(context), controller_(controller), timer_(context.loop) {}

  /// Sends the proposal that `role` has when its turn comes, until the controller has decided it.
  void submit(std::weak_ptr<IsrProposer> role);

 private:
  struct Sent {
    std::weak_ptr<IsrProposer> role;
    std::int32_t partition_epoch = -1;
    IsrResponse response = {KafkaError::kNetworkException};
  };

  void schedule(std::int64_t delay_ms);
  void send();
  void on_response(const Result<Received<AlterPartitionResponse>>& received);

  ReplicationContext& context_;
  ControllerChannel& controller_;
  ScopedTimer timer_;
  std::vector<std::weak_ptr<IsrProposer>> queued_;
  std::map<std::pair<TopicId, std::int32_t>, Sent> sent_;  // empty unless a request is in flight
  int failures_ = 0;
};

}  // namespace oncelog::tools::broker
