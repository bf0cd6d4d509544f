// The rules of the APIs that read and write partitions. Each decides once per topic.
#include <string>
#include <utility>
#include <vector>

#include "oncelog/record_batch.h"

#include "tools/broker/authorization/rules.h"
#include "tools/broker/node/node.h"

namespace oncelog::tools::broker {
namespace {

/// The response to each partition of `topics`, with only its number and `error` set.
template <class Response, class Partition>
auto deny_partitions(const std::vector<ByTopic<Partition>>& topics,
                     KafkaError error = KafkaError::kTopicAuthorizationFailed) {
  return answer_each(topics, [error](const std::string&, const Partition& asked) {
    typename Response::Partition out;
    out.partition = asked.partition;
    out.error = error;
    return out;
  });
}

/// The rule of a request that needs `operation` on each of its topics.
template <class Request, class Response>
void authorize_each_topic(const Access& access, AclOperation operation, Request request,
                          Reply<Response> reply, Next<Request, Response> next) {
  const auto refused = take_refused(request.topics, [&](const auto& topic) {
    return access.allows_topic(operation, topic.topic);
  });
  next(std::move(request),
       with_appended(std::move(reply), &Response::topics, deny_partitions<Response>(refused)));
}

/// Only the first batch of a partition counts, because the log rejects a second one.
bool has_transactional_batch(const ProduceRequest& request) {
  for (const ByTopic<ProduceRequest::Partition>& topic : request.topics) {
    for (const ProduceRequest::Partition& partition : topic.partitions) {
      const Result<RecordBatchView> batch = RecordBatchView::parse(partition.records.bytes);
      if (batch.ok() && batch->header().is_transactional()) return true;
    }
  }
  return false;
}

bool may_write_transactionally(const Access& access, const ProduceRequest& request) {
  return request.transactional_id &&
         access.allows(AclOperation::kWrite, ResourceType::kTransactionalId,
                       *request.transactional_id);
}

/// A follower's session is reachable only with ClusterAction. After
/// this error, the client repeats all its partitions in a full request.
bool continues_session(const FetchPartitionsRequest& request) {
  return request.session != 0 && request.session_epoch > 0;
}

}  // namespace

void authorize_produce(const Access& access, ProduceRequest request,
                       Reply<std::optional<ProduceResponse>> reply,
                       Next<ProduceRequest, std::optional<ProduceResponse>> next) {
  const bool is_id_allowed =
      !has_transactional_batch(request) || may_write_transactionally(access, request);
  const auto refused = take_refused(request.topics, [&](const auto& topic) {
    return is_id_allowed && access.allows_topic(AclOperation::kWrite, topic.topic);
  });
  if (refused.empty()) return next(std::move(request), std::move(reply));
  const KafkaError error = is_id_allowed ? KafkaError::kTopicAuthorizationFailed
                                         : KafkaError::kTransactionalIdAuthorizationFailed;
  auto report = [denied = deny_partitions<ProduceResponse>(refused, error),
                 caller = next.context.caller, error, &metrics = access.broker().request_metrics()](
                    std::optional<ProduceResponse>& response) {
    // With acks=0, closing the connection is the only way to report an error. The denial is logged.
    if (!response) {
      metrics.count_error(kProduceKey, error);
      return caller->disconnect("");
    }
    response->topics.insert(response->topics.end(), denied.begin(), denied.end());
  };
  if (!is_id_allowed) request.transactional_id.reset();
  next(std::move(request), amended(std::move(reply), std::move(report)));
}

void authorize_fetch(const Access& access, FetchPartitionsRequest request,
                     Reply<FetchPartitionsResponse> reply,
                     Next<FetchPartitionsRequest, FetchPartitionsResponse> next) {
  // The handler checks the topics of a consumer, because its session has more than the request.
  if (request.replica < 0 || access.allows_cluster(AclOperation::kClusterAction))
    return next(std::move(request), std::move(reply));
  FetchPartitionsResponse denial;
  if (continues_session(request)) {
    denial.error = KafkaError::kFetchSessionIdNotFound;
    return reply(std::move(denial));
  }
  denial.topics = deny_partitions<FetchPartitionsResponse>(request.topics);
  reply(std::move(denial));
}

/// A follower or a debugging tool needs the same permission as a consumer.
void authorize_list_offsets(const Access& access, ListOffsetsRequest request,
                            Reply<ListOffsetsResponse> reply,
                            Next<ListOffsetsRequest, ListOffsetsResponse> next) {
  authorize_each_topic(access, AclOperation::kDescribe, std::move(request), std::move(reply), next);
}

void authorize_epoch_offsets(const Access& access, OffsetForLeaderEpochRequest request,
                             Reply<OffsetForLeaderEpochResponse> reply,
                             Next<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse> next) {
  if (access.would_allow_cluster(AclOperation::kClusterAction))
    return next(std::move(request), std::move(reply));
  authorize_each_topic(access, AclOperation::kDescribe, std::move(request), std::move(reply), next);
}

void authorize_delete_records(const Access& access, DeleteRecordsRequest request,
                              Reply<DeleteRecordsResponse> reply,
                              Next<DeleteRecordsRequest, DeleteRecordsResponse> next) {
  authorize_each_topic(access, AclOperation::kDelete, std::move(request), std::move(reply), next);
}

}  // namespace oncelog::tools::broker
