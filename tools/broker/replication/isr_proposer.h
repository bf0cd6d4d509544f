// A role that changes the ISR through IsrUpdater.
#pragma once

#include <cstdint>
#include <optional>

#include "oncelog/types.h"

#include "tools/broker/protocol/wire.h"
#include "tools/broker/replication/rules/leader_state.h"

namespace oncelog::tools::broker {

class IsrProposer {
 public:
  IsrProposer() = default;
  IsrProposer(const IsrProposer&) = delete;
  IsrProposer& operator=(const IsrProposer&) = delete;
  virtual ~IsrProposer() = default;

  virtual const TopicId& topic_id() const = 0;
  virtual const TopicPartition& name() const = 0;
  virtual const std::optional<IsrProposal>& proposal() const = 0;
  /// `partition_epoch` is that of the proposal that was sent.
  virtual IsrOutcome on_isr_response(std::int32_t partition_epoch, const IsrResponse& response) = 0;
};

}  // namespace oncelog::tools::broker
