// Fetch for consumers: the batches of partitions, now or as soon as there are enough of them.
//
// Finding batches in segment files may read from the disk, so the first attempt runs on a worker.
#include "oncelog/fetch.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "tools/broker/broker.h"
#include "tools/broker/handlers/admin/handlers.h"
#include "tools/broker/handlers/records/follower_fetch.h"
#include "tools/broker/handlers/records/partition_reader.h"
#include "tools/broker/replication/leadership.h"

namespace oncelog::tools::broker {
namespace {

/// New records come one by one; a reader who wants many of them need not be asked each time.
constexpr std::int64_t kLookAgainMs = 5;

class FetchCall : public std::enable_shared_from_this<FetchCall> {
 public:
  FetchCall(Broker& broker, RequestContext context, FetchPartitionsRequest request,
            Reply<FetchPartitionsResponse> reply)
      : broker_(broker),
        held_(broker.held_files()),
        copied_(broker.copied_records()),
        context_(std::move(context)),
        request_(std::move(request)),
        reply_(std::move(reply)) {}

  /// Looks at all partitions. The first time that may take a while.
  void look(bool may_block);

 private:
  /// What one look has found.
  struct Look {
    std::vector<FetchSource> partitions;
    FetchPartitionsResponse response;
    bool is_enough = false;
  };
  FetchSource find(const std::string* topic, const WantedPartition& asked) const;
  void read(Look& look) const;
  void add_leader_hints(Look& look);
  void judge(const std::shared_ptr<Look>& look);
  void begin_to_wait();
  void wait(const Look& look);
  void leave();
  void finish(FetchPartitionsResponse response);

  struct Place {
    std::shared_ptr<Arrivals> arrivals;
    Arrivals::Ticket ticket = 0;
  };
  Isolation isolation() const {
    return request_.isolation == 1 ? Isolation::kReadCommitted : Isolation::kReadUncommitted;
  }

  Broker& broker_;
  const HeldFiles held_;
  const CopiedRecords copied_;
  const RequestContext context_;
  const FetchPartitionsRequest request_;
  const Reply<FetchPartitionsResponse> reply_;
  std::vector<Place> places_;  // where it waits
  Loop::Timer deadline_ = 0;   // its task owns this while it waits
  bool late_ = false;
  bool done_ = false;
};

FetchSource FetchCall::find(const std::string* topic, const WantedPartition& asked) const {
  if (topic == nullptr) return {nullptr, KafkaError::kUnknownTopicId};
  std::shared_ptr<Partition> partition = broker_.topics().find(*topic, asked.partition);
  // A Java leader can send a consumer to a follower in its rack (KIP-392).
  constexpr std::int16_t kFromFollowerFrom = 11;
  const bool needs_leader =
      context_.version < kFromFollowerFrom && request_.replica != kDebuggingReplica;
  const KafkaError error = needs_leader
                               ? check_leader(partition.get(), asked.current_leader_epoch)
                               : check_replica(partition.get(), asked.current_leader_epoch);
  // Only a single node gets here with a follower's request, for which no topic needs Read.
  if (error == KafkaError::kNone && request_.replica >= 0)
    return {std::move(partition), KafkaError::kNotLeaderOrFollower};
  return {std::move(partition), error};
}

void FetchCall::look(bool may_block) {
  const auto look = std::make_shared<Look>();
  bool reads_files = false;
  for (const ByTopic<WantedPartition>& topic : request_.topics) {
    // Resolved on every look: the topic can be deleted and recreated while the request waits.
    const std::string* const name =
        context_.version >= kFetchByTopicIdFrom ? broker_.topics().name_of(topic.id) : &topic.topic;
    for (const WantedPartition& asked : topic.partitions) {
      const FetchSource& source = look->partitions.emplace_back(find(name, asked));
      if (may_block && !reads_files && source.error == KafkaError::kNone) {
        const Log& log = *source.partition->log;
        reads_files =
            asked.offset < std::min(visible_end(log.offsets(), isolation()), log.file_end());
      }
    }
  }
  const auto judge = [self = shared_from_this(), look] { self->judge(look); };
  if (!reads_files) {
    read(*look);
    return judge();
  }
  broker_.loop().block([self = shared_from_this(), look] { self->read(*look); }, judge);
}

/// Any thread.
void FetchCall::read(Look& look) const {
  PartitionReader reader(context_.version, isolation(), request_.bytes_max, held_, copied_);
  std::size_t next = 0;
  look.response.topics =
      answer_each(request_.topics, [&](const std::string&, const WantedPartition& asked) {
        return reader.read(look.partitions[next++], asked);
      });
  look.is_enough = reader.failed() || reader.is_full() || look.partitions.empty() ||
                   reader.available_bytes() >= request_.bytes_min;
}

void FetchCall::add_leader_hints(Look& look) {
  constexpr std::int16_t kLeaderHintFrom = 16;
  if (context_.version < kLeaderHintFrom) return;
  std::size_t next = 0;
  for (ByTopic<FetchedPartition>& topic : look.response.topics) {
    for (FetchedPartition& out : topic.partitions) {
      const std::shared_ptr<Partition>& partition = look.partitions[next++].partition;
      if (!partition || out.error == KafkaError::kNone) continue;
      const LeaderHint hint =
          hint_leader(broker_, context_.listener, *partition, out.error, look.response.leaders);
      out.leader = hint.leader;
      out.leader_epoch = hint.epoch;
    }
  }
  if (request_.replica >= 0) look.response.leaders.clear();  // only consumers get endpoints
}

void FetchCall::judge(const std::shared_ptr<Look>& look) {
  if (done_) return;
  if (look->is_enough || late_ || request_.wait_ms_max <= 0) {
    add_leader_hints(*look);
    return finish(std::move(look->response));
  }
  if (deadline_ == 0) begin_to_wait();
  wait(*look);
}

void FetchCall::begin_to_wait() {
  deadline_ = broker_.loop().after(request_.wait_ms_max, [self = shared_from_this()] {
    self->late_ = true;
    self->leave();
    self->look(false);
  });
  context_.caller->when_gone(context_.number, [weak = weak_from_this()] {
    const std::shared_ptr<FetchCall> self = weak.lock();
    if (self) self->finish({});
  });
}

void FetchCall::wait(const Look& look) {
  std::size_t next = 0;
  const auto arrived = [weak = weak_from_this()] {
    const std::shared_ptr<FetchCall> self = weak.lock();
    if (!self || self->places_.empty()) return;
    self->leave();
    if (self->request_.bytes_min <= 1) return self->look(false);
    self->broker_.loop().after(kLookAgainMs, [weak] {
      const std::shared_ptr<FetchCall> later = weak.lock();
      if (later && !later->done_ && !later->late_) later->look(false);
    });
  };
  for (const ByTopic<FetchedPartition>& topic : look.response.topics) {
    for (const FetchedPartition& partition : topic.partitions) {
      const std::shared_ptr<Arrivals>& arrivals = look.partitions[next++].partition->arrivals;
      const Offset seen = isolation() == Isolation::kReadCommitted ? partition.last_stable
                                                                   : partition.high_watermark;
      places_.push_back({arrivals, arrivals->wait(isolation(), seen, arrived)});
    }
  }
}

void FetchCall::leave() {
  for (const Place& place : std::exchange(places_, {}))
    place.arrivals->leave(isolation(), place.ticket);
}

void FetchCall::finish(FetchPartitionsResponse response) {
  if (std::exchange(done_, true)) return;
  leave();
  const std::shared_ptr<FetchCall> self = shared_from_this();  // the timer may be the last owner
  broker_.loop().cancel(deadline_);
  reply_(std::move(response));
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): the table of APIs gives requests away.

void fetch(Broker& broker, const RequestContext& context, FetchPartitionsRequest request,
           Reply<FetchPartitionsResponse> reply) {
  request.bytes_max = std::min(request.bytes_max, broker.options().fetch_bytes_max);
  if (request.replica >= 0 && broker.cluster() != nullptr)
    return fetch_for_follower(broker, context, request, std::move(reply));
  if (request.session != 0 && request.session_epoch > 0) {
    // Consumers get no fetch sessions, so the broker cannot serve an incremental fetch.
    FetchPartitionsResponse refused;
    refused.error = KafkaError::kFetchSessionIdNotFound;
    return reply(std::move(refused));
  }
  request.bytes_min = std::min(request.bytes_min, request.bytes_max);
  std::make_shared<FetchCall>(broker, context, std::move(request), std::move(reply))->look(true);
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
