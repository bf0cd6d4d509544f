// The state of producers and transactions, and markers from coordinators and operators.
#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "oncelog/transaction_state.h"

#include "tools/broker/coordination/markers.h"
#include "tools/broker/handlers/coordinators/services.h"
#include "tools/broker/handlers/coordinators/transaction_apis.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/replication/leadership.h"
#include "tools/broker/requests/repeated.h"
#include "tools/broker/topics/disk_work.h"

namespace oncelog::tools::broker {
namespace {

DescribeProducersResponse::Partition describe_log(const Log& log, std::int32_t partition) {
  DescribeProducersResponse::Partition out;
  out.partition = partition;
  const Result<LogState> state = log.partial_state({.idle_producers = true});
  if (!state.ok()) {
    out.error = error_of(state.error());
    return out;
  }
  out.producers.reserve(state->producers.size());
  for (const ProducerInfo& producer : state->producers) {
    const Sequence last =
        producer.batches.empty() ? kNoSequence : producer.batches.back().last_sequence;
    out.producers.push_back({producer.producer_id, producer.epoch, last, producer.last_timestamp,
                             producer.coordinator_epoch, producer.txn_first_offset});
  }
  return out;
}

void describe_transaction(const Result<TransactionInfo>& found,
                          DescribeTransactionsResponse::Transaction& out) {
  if (!found.ok()) {
    const bool is_invalid_id = found.error().code == ErrorCode::kInvalidArgument;
    out.error = is_invalid_id ? KafkaError::kTransactionalIdNotFound
                              : error_of(found.status(), KafkaApi::kDescribeTransactions);
    return;
  }
  out.state = to_string(found->state);
  out.timeout_ms = found->timeout_ms;
  out.start_ms = found->start_ms;
  out.producer = found->identity;
  for (const TopicPartition& name : found->partitions)
    add_partition(out.topics, name);
}

bool is_state(std::string_view name) {
  for (auto state = static_cast<int>(TransactionState::kEmpty);
       state <= static_cast<int>(TransactionState::kPrepareEpochFence); ++state) {
    if (to_string(static_cast<TransactionState>(state)) == name) return true;
  }
  return false;
}

using ListedTransactions = Result<std::vector<TransactionInfo>>;

bool may_select_finished(const ListTransactionsRequest& request) {
  return request.states.empty() || std::ranges::any_of(request.states, [](std::string_view state) {
           return state == to_string(TransactionState::kEmpty) ||
                  state == to_string(TransactionState::kCompleteCommit) ||
                  state == to_string(TransactionState::kCompleteAbort);
         });
}

ListTransactionsResponse select_transactions(const ListTransactionsRequest& request,
                                             ListedTransactions all, std::int64_t now_ms) {
  ListTransactionsResponse response;
  response.error = error_of(all.status(), KafkaApi::kListTransactions);
  std::copy_if(request.states.begin(), request.states.end(),
               std::back_inserter(response.unknown_states),
               [](const std::string& state) { return !is_state(state); });
  if (!all.ok()) return response;
  const std::set<std::string> states(request.states.begin(), request.states.end());
  const std::set<ProducerId> ids(request.producer_ids.begin(), request.producer_ids.end());
  for (TransactionInfo& one : *all) {
    const std::string state(to_string(one.state));
    const bool wanted =
        (states.empty() || states.contains(state)) &&
        (ids.empty() || ids.contains(one.identity.id)) &&
        (request.older_than_ms < 0 || now_ms - one.start_ms > request.older_than_ms);
    if (wanted)
      response.transactions.push_back({std::move(one.transactional_id), one.identity.id, state});
  }
  return response;
}

/// By producer, topic and partition.
using MarkerOutcomes =
    std::map<ProducerId, std::map<std::string, std::map<std::int32_t, KafkaError>>>;

/// After a failover, a Java coordinator may send several entries for one producer. It reads only
/// the response's last entry for that producer, and never retries a partition that this one lacks.
WriteTxnMarkersResponse marker_response(const MarkerOutcomes& outcomes) {
  WriteTxnMarkersResponse response;
  for (const auto& [producer_id, topics] : outcomes) {
    WriteTxnMarkersResponse::Marker& out = response.markers.emplace_back();
    out.producer_id = producer_id;
    for (const auto& [topic, partitions] : topics) {
      out.topics.push_back({topic, {}});
      for (const auto& [partition, error] : partitions)
        out.topics.back().partitions.push_back({partition, error});
    }
  }
  return response;
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): the table of APIs gives requests away.

void describe_producers(CoordinatorServices& broker, const RequestContext&,
                        DescribeProducersRequest request, Reply<DescribeProducersResponse> reply) {
  std::set<TopicPartition> seen;
  for (ByTopic<std::int32_t>& topic : request.topics) {
    std::erase_if(topic.partitions, [&](std::int32_t partition) {
      return !seen.insert({topic.topic, partition}).second;
    });
  }
  const auto response = std::make_shared<DescribeProducersResponse>();
  response->topics = answer_each(request.topics, [](const std::string&, std::int32_t partition) {
    DescribeProducersResponse::Partition out;
    out.partition = partition;
    return out;
  });
  DiskWork work;
  for (auto& topic : response->topics) {
    const bool is_valid = check_name(topic.topic).ok();
    for (DescribeProducersResponse::Partition& out : topic.partitions) {
      const std::shared_ptr<Partition> found = broker.topics().find(topic.topic, out.partition);
      // find-hanging asks followers too.
      out.error = is_valid ? check_replica(found.get()) : KafkaError::kInvalidTopic;
      if (out.error == KafkaError::kNone)
        work.add(*found->log,
                 [response, &out, log = found->log] { out = describe_log(*log, out.partition); });
    }
  }
  std::move(work).run(broker.loop(), [response, reply] { reply(std::move(*response)); });
}

void describe_transactions(CoordinatorServices& broker, const RequestContext&,
                           DescribeTransactionsRequest request,
                           Reply<DescribeTransactionsResponse> reply) {
  drop_repeated(request.transactional_ids);
  const auto response = std::make_shared<DescribeTransactionsResponse>();
  response->transactions.resize(request.transactional_ids.size());
  const auto left = std::make_shared<std::size_t>(1);
  const auto finish_one = [response, left, reply] {
    if (--*left == 0) reply(std::move(*response));
  };
  for (std::size_t i = 0; i < response->transactions.size(); ++i) {
    DescribeTransactionsResponse::Transaction& out = response->transactions[i];
    out.transactional_id = std::move(request.transactional_ids[i]);
    out.error = broker.coordination().check(KeyType::kTransaction, out.transactional_id);
    if (out.error != KafkaError::kNone) continue;
    const auto described = [&out, finish_one](const Result<TransactionInfo>& found) {
      describe_transaction(found, out);
      finish_one();
    };
    ++*left;
    broker.coordinator().describe(out.transactional_id,
                                  on_loop<Result<TransactionInfo>>(broker.loop(), described));
  }
  finish_one();
}

void list_transactions(CoordinatorServices& broker, const RequestContext&,
                       ListTransactionsRequest request, Reply<ListTransactionsResponse> reply) {
  Loop& loop = broker.loop();
  const auto wanted = std::make_shared<ListTransactionsRequest>(std::move(request));
  const auto select = [&loop, wanted, reply](ListedTransactions listed) {
    const auto all = std::make_shared<ListedTransactions>(std::move(listed));
    const auto filter = [wanted, all, now_ms = loop.now_ms()] {
      return select_transactions(*wanted, std::move(*all), now_ms);
    };
    ask(loop, filter, reply);
  };
  if (may_select_finished(*wanted))
    return broker.coordinator().list(on_loop<ListedTransactions>(loop, select));
  using Summary = Result<TransactionSummary>;
  broker.coordinator().summarize(on_loop<Summary>(loop, [select](Summary summary) {
    if (!summary.ok()) return select(summary.error());
    select(std::move(summary->unfinished));
  }));
}

void write_txn_markers(CoordinatorServices& broker, const RequestContext&,
                       WriteTxnMarkersRequest request, Reply<WriteTxnMarkersResponse> reply) {
  struct Pending {
    MarkerOutcomes outcomes;
    std::size_t left = 1;
  };
  const auto pending = std::make_shared<Pending>();
  const auto finish_one = [pending, reply] {
    if (--pending->left == 0) reply(marker_response(pending->outcomes));
  };
  const auto outcome_into = [&finish_one](KafkaError& outcome) {
    return [&outcome, finish_one](KafkaError error) {
      if (error != KafkaError::kNone) outcome = error;
      finish_one();
    };
  };
  for (const WriteTxnMarkersRequest::Marker& marker : request.markers) {
    auto& outcomes = pending->outcomes[marker.producer.id];
    const TransactionMarker end{marker.producer, marker.commit, marker.coordinator_epoch,
                                marker.transaction_version >= 2 ? 2 : 1};
    for (const ByTopic<std::int32_t>& topic : marker.topics) {
      for (const std::int32_t partition : topic.partitions) {
        ++pending->left;
        append_marker(broker, {topic.topic, partition}, end,
                      outcome_into(outcomes[topic.topic][partition]));
      }
    }
  }
  finish_one();
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
