// Session epochs: -1 asks for no session, 0 for a new one, and each later request counts up.
#include "tools/broker/replication/fetch_session.h"

#include <algorithm>
#include <limits>

#include "tools/broker/replication/context.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int32_t kSessionNumberMax = std::numeric_limits<std::int32_t>::max();
/// A Java follower has one per fetcher thread. A follower whose first responses are lost leaves
/// more.
constexpr std::ptrdiff_t kSessionsPerFollowerMax = 32;
/// A session is abandoned after this many socket timeouts.
constexpr std::int64_t kSessionIdleTimeouts = 4;

std::int32_t next_session_number(std::int32_t number) {
  return number == kSessionNumberMax ? 1 : number + 1;
}

}  // namespace

void SessionPartition::on_replica_changed() {
  if (session_ == nullptr) return;
  if (!is_listed_) session_->list(shared_from_this());
  if (session_->wake_) std::exchange(session_->wake_, nullptr)();
}

FetchSession::~FetchSession() {
  for (const auto& [key, partition] : partitions_)
    partition->session_ = nullptr;
}

void FetchSession::update(const FetchPartitionsRequest& request) {
  for (const ByTopic<FetchPartitionsRequest::Partition>& topic : request.topics) {
    for (const FetchPartitionsRequest::Partition& asked : topic.partitions) {
      std::shared_ptr<SessionPartition>& it = partitions_[{asked.partition, topic.id, topic.topic}];
      if (!it) {
        it = std::make_shared<SessionPartition>();
        it->session_ = this;
        it->topic_id = topic.id;
        it->topic = topic.topic;
      }
      if (asked.current_leader_epoch != it->asked.current_leader_epoch)
        it->high_watermark = kNoOffset;
      it->asked = asked;
      it->empty_until = kNoOffset;
      list(it);
    }
  }
  for (const ByTopic<std::int32_t>& topic : request.forgotten) {
    for (const std::int32_t partition : topic.partitions) {
      if (const auto removed = partitions_.extract({partition, topic.id, topic.topic}))
        removed.mapped()->session_ = nullptr;
    }
  }
}

FetchSession::Partitions FetchSession::take_changed() {
  Partitions changed = std::exchange(changed_, {});
  std::erase_if(changed, [](const auto& partition) { return partition->session_ == nullptr; });
  for (const std::shared_ptr<SessionPartition>& partition : changed)
    partition->is_listed_ = false;
  return changed;
}

void FetchSession::list(const std::shared_ptr<SessionPartition>& partition) {
  if (!std::exchange(partition->is_listed_, true)) changed_.push_back(partition);
}

// Each process of a broker starts at another id, so that a follower's old session is not found.
FetchSessions::FetchSessions(const ReplicationContext& context)
    : context_(context),
      last_id_(static_cast<std::int32_t>(static_cast<std::uint64_t>(context.options.broker_epoch) *
                                         2'654'435'761U % kSessionNumberMax)) {}

FetchSessions::Opened FetchSessions::open(const FetchPartitionsRequest& request,
                                          std::int16_t version) {
  const auto found = sessions_.find(request.session);
  const bool is_known = found != sessions_.end() && found->second.follower == request.replica &&
                        found->second.broker_epoch == request.replica_epoch;
  if (request.session_epoch <= 0) {
    if (is_known) sessions_.erase(found);
    const bool is_wanted = request.session_epoch == 0 && version >= kFetchByTopicIdFrom;
    std::shared_ptr<FetchSession> session = is_wanted ? create(request) : nullptr;
    if (!session) session = std::make_shared<FetchSession>(0);
    session->update(request);
    return {KafkaError::kNone, session, true};
  }
  if (!is_known || version < kFetchByTopicIdFrom) return {KafkaError::kFetchSessionIdNotFound};
  Cached& cached = found->second;
  if (request.session_epoch != cached.next_epoch) return {KafkaError::kInvalidFetchSessionEpoch};
  cached.next_epoch = next_session_number(cached.next_epoch);
  cached.used_ms = context_.now_ms();
  cached.session->update(request);
  if (cached.session->size() <= Wire::kElementsMax) return {KafkaError::kNone, cached.session};
  sessions_.erase(found);
  return {KafkaError::kFetchSessionIdNotFound};
}

/// Null if the sender is not a registered broker, or the cache is full.
std::shared_ptr<FetchSession> FetchSessions::create(const FetchPartitionsRequest& request) {
  if (!context_.brokers.contains(request.replica)) return nullptr;
  std::erase_if(sessions_, [&](const auto& it) {
    return it.second.follower == request.replica && it.second.broker_epoch < request.replica_epoch;
  });
  auto oldest = sessions_.end();
  std::ptrdiff_t count = 0;
  for (auto it = sessions_.begin(); it != sessions_.end(); ++it) {
    if (it->second.follower != request.replica) continue;
    if (count++ == 0 || it->second.used_ms < oldest->second.used_ms) oldest = it;
  }
  if (count >= kSessionsPerFollowerMax) sessions_.erase(oldest);
  if (std::ssize(sessions_) >= context_.options.replication.fetch_sessions_max) return nullptr;
  do {
    last_id_ = next_session_number(last_id_);
  } while (sessions_.contains(last_id_));
  auto session = std::make_shared<FetchSession>(last_id_);
  sessions_[last_id_] = {session, request.replica, request.replica_epoch, 1, context_.now_ms()};
  return session;
}

void FetchSessions::expire() {
  const std::int64_t oldest_ms =
      context_.now_ms() - kSessionIdleTimeouts * context_.options.replication.socket_timeout_ms;
  std::erase_if(sessions_, [&](const auto& it) { return it.second.used_ms < oldest_ms; });
}

}  // namespace oncelog::tools::broker
