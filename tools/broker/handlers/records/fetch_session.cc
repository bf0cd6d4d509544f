// Session epochs: -1 asks for no session, 0 for a new one, and each later request counts up.
#include "tools/broker/handlers/records/fetch_session.h"

#include <algorithm>
#include <utility>

#include "tools/broker/net/lifetime.h"

namespace oncelog::tools::broker {

FetchSession::FetchSession(const RequestContext& context, const FetchPartitionsRequest& request,
                           std::int32_t id, std::shared_ptr<void> slot)
    : loop_(*context.loop),
      id_(id),
      slot_(std::move(slot)),
      reader_(reader_of(request, context.version)) {}

FetchSession::Reader FetchSession::reader_of(const FetchPartitionsRequest& request,
                                             std::int16_t version) {
  return {request.replica, request.replica_epoch, request.isolation,
          version >= kFetchByTopicIdFrom};
}

KafkaError FetchSession::resume(const FetchPartitionsRequest& request, std::int16_t version) {
  if (request.session != id_ || reader_of(request, version) != reader_)
    return KafkaError::kFetchSessionIdNotFound;
  if (request.session_epoch != next_epoch_) return KafkaError::kInvalidFetchSessionEpoch;
  next_epoch_ = next_epoch_ == INT32_MAX ? 1 : next_epoch_ + 1;
  return KafkaError::kNone;
}

void FetchSession::update(const FetchPartitionsRequest& request) {
  for (const ByTopic<FetchPartitionsRequest::Partition>& topic : request.topics) {
    for (const FetchPartitionsRequest::Partition& asked : topic.partitions) {
      Entry temporary;
      Entry& it = id_ == 0 ? temporary : partitions_[{asked.partition, topic.id, topic.topic}];
      if (!it) {
        it = std::make_shared<SessionPartition>(SessionPartition{topic.id, topic.topic});
        ++size_;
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
      const auto removed = partitions_.extract({partition, topic.id, topic.topic});
      if (!removed) continue;
      removed.mapped()->is_forgotten = true;
      --size_;
    }
  }
}

void FetchSession::check_acls(std::uint64_t acl_version) {
  if (std::exchange(acl_version_, acl_version) == acl_version) return;
  for (const auto& [key, entry] : partitions_)
    list(entry);
}

std::vector<FetchSession::Entry> FetchSession::take_changed() {
  std::vector<Entry> changed = std::exchange(changed_, {});
  std::erase_if(changed, [](const Entry& entry) { return entry->is_forgotten; });
  for (const Entry& entry : changed)
    entry->is_listed = false;
  return changed;
}

void FetchSession::list(const Entry& entry) {
  if (!std::exchange(entry->is_listed, true)) changed_.push_back(entry);
}

void FetchSession::watch(const Entry& entry, Arrivals& arrivals, std::uint64_t seen) {
  entry->watch =
      arrivals.watch(loop_, seen, guard(weak_from_this(), [this, weak = std::weak_ptr(entry)] {
                       if (const Entry changed = weak.lock()) list(changed);
                       when_changed(std::exchange(wake_, nullptr));
                     }));
}

/// Posting lets one attempt cover all partitions that a journal flush has advanced.
void FetchSession::when_changed(Loop::Task wake) {
  wake_ = std::move(wake);
  if (wake_ && !changed_.empty()) loop_.post(std::exchange(wake_, nullptr));
}

FetchSessions::Opened FetchSessions::open(const RequestContext& context,
                                          const FetchPartitionsRequest& request,
                                          std::int64_t log_count) {
  constexpr std::size_t kUnknownPartitionsMax = 1000;
  constexpr std::size_t kNameBytesMax = 249;
  const std::size_t size_max = static_cast<std::size_t>(log_count) + kUnknownPartitionsMax;
  std::size_t listed = 0;
  bool has_valid_names = true;
  for (const ByTopic<FetchPartitionsRequest::Partition>& topic : request.topics) {
    listed += topic.partitions.size();
    has_valid_names = has_valid_names && topic.topic.size() <= kNameBytesMax;
  }
  std::shared_ptr<FetchSession>& current = *context.fetch_session;
  if (request.session_epoch > 0 && request.session != 0) {
    if (!current) return {KafkaError::kFetchSessionIdNotFound};
    if (const KafkaError error = current->resume(request, context.version);
        error != KafkaError::kNone)
      return {error};
    current->update(request);
    if (has_valid_names && current->size() <= size_max) return {KafkaError::kNone, current};
    current = nullptr;
    return {KafkaError::kFetchSessionIdNotFound};
  }
  if (current && (current->id() == request.session || request.session_epoch == 0))
    current = nullptr;
  const bool is_follower = request.replica >= 0;
  const bool is_kept = request.session_epoch == 0 && has_valid_names && listed > 0 &&
                       listed <= size_max &&
                       (is_follower ? slots_ > 0 : slot_.use_count() <= slots_);
  const std::int32_t id = is_kept ? static_cast<std::int32_t>(created_++ % INT32_MAX) + 1 : 0;
  auto session = std::make_shared<FetchSession>(context, request, id,
                                                is_kept && !is_follower ? slot_ : nullptr);
  session->update(request);
  if (is_kept) current = session;
  return {KafkaError::kNone, std::move(session), true};
}

}  // namespace oncelog::tools::broker
