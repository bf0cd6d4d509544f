// Only the partitions that the session lists as changed are visited. A partition stays listed while
// it has an error, records or offsets to send, or while the follower is outside its ISR.
#include "tools/broker/handlers/records/follower_fetch.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "storage/base/assert.h"
#include "tools/broker/handlers/records/partition_reader.h"
#include "tools/broker/handlers/records/services.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/replication/fetch_session.h"
#include "tools/broker/replication/leader_role.h"
#include "tools/broker/replication/leadership.h"
#include "tools/broker/replication/replica_manager.h"

namespace oncelog::tools::broker {
namespace {

class FollowerFetch : public std::enable_shared_from_this<FollowerFetch> {
 public:
  FollowerFetch(RecordServices& broker, RequestContext context,
                const FetchPartitionsRequest& request, FetchSessions::Opened opened,
                Reply<FetchPartitionsResponse> reply)
      : broker_(broker),
        held_(broker.held_files()),
        context_(std::move(context)),
        follower_(request.replica),
        broker_epoch_(request.replica_epoch),
        bytes_max_(request.bytes_max),
        wait_ms_(request.wait_ms_max),
        session_(std::move(opened.session)),
        is_full_(opened.is_full),
        reply_(std::move(reply)) {}

  /// Responds, or waits for a change and tries again.
  void try_fetch();

 private:
  /// The result of an attempt for one partition.
  struct Item {
    std::shared_ptr<SessionPartition> entry;
    FetchSource source = {};
    WantedPartition asked = {};
    FetchedPartition out = {};
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
    Offset end = kNoOffset;  // of the log, if it has records for the follower
    bool has_gap = false;    // but none was found
    bool is_in_isr = false;

    bool has_failed() const { return out.error != KafkaError::kNone || out.diverging_end >= 0; }
    bool has_records() const { return end != kNoOffset; }
    bool has_new_offsets() const {
      return out.high_watermark != entry->high_watermark || out.log_start != entry->log_start;
    }
  };
  using Items = std::vector<Item>;

  FetchSource find(const std::shared_ptr<SessionPartition>& entry) const;
  KafkaError examine(Item& item) const;
  void wait(bool has_new_offsets);
  void read(Items& items) const;
  void respond(Items& items);
  void finish(FetchPartitionsResponse response);

  RecordServices& broker_;
  const HeldFiles held_;
  const RequestContext context_;
  const std::int32_t follower_;
  const std::int64_t broker_epoch_;
  const std::int32_t bytes_max_;
  const std::int32_t wait_ms_;
  const std::shared_ptr<FetchSession> session_;
  const bool is_full_;
  const Reply<FetchPartitionsResponse> reply_;
  Loop::Timer deadline_ = 0;  // its task owns this while it waits
  Loop::Timer offsets_deadline_ = 0;
  bool is_first_attempt_ = true;
  bool is_due_ = false;
  bool is_responding_ = false;
  bool is_finished_ = false;
};

FetchSource FollowerFetch::find(const std::shared_ptr<SessionPartition>& entry) const {
  const Topics& topics = broker_.topics();
  const std::string* const topic =
      context_.version >= kFetchByTopicIdFrom ? topics.name_of(entry->topic_id) : &entry->topic;
  if (topic == nullptr) return {nullptr, KafkaError::kUnknownTopicId};
  std::shared_ptr<Partition> partition = topics.find(*topic, entry->asked.partition);
  const WantedPartition& asked = entry->asked;
  if (Replica* const replica = partition ? partition->replica.get() : nullptr;
      replica != nullptr && replica->check_epoch(asked.current_leader_epoch) == KafkaError::kNone &&
      !replica->admit_follower(follower_,
                               {{asked.last_fetched_epoch, asked.offset}, broker_epoch_})) {
    return {std::move(partition), KafkaError::kNotLeaderOrFollower};
  }
  const KafkaError error = check_leader(partition.get(), asked.current_leader_epoch);
  if (error == KafkaError::kNone && entry->watched.lock() != partition->replica) {
    entry->watched = partition->replica;
    partition->replica->watch(entry);
  }
  return {std::move(partition), error};
}

/// Checks the follower's position and records it. Reads no batches.
KafkaError FollowerFetch::examine(Item& item) const {
  SessionPartition& entry = *item.entry;
  item.source = find(item.entry);
  if (item.source.error != KafkaError::kNone) return item.source.error;
  const Log& log = *item.source.partition->log;
  LeaderRole& leader = *item.source.partition->replica->leader();
  KafkaError error = leader.rules().check_follower(follower_, broker_epoch_);
  if (error == KafkaError::kNone) error = check_divergence(log, entry.asked, item.out);
  if (error != KafkaError::kNone || item.has_failed()) return error;
  const LogOffsets offsets = log.offsets();
  const Offset offset = entry.asked.offset;
  if (offset < offsets.log_start || offset > offsets.acknowledged_end)
    return KafkaError::kOffsetOutOfRange;
  if (is_first_attempt_) {
    leader.record_fetch({follower_, broker_epoch_, offset, entry.asked.follower_log_start});
    if (session_->id() == 0) {  // nothing is remembered of earlier responses
      entry.high_watermark = std::min(entry.asked.high_watermark, offsets.high_watermark);
      entry.log_start = offsets.log_start;
    }
  }
  item.out.high_watermark = offsets.high_watermark;
  item.out.last_stable = offsets.last_stable;
  item.out.log_start = offsets.log_start;
  item.leader_epoch = leader.rules().partition().leader_epoch;
  item.is_in_isr = leader.rules().is_in_isr(follower_);
  if (!item.is_in_isr) item.source.range_check = RangeCheck::kAlways;
  if (std::max(offset, entry.empty_until) < offsets.acknowledged_end &&
      !leader.is_throttled(follower_)) {
    item.end = offsets.acknowledged_end;
    item.asked = entry.asked;
    item.asked.last_fetched_epoch = kNoLeaderEpoch;  // already checked
    item.asked.bytes_max = static_cast<std::int32_t>(
        std::min<std::int64_t>(entry.asked.bytes_max, leader.segment_bytes()));
  }
  return KafkaError::kNone;
}

void FollowerFetch::try_fetch() {
  if (is_responding_) return;
  FetchSession::Partitions changed = session_->take_changed();
  Items items;
  items.reserve(changed.size());
  bool is_urgent = is_due_ || wait_ms_ <= 0 || session_->size() == 0;
  bool has_new_offsets = false;
  bool reads_files = false;
  for (std::shared_ptr<SessionPartition>& entry : changed) {
    Item item{std::move(entry)};
    item.out.partition = item.entry->asked.partition;
    item.out.error = examine(item);
    is_urgent = is_urgent || item.has_failed() || item.has_records();
    has_new_offsets = has_new_offsets || item.has_new_offsets();
    reads_files = reads_files || (is_first_attempt_ && item.has_records() &&
                                  item.asked.offset < item.source.partition->log->file_end());
    if (is_full_ || item.has_failed() || item.has_records() || item.has_new_offsets() ||
        !item.is_in_isr) {
      items.push_back(std::move(item));
    }
  }
  is_first_attempt_ = false;
  if (!is_urgent) {
    for (const Item& item : items)
      session_->list(item.entry);
    return wait(has_new_offsets);
  }
  is_responding_ = true;
  if (!reads_files) {
    read(items);
    return respond(items);
  }
  const auto shared = std::make_shared<Items>(std::move(items));
  const std::shared_ptr<FollowerFetch> self = shared_from_this();
  broker_.loop().block([self, shared] { self->read(*shared); },
                       [self, shared] { self->respond(*shared); });
}

void FollowerFetch::wait(bool has_new_offsets) {
  Loop& loop = broker_.loop();
  const auto retry_when_due = [self = shared_from_this()] {
    self->is_due_ = true;
    self->try_fetch();
  };
  if (deadline_ == 0) {
    deadline_ = loop.after(wait_ms_, retry_when_due);
    context_.caller->when_closed(context_.number, guard(weak_from_this(), [this] { finish({}); }));
  }
  if (has_new_offsets && offsets_deadline_ == 0) {
    offsets_deadline_ = loop.after(broker_.replicas().options().watermark_delay_ms, retry_when_due);
  }
  // One attempt covers all partitions that a journal flush has advanced.
  session_->when_changed(
      [&loop, retry = guard(weak_from_this(), [this] { try_fetch(); })] { loop.post(retry); });
}

/// Any thread.
void FollowerFetch::read(Items& items) const {
  PartitionReader reader(context_.version, Isolation::kAcknowledged, bytes_max_, held_,
                         session_->copied_records());
  for (Item& item : items) {
    if (!item.has_records()) continue;
    item.out = reader.read(item.source, item.asked);
    item.has_gap = reader.bytes() == 0 && !item.has_failed();  // the first has no byte limit
  }
}

void FollowerFetch::respond(Items& items) {
  FetchPartitionsResponse response;
  response.session = session_->id();
  FetchSession::Partitions served;
  for (Item& item : items) {
    SessionPartition& entry = *item.entry;
    if (item.has_records()) {
      // While a worker read, the log may have become a follower's and been truncated.
      const KafkaError error = check_leader(item.source.partition.get(), item.leader_epoch);
      if (error != KafkaError::kNone) {
        item.out = {};
        item.out.partition = item.asked.partition;
        item.out.error = error;
      }
    }
    if (item.has_gap) entry.empty_until = item.end;
    const bool has_bytes = item.out.records.size() > 0;
    if (has_bytes) {
      served.push_back(item.entry);
      if (LeaderRole* const leader = item.source.partition->replica->leader())
        leader->record_sent(static_cast<std::int64_t>(item.out.records.size()), item.is_in_isr);
    } else if (item.has_failed() || item.has_records() || !item.is_in_isr) {
      session_->list(item.entry);
    }
    if (!is_full_ && !has_bytes && !item.has_failed() && !item.has_new_offsets()) continue;
    entry.high_watermark = item.has_failed() ? kNoOffset : item.out.high_watermark;
    entry.log_start = item.out.log_start;
    std::vector<ByTopic<FetchedPartition>>& topics = response.topics;
    if (topics.empty() || topics.back().id != entry.topic_id || topics.back().topic != entry.topic)
      topics.push_back({entry.topic, {}, entry.topic_id});
    topics.back().partitions.push_back(std::move(item.out));
  }
  // These go last, so that the byte limit starves no partition.
  for (const std::shared_ptr<SessionPartition>& entry : served)
    session_->list(entry);
  finish(std::move(response));
}

void FollowerFetch::finish(FetchPartitionsResponse response) {
  is_responding_ = true;
  if (std::exchange(is_finished_, true)) return;
  const std::shared_ptr<FollowerFetch> self = shared_from_this();  // a timer may be the last owner
  if (deadline_ != 0) broker_.loop().cancel(deadline_);
  if (offsets_deadline_ != 0) broker_.loop().cancel(offsets_deadline_);
  reply_(std::move(response));
}

}  // namespace

void fetch_for_follower(RecordServices& broker, const RequestContext& context,
                        const FetchPartitionsRequest& request,
                        Reply<FetchPartitionsResponse> reply) {
  ONCELOG_ASSERT(broker.is_member());
  FetchSessions::Opened opened = broker.replicas().sessions().open(request, context.version);
  if (opened.error != KafkaError::kNone) {
    FetchPartitionsResponse refused;
    refused.error = opened.error;
    return reply(std::move(refused));
  }
  std::make_shared<FollowerFetch>(broker, context, request, std::move(opened), std::move(reply))
      ->try_fetch();
}

}  // namespace oncelog::tools::broker
