// Requesting blocks with AllocateProducerIds, and handing out their ids.
#include "tools/broker/controller_client/producer_id_blocks.h"

#include <utility>

#include "tools/broker/protocol/error_names.h"
#include "tools/broker/protocol/messages/controller.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// The next block is requested when this few ids are left. A block has 1,000.
constexpr std::int32_t kLowIds = 100;

Result<ProducerIdRange> block_of(const Result<Received<AllocateProducerIdsResponse>>& response) {
  if (response.ok() && response->body.error == KafkaError::kNone && response->body.first >= 0 &&
      response->body.count > 0)
    return ProducerIdRange{response->body.first, response->body.count};
  return make_error(
      ErrorCode::kCoordinatorLoading,
      text("the controller allocated no producer ids: {}",
           response.ok() ? error_name(response->body.error) : to_string(response.error())));
}

}  // namespace

ProducerIdBlocks::ProducerIdBlocks(ControllerQuorum& quorum, BrokerEpochSource broker_epoch)
    : node_(quorum.options().node),
      timeout_ms_(quorum.options().request_timeout_ms),
      broker_epoch_(std::move(broker_epoch)),
      channel_(quorum) {}

std::optional<ProducerId> ProducerIdBlocks::try_take() {
  std::optional<ProducerId> id;
  if (!blocks_.empty()) {
    id = blocks_.front().first++;
    if (--blocks_.front().count == 0) blocks_.pop_front();
  }
  if (blocks_.empty() || (blocks_.size() == 1 && blocks_.front().count <= kLowIds)) refill();
  return id;
}

void ProducerIdBlocks::take(std::function<void(Result<ProducerId>)> done) {
  if (const std::optional<ProducerId> id = try_take()) return done(*id);
  waiting_.push_back(std::move(done));
}

void ProducerIdBlocks::allocate(std::function<void(Result<ProducerIdRange>)> done) {
  channel_.call<AllocateProducerIdsResponse>(
      kAllocateProducerIdsApi, AllocateProducerIdsRequest{node_, broker_epoch_()}, timeout_ms_ * 2,
      [done = std::move(done)](const auto& response) { done(block_of(response)); });
}

void ProducerIdBlocks::refill() {
  if (std::exchange(is_refilling_, true)) return;
  allocate([this](const Result<ProducerIdRange>& block) {
    is_refilling_ = false;
    if (block.ok()) blocks_.push_back(*block);
    for (auto& done : std::exchange(waiting_, {})) {
      if (block.ok()) {
        take(std::move(done));
      } else {
        done(block.error());
      }
    }
  });
}

}  // namespace oncelog::tools::broker
