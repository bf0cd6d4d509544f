// OffsetCommit, TxnOffsetCommit, OffsetFetch.
#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

#include "tools/broker/ask.h"
#include "tools/broker/broker.h"
#include "tools/broker/groups/apis.h"
#include "tools/broker/groups/groups.h"

namespace oncelog::tools::broker {
namespace {

/// What of a commit can be stored, and the answers for all of it.
struct Sorted {
  std::vector<GroupOffset> offsets;
  CommitAnswers answers;  ///< kNone: stored, if the rest of it goes well
};

Sorted sort_out(Broker& broker, const std::vector<CommittedOffsets>& topics,
                std::int64_t expire_ms) {
  Sorted out;
  out.answers.topics.reserve(topics.size());
  for (const CommittedOffsets& topic : topics) {
    CommitAnswers::Topic answer{topic.topic, {}};
    answer.partitions.reserve(topic.partitions.size());
    for (const CommittedOffsets::Partition& one : topic.partitions) {
      const TopicPartition name{topic.topic, one.partition};
      KafkaError error = KafkaError::kNone;
      if (broker.topics().find(name.topic, name.partition) == nullptr) {
        error = KafkaError::kUnknownTopicOrPartition;
      } else if (one.offset < 0) {
        error = KafkaError::kInvalidRequest;
      } else {
        out.offsets.push_back({.partition = name,
                               .offset = one.offset,
                               .leader_epoch = one.leader_epoch,
                               .metadata = one.metadata.value_or(""),
                               .expire_ms = expire_ms});
      }
      answer.partitions.push_back({one.partition, error});
    }
    out.answers.topics.push_back(std::move(answer));
  }
  return out;
}

/// Answers `error` for all partitions that had no error of their own.
template <class Response>
void answer(const Reply<Response>& reply, CommitAnswers answers, KafkaError error) {
  for (CommitAnswers::Topic& topic : answers.topics) {
    for (CommitAnswers::Partition& partition : topic.partitions) {
      if (partition.error == KafkaError::kNone) partition.error = error;
    }
  }
  Response response;
  response.topics = std::move(answers.topics);
  reply(std::move(response));
}

/// As the group's coordinator says it to producers, who know fewer words than the transaction's.
KafkaError transactional_error(const Status& status) {
  if (status.ok()) return KafkaError::kNone;
  if (status.error().code == ErrorCode::kProducerFenced) return KafkaError::kInvalidProducerEpoch;
  // From clients of a later protocol only.
  if (status.error().code == ErrorCode::kTransactionAbortable) return KafkaError::kInvalidTxnState;
  return error_of(status);
}

OffsetFetchResponse::Partition fetched(const GroupOffset& found, bool stable) {
  OffsetFetchResponse::Partition out;
  out.partition = found.partition.partition;
  if (stable && found.pending) {
    out.error = KafkaError::kUnstableOffsetCommit;
    return out;
  }
  out.offset = found.offset;
  out.leader_epoch = found.leader_epoch;
  out.metadata = found.metadata;
  return out;
}

/// Everything that the group has an offset for. `found` is sorted by partition.
std::vector<OffsetFetchResponse::Topic> all_of(const std::vector<GroupOffset>& found, bool stable) {
  std::vector<OffsetFetchResponse::Topic> topics;
  for (const GroupOffset& one : found) {
    if (one.offset == kNoOffset && !stable) continue;
    if (topics.empty() || topics.back().name != one.partition.topic)
      topics.push_back({one.partition.topic, {}});
    topics.back().partitions.push_back(fetched(one, stable));
  }
  return topics;
}

std::vector<OffsetFetchResponse::Topic> those_asked_for(
    const std::vector<OffsetFetchRequest::Topic>& wanted, const std::vector<GroupOffset>& found,
    bool stable, KafkaError error) {
  std::vector<OffsetFetchResponse::Topic> topics;
  topics.reserve(wanted.size());
  for (const OffsetFetchRequest::Topic& topic : wanted) {
    OffsetFetchResponse::Topic out{topic.name, {}};
    out.partitions.reserve(topic.partitions.size());
    for (const std::int32_t partition : topic.partitions) {
      const TopicPartition name{topic.name, partition};
      const auto at = std::lower_bound(
          found.begin(), found.end(), name,
          [](const GroupOffset& one, const TopicPartition& key) { return one.partition < key; });
      const bool known = at != found.end() && at->partition == name;
      OffsetFetchResponse::Partition one;
      if (known) one = fetched(*at, stable);
      one.partition = partition;
      if (error != KafkaError::kNone) one.error = error;
      out.partitions.push_back(std::move(one));
    }
    topics.push_back(std::move(out));
  }
  return topics;
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): the table of APIs gives requests away.

void offset_commit(Broker& broker, const RequestContext&, OffsetCommitRequest request,
                   Reply<OffsetCommitResponse> reply) {
  constexpr std::int64_t kEnd = std::numeric_limits<std::int64_t>::max();
  const std::int64_t now_ms = broker.loop().now_ms();
  const std::int64_t expire_ms = request.retention_ms < 0
                                     ? kNoTimestamp
                                     : now_ms + std::min(request.retention_ms, kEnd - now_ms);
  Sorted sorted = sort_out(broker, request.topics, expire_ms);
  const KafkaError error = broker.groups().check_commit(request.group, request.who);
  if (error != KafkaError::kNone || sorted.offsets.empty())
    return answer(reply, std::move(sorted.answers), error);
  broker.offsets()->commit(
      request.group, sorted.offsets, {},
      on_loop<Status>(broker.loop(),
                      [answers = std::move(sorted.answers), reply = std::move(reply)](
                          const Status& stored) { answer(reply, answers, error_of(stored)); }));
}

void txn_offset_commit(Broker& broker, const RequestContext& context,
                       TxnOffsetCommitRequest request, Reply<TxnOffsetCommitResponse> reply) {
  const auto sorted = std::make_shared<Sorted>(sort_out(broker, request.topics, kNoTimestamp));
  const KafkaError error = broker.groups().check_transactional_commit(request.group, request.who);
  const Result<TopicPartition> log = broker.offsets()->log_of(request.group);
  if (error != KafkaError::kNone || sorted->offsets.empty() || !log.ok())
    return answer(reply, sorted->answers, log.ok() ? error : KafkaError::kInvalidGroupId);

  const ProducerIdentity producer{request.producer_id, request.producer_epoch};
  const auto stored = [sorted, reply](const Status& status) {
    answer(reply, sorted->answers, transactional_error(status));
  };
  constexpr std::int16_t kAddsPartitionFrom = 5;
  // The offsets' log lets in only what the transaction's coordinator has confirmed.
  broker.coordinator().begin_write(
      {request.transactional_id, producer, context.version >= kAddsPartitionFrom ? 2 : 1}, *log, 0,
      on_loop<Result<VerificationToken>>(
          broker.loop(), [&broker, sorted, stored, producer,
                          group = request.group](const Result<VerificationToken>& guard) {
            if (!guard.ok()) return stored(guard.status());
            broker.offsets()->commit(group, sorted->offsets,
                                     {.producer = producer, .guard = *guard},
                                     on_loop<Status>(broker.loop(), stored));
          }));
}

void offset_fetch(Broker& broker, const RequestContext&, OffsetFetchRequest request,
                  Reply<OffsetFetchResponse> reply) {
  ask(
      broker.loop(),
      [offsets = broker.offsets(), group = request.group] { return offsets->offsets(group); },
      [request, reply](const Result<std::vector<GroupOffset>>& found) {
        OffsetFetchResponse response;
        if (!found.ok()) response.error = error_of(found.error());
        const std::vector<GroupOffset> none;
        const std::vector<GroupOffset>& offsets = found.ok() ? *found : none;
        response.topics = request.topics ? those_asked_for(*request.topics, offsets, request.stable,
                                                           response.error)
                                         : all_of(offsets, request.stable);
        reply(std::move(response));
      });
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
