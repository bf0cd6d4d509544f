// Proposals that arrive while a request is in flight share the next one.
#include "tools/broker/replication/isr_updater.h"

#include <algorithm>

#include "storage/base/assert.h"
#include "tools/broker/net/lifetime.h"

namespace oncelog::tools::broker {
namespace {

/// The controller writes the changes of a request as one batch, of at most 10,000 records.
constexpr std::size_t kProposalsPerRequestMax = 2'000;

AlterPartitionRequest::Partition encode_proposal(std::int32_t partition,
                                                 const IsrProposal& proposal) {
  AlterPartitionRequest::Partition out;
  out.partition = partition;
  out.leader_epoch = proposal.leader_epoch;
  out.partition_epoch = proposal.partition_epoch;
  for (const IsrProposal::Member& member : proposal.isr)
    out.isr.push_back({member.node, member.broker_epoch});
  return out;
}

}  // namespace

void IsrUpdater::submit(std::weak_ptr<IsrProposer> role) {
  queued_.push_back(std::move(role));
  context_.loop.post(context_.guard(weak_from_this(), [this] { schedule(0); }));
}

void IsrUpdater::schedule(std::int64_t delay_ms) {
  if (sent_.empty() && !queued_.empty() && !timer_.is_pending())
    timer_.start(delay_ms, context_.guard(weak_from_this(), [this] { send(); }));
}

void IsrUpdater::send() {
  ONCELOG_ASSERT(sent_.empty());  // a second request could overtake the first
  std::map<TopicId, std::vector<AlterPartitionRequest::Partition>> topics;
  for (std::weak_ptr<IsrProposer>& queued : std::exchange(queued_, {})) {
    const std::shared_ptr<IsrProposer> role = queued.lock();
    if (!role) continue;
    const std::optional<IsrProposal>& proposal = role->proposal();
    if (!proposal) continue;
    if (sent_.size() >= kProposalsPerRequestMax) {
      queued_.push_back(std::move(queued));
      continue;
    }
    const std::int32_t partition = role->name().partition;
    if (sent_.emplace(std::pair(role->topic_id(), partition), Sent{role, proposal->partition_epoch})
            .second)
      topics[role->topic_id()].push_back(encode_proposal(partition, *proposal));
  }
  if (sent_.empty()) return;
  AlterPartitionRequest request{context_.options.node_id, context_.options.broker_epoch};
  for (auto& [id, partitions] : topics)
    request.topics.push_back({id, std::move(partitions)});
  controller_.call<AlterPartitionResponse>(
      kAlterPartitionApi, std::move(request), context_.options.replication.socket_timeout_ms,
      context_.guard(weak_from_this(),
                     [this](const Result<Received<AlterPartitionResponse>>& received) {
                       on_response(received);
                     }));
}

void IsrUpdater::on_response(const Result<Received<AlterPartitionResponse>>& received) {
  // After an error of the whole request, each proposal is sent again.
  if (received.ok() && received->body.error == KafkaError::kNone) {
    for (const auto& topic : received->body.topics) {
      for (const AlterPartitionResponse::Partition& it : topic.partitions) {
        const auto sent = sent_.find({topic.id, it.partition});
        if (sent == sent_.end()) continue;
        sent->second.response = {it.error, it.leader_epoch, it.partition_epoch, it.isr,
                                 it.is_recovering};
      }
    }
  }
  bool retries = false;
  for (const auto& [key, sent] : sent_) {
    const std::shared_ptr<IsrProposer> role = sent.role.lock();
    if (role && role->on_isr_response(sent.partition_epoch, sent.response) == IsrOutcome::kRetry) {
      queued_.push_back(role);
      retries = true;
    }
  }
  sent_.clear();
  failures_ = retries ? std::min(failures_ + 1, ReplicationContext::kFailuresToLongestBackoff) : 0;
  schedule(retries ? context_.backoff_ms(failures_) : 0);
}

}  // namespace oncelog::tools::broker
