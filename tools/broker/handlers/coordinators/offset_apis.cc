// OffsetCommit, TxnOffsetCommit, OffsetFetch, OffsetDelete.
#include <algorithm>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "tools/broker/groups/groups.h"
#include "tools/broker/handlers/coordinators/group_apis.h"
#include "tools/broker/handlers/coordinators/services.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/net/event_log.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// An offset commit after the validation of each of its partitions.
struct ValidatedCommit {
  std::vector<GroupOffset> offsets;            ///< the valid ones, which are to be stored
  CommitAnswers answers;                       ///< for every partition; kNone if it is valid
  std::set<std::shared_ptr<const void>> pins;  ///< Topic::commit_pin of each topic
};

/// A cluster can delete a topic while a group has no coordinator that could delete its offsets.
std::string id_for_offsets(CoordinatorServices& broker, const std::string& topic) {
  const Topic* const found = broker.is_member() ? broker.topics().find(topic) : nullptr;
  return found == nullptr ? std::string() : format_topic_id(found->id);
}

void drop_offsets_of_deleted_topics(CoordinatorServices& broker,
                                    std::vector<GroupOffset>& offsets) {
  if (!broker.is_member()) return;
  const auto is_stale = [&](const GroupOffset& one) {
    return !one.topic_id.empty() && one.topic_id != id_for_offsets(broker, one.partition.topic);
  };
  for (GroupOffset& one : offsets) {
    if (one.pending && is_stale(one)) one = {.partition = one.partition, .pending = true};
  }
  std::erase_if(offsets, is_stale);
}

ValidatedCommit validate_commit(CoordinatorServices& broker,
                                const std::vector<CommittedOffsets>& topics,
                                std::int64_t expire_ms) {
  ValidatedCommit out;
  out.answers.topics.reserve(topics.size());
  for (const CommittedOffsets& topic : topics) {
    CommitAnswers::Topic answer{topic.topic, {}};
    answer.partitions.reserve(topic.partitions.size());
    for (const CommittedOffsets::Partition& one : topic.partitions) {
      const TopicPartition name{topic.topic, one.partition};
      KafkaError error = KafkaError::kNone;
      if (broker.topics().find(name.topic, name.partition) == nullptr) {
        error = KafkaError::kUnknownTopicOrPartition;
      } else if (one.metadata &&
                 std::ssize(*one.metadata) > broker.options().offset_metadata_bytes_max) {
        error = KafkaError::kOffsetMetadataTooLarge;
      } else {
        out.offsets.push_back({.partition = name,
                               .offset = one.offset,
                               .leader_epoch = one.leader_epoch,
                               .metadata = one.metadata.value_or(""),
                               .expire_ms = expire_ms,
                               .topic_id = id_for_offsets(broker, name.topic)});
      }
      if (error != KafkaError::kUnknownTopicOrPartition)
        out.pins.insert(broker.topics().all().at(name.topic).commit_pin);
      answer.partitions.push_back({one.partition, error});
    }
    out.answers.topics.push_back(std::move(answer));
  }
  return out;
}

/// Sends the response. An `error` other than kNone replaces that of every partition that exists.
template <class Response>
void answer(const Reply<Response>& reply, CommitAnswers answers, KafkaError error) {
  for (CommitAnswers::Topic& topic : answers.topics) {
    for (CommitAnswers::Partition& partition : topic.partitions) {
      if (error != KafkaError::kNone && partition.error != KafkaError::kUnknownTopicOrPartition)
        partition.error = error;
    }
  }
  Response response;
  response.topics = std::move(answers.topics);
  reply(std::move(response));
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
    if (one.pending && one.commit_ms == kNoTimestamp && !stable) continue;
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
  std::vector<bool> has_sent_metadata(found.size());
  for (const OffsetFetchRequest::Topic& topic : wanted) {
    OffsetFetchResponse::Topic out{topic.name, {}};
    out.partitions.reserve(topic.partitions.size());
    for (const std::int32_t partition : topic.partitions) {
      const TopicPartition name{topic.name, partition};
      const auto at = std::lower_bound(
          found.begin(), found.end(), name,
          [](const GroupOffset& one, const TopicPartition& key) { return one.partition < key; });
      const bool known = at != found.end() && at->partition == name;
      if (known && !at->metadata.empty()) {
        // Four bytes of the request could otherwise become 4 KiB of the response, many times.
        const auto index = static_cast<std::size_t>(at - found.begin());
        if (has_sent_metadata[index]) continue;
        has_sent_metadata[index] = true;
      }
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

KafkaError check_committer(CoordinatorServices& broker, const OffsetCommitRequest& request,
                           std::int16_t version) {
  if (!broker.offsets()->log_of(request.group).ok()) return KafkaError::kInvalidGroupId;
  if (version >= 9 && request.who.generation >= 0 && !broker.groups().all().contains(request.group))
    return KafkaError::kGroupIdNotFound;
  return broker.groups().check_commit(request.group, request.who,
                                      {.topics = request.topics, .knows_epochs = version >= 9});
}

KafkaError check_committer(CoordinatorServices& broker, const TxnOffsetCommitRequest& request) {
  return broker.groups().check_commit(request.group, request.who,
                                      {.topics = request.topics, .is_transactional = true});
}

KafkaError check_fetcher(CoordinatorServices& broker, const OffsetFetchRequest& request) {
  const KafkaError error = broker.coordination().check(KeyType::kGroup, request.group);
  if (error != KafkaError::kNone) return error;
  const ConsumerState* const state = broker.groups().find_consumers(request.group);
  return state == nullptr ? KafkaError::kNone : check_offset_fetch(*state, request);
}

/// Stores the valid offsets and passes the outcome to `done`.
void store_offsets(CoordinatorServices& broker, const std::string& group, ValidatedCommit validated,
                   OffsetCommit how,
                   const std::function<void(const CommitAnswers&, const Status&)>& done) {
  if (!validated.pins.empty()) broker.groups().ensure_exists(group);
  if (validated.offsets.empty()) return done(validated.answers, {});
  how.allow_negative = true;
  const auto commit = std::make_shared<ValidatedCommit>(std::move(validated));
  broker.offsets()->commit(group, commit->offsets, how,
                           on_loop<Status>(broker.loop(), [commit, done](const Status& stored) {
                             commit->pins.clear();
                             done(commit->answers, stored);
                           }));
}

/// Without `must_have_offsets`, the group is known to exist.
void delete_offsets(OffsetStore& offsets, const std::string& group,
                    const std::vector<TopicPartition>& partitions, bool must_have_offsets,
                    const std::function<void(KafkaError)>& done) {
  const Result<std::vector<GroupOffset>> found = offsets.offsets(group);
  if (!found.ok()) return done(error_of(found.status(), KafkaApi::kOffsetDelete));
  if (found->empty() && must_have_offsets) return done(KafkaError::kGroupIdNotFound);
  if (partitions.empty()) return done(KafkaError::kNone);  // `remove` would take it to mean all
  offsets.remove(group, partitions, [group, done](const Status& removed) {
    if (removed.ok()) {
      log_event(Level::kInfo, "offsets_deleted", "groups",
                text("a client deleted offsets of group {}", group));
    }
    const bool had_none = !removed.ok() && removed.error().code == ErrorCode::kNotFound;
    done(had_none ? KafkaError::kNone : error_of(removed, KafkaApi::kOffsetDelete));
  });
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): the table of APIs gives requests away.

void offset_commit(CoordinatorServices& broker, const RequestContext& context,
                   OffsetCommitRequest request, Reply<OffsetCommitResponse> reply) {
  constexpr std::int64_t kEnd = std::numeric_limits<std::int64_t>::max();
  const std::int64_t now_ms = broker.loop().now_ms();
  const std::int64_t expire_ms = request.retention_ms < 0
                                     ? kNoTimestamp
                                     : now_ms + std::min(request.retention_ms, kEnd - now_ms);
  ValidatedCommit validated = validate_commit(broker, request.topics, expire_ms);
  const KafkaError error = check_committer(broker, request, context.version);
  if (error != KafkaError::kNone) return answer(reply, std::move(validated.answers), error);
  store_offsets(broker, request.group, std::move(validated), {},
                [&broker, reply, version = context.version](const CommitAnswers& answers,
                                                            const Status& stored) {
                  answer(reply, answers,
                         error_of(stored, KafkaApi::kOffsetCommit, version, broker.is_member()));
                });
}

void txn_offset_commit(CoordinatorServices& broker, const RequestContext& context,
                       TxnOffsetCommitRequest request, Reply<TxnOffsetCommitResponse> reply) {
  const ValidatedCommit early = validate_commit(broker, request.topics, kNoTimestamp);
  const KafkaError error = check_committer(broker, request);
  const Result<TopicPartition> log = broker.offsets()->log_of(request.group);
  if (error != KafkaError::kNone || early.offsets.empty() || !log.ok())
    return answer(reply, early.answers, log.ok() ? error : KafkaError::kInvalidGroupId);

  const ProducerIdentity producer{request.producer_id, request.producer_epoch};
  const auto respond = [&broker, reply, version = context.version](const CommitAnswers& answers,
                                                                   const Status& status) {
    answer(reply, answers,
           error_of(status, KafkaApi::kTxnOffsetCommit, version, broker.is_member()));
  };
  const auto verified = [&broker, request, producer, reply,
                         respond](const Coordination::Guards& guards) {
    // A topic may have been deleted, the member fenced, or the group moved to another broker, while
    // the coordinator was asked.
    ValidatedCommit validated = validate_commit(broker, request.topics, kNoTimestamp);
    KafkaError refused = broker.coordination().check(KeyType::kGroup, request.group);
    if (refused != KafkaError::kNone) return answer(reply, validated.answers, refused);
    const Result<VerificationToken>& guard = guards.front();
    if (!guard.ok()) return respond(validated.answers, guard.status());
    refused = check_committer(broker, request);
    if (refused != KafkaError::kNone) return answer(reply, validated.answers, refused);
    store_offsets(broker, request.group, std::move(validated),
                  {.producer = producer, .guard = *guard}, respond);
  };
  const std::shared_ptr<Partition> partition = broker.topics().find(log->topic, log->partition);
  if (!partition || !partition->log)
    return answer(reply, early.answers, KafkaError::kNotCoordinator);
  // From version 5 the commit itself adds the offsets partition to the transaction.
  broker.coordination().begin_writes(
      broker.loop(), request.transactional_id,
      transaction_version_of(TransactionRequest::kTxnOffsetCommit, context.version),
      {{*log, partition->log, producer, 0}}, verified);
}

void offset_fetch(CoordinatorServices& broker, const RequestContext& context,
                  OffsetFetchRequest request, Reply<OffsetFetchResponse> reply) {
  if (const KafkaError error = check_fetcher(broker, request); error != KafkaError::kNone) {
    OffsetFetchResponse response;
    response.error = error;
    if (request.topics) response.topics = those_asked_for(*request.topics, {}, false, error);
    return reply(std::move(response));
  }
  ask(
      broker.loop(),
      [offsets = broker.offsets(), group = request.group] { return offsets->offsets(group); },
      [&broker, request, reply,
       version = context.version](const Result<std::vector<GroupOffset>>& found) {
        OffsetFetchResponse response;
        // An invalid group id has no offsets.
        if (!found.ok() && found.error().code != ErrorCode::kInvalidArgument)
          response.error =
              error_of(found.status(), KafkaApi::kOffsetFetch, version, broker.is_member());
        std::vector<GroupOffset> offsets = found.ok() ? *found : std::vector<GroupOffset>();
        drop_offsets_of_deleted_topics(broker, offsets);
        response.topics = request.topics ? those_asked_for(*request.topics, offsets, request.stable,
                                                           response.error)
                                         : all_of(offsets, request.stable);
        reply(std::move(response));
      });
}

void offset_delete(CoordinatorServices& broker, const RequestContext&, OffsetDeleteRequest request,
                   Reply<OffsetDeleteResponse> reply) {
  if (!broker.offsets()->log_of(request.group).ok())
    return reply({{}, KafkaError::kInvalidGroupId});
  const bool is_known = broker.groups().all().contains(request.group);
  std::optional<std::set<std::string>> subscribed(std::in_place);
  if (is_known) {
    const CoordinatedGroup& group = *broker.groups().all().at(request.group);
    if (const GroupSummary summary = group.summary();
        summary.members > 0 && summary.protocol_type != "consumer")
      return reply({{}, KafkaError::kNonEmptyGroup});
    subscribed = group.subscribed_topics();
  }
  OffsetDeleteResponse response;
  std::vector<TopicPartition> partitions;
  for (const ByTopic<std::int32_t>& topic : request.topics) {
    response.topics.push_back({topic.topic, {}});
    for (const std::int32_t partition : topic.partitions) {
      KafkaError error = KafkaError::kNone;
      if (broker.topics().find(topic.topic, partition) == nullptr) {
        error = KafkaError::kUnknownTopicOrPartition;
      } else if (!subscribed || subscribed->contains(topic.topic)) {
        error = KafkaError::kGroupSubscribedToTopic;
      } else {
        partitions.push_back({topic.topic, partition});
      }
      response.topics.back().partitions.push_back({partition, error});
    }
  }
  ask_async<KafkaError>(
      broker.loop(),
      [offsets = broker.offsets(), name = request.group, partitions, is_known](const auto& done) {
        delete_offsets(*offsets, name, partitions, !is_known, done);
      },
      [response, reply](KafkaError error) {
        reply(error == KafkaError::kNone ? response : OffsetDeleteResponse{{}, error});
      });
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
