// Fetch for consumers: the batches of partitions, now or as soon as there are enough of them.
//
// Finding batches in segment files may read from the disk, so the first attempt runs on a worker.
#include "oncelog/fetch.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "tools/broker/handlers/records/follower_fetch.h"
#include "tools/broker/handlers/records/handlers.h"
#include "tools/broker/handlers/records/partition_reader.h"
#include "tools/broker/handlers/records/services.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/replication/leadership.h"

namespace oncelog::tools::broker {
namespace {

/// The pause between attempts of a fetch that waits for more than one byte.
constexpr std::int64_t kRetryPauseMs = 5;

class FetchCall : public std::enable_shared_from_this<FetchCall> {
 public:
  FetchCall(RecordServices& broker, RequestContext context, FetchPartitionsRequest request,
            Reply<FetchPartitionsResponse> reply)
      : broker_(broker),
        held_(broker.held_files()),
        copied_(broker.copied_records()),
        context_(std::move(context)),
        request_(std::move(request)),
        reply_(std::move(reply)) {}

  /// Reads all partitions, and responds or waits. With `may_block`, files are read on a worker.
  void try_fetch(bool may_block);

 private:
  /// The result of reading all partitions once.
  struct Attempt {
    std::vector<FetchSource> partitions;
    FetchPartitionsResponse response;
    bool is_enough = false;
  };
  FetchSource find(const std::string* topic, const WantedPartition& asked) const;
  void read(Attempt& attempt) const;
  void add_leader_hints(Attempt& attempt);
  void respond_or_wait(const std::shared_ptr<Attempt>& attempt);
  void start_deadline();
  void wait(const Attempt& attempt);
  void cancel_waits();
  void finish(FetchPartitionsResponse response);

  struct Wait {
    std::shared_ptr<Arrivals> arrivals;
    Arrivals::Ticket ticket = 0;
  };
  Isolation isolation() const {
    return request_.isolation == 1 ? Isolation::kReadCommitted : Isolation::kReadUncommitted;
  }

  RecordServices& broker_;
  const HeldFiles held_;
  const CopiedRecords copied_;
  const RequestContext context_;
  const FetchPartitionsRequest request_;
  const Reply<FetchPartitionsResponse> reply_;
  std::vector<Wait> waits_;
  Loop::Timer deadline_ = 0;  // its task owns this while it waits
  bool has_expired_ = false;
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

void FetchCall::try_fetch(bool may_block) {
  const auto attempt = std::make_shared<Attempt>();
  bool reads_files = false;
  for (const ByTopic<WantedPartition>& topic : request_.topics) {
    // Resolved on every attempt: the topic can be deleted and recreated while the request waits.
    const std::string* const name =
        context_.version >= kFetchByTopicIdFrom ? broker_.topics().name_of(topic.id) : &topic.topic;
    for (const WantedPartition& asked : topic.partitions) {
      const FetchSource& source = attempt->partitions.emplace_back(find(name, asked));
      if (may_block && !reads_files && source.error == KafkaError::kNone) {
        const Log& log = *source.partition->log;
        reads_files =
            asked.offset < std::min(visible_end(log.offsets(), isolation()), log.file_end());
      }
    }
  }
  const auto respond_or_wait = [self = shared_from_this(), attempt] {
    self->respond_or_wait(attempt);
  };
  if (!reads_files) {
    read(*attempt);
    return respond_or_wait();
  }
  broker_.loop().block([self = shared_from_this(), attempt] { self->read(*attempt); },
                       respond_or_wait);
}

/// Any thread.
void FetchCall::read(Attempt& attempt) const {
  PartitionReader reader(context_.version, isolation(), request_.bytes_max, held_, copied_);
  std::size_t next = 0;
  attempt.response.topics =
      answer_each(request_.topics, [&](const std::string&, const WantedPartition& asked) {
        return reader.read(attempt.partitions[next++], asked);
      });
  attempt.is_enough = reader.failed() || reader.is_full() || attempt.partitions.empty() ||
                      reader.available_bytes() >= request_.bytes_min;
}

void FetchCall::add_leader_hints(Attempt& attempt) {
  constexpr std::int16_t kLeaderHintFrom = 16;
  if (context_.version < kLeaderHintFrom) return;
  std::size_t next = 0;
  for (ByTopic<FetchedPartition>& topic : attempt.response.topics) {
    for (FetchedPartition& out : topic.partitions) {
      const std::shared_ptr<Partition>& partition = attempt.partitions[next++].partition;
      if (!partition || out.error == KafkaError::kNone) continue;
      const LeaderHint hint =
          hint_leader(broker_, context_.listener, *partition, out.error, attempt.response.leaders);
      out.leader = hint.leader;
      out.leader_epoch = hint.epoch;
    }
  }
  if (request_.replica >= 0) attempt.response.leaders.clear();  // only consumers get endpoints
}

void FetchCall::respond_or_wait(const std::shared_ptr<Attempt>& attempt) {
  if (done_) return;
  if (attempt->is_enough || has_expired_ || request_.wait_ms_max <= 0) {
    add_leader_hints(*attempt);
    return finish(std::move(attempt->response));
  }
  if (deadline_ == 0) start_deadline();
  wait(*attempt);
}

void FetchCall::start_deadline() {
  deadline_ = broker_.loop().after(request_.wait_ms_max, [self = shared_from_this()] {
    self->has_expired_ = true;
    self->cancel_waits();
    self->try_fetch(false);
  });
  context_.caller->when_closed(context_.number, guard(weak_from_this(), [this] { finish({}); }));
}

void FetchCall::wait(const Attempt& attempt) {
  std::size_t next = 0;
  const auto arrived = guard(weak_from_this(), [this] {
    if (waits_.empty()) return;
    cancel_waits();
    if (request_.bytes_min <= 1) return try_fetch(false);
    broker_.loop().after(kRetryPauseMs, guard(weak_from_this(), [this] {
                           if (!done_ && !has_expired_) try_fetch(false);
                         }));
  });
  for (const ByTopic<FetchedPartition>& topic : attempt.response.topics) {
    for (const FetchedPartition& partition : topic.partitions) {
      const std::shared_ptr<Arrivals>& arrivals = attempt.partitions[next++].partition->arrivals;
      const Offset seen = isolation() == Isolation::kReadCommitted ? partition.last_stable
                                                                   : partition.high_watermark;
      waits_.push_back({arrivals, arrivals->wait(isolation(), seen, arrived)});
    }
  }
}

void FetchCall::cancel_waits() {
  for (const Wait& waiting : std::exchange(waits_, {}))
    waiting.arrivals->cancel(isolation(), waiting.ticket);
}

void FetchCall::finish(FetchPartitionsResponse response) {
  if (std::exchange(done_, true)) return;
  cancel_waits();
  const std::shared_ptr<FetchCall> self = shared_from_this();  // the timer may be the last owner
  broker_.loop().cancel(deadline_);
  reply_(std::move(response));
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): the table of APIs gives requests away.

void fetch(RecordServices& broker, const RequestContext& context, FetchPartitionsRequest request,
           Reply<FetchPartitionsResponse> reply) {
  request.bytes_max = std::min(request.bytes_max, broker.options().fetch_bytes_max);
  if (request.replica >= 0 && broker.is_member())
    return fetch_for_follower(broker, context, request, std::move(reply));
  if (request.session != 0 && request.session_epoch > 0) {
    // Consumers get no fetch sessions, so the broker cannot serve an incremental fetch.
    FetchPartitionsResponse refused;
    refused.error = KafkaError::kFetchSessionIdNotFound;
    return reply(std::move(refused));
  }
  request.bytes_min = std::min(request.bytes_min, request.bytes_max);
  std::make_shared<FetchCall>(broker, context, std::move(request), std::move(reply))
      ->try_fetch(true);
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
